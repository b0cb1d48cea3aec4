package io.milena.sql.client;

import io.milena.files.AtomicFileWriter;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.utils.Utils;

/**
 * The files of a SQL server, which it shares with the commands that run on its machine. Only the
 * owner can enter the directory.
 */
public record ServerDirectory(Path path) {

  /** The setting with the URL of the REST API, which must be on the loopback interface. */
  public static final String LISTENERS = "listeners";

  /** The setting that names the topic of the definitions. Servers with the same ID share them. */
  public static final String SERVICE_ID = "ksql.service.id";

  /**
   * The address of a running server, and the secret that authenticates its operator.
   *
   * @param token the bearer token, which changes with each start
   */
  public record Endpoint(String url, String token) {}

  /** Returns the file with the settings and credentials that {@code sql start} assembled. */
  public Path settings() {
    return path.resolve("started.properties");
  }

  /** Returns the file with the server's process ID. It is locked while the process runs. */
  public Path pid() {
    return path.resolve("server.pid");
  }

  /** Returns the file that contains the {@link Endpoint} once the server is ready. */
  public Path ready() {
    return path.resolve("server.ready");
  }

  public Path log() {
    return path.resolve("logs/server.log");
  }

  /** Returns the directory with the state of the persistent queries. */
  public Path checkpoints() {
    return path.resolve("checkpoints");
  }

  /** Returns the directory for temporary files, which the server empties when it starts. */
  public Path temporary() {
    return path.resolve("tmp");
  }

  /** Reads the settings of the last start. */
  public Map<String, String> readSettings() throws IOException {
    return read(settings());
  }

  /** Reads the endpoint, which is valid only while the server is running. */
  public Endpoint readEndpoint() throws IOException {
    Map<String, String> ready = read(ready());
    return new Endpoint(ready.getOrDefault("url", ""), ready.getOrDefault("token", ""));
  }

  /** Announces that the server is ready. */
  public void writeEndpoint(Endpoint endpoint) throws IOException {
    AtomicFileWriter.writeSecret(
        ready(), "url=%s\ntoken=%s\n".formatted(endpoint.url(), endpoint.token()));
  }

  /** Reads a properties file in UTF-8. */
  public static Map<String, String> read(Path file) throws IOException {
    Properties properties = new Properties();
    properties.load(new StringReader(Files.readString(file)));
    return Utils.propsToStringMap(properties);
  }
}

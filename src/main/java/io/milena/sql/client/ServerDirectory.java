package io.milena.sql.client;

import io.milena.common.ServiceDirectory;
import io.milena.common.files.AtomicFileWriter;
import io.milena.common.files.PropertiesFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/**
 * The files of a SQL server, which it shares with the commands that run on its machine. Its ready
 * file contains the {@link Endpoint}.
 */
public record ServerDirectory(Path path) implements ServiceDirectory {

  /** The setting with the URL of the REST API, which must be on the loopback interface. */
  public static final String LISTENERS = "listeners";

  /** The setting that names the topic of the definitions. Servers with the same ID share them. */
  public static final String SERVICE_ID = "ksql.service.id";

  /** The setting with the place of the checkpoints, if several servers can share them. */
  public static final String CHECKPOINTS_URL = "checkpoints.url";

  /** The setting with the S3-compatible server of that place. */
  public static final String CHECKPOINTS_ENDPOINT = "checkpoints.endpoint";

  /** The system property with which a server accepts statements while Flink is still starting. */
  public static final String EARLY_START = "milena.sql.start.early";

  /**
   * The address of a running server, and the secret that authenticates its operator.
   *
   * @param token the bearer token, which changes with each start
   * @param isStandby whether another server runs the queries and the statements
   */
  public record Endpoint(String url, String token, boolean isStandby) {

    /** Returns the word that follows "The server is". */
    public String state() {
      return isStandby ? "a standby" : "ready";
    }
  }

  @Override
  public String kind() {
    return "server";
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
    return PropertiesFile.read(settings());
  }

  /** Reads the endpoint, which is valid only while the server is running. */
  public Endpoint readEndpoint() throws IOException {
    Map<String, String> ready = PropertiesFile.read(ready());
    return new Endpoint(
        ready.getOrDefault("url", ""),
        ready.getOrDefault("token", ""),
        Boolean.parseBoolean(ready.get("standby")));
  }

  /** Announces that the server is ready. */
  public void writeEndpoint(Endpoint endpoint) throws IOException {
    AtomicFileWriter.writeSecret(
        ready(),
        "url=%s\ntoken=%s\nstandby=%s\n"
            .formatted(endpoint.url(), endpoint.token(), endpoint.isStandby()));
  }
}

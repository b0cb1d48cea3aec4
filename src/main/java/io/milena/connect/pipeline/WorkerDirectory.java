package io.milena.connect.pipeline;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.provider.EnvVarConfigProvider;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.apache.kafka.common.utils.Utils;

/** The files of one worker, which it shares with the commands that run on its machine. */
public record WorkerDirectory(Path path) {

  /** The worker setting that names a directory of pipelines to watch. */
  public static final String PIPELINES = "milena.pipelines";

  /** The worker setting that enables standalone mode, in which offsets are stored in a file. */
  public static final String STANDALONE = "milena.standalone";

  /** The worker setting with the password of the REST API. */
  public static final String REST_PASSWORD = "milena.rest.password";

  /** The worker setting with the URLs of the cluster's own schema registry. */
  public static final String SCHEMA_REGISTRY = "milena.schema.registry.url";

  /** Returns the file with the worker settings that {@code connect start} assembled. */
  public Path settings() {
    return path.resolve("started.properties");
  }

  /** Returns the file with the worker's credentials, written by {@code connect grant}. */
  public Path credentials() {
    return path.resolve("login.properties");
  }

  /** Returns the file with the counts of skipped records. */
  public Path skippedRecords() {
    return path.resolve("skipped.json");
  }

  /** Returns the file with the worker's process ID. It is locked while the process runs. */
  public Path pid() {
    return path.resolve("worker.pid");
  }

  /** Returns the file that is written once the worker is ready. It contains the startup banner. */
  public Path ready() {
    return path.resolve("worker.ready");
  }

  /** Returns the log file of a pipeline, or the worker's own log if the name is empty. */
  public Path log(String pipeline) {
    return path.resolve(
        pipeline.isEmpty()
            ? "logs/worker.log"
            : "logs/pipelines/" + pipeline.replaceAll("[^\\w.-]", "_") + ".log");
  }

  /** Reads a properties file in UTF-8. */
  public static Map<String, String> read(Path file) throws IOException {
    Properties properties = new Properties();
    properties.load(new StringReader(Files.readString(file)));
    return Utils.propsToStringMap(properties);
  }

  /** Replaces {@code ${env:...}} and {@code ${file:...}} in worker settings with their values. */
  public static Map<String, String> resolved(Map<String, String> settings) {
    Map<String, String> all = new HashMap<>(settings);
    all.put("config.providers", "env,file");
    all.putIfAbsent("config.providers.env.class", EnvVarConfigProvider.class.getName());
    all.putIfAbsent("config.providers.file.class", FileConfigProvider.class.getName());
    return new AbstractConfig(new ConfigDef(), all, false).originalsStrings();
  }
}

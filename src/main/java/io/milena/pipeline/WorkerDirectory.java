package io.milena.pipeline;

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

/** The files of one worker, as it and the commands on its machine know them. */
public record WorkerDirectory(Path path) {

  /** The worker's setting that names a directory of pipelines to follow. */
  public static final String PIPELINES = "milena.pipelines";

  /** The worker's setting by which it runs alone, with its offsets in a file. */
  public static final String STANDALONE = "milena.standalone";

  /** The worker's setting with the password of its REST API. */
  public static final String REST_PASSWORD = "milena.rest.password";

  /** The worker setting with the URLs of the cluster's own schema registry. */
  public static final String SCHEMA_REGISTRY = "milena.schema.registry.url";

  /** What {@code connect start} has put together for the worker. */
  public Path settings() {
    return path.resolve("started.properties");
  }

  /** What {@code connect grant} has left: how the worker logs in. */
  public Path login() {
    return path.resolve("login.properties");
  }

  /** Returns the file with the counts of skipped records. */
  public Path skippedRecords() {
    return path.resolve("skipped.json");
  }

  /** Has the worker's process id, and is locked for as long as that runs. */
  public Path pid() {
    return path.resolve("worker.pid");
  }

  /** Written once the worker serves, with what to tell who started it. */
  public Path ready() {
    return path.resolve("worker.ready");
  }

  /** The log of a pipeline; for the empty name the worker's own. */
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

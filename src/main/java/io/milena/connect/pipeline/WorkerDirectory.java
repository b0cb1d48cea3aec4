package io.milena.connect.pipeline;

import io.milena.common.ServiceDirectory;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.provider.EnvVarConfigProvider;

/** The files of one worker, which it shares with the commands that run on its machine. */
public record WorkerDirectory(Path path) implements ServiceDirectory {

  /** The worker setting that names a directory of pipelines to watch. */
  public static final String PIPELINES = "milena.pipelines";

  /** The worker setting that enables standalone mode, in which offsets are stored in a file. */
  public static final String STANDALONE = "milena.standalone";

  /** The worker setting with the password of the REST API. */
  public static final String REST_PASSWORD = "milena.rest.password";

  /** The worker setting with the URLs of the cluster's own schema registry. */
  public static final String SCHEMA_REGISTRY = "milena.schema.registry.url";

  @Override
  public String kind() {
    return "worker";
  }

  /** Returns the file with the worker's credentials, written by {@code connect grant}. */
  public Path credentials() {
    return path.resolve("login.properties");
  }

  /** Returns the file with the counts of skipped records. */
  public Path skippedRecords() {
    return path.resolve("skipped.json");
  }

  /** Returns the log file of a pipeline, or the worker's own log if the name is empty. */
  public Path log(String pipeline) {
    return pipeline.isEmpty()
        ? log()
        : path.resolve("logs/pipelines/" + pipeline.replaceAll("[^\\w.-]", "_") + ".log");
  }

  /** Replaces {@code ${env:...}} and {@code ${file:...}} in worker settings with their values. */
  public static Map<String, String> resolved(Map<String, String> settings) {
    Map<String, String> all = new HashMap<>(settings);
    all.put("config.providers", "env,file");
    all.putIfAbsent("config.providers.env.class", EnvVarConfigProvider.class.getName());
    all.putIfAbsent("config.providers.file.class", ResolvedSecrets.SecretsFile.class.getName());
    return new AbstractConfig(new ConfigDef(), all, false).originalsStrings();
  }
}

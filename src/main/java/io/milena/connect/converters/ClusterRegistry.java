package io.milena.connect.converters;

import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.pipeline.WorkerDirectory;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;

/**
 * The schema registry of the worker's own cluster, which converters use by default.
 *
 * <p>Connect passes no worker settings to a converter that a connector names. They are therefore
 * held once per process, which also keeps the worker's password out of connector configurations.
 *
 * @param workerSettings the worker's settings, with variables resolved
 */
public record ClusterRegistry(Map<String, String> workerSettings) {

  private static volatile ClusterRegistry current = new ClusterRegistry(Map.of());

  /** Sets the worker settings for all converters that are configured afterwards. */
  public static void use(Map<String, String> workerSettings) {
    current = new ClusterRegistry(Map.copyOf(workerSettings));
  }

  static ClusterRegistry current() {
    return current;
  }

  /** Returns the registry's URLs, or an empty list if no node serves HTTP. */
  List<String> urls() {
    return Pipeline.items(workerSettings, WorkerDirectory.SCHEMA_REGISTRY);
  }

  /** Returns {@code user:password} if the worker authenticates with PLAIN or SCRAM. */
  Optional<String> userInfo() {
    return Optional.ofNullable(workerSettings.get(SaslConfigs.SASL_JAAS_CONFIG))
        .map(jaas ->
            JaasContext.loadClientContext(Map.of(SaslConfigs.SASL_JAAS_CONFIG, new Password(jaas)))
                .configurationEntries()
                .getFirst()
                .getOptions())
        .filter(options -> options.containsKey("username") && options.containsKey("password"))
        .map(options -> options.get("username") + ":" + options.get("password"));
  }

  /** Omits the settings, which contain passwords. */
  @Override
  public String toString() {
    return "ClusterRegistry" + urls();
  }
}

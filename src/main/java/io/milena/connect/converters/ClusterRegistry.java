package io.milena.connect.converters;

import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.pipeline.WorkerDirectory;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;

/**
 * The schema registry of the worker's own cluster, which converters use by default.
 *
 * <p>Connect passes no worker settings to a converter that a connector names. They are therefore
 * held once per process, which also keeps the worker's password out of connector configurations.
 */
public final class ClusterRegistry {
  private static volatile ClusterRegistry current = new ClusterRegistry(Map.of(), List::of);

  private final Map<String, String> workerSettings;
  private final Supplier<List<String>> discovery;

  /** The URLs that were last discovered. */
  private volatile List<String> discovered = List.of();

  ClusterRegistry(Map<String, String> workerSettings, Supplier<List<String>> discovery) {
    this.workerSettings = Map.copyOf(workerSettings);
    this.discovery = discovery;
  }

  /**
   * Sets the registry for all converters that are configured afterwards.
   *
   * @param workerSettings the worker's settings, with variables resolved
   * @param discovery finds the current URLs, unless the settings name them
   */
  public static void use(Map<String, String> workerSettings, Supplier<List<String>> discovery) {
    current = new ClusterRegistry(workerSettings, discovery);
  }

  static ClusterRegistry current() {
    return current;
  }

  Map<String, String> workerSettings() {
    return workerSettings;
  }

  /** Returns the registry's last known URLs, or an empty list if no node serves HTTP. */
  List<String> urls() {
    List<String> known = discovered;
    return known.isEmpty() ? rediscover() : known;
  }

  /** Like {@link #urls}, but queries the cluster. The former URLs remain if it does not respond. */
  List<String> rediscover() {
    List<String> given = Pipeline.items(workerSettings, WorkerDirectory.SCHEMA_REGISTRY);
    List<String> found = given.isEmpty() ? discovery.get() : given;
    if (!found.isEmpty()) {
      discovered = found;
    }
    return discovered;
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
}

package io.milena.connect.worker;

import io.milena.connect.copy.DetectingConverter;
import io.milena.connect.pipeline.ConnectorSettings;
import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.pipeline.ResolvedSecrets;
import io.milena.connect.pipeline.WorkerDirectory;
import io.milena.connect.pipeline.WorkerGroup;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigException;

/**
 * Builds a worker's configuration: the given settings, applied over defaults that work on any
 * cluster.
 */
final class WorkerSettings {

  private WorkerSettings() {}

  /**
   * Returns the complete configuration.
   *
   * @throws ConfigException if the REST port would bypass the cluster's authentication
   */
  static Map<String, String> of(Map<String, String> given, WorkerDirectory directory) {
    Map<String, String> all = new TreeMap<>();
    all.put("listeners", "http://127.0.0.1:8083");
    all.put("plugin.discovery", PluginDiscovery.mode(Pipeline.items(given, "plugin.path")));
    all.put("offset.flush.interval.ms", "5000");
    for (String converter : List.of("key.converter", "value.converter")) {
      all.put(converter, DetectingConverter.class.getName());
      all.put(converter + ".replace.null.with.default", "false");
    }
    addGroup(all, group(given));

    addClients(all, given);
    all.putAll(given);
    ConnectorSettings.qualifyConverters(all);
    ConnectorSettings.substituteExactPlugins(all, Map.of());
    all.merge("config.providers", "env,file,worker", WorkerSettings::union);
    all.merge("rest.extension.classes", RestGuard.class.getName(), WorkerSettings::union);
    all.merge("producer.interceptor.classes", StoredErrors.class.getName(), WorkerSettings::union);
    if (isStandalone(given)) {
      all.remove("exactly.once.source.support");
      all.putIfAbsent(
          "offset.storage.file.filename", directory.path().resolve("offsets").toString());
    }
    requireGuarded(WorkerDirectory.resolved(all));
    return all;
  }

  private static void addGroup(Map<String, String> all, WorkerGroup group) {
    all.put("group.id", group.name());
    all.putAll(group.storage());
    Stream.of("config", "offset", "status")
        .forEach(store -> all.put(store + ".storage.replication.factor", "-1"));
    // Pipelines change rarely, so they can always be made to survive a power failure.
    all.put("config.storage.durability", "fsync");
    all.put("offset.storage.partitions", "3");
    all.put("status.storage.partitions", "1");
    all.put("exactly.once.source.support", "enabled");
    // Together with the 10 s to detect a dead worker, its tasks resume elsewhere after 20 s.
    all.put("scheduled.rebalance.max.delay.ms", "10000");
    all.put("consumer.session.timeout.ms", "10000");
  }

  private static void addClients(Map<String, String> all, Map<String, String> given) {
    all.put("consumer.isolation.level", "read_committed");
    all.put("consumer.allow.auto.create.topics", "false");
    // This determines how soon a sink with topics.regex sees a new topic.
    all.put("consumer.metadata.max.age.ms", "5000");
    all.put("producer.batch.size", "131072");
    // Schemas embedded in every record are repetitive and compress well.
    all.put("producer.compression.type", "lz4");
    all.put("config.providers.env.class", ResolvedSecrets.Environment.class.getName());
    all.put("config.providers.file.class", ResolvedSecrets.SecretsFile.class.getName());
    all.put("config.providers.worker.class", WorkerConfigProvider.class.getName());
    for (String setting : authenticationSettings(given)) {
      Stream.of("producer.", "consumer.", "admin.")
          .forEach(client -> all.put(client + setting, given.get(setting)));
    }
    client(given)
        .forEach((setting, value) ->
            all.put("config.providers.worker.param." + setting, value.toString()));
  }

  private static void requireGuarded(Map<String, String> all) {
    boolean isSecured =
        !all.getOrDefault("security.protocol", "PLAINTEXT").equalsIgnoreCase("PLAINTEXT");
    boolean isLocal =
        Stream.of("listeners", "admin.listeners")
            .flatMap(setting -> Pipeline.items(all, setting).stream())
            .allMatch(listener -> RestGuard.isLoopback(listener.replaceFirst(".*://", "")));
    // The placeholder of an unset variable is left unresolved.
    boolean hasPassword = !all.getOrDefault(WorkerDirectory.REST_PASSWORD, "").matches("|\\$\\{.*");
    if (!hasPassword && (isSecured || !isLocal)) {
      throw new ConfigException(
          "a worker's REST port gives access to its permissions and secrets, so a password is required %s: set %s in the --config file, to the same value on all workers"
              .formatted(
                  isSecured ? "in a secured cluster" : "on a non-loopback address",
                  WorkerDirectory.REST_PASSWORD));
    }
    if (hasPassword
        && !all.getOrDefault("connect.protocol", "sessioned").equalsIgnoreCase("sessioned")) {
      throw new ConfigException(
          "remove connect.protocol: workers sign their requests to each other only with the"
              + " default, 'sessioned'");
    }
  }

  static WorkerGroup group(Map<String, String> settings) {
    return new WorkerGroup(settings.getOrDefault("group.id", WorkerGroup.DEFAULT));
  }

  static boolean isStandalone(Map<String, String> settings) {
    return Boolean.parseBoolean(settings.get(WorkerDirectory.STANDALONE));
  }

  /** Returns the names of the settings with which clients authenticate. */
  static Set<String> authenticationSettings(Map<String, String> settings) {
    return settings.keySet().stream()
        .filter(setting -> setting.matches("(security|sasl|ssl)\\..*"))
        .collect(Collectors.toSet());
  }

  /** Returns the settings that a Kafka client needs. */
  static Map<String, Object> client(Map<String, String> settings) {
    Map<String, Object> client = new HashMap<>(settings);
    client.keySet().retainAll(authenticationSettings(settings));
    client.put("bootstrap.servers", settings.getOrDefault("bootstrap.servers", ""));
    return client;
  }

  private static String union(String some, String others) {
    return Stream.of((some + "," + others).split(","))
        .map(String::strip)
        .filter(each -> !each.isEmpty())
        .distinct()
        .collect(Collectors.joining(","));
  }
}

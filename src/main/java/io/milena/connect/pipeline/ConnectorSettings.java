package io.milena.connect.pipeline;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Builds the connector configuration of a pipeline: the settings in its file, applied over
 * defaults.
 */
public final class ConnectorSettings {

  /** The setting that names a sink's dead-letter topic. */
  public static final String DEAD_LETTERS = "errors.deadletterqueue.topic.name";

  private static final String GROUP_PREFIX = "connect-";
  private static final String DEAD_LETTERS_SUFFIX = "-errors";

  /** A placeholder for the bootstrap servers of the worker's own cluster. */
  static final String OWN_CLUSTER = "${worker:bootstrap.servers}";

  private static final String GROUP = "consumer.override.group.id";

  /**
   * The transforms that replace NULL with a column's default unless configured otherwise
   * (KIP-1040).
   */
  private static final Pattern REPLACING_NULL =
      Pattern.compile(
          "(org\\.apache\\.kafka\\.connect\\.transforms\\.|io\\.debezium\\.transforms\\.)?"
              + "(Cast|ExtractField|HeaderFrom|InsertField|MaskField|ReplaceField|SetSchemaMetadata"
              + "|TimestampConverter|ValueToKey|ExtractNewRecordState)(\\$(Key|Value))?");

  private ConnectorSettings() {}

  /**
   * Returns the complete configuration of a pipeline's connector.
   *
   * @param credentials the names of the settings with which the worker authenticates to the cluster
   */
  public static Map<String, String> of(
      Pipeline pipeline, WorkerGroup group, Set<String> credentials) {
    return of(pipeline, group, credentials, Map.of(), true);
  }

  /**
   * Returns the complete configuration of a connector that replaces another one.
   *
   * @param running the current configuration, which is empty for a new pipeline
   * @param isNew whether the pipeline is known never to have run
   */
  public static Map<String, String> of(
      Pipeline pipeline,
      WorkerGroup group,
      Set<String> credentials,
      Map<String, String> running,
      boolean isNew) {
    Map<String, String> specified = pipeline.settings();
    Map<String, String> all = new TreeMap<>();
    String qualified = group.qualified(pipeline.name());
    if (pipeline.readsTopics() && !qualified.equals(pipeline.name())) {
      all.put(GROUP, GROUP_PREFIX + qualified);
    }
    for (String converter : List.of("key.converter", "value.converter")) {
      // A converter that a file specifies does not inherit the worker's converter settings.
      if (isJson(specified, converter)) {
        all.put(converter + ".replace.null.with.default", "false");
      }
    }
    for (String alias : Pipeline.items(specified, "transforms")) {
      String prefix = "transforms." + alias + ".";
      if (REPLACING_NULL.matcher(specified.getOrDefault(prefix + "type", "")).matches()) {
        all.put(prefix + "replace.null.with.default", "false");
      }
    }
    all.put("errors.retry.timeout", "600000");
    // These settings let the worker identify a failed record. It does not log record values.
    all.put("errors.log.enable", "true");
    all.put("errors.log.include.messages", "true");
    // Enable the dead-letter topic only with errors.tolerance=all. Otherwise Connect would write
    // the same record to it every time the task fails.
    if (pipeline.readsTopics() && "all".equalsIgnoreCase(specified.get("errors.tolerance"))) {
      all.put(DEAD_LETTERS, qualified + DEAD_LETTERS_SUFFIX);
      all.put("errors.deadletterqueue.topic.replication.factor", "-1");
      all.put("errors.deadletterqueue.context.headers.enable", "true");
    }
    if (!pipeline.readsTopics()) {
      all.put("topic.creation.default.partitions", "-1");
      all.put("topic.creation.default.replication.factor", "-1");
    }
    DebeziumSettings.database(specified)
        .ifPresent(
            database -> DebeziumSettings.addDefaults(all, database, pipeline, group, credentials));
    ExactCopy.addDefaults(all, specified, running);
    exactValues(specified)
        .forEach((setting, value) -> {
          if (isNew || running.containsKey(setting)) {
            all.put(setting, value);
          }
        });
    all.putAll(specified);
    qualifyConverters(all);
    substituteExactPlugins(all, running);
    all.put("name", pipeline.name());
    if (KnownConnector.ofClass(specified.getOrDefault(Pipeline.CONNECTOR, ""))
        .equals(KnownConnector.named("iceberg"))) {
      IcebergSettings.addDefaults(all, qualified);
    }
    // Iceberg and MirrorMaker create their own clients. The worker's credentials are passed only to
    // those that connect to its own cluster.
    for (String client : List.of("iceberg.kafka.", "source.cluster.", "target.cluster.")) {
      if (OWN_CLUSTER.equals(all.get(client + "bootstrap.servers"))) {
        credentials.forEach(
            setting -> all.putIfAbsent(client + setting, "${worker:" + setting + "}"));
      }
    }
    AppliedSettings.markApplied(all, pipeline.file());
    return all;
  }

  /**
   * Returns the settings with which a connector delivers values as the database shows them. They
   * change the types of fields, which existing schemas and indexes may reject, so they are not
   * added to a pipeline that already runs without them.
   */
  public static Map<String, String> exactValues(Map<String, String> settings) {
    if (KnownConnector.ofClass(settings.getOrDefault(Pipeline.CONNECTOR, ""))
        .equals(KnownConnector.named("search"))) {
      return Map.of("logical.types", "readable");
    }
    return DebeziumSettings.exactValues(settings);
  }

  static boolean isJson(Map<String, String> settings, String converter) {
    return KnownConnector.simpleName(settings.getOrDefault(converter, ""))
        .matches("(Exact)?Json(Converter)?");
  }

  /**
   * Returns the settings that a file needs in order to produce a configuration, which omits the
   * defaults.
   */
  public static Map<String, String> withoutDefaults(
      Map<String, String> running, WorkerGroup group, Set<String> credentials) {
    Pipeline empty = new Pipeline(new PipelineFile("", running.get("name") + ".properties", ""));
    Map<String, String> specified = new TreeMap<>(running);
    specified.values().removeIf(Objects::isNull);
    specified.remove("name");
    AppliedSettings.removeFrom(specified);
    Function<Map<String, String>, Map<String, String>> completed =
        settings -> of(empty.with(settings), group, credentials, running, false);
    Map<String, String> complete = completed.apply(specified);
    // Some defaults apply only while another setting is absent, which takes a second pass.
    for (int pass = 0; pass < 2; pass++) {
      for (String setting : List.copyOf(specified.keySet())) {
        String value = requireNonNull(specified.remove(setting));
        if (!completed.apply(specified).equals(complete)) {
          specified.put(setting, value);
        }
      }
    }
    return specified;
  }

  /**
   * Replaces the simple name of a registry converter with its class name. Connect drops an alias
   * that several classes share, as these do when it discovers plugins by scanning.
   */
  public static void qualifyConverters(Map<String, String> settings) {
    for (String setting : List.of("key.converter", "value.converter")) {
      settings.computeIfPresent(
          setting,
          (_, name) ->
              name.replaceFirst(
                  "^(Avro|Protobuf|JsonSchema)(Converter)?$",
                  "io.milena.connect.converters.$1Converter"));
    }
  }

  /**
   * Replaces Kafka's JsonConverter and Flatten, which alter some values, with plugins that have the
   * same settings.
   *
   * @param running the current configuration, which keeps the plugins that it has
   */
  public static void substituteExactPlugins(
      Map<String, String> settings, Map<String, String> running) {
    settings.replaceAll((setting, plugin) -> {
      if (plugin.equals(running.get(setting))) {
        return plugin;
      }
      if (setting.matches("(key|value)\\.converter")) {
        return plugin.replaceFirst(
            "^(org\\.apache\\.kafka\\.connect\\.json\\.)?Json(Converter)?$",
            "io.milena.connect.converters.ExactJsonConverter");
      }
      return setting.matches("transforms\\.[^.]+\\.type")
          ? plugin.replaceFirst(
              "^(org\\.apache\\.kafka\\.connect\\.transforms\\.)?Flatten(?=\\$(Key|Value)$)",
              "io.milena.connect.transforms.ExactFlatten")
          : plugin;
    });
  }

  /** Returns the consumer group of a sink with the given settings. */
  public static String consumerGroup(Map<String, String> settings) {
    return settings.getOrDefault(GROUP, GROUP_PREFIX + settings.get("name"));
  }

  /** Returns the default dead-letter topic of the sink pipeline that has this default group. */
  public static Optional<String> deadLetterTopicOf(String group) {
    return group.startsWith(GROUP_PREFIX)
        ? Optional.of(group.substring(GROUP_PREFIX.length()) + DEAD_LETTERS_SUFFIX)
        : Optional.empty();
  }
}

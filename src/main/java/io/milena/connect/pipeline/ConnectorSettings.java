package io.milena.connect.pipeline;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * Builds the connector configuration of a pipeline: the settings in its file, applied over
 * defaults.
 */
public final class ConnectorSettings {

  /**
   * The setting that records the directory of a connector's file. If the file is deleted from that
   * directory, the connector is removed.
   */
  public static final String DIRECTORY = "milena.directory";

  /** The setting that names a sink's dead-letter topic. */
  public static final String DEAD_LETTERS = "errors.deadletterqueue.topic.name";

  /** The setting that names Debezium's schema history topic. */
  public static final String HISTORY_TOPIC = "schema.history.internal.kafka.topic";

  /**
   * The tables that were added to a running source without their existing rows. The worker sets it
   * when it applies such a change, and a reset removes it. It is not part of the checksum.
   */
  public static final String UNCOPIED_TABLES = "milena.uncopied.tables";

  /** The prefix of the default names of PostgreSQL slots and publications. */
  public static final String POSTGRES_PREFIX = "milena_";

  /**
   * The setting that names the topic through which the tasks of an Iceberg sink coordinate commits.
   */
  static final String ICEBERG_CONTROL_TOPIC = "iceberg.control.topic";

  static final String ICEBERG_CONTROL_GROUPS = "iceberg.control.group-id-prefix";
  static final String ICEBERG_TRANSACTIONAL_IDS = "iceberg.coordinator.transactional.prefix";

  /** A placeholder for the bootstrap servers of the worker's own cluster. */
  private static final String OWN_CLUSTER = "${worker:bootstrap.servers}";

  private static final String GROUP = "consumer.override.group.id";
  private static final String HISTORY = "schema.history.internal";
  private static final String CHECKSUM = "milena.checksum";
  private static final Pattern DEBEZIUM =
      Pattern.compile(
          "(?:io\\.debezium\\..*\\.)?(MySql|MariaDb|Postgres|SqlServer|Oracle|MongoDb)(?:Connector)?");

  /**
   * The transforms that replace NULL with a column's default unless configured otherwise
   * (KIP-1040).
   */
  private static final Pattern REPLACING_NULL =
      Pattern.compile(
          "(org\\.apache\\.kafka\\.connect\\.transforms\\.|io\\.debezium\\.transforms\\.)?"
              + "(Cast|ExtractField|HeaderFrom|InsertField|MaskField|ReplaceField|SetSchemaMetadata"
              + "|TimestampConverter|ValueToKey|ExtractNewRecordState)(\\$(Key|Value))?");

  private static final Set<String> WITH_BINLOG = Set.of("MySql", "MariaDb");
  private static final Set<String> WITH_HISTORY = Set.of("MySql", "MariaDb", "SqlServer", "Oracle");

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
    Map<String, String> own = pipeline.settings();
    Map<String, String> all = new TreeMap<>();
    String qualified = group.qualified(pipeline.name());
    if (pipeline.readsTopics() && !qualified.equals(pipeline.name())) {
      all.put(GROUP, "connect-" + qualified);
    }
    for (String converter : List.of("key.converter", "value.converter")) {
      // A converter that a file specifies does not inherit the worker's converter settings.
      if (isJson(own, converter)) {
        all.put(converter + ".replace.null.with.default", "false");
      }
    }
    for (String alias : Pipeline.items(own, "transforms")) {
      String prefix = "transforms." + alias + ".";
      if (REPLACING_NULL.matcher(own.getOrDefault(prefix + "type", "")).matches()) {
        all.put(prefix + "replace.null.with.default", "false");
      }
    }
    all.put("errors.retry.timeout", "600000");
    // These settings let the worker identify a failed record. It does not log record values.
    all.put("errors.log.enable", "true");
    all.put("errors.log.include.messages", "true");
    // Enable the dead-letter topic only with errors.tolerance=all. Otherwise Connect would write
    // the same record to it every time the task fails.
    if (pipeline.readsTopics() && "all".equalsIgnoreCase(own.get("errors.tolerance"))) {
      all.put(DEAD_LETTERS, qualified + "-errors");
      all.put("errors.deadletterqueue.topic.replication.factor", "-1");
      all.put("errors.deadletterqueue.context.headers.enable", "true");
    }
    if (!pipeline.readsTopics()) {
      all.put("topic.creation.default.partitions", "-1");
      all.put("topic.creation.default.replication.factor", "-1");
    }
    debeziumDatabase(own)
        .ifPresent(database -> addForDebezium(all, database, pipeline, group, credentials));
    exactValues(own)
        .forEach((setting, value) -> {
          if (isNew || running.containsKey(setting)) {
            all.put(setting, value);
          }
        });
    all.putAll(own);
    qualifyConverters(all);
    all.put("name", pipeline.name());
    if (KnownConnector.ofClass(own.getOrDefault(Pipeline.CONNECTOR, ""))
        .equals(KnownConnector.named("iceberg"))) {
      addForIceberg(all, qualified);
    }
    // Iceberg and MirrorMaker create their own clients. The worker's credentials are passed only to
    // those that connect to its own cluster.
    for (String client : List.of("iceberg.kafka.", "source.cluster.", "target.cluster.")) {
      if (OWN_CLUSTER.equals(all.get(client + "bootstrap.servers"))) {
        credentials.forEach(
            setting -> all.putIfAbsent(client + setting, "${worker:" + setting + "}"));
      }
    }
    all.put(DIRECTORY, pipeline.file().directory());
    all.put(CHECKSUM, checksum(all));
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
    Map<String, String> exact = new TreeMap<>();
    switch (debeziumDatabase(settings).orElse("")) {
      case "MySql", "MariaDb" -> {
        exact.put("bigint.unsigned.handling.mode", "precise");
        exact.put("enable.time.adjuster", "false");
      }
      case "Postgres" -> exact.put("interval.handling.mode", "string");
      default -> {}
    }
    // The default is Base64, which cannot be decoded without the scale in the schema. Keys keep it,
    // because a sink could round two numbers to the same key and overwrite a row.
    if (omitsColumnTypes(settings)) {
      exact.put("value.converter.decimal.format", "NUMERIC");
    }
    return exact;
  }

  /** Returns whether a Debezium source writes the rows of tables as JSON without schemas. */
  public static boolean omitsColumnTypes(Map<String, String> settings) {
    return debeziumDatabase(settings).filter(database -> !database.equals("MongoDb")).isPresent()
        && isJson(settings, "value.converter")
        && "false".equalsIgnoreCase(settings.get("value.converter.schemas.enable"));
  }

  private static boolean isJson(Map<String, String> settings, String converter) {
    return KnownConnector.simpleName(settings.getOrDefault(converter, ""))
        .matches("Json(Converter)?");
  }

  /**
   * Returns the settings that a file needs in order to produce a configuration, which omits the
   * defaults.
   */
  public static Map<String, String> withoutDefaults(
      Map<String, String> running, WorkerGroup group, Set<String> credentials) {
    Pipeline empty = new Pipeline(new PipelineFile("", running.get("name") + ".properties", ""));
    Map<String, String> own = new TreeMap<>(running);
    own.values().removeIf(Objects::isNull);
    own.keySet().removeAll(Set.of("name", DIRECTORY, CHECKSUM, UNCOPIED_TABLES));
    Function<Map<String, String>, Map<String, String>> completed =
        settings -> of(empty.with(settings), group, credentials, running, false);
    Map<String, String> complete = completed.apply(own);
    // Some defaults apply only while another setting is absent, which takes a second pass.
    for (int pass = 0; pass < 2; pass++) {
      for (String setting : List.copyOf(own.keySet())) {
        String value = requireNonNull(own.remove(setting));
        if (!completed.apply(own).equals(complete)) {
          own.put(setting, value);
        }
      }
    }
    return own;
  }

  /** Records that a configuration differs from the file that it came from. */
  public static void markEdited(Map<String, String> settings) {
    settings.remove(CHECKSUM);
  }

  /** Returns the database of a Debezium source, as it is spelled in the connector's class name. */
  static Optional<String> debeziumDatabase(Map<String, String> settings) {
    Matcher debezium = DEBEZIUM.matcher(settings.getOrDefault(Pipeline.CONNECTOR, ""));
    return debezium.matches() ? Optional.of(debezium.group(1)) : Optional.empty();
  }

  /** Returns whether the connector is Debezium's source for PostgreSQL. */
  public static boolean isPostgresSource(Map<String, String> settings) {
    return debeziumDatabase(settings).equals(Optional.of("Postgres"));
  }

  /** Returns whether a Debezium source copies existing rows, but only at its first start. */
  public static boolean copiesRowsOnce(Map<String, String> settings) {
    return debeziumDatabase(settings).isPresent()
        && !settings.getOrDefault("snapshot.mode", "").matches("(?i)always|no_data");
  }

  /** Returns the warning about {@link #UNCOPIED_TABLES}. */
  public static String uncopiedNote(String pipeline, String tables) {
    return "the existing rows of %s are not copied, because a source takes its snapshot only once: after the file is applied, 'bin/milena connect reset %s' copies all tables again"
        .formatted(Causes.shortened(tables, 300), pipeline);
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

  /** Returns the consumer group of a sink with the given settings. */
  static String consumerGroup(Map<String, String> settings) {
    return settings.getOrDefault(GROUP, "connect-" + settings.get("name"));
  }

  /**
   * Adds defaults for the Iceberg sink, which creates its own clients. Their resources are named
   * after the pipeline, so that ACLs can be limited to it.
   */
  private static void addForIceberg(Map<String, String> all, String name) {
    all.putIfAbsent("iceberg.connect.group-id", consumerGroup(all));
    all.putIfAbsent(ICEBERG_CONTROL_TOPIC, name + "-control");
    all.putIfAbsent(ICEBERG_CONTROL_GROUPS, "connect-" + name + "-control-");
    all.putIfAbsent(ICEBERG_TRANSACTIONAL_IDS, "connect-" + name + "-control-");
    all.putIfAbsent("iceberg.kafka.bootstrap.servers", OWN_CLUSTER);
  }

  private static void addForDebezium(
      Map<String, String> all,
      String database,
      Pipeline pipeline,
      WorkerGroup group,
      Set<String> credentials) {
    String own = group.qualified(pipeline.name());
    all.put("poll.interval.ms", "50");
    if (database.equals("Postgres")) {
      all.put("plugin.name", "pgoutput");
      all.put("slot.name", slot(own));
      all.put("publication.name", slot(own));
      // A publication for all tables would require a superuser.
      all.put("publication.autocreate.mode", "filtered");
      addReselection(all, pipeline.settings());
    }
    if (WITH_BINLOG.contains(database)) {
      all.put(
          "database.server.id",
          Integer.toString(100_000 + Math.floorMod(own.hashCode(), 1_000_000_000)));
    }
    if (WITH_HISTORY.contains(database)
        && pipeline.settings().getOrDefault(HISTORY, "Kafka").contains("Kafka")
        && !pipeline.settings().containsKey(HISTORY + ".kafka.bootstrap.servers")) {
      all.put(HISTORY_TOPIC, own + "-schema-history");
      all.put(HISTORY + ".kafka.bootstrap.servers", OWN_CLUSTER);
      for (String setting : credentials) {
        all.put(HISTORY + ".producer." + setting, "${worker:" + setting + "}");
        all.put(HISTORY + ".consumer." + setting, "${worker:" + setting + "}");
      }
    }
  }

  /**
   * Makes Debezium query the large values that PostgreSQL omits from an update, instead of writing
   * a placeholder. The query would bypass hashing and truncation of columns.
   */
  private static void addReselection(Map<String, String> all, Map<String, String> own) {
    if (own.keySet().stream()
        .anyMatch(setting ->
            setting.matches(
                "post\\.processors|unavailable\\.value\\.placeholder|column\\.(truncate|mask\\.hash)\\..*"))) {
      return;
    }
    all.put("post.processors", "reselect");
    // Older releases of Debezium read only the short prefix.
    for (String prefix : List.of("post.processors.reselect.", "reselect.")) {
      all.put(prefix + "type", "io.debezium.processors.reselect.ReselectColumnsPostProcessor");
      all.put(prefix + "reselect.null.values", "false");
      // The value lacks key columns that are excluded, but a custom key need not be unique.
      all.put(
          prefix + "reselect.use.event.key",
          Boolean.toString(!own.containsKey("message.key.columns")));
    }
  }

  /** Returns the topic of Debezium's schema history, if it is in the worker's own cluster. */
  public static Optional<String> ownHistoryTopic(Map<String, String> settings) {
    return Optional.ofNullable(settings.get(HISTORY_TOPIC))
        .filter(_ -> OWN_CLUSTER.equals(settings.get(HISTORY + ".kafka.bootstrap.servers")));
  }

  /**
   * Returns a unique replication slot name. PostgreSQL allows up to 63 lowercase letters, digits
   * and underscores. Two pipelines that shared a slot would each miss the changes that the other
   * has read.
   */
  private static String slot(String name) {
    String slot = POSTGRES_PREFIX + name;
    return slot.matches("[a-z0-9_]{1,63}")
        ? slot
        : "%.54s_%s"
            .formatted(slot.toLowerCase(Locale.ROOT).replaceAll("\\W", "_"), checksum(name));
  }

  /**
   * Returns whether a connector's configuration came from a file and was not changed through REST.
   */
  public static boolean isAsApplied(Map<String, String> running) {
    return checksum(running).equals(running.get(CHECKSUM));
  }

  /** Returns one line for each setting that would change, with secrets hidden. */
  public static List<String> differences(
      Map<String, String> running, Map<String, String> wanted, Secrets secrets) {
    return Stream.concat(running.keySet().stream(), wanted.keySet().stream())
        .distinct()
        .sorted()
        .filter(setting ->
            !setting.equals(CHECKSUM)
                && !setting.equals(UNCOPIED_TABLES)
                && !Objects.equals(running.get(setting), wanted.get(setting)))
        .map(setting ->
            secrets.isSecret(setting, running.get(setting))
                    || secrets.isSecret(setting, wanted.get(setting))
                ? setting + " changes"
                : "%s: %s -> %s"
                    .formatted(
                        setting,
                        running.getOrDefault(setting, "(not set)"),
                        wanted.getOrDefault(setting, "(not set)")))
        .toList();
  }

  private static String checksum(Map<String, String> settings) {
    Map<String, String> sorted = new TreeMap<>(settings);
    sorted.remove(CHECKSUM);
    sorted.remove(UNCOPIED_TABLES);
    return checksum(sorted.toString());
  }

  private static String checksum(String text) {
    CRC32C sum = new CRC32C();
    sum.update(text.getBytes(UTF_8));
    return Long.toHexString(sum.getValue());
  }
}

package io.milena.connect.pipeline;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The defaults of Debezium's sources, and what their settings imply. */
public final class DebeziumSettings {

  /** The setting that names Debezium's schema history topic. */
  public static final String HISTORY_TOPIC = "schema.history.internal.kafka.topic";

  /** The prefix of the default names of PostgreSQL slots and publications. */
  public static final String POSTGRES_PREFIX = "milena_";

  private static final String HISTORY = "schema.history.internal";

  private static final Pattern DEBEZIUM =
      Pattern.compile(
          "(?:io\\.debezium\\..*\\.)?(MySql|MariaDb|Postgres|SqlServer|Oracle|MongoDb)(?:Connector)?");

  private static final Set<String> WITH_BINLOG = Set.of("MySql", "MariaDb");

  private static final Set<String> WITH_HISTORY = Set.of("MySql", "MariaDb", "SqlServer", "Oracle");

  private DebeziumSettings() {}

  /** Returns the database of a Debezium source, as it is spelled in the connector's class name. */
  public static Optional<String> database(Map<String, String> settings) {
    Matcher debezium = DEBEZIUM.matcher(settings.getOrDefault(Pipeline.CONNECTOR, ""));
    return debezium.matches() ? Optional.of(debezium.group(1)) : Optional.empty();
  }

  /** Returns whether the connector is Debezium's source for PostgreSQL. */
  public static boolean isPostgresSource(Map<String, String> settings) {
    return database(settings).equals(Optional.of("Postgres"));
  }

  /** Returns whether a Debezium source copies existing rows, but only at its first start. */
  public static boolean copiesRowsOnce(Map<String, String> settings) {
    return database(settings).isPresent()
        && !settings.getOrDefault("snapshot.mode", "").matches("(?i)always|no_data");
  }

  /** Returns whether a Debezium source writes the rows of tables as JSON without schemas. */
  public static boolean omitsColumnTypes(Map<String, String> settings) {
    return database(settings).filter(database -> !database.equals("MongoDb")).isPresent()
        && ConnectorSettings.isJson(settings, "value.converter")
        && "false".equalsIgnoreCase(settings.get("value.converter.schemas.enable"));
  }

  /** Returns the topic of Debezium's schema history, if it is in the worker's own cluster. */
  public static Optional<String> ownHistoryTopic(Map<String, String> settings) {
    return Optional.ofNullable(settings.get(HISTORY_TOPIC))
        .filter(_ ->
            ConnectorSettings.OWN_CLUSTER.equals(
                settings.get(HISTORY + ".kafka.bootstrap.servers")));
  }

  /** Returns Debezium's part of {@link ConnectorSettings#exactValues}. */
  static Map<String, String> exactValues(Map<String, String> settings) {
    Map<String, String> exact = new TreeMap<>();
    switch (database(settings).orElse("")) {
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

  static void addDefaults(
      Map<String, String> all,
      String database,
      Pipeline pipeline,
      WorkerGroup group,
      Set<String> credentials) {
    String name = group.qualified(pipeline.name());
    all.put("poll.interval.ms", "50");
    if (database.equals("Postgres")) {
      all.put("plugin.name", "pgoutput");
      all.put("slot.name", defaultSlot(group, pipeline.name()));
      all.put("publication.name", defaultSlot(group, pipeline.name()));
      // A publication for all tables would require a superuser.
      all.put("publication.autocreate.mode", "filtered");
      addReselection(all, pipeline.settings());
    }
    if (WITH_BINLOG.contains(database)) {
      all.put(
          "database.server.id",
          Integer.toString(100_000 + Math.floorMod(name.hashCode(), 1_000_000_000)));
    }
    if (WITH_HISTORY.contains(database)
        && pipeline.settings().getOrDefault(HISTORY, "Kafka").contains("Kafka")
        && !pipeline.settings().containsKey(HISTORY + ".kafka.bootstrap.servers")) {
      all.put(HISTORY_TOPIC, name + "-schema-history");
      all.put(HISTORY + ".kafka.bootstrap.servers", ConnectorSettings.OWN_CLUSTER);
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
  private static void addReselection(Map<String, String> all, Map<String, String> specified) {
    if (specified.keySet().stream()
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
          Boolean.toString(!specified.containsKey("message.key.columns")));
    }
  }

  /**
   * Returns a unique replication slot name. PostgreSQL allows up to 63 lowercase letters, digits
   * and underscores. Two pipelines that shared a slot would each miss the changes that the other
   * has read.
   */
  public static String defaultSlot(WorkerGroup group, String pipeline) {
    String name = group.qualified(pipeline);
    String slot = POSTGRES_PREFIX + name;
    return slot.matches("[a-z0-9_]{1,63}")
        ? slot
        : "%.54s_%s"
            .formatted(
                slot.toLowerCase(Locale.ROOT).replaceAll("\\W", "_"), AppliedSettings.crc(name));
  }
}

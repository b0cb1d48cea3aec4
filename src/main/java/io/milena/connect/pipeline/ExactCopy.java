package io.milena.connect.pipeline;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The settings with which a worker keeps the copy of a database table equal to its source. They
 * apply to Debezium's sources and its JDBC sink.
 */
public final class ExactCopy {

  /** The setting that turns the behavior on. A pipeline of an earlier release lacks it. */
  public static final String ENABLED = "milena.exact.copy";

  /**
   * The tables that a source must copy again, as a list of ID:TABLE in URL encoding. The source
   * stores the ID with its offsets when it is done. The setting is not part of the checksum.
   */
  public static final String REQUESTS = "milena.copy.requests";

  /** The columns that a source may lose without stopping, as a list of SCHEMA.TABLE.COLUMN. */
  public static final String DROPPED_COLUMNS = "milena.dropped.columns";

  /** The prefix of the topic whose records only carry a source's offsets. */
  public static final String HEARTBEATS = "__milena-heartbeat";

  /** The prefix of the messages that a source writes to PostgreSQL's log. */
  public static final String LOG_MESSAGE = "milena-heartbeat";

  private ExactCopy() {}

  /** Returns whether a connector with these settings keeps an exact copy. */
  public static boolean isEnabled(Map<String, String> settings) {
    return Boolean.parseBoolean(settings.get(ENABLED)) && isSupported(settings);
  }

  /** Returns whether the connector is one to which {@link #ENABLED} applies. */
  public static boolean isSupported(Map<String, String> settings) {
    return DebeziumSettings.database(settings).isPresent() || isJdbcSink(settings);
  }

  /** Returns whether the connector is Debezium's JDBC sink. */
  public static boolean isJdbcSink(Map<String, String> settings) {
    return settings
        .getOrDefault(Pipeline.CONNECTOR, "")
        .matches("(io\\.debezium\\.connector\\.jdbc\\.)?JdbcSink(Connector)?");
  }

  /** Returns whether the connector is Debezium's source for PostgreSQL, MySQL or MariaDB. */
  public static boolean isTableSource(Map<String, String> settings) {
    return DebeziumSettings.database(settings).orElse("").matches("Postgres|MySql|MariaDb");
  }

  /** Returns whether a source keeps an exact copy, and can copy single tables again. */
  public static boolean copiesTables(Map<String, String> settings) {
    return isEnabled(settings) && isTableSource(settings);
  }

  /** Returns whether a source's snapshot reads every row of every captured table. */
  public static boolean hasCompleteSnapshot(Map<String, String> settings) {
    return settings
            .getOrDefault("snapshot.mode", "initial")
            .matches("(?i)initial|initial_only|always|when_needed")
        && !settings.containsKey("snapshot.include.collection.list")
        && !settings.containsKey("snapshot.select.statement.overrides");
  }

  /** Returns whether a source writes a tombstone for a deleted row, or keeps the row on purpose. */
  public static boolean writesTombstones(Map<String, String> settings) {
    if (Pipeline.items(settings, "skipped.operations").contains("d")) {
      return false;
    }
    boolean emits = !"false".equalsIgnoreCase(settings.get("tombstones.on.delete"));
    String mode =
        unwrapping(settings)
            .map(prefix ->
                settings.getOrDefault(prefix + "delete.tombstone.handling.mode", "tombstone"))
            .orElse("rewrite-with-tombstone");
    return mode.matches("(?i)(delete-to-)?tombstone")
        || (emits && mode.equalsIgnoreCase("rewrite-with-tombstone"));
  }

  /** Returns the prefix of the settings of the transform that replaces an event with its row. */
  public static Optional<String> unwrapping(Map<String, String> settings) {
    return Pipeline.items(settings, "transforms").stream()
        .map(alias -> "transforms." + alias + ".")
        .filter(
            prefix -> settings.getOrDefault(prefix + "type", "").endsWith("ExtractNewRecordState"))
        .findFirst();
  }

  /** Returns the topic for the records of a source that only carry offsets. */
  public static String heartbeatTopic(Map<String, String> settings) {
    return HEARTBEATS + "." + settings.get("topic.prefix");
  }

  /** Returns the IDs of the {@link #REQUESTS}, by SCHEMA.TABLE. */
  public static Map<String, String> requests(Map<String, String> settings) {
    Map<String, String> requests = new TreeMap<>();
    for (String entry : Pipeline.items(settings, REQUESTS)) {
      int colon = entry.indexOf(':');
      requests.put(
          URLDecoder.decode(entry.substring(colon + 1), UTF_8),
          entry.substring(0, Math.max(0, colon)));
    }
    return requests;
  }

  /** Adds tables to the {@link #REQUESTS}, with an ID that no earlier request had. */
  public static void request(Map<String, String> settings, Collection<String> tables, String id) {
    Map<String, String> requests = requests(settings);
    tables.forEach(table -> requests.put(table, id));
    if (!requests.isEmpty()) {
      settings.put(
          REQUESTS,
          requests.entrySet().stream()
              .map(each -> each.getValue() + ":" + URLEncoder.encode(each.getKey(), UTF_8))
              .collect(Collectors.joining(",")));
    }
  }

  /** Returns what a pipeline that has no {@link #ENABLED} setting risks, and the remedy. */
  public static Optional<String> warning(Map<String, String> settings) {
    if (settings.containsKey(ENABLED) || !(isTableSource(settings) || isJdbcSink(settings))) {
      return Optional.empty();
    }
    return Optional.of(
        "this pipeline runs without %1$s, so %2$s: add %1$s = true to its file and apply it, or false to keep this behavior"
            .formatted(
                ENABLED,
                isJdbcSink(settings)
                    ? "the database may round numbers and times"
                    : "its rows may expire from their topics, and TRUNCATE leaves rows behind"
                        + (DebeziumSettings.isPostgresSource(settings)
                            ? ", and the slot of a quiet table retains the log without limit"
                            : "")));
  }

  /**
   * Adds the defaults.
   *
   * @param specified the settings of the pipeline's file
   * @param running the current configuration, which is empty for a new pipeline
   */
  static void addDefaults(
      Map<String, String> all, Map<String, String> specified, Map<String, String> running) {
    if (isSupported(specified) && (running.isEmpty() || running.containsKey(ENABLED))) {
      all.put(ENABLED, "true");
    }
    if (!Boolean.parseBoolean(specified.getOrDefault(ENABLED, all.get(ENABLED)))
        || !isTableSource(specified)) {
      return;
    }
    // Debezium's default replaces a value that it cannot convert, such as NaN, with NULL.
    all.put("event.converting.failure.handling.mode", "fail");
    if (writesTombstones(specified)) {
      all.put("skipped.operations", "none");
    }
    if (!specified.containsKey("heartbeat.interval.ms")) {
      all.put("heartbeat.interval.ms", "5000");
      all.put("topic.heartbeat.prefix", HEARTBEATS);
    }
    // A slot advances only to a position that the connector has received. The message needs no
    // table and no privilege. As a transaction, it also reaches connectors before PostgreSQL 14.
    if (DebeziumSettings.isPostgresSource(specified)) {
      all.put(
          "heartbeat.action.query",
          "SELECT pg_logical_emit_message(true, '%s', '')".formatted(LOG_MESSAGE));
    }
  }
}

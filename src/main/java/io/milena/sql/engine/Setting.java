package io.milena.sql.engine;

import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.model.Names;
import io.milena.sql.plan.Placement;
import io.milena.sql.plan.Translation;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The properties that a session can set. Flink's and Kafka's other settings are not accessible. */
public enum Setting {
  OFFSET_RESET("auto.offset.reset", "earliest", "earliest|latest"),
  GUARANTEE(
      "processing.guarantee", "exactly_once_v2", "at_least_once|exactly_once|exactly_once_v2"),
  COMMIT_INTERVAL("commit.interval.ms", "100", "[1-9]\\d{1,7}"),
  /** The name and the values are those of Kafka Connect. */
  TOLERANCE("errors.tolerance", "none", "none|all"),
  TRANSACTION_TIMEOUT("transaction.timeout.ms", "900000", "[1-9]\\d{3,8}"),
  /** Lets a table be rebuilt although its sources have lost records. */
  PARTIAL_HISTORY("rebuild.allow.partial.history", "false", "true|false"),
  /** Any size above 0 enables the cache, which has a fixed number of rows. */
  CACHE_BYTES("cache.max.bytes.buffering", "0", "\\d{1,18}"),
  STATE_CACHE_BYTES("statestore.cache.max.bytes", "0", "\\d{1,18}"),
  ENGINE(Placement.ENGINE, "auto", "auto|embedded|cluster"),
  PARALLELISM(Placement.PARALLELISM, "auto", "auto|[1-9]\\d?|1[01]\\d|12[0-8]"),
  /** Scripts for ksqlDB set the remaining properties. */
  TABLE_SCANS("ksql.query.pull.table.scan.enabled", "true", "true"),
  SUPPRESSION("ksql.suppress.enabled", "true", "true");

  /** The value that leaves a choice to the server. */
  static final String AUTO = "auto";

  private final String key;
  private final String defaultValue;
  private final String pattern;

  Setting(String key, String defaultValue, String pattern) {
    this.key = key;
    this.defaultValue = defaultValue;
    this.pattern = pattern;
  }

  /** Returns the name that SET uses. */
  public String key() {
    return key;
  }

  /** Finds a setting. As in ksqlDB, its name can have the prefix {@code ksql.streams.}. */
  public static Optional<Setting> find(String name) {
    String key = name.replaceFirst("^ksql\\.streams\\.(consumer\\.|producer\\.)?", "");
    return Stream.of(values()).filter(setting -> setting.key.equals(key)).findFirst();
  }

  static Setting named(String name) {
    return find(name)
        .orElseThrow(() ->
            new StatementException(
                "The property '%s' cannot be set. %s"
                    .formatted(
                        name,
                        Names.suggest(name, Stream.of(values()).map(Setting::key).toList()))));
  }

  /**
   * Returns settings under their canonical names, with their values in lower case.
   *
   * @throws StatementException if a name or a value is invalid
   */
  public static Map<String, String> validated(Map<String, String> given) {
    Map<String, String> valid = new TreeMap<>();
    given.forEach((name, value) -> valid.put(named(name).key, named(name).validated(value)));
    return valid;
  }

  private String validated(String value) {
    String lowerCase = value.toLowerCase(Locale.ROOT);
    if (!lowerCase.matches(pattern)) {
      throw new StatementException(
          "'%s' is not a valid value for '%s'. Use %s."
              .formatted(
                  value,
                  key,
                  this == PARALLELISM
                      ? "auto or a number from 1 to " + Placement.PARALLELISM_MAX
                      : pattern.contains("\\d")
                          ? "a whole number such as " + defaultValue
                          : pattern.replace("|", " or ")));
    }
    return lowerCase;
  }

  /**
   * Returns a session's settings with the defaults that a later release must not change for its
   * query.
   */
  static Map<String, String> forNewQuery(Map<String, String> settings) {
    Map<String, String> fixed = new TreeMap<>(settings);
    Stream.of(GUARANTEE, COMMIT_INTERVAL).forEach(each -> fixed.put(each.key, each.in(settings)));
    fixed.remove(PARTIAL_HISTORY.key); // An export must not accept the losses of later rebuilds.
    return fixed;
  }

  /**
   * Returns the settings of a query. One of plan version 2 has omitted the defaults of its time.
   */
  static Map<String, String> of(StoredQuery query) {
    Map<String, String> settings =
        new TreeMap<>(Map.of(GUARANTEE.key, "at_least_once", COMMIT_INTERVAL.key, "2000"));
    settings.putAll(query.properties());
    return settings;
  }

  /** Returns whether the user has chosen to skip whatever cannot be processed. */
  static boolean toleratesErrors(Map<String, String> settings) {
    return TOLERANCE.in(settings).equals("all");
  }

  /** Adds a record cache to a query if the settings enable one. */
  static Translation applyCache(Translation query, Map<String, String> settings) {
    return Stream.of(CACHE_BYTES, STATE_CACHE_BYTES)
            .anyMatch(size -> Long.parseLong(size.in(settings)) > 0)
        ? query.withCache(Long.parseLong(COMMIT_INTERVAL.in(settings)))
        : query;
  }

  /** Returns the value in {@linkplain #validated(Map) validated} settings, or the default. */
  String in(Map<String, String> settings) {
    return settings.getOrDefault(key, defaultValue);
  }
}

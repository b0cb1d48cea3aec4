package io.milena.connect.converters;

import static org.apache.kafka.common.config.ConfigDef.Importance.HIGH;
import static org.apache.kafka.common.config.ConfigDef.Importance.LOW;
import static org.apache.kafka.common.config.ConfigDef.Range.atLeast;
import static org.apache.kafka.common.config.ConfigDef.Type.BOOLEAN;
import static org.apache.kafka.common.config.ConfigDef.Type.INT;
import static org.apache.kafka.common.config.ConfigDef.Type.LIST;
import static org.apache.kafka.common.config.ConfigDef.Type.PASSWORD;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import io.milena.common.Spelling;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.connect.errors.DataException;

/**
 * The settings that all three converters share. Their names are those of Confluent's converters.
 */
final class ConverterSettings extends AbstractConfig {

  static final String URL = "schema.registry.url";
  static final String CREDENTIALS_SOURCE = "basic.auth.credentials.source";
  static final String USER_INFO = "basic.auth.user.info";
  static final String BEARER_TOKEN = "bearer.auth.token";
  static final String CLIENT_PREFIX = "schema.registry.";
  static final String CONNECT_TIMEOUT = "http.connect.timeout.ms";
  static final String READ_TIMEOUT = "http.read.timeout.ms";
  static final String RETRIES = "max.retries";
  static final String RETRY_WAIT = "retries.wait.ms";
  static final String AUTO_REGISTER = "auto.register.schemas";
  static final String NORMALIZE = "normalize.schemas";
  static final String USE_LATEST = "use.latest.version";
  static final String USE_ID = "use.schema.id";
  static final String LATEST_STRICT = "latest.compatibility.strict";
  static final String ID_STRICT = "id.compatibility.strict";
  static final String LATEST_TTL = "latest.cache.ttl.sec";
  static final String SCRUB_NAMES = "scrub.invalid.names";

  private static final String IGNORE_DEFAULT = "ignore.default.for.nullables";
  static final String REPLACE_NULL = "replace.null.with.default";
  static final String IGNORE_UNDECLARED = "ignore.undeclared.fields";
  private static final String STRATEGY = ".subject.name.strategy";
  private static final String STRATEGIES = "io.confluent.kafka.serializers.subject.";
  private static final int MISSPELLED_LETTERS_MAX = 2;

  /**
   * Cache sizes, which are pure tuning; settings that Connect adds; and {@code schemas.enable},
   * which is often left over from JsonConverter and has no effect on a registry converter.
   */
  private static final Set<String> IGNORED =
      Set.of(
          "schemas.cache.config",
          "schemas.cache.size",
          "max.schemas.per.subject",
          "latest.cache.size",
          "retries.max.wait.ms",
          "plugin.version",
          "converter.type",
          "schemas.enable");

  /**
   * Parses the settings of one converter.
   *
   * @throws ConfigException if a setting is invalid or not implemented
   */
  ConverterSettings(ConfigDef definition, Map<String, ?> settings) {
    super(definition, settings, false);
    for (String name : settings.keySet()) {
      if (!definition.names().contains(name) && !IGNORED.contains(name)) {
        throw new ConfigException(
            "Milena's converter does not implement the setting '%s': %s"
                .formatted(
                    name,
                    Spelling.nearest(name, definition.names(), MISSPELLED_LETTERS_MAX)
                        .map(intended -> "did you mean " + intended + "?")
                        .orElse("remove it; see docs/reference/converters.md")));
      }
    }
  }

  static ConfigDef definition() {
    ConfigDef all =
        new ConfigDef()
            .define(URL, LIST, "", HIGH, "The registry's URLs. Default: the cluster's own.")
            .define(BEARER_TOKEN, PASSWORD, "", LOW, "An OAuth token for the registry.")
            .define(
                "bearer.auth.credentials.source",
                STRING,
                "STATIC_TOKEN",
                ConfigDef.ValidString.in("STATIC_TOKEN"),
                LOW,
                "The source of the bearer token.")
            .define(CONNECT_TIMEOUT, INT, 5_000, atLeast(1), LOW, "The connection timeout.")
            .define(READ_TIMEOUT, INT, 30_000, atLeast(1), LOW, "The response timeout.")
            .define(RETRIES, INT, 5, atLeast(0), LOW, "Retries before the task is restarted.")
            .define(RETRY_WAIT, INT, 1_000, atLeast(0), LOW, "The pause between retries.")
            .define(USE_ID, INT, -1, LOW, "The ID of the schema to write with, or -1.")
            .define(LATEST_TTL, INT, -1, LOW, "How long the latest version is cached, or -1.");
    flag(all, AUTO_REGISTER, true, "Whether new schemas are registered.");
    flag(all, NORMALIZE, false, "Whether the registry normalizes schemas.");
    flag(all, USE_LATEST, false, "Whether the subject's latest schema is used.");
    flag(all, LATEST_STRICT, true, "Whether a field that the latest schema lacks is an error.");
    flag(all, ID_STRICT, true, "Whether a field that use.schema.id's schema lacks is an error.");
    flag(all, IGNORE_DEFAULT, true, "Whether null is preserved in a field that has a default.");
    flag(all, REPLACE_NULL, false, "Whether null is replaced with the field's default.");
    for (String prefix : List.of("", CLIENT_PREFIX)) {
      all.define(prefix + USER_INFO, PASSWORD, "", HIGH, "USER:PASSWORD for the registry.")
          .define(
              prefix + CREDENTIALS_SOURCE,
              STRING,
              "URL",
              ConfigDef.ValidString.in("URL", "USER_INFO", "SASL_INHERIT"),
              LOW,
              "The source of the credentials for basic authentication.");
    }
    String[] strategies =
        Stream.of("TopicNameStrategy", "RecordNameStrategy", "TopicRecordNameStrategy")
            .flatMap(name -> Stream.of(STRATEGIES + name, name))
            .toArray(String[]::new);
    for (String side : List.of("key", "value")) {
      all.define(
          side + STRATEGY,
          STRING,
          strategies[0],
          ConfigDef.ValidString.in(strategies),
          LOW,
          "How the subject is named.");
    }
    all.embed(CLIENT_PREFIX, "TLS", 0, new ConfigDef().withClientSslSupport());
    return all;
  }

  /** Adds a boolean setting to a definition. */
  static void flag(ConfigDef definition, String name, boolean preset, String documentation) {
    definition.define(name, BOOLEAN, preset, LOW, documentation);
  }

  /** Adds the setting of the formats whose records can have fields that their schema lacks. */
  static void flagUndeclared(ConfigDef definition) {
    flag(definition, IGNORE_UNDECLARED, false, "Whether a field that the schema lacks is dropped.");
  }

  /** Adds a boolean setting of which only one value is implemented. */
  static void fixed(ConfigDef definition, String name, boolean value) {
    definition.define(
        name,
        BOOLEAN,
        value,
        (_, given) -> {
          if (!Boolean.valueOf(value).equals(given)) {
            throw new ConfigException(name, given, "Milena's converter implements only " + value);
          }
        },
        LOW,
        "Only the default is implemented.");
  }

  /** Returns the value of a boolean setting, or false if this format does not define it. */
  boolean is(String name) {
    return values().containsKey(name) && getBoolean(name);
  }

  Dialect dialect(String format) {
    Set<String> enabled =
        values().keySet().stream()
            .filter(name -> Boolean.TRUE.equals(get(name)))
            .collect(Collectors.toCollection(HashSet::new));
    if (!is(IGNORE_DEFAULT)) {
      enabled.add(REPLACE_NULL);
    }
    String unit =
        format.equals("PROTOBUF") ? getString(ProtobufConverter.TIME_PRECISION) : "millis";
    return new Dialect(
        format, enabled::contains, ChronoUnit.valueOf(unit.toUpperCase(Locale.ROOT)));
  }

  /** Returns the subject for a topic and a fully qualified record name, which may be empty. */
  String subject(String topic, boolean isKey, String recordName) {
    String side = isKey ? "key" : "value";
    String strategy = getString(side + STRATEGY).replace(STRATEGIES, "");
    if (strategy.equals("TopicNameStrategy")) {
      return topic + "-" + side;
    }
    if (recordName.isEmpty()) {
      throw new DataException(
          "%s requires a named record, but the %s has no name: set one with the SetSchemaMetadata transform"
              .formatted(strategy, side));
    }
    return strategy.equals("RecordNameStrategy") ? recordName : topic + "-" + recordName;
  }
}

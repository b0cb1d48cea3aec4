package io.milena.metadata.config;

import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.Range;
import org.apache.kafka.common.config.ConfigDef.ValidList;
import org.apache.kafka.common.config.ConfigDef.ValidString;
import org.apache.kafka.common.config.ConfigDef.Validator;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/**
 * Defines the node (broker) configurations that Milena implements, which are read from the table
 * {@code node-configs.txt}. Kafka's other settings are listed in {@link UnsupportedNodeConfigs}.
 */
final class NodeConfigDefinitions {

  /**
   * The validators that the table's VALUES column cannot express, or that topic configurations
   * share.
   */
  private static final Map<String, Validator> RULES =
      Map.of(
          "compression.type",
          TopicConfigDefinitions.compressionTypes(),
          "compression.gzip.level",
          TopicConfigDefinitions.gzipLevels(),
          "log.message.timestamp.type",
          TopicConfigDefinitions.timestampTypes(),
          "group.coordinator.rebalance.protocols",
          ConfigDef.LambdaValidator.with(
              NodeConfigDefinitions::checkGroupProtocols, () -> "classic[,consumer][,streams]"),
          "group.consumer.assignors",
          ValidList.in(false, "uniform", "range"),
          "group.consumer.migration.policy",
          ConfigDef.CaseInsensitiveValidString.in(
              "bidirectional", "upgrade", "downgrade", "disabled"),
          "group.streams.assignors",
          ValidList.in(false, "sticky"),
          "group.streams.rack.aware.assignment.tags",
          ConfigDef.LambdaValidator.with(
              ValidList.anyNonDuplicateValues(true, false)::ensureValid, () -> "TAG[,TAG...]"),
          "max.connections.per.ip.overrides",
          ConfigDef.LambdaValidator.with(
              NodeConfigDefinitions::checkOverridesPerIp, () -> "HOST:COUNT[,HOST:COUNT...]"));

  private static final Set<String> DYNAMIC = new HashSet<>();

  /** The settings that can be changed dynamically for a single listener. */
  private static final Set<String> DYNAMIC_OF_LISTENER = new HashSet<>();

  static final ConfigDef DEFINITIONS = read();

  private NodeConfigDefinitions() {}

  /**
   * Returns whether AlterConfigs may change a setting. Other settings come only from the static
   * configuration.
   */
  static boolean isDynamic(String name) {
    return ListenerSetting.parse(name)
        .map(setting -> isDynamicOfListener(setting.name()))
        .orElseGet(() -> DYNAMIC.contains(name));
  }

  /** Returns whether AlterConfigs may change a setting if its name gets a listener's prefix. */
  static boolean isDynamicOfListener(String name) {
    return DYNAMIC_OF_LISTENER.contains(name);
  }

  /**
   * Returns the definition of a setting, whose name may have a listener prefix, or null if there is
   * none.
   */
  static @Nullable ConfigKey definition(String name) {
    Optional<ListenerSetting> ofListener = ListenerSetting.parse(name);
    if (ofListener.isEmpty()) {
      return DEFINITIONS.configKeys().get(name);
    }
    ConfigKey ofAll =
        ofListener.get().isPerListener()
            ? DEFINITIONS.configKeys().get(ofListener.get().name())
            : null;
    return ofAll == null
        ? null
        : new ConfigDef()
            .define(
                name,
                ofAll.type,
                ofAll.defaultValue,
                ofAll.validator,
                ofAll.importance,
                ofAll.documentation)
            .configKeys()
            .get(name);
  }

  private static ConfigDef read() {
    ConfigDef definitions = new ConfigDef();
    for (String row : ConfigTables.rows("node-configs.txt")) {
      String[] columns = row.split("\\s+", 6);
      String name = columns[0];
      ConfigDef.Type type = ConfigDef.Type.valueOf(columns[1].toUpperCase(Locale.ROOT));
      @Nullable String value = defaultValue(columns[2], type);
      @Nullable Validator rule = RULES.get(name);
      definitions.define(
          name,
          type,
          value,
          rule != null ? rule : validator(columns[3], type, value == null),
          Importance.MEDIUM,
          columns[5]);
      if (columns[4].equals("dynamic")) {
        DYNAMIC.add(name);
      } else if (columns[4].equals("listener")) {
        DYNAMIC_OF_LISTENER.add(name);
      }
    }
    return definitions;
  }

  private static @Nullable String defaultValue(String text, ConfigDef.Type type) {
    return switch (text) {
      case "none" -> null;
      case "empty" -> "";
      case "max" ->
          switch (type) {
            case INT -> Integer.toString(Integer.MAX_VALUE);
            case DOUBLE -> Double.toString(Double.MAX_VALUE);
            default -> Long.toString(Long.MAX_VALUE);
          };
      default -> text;
    };
  }

  private static @Nullable Validator validator(
      String values, ConfigDef.Type type, boolean isOptional) {
    if (values.equals("any")) {
      return null;
    }
    int dots = values.indexOf("..");
    if (dots > 0) {
      long least = Long.parseLong(values.substring(0, dots));
      String most = values.substring(dots + 2);
      Range range =
          most.isEmpty() ? Range.atLeast(least) : Range.between(least, Long.parseLong(most));
      return isOptional
          ? ConfigDef.LambdaValidator.with(
              (name, value) -> {
                if (value != null) {
                  range.ensureValid(name, value);
                }
              },
              range::toString)
          : range;
    }
    String[] texts = values.split("\\|");
    if (type == ConfigDef.Type.LIST) {
      return ValidList.in(texts);
    }
    return ValidString.in(
        isOptional
            ? Stream.concat(Stream.of((String) null), Stream.of(texts)).toArray(String[]::new)
            : texts);
  }

  private static void checkOverridesPerIp(String name, @Nullable Object value) {
    for (String entry : String.valueOf(value).split(",", -1)) {
      if (!entry.isBlank() && !entry.strip().matches(".+:\\d{1,9}")) {
        throw new ConfigException(
            name, value, "Value must have the form HOST:COUNT[,HOST:COUNT...]");
      }
    }
  }

  /** As in Kafka, "share" is accepted, but only the feature share.version controls share groups. */
  private static void checkGroupProtocols(String name, Object value) {
    ValidList.in(false, "classic", "consumer", "share", "streams").ensureValid(name, value);
    if (!((List<?>) value).contains("classic")) {
      throw new ConfigException(name, value, "The classic protocol cannot be disabled. Add it");
    }
  }
}

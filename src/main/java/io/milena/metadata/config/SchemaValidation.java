package io.milena.metadata.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.jspecify.annotations.Nullable;

/**
 * What a topic asks of its keys, or of its values, when they are produced: that they name a schema
 * of the right subject. The settings are Confluent Server's, but for that of payloads.
 *
 * @param hasPayloadChecked whether they must go with that schema, too
 */
public record SchemaValidation(boolean isKey, SubjectStrategy strategy, boolean hasPayloadChecked) {
  /** Where the registry keeps its schemas. */
  public static final String TOPIC = "_schemas";

  private static final List<Names> PARTS = List.of(new Names("key"), new Names("value"));

  private record Names(String part, String ids, String strategy, String payloads) {
    Names(String part) {
      this(
          part,
          "confluent.%s.schema.validation".formatted(part),
          "confluent.%s.subject.name.strategy".formatted(part),
          "milena.%s.payload.validation".formatted(part));
    }
  }

  /** By the settings of a topic; none for most. */
  public static List<SchemaValidation> of(Map<String, String> overrides) {
    if (overrides.isEmpty()) {
      return List.of();
    }
    List<SchemaValidation> asked = new ArrayList<>();
    for (Names each : PARTS) {
      boolean payloads = isTrue(overrides.get(each.payloads()));
      if (payloads || isTrue(overrides.get(each.ids()))) {
        SubjectStrategy strategy =
            SubjectStrategy.ofClass(overrides.getOrDefault(each.strategy(), ""))
                .orElse(SubjectStrategy.TOPIC_NAME);
        asked.add(new SchemaValidation(each.part().equals("key"), strategy, payloads));
      }
    }
    return asked;
  }

  private static boolean isTrue(@Nullable String value) {
    return value != null && Boolean.parseBoolean(value.trim());
  }

  /** Adds the settings to those of topics. */
  static ConfigDef define(ConfigDef topic) {
    String[] strategies =
        Stream.of(SubjectStrategy.values()).map(SubjectStrategy::className).toArray(String[]::new);
    for (Names each : PARTS) {
      topic
          .define(
              each.ids(),
              ConfigDef.Type.BOOLEAN,
              false,
              Importance.MEDIUM,
              "Refuses records whose %s does not name a schema that is registered under its subject. Null passes."
                  .formatted(each.part()))
          .define(
              each.strategy(),
              ConfigDef.Type.STRING,
              SubjectStrategy.TOPIC_NAME.className(),
              ConfigDef.ValidString.in(strategies),
              Importance.LOW,
              "What the subject of a %s is named after, where that is validated."
                  .formatted(each.part()))
          .define(
              each.payloads(),
              ConfigDef.Type.BOOLEAN,
              false,
              Importance.MEDIUM,
              "As %s, and the %s must be valid by its schema, too."
                  .formatted(each.ids(), each.part()));
    }
    return topic;
  }
}

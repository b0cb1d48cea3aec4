package io.milena.metadata.config;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.jspecify.annotations.Nullable;

/**
 * The validation that a topic applies to produced keys or values: they must reference a schema that
 * is registered under the expected subject. The settings are those of Confluent Server, except for
 * payload validation.
 *
 * @param hasPayloadChecked whether the payload must also conform to that schema
 */
public record SchemaValidation(boolean isKey, SubjectStrategy strategy, boolean hasPayloadChecked) {
  /** The topic in which the schema registry stores its schemas. */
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

  /** Returns the validations that a topic's overrides enable, which for most topics are none. */
  public static List<SchemaValidation> of(Map<String, String> overrides) {
    if (overrides.isEmpty()) {
      return List.of();
    }
    List<SchemaValidation> requested = new ArrayList<>();
    for (Names each : PARTS) {
      boolean payloads = isTrue(overrides.get(each.payloads()));
      if (payloads || isTrue(overrides.get(each.ids()))) {
        SubjectStrategy strategy =
            SubjectStrategy.ofClass(overrides.getOrDefault(each.strategy(), ""))
                .orElse(SubjectStrategy.TOPIC_NAME);
        requested.add(new SchemaValidation(each.part().equals("key"), strategy, payloads));
      }
    }
    return Collections.unmodifiableList(requested);
  }

  private static boolean isTrue(@Nullable String value) {
    return value != null && Boolean.parseBoolean(value.trim());
  }

  /** Adds the validation settings to the topic configuration definitions. */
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
              "Whether to reject records whose %s does not reference a schema that is registered under its subject. Null is always accepted."
                  .formatted(each.part()))
          .define(
              each.strategy(),
              ConfigDef.Type.STRING,
              SubjectStrategy.TOPIC_NAME.className(),
              ConfigDef.ValidString.in(strategies),
              Importance.LOW,
              "The strategy that derives the subject name when the %s is validated."
                  .formatted(each.part()))
          .define(
              each.payloads(),
              ConfigDef.Type.BOOLEAN,
              false,
              Importance.MEDIUM,
              "Like %s, but the %s must also conform to its schema."
                  .formatted(each.ids(), each.part()));
    }
    return topic;
  }
}

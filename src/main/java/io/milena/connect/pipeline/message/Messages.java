package io.milena.connect.pipeline.message;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Serializes worker messages as JSON. Unknown fields are ignored, so that later releases can add
 * fields.
 */
public final class Messages {

  private static final ObjectMapper JSON =
      JsonMapper.builder()
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
          .defaultSetterInfo(JsonSetter.Value.forContentNulls(Nulls.FAIL))
          .disable(MapperFeature.AUTO_DETECT_IS_GETTERS)
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .build();

  private Messages() {}

  /** Returns a message, or part of one, as the JSON that is shown to scripts. */
  public static JsonNode tree(Object message) {
    return JSON.valueToTree(message);
  }

  /** Serializes a message as a record value. */
  public static byte[] bytes(Object message) {
    return tree(message).toString().getBytes(UTF_8);
  }

  /**
   * Deserializes a message. Returns empty if it is malformed, because any authorized client can
   * write to the topic.
   */
  public static <T> Optional<T> read(byte @Nullable [] value, Class<T> type) {
    try {
      return value == null ? Optional.empty() : Optional.ofNullable(JSON.readValue(value, type));
    } catch (IOException _) {
      return Optional.empty();
    }
  }
}

package io.milena.pipeline.message;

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

/** Messages as bytes. Unknown fields are passed over, so that a later release can add some. */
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

  /** A message, or a part of one, as it is shown to scripts. */
  public static JsonNode tree(Object message) {
    return JSON.valueToTree(message);
  }

  /** A message as a record's value. */
  public static byte[] bytes(Object message) {
    return tree(message).toString().getBytes(UTF_8);
  }

  /** Empty for what is no such message: anybody with the right may write to a topic. */
  public static <T> Optional<T> read(byte @Nullable [] value, Class<T> type) {
    try {
      return value == null ? Optional.empty() : Optional.ofNullable(JSON.readValue(value, type));
    } catch (IOException _) {
      return Optional.empty();
    }
  }
}

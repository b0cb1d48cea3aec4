package io.milena.schema.payload;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.milena.schema.type.ExactJson;

/** Parses the JSON of a key or value. */
public final class JsonPayload {
  private JsonPayload() {}

  /**
   * Returns the tree, with all digits of its numbers.
   *
   * @throws InvalidPayloadException if it is malformed or exceeds the limits
   */
  public static JsonNode tree(String json) {
    try {
      return ExactJson.readData(json);
    } catch (JsonProcessingException wrong) {
      throw malformed(wrong);
    }
  }

  /** Like {@link #tree}, but passes the tokens to a reader. */
  static <T> T read(String json, ExactJson.ValueReader<T> reader) {
    try {
      return ExactJson.readData(json, reader);
    } catch (JsonProcessingException wrong) {
      throw malformed(wrong);
    }
  }

  private static InvalidPayloadException malformed(JsonProcessingException cause) {
    return new InvalidPayloadException("it cannot be read as JSON: " + cause.getOriginalMessage());
  }
}

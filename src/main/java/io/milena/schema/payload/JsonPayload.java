package io.milena.schema.payload;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.io.SerializedString;
import com.fasterxml.jackson.databind.JsonNode;
import io.milena.common.notation.InputException;
import io.milena.common.notation.Utf8;
import io.milena.schema.type.ExactJson;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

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

  /**
   * Advances to the next token, and returns whether it is the expected name. Most JSON has its
   * fields in the schema's order, and comparing a name is faster than reading and looking it up.
   */
  static boolean isNextField(JsonParser in, @Nullable SerializedString expected)
      throws IOException {
    if (expected != null) {
      return in.nextFieldName(expected);
    }
    in.nextToken();
    return false;
  }

  /**
   * Encodes a string of the JSON.
   *
   * @throws InvalidPayloadException if it has an unpaired surrogate, which UTF-8 cannot represent
   */
  static byte[] utf8(String text) {
    try {
      return Utf8.requireWellFormed(text).getBytes(StandardCharsets.UTF_8);
    } catch (InputException invalid) {
      throw new InvalidPayloadException(String.valueOf(invalid.getMessage()));
    }
  }

  private static InvalidPayloadException malformed(JsonProcessingException cause) {
    return new InvalidPayloadException("it cannot be read as JSON: " + cause.getOriginalMessage());
  }
}

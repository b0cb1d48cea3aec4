package io.milena.schema.type;

import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonProcessingException;
import io.milena.common.notation.StrictJson;

/** Thrown when a schema is malformed or has an unresolved reference. */
public final class InvalidSchemaException extends Exception {

  private static final long serialVersionUID = 1;

  /**
   * @param reason the reason, which should not mention the schema type
   */
  InvalidSchemaException(String reason) {
    super(reason);
  }

  static InvalidSchemaException notJson(JsonProcessingException wrong) {
    // The parser rejects duplicates and large inputs too, and its own words describe those.
    String reason = String.valueOf(wrong.getOriginalMessage());
    return new InvalidSchemaException(
        wrong instanceof JsonParseException && !reason.startsWith("Duplicate")
            ? String.valueOf(StrictJson.notJson("it", wrong).getMessage())
            : "invalid JSON: " + reason);
  }
}

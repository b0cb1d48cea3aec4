package io.milena.schema.type;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.schema.json.SchemaValidator;
import io.milena.schema.json.UndecidedException;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Validates values against a JSON Schema. Remote schemas are never downloaded, and {@code format}
 * is only an annotation. Thread-safe.
 */
public final class JsonValidator {

  /** The prefix of a message about a value that is not known to be valid or invalid. */
  static final String UNDECIDED = "it cannot be validated by this schema: ";

  private final SchemaValidator validator;

  /**
   * @throws InvalidSchemaException if the schema is malformed or exceeds a limit
   */
  public JsonValidator(JsonSchema schema) throws InvalidSchemaException {
    try {
      validator = new SchemaValidator(schema.canonical());
    } catch (RuntimeException wrong) {
      throw new InvalidSchemaException(String.valueOf(wrong.getMessage()));
    }
  }

  /**
   * Returns the first violation or the reason why validation failed; empty if the value is valid.
   *
   * @param isLate polled at every keyword; validation is abandoned when it returns true
   */
  public Optional<String> fault(JsonNode value, BooleanSupplier isLate) {
    try {
      return validator.violation(value, isLate);
    } catch (UndecidedException undecided) {
      return Optional.of(UNDECIDED + undecided.getMessage());
    }
  }
}

package io.milena.schema.type;

/** Thrown when a schema is malformed or has an unresolved reference. */
public final class InvalidSchemaException extends Exception {

  private static final long serialVersionUID = 1;

  /**
   * @param reason the reason, which should not mention the schema type
   */
  InvalidSchemaException(String reason) {
    super(reason);
  }
}

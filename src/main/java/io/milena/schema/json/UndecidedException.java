package io.milena.schema.json;

/**
 * Thrown when it cannot be determined whether a value is valid or whether two schemas are
 * compatible. Callers must treat that as neither valid nor compatible.
 */
public final class UndecidedException extends RuntimeException {

  private static final long serialVersionUID = 1;

  UndecidedException(String reason) {
    super(reason, null, false, false);
  }
}

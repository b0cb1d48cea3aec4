package io.milena.sql.format;

/** Thrown for the key of a table or a window that is valid in its schema, but does not fit. */
public final class OutgrownKeyException extends RuntimeException {
  private static final long serialVersionUID = 1;

  OutgrownKeyException(String reason) {
    super(reason, null, false, false);
  }
}

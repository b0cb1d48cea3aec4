package io.milena.common.notation;

/** Thrown when input from a user or client is invalid. The message explains why. */
public class InputException extends RuntimeException {

  private static final long serialVersionUID = 1;

  /**
   * Creates an exception without a stack trace.
   *
   * @param message the problem and the expected input, without a line number or position, which the
   *     caller adds
   */
  public InputException(String message) {
    super(Utf8.wellFormed(message), null, false, false);
  }
}

package io.milena.common;

/** Thrown if bytes are not in the expected format, or are in a newer version of it. */
public class UnreadableBytesException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public UnreadableBytesException(String message) {
    super(message);
  }
}

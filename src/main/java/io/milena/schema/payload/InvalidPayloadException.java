package io.milena.schema.payload;

/** Thrown when a key or value does not match its schema, or has no usable schema. */
public final class InvalidPayloadException extends RuntimeException {

  private static final long serialVersionUID = 1;

  /** Messages are truncated to this length, because libraries quote entire values. */
  private static final int MESSAGE_MAX = 400;

  private final String reason;

  /**
   * @param reason what is wrong, and where
   */
  public InvalidPayloadException(String reason) {
    super(null, null, false, false);
    this.reason = reason.length() > MESSAGE_MAX ? reason.substring(0, MESSAGE_MAX) + "..." : reason;
  }

  /** Returns a failure that also names the field whose value caused this one. */
  public InvalidPayloadException inField(String name) {
    return new InvalidPayloadException("field '%s': %s".formatted(name, reason));
  }

  @Override
  public String getMessage() {
    return reason;
  }
}

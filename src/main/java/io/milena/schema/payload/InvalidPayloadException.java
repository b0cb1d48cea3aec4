package io.milena.schema.payload;

/** A key or value that does not go with its schema, or has none that can be used. */
public final class InvalidPayloadException extends RuntimeException {

  private static final long serialVersionUID = 1;

  /** Libraries quote whole values. */
  private static final int MESSAGE_MAX = 400;

  private final String reason;

  /**
   * @param reason what is wrong, and where
   */
  public InvalidPayloadException(String reason) {
    super(null, null, false, false);
    this.reason = reason.length() > MESSAGE_MAX ? reason.substring(0, MESSAGE_MAX) + "..." : reason;
  }

  @Override
  public String getMessage() {
    return reason;
  }
}

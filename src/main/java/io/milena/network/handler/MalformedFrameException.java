package io.milena.network.handler;

/**
 * Thrown if a frame is not a valid request or response of its API. The message is a clause that is
 * embedded in a log line.
 */
public final class MalformedFrameException extends Exception {
  private static final long serialVersionUID = 1;

  public MalformedFrameException(String reason) {
    super(reason, null, false, false);
  }
}

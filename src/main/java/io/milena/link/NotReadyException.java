package io.milena.link;

import org.apache.kafka.common.errors.RetriableException;

/** A step of a link cannot be completed yet, and may be retried. The message gives the reason. */
public final class NotReadyException extends RetriableException {

  private static final long serialVersionUID = 1;

  public NotReadyException(String reason) {
    super(reason);
  }

  public NotReadyException(String reason, Throwable cause) {
    super(reason, cause);
  }
}

package io.milena.metadata;

import org.apache.kafka.common.protocol.Errors;

/**
 * Rejects one item of a command. The rules convert it to an error reply, so it never leaves this
 * package. It has no stack trace, because rejections are routine.
 */
final class Rejection extends RuntimeException {

  private static final long serialVersionUID = 1;

  private final Errors error;
  private final String reason;

  Rejection(Errors error, String reason) {
    super(reason, null, false, false);
    this.error = error;
    this.reason = reason;
  }

  Errors error() {
    return error;
  }

  String reason() {
    return reason;
  }
}

package io.milena.broker.operations;

import org.apache.kafka.common.protocol.Errors;

/** The rejection of an operation, with a complete message that names the problem and the remedy. */
public final class OperationException extends RuntimeException {
  private final Errors error;

  public OperationException(Errors error, String message) {
    super(message);
    this.error = error;
  }

  /** Returns the closest Kafka error, which determines the exit code and the HTTP status. */
  public Errors error() {
    return error;
  }
}

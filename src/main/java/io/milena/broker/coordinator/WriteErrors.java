package io.milena.broker.coordinator;

import org.apache.kafka.common.protocol.Errors;

/** Interprets the error codes of a coordinator's writes. */
public final class WriteErrors {

  private WriteErrors() {}

  /** Returns true if the records are in the log, even if the write was not acknowledged in time. */
  public static boolean isInLog(Errors error) {
    return switch (error) {
      case NONE, REQUEST_TIMED_OUT, NOT_ENOUGH_REPLICAS_AFTER_APPEND -> true;
      default -> false;
    };
  }

  /** Maps the error of a failed write to the error that is returned to the client. */
  public static Errors toClient(Errors error) {
    return switch (error) {
      case UNKNOWN_TOPIC_OR_PARTITION,
          NOT_ENOUGH_REPLICAS,
          NOT_ENOUGH_REPLICAS_AFTER_APPEND,
          REQUEST_TIMED_OUT ->
          Errors.COORDINATOR_NOT_AVAILABLE;
      case NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH, KAFKA_STORAGE_ERROR ->
          Errors.NOT_COORDINATOR;
      case MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE, INVALID_FETCH_SIZE ->
          Errors.UNKNOWN_SERVER_ERROR;
      default -> error;
    };
  }
}

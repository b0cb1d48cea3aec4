package io.milena.http;

import io.milena.common.budget.SharedBudget;
import io.milena.common.notation.InputException;
import io.milena.common.notation.Utf8;
import io.milena.storage.batch.OversizedRecordException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * An exception that becomes an error response in the REST Proxy format: {@code {"error_code":
 * 40401, "message": "..."}}.
 */
public final class HttpFailure extends RuntimeException {

  /** The error code of {@link #incomparable}. */
  public static final int INCOMPARABLE = 42231;

  /** The REST Proxy's {@code error_code} for an authorization failure. */
  public static final int NOT_AUTHORIZED = 40301;

  private static final long serialVersionUID = 1;

  private final int status;
  private final int code;
  private final long retryAfterSeconds;

  /**
   * Creates a failure.
   *
   * @param status the HTTP status
   * @param code the {@code error_code}: the status, optionally followed by a two-digit subcode
   * @param message describes the problem and its remedy
   */
  public HttpFailure(int status, int code, String message) {
    this(status, code, message, status == 503 || status == 429 ? 1 : 0);
  }

  /** Creates a failure for a request that may be retried after the given number of seconds. */
  HttpFailure(int status, int code, String message, long retryAfterSeconds) {
    super(Utf8.wellFormed(message), null, false, false);
    this.status = status;
    this.code = code;
    this.retryAfterSeconds = retryAfterSeconds;
  }

  /** Returns the failure of a request for a record that this node cannot hold in memory. */
  public static HttpFailure oversized(TopicPartition partition, OversizedRecordException cause) {
    return new HttpFailure(422, 42230, "in " + partition + ", " + cause.getMessage());
  }

  /** Returns the failure of a reader whose next offsets, up to an exclusive end, were deleted. */
  public static HttpFailure deleted(TopicPartition partition, long offset, long end) {
    return new HttpFailure(
        410,
        41001,
        "offsets %d to %d of %s were deleted before they were read: add gaps=skip to accept the loss"
            .formatted(offset, end - 1, partition));
  }

  /** Returns the failure of a stream whose filter can neither accept nor reject a record. */
  public static HttpFailure incomparable(TopicPartition partition, long offset, String reason) {
    return new HttpFailure(
        422,
        INCOMPARABLE,
        "at offset %d of %s, %s: correct the filter, or add incomparable=skip to omit such records"
            .formatted(offset, partition, reason));
  }

  /** Returns a 503 failure for a client that a {@link SharedBudget} has stopped. */
  public static HttpFailure overBudget(String rejection) {
    return new HttpFailure(503, 503, rejection + ": try again later, or use another node");
  }

  /** Returns a 400 failure. */
  public static HttpFailure badRequest(String message) {
    return new HttpFailure(400, 400, message);
  }

  /** Returns a 400 failure for invalid input. */
  public static HttpFailure of(InputException rejected) {
    return badRequest(String.valueOf(rejected.getMessage()));
  }

  /** Maps a Kafka error to an HTTP status that indicates who is at fault and whether to retry. */
  public static HttpFailure of(Errors error, String message) {
    int status = statusOf(error);
    return new HttpFailure(status, codeOf(error, status), message);
  }

  /** Maps a Kafka error, using its default message. */
  public static HttpFailure of(Errors error) {
    return of(error, error.message());
  }

  /** Throws if a Kafka response has an error code. */
  public static void check(short errorCode, @Nullable String message) {
    Errors error = Errors.forCode(errorCode);
    if (error != Errors.NONE) {
      throw message == null || message.isEmpty() ? of(error) : of(error, message);
    }
  }

  /** Returns the value for {@code Retry-After}, or 0 if retrying does not help. */
  long retryAfterSeconds() {
    return retryAfterSeconds;
  }

  public int status() {
    return status;
  }

  public int code() {
    return code;
  }

  private static int statusOf(Errors error) {
    return switch (error) {
      case UNKNOWN_TOPIC_OR_PARTITION,
          UNKNOWN_TOPIC_ID,
          GROUP_ID_NOT_FOUND,
          UNKNOWN_MEMBER_ID,
          BROKER_ID_NOT_REGISTERED,
          RESOURCE_NOT_FOUND ->
          404;
      case TOPIC_AUTHORIZATION_FAILED,
          GROUP_AUTHORIZATION_FAILED,
          CLUSTER_AUTHORIZATION_FAILED,
          TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
          DELEGATION_TOKEN_AUTHORIZATION_FAILED,
          POLICY_VIOLATION ->
          403;
      case NON_EMPTY_GROUP, GROUP_SUBSCRIBED_TO_TOPIC -> 409;
      case MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE -> 413;
      case OFFSET_OUT_OF_RANGE -> 416;
      case THROTTLING_QUOTA_EXCEEDED -> 429;
      case UNKNOWN_SERVER_ERROR, KAFKA_STORAGE_ERROR, CORRUPT_MESSAGE -> 500;
      case REQUEST_TIMED_OUT -> 504;
      default ->
          error.exception() instanceof org.apache.kafka.common.errors.RetriableException
              ? 503
              : 400;
    };
  }

  private static int codeOf(Errors error, int status) {
    return switch (error) {
      case UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID -> 40403;
      case INVALID_TOPIC_EXCEPTION,
          INVALID_CONFIG,
          INVALID_REPLICATION_FACTOR,
          INVALID_PARTITIONS,
          INVALID_REQUEST,
          INVALID_REPLICA_ASSIGNMENT,
          SECURITY_DISABLED,
          TOPIC_ALREADY_EXISTS ->
          40002;
      case TOPIC_AUTHORIZATION_FAILED,
          GROUP_AUTHORIZATION_FAILED,
          CLUSTER_AUTHORIZATION_FAILED,
          TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
          DELEGATION_TOKEN_AUTHORIZATION_FAILED ->
          NOT_AUTHORIZED;
      case NOT_LEADER_OR_FOLLOWER, LEADER_NOT_AVAILABLE -> 50003;
      default -> status;
    };
  }
}

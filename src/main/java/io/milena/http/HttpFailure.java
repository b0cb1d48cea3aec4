package io.milena.http;

import io.milena.notation.InputException;
import io.milena.notation.Utf8;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A request that is answered with an error, in the shape that the REST Proxy APIs have: {@code
 * {"error_code": 40401, "message": "..."}}.
 */
public final class HttpFailure extends RuntimeException {

  /** {@code error_code} of what an ACL would have to allow, as the REST Proxy has it. */
  public static final int WITHOUT_RIGHT = 40301;

  private static final long serialVersionUID = 1;

  private final int status;
  private final int code;
  private final long retryAfterSeconds;

  /**
   * @param status HTTP status
   * @param code {@code error_code}: the status, or the status with two digits that say more
   * @param message what happened, to what, and what to do
   */
  public HttpFailure(int status, int code, String message) {
    this(status, code, message, status == 503 || status == 429 ? 1 : 0);
  }

  /** The same for a request that may be sent again after so many seconds. */
  HttpFailure(int status, int code, String message, long retryAfterSeconds) {
    super(Utf8.printable(message), null, false, false);
    this.status = status;
    this.code = code;
    this.retryAfterSeconds = retryAfterSeconds;
  }

  /** A request that cannot be served as it is. */
  public static HttpFailure badRequest(String message) {
    return new HttpFailure(400, 400, message);
  }

  /** The same for what cannot be read. */
  public static HttpFailure of(InputException refused) {
    return badRequest(String.valueOf(refused.getMessage()));
  }

  /** Kafka's error as HTTP has it: whose fault it is, and whether to try again. */
  public static HttpFailure of(Errors error, String message) {
    int status = statusOf(error);
    return new HttpFailure(status, codeOf(error, status), message);
  }

  /** Kafka's error, with its own message where there is none that says more. */
  public static HttpFailure of(Errors error) {
    return of(error, error.message());
  }

  /** Throws the error in an answer of a Kafka API, if it has one. */
  public static void check(short errorCode, @Nullable String message) {
    Errors error = Errors.forCode(errorCode);
    if (error != Errors.NONE) {
      throw message == null || message.isEmpty() ? of(error) : of(error, message);
    }
  }

  /** 0 where waiting does not help. */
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
          WITHOUT_RIGHT;
      case NOT_LEADER_OR_FOLLOWER, LEADER_NOT_AVAILABLE -> 50003;
      default -> status;
    };
  }
}

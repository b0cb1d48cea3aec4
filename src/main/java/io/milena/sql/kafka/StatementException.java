package io.milena.sql.kafka;

import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.common.errors.RetriableException;

/**
 * Reports that a valid statement cannot be executed. The message names the problem and a remedy.
 */
public final class StatementException extends RuntimeException {

  /** The failure of a statement that has exhausted the heap, or was about to. */
  public static final String OUT_OF_MEMORY =
      "The query needs more memory than is available. Make it compute smaller values, or increase"
          + " the heap, for example with MILENA_SQL_OPTS=-Xmx4g.";

  public StatementException(String message) {
    super(message);
  }

  public StatementException(String message, Throwable cause) {
    super(message, cause);
  }

  /**
   * Waits for the result of a request to the cluster.
   *
   * @param action the request, phrased to follow "Cannot"
   */
  public static <T> T await(Future<T> result, String action) {
    try {
      return result.get();
    } catch (ExecutionException failure) {
      Throwable cause = Objects.requireNonNullElse(failure.getCause(), failure);
      throw new StatementException("Cannot " + action + ": " + describe(cause), cause);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new StatementException("Cannot " + action + ": interrupted", interrupted);
    }
  }

  /**
   * Returns the message of a failure's root cause, or of a {@link StatementException} before it.
   */
  public static String describe(Throwable failure) {
    Throwable cause = failure;
    while (!(cause instanceof StatementException) && cause.getCause() != null) {
      cause = cause.getCause();
    }
    if (String.valueOf(cause.getMessage()).startsWith("SingleValueAggFunction received")) {
      return "A subquery that is used as a value returns several rows. Use an aggregate function or"
          + " LIMIT 1 in it, or compare with IN.";
    }
    return cause instanceof OutOfMemoryError
        ? OUT_OF_MEMORY
        : Objects.requireNonNullElse(cause.getMessage(), cause.getClass().getSimpleName());
  }

  /** Returns whether the cluster was unavailable, as opposed to rejecting a request. */
  public boolean isRetriable() {
    return getCause() instanceof RetriableException;
  }
}

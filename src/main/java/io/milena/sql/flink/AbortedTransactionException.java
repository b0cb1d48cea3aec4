package io.milena.sql.flink;

import org.apache.flink.util.ExceptionUtils;

/**
 * Reports that the cluster has aborted a transaction that a checkpoint was going to commit. The
 * query must resume from an earlier checkpoint, or it would lose the rows of that transaction.
 */
public final class AbortedTransactionException extends RuntimeException {

  AbortedTransactionException(String transactionalId) {
    super("Transaction " + transactionalId + " was aborted before it was committed.");
  }

  /** Returns whether a job has failed for this reason. */
  public static boolean isCauseOf(Throwable failure) {
    return ExceptionUtils.findSerializedThrowable(
            failure,
            AbortedTransactionException.class,
            AbortedTransactionException.class.getClassLoader())
        .isPresent();
  }
}

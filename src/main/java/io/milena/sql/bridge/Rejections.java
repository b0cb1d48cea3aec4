package io.milena.sql.bridge;

import java.io.Serializable;
import java.util.function.Supplier;

/**
 * Receives the rows that the operators of a job cannot process. Implementations are thread-safe.
 */
public interface Rejections {
  /** Finds the rejections of a job in the process that runs its task. */
  @FunctionalInterface
  interface Locator extends Supplier<Rejections>, Serializable {}

  /**
   * Reports that an expression has failed for a row. It may fail the job.
   *
   * @param expression names it, as the subject of a sentence
   */
  void onError(Throwable error, String expression, ComputedRow row);

  /** Reports a row whose window has expired, although it was not late in its own partition. */
  void onExpired(ComputedRow row);

  /** Reports a row that is dropped because its group is NULL. */
  void onNullGroup();

  /**
   * Returns the lowest stream time of the rows that the sources have read in the last hour or two.
   * State that expires before this time would make their successors late.
   */
  long lowestStreamTime();
}

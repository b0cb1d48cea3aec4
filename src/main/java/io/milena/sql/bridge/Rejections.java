package io.milena.sql.bridge;

import io.milena.sql.model.SqlType;
import java.io.Serializable;
import java.util.List;
import java.util.function.Supplier;

/**
 * Receives the rows that the operators of a job cannot process. Implementations are thread-safe.
 */
public interface Rejections {
  /** Finds the rejections of a job in the process that runs its task. */
  @FunctionalInterface
  interface Locator extends Supplier<Rejections>, Serializable {}

  /** Reports that an expression has failed for the given values. It may fail the job. */
  void onError(Throwable error, SqlType.Struct type, List<?> values);

  /** Reports a row whose window has expired, although it was not late in its own partition. */
  void onExpired(SqlType.Struct type, List<?> values);

  /** Reports a row that is dropped because its group is NULL. */
  void onNullGroup();
}

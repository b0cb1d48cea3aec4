package io.milena.sql.expression;

import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;

/** Rejects the operands of an operator or a function. The caller knows their position. */
public final class InvalidCallException extends RuntimeException {
  private final String problem;
  private final String suggestion;

  /** Creates the exception from two complete sentences, as for {@link SqlException}. */
  public InvalidCallException(String problem, String suggestion) {
    super(problem);
    this.problem = problem;
    this.suggestion = suggestion;
  }

  /** Returns the error for the statement that has the call at this position. */
  public SqlException at(Position position) {
    return new SqlException(position, problem, suggestion);
  }
}

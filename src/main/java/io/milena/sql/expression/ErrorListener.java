package io.milena.sql.expression;

/**
 * Receives the errors that make a value NULL. A frame has its listener at index 0. In a frame
 * without one, such as that of a constant, an error fails the whole evaluation.
 */
@FunctionalInterface
public interface ErrorListener {
  /**
   * Reports that an operator, a cast or a function has failed.
   *
   * @param error the cause, whose message can contain the data of a row
   */
  void onError(Throwable error);
}

package io.milena.sql.model;

/** Rejects a statement. The message has the position, the problem and a suggestion. */
public final class SqlException extends RuntimeException {
  private final transient Position position;

  /**
   * Creates the exception.
   *
   * @param problem a complete sentence that describes what is wrong
   * @param suggestion a complete sentence that describes what the user can do
   */
  public SqlException(Position position, String problem, String suggestion) {
    super(position + ": " + problem + " " + suggestion);
    this.position = position;
  }

  /** Returns the position of the rejected text in its script. */
  public Position position() {
    return position;
  }
}

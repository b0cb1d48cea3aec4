package io.milena.sql.model;

/**
 * A position in the text of a script.
 *
 * @param line the line, starting at 1
 * @param column the character in the line, starting at 1
 */
public record Position(int line, int column) {
  /** The position of the first character. */
  public static final Position START = new Position(1, 1);

  @Override
  public String toString() {
    return "line " + line + ":" + column;
  }
}

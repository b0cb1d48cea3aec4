package io.milena.sql.syntax;

import io.milena.sql.model.Position;
import java.util.Locale;

/**
 * A token of a statement.
 *
 * @param text the token without its quotes and escapes
 * @param offset the index of its first character in the text that was tokenized
 */
record Token(Kind kind, String text, Position position, int offset) {

  enum Kind {
    /** A keyword or an identifier without quotes. */
    WORD,
    QUOTED_IDENTIFIER,
    STRING,
    NUMBER,
    SYMBOL,
    /** A string, a quoted identifier or a comment that reaches the end of the text. */
    UNTERMINATED,
    END
  }

  /** Returns whether this is the given keyword or symbol. */
  boolean is(String expected) {
    return (kind == Kind.WORD || kind == Kind.SYMBOL) && text.equalsIgnoreCase(expected);
  }

  String upperCase() {
    return text.toUpperCase(Locale.ROOT);
  }

  /** Returns the token for an error message. */
  String describe() {
    int shown = Math.min(text.length(), 40);
    return kind == Kind.END ? "the end of the statement" : "'" + text.substring(0, shown) + "'";
  }
}

package io.milena.sql.syntax;

import io.milena.sql.model.Position;
import io.milena.sql.syntax.Token.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Splits text into tokens. It accepts any text, and leaves all errors to the parser. */
final class Lexer {
  private static final Pattern NUMBER =
      Pattern.compile("(?:\\d++\\.?+\\d*+|\\.\\d++)(?:[eE][-+]?\\d++)?+(?![\\p{L}_@])");

  /** A word can contain references to variables. */
  private static final Pattern WORD = Pattern.compile("(?:[\\p{L}\\p{N}_@]++|\\$\\{\\w++})++");

  private static final Pattern SYMBOL = Pattern.compile("(?s)->|=>|:=|<>|!=|<=|>=|\\|\\||.");

  private static final Pattern LINE_END = Pattern.compile("[\\r\\n]");

  private final String text;
  private int offset;
  private int line;
  private int column;

  private Lexer(String text, Position start) {
    this.text = text;
    this.line = start.line();
    this.column = start.column();
  }

  /** Returns the tokens of a text that begins at the given position. The last one is END. */
  static List<Token> tokenize(String text, Position start) {
    Lexer lexer = new Lexer(text, start);
    List<Token> tokens = new ArrayList<>();
    do {
      tokens.add(lexer.next());
    } while (tokens.getLast().kind() != Kind.END);
    return tokens;
  }

  private Token next() {
    skipBlanksAndComments();
    if (offset == text.length()) {
      return take(Kind.END, "", offset);
    }
    char first = text.charAt(offset);
    if (text.startsWith("/*", offset)) {
      return take(Kind.UNTERMINATED, "*/", text.length());
    }
    if (first == '\'' || first == '`' || first == '"') {
      return quoted(first);
    }
    Matcher matcher = NUMBER.matcher(text).region(offset, text.length());
    if (matcher.lookingAt()) {
      return take(Kind.NUMBER, matcher.group(), matcher.end());
    }
    if (matcher.usePattern(WORD).lookingAt()) {
      return take(Kind.WORD, matcher.group(), matcher.end());
    }
    int end = matcher.usePattern(SYMBOL).lookingAt() ? matcher.end() : offset + 1;
    return take(Kind.SYMBOL, text.substring(offset, end), end);
  }

  private void skipBlanksAndComments() {
    while (offset < text.length()) {
      char next = text.charAt(offset);
      if (Character.isWhitespace(next) || Character.isSpaceChar(next) || next == '\uFEFF') {
        advanceTo(offset + 1);
      } else if (text.startsWith("--", offset)) {
        Matcher lineEnd = LINE_END.matcher(text);
        advanceTo(lineEnd.find(offset) ? lineEnd.start() : text.length());
      } else if (text.startsWith("/*", offset) && text.indexOf("*/", offset + 2) >= 0) {
        advanceTo(text.indexOf("*/", offset + 2) + 2);
      } else {
        return;
      }
    }
  }

  /** Reads up to the closing quote. A doubled quote stands for the quote character. */
  private Token quoted(char quote) {
    String single = String.valueOf(quote);
    int end = text.indexOf(quote, offset + 1);
    while (end >= 0 && text.startsWith(single, end + 1)) {
      end = text.indexOf(quote, end + 2);
    }
    if (end < 0) {
      return take(Kind.UNTERMINATED, single, text.length());
    }
    String content = text.substring(offset + 1, end).replace(single + single, single);
    return take(quote == '\'' ? Kind.STRING : Kind.QUOTED_IDENTIFIER, content, end + 1);
  }

  private Token take(Kind kind, String content, int end) {
    Token token = new Token(kind, content, new Position(line, column), offset);
    advanceTo(end);
    return token;
  }

  private void advanceTo(int end) {
    for (; offset < end; offset++) {
      boolean isNewline =
          text.charAt(offset) == '\n'
              || (text.charAt(offset) == '\r' && !text.startsWith("\n", offset + 1));
      line += isNewline ? 1 : 0;
      column = isNewline ? 1 : column + 1;
    }
  }
}

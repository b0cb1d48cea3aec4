package io.milena.sql.syntax;

import io.milena.sql.model.Names;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.syntax.Token.Kind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** A cursor over the tokens of one statement, with the operations that all parsers share. */
final class Tokens {
  /** The deepest nesting of a syntax tree. It bounds the stack of all code that walks the tree. */
  static final int MAX_DEPTH = 64;

  /** The words that need quotes to be used as names. */
  private static final Set<String> RESERVED =
      Set.of(
          "AND",
          "AS",
          "BETWEEN",
          "CASE",
          "CAST",
          "CREATE",
          "CROSS",
          "DISTINCT",
          "ELSE",
          "EMIT",
          "END",
          "EXCEPT",
          "FALSE",
          "FROM",
          "FULL",
          "GROUP",
          "HAVING",
          "IN",
          "INNER",
          "INSERT",
          "INTERSECT",
          "IS",
          "JOIN",
          "LEFT",
          "LIKE",
          "LIMIT",
          "NOT",
          "NULL",
          "ON",
          "OR",
          "OUTER",
          "RIGHT",
          "SELECT",
          "THEN",
          "TRUE",
          "UNION",
          "WHEN",
          "WHERE",
          "WINDOW",
          "WITH",
          "WITHIN");

  private final List<Token> tokens;
  private int index;
  private int depth;

  Tokens(Script.Entry entry) {
    tokens = Lexer.tokenize(entry.text(), entry.start());
    for (Token token : tokens) {
      if (token.kind() == Kind.UNTERMINATED) {
        throw new SqlException(
            token.position(),
            "The quoted text or comment that starts here does not end.",
            "Close it with " + token.text() + ".");
      }
    }
  }

  Token peek() {
    return peek(0);
  }

  Token peek(int ahead) {
    return tokens.get(Math.min(index + ahead, tokens.size() - 1));
  }

  Position position() {
    return peek().position();
  }

  Token next() {
    Token token = peek();
    index++;
    return token;
  }

  /** Returns whether the given keywords or symbols come next. */
  boolean at(String... sequence) {
    for (int i = 0; i < sequence.length; i++) {
      if (!peek(i).is(sequence[i])) {
        return false;
      }
    }
    return true;
  }

  /** Consumes the given keywords or symbols if all of them come next. */
  boolean accept(String... sequence) {
    boolean found = at(sequence);
    index += found ? sequence.length : 0;
    return found;
  }

  void expect(String... sequence) {
    for (String expected : sequence) {
      if (!accept(expected)) {
        throw unexpected("'" + expected + "'");
      }
    }
  }

  /** Consumes the name of one of the constants, if one comes next. */
  <E extends Enum<E>> Optional<E> accept(E[] constants) {
    return Arrays.stream(constants).filter(constant -> accept(constant.name())).findFirst();
  }

  <E extends Enum<E>> E expect(E[] constants) {
    return accept(constants)
        .orElseThrow(() -> unexpected(Arrays.stream(constants).map(Enum::name).toList()));
  }

  boolean atQuery() {
    return at("SELECT") || at("WITH");
  }

  boolean atSubquery() {
    return at("(", "SELECT") || at("(", "WITH");
  }

  boolean atEnd() {
    return peek().kind() == Kind.END || at(";");
  }

  boolean atIdentifier() {
    Token token = peek();
    return token.kind() == Kind.QUOTED_IDENTIFIER
        || (token.kind() == Kind.WORD && !RESERVED.contains(token.upperCase()));
  }

  Identifier identifier() {
    if (peek().kind() == Kind.WORD && !atIdentifier()) {
      throw error(
          "Expected a name, but found the reserved word " + peek().describe() + ".",
          "To use it as a name, write " + Names.quote(peek().upperCase()) + ".");
    }
    return anyIdentifier();
  }

  /** Consumes a name at a position where a reserved word has no other meaning. */
  Identifier anyIdentifier() {
    Kind kind = peek().kind();
    if ((kind != Kind.WORD && kind != Kind.QUOTED_IDENTIFIER) || peek().text().isEmpty()) {
      throw unexpected("a name");
    }
    return new Identifier(position(), next().text(), kind == Kind.QUOTED_IDENTIFIER);
  }

  String string() {
    if (peek().kind() != Kind.STRING) {
      throw unexpected("a string in single quotes");
    }
    return next().text();
  }

  long integer() {
    if (peek().kind() != Kind.NUMBER || !peek().text().matches("\\d{1,18}")) {
      throw unexpected("a whole number");
    }
    return Long.parseLong(next().text());
  }

  /** Parses one or more elements that are separated by commas. */
  <T> List<T> list(Supplier<T> element) {
    List<T> elements = new ArrayList<>();
    do {
      elements.add(element.get());
    } while (accept(","));
    return List.copyOf(elements);
  }

  /** Parses a list between two symbols. The list can be empty. */
  <T> List<T> list(String open, Supplier<T> element, String close) {
    expect(open);
    List<T> elements = at(close) ? List.of() : list(element);
    if (!accept(close)) {
      throw unexpected("',' or '" + close + "'");
    }
    return elements;
  }

  /** Runs a parser that can call itself. */
  <T> T nested(Supplier<T> parser) {
    if (++depth > MAX_DEPTH) {
      throw tooDeep(position());
    }
    T result = parser.get();
    depth--;
    return result;
  }

  static SqlException tooDeep(Position position) {
    return new SqlException(
        position,
        "The statement is nested more than " + MAX_DEPTH + " levels deep.",
        "Simplify it, or split it into several statements.");
  }

  SqlException unexpected(String expected) {
    return error(
        "Expected " + expected + ", but found " + peek().describe() + ".",
        "Check the syntax in docs/reference/sql.md.");
  }

  SqlException unexpected(List<String> keywords) {
    return error(
        "Did not expect " + peek().describe() + ".", Names.suggest(peek().text(), keywords));
  }

  SqlException error(String problem, String suggestion) {
    return new SqlException(position(), problem, suggestion);
  }
}

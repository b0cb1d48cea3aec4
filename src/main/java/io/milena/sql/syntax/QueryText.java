package io.milena.sql.syntax;

import io.milena.sql.model.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The query in a statement, without its layout, its comments and the case of its words.
 *
 * @param selectList the tokens between the outermost SELECT and its FROM
 * @param rest the other tokens, from the first SELECT on
 */
public record QueryText(List<String> selectList, List<String> rest) {

  /** Returns the query of a valid statement. Both parts are empty if it has none. */
  public static QueryText of(String statement) {
    List<String> selectList = new ArrayList<>();
    List<String> rest = new ArrayList<>();
    List<String> part = rest;
    int depth = 0;
    for (Token token : Lexer.tokenize(statement, Position.START)) {
      depth += token.is("(") ? 1 : token.is(")") ? -1 : 0;
      if (depth == 0 && token.is("FROM")) {
        part = rest;
      }
      if (!rest.isEmpty() || token.is("SELECT")) {
        part.add(
            token.kind() == Token.Kind.WORD
                ? token.upperCase()
                : token.kind() + " " + token.text());
      }
      if (depth == 0 && token.is("SELECT") && selectList.isEmpty()) {
        part = selectList;
      }
    }
    return new QueryText(selectList, rest);
  }

  /** Returns whether the statement has a query. */
  public boolean exists() {
    return !rest.isEmpty();
  }

  /** Returns whether two queries differ at most in expressions that see only one finished row. */
  public boolean differsOnlyInProjection(QueryText other) {
    return rest.equals(other.rest)
        && (selectList.equals(other.selectList)
            || Stream.concat(selectList.stream(), other.selectList.stream())
                .noneMatch(List.of("OVER", "SELECT", "DISTINCT")::contains));
  }
}

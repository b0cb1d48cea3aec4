package io.milena.sql;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;

/**
 * Generates rows and expressions that mean the same in ksqlDB's dialect and in H2. Each table has
 * the columns {@code id STRING, a INT, b BIGINT, d DECIMAL(6, 2), s STRING}.
 */
public final class RandomQueries {
  /** The columns after the key. */
  public static final String VALUE_COLUMNS = "a INT, b BIGINT, d DECIMAL(6, 2), s VARCHAR";

  private final Random random;

  public RandomQueries(long seed) {
    random = new Random(seed);
  }

  public static Connection reference() throws SQLException {
    return DriverManager.getConnection("jdbc:h2:mem:");
  }

  /** Runs a query in H2, in which the sum of no values is NULL instead of 0. */
  public static List<List<Object>> expected(Connection reference, String query)
      throws SQLException {
    List<List<Object>> rows = new ArrayList<>();
    try (Statement statement = reference.createStatement();
        ResultSet result =
            statement.executeQuery(query.replaceAll("SUM\\([\\w.]+\\)", "COALESCE($0, 0)"))) {
      while (result.next()) {
        List<Object> row = new ArrayList<>();
        for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
          row.add(result.getObject(i));
        }
        rows.add(row);
      }
    }
    return rows;
  }

  /** Returns a row as text in which the type of a number does not matter. */
  public static String normalize(List<?> row) {
    return row.stream()
        .map(v ->
            v instanceof Number n ? String.valueOf(Math.round(n.doubleValue() * 1e5) / 1e5) : v)
        .toList()
        .toString();
  }

  public int below(int bound) {
    return random.nextInt(bound);
  }

  public String oneOf(String... choices) {
    return choices[below(choices.length)];
  }

  /** Returns the literals for the columns after the key. */
  public List<String> values() {
    return List.of(
        orNull(this::integer), orNull(this::integer), orNull(this::decimal), orNull(this::string));
  }

  /** Returns a condition on the columns with the given qualifiers, such as "x.". */
  public String condition(int depth, String... tables) {
    Supplier<String> number = () -> number(depth - 1, tables);
    Supplier<String> text = () -> text(depth - 1, tables);
    Supplier<String> inner = () -> condition(depth - 1, tables);
    String comparison = oneOf(" = ", " <> ", " < ", " <= ", " > ", " >= ", " IS DISTINCT FROM ");
    String not = oneOf("", "", " NOT");
    return "("
        + switch (below(depth <= 0 ? 6 : 9)) {
          case 0 -> number.get() + comparison + number.get();
          case 1 -> text.get() + comparison + text.get();
          case 2 -> number.get() + not + " BETWEEN " + number.get() + " AND " + number.get();
          case 3 -> number.get() + not + " IN (" + integer() + ", " + number.get() + ")";
          case 4 -> text.get() + not + " LIKE " + oneOf("'a%'", "'%b'", "'_'", "'%a_%'", "''");
          case 5 -> (below(2) == 0 ? text : number).get() + " IS" + not + " NULL";
          case 6 -> inner.get() + " AND " + inner.get();
          case 7 -> inner.get() + " OR " + inner.get();
          default -> "NOT " + inner.get();
        }
        + ")";
  }

  /** Returns a numeric expression that neither overflows nor divides by zero. */
  public String number(int depth, String... tables) {
    Supplier<String> inner = () -> number(depth - 1, tables);
    return switch (below(depth <= 0 ? 3 : 10)) {
      case 0, 1 -> oneOf(tables) + oneOf("a", "b", "d");
      case 2 -> below(2) == 0 ? integer() : decimal();
      case 3, 4 -> "(" + inner.get() + oneOf(" + ", " - ") + inner.get() + ")";
      case 5 -> "(" + inner.get() + " * " + number(0, tables) + ")";
      case 6 ->
          "(" + oneOf(tables) + "b" + oneOf(" / ", " % ") + "NULLIF(" + oneOf(tables) + "a, 0))";
      case 7 -> oneOf("ABS(", "FLOOR(", "CEIL(", "SIGN(") + inner.get() + ")";
      case 8 -> "COALESCE(" + inner.get() + ", " + inner.get() + ")";
      default -> choice(depth, inner, tables);
    };
  }

  public String text(int depth, String... tables) {
    Supplier<String> inner = () -> text(depth - 1, tables);
    return switch (below(depth <= 0 ? 3 : 8)) {
      case 0, 1 -> oneOf(tables) + "s";
      case 2 -> string();
      case 3 -> "(" + inner.get() + " || " + inner.get() + ")";
      case 4 -> oneOf("CONCAT(", "COALESCE(", "NULLIF(") + inner.get() + ", " + inner.get() + ")";
      case 5 -> oneOf("UCASE(", "LCASE(", "TRIM(") + inner.get() + ")";
      case 6 -> "SUBSTRING(" + inner.get() + ", " + (1 + below(3)) + ", " + below(3) + ")";
      default -> choice(depth, inner, tables);
    };
  }

  /** Returns an aggregate call on a column. */
  public String aggregate(String... tables) {
    String table = oneOf(tables);
    return switch (below(3)) {
      case 0 -> oneOf("COUNT(*)", "COUNT(" + table + "d)", "COUNT(DISTINCT " + table + "a)");
      case 1 -> oneOf("SUM(", "AVG(") + table + oneOf("a)", "b)", "d)");
      default -> oneOf("MIN(", "MAX(") + table + oneOf("a)", "d)", "s)");
    };
  }

  private String choice(int depth, Supplier<String> value, String... tables) {
    String otherwise = below(3) == 0 ? "" : " ELSE " + value.get();
    return "CASE WHEN "
        + condition(depth - 1, tables)
        + " THEN "
        + value.get()
        + otherwise
        + " END";
  }

  private String orNull(Supplier<String> value) {
    return below(6) == 0 ? "NULL" : value.get();
  }

  private String integer() {
    return String.valueOf(below(7) - 2);
  }

  private String decimal() {
    return integer() + oneOf(".00", ".25", ".50", ".99");
  }

  private String string() {
    return oneOf("''", "'a'", "'ab'", "'B'", "' ab'", "'ba'");
  }
}

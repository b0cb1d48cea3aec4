package io.milena.sql.syntax;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.Window;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ParserTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      quoteCharacter = '~',
      textBlock =
          """
          a + b * -c - d                    # SUBTRACT(ADD(A, MULTIPLY(B, NEGATE(C))), D)
          a OR NOT b = 1 AND c              # OR(A, AND(NOT(EQUAL(B, 1)), C))
          a NOT BETWEEN 1 AND 2 AND b != 3  # AND(NOT(BETWEEN(A, 1, 2)), NOT_EQUAL(B, 3))
          a IS NOT NULL                     # NOT(IS_NULL(A))
          a NOT LIKE 'x' ESCAPE '!'         # NOT(LIKE(A, x, !))
          s.a->b[1]->`c`                    # SUBSCRIPT(S.A->B, 1)->`c`
          CASE a WHEN 1 THEN 2 END          # CASE(EQUAL(A, 1), 2, null)
          MAP('a' := ARRAY[1, 2])           # MAP(a, ARRAY(1, 2))
          f((a), (x, y) => x, z => z)       # F(A, [X, Y] => X, [Z] => Z)
          "a""b" || 'it''s'                 # CONCATENATE(`a"b`, it's)
          """)
  void operatorsHaveTheirUsualPrecedence(String text, String expected) {
    Query.Single item = (Query.Single) query("SELECT " + text + " FROM s").select().getFirst();
    assertThat(print(item.expression())).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      value = {
        "-2147483648 # INTEGER",
        "2147483648 # BIGINT",
        "12.50 # DECIMAL(4, 2)",
        ".5 # DECIMAL(2, 1)",
        "1e3 # DOUBLE",
        "9223372036854775808 # DECIMAL(19, 0)"
      })
  void aNumberHasTheNarrowestType(String text, String type) {
    Query.Single item = (Query.Single) query("SELECT " + text + " FROM s").select().getFirst();
    assertThat(((Expression.Literal) item.expression()).type()).hasToString(type);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      quoteCharacter = '~',
      textBlock =
          """
          create source table if not exists t (id INT PRIMARY KEY, h BYTES HEADER('a')) WITH (a=1) # Create
          CREATE OR REPLACE STREAM s WITH ('a'=true) AS SELECT * FROM t EMIT CHANGES; # CreateAs
          INSERT INTO s (a, b) VALUES (1, 'x'), (2, NULL)     # InsertValues
          INSERT INTO s WITH (QUERY_ID='q') SELECT * FROM t   # InsertSelect
          DROP TABLE IF EXISTS t DELETE TOPIC                 # Drop
          CREATE TYPE a AS STRUCT<b ARRAY<MAP<STRING, INT>>>  # CreateType
          DROP TYPE a                                         # DropType
          LIST ALL TOPICS EXTENDED                            # Show
          DESCRIBE TABLES                                     # Show
          DESCRIBE EXTENDED t                                 # Describe
          DESCRIBE FUNCTION ucase                             # DescribeFunction
          EXPLAIN SELECT * FROM t                             # Explain
          EXPLAIN CSAS_A_1                                    # ExplainQuery
          TERMINATE ALL                                       # ControlQuery
          UNSET 'a'                                           # SetProperty
          DEFINE a = 'b'                                      # Define
          RUN SCRIPT 'a.sql'                                  # RunScript
          """)
  void everyKindOfStatementIsRecognized(String text, String kind) {
    assertThat(parse(text).getClass().getSimpleName()).isEqualTo(kind);
  }

  @Test
  void theClausesOfAQueryAreParsed() {
    Query query =
        query(
            """
            SELECT a.*, k size FROM a LEFT OUTER JOIN b x WITHIN (1 SECOND, 2 MINUTES)
            GRACE PERIOD 1 HOUR ON p WINDOW HOPPING (SIZE 1 DAY, ADVANCE BY 5 MILLISECONDS)
            GROUP BY (k, f(j, 1)) EMIT FINAL LIMIT 3\
            """);
    assertThat(query.joins().getFirst().type()).isEqualTo(Query.JoinType.LEFT);
    assertThat(query.joins().getFirst().within())
        .isEqualTo(new Query.Within(1000, 120_000, 3_600_000L));
    assertThat(query.window())
        .isEqualTo(
            new Query.WindowClause(
                new Position(2, 26), Window.Type.HOPPING, 86_400_000, 5, null, null));
    assertThat(query.groupBy()).map(ParserTest::print).containsExactly("K", "F(J, 1)");
    assertThat(query.emit()).isEqualTo(Query.Emit.FINAL);
    assertThat(query.limit()).isEqualTo(3);
  }

  @Test
  void aPrintedTopicNeedsNoQuotes() {
    Statement.Print print = (Statement.Print) parse("PRINT shop.Orders-2 FROM BEGINNING LIMIT 2");
    assertThat(print.topic().text()).isEqualTo("shop.Orders-2");
    assertThat(print.fromBeginning()).isTrue();
    assertThat(print.limit()).isEqualTo(2);
  }

  @Test
  void aPrintedTypeIsParsedAgain() {
    SqlType type = Parser.parseType("STRUCT<`a``b` DECIMAL(5, 2), from MAP<VARCHAR, ARRAY<INT>>>");
    assertThat(type)
        .hasToString("STRUCT<`a``b` DECIMAL(5, 2), `FROM` MAP<STRING, ARRAY<INTEGER>>>");
    assertThat(Parser.parseType(type.toString())).isEqualTo(type);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      quoteCharacter = '~',
      textBlock =
          """
          SELEC 1                               # 1:1  # Did you mean `SELECT`?
          SELECT a FROM my-topic                # 1:17 # in backticks
          SELECT 'a FROM s                      # 1:8  # Close it with '
          SELECT a, FROM s                      # 1:11 # Expected an expression
          SELECT a FROM s EMIT CHANGES WHERE b  # 1:30 # order of the clauses
          SELECT a FROM s, t                    # 1:16 # Use JOIN
          CREATE STREAM s (a STRNG)             # 1:20 # Did you mean `STRING`?
          CREATE STREAM s (end INT)             # 1:18 # write `END`
          CREATE TABLE s (a INT KEY)            # 1:23 # Write PRIMARY KEY
          CREATE STREAM s (a DECIMAL(39, 0))    # 1:27 # from 1 to 38
          SELECT CAST(a AS RAW('x')) FROM s     # 1:18 # The type RAW is unknown
          CREATE SOURCE CONNECTOR c WITH (a=1)  # 1:1  # bin/milena connect
          SHOW CONNECTORS                       # 1:1  # bin/milena connect
          ASSERT TOPIC t                        # 1:1  # SHOW TOPICS
          """)
  void anErrorHasAPositionAndASuggestion(String text, String position, String advice) {
    assertThatThrownBy(() -> parse(text))
        .isInstanceOf(SqlException.class)
        .hasMessageStartingWith("line " + position + ": ")
        .hasMessageContaining(advice);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      value = {"(", "1 +", "NOT", "- x *", "f(", "a[1][", "CASE WHEN", "(SELECT", "ARRAY["})
  void deepNestingIsRejectedInsteadOfOverflowingTheStack(String opening) {
    assertThatThrownBy(() -> parse("SELECT " + (opening + " ").repeat(5000)))
        .hasMessageContaining("nested more than 64 levels");
  }

  @Test
  void customTypesCannotGrowExponentially() {
    assertThatThrownBy(
            () -> {
              SqlType type = SqlType.Primitive.INTEGER;
              for (int i = 0; i < 20; i++) {
                Script.Entry entry = Script.Entry.of("CREATE TYPE u AS STRUCT<a t, b t>");
                type = ((Statement.CreateType) Parser.parse(entry, Map.of("T", type))).type();
              }
            })
        .hasMessageContaining("too large");
  }

  private static Statement parse(String text) {
    return Parser.parse(Script.Entry.of(text), Map.of());
  }

  private static Query query(String text) {
    return ((Statement.Select) parse(text)).query();
  }

  private static String print(Expression expression) {
    String operands = expression.operands().stream().map(ParserTest::print).collect(joining(", "));
    return switch (expression) {
      case Expression.Literal literal -> String.valueOf(literal.value());
      case Expression.Reference r -> (r.source() == null ? "" : r.source() + ".") + r.name();
      case Expression.Operation operation -> operation.operator() + "(" + operands + ")";
      case Expression.Call call -> call.name() + "(" + operands + ")";
      case Expression.FieldAccess access -> operands + "->" + access.field();
      case Expression.Lambda lambda -> lambda.parameters() + " => " + operands;
      default -> throw new AssertionError(expression);
    };
  }
}

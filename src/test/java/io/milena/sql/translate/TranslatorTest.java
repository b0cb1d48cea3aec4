package io.milena.sql.translate;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.sql.TestCatalog;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Format;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.Window;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.plan.Translation;
import io.milena.sql.syntax.Statement;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the names, keys and errors of queries. DialectIT checks their rows. */
class TranslatorTest {
  private static final TestCatalog CATALOG =
      new TestCatalog(
          """
          CREATE STREAM s (n INT, id INT KEY, c INT, a ARRAY<INT>) WITH (KAFKA_TOPIC = 's', VALUE_FORMAT = 'AVRO');
          CREATE STREAM p (id INT KEY, `paid` INT) WITH (KAFKA_TOPIC = 'p', VALUE_FORMAT = 'JSON');
          CREATE TABLE t (id INT PRIMARY KEY, r INT) WITH (KAFKA_TOPIC = 't', VALUE_FORMAT = 'JSON');
          CREATE TABLE u (k INT PRIMARY KEY, v STRUCT<x INT, y INT>) WITH (KAFKA_TOPIC = 'u', VALUE_FORMAT = 'JSON');
          CREATE TABLE w AS SELECT c, COUNT(*) AS n FROM s WINDOW TUMBLING (SIZE 1 HOUR) GROUP BY c\
          """);

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      textBlock =
          """
          SELECT * FROM s                                        # ID N C A
          SELECT * FROM w                                        # C WINDOWSTART WINDOWEND N
          SELECT paid, n + 1, c AS KSQL_COL_1, -n, n FROM s JOIN p ON n = paid # paid KSQL_COL_0 KSQL_COL_1 KSQL_COL_2 N
          SELECT x.id, r, x.ROWTIME, t.* FROM s x JOIN t ON c = t.id          # X_ID R X_ROWTIME T_ID T_R
          SELECT v->x, v->* FROM u                               # X X_1 Y
          SELECT * FROM t FULL JOIN u ON id = k EMIT CHANGES     # ROWKEY T_ID T_R U_K U_V
          SELECT * FROM t FULL JOIN u ON id = k                  # T_ID T_R U_K U_V
          SELECT ROWKEY, r FROM t FULL JOIN u ON id = k          # ROWKEY R
          SELECT COUNT(DISTINCT n) d, AVG(n) m, STDDEV_SAMPLE(n) e, SUM(n) f, MAX(n) g FROM s # D M E F G
          SELECT COUNT(DISTINCT n) d, AVG(n * 1.5) m, SUM(n * 1.5) f, MIN(n * 1.5) g, MAX(CAST(n AS STRING)) h FROM s # D M F G H
          SELECT * FROM (SELECT c, SUM(n) total FROM s GROUP BY c) # C TOTAL
          """)
  void columnsHaveTheNamesThatKsqlDbGives(String query, String names) {
    Translation.Output output = CATALOG.translate(query).output();
    assertThat(output.columns().subList(0, output.visible()))
        .map(Column::name)
        .containsExactly(names.split(" "));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      textBlock =
          """
          STREAM x AS SELECT n, id AS k FROM s                                   # K | N
          STREAM x AS SELECT n FROM s                                            # ID | N
          STREAM x AS SELECT id, AS_VALUE(id) AS copy FROM s                     # ID | COPY
          STREAM x AS SELECT id, c FROM s PARTITION BY c                         # C | ID
          STREAM x AS SELECT id, c + 1 AS d FROM s PARTITION BY c + 1            # D | ID
          STREAM x AS SELECT id, c FROM s PARTITION BY NULL                      # | ID C
          STREAM x AS SELECT s.id, t.id, r FROM s LEFT JOIN t ON c = t.id        # T_ID | S_ID R
          STREAM x AS SELECT t.id, c FROM s JOIN t ON c = t.id                   # C | T_ID
          STREAM x AS SELECT t.id, n FROM s JOIN t ON c = t.id JOIN u ON c = k   # T_ID | N
          STREAM x AS SELECT n FROM s JOIN p WITHIN 1 DAY ON n + 1 = paid + 1    # ROWKEY | N
          STREAM x AS SELECT k, m FROM (SELECT id AS k, n AS m FROM s)           # K | M
          STREAM x AS SELECT * FROM s PARTITION BY c                             # C | N A ID
          STREAM x AS SELECT * FROM s JOIN t ON c = t.id PARTITION BY r          # T_R | S_N S_C S_A S_ID T_ID
          TABLE x AS SELECT * FROM t RIGHT JOIN u ON id = k                      # T_ID | T_R U_K U_V
          STREAM x AS SELECT s.id, r FROM s JOIN p WITHIN 1 DAY ON s.id = p.id JOIN t ON p.id = t.id # S_ID | R
          TABLE x AS SELECT z.id, v FROM t JOIN u ON t.id = k JOIN t z ON k = z.id # Z_ID | V
          TABLE x AS SELECT COUNT(*) AS m, n, c FROM s GROUP BY c, n             # C N | M
          TABLE x AS SELECT 'all' AS k, COUNT(*) AS m FROM s GROUP BY 'all'      # K | M
          TABLE x AS SELECT k, r FROM t JOIN u ON id = k                         # K | R
          TABLE x AS SELECT id, k FROM t JOIN u ON r = k                         # ID | K
          TABLE x AS SELECT id, k, r FROM t JOIN u ON r = v->x                   # ID K | R
          TABLE x AS SELECT * FROM w                                             # C | N
          STREAM x AS SELECT id, n FROM s UNION ALL SELECT id, paid FROM p       # ID | N
          STREAM x AS SELECT id, n FROM s UNION ALL SELECT paid, id FROM p       # | ID N
          TABLE x AS SELECT n FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY c ORDER BY n) o FROM s) WHERE o = 1  # C | N
          TABLE x AS SELECT n FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY c ORDER BY n) o FROM s) WHERE o <= 2 # C O | N
          """)
  void theKeyOfAResultFollowsFromItsQuery(String statement, String columns) {
    Definition sink = CATALOG.translate("CREATE " + statement).sink().definition();
    assertThat((names(sink, Column.Role.KEY) + " | " + names(sink, Column.Role.VALUE)).strip())
        .isEqualTo(columns);
  }

  /** The name identifies the state in checkpoints, so a change needs a new plan version. */
  @Test
  void aQueryKeepsTheNameOfItsState() {
    String statement =
        "CREATE TABLE x AS SELECT c, COUNT(*) FROM s WINDOW TUMBLING (SIZE 1 HOUR) WHERE n > 0"
            + " GROUP BY c";
    Statement.CreateAs create = (Statement.CreateAs) TestCatalog.parse(statement);
    assertThat(Translator.createAs(create, PlanVersion.V2, CATALOG).routines())
        .containsKey("PROCESSED_3");
    assertThat(Translator.createAs(create, PlanVersion.V3, CATALOG).routines())
        .containsKey("PROCESSED_2");
  }

  @Test
  void aSinkInheritsTheFormatsThatCanHoldItsColumns() {
    String query = " AS SELECT c, n, COUNT(*) FROM s WINDOW SESSION (1 HOUR) GROUP BY c, n";
    Definition sink = CATALOG.translate("CREATE TABLE x" + query).sink().definition();
    assertThat(sink.topic()).isEqualTo("X");
    assertThat(List.of(sink.keyFormat(), sink.valueFormat()))
        .containsExactly(Format.AVRO, Format.AVRO);
    assertThat(sink.window()).isEqualTo(new Window(Window.Type.SESSION, 0));
    assertThatThrownBy(
            () -> CATALOG.translate("CREATE TABLE x WITH (KEY_FORMAT = 'KAFKA')" + query))
        .hasMessageContaining("cannot hold the key columns");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      textBlock =
          """
          SELECT n FROM s JOIN t ON c = r                          # RECORDS LOOKUP
          SELECT n FROM s JOIN t ON c < r                          # RECORDS SNAPSHOT
          SELECT n FROM s JOIN t ON c = r EMIT CHANGES             # RECORDS LOOKUP
          SELECT r FROM t JOIN u ON id = k EMIT CHANGES            # CHANGELOG CHANGELOG
          SELECT n FROM s WHERE c IN (SELECT id FROM t)            # RECORDS SNAPSHOT
          """)
  void theModeDeterminesHowATableIsRead(String query, String kinds) {
    assertThat(CATALOG.translate(query).scans())
        .map(scan -> scan.kind().name())
        .containsExactly(kinds.split(" "));
  }

  @Test
  void anUpdatingResultIncludesItsKey() {
    Translation.Output output =
        CATALOG.translate("SELECT SUM(n), c FROM s GROUP BY id, c EMIT CHANGES").output();
    assertThat(output.updating()).isTrue();
    assertThat(output.visible()).isEqualTo(2);
    assertThat(output.key())
        .map(index -> output.columns().get(index).name())
        .containsExactly("ID", "C");
  }

  @Test
  void eachUseOfANamedQueryCountsItsSources() {
    String doubling =
        IntStream.range(0, 40)
            .mapToObj(i ->
                ", q%d AS (SELECT n FROM q%d UNION ALL SELECT n FROM q%2$d)".formatted(i + 1, i))
            .collect(joining());

    assertThatThrownBy(() ->
            CATALOG.translate("WITH q0 AS (SELECT n FROM s)" + doubling + " SELECT n FROM q40"))
        .hasMessageContaining("more than 32 sources");
  }

  @Test
  void aPullQueryNeedsNoJob() {
    assertThat(CATALOG.translate("SELECT r FROM t WHERE r > 1 AND 5.0 = id").direct().key())
        .containsExactly(5);
    assertThat(CATALOG.translate("SELECT r FROM t WHERE id = 5 OR r > 1").direct().key()).isNull();
    assertThat(CATALOG.translate("SELECT r FROM t WHERE id = 5.5").direct().key()).isNull();
    assertThat(CATALOG.translate("SELECT r FROM t ORDER BY r").direct()).isNull();
    assertThat(CATALOG.translate("SELECT r FROM t WHERE id = (SELECT MAX(c) FROM s)").direct())
        .isNull();
    assertThat(CATALOG.translate("SELECT n FROM s WHERE id = 5").direct().key()).isNull();
    assertThat(CATALOG.translate("SELECT n FROM s WHERE id = 5").isPull()).isFalse();
    assertThat(CATALOG.translate("SELECT n FROM s EMIT CHANGES").direct()).isNull();
  }

  @Test
  void theSqlHasNoLiteralAndIsReproducible() {
    String query =
        "SELECT 'secret', COUNT(*) FROM s WHERE CAST(n AS STRING) <> 'secret' GROUP BY 'secret'"
            + " EMIT CHANGES";
    assertThat(CATALOG.translate(query).sql())
        .doesNotContain("secret")
        .isEqualTo(CATALOG.translate(query).sql());
  }

  /** The character ^ marks the position of the error. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      quoteCharacter = '~',
      textBlock =
          """
          SELECT n FROM ^ss                                                # Did you mean `S`?
          SELECT ^payd FROM p                                              # Did you mean `paid`?
          SELECT ^`PAID` FROM p                                            # Did you mean `paid`?
          SELECT n FROM s WHERE n = ^"seven"                               # single quotes
          SELECT ^id FROM s JOIN t ON c = r                                # Write S.`ID` or T.`ID`
          SELECT ^v.x FROM u                                               # Use ->
          SELECT ^NULL FROM s                                              # CAST(NULL AS STRING)
          SELECT n FROM s WHERE ^n                                         # Expected a condition
          SELECT ^n, COUNT(*) FROM s GROUP BY c                            # Add it to GROUP BY
          SELECT ^* FROM s GROUP BY c                                      # Add it to GROUP BY
          SELECT n FROM s WHERE ^SUM(n) > 1                                # not allowed here
          SELECT SUM(^MAX(n)) FROM s                                       # not allowed here
          SELECT COUNT(DISTINCT n), ^COLLECT_LIST(n) FROM s GROUP BY c     # separate query
          SELECT LATEST_BY_OFFSET(n), ^COUNT(DISTINCT n) FROM s            # separate query
          SELECT ^TOPK(n, c) FROM s                                        # Use a constant
          SELECT ^LATEST_BY_OFFSET(r) FROM t GROUP BY id EMIT CHANGES      # Declare the topic as a stream
          SELECT ^EXPLODE(a), COUNT(*) FROM s GROUP BY c                   # subquery
          SELECT ^EXPLODE(ARRAY[r]) FROM t EMIT CHANGES                    # same key
          SELECT ^WINDOWSTART FROM s                                       # does not exist
          SELECT n FROM s ^WINDOW TUMBLING (SIZE 1 HOUR)                   # Add GROUP BY
          SELECT COUNT(*) FROM s ^WINDOW HOPPING (SIZE 1 HOUR, ADVANCE BY 2 HOURS) # not larger
          SELECT COUNT(*) FROM s ^WINDOW HOPPING (SIZE 1 DAY, ADVANCE BY 1 SECOND) # larger ADVANCE BY
          SELECT COUNT(*) FROM t ^WINDOW SESSION (1 HOUR) EMIT CHANGES     # as a stream
          ^SELECT COUNT(*) FROM s GROUP BY c EMIT FINAL                    # Add a WINDOW
          SELECT n FROM s ORDER BY ^n EMIT CHANGES                         # TOPK
          SELECT n FROM s ORDER BY ^2                                      # No selected column
          ^SELECT DISTINCT n FROM s EMIT CHANGES                           # HAVING COUNT(*) = 1
          SELECT n FROM s WHERE c ^NOT IN (SELECT id FROM t) EMIT CHANGES  # Use NOT EXISTS
          SELECT ^(SELECT MAX(r) FROM t) FROM s EMIT CHANGES               # Use a LEFT JOIN
          SELECT n FROM s WHERE c ^IN (SELECT r FROM t) EMIT CHANGES       # whole PRIMARY KEY
          SELECT n FROM s WHERE c ^IN (SELECT id FROM p) EMIT CHANGES      # JOIN with WITHIN
          SELECT n FROM s WHERE c ^IN (SELECT id FROM t GROUP BY id) EMIT CHANGES # CREATE TABLE AS
          SELECT n FROM s WHERE c ^IN (SELECT id, r FROM t) EMIT CHANGES   # Select only one
          SELECT n FROM s WHERE ^EXISTS (SELECT * FROM t)                  # must refer to the outer query
          SELECT n FROM s WHERE ^EXISTS (SELECT * FROM t WHERE r = c AND r > n) # only in equalities
          SELECT n FROM s WHERE EXISTS (SELECT ^z FROM t WHERE r = c)      # does not exist
          SELECT ^EXISTS (SELECT * FROM t WHERE r = c) FROM s              # only in WHERE
          ^SELECT c FROM w UNION ALL SELECT c FROM w EMIT CHANGES          # apply the WINDOW
          SELECT n FROM s ^JOIN p ON n = paid EMIT CHANGES                 # WITHIN 1 HOUR
          SELECT n FROM s ^JOIN t WITHIN 1 HOUR ON n = r                   # only to a join of two streams
          SELECT n FROM s ^JOIN t ON n > r EMIT CHANGES                    # needs an equality
          SELECT n FROM s ^JOIN t ON n = r + 1 EMIT CHANGES                # plain column
          SELECT n FROM s ^FULL JOIN t ON n = r EMIT CHANGES               # LEFT JOIN
          SELECT n FROM t ^JOIN s ON n = r EMIT CHANGES                    # Put the stream first
          SELECT r FROM t ^JOIN w ON id = c EMIT CHANGES                   # windowed
          SELECT 1 FROM s ^JOIN s ON n = c                                 # its own alias
          ^CREATE STREAM x AS SELECT c, COUNT(*) FROM s GROUP BY c         # Use CREATE TABLE
          ^CREATE TABLE x AS SELECT * FROM s                               # Use CREATE STREAM
          CREATE TABLE x AS ^SELECT r FROM t LEFT JOIN u ON r = v->x       # can be NULL
          CREATE TABLE x AS ^SELECT COUNT(*) FROM s                        # Add GROUP BY
          CREATE TABLE x AS ^SELECT * FROM t PARTITION BY r                # Use GROUP BY
          CREATE STREAM x AS ^SELECT id FROM s                             # AS_VALUE
          CREATE STREAM x AS ^SELECT * FROM s LIMIT 1                      # Remove the LIMIT
          CREATE STREAM x AS SELECT n, ^ROWTIME FROM s                     # is reserved
          CREATE STREAM x AS SELECT n, ^c AS n FROM s                      # used twice
          INSERT INTO ^t SELECT id, n AS r FROM s                          # CREATE TABLE AS
          INSERT INTO p ^SELECT id, n FROM s                               # no value for the column `paid`
          INSERT INTO p SELECT id, n AS paid, ^c FROM s                    # has no column `C`
          INSERT INTO p SELECT id, ^a AS paid FROM s                       # Expected INTEGER
          SELECT n FROM s UNION ALL SELECT ^id, paid FROM p                # has 2 columns
          SELECT n FROM s UNION ALL SELECT ^a FROM s                       # CAST
          SELECT n FROM s UNION ALL SELECT ^r FROM t EMIT CHANGES          # FULL JOIN
          SELECT n FROM s ^UNION SELECT r FROM t                           # Use UNION ALL
          SELECT n FROM s LIMIT 1 ^UNION ALL SELECT r FROM t               # in parentheses
          WITH a AS (SELECT n FROM s), ^a AS (SELECT n FROM s) SELECT * FROM a # Rename one
          WITH z AS (SELECT n FROM ^z) SELECT * FROM z                     # There is no stream
          SELECT n FROM s WHERE ^LAG(n) OVER (ORDER BY c) > 1              # subquery in FROM
          SELECT ^SUM(COUNT(*)) OVER () FROM s GROUP BY c                  # subquery in FROM
          SELECT ^NTILE(4) OVER (ORDER BY c) FROM s                        # LAG or ROW_NUMBER()
          SELECT ^RANK() OVER (PARTITION BY c) FROM s                      # Add ORDER BY
          SELECT ^RANK() OVER (ORDER BY c) FROM s EMIT CHANGES             # ROW_NUMBER() for a top-N
          SELECT ^LEAD(n) OVER (ORDER BY ROWTIME GRACE PERIOD 1 DAY) FROM s EMIT CHANGES # Use LAG
          SELECT ^SUM(n) OVER (ORDER BY c RANGE 1 HOUR PRECEDING) FROM s   # ORDER BY ROWTIME
          SELECT ^SUM(n) OVER (ORDER BY ROWTIME) FROM s EMIT CHANGES       # GRACE PERIOD
          SELECT ^SUM(r) OVER (ORDER BY ROWTIME) FROM t EMIT CHANGES       # as a stream
          SELECT ^ROW_NUMBER() OVER (ORDER BY n) FROM s EMIT CHANGES       # WHERE n <= 3
          SELECT LAG(n) OVER (ORDER BY ROWTIME GRACE PERIOD 1 DAY), ^LAG(n) OVER (PARTITION BY c ORDER BY ROWTIME GRACE PERIOD 1 DAY) FROM s EMIT CHANGES # only in their frames
          SELECT * FROM s ^MATCH_RECOGNIZE (ORDER BY ROWTIME MEASURES n AS m PATTERN (x) DEFINE x AS n > 1) EMIT CHANGES # WITHIN 1 HOUR
          SELECT * FROM t ^MATCH_RECOGNIZE (ORDER BY ROWTIME MEASURES r AS m PATTERN (x) DEFINE x AS r > 1) # as a stream
          SELECT * FROM s MATCH_RECOGNIZE (ORDER BY ^c MEASURES n AS m PATTERN (x) DEFINE x AS n > 1)       # ORDER BY ROWTIME
          SELECT * FROM s MATCH_RECOGNIZE (ORDER BY ROWTIME MEASURES n AS m PATTERN (^x+) DEFINE x AS n > 1) # A B+ C
          SELECT * FROM s MATCH_RECOGNIZE (ORDER BY ROWTIME MEASURES ^y.n AS m PATTERN (x) DEFINE x AS n > 1) # no variable Y
          SELECT * FROM s MATCH_RECOGNIZE (ORDER BY ROWTIME MEASURES n AS m PATTERN (x) DEFINE x AS n > ^PREV(n)) # LAST(column, 1)
          """)
  void aRejectedStatementHasAPositionAndASuggestion(String marked, String advice) {
    assertThatThrownBy(() -> CATALOG.translate(marked.replace("^", "")), marked)
        .isInstanceOf(SqlException.class)
        .hasMessageStartingWith("line 1:" + (marked.indexOf('^') + 1) + ": ")
        .hasMessageContaining(advice);
  }

  private static String names(Definition definition, Column.Role role) {
    return definition.columns(role).stream().map(Column::name).collect(joining(" "));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      textBlock =
          """
          SELECT r, SUM(CASE WHEN id > ? THEN 1 ELSE 0 END) FROM t GROUP BY r # false
          SELECT COUNT(*) FROM t GROUP BY r + ?                              # false
          SELECT id FROM t WHERE r > ?                                       # false
          SELECT id FROM t JOIN u ON id = k WHERE r + k > ?                  # false
          SELECT id FROM t JOIN u ON id = k AND r > ?                        # false
          SELECT c FROM s GROUP BY c HAVING MAX(n) > ?                       # false
          SELECT r, MAX(x) FROM (SELECT r, ? AS x FROM t) GROUP BY r         # false
          SELECT id FROM t WHERE TRANSFORM(ARRAY[r], x => x > ?)[1]          # false
          SELECT id, ? FROM t JOIN u ON id = k                               # true
          SELECT r, ? - MAX(id) FROM t GROUP BY r                            # true
          SELECT c, SUM(?) FROM s WHERE n > ? GROUP BY c, ?                  # true
          SELECT n FROM s JOIN t ON c = t.id AND r > ? WHERE r > ?           # true
          """)
  void nondeterministicTermIsRejectedIfARetractionDependsOnIt(String template, boolean isAccepted) {
    for (String term : List.of("UNIX_TIMESTAMP()", "UNIX_DATE()", "RANDOM()", "LEN(UUID())")) {
      String query = template.replace("?", term);
      assertThat(CATALOG.translate(query).sql()).isNotEmpty();
      if (isAccepted) {
        assertThat(CATALOG.translate(query + " EMIT CHANGES").sql()).isNotEmpty();
      } else {
        assertThatThrownBy(() -> CATALOG.translate(query + " EMIT CHANGES"))
            .hasMessageContaining("The current time or a random value");
      }
    }
  }
}

package io.milena.sql.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.sql.TestCatalog;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.plan.Mode;
import io.milena.sql.plan.Translation;
import io.milena.sql.syntax.Script;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.catalog.Column;
import org.apache.flink.table.catalog.ResolvedSchema;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FlinkDialectTest {
  private static final TestCatalog CATALOG =
      new TestCatalog(
          """
          CREATE STREAM s (a INT) WITH (KAFKA_TOPIC = 's', VALUE_FORMAT = 'JSON');
          CREATE TABLE t (k INT PRIMARY KEY, b INT) WITH (KAFKA_TOPIC = 't', VALUE_FORMAT = 'JSON')\
          """);

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      quoteCharacter = '~',
      textBlock =
          """
          SELECT * FROM s /*+ OPTIONS('properties.config.providers' = 'file') */       # A hint
          SELECT /*+ LOOKUP('table' = 't') */ * FROM s                                 # A hint
          SELECT * FROM s WHERE a IN (SELECT k FROM t /*+ OPTIONS('a' = 'b') */)       # A hint
          WITH w AS (SELECT * FROM s /*+ OPTIONS('a' = 'b') */) SELECT * FROM w        # A hint
          SELECT * FROM s JOIN t /*+ OPTIONS('a' = 'b') */ FOR SYSTEM_TIME AS OF p ON a = k # A hint
          SELECT CAST(a AS RAW('java.lang.Thread', '')) FROM s                         # This type
          SELECT TRY_CAST(a AS ARRAY<RAW('java.lang.Thread', '')>) FROM s              # This type
          SELECT CAST(a AS RAW('java.lang.Thread', '') ARRAY) FROM s                   # This type
          SELECT CAST(a AS ROW<f MAP<INT, RAW('java.lang.Thread', '')>>) FROM s        # This type
          SELECT CAST(a AS STRUCTURED<'java.lang.Thread', f INT>) FROM s               # This type
          SELECT JSON_VALUE('1', '$' RETURNING RAW('java.lang.Thread', '')) FROM s     # This type
          SELECT CAST(a AS my.Type) FROM s                                             # This type
          SELECT OBJECT_OF('java.lang.Thread') FROM s                                  # OBJECT_OF
          SELECT `object_of`('java.lang.Thread') FROM s                                # OBJECT_OF
          SELECT 1 FROM s ORDER BY OBJECT_OF('java.lang.Thread')                       # OBJECT_OF
          SELECT 1 FROM s QUALIFY OBJECT_OF('java.lang.Thread')                        # OBJECT_OF
          SELECT SUM(a) OVER (ORDER BY OBJECT_OF('java.lang.Thread')) FROM s           # OBJECT_OF
          SELECT CASE WHEN a > 1 THEN OBJECT_OF('java.lang.Thread') END FROM s         # OBJECT_OF
          SELECT * FROM s MATCH_RECOGNIZE (PATTERN (x) DEFINE x AS OBJECT_OF('a'))     # OBJECT_OF
          SELECT other.db.ABS(a) FROM s                                                # ABS
          SELECT * FROM TABLE(ML_PREDICT(TABLE s, MODEL m, DESCRIPTOR(a)))             # ML_PREDICT
          SELECT * FROM default_catalog.default_database.s                             # no catalog
          """)
  void aQueryCannotNameAClassOrAnOption(String query, String reason) {
    assertThatThrownBy(() -> rejectBeforeValidation(query))
        .isInstanceOf(SqlException.class)
        .hasMessageContaining(reason);
  }

  /** The server parses a statement that is not a query in ksqlDB's dialect in either mode. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE TABLE x (a INT) WITH ('connector' = 'legacy-csv', 'path' = '/etc/passwd')",
        "CREATE TABLE x (a INT) WITH ('properties.bootstrap.servers' = 'other:9092')",
        "CREATE TABLE x (a INT) WITH ('sink.partitioner' = 'java.lang.Thread')",
        "CREATE TABLE x (a RAW('java.lang.Thread', ''))",
        "CREATE TABLE x WITH ('connector' = 'print') AS SELECT * FROM t",
        "CREATE TABLE x LIKE t",
        "ALTER TABLE t SET ('connector' = 'datagen')",
        "ADD JAR '/tmp/x.jar'",
        "CREATE FUNCTION f AS 'java.lang.Thread' USING JAR 'http://host/x.jar'",
        "CREATE TEMPORARY SYSTEM FUNCTION f AS 'java.lang.Thread'",
        "COMPILE PLAN '/tmp/plan' FOR INSERT INTO s SELECT * FROM s",
        "EXECUTE PLAN '/etc/passwd'",
        "CREATE CATALOG c WITH ('type' = 'generic_in_memory')",
        "CREATE MODEL m WITH ('provider' = 'openai')",
        "LOAD MODULE hive",
        "CALL sys.run('x')",
        "STOP JOB '1'",
        "SHOW CREATE TABLE t",
        "SHOW JOBS"
      })
  void neitherDialectAcceptsFlinksOtherStatements(String statement) {
    assertThatThrownBy(() -> rejectBeforeValidation(statement)).isInstanceOf(SqlException.class);
    assertThatThrownBy(() -> new TestCatalog(statement)).isInstanceOf(SqlException.class);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      quoteCharacter = '~',
      textBlock =
          """
          SELECT CAST(a AS DECIMAL(5, 2)), CAST(a AS STRING) || 'x', ROW(1, 2), ARRAY[1][1] FROM s # s RECORDS
          SELECT TRIM(BOTH 'x' FROM b), EXTRACT(HOUR FROM c), c + INTERVAL '1' DAY FROM t          # t CHANGELOG
          SELECT a, ROW_NUMBER() OVER (PARTITION BY a ORDER BY b DESC) FROM s x LIMIT 3            # s RECORDS
          WITH w AS (SELECT a FROM s) SELECT a FROM w UNION ALL SELECT k FROM `T`       # s RECORDS, T CHANGELOG
          SELECT * FROM s JOIN t FOR SYSTEM_TIME AS OF s.p AS u ON a = k                # s RECORDS, t LOOKUP
          SELECT COUNT(*) FROM TABLE(TUMBLE(TABLE s, DESCRIPTOR(r), INTERVAL '1' HOUR)) GROUP BY window_start # s RECORDS
          SELECT * FROM s MATCH_RECOGNIZE (MEASURES LAST(x.a) AS b PATTERN (x+ y) DEFINE x AS a > 1) # s RECORDS
          SELECT * FROM s CROSS JOIN UNNEST(b) AS e (v) WHERE a NOT BETWEEN 1 AND 2                # s RECORDS
          """)
  void anAllowedQueryGetsAScanForEachTable(String query, String scans) {
    Translation translation =
        FlinkDialect.translate(
            Script.Entry.of(query),
            Mode.PUSH,
            CATALOG,
            _ -> ResolvedSchema.of(Column.physical("a", DataTypes.SMALLINT())));
    assertThat(translation.sql()).isEqualTo(query);
    assertThat(translation.scans())
        .map(scan -> scan.name() + " " + scan.kind())
        .containsExactly(scans.split(", "));
    assertThat(translation.output().columns().getFirst().type()).hasToString("INTEGER");
  }

  @Test
  void anErrorHasItsPositionInTheScript() {
    Script.Entry entry = new Script.Entry("SELECT a,\n  nope(a) FROM s", new Position(4, 9));
    assertThatThrownBy(() -> FlinkDialect.translate(entry, Mode.PUSH, CATALOG, _ -> null))
        .hasMessageStartingWith("line 5:3: The function NOPE is not allowed.");
  }

  @Test
  void deepNestingIsRejected() {
    assertThatThrownBy(() -> rejectBeforeValidation("SELECT " + "ABS(".repeat(50_000)))
        .isInstanceOf(SqlException.class);
    assertThatThrownBy(() -> rejectBeforeValidation("SELECT 1" + " + 1".repeat(300)))
        .hasMessageContaining("too deeply");
  }

  private static void rejectBeforeValidation(String statement) {
    FlinkDialect.translate(
        Script.Entry.of(statement),
        Mode.ONE_SHOT,
        CATALOG,
        _ -> {
          throw new AssertionError("The statement reached Flink's validator");
        });
  }
}

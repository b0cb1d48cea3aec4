package io.milena.sql.translate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.sql.TestCatalog;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.model.TimestampColumn;
import io.milena.sql.model.Window;
import io.milena.sql.plan.Translation;
import io.milena.sql.syntax.Parser;
import io.milena.sql.syntax.Script;
import io.milena.sql.syntax.Statement;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks CREATE without a query, and INSERT VALUES. */
class DeclarationsTest {
  private static final Definition TABLE =
      declare(
              """
              CREATE TABLE t (price DECIMAL(4, 2), id BIGINT PRIMARY KEY, at TIMESTAMP, s STRUCT<a INT, b DOUBLE>)
              WITH (KAFKA_TOPIC = 't', VALUE_FORMAT = 'JSON', TIMESTAMP = 'at')\
              """)
          .definition();

  @Test
  void thePropertiesConfigureTheTopicAndTheDefinition() {
    Translation.Sink sink =
        declare(
            """
            CREATE STREAM s (`day` STRING) WITH (kafka_topic = 'a.b', format = 'json', PARTITIONS = '3',
            TIMESTAMP = '`day`', TIMESTAMP_FORMAT = 'yyyy-MM-dd', WINDOW_TYPE = 'Hopping', WINDOW_SIZE = '2 SECONDS')\
            """);
    assertThat(sink.partitions()).isEqualTo(3);
    assertThat(sink.replicas()).isNull();
    assertThat(sink.definition().window()).isEqualTo(new Window(Window.Type.HOPPING, 2000));
    assertThat(sink.definition().timestamp()).isEqualTo(new TimestampColumn("day", "yyyy-MM-dd"));
    assertThat(sink.definition().timestamp().rowtime("1970-01-02")).isEqualTo(86_400_000);
  }

  @Test
  void theRegistrySuppliesTheValueColumnsThatAreNotDeclared() {
    Statement statement =
        TestCatalog.parse(
            "CREATE TABLE t (id INT PRIMARY KEY) WITH (KAFKA_TOPIC = 't', VALUE_FORMAT = 'AVRO')");
    Column name = Column.value("NAME", Primitive.STRING);
    Translation.Sink sink =
        Declarations.declare(
            (Statement.Create) statement,
            (_, _, _) -> List.of(Column.value("ID", Primitive.INTEGER), name));
    assertThat(sink.definition().columns())
        .containsExactly(Column.key("ID", Primitive.INTEGER), name);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      quoteCharacter = '~',
      textBlock =
          """
          STREAM s (a INT, A INT)              #                        # used twice
          STREAM s (ROWTIME BIGINT)            #                        # is reserved
          STREAM s                             #                        # List the columns
          TABLE s (a INT)                      #                        # needs a key
          STREAM s (a INT, h STRING HEADERS)   #                        # Declare it as ARRAY<STRUCT<
          STREAM s (a INT KEY, b INT KEY, c INT) #                      # KEY_FORMAT = 'JSON'
          STREAM s (a INT)                     # , KEY = 'a'            # after the type of the key column
          STREAM s (a INT)                     # , PARTITION = 1        # Did you mean `PARTITIONS`?
          STREAM s (a INT)                     # , PARTITIONS = 0       # from 1 to
          STREAM s (a INT)                     # , KEY_FORMAT = 'XML'   # Use one of
          STREAM s (a STRING)                  # , TIMESTAMP = 'a'      # together with TIMESTAMP_FORMAT
          STREAM s (a BIGINT)                  # , TIMESTAMP = 'b'      # names no column
          STREAM s (a INT)                     # , WINDOW_TYPE = 'TUMBLING' # WINDOW_SIZE is required
          """)
  void anInvalidDeclarationIsRejected(String head, String properties, String advice) {
    String with =
        " WITH (KAFKA_TOPIC = 's', VALUE_FORMAT = 'JSON'"
            + (properties == null ? "" : properties)
            + ")";
    assertThatThrownBy(() -> declare("CREATE " + head + with))
        .isInstanceOf(SqlException.class)
        .hasMessageContaining(advice);
  }

  @Test
  void insertedValuesAreConvertedToTheTypesOfTheirColumns() {
    assertThat(insert("VALUES (1.5, 2 + 3, '1970-01-01T00:00:01', STRUCT(b := 1))"))
        .containsExactly(
            Arrays.asList(
                new BigDecimal("1.50"),
                5L,
                Instant.ofEpochSecond(1),
                Arrays.asList(null, 1.0),
                99L));
    assertThat(insert("(ROWTIME, at, id) VALUES (7, FROM_UNIXTIME(0), LEN(UUID()))"))
        .containsExactly(Arrays.asList(null, 36L, Instant.EPOCH, null, 7L));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      quoteCharacter = '~',
      textBlock =
          """
          VALUES (1, 2)                                   # Expected 4 values
          (id, prise) VALUES (1, 2)                       # Did you mean `PRICE`?
          (id, at, price) VALUES (1, '2020', 1.234)       # cannot be evaluated as DECIMAL(4, 2)
          (id, at) VALUES (1.5, '2020')                   # cannot be evaluated as BIGINT
          (id, at) VALUES (UUID(), '2020')                # cannot be evaluated as BIGINT
          (id, at, s) VALUES (1, '2020', STRUCT(c := 1))  # Expected STRUCT
          (id, at) VALUES (1, "2020")                     # single quotes
          (at) VALUES ('2020')                            # has no key
          (id) VALUES (1)                                 # Give a valid time
          """)
  void anInsertThatWouldChangeOrLoseAValueIsRejected(String clauses, String advice) {
    assertThatThrownBy(() -> insert(clauses))
        .isInstanceOf(SqlException.class)
        .hasMessageContaining(advice);
  }

  private static Translation.Sink declare(String statement) {
    return Declarations.declare(
        (Statement.Create) TestCatalog.parse(statement), (_, _, _) -> List.of());
  }

  private static List<List<Object>> insert(String clauses) {
    return Inserts.rows(
        (Statement.InsertValues) TestCatalog.parse("INSERT INTO t " + clauses), TABLE, 99);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "v INT KEY, k STRING | JSON | its key",
        "k STRING KEY, v INT | AVRO | its format",
        "k STRING KEY, v BIGINT | JSON | its column V",
        "k STRING KEY, w INT | JSON | its column V"
      })
  void replacementMayOnlyAddColumns(String columns, String format, String change) {
    Definition old = streamOf("k STRING KEY, v INT", "JSON");
    Position position = new Position(1, 1);
    Replacements.requireCompatible(old, streamOf("k STRING KEY, v INT, w INT", "JSON"), position);

    assertThatThrownBy(
            () -> Replacements.requireCompatible(old, streamOf(columns, format), position))
        .isInstanceOf(SqlException.class)
        .hasMessageContaining(change);
  }

  private static Definition streamOf(String columns, String format) {
    String sql =
        "CREATE STREAM s (%s) WITH (KAFKA_TOPIC = 's', VALUE_FORMAT = '%s')"
            .formatted(columns, format);
    return Declarations.declare(
            (Statement.Create) Parser.parse(Script.Entry.of(sql), Map.of()), (_, _, _) -> List.of())
        .definition();
  }
}

package io.milena.sql.function;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.sql.TestCatalog;
import io.milena.sql.expression.Values;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType;
import io.milena.sql.plan.RowCounters;
import io.milena.sql.plan.Translation;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Evaluates the expressions in {@code sql/expressions.txt} as a pull query does. */
class FunctionsTest {
  private static final TestCatalog CATALOG =
      new TestCatalog(
          """
          CREATE TABLE t (i INT PRIMARY KEY, zero INT, nothing STRING, word STRING, d DOUBLE, price DECIMAL(5, 2))
          WITH (KAFKA_TOPIC = 't', VALUE_FORMAT = 'JSON')\
          """);

  private static final List<Object> ROW =
      Arrays.asList(7, 0, null, "abc", 2.5, new BigDecimal("12.50"), 86_400_000L, 0, 0L);

  static List<String> cases() throws IOException {
    return Files.readAllLines(Path.of("src/test/resources/sql/expressions.txt")).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .toList();
  }

  @ParameterizedTest
  @MethodSource("cases")
  void anExpressionHasTheExpectedTypeAndValue(String line) throws IOException {
    int arrow = line.lastIndexOf(" => ");
    String query = "SELECT " + line.substring(0, arrow) + " FROM t";
    String expected = line.substring(arrow + " => ".length());
    if (expected.startsWith("! ")) {
      assertThatThrownBy(() -> CATALOG.translate(query), line)
          .isInstanceOf(SqlException.class)
          .hasMessageContaining(expected.substring(2));
      return;
    }
    Translation translation = CATALOG.translate(query);
    SqlType type = translation.output().columns().getFirst().type();
    RowCounters counters = new RowCounters();
    Object value = translation.direct().apply(ROW, counters).getFirst();
    String errors = counters.errors() == 0 ? "" : " (errors: " + counters.errors() + ")";
    assertThat(type + " " + Values.text(type, value) + errors).as(line).isEqualTo(expected);
    try (ObjectOutputStream job = new ObjectOutputStream(OutputStream.nullOutputStream())) {
      job.writeObject(translation.routines());
    }
  }

  /** The aggregate functions and EXPLODE need Flink, so the cases of DialectIT call them. */
  @Test
  void everyFunctionHasACase() throws IOException {
    StringBuilder text = new StringBuilder(String.join("\n", cases()));
    try (var files = Files.list(Path.of("src/test/resources/sql/cases"))) {
      for (Path file : files.toList()) {
        text.append(Files.readString(file));
      }
    }
    assertThat(Functions.all())
        .map(SqlFunction::name)
        .filteredOn(name -> !text.toString().matches("(?s).*\\b" + name + "\\(.*"))
        .isEmpty();
  }
}

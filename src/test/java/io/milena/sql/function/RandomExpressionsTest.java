package io.milena.sql.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.sql.RandomQueries;
import io.milena.sql.TestCatalog;
import io.milena.sql.plan.DirectQuery;
import java.sql.Connection;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares random filters and expressions with H2. RandomQueriesIT adds aggregates and joins. */
@Seeded
class RandomExpressionsTest {
  private static final TestCatalog CATALOG =
      new TestCatalog(
          "CREATE TABLE x (id STRING PRIMARY KEY, %s) WITH (KAFKA_TOPIC = 'x', VALUE_FORMAT = 'JSON')"
              .formatted(RandomQueries.VALUE_COLUMNS));

  @Test
  @Tag("slow")
  void resultsEqualThoseOfAnEmbeddedDatabase() throws Exception {
    for (long seed : Seeds.range(10)) {
      try (Connection reference = RandomQueries.reference()) {
        compare(seed, reference);
      }
    }
  }

  private static void compare(long seed, Connection reference) throws Exception {
    RandomQueries random = new RandomQueries(seed);
    reference
        .createStatement()
        .execute("CREATE TABLE x (id VARCHAR, " + RandomQueries.VALUE_COLUMNS + ")");
    for (int i = 0; i < 20; i++) {
      reference
          .createStatement()
          .execute(
              "INSERT INTO x VALUES ('" + i + "', " + String.join(", ", random.values()) + ")");
    }
    List<List<Object>> rows =
        RandomQueries.expected(reference, "SELECT *, NULL, NULL, NULL FROM x");
    for (int i = 0; i < 20; i++) {
      String query =
          "SELECT id, %s, %s, %s FROM x WHERE %s"
              .formatted(
                  random.number(3, ""),
                  random.text(3, ""),
                  random.condition(2, ""),
                  random.condition(2, ""));
      DirectQuery direct = CATALOG.translate(query).direct();
      assertThat(
              rows.stream()
                  .map(row -> direct.apply(row, _ -> {}))
                  .filter(Objects::nonNull)
                  .map(RandomQueries::normalize))
          .as("seed %d: %s", seed, query)
          .containsExactlyElementsOf(
              RandomQueries.expected(reference, query).stream()
                  .map(RandomQueries::normalize)
                  .toList());
    }
  }
}

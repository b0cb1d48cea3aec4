package io.milena.sql.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.sql.TestCatalog;
import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.plan.Translation;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Translates the stored queries of other releases. */
class QueryRunTest {
  private static final TestCatalog CATALOG =
      new TestCatalog(
          "CREATE STREAM s (k INT KEY, n INT, c INT) WITH (KAFKA_TOPIC = 's', VALUE_FORMAT ="
              + " 'DELIMITED')");
  private static final String REKEY = "CREATE STREAM x AS SELECT * FROM s PARTITION BY c";

  private static StoredQuery stored(String statement, String version) throws IOException {
    Translation translation = CATALOG.translate(REKEY);
    List<Definition> sources = List.of(translation.scans().getFirst().definition());
    StoredQuery query =
        new StoredQuery(
            "Q",
            UUID.randomUUID().toString(),
            "",
            "",
            statement,
            sources,
            Map.of(),
            translation.sink().definition(),
            sources,
            Map.of(),
            Map.of(),
            Map.of(),
            false,
            version,
            null);
    return Metastore.parseQuery(Metastore.toJson(query));
  }

  @Test
  void onlyQueriesOfAKnownPlanVersionRun() throws IOException {
    assertThat(
            QueryRun.translate(stored(REKEY, PlanVersion.LATEST.name()))
                .sink()
                .definition()
                .columns())
        .map(Column::name)
        .containsExactly("C", "N", "K");
    for (String version : new String[] {null, "V1", "V99"}) {
      assertThatThrownBy(() -> QueryRun.translate(stored(REKEY, version)))
          .hasMessageContainingAll("other query plans", "TERMINATE");
    }
  }

  @Test
  void queryWhoseColumnsWouldChangeIsRejected() {
    assertThatThrownBy(
            () -> QueryRun.translate(stored(REKEY.replace("*", "c, n"), PlanVersion.LATEST.name())))
        .hasMessageContainingAll("would change the columns", "TERMINATE");
  }

  @Test
  void queryWithAnInvalidConstantIsRejected() {
    String statement = REKEY.replace("PARTITION", "WHERE n <> 'many' PARTITION");
    assertThatThrownBy(() -> QueryRun.translate(stored(statement, PlanVersion.LATEST.name())))
        .hasMessageContainingAll("'many' is not a number", "TERMINATE");
  }
}

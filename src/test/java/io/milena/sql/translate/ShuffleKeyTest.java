package io.milena.sql.translate;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.sql.TestCatalog;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks for which queries the last stage may be parallel. */
class ShuffleKeyTest {

  private static final TestCatalog CATALOG =
      new TestCatalog(
          """
          CREATE STREAM s (id INT KEY, n INT) WITH (KAFKA_TOPIC = 's', VALUE_FORMAT = 'JSON');
          CREATE STREAM p (id INT KEY, m INT) WITH (KAFKA_TOPIC = 'p', VALUE_FORMAT = 'JSON');
          CREATE TABLE t (id INT PRIMARY KEY, r INT) WITH (KAFKA_TOPIC = 't', VALUE_FORMAT = 'JSON');
          CREATE TABLE u (id INT PRIMARY KEY, v INT) WITH (KAFKA_TOPIC = 'u', VALUE_FORMAT = 'JSON')\
          """);

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      textBlock =
          """
          true  # TABLE x AS SELECT n, COUNT(*) FROM s GROUP BY n
          true  # TABLE x AS SELECT * FROM t WHERE r > 0
          true  # TABLE x AS SELECT t.id, r, v FROM t JOIN u ON t.id = u.id
          true  # STREAM x AS SELECT n, s.id FROM s JOIN p WITHIN 1 HOUR ON n = m
          false # STREAM x AS SELECT n, s.id FROM s JOIN p WITHIN 1 HOUR ON n = m PARTITION BY s.id
          false # TABLE x AS SELECT t.id, v FROM t JOIN u ON r = u.id
          false # TABLE x AS SELECT t.id, v FROM t JOIN u ON t.id = u.id AND r = v
          false # TABLE x AS SELECT t.id, v FROM t LEFT JOIN u ON t.id = u.id
          false # STREAM x AS SELECT id, SUM(n) OVER (PARTITION BY n ORDER BY ROWTIME  GRACE PERIOD 1 SECOND) AS total FROM s
          """)
  void onlyAResultWithTheKeyOfItsLastShuffleKeepsItsOrder(boolean expected, String query) {
    assertThat(CATALOG.translate("CREATE " + query).isShuffledByKey()).isEqualTo(expected);
  }
}

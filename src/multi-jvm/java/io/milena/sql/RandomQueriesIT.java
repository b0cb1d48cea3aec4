package io.milena.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.node.Await;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Compares random filters, aggregates and joins with H2. The sources are a stream and two tables
 * with updates and deletions, each with three partitions.
 */
@Tag("sql")
@Timeout(300)
@ExtendWith(ServerLogCheck.class)
@Seeded
class RandomQueriesIT {
  private static final long SEED = Seeds.single();
  private static final int ROWS = 40;

  private static SqlSession session;
  private static Connection reference;

  @BeforeAll
  static void insertTheSameRowsIntoBoth() throws Exception {
    session = new SqlSession();
    reference = RandomQueries.reference();
    RandomQueries random = new RandomQueries(SEED);
    // No test changes rq_right, because the stream would be joined with its earlier rows.
    for (String name : List.of("rq_stream", "rq_left", "rq_right", "rq_other")) {
      boolean isStream = name.equals("rq_stream");
      session.run(
          "CREATE %s %s (id VARCHAR %s, %s) WITH (KAFKA_TOPIC = '%2$s', PARTITIONS = 3, VALUE_FORMAT = 'JSON')"
              .formatted(
                  isStream ? "STREAM" : "TABLE",
                  name,
                  isStream ? "KEY" : "PRIMARY KEY",
                  RandomQueries.VALUE_COLUMNS),
          0);
      update("CREATE TABLE " + name + " (id VARCHAR, " + RandomQueries.VALUE_COLUMNS + ")");
      for (int i = 0; i < ROWS; i++) {
        write(name, isStream, random);
      }
    }
  }

  private static void write(String name, boolean isStream, RandomQueries random) throws Exception {
    String id = "k" + random.below(ROWS / 2);
    if (!isStream) {
      update("DELETE FROM " + name + " WHERE id = '" + id + "'");
    }
    if (!isStream && random.below(5) == 0) {
      session.produce(name, System.currentTimeMillis(), id, null);
    } else {
      String insert =
          "INSERT INTO "
              + name
              + " VALUES ('"
              + id
              + "', "
              + String.join(", ", random.values())
              + ")";
      session.run(insert, 0);
      update(insert);
    }
  }

  @AfterAll
  static void close() throws Exception {
    reference.close();
    session.close();
  }

  @RepeatedTest(6)
  void aOneShotFilterMatches(RepetitionInfo repetition) throws Exception {
    RandomQueries r = random(repetition, 1);
    compare(
        "SELECT id, %s, %s FROM rq_stream WHERE %s"
            .formatted(r.number(2, ""), r.text(2, ""), r.condition(1, "")));
  }

  @RepeatedTest(8)
  void aOneShotAggregateMatches(RepetitionInfo repetition) throws Exception {
    RandomQueries r = random(repetition, 2);
    compare(aggregate(r, r.oneOf("rq_stream x", "rq_left x"), "x."));
  }

  @RepeatedTest(10)
  void aOneShotJoinMatches(RepetitionInfo repetition) throws Exception {
    RandomQueries r = random(repetition, 3);
    // H2 has no FULL JOIN.
    String from = join(r, r.oneOf("rq_stream", "rq_left"), r.oneOf("INNER", "LEFT", "RIGHT"));
    compare(
        r.below(3) == 0
            ? aggregate(r, from, "x.", "y.")
            : "SELECT x.id, y.id, " + r.number(1, "x.", "y.") + " FROM " + from);
  }

  @RepeatedTest(8)
  void aPersistentAggregateMatches(RepetitionInfo repetition) throws Exception {
    RandomQueries r = random(repetition, 4);
    String from =
        r.below(2) == 0
            ? r.oneOf("rq_stream x", "rq_left x")
            : join(r, r.oneOf("rq_stream", "rq_left"), r.oneOf("INNER", "LEFT"));
    comparePersistent(
        "TABLE", from.contains("JOIN") ? aggregate(r, from, "x.", "y.") : aggregate(r, from, "x."));
  }

  @RepeatedTest(8)
  void aPersistentJoinMatches(RepetitionInfo repetition) throws Exception {
    RandomQueries r = random(repetition, 5);
    boolean isStream = r.below(3) == 0;
    String from =
        isStream
            ? join(r, "rq_stream", r.oneOf("INNER", "LEFT"))
            : join(r, "rq_left", r.oneOf("INNER", "LEFT", "RIGHT"));
    if (!isStream && !from.contains("x.id = y.id")) {
      // A table cannot store an outer join on other columns, because its key could be NULL.
      from = from.replaceFirst("LEFT|RIGHT", "INNER");
    }
    // A selected key column has the value of the key even in an outer join, so these are copies.
    comparePersistent(
        isStream ? "STREAM" : "TABLE",
        "SELECT x.id || '' AS c0, y.id || '' AS c1, AS_VALUE(%s) AS c2 FROM %s"
            .formatted(r.number(1, "x.", "y."), from));
  }

  @RepeatedTest(6)
  void aRankingMatchesWhileItsRowsChange(RepetitionInfo repetition) throws Exception {
    RandomQueries r = random(repetition, 7);
    String source = repetition.getCurrentRepetition() % 3 == 0 ? "rq_stream" : "rq_left";
    String query =
        "SELECT g AS c0, n AS c1, id AS c2 FROM (SELECT %s AS g, id, ROW_NUMBER() OVER (PARTITION BY %1$s ORDER BY %s %s NULLS %s, id) AS n FROM %s) r WHERE n <= %d"
            .formatted(
                r.oneOf("a", "s", "d IS NULL"),
                r.number(1, ""),
                r.oneOf("ASC", "DESC"),
                r.oneOf("FIRST", "LAST"),
                source,
                1 + r.below(4));
    compareWhileRowsChange(query, r, source);
  }

  @RepeatedTest(2)
  void anAggregateOfARankingMatchesWhileItsRowsChange(RepetitionInfo repetition) throws Exception {
    RandomQueries r = random(repetition, 10);
    String source = repetition.getCurrentRepetition() % 2 == 0 ? "rq_stream" : "rq_left";
    compareWhileRowsChange(
        "SELECT a AS c0, COUNT(DISTINCT b) AS c1, MAX(id) AS c2 FROM (SELECT a, b, id, ROW_NUMBER() OVER (PARTITION BY a ORDER BY b NULLS LAST, id) AS n FROM %s) r WHERE n <= %d GROUP BY a"
            .formatted(source, 2 + r.below(3)),
        r,
        source);
  }

  @RepeatedTest(3)
  void aSubqueryMatchesWhileItsRowsChange(RepetitionInfo repetition) throws Exception {
    RandomQueries r = random(repetition, 11);
    String test =
        List.of(
                "x.a IN (SELECT y.b FROM rq_other y WHERE %s)",
                "EXISTS (SELECT * FROM rq_other y WHERE y.s = x.s AND y.a = x.a AND %s)",
                "NOT EXISTS (SELECT * FROM rq_other y WHERE y.b + 1 = x.a AND %s)")
            .get(repetition.getCurrentRepetition() - 1)
            .formatted(r.condition(0, "y."));
    compareWhileRowsChange(
        "SELECT x.id AS c0, x.a AS c1, x.s AS c2 FROM rq_left x WHERE %s OR %s"
            .formatted(test, r.condition(0, "x.")),
        r,
        "rq_left",
        "rq_other");
  }

  @RepeatedTest(1)
  void aUnionOfTablesMatchesWhileTheirRowsChange(RepetitionInfo repetition) throws Exception {
    compareWhileRowsChange(
        "SELECT id AS c0, a AS c1, s AS c2 FROM rq_left UNION ALL SELECT id, b, s FROM rq_other",
        random(repetition, 12),
        "rq_left",
        "rq_other");
  }

  private static void compareWhileRowsChange(String query, RandomQueries r, String... sources)
      throws Exception {
    try (SqlSession temporary = new SqlSession()) {
      temporary.run("CREATE TABLE rq_result AS " + query, 0);
      for (int i = 0; i < ROWS / 4; i++) {
        for (String source : sources) {
          write(source, source.equals("rq_stream"), r);
        }
      }
      compare(query);
      compare("SELECT c0, c1, c2 FROM rq_result", query);
    }
  }

  @RepeatedTest(6)
  void aOneShotOverMatches(RepetitionInfo repetition) throws Exception {
    RandomQueries r = random(repetition, 8);
    String order =
        r.oneOf(
            "",
            "ORDER BY b NULLS LAST",
            "ORDER BY id DESC ROWS 2 PRECEDING",
            "ORDER BY id ROWS UNBOUNDED PRECEDING");
    compare(
        "SELECT id, %s(%s) OVER (PARTITION BY a %s), LAG(s, 2) OVER (ORDER BY id), LEAD(s) OVER (ORDER BY b NULLS FIRST, id), RANK() OVER (ORDER BY b DESC NULLS LAST), DENSE_RANK() OVER (PARTITION BY a ORDER BY b NULLS FIRST) FROM rq_left"
            .formatted(r.oneOf("MIN", "MAX", "COUNT"), r.number(1, ""), order));
  }

  @RepeatedTest(2)
  void aUnionMatches(RepetitionInfo repetition) throws Exception {
    RandomQueries r = random(repetition, 9);
    String branch = "SELECT id AS c0, %s AS c1, %s AS c2 FROM rq_stream WHERE %s";
    String query =
        Stream.generate(() -> branch.formatted(r.number(1, ""), r.text(1, ""), r.condition(1, "")))
            .limit(3)
            .collect(Collectors.joining(" UNION ALL "));
    compare(query);
    comparePersistent("STREAM", query);
  }

  /** A stored time must be retracted with its old value, although the clock has advanced. */
  @RepeatedTest(2)
  void aRowIsRetractedAfterTheClockHasAdvanced(RepetitionInfo repetition) throws Exception {
    RandomQueries r = random(repetition, 6);
    String sums =
        "SELECT a IS NULL AS c0, SUM(%s) AS c1, "
            + r.aggregate("")
            + " AS c2 FROM %s GROUP BY a IS NULL";
    String stored = sums.formatted("seen", "rq_stamped");
    try (SqlSession temporary = new SqlSession()) {
      assertThatThrownBy(() ->
              temporary.run(
                  "CREATE TABLE rq_result AS " + sums.formatted("UNIX_TIMESTAMP()", "rq_left"), 0))
          .hasMessageContaining("The current time");
      temporary.run(
          "CREATE TABLE rq_stamped AS SELECT *, UNIX_TIMESTAMP() AS seen FROM rq_left", 0);
      temporary.run("CREATE TABLE rq_result AS " + stored, 0);
      compare("SELECT id, a FROM rq_stamped", "SELECT id, a FROM rq_left");
      long stampedMs = System.currentTimeMillis();
      Await.until(() -> System.currentTimeMillis() > stampedMs, "a later time");
      for (int i = 0; i < ROWS / 2; i++) {
        write("rq_left", false, r);
      }
      compare("SELECT id, a FROM rq_stamped", "SELECT id, a FROM rq_left");
      assertThat(session.run("SELECT c0, c1, c2 FROM rq_result", 0))
          .as("seed %d: %s", SEED, stored)
          .containsExactlyInAnyOrderElementsOf(session.run(stored, 0));
    }
  }

  private static RandomQueries random(RepetitionInfo repetition, int test) {
    return new RandomQueries(
        new SplittableRandom(SEED + 100L * test + repetition.getCurrentRepetition()).nextLong());
  }

  private static String join(RandomQueries r, String left, String type) {
    String equality =
        r.oneOf(
            "x.id = y.id", "x.id = y.id", "x.a = y.b", "x.b + 1 = y.a", "x.s = y.s AND x.a = y.a");
    String more = r.below(2) == 0 ? "" : " AND " + r.condition(0, "x.", "y.");
    return "%s x %s JOIN rq_right y ON %s%s".formatted(left, type, equality, more);
  }

  private static String aggregate(RandomQueries r, String from, String... tables) {
    String key =
        r.oneOf("%sa", "COALESCE(%sa, 9)", "CONCAT(%ss, '!')", "(%sd IS NULL)")
            .formatted(r.oneOf(tables));
    return "SELECT %s AS c0, %s AS c1, %s AS c2 FROM %s WHERE %s GROUP BY %1$s%s"
        .formatted(
            key,
            r.aggregate(tables),
            r.aggregate(tables),
            from,
            r.condition(1, tables),
            r.oneOf("", " HAVING COUNT(*) > 2"));
  }

  private static void comparePersistent(String kind, String query) throws Exception {
    try (SqlSession temporary = new SqlSession()) {
      temporary.run("CREATE " + kind + " rq_result AS " + query, 0);
      compare("SELECT c0, c1, c2 FROM rq_result", query.replace("AS_VALUE(", "("));
    }
  }

  private static void compare(String query) throws Exception {
    compare(query, query);
  }

  private static void compare(String query, String referenceQuery) throws Exception {
    List<String> actual = new ArrayList<>();
    for (String row : session.run(query, 0)) {
      actual.add(RandomQueries.normalize(JsonMapper.builder().build().readValue(row, List.class)));
    }
    assertThat(actual)
        .as("seed %d: %s", SEED, referenceQuery)
        .containsExactlyInAnyOrderElementsOf(
            RandomQueries.expected(reference, referenceQuery).stream()
                .map(RandomQueries::normalize)
                .toList());
  }

  private static void update(String sql) throws Exception {
    reference.createStatement().execute(sql);
  }
}

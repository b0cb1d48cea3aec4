package io.milena.sql;

import static io.milena.sql.SqlServerProcess.rows;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.node.Await;
import io.milena.sql.cli.ScriptFiles;
import io.milena.sql.client.SqlClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes running queries on the shared server. */
@Tag("sql")
@ExtendWith(ServerLogCheck.class)
class SqlChangeIT {

  private static final String REVENUE =
      "CREATE OR REPLACE TABLE t${n} AS SELECT k, SUM(v) AS total %s FROM ${n} %s GROUP BY k";
  private static final String ALL = REVENUE.formatted("", "");
  private static final String PAID = REVENUE.formatted("", "WHERE status = 'paid'");

  /** Names contain {@code ${n}}, which is unique to each test, because the server is shared. */
  private final String n = "C" + Long.toString(System.nanoTime(), 36).toUpperCase(Locale.ROOT);

  private SqlServerProcess server;
  private SqlClient client;

  @BeforeEach
  void createOrders() throws Exception {
    server = SqlServerProcess.shared();
    client = server.client();
    client.variables().put("n", n);
    client.execute(
        """
        CREATE STREAM ${n} (k STRING KEY, v INT, status STRING)
          WITH (KAFKA_TOPIC = '${n}', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
        INSERT INTO ${n} VALUES ('a', 1, 'paid'), ('b', 2, 'open'), ('c', 4, 'open'), ('c', 8, 'paid')
        """);
  }

  @AfterEach
  void terminateQueries() throws IOException {
    for (JsonNode query : queries()) {
      client.execute("TERMINATE " + query.path("id").asText());
    }
    assertThat(client.execute("SHOW TOPICS").findValuesAsText("name"))
        .noneMatch(topic -> topic.contains(n + "-sql-rebuild"));
  }

  private List<JsonNode> queries() throws IOException {
    return client
        .execute("SHOW QUERIES")
        .at("/0/queries")
        .valueStream()
        .filter(query -> query.path("queryString").asText().contains(n))
        .toList();
  }

  private String change(String statement) throws IOException {
    return client.execute(statement).findPath("change").asText();
  }

  private void assertRejected(String statement, String reason) {
    assertThatThrownBy(() -> client.execute(statement)).hasMessageContaining(reason);
  }

  private List<String> records(String topic) {
    return server.consume(topic).stream().map(each -> each.key() + "=" + each.value()).toList();
  }

  /** Waits until a sink that has applied every record of the table's topic has some rows. */
  private void awaitSink(String expected) {
    Await.await("the rows of a sink")
        .untilAsserted(() -> {
          Map<String, String> rows = new TreeMap<>();
          server.consume("T" + n).forEach(each -> rows.compute(each.key(), (_, _) -> each.value()));
          assertThat(rows.toString().replaceAll("\"|TOTAL\":", "")).isEqualTo(expected);
        });
  }

  private void createRevenue() throws IOException {
    client.execute(ALL);
    awaitSink("{a={1}, b={2}, c={12}}");
  }

  @Test
  void changedFilterLeavesReadersWithExactlyTheNewResult() throws Exception {
    createRevenue();
    client.execute(
        "CREATE TABLE d${n} AS SELECT 1 AS one, SUM(total) AS s FROM t${n} GROUP BY 1 + 0");
    int before = records("T" + n).size();

    assertThat(change(PAID)).isEqualTo("rebuild");

    assertThat(records("T" + n).stream().skip(before)).containsExactly("b=null", "c={\"TOTAL\":8}");
    assertThat(rows(client, "SELECT * FROM t${n}")).containsExactly("[\"a\",1]", "[\"c\",8]");
    client.execute(
        "INSERT INTO ${n} VALUES ('b', 16, 'paid'), ('c', 32, 'paid'), ('a', 64, 'open')");
    awaitSink("{a={1}, b={16}, c={40}}");
    assertThat(rows(client, "SELECT s FROM d${n}")).containsExactly("[57]");
    assertThat(queries()).hasSize(2).noneMatch(query -> query.has("rebuild"));
  }

  @Test
  void applyStatesEachCaseAndOrdersDependentChanges(@TempDir Path directory) throws Exception {
    Path file = directory.resolve("queries.sql");
    String apply = "sql apply " + file + " --define n=" + n;
    String script =
        """
        CREATE STREAM s${n} AS SELECT k, v FROM ${n} WHERE v > %d;
        CREATE TABLE t${n} WITH (VALUE_FORMAT = 'AVRO') AS SELECT k, SUM(v) AS total %s FROM ${n} GROUP BY k;
        CREATE TABLE d${n} AS SELECT k, %s AS x FROM t${n};
        """;
    Files.writeString(file, script.formatted(0, "", "total"));
    server.command(0, apply);
    Files.writeString(file, script.formatted(1, ", MAX(v) AS top", "total + top"));

    assertThat(server.command(0, apply + " --dry-run"))
        .containsSubsequence("keeps its state", "T" + n + " would be rebuilt", "would be rebuilt");
    assertThat(queries()).hasSize(3);
    server.command(0, apply);

    assertThat(rows(client, "SELECT * FROM d${n} ORDER BY k"))
        .containsExactly("[\"a\",2]", "[\"b\",4]", "[\"c\",20]");
    assertThat(client.apply(Files.readString(file), true).findValuesAsText("change"))
        .containsExactly("none", "none", "none");
    assertThatThrownBy(() -> client.apply(Files.readString(file) + ALL, true))
        .hasMessageContaining("defined twice");
  }

  @Test
  void applyContinuesAfterARebuildThatOutlastsItsRequest(@TempDir Path directory) throws Exception {
    createRevenue();
    String script =
        REVENUE.formatted(", MAX(v) AS top", "")
            + "; CREATE TABLE d${n} AS SELECT k, top FROM t${n}";
    ScriptFiles files =
        new ScriptFiles(List.of(Files.writeString(directory.resolve("a.sql"), script)));
    Map<String, Object> settings =
        Map.of("bootstrap.servers", server.bootstrap(), "transactional.id", n);
    List<String> states = new ArrayList<>();
    try (var open = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      open.initTransactions();
      open.beginTransaction();
      open.send(new ProducerRecord<>("T" + n, "z", "{}")).get(); // The copy must wait for this.

      JsonNode results =
          files.apply(
              client,
              state -> {
                if (states.isEmpty()) {
                  open.commitTransaction();
                }
                states.add(state);
              });

      assertThat(results.path(1).path("change").asText()).isEqualTo("create");
    }
    assertThat(states).isNotEmpty().allMatch(state -> state.contains("is being rebuilt"));
    assertThat(rows(client, "SELECT top FROM d${n} ORDER BY k"))
        .containsExactly("[1]", "[2]", "[8]");
  }

  @Test
  void columnsCanBeRemovedAndWidenedUnlessAQueryReadsThem() throws Exception {
    String avro =
        "CREATE OR REPLACE TABLE t${n} WITH (VALUE_FORMAT = 'AVRO') AS SELECT k, %s FROM ${n} GROUP"
            + " BY k";
    client.execute(avro.formatted("MAX(v) AS a, MIN(v) AS b, COUNT(*) AS c"));
    client.execute("CREATE TABLE d${n} AS SELECT k, c FROM t${n}");

    assertRejected(avro.formatted("MAX(v) AS a"), "reads the column C");
    assertRejected(avro.formatted("MAX(status) AS a, COUNT(*) AS c"), "from INTEGER to STRING");
    assertRejected(
        "CREATE OR REPLACE TABLE t${n} AS SELECT v, COUNT(*) AS c FROM ${n} GROUP BY v", "its key");
    client.execute(
        "CREATE OR REPLACE TABLE t${n} AS SELECT k, COUNT(*) AS c, SUM(v) AS a FROM ${n} GROUP BY"
            + " k; INSERT INTO ${n} VALUES ('c', 2147483647, 'paid')");

    assertThat(rows(client, "SELECT * FROM t${n} WHERE k = 'c'"))
        .containsExactly("[\"c\",3,2147483659]");
    assertThat(rows(client, "SELECT c FROM d${n} WHERE k = 'c'")).containsExactly("[3]");
    assertThat(client.execute("DESCRIBE t${n}").findPath("valueFormat").asText()).isEqualTo("AVRO");
  }

  @Test
  void windowsOfAnotherSizeReplaceTheOldOnes() throws Exception {
    String windowed =
        "CREATE OR REPLACE TABLE t${n} AS SELECT k, COUNT(*) AS c FROM ${n} WINDOW TUMBLING (SIZE"
            + " %s) WHERE k = 'c' GROUP BY k";
    client.execute(windowed.formatted("1 SECOND"));
    assertThat(rows(client, "SELECT SUM(c) FROM t${n}")).containsExactly("[2]");

    client.execute(windowed.formatted("900 DAYS"));

    assertThat(rows(client, "SELECT c, WINDOWEND - WINDOWSTART FROM t${n}"))
        .containsExactly("[2," + Duration.ofDays(900).toMillis() + "]");
  }

  @Test
  void lostHistoryPreventsARebuildButNotARewording() throws Exception {
    createRevenue();
    try (Admin admin = server.admin()) {
      admin
          .deleteRecords(Map.of(new TopicPartition(n, 0), RecordsToDelete.beforeOffset(1)))
          .all()
          .get();
    }

    assertThatThrownBy(() -> client.apply(PAID, true)).hasMessageContaining("before offset 1");
    assertRejected(PAID, "rebuild.allow.partial.history");
    assertThat(change(REVENUE.formatted("/* in cents */", "").replace("SELECT", "select")))
        .isEqualTo("replace");
    client.execute("INSERT INTO ${n} VALUES ('a', 16, 'paid')");
    awaitSink("{a={17}, b={2}, c={12}}");

    client.execute("SET 'rebuild.allow.partial.history' = 'true'; " + PAID);
    awaitSink("{a={16}, c={8}}");
    client.execute(ALL); // It needs no more than its predecessor has read.
    awaitSink("{a={16}, b={2}, c={12}}");
  }

  @Test
  void sameStatementForgetsDeletedRecordsIfPartialHistoryIsAllowed() throws Exception {
    createRevenue();
    try (Admin admin = server.admin()) {
      admin
          .deleteRecords(Map.of(new TopicPartition(n, 0), RecordsToDelete.beforeOffset(1)))
          .all()
          .get();
    }

    client.execute("SET 'rebuild.allow.partial.history' = 'true'; " + ALL);

    awaitSink("{b={2}, c={12}}");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void sourceThatWasCreatedAgainPreventsTheRebuildOfATableWithoutAQuery(boolean isDropped)
      throws Exception {
    createRevenue();
    client.execute(
        isDropped ? "DROP TABLE t${n}" : "TERMINATE " + queries().getFirst().path("id").asText());
    client.execute(
        """
        DROP STREAM ${n} DELETE TOPIC;
        CREATE STREAM ${n} (k STRING KEY, v INT, status STRING)
          WITH (KAFKA_TOPIC = '${n}', VALUE_FORMAT = 'JSON', PARTITIONS = 1)
        """);

    assertRejected(PAID, "deleted and created again");
    awaitSink("{a={1}, b={2}, c={12}}");
  }

  @Test
  void rebuildKeepsTheFinalWindowsThatAnIdlePartitionDelays() throws Exception {
    String windowed =
        "CREATE OR REPLACE TABLE t${n} AS SELECT k, COUNT(*) AS c FROM w${n} WINDOW TUMBLING (SIZE"
            + " 1 SECOND, GRACE PERIOD 0 SECONDS) %s GROUP BY k EMIT FINAL";
    client.execute(
        """
        CREATE STREAM w${n} (k STRING KEY, v INT) WITH (KAFKA_TOPIC = 'W${n}', VALUE_FORMAT = 'JSON', PARTITIONS = 2);
        INSERT INTO w${n} (ROWTIME, k, v) VALUES (1000, 'a', 1), (9000, 'a', 2);
        """
            + windowed.formatted(""));
    Await.until(() -> !records("T" + n).isEmpty(), "the first window is closed");
    List<String> before = records("T" + n);

    assertThat(change(windowed.formatted("WHERE v > 0"))).isEqualTo("rebuild");

    Await.until(
        () -> queries().stream().noneMatch(query -> query.has("rebuild")), "the rebuild has ended");
    assertThat(records("T" + n)).isEqualTo(before);
  }

  @Test
  void joinThatWaitsForAFailedQueryUsesTheRowsOfItsRebuild() throws Exception {
    String latest = "CREATE OR REPLACE TABLE t${n} AS SELECT k, MAX(v) AS v FROM %s${n} GROUP BY k";
    client.execute(
        """
        CREATE STREAM a${n} (k STRING KEY, v INT) WITH (KAFKA_TOPIC = 'A${n}', VALUE_FORMAT = 'AVRO', PARTITIONS = 1);
        CREATE STREAM b${n} (k STRING KEY, v BIGINT) WITH (KAFKA_TOPIC = 'A${n}', VALUE_FORMAT = 'AVRO');
        CREATE STREAM c${n} AS SELECT k, CAST(v / 1000000000 AS INT) AS v FROM b${n};
        CREATE STREAM o${n} (k STRING KEY, x INT) WITH (KAFKA_TOPIC = 'O${n}', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
        INSERT INTO a${n} VALUES ('a', 1);
        %s;
        CREATE STREAM j${n} AS SELECT o.k AS k, t.v AS v FROM o${n} o JOIN t${n} t ON o.k = t.k;
        INSERT INTO b${n} VALUES ('a', 9000000000)
        """
            .formatted(latest.formatted("a")));
    Await.until(
        () -> server.query("T" + n).path("state").asText().equals("ERROR"), "the table has failed");
    client.execute("INSERT INTO o${n} VALUES ('a', 0)");

    client.execute(latest.formatted("c"));

    Await.until(() -> !records("J" + n).isEmpty(), "the record is joined");
    assertThat(records("J" + n)).containsExactly("a={\"V\":9}");
  }

  @Test
  void queryThatBeganAtTheEndIsRebuiltFromThere() throws Exception {
    client.properties().put("auto.offset.reset", "latest");
    client.execute(ALL + "; INSERT INTO ${n} VALUES ('a', 16, 'paid'), ('b', 32, 'open')");
    awaitSink("{a={16}, b={32}}");

    client.execute(PAID);

    awaitSink("{a={16}}");
  }

  @Test
  void createAfterDropReplacesTheRowsButNotThoseOfAnUnknownTopic() throws Exception {
    createRevenue();
    client.execute("DROP TABLE t${n}; " + PAID.replace("OR REPLACE ", ""));
    awaitSink("{a={1}, c={8}}");

    server.produce("X" + n, "a", "{\"TOTAL\":7}");
    assertRejected(ALL.replace("t${n}", "x${n}"), "not known to be the result of a query");
    assertThat(records("X" + n)).hasSize(1);
  }

  @Test
  void topicIsNotDeletedUnderARunningSink() throws Exception {
    createRevenue();
    Map<String, Object> settings =
        Map.of("bootstrap.servers", server.bootstrap(), "group.id", "connect-" + n);
    try (var sink =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      sink.subscribe(List.of("T" + n));
      Await.until(
          () -> sink.poll(Duration.ofMillis(50)).isEmpty() && !sink.assignment().isEmpty(),
          "the sink has joined its group");

      assertRejected("DROP TABLE t${n} DELETE TOPIC", "The sink " + n + " reads");
    }
    client.execute("DROP TABLE t${n} DELETE TOPIC");
  }

  @Test
  void failingRebuildLeavesTheTableToItsQueryAndEndsWithARollback() throws Exception {
    createRevenue();
    client.execute(
        """
        CREATE STREAM a${n} (k STRING KEY, v INT) WITH (KAFKA_TOPIC = 'A${n}', VALUE_FORMAT = 'AVRO', PARTITIONS = 1);
        CREATE STREAM b${n} (k STRING KEY, v BIGINT) WITH (KAFKA_TOPIC = 'A${n}', VALUE_FORMAT = 'AVRO');
        INSERT INTO b${n} VALUES ('a', 9000000000)
        """);

    assertRejected(ALL.replace("FROM ${n}", "FROM a${n}"), "has failed, and is retried");
    client.execute("INSERT INTO ${n} VALUES ('a', 16, 'paid')");
    assertThat(rows(client, "SELECT * FROM t${n} WHERE k = 'a'")).containsExactly("[\"a\",17]");
    assertThat(queries()).hasSize(2);

    assertThat(client.apply(ALL, false).findPath("change").asText()).isEqualTo("replace");
    assertThat(queries()).hasSize(1);
    awaitSink("{a={17}, b={2}, c={12}}");
  }

  @ParameterizedTest
  @CsvSource({"INNER, a.v * 2, 2", "LEFT, LEN(a.status), 4"})
  void streamKeepsItsStateIfOnlyItsSelectListChanges(String type, String added, int expected)
      throws Exception {
    String join =
        "CREATE OR REPLACE STREAM s${n} AS SELECT a.k AS k, a.v + b.v AS x %s FROM ${n} a "
            + type
            + " JOIN r${n} b WITHIN %d HOUR ON a.k = b.k WHERE a.v = 1";
    client.execute(
        "CREATE STREAM r${n} AS SELECT * FROM ${n} WHERE v = 0; INSERT INTO r${n} VALUES ('a', 1,"
            + " '');"
            + join.formatted("", 1));
    assertThat(rows(client, "SELECT x FROM s${n} WHERE x > 0")).containsExactly("[2]");

    assertThat(client.apply(join.formatted("", 2), true).findPath("change").asText())
        .isEqualTo("rebuild");
    if (type.equals("INNER")) {
      assertThat(
              client.apply(join.formatted(", a.status AS y", 1), true).findPath("change").asText())
          .isEqualTo("rebuild");
    }
    assertThat(change(join.formatted(", " + added + " AS y", 1))).isEqualTo("replace");
    client.execute("INSERT INTO r${n} VALUES ('a', 16, '')");

    assertThat(rows(client, "SELECT x, y FROM s${n} WHERE x > 0"))
        .containsExactly("[2,null]", "[17," + expected + "]");
  }

  @Test
  void appliedInsertWithAnIdContinuesAtItsOffsets() throws Exception {
    client.execute("CREATE STREAM s${n} AS SELECT * FROM ${n} WHERE v = 0");
    String insert = "INSERT INTO s${n} WITH (QUERY_ID = 'i${n}') SELECT * FROM ${n} WHERE ";
    client.apply(insert + "v = 1", false);
    assertThat(rows(client, "SELECT v FROM s${n}")).containsExactly("[1]");

    client.apply(insert + "v > 0", false);
    client.execute("INSERT INTO ${n} VALUES ('a', 16, 'open')");

    assertThat(rows(client, "SELECT v FROM s${n}")).containsExactly("[1]", "[16]");
  }
}

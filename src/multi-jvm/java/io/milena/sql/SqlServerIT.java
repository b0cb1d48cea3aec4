package io.milena.sql;

import static io.milena.sql.SqlServerProcess.next;
import static io.milena.sql.SqlServerProcess.rows;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.milena.common.notation.DeadLetter;
import io.milena.node.Await;
import io.milena.sql.client.SqlClient;
import io.milena.sql.http.QueryPositions;
import io.milena.sql.http.SqlRelayApi;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the catalog, the kinds of queries, the REST API and the commands with the shared server.
 */
@Tag("sql")
@ExtendWith(ServerLogCheck.class)
class SqlServerIT {

  @TempDir Path directory;

  private SqlServerProcess server;
  private SqlClient client;

  /** Names contain {@code ${n}}, which is unique to each test, because the server is shared. */
  private final String n = "T" + Long.toString(System.nanoTime(), 36).toUpperCase(Locale.ROOT);

  @BeforeEach
  void connect() throws Exception {
    server = SqlServerProcess.shared();
    client = server.client();
    client.variables().put("n", n);
  }

  @AfterEach
  void terminateQueries() throws IOException {
    for (JsonNode query : queries()) {
      client.execute("TERMINATE " + query.path("id").asText());
    }
  }

  private List<JsonNode> queries() throws IOException {
    return client
        .execute("SHOW QUERIES")
        .at("/0/queries")
        .valueStream()
        .filter(query -> query.path("queryString").asText().contains(n))
        .toList();
  }

  private void createStream() throws IOException {
    client.execute(
        "CREATE STREAM ${n} (k STRING KEY, v INT) WITH (KAFKA_TOPIC = '${n}', VALUE_FORMAT ="
            + " 'JSON', PARTITIONS = 1)");
  }

  private void assertRejected(String statement, String reason) {
    assertThatThrownBy(() -> client.execute(statement))
        .isInstanceOf(SqlClient.RejectedException.class)
        .hasMessageContaining(reason);
  }

  private List<String> records(String topic) {
    return server.consume(topic).stream()
        .map(record -> record.key() + "=" + record.value())
        .toList();
  }

  @Test
  void queriesUndeclaredTopicAndKeepsInvalidRecordOnce() throws Exception {
    server.produce(n, "a", "{\"v\":1}", "b", "{\"v\":", "c", "{\"v\":3}");
    assertThatThrownBy(() -> rows(client, "SELECT COUNT(*) FROM ${n}"))
        .hasMessageContaining("Skipped 1 invalid record");
    client.properties().put("errors.tolerance", "all");

    assertThat(rows(client, "SELECT ROWKEY, v, ROWOFFSET, ROWHEADERS FROM ${n} ORDER BY v DESC"))
        .hasSize(3)
        .containsSubsequence("[\"c\",3,2,[]]", "[\"a\",1,0,[]]")
        .anyMatch(
            warning -> warning.startsWith("Skipped 1 invalid record. The first is offset 1 "));
    assertThat(rows(client, "SELECT COUNT(*) FROM ${n}")).contains("[2]");

    assertThat(server.consume(n + "-sql-dead-letters"))
        .singleElement()
        .satisfies(letter -> {
          assertThat(letter.value()).isEqualTo("{\"v\":");
          assertThat(DeadLetter.of(letter.headers().toArray()).orElseThrow().topic()).isEqualTo(n);
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {"AVRO", "PROTOBUF", "JSON_SR"})
  void writesAndReadsWithTheSchemaRegistry(String format) throws Exception {
    client.execute(
        """
        CREATE STREAM a${n} (price DECIMAL(4, 2), s STRUCT<t TIMESTAMP>) WITH (KAFKA_TOPIC = '${n}', VALUE_FORMAT = '%1$s', PARTITIONS = 1);
        INSERT INTO a${n} VALUES (1.50, STRUCT(t := '2026-01-31T12:00:00'));
        CREATE STREAM b${n} WITH (KAFKA_TOPIC = '${n}', VALUE_FORMAT = '%1$s')\
        """
            .formatted(format));
    server.produce(n, null, "\0\0\1\1\1 refers to a schema that does not exist");
    client.properties().put("errors.tolerance", "all");

    assertThat(rows(client, "SELECT * FROM ${n}"))
        .contains("[1.50,{\"T\":\"2026-01-31T12:00:00.000\"}]")
        .anyMatch(warning -> warning.contains("has no schema 65793"));
    assertThat(client.execute("DESCRIBE b${n}").findValuesAsText("sqlType"))
        .startsWith("DECIMAL(4, 2)");
  }

  @Test
  void readsOnlyCommittedRecords() throws Exception {
    createStream();
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", server.bootstrap(), "transactional.id", n),
            new StringSerializer(),
            new StringSerializer())) {
      producer.initTransactions();
      for (int v = 1; v <= 3; v++) {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(n, "{\"v\":" + v + "}")).get();
        if (v == 1) {
          producer.commitTransaction();
        } else if (v == 2) {
          producer.abortTransaction();
        }
      }

      assertThat(rows(client, "SELECT v FROM ${n}")).containsExactly("[1]");
    }
  }

  @Test
  void tableHasNoDeletedRowsInPullOneShotAndJoinQueries() throws Exception {
    server.produce(n, "a", "{\"v\":1}", "b", "{\"v\":2}", "a", "{\"v\":3}", "b", null);
    client.execute(
        """
        CREATE TABLE t${n} (k STRING PRIMARY KEY, v INT) WITH (KAFKA_TOPIC = '${n}', VALUE_FORMAT = 'JSON');
        CREATE STREAM s${n} (v INT) WITH (KAFKA_TOPIC = 's${n}', VALUE_FORMAT = 'JSON', PARTITIONS = 2)\
        """);

    assertThat(rows(client, "SELECT * FROM t${n}")).containsExactly("[\"a\",3]");
    assertThat(rows(client, "SELECT * FROM t${n} WHERE k = 'b'")).isEmpty();
    assertThat(rows(client, "SELECT SUM(v) FROM t${n}")).containsExactly("[3]");
    try (SqlClient.Result join =
        client.query("SELECT t.k FROM s${n} s LEFT JOIN t${n} t ON s.v = t.v EMIT CHANGES")) {
      for (int v = 10; v < 15; v++) {
        client.execute(
            "INSERT INTO t${n} VALUES ('k%1$d', %1$d); INSERT INTO s${n} VALUES (%1$d)"
                .formatted(v));
        assertThat(next(join, 1)).containsExactly("[\"k" + v + "\"]");
      }
      client.execute("INSERT INTO t${n} VALUES ('a', 4); INSERT INTO s${n} VALUES (3)");
      assertThat(next(join, 1)).containsExactly("[null]");
    }
  }

  @Test
  void pushQueryWithLatestBeginsWhenItIsAcceptedAndEndsAtItsLimit() throws Exception {
    createStream();
    client.execute("INSERT INTO ${n} VALUES ('old', 0)");
    client.properties().put("auto.offset.reset", "latest");

    try (SqlClient.Result result = client.query("SELECT * FROM ${n} EMIT CHANGES LIMIT 1")) {
      client.execute("INSERT INTO ${n} VALUES ('new', 1), ('beyond', 2)");

      assertThat(next(result, 2)).containsExactly("[\"new\",1]");
    }
  }

  @Test
  void updateWritesNoTombstoneUnlessTheRowLeavesTheResult() throws Exception {
    createStream();
    String query = "SELECT k, SUM(v) AS total FROM ${n} GROUP BY k HAVING SUM(v) < 10 EMIT CHANGES";
    client.execute(
        "CREATE TABLE t${n} AS "
            + query
            + "; INSERT INTO ${n} VALUES ('a', 1), ('a', 2), ('a', 20)");

    assertThat(rows(client, query + " LIMIT 3"))
        .containsExactly("[\"a\",1]", "[\"a\",3]", "-[\"a\",null]");
    assertThat(rows(client, "SELECT * FROM t${n}")).isEmpty();
    assertThat(records("T" + n)).containsExactly("a={\"TOTAL\":1}", "a={\"TOTAL\":3}", "a=null");
  }

  @Test
  void scriptSeesTheEffectOfItsInsertsThroughChainOfQueries() throws Exception {
    createStream();
    client.execute(
        """
        SET 'processing.guarantee' = 'exactly_once_v2';
        SET 'commit.interval.ms' = '600000';
        CREATE STREAM s${n} AS SELECT k, v * 2 AS v FROM ${n};
        CREATE TABLE t${n} AS SELECT k, SUM(v) FROM s${n} GROUP BY k;
        INSERT INTO ${n} VALUES ('a', 1), ('a', 2)\
        """);

    assertThat(rows(client, "SELECT * FROM t${n}")).containsExactly("[\"a\",6]");
    Await.until(
        () -> queries().stream().allMatch(query -> query.path("lag").asLong(-1) == 0),
        "the lag ignores transaction markers");
    assertThat(queries())
        .hasSize(2)
        .allMatch(query ->
            query.path("state").asText().equals("RUNNING")
                && query.path("checkpointAgeMs").isNumber());
  }

  @Test
  void joinWaitsForTheQueryThatComputesItsTableUnlessItIsPaused() throws Exception {
    createStream();
    client.execute(
        """
        CREATE STREAM e${n} (k STRING KEY, w INT) WITH (KAFKA_TOPIC = 'e${n}', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
        SET 'processing.guarantee' = 'exactly_once_v2';
        SET 'commit.interval.ms' = '600000';
        CREATE TABLE t${n} AS SELECT k, SUM(v) AS total FROM ${n} GROUP BY k;
        CREATE STREAM j${n} AS SELECT e.k, total FROM e${n} e LEFT JOIN t${n} t ON e.k = t.k;
        INSERT INTO ${n} VALUES ('a', 1), ('a', 2);
        INSERT INTO e${n} VALUES ('a', 0)\
        """);

    assertThat(rows(client, "SELECT total FROM j${n}")).containsExactly("[3]");

    // The server does not know about these writes, and no commit is due.
    try (SqlClient.Result joined =
        client.query("SELECT total FROM e${n} e LEFT JOIN t${n} t ON e.k = t.k EMIT CHANGES")) {
      assertThat(next(joined, 1)).containsExactly("[3]");
      server.produce(n, "a", "{\"v\":4}");
      server.produce("e" + n, "a", "{}");
      assertThat(next(joined, 1)).containsExactly("[7]");

      client.execute("PAUSE " + server.query("T" + n).path("id").asText());
      server.produce(n, "a", "{\"v\":8}");
      server.produce("e" + n, "a", "{}");
      assertThat(next(joined, 1)).containsExactly("[7]");
    }
  }

  @Test
  void queryStoresItsCheckpointedPositionsUntilItIsTerminated() throws Exception {
    client.execute(
        """
        CREATE STREAM ${n} (v INT) WITH (KAFKA_TOPIC = '${n}', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
        INSERT INTO ${n} VALUES (1);
        INSERT INTO ${n} VALUES (2);
        SET 'auto.offset.reset' = 'latest';
        CREATE STREAM s${n} AS SELECT * FROM ${n}\
        """);
    String positions = "{\"" + n + "\":[2]}";
    String topic = SqlRelayApi.topic("default");
    List<String> keys = new ArrayList<>();
    Await.until(
        () ->
            keys.addAll(
                server.consume(topic).stream()
                    .filter(record -> record.value() != null && record.value().contains(positions))
                    .map(record -> record.key())
                    .filter(key -> key.startsWith(QueryPositions.KEY))
                    .toList()),
        "the positions are stored");

    terminateQueries();
    assertThat(server.consume(topic))
        .anyMatch(record -> keys.contains(record.key()) && record.value() == null);
  }

  @Test
  void streamQueryKeepsItsRowsAsLongAsItsSource() throws Exception {
    client.execute(
        """
        CREATE STREAM ${n} (v INT) WITH (KAFKA_TOPIC = '${n}', VALUE_FORMAT = 'JSON', PARTITIONS = 1, RETENTION_MS = 9000000000);
        CREATE STREAM s${n} AS SELECT * FROM ${n}\
        """);

    var sink = new ConfigResource(ConfigResource.Type.TOPIC, "S" + n);
    try (Admin admin = server.admin()) {
      assertThat(
              admin
                  .describeConfigs(List.of(sink))
                  .all()
                  .get()
                  .get(sink)
                  .get("retention.ms")
                  .value())
          .isEqualTo("9000000000");
    }
  }

  @Test
  void pausedAndReplacedQueryContinuesAtItsOffsets() throws Exception {
    createStream();
    client.execute("CREATE STREAM s${n} AS SELECT * FROM ${n}; INSERT INTO ${n} VALUES ('a', 1)");
    assertThat(rows(client, "SELECT v FROM s${n}")).containsExactly("[1]");
    String id = queries().getFirst().path("id").asText();

    client.execute("PAUSE " + id + "; INSERT INTO ${n} VALUES ('b', 2), ('c', 3)");
    assertThat(queries().getFirst().path("state").asText()).isEqualTo("PAUSED");
    client.execute(
        "CREATE OR REPLACE STREAM s${n} AS SELECT * FROM ${n} WHERE v <> 2; RESUME " + id);

    Await.until(() -> records("S" + n).size() > 1, "the query has resumed");
    assertThat(records("S" + n)).containsExactly("a={\"V\":1}", "c={\"V\":3}");
  }

  @Test
  void tableRowWhoseUnwrappedValueIsNullBecomesDeadLetter() throws Exception {
    createStream();
    server.produce(n, "a", "{}", "b", "{\"v\":3}");
    client.execute(
        "CREATE TABLE t${n} WITH (WRAP_SINGLE_VALUE = false) AS SELECT k, MAX(v) FROM ${n} GROUP BY"
            + " k");

    Await.until(() -> records("T" + n).size() == 2, "the query has written both rows");
    assertThat(records("T" + n + "-sql-dead-letters")).singleElement().asString().contains("\"a\"");
  }

  @Test
  void findsRenamedFieldInOtherVersionsOfTheSchema() throws Exception {
    client.execute(
        """
        CREATE STREAM a${n} (v INT) WITH (KAFKA_TOPIC = '${n}', VALUE_FORMAT = 'PROTOBUF', PARTITIONS = 1);
        INSERT INTO a${n} VALUES (1);
        CREATE STREAM b${n} (renamed INT, added INT) WITH (KAFKA_TOPIC = '${n}', VALUE_FORMAT = 'PROTOBUF');
        INSERT INTO b${n} VALUES (2, 3)
        """);

    assertThat(rows(client, "SELECT * FROM a${n}")).containsExactly("[1]", "[2]");
    assertThat(rows(client, "SELECT * FROM b${n}")).containsExactly("[1,null]", "[2,3]");
  }

  @Test
  void replacementsCannotMisreadOrKeepOldRecords() throws Exception {
    createStream();
    server.produce(n, "a", "{\"v\":1}");
    client.execute(
        """
        CREATE STREAM s${n} AS SELECT k, v FROM ${n};
        CREATE TABLE t${n} AS SELECT k, SUM(v) FROM ${n} GROUP BY k
        """);
    Await.until(() -> !records("T" + n).isEmpty(), "the table has a row");
    client.execute("DROP TABLE t${n}");

    assertRejected("CREATE TABLE t${n} AS SELECT v, COUNT(*) FROM ${n} GROUP BY v", "its key");
    assertRejected(
        "CREATE OR REPLACE STREAM s${n} AS SELECT k, v FROM ${n} PARTITION BY v",
        "changes its key");
    assertRejected(
        "CREATE OR REPLACE STREAM ${n} (v INT) WITH (KAFKA_TOPIC = 'T${n}', VALUE_FORMAT = 'JSON')",
        "cannot change while it is read");
  }

  @Test
  void negativeZeroIsGroupedWithZeroAndSubqueryMustHaveOneRow() throws Exception {
    server.produce(n, "a", "{\"v\":-0.0}", "b", "{\"v\":0.0}");
    client.execute(
        "CREATE STREAM s${n} (v DOUBLE) WITH (KAFKA_TOPIC = '${n}', VALUE_FORMAT = 'JSON')");

    assertThat(rows(client, "SELECT COUNT(*) FROM s${n} GROUP BY v")).containsExactly("[2]");
    assertThatThrownBy(() -> rows(client, "SELECT (SELECT v FROM s${n}) FROM s${n}"))
        .hasMessageContaining("returns several rows");
  }

  @Test
  void dropProtectsWhatQueriesUse() throws Exception {
    createStream();
    client.execute("CREATE TABLE t${n} AS SELECT k, COUNT(*) FROM ${n} GROUP BY k");

    assertRejected("DROP STREAM ${n}", "is used by CTAS_T" + n);
    assertRejected(
        "CREATE STREAM x${n} WITH (KAFKA_TOPIC = '${n}') AS SELECT * FROM ${n}",
        "which it also reads");
    client.execute("DROP TABLE t${n} DELETE TOPIC; DROP STREAM ${n}");

    assertThat(queries()).isEmpty();
    assertThat(client.execute("SHOW TOPICS").findValuesAsText("name"))
        .contains(n)
        .doesNotContain("T" + n);
    assertThat(client.execute("SHOW STREAMS; SHOW TABLES").findValuesAsText("name"))
        .doesNotContain(n, "T" + n);
  }

  @Test
  void queryDoesNotResumeOnTopicThatWasCreatedAgain() throws Exception {
    createStream();
    String id =
        client
            .execute("CREATE STREAM s${n} AS SELECT * FROM ${n}")
            .at("/0/commandStatus/queryId")
            .asText();
    client.execute("PAUSE " + id);
    try (Admin admin = server.admin()) {
      admin.deleteTopics(List.of(n)).all().get();
      admin.createTopics(List.of(new NewTopic(n, 1, (short) 1))).all().get();
    }

    client.execute("RESUME " + id);

    assertThat(queries().getFirst().path("state").asText()).isEqualTo("ERROR");
    assertThat(queries().getFirst().at("/queryErrors/0/errorMessage").asText())
        .contains("was deleted and created again");
  }

  @Test
  void runningQueryStopsWhenItsTopicIsCreatedAgain() throws Exception {
    createStream();
    client.execute("CREATE STREAM s${n} AS SELECT * FROM ${n}; INSERT INTO ${n} VALUES ('a', 1)");
    Await.until(() -> records("S" + n).size() == 1, "the query is running");

    try (Admin admin = server.admin()) {
      admin.deleteTopics(List.of(n)).all().get();
      admin.createTopics(List.of(new NewTopic(n, 1, (short) 1))).all().get();
    }

    server.awaitFailure("S" + n, "was deleted and created again");
    assertThat(server.query("S" + n).path("state").asText()).isEqualTo("ERROR");
  }

  @Test
  void tableQueryStopsWhenItsOwnTopicIsCreatedAgain() throws Exception {
    createStream();
    client.execute("CREATE TABLE t${n} AS SELECT k, COUNT(*) FROM ${n} GROUP BY k");

    try (Admin admin = server.admin()) {
      admin.deleteTopics(List.of("T" + n)).all().get();
    }
    server.produce("T" + n, "a", "{}"); // Like the query's own producer, this creates the topic.

    server.awaitFailure("T" + n, "lacks the table's earlier rows");
  }

  @Test
  void showQueriesReportsTheRate() throws Exception {
    createStream();
    client.execute("CREATE STREAM s${n} AS SELECT * FROM ${n}");

    Await.await("the rate is positive")
        .pollInterval(Duration.ofMillis(250))
        .until(() -> {
          client.execute("INSERT INTO ${n} VALUES ('a', 1)");
          return server.query("S" + n).path("recordsPerSecond").asDouble() > 0;
        });
    Await.until(
        () -> server.query("S" + n).path("recordsPerSecond").asDouble() == 0, "the query is idle");
  }

  @Test
  void rejectsWhatItCannotDo() throws Exception {
    createStream();

    assertRejected(
        "CREATE STREAM x${n} (v INT) WITH (KAFKA_TOPIC = 'x${n}', VALUE_FORMAT = 'JSON')",
        "add PARTITIONS");
    assertRejected(
        "CREATE STREAM x${n} (v INT) WITH (KAFKA_TOPIC = '${n}', VALUE_FORMAT = 'JSON', PARTITIONS"
            + " = 2)",
        "exists with 1 partitions");
    assertRejected("SET 'table.dynamic-table-options.enabled' = 'true'", "cannot be set");
    assertRejected("SET 'parallelism.default' = '2'", "cannot be set");
    assertRejected("SET 'sql.dialect' = 'flink'", "cannot be set");
    assertRejected("RUN SCRIPT '/etc/passwd'", "does not read files");
    assertRejected("SELECT * FROM ${n}", "/query");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE TABLE x${n} (a STRING) WITH ('connector' = 'legacy-csv', 'path' = '/etc/passwd')",
        "ALTER TABLE ${n} SET ('properties.bootstrap.servers' = 'other:9092')",
        "SELECT CAST(V AS RAW('java.lang.Thread', '')) FROM ${n}",
        "SELECT OBJECT_OF('java.lang.Thread') FROM ${n}",
        "ADD JAR '/tmp/x.jar'",
        "CREATE FUNCTION f AS 'java.lang.Thread'",
        "EXECUTE PLAN '/etc/passwd'",
        "CREATE CATALOG c WITH ('type' = 'generic_in_memory')",
        "STOP JOB '1'",
        "SET 'pipeline.jars' = 'file:///tmp/x.jar'"
      })
  void flinksStatementsCannotReachFilesClassesOrHosts(String statement) throws Exception {
    createStream();

    assertThatThrownBy(
            () -> {
              if (statement.startsWith("SELECT")) {
                rows(client, statement);
              } else {
                client.execute(statement);
              }
            })
        .isInstanceOf(SqlClient.RejectedException.class)
        .hasMessageMatching("(?s)line 1:\\d+: .*|The property .* cannot be set.*")
        .hasMessageNotContaining("root:");
  }

  @Test
  void unreadableDefinitionAffectsNoOther() throws Exception {
    createStream();

    server.produce(
        "_milena-sql-default",
        "query/" + n,
        "{\"version\":0}",
        "source/X" + n,
        "{\"version\":99}",
        "type/" + n,
        "not JSON");

    assertThat(client.execute("SHOW QUERIES; SHOW STREAMS").findValuesAsText("name"))
        .contains(n)
        .doesNotContain("X" + n);
    assertRejected("DESCRIBE x${n}", "is corrupt");
    assertThat(client.execute("SHOW QUERIES").at("/0/queries"))
        .anyMatch(query ->
            query.path("id").asText().equals(n) && query.path("state").asText().equals("ERROR"));
    client.execute("TERMINATE ${n}");
    assertThat(client.execute("SHOW QUERIES").findValuesAsText("id")).doesNotContain(n);
  }

  @Test
  void applyValidatesEverythingFirstAndSkipsWhatExists() throws Exception {
    Files.writeString(
        directory.resolve("1.sql"),
        "CREATE STREAM ${n} (v INT) WITH (KAFKA_TOPIC = '${n}', VALUE_FORMAT = 'JSON', PARTITIONS ="
            + " 1);\n");
    Files.writeString(
        directory.resolve("2.sql"), "-- A comment\nCREATE STREAM s${n} AS SELECT w FROM ${n}");
    String apply = "sql apply " + directory + " --define n=" + n;

    assertThat(server.command(1, apply)).contains("2.sql: line 2:");
    Files.writeString(directory.resolve("2.sql"), "CREATE STREAM s${n} AS SELECT v FROM ${n}");
    assertThat(server.command(0, apply + " --dry-run"))
        .contains("Stream " + n + " would be created", "Stream S" + n + " with query");
    assertThat(client.execute("SHOW TOPICS; SHOW STREAMS").findValuesAsText("name"))
        .doesNotContain(n);

    server.command(0, apply);
    assertThat(server.command(0, apply).lines())
        .hasSize(2)
        .allMatch(line -> line.endsWith("already exists."));
    assertThat(queries()).hasSize(1);
  }

  @Test
  void applyRejectsEditedInsertButAcceptsAdditionalOne() throws Exception {
    createStream();
    client.execute("CREATE STREAM s${n} AS SELECT * FROM ${n} WHERE v = 0");
    String insert = "INSERT INTO s${n} SELECT * FROM ${n} WHERE v = ";
    String first = "DEFINE one = '1'; " + insert + "${one};";
    String id = client.apply(first, false).findPath("queryId").asText();

    for (boolean isDryRun : List.of(true, false)) {
      assertThatThrownBy(() -> client.apply(insert + "1 EMIT CHANGES", isDryRun))
          .hasMessageContaining("QUERY_ID = '" + id);
    }
    assertThat(queries()).hasSize(2);

    client.apply(insert + "2;" + first, true);
    client.apply(insert + "2;" + first, false);
    assertThat(queries()).hasSize(3);
  }

  @Test
  void applyChecksSchemasInDryRunWithoutRegisteringThem() throws Exception {
    createStream();
    String create = "CREATE STREAM s${n} WITH (VALUE_FORMAT = 'AVRO') AS SELECT k, %s v FROM ${n}";
    String asString = create.formatted("CAST(v AS STRING)");

    client.apply(asString, true);
    client.execute(create.formatted("v") + "; DROP STREAM s${n}");

    assertThatThrownBy(() -> client.apply(asString, true))
        .hasMessageContainingAll("incompatible", "DELETE /subjects/S" + n + "-value");
    client.apply(create.formatted("v + 1 AS w, v"), true);
  }

  @Test
  void streamQueryDoesNotRepeatEarlierRecordsInItsTopic() throws Exception {
    createStream();
    String create = "CREATE STREAM s${n} AS SELECT * FROM ${n}";
    client.execute(create);
    client.execute("INSERT INTO s${n} VALUES ('a', 1); DROP STREAM s${n}");

    assertRejected(create, "already has records");
    client.execute("SET 'auto.offset.reset' = 'latest'; " + create);
  }

  @Test
  void commandKeepsItsSessionAndReportsThePositionOfAnError() throws Exception {
    createStream();
    Path inner =
        Files.writeString(
            directory.resolve("inner.sql"), "INSERT INTO ${name} VALUES ('a\u001b', 1)");
    Path script =
        Files.writeString(
            directory.resolve("script.sql"),
            "DEFINE name = '%s';\nRUN SCRIPT '%s';\nPRINT ${name} FROM BEGINNING LIMIT 1;\n  SELECT nothing FROM ${name};\nSHOW TOPICS"
                .formatted(n, inner));

    assertThat(server.command(1, "sql --file " + script))
        .contains("{\"V\":1}", "line 4:10")
        .doesNotContain("\u001b", "PARTITIONS");
  }

  private HttpResponse<Stream<String>> post(String path, String token, String body)
      throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(server.directory().readEndpoint().url() + path))
            .header("Authorization", "Bearer " + token)
            .POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
            .build();
    return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofLines());
  }

  @Test
  void queryStreamSendsHeaderAndRowsUntilItIsClosed() throws Exception {
    createStream();
    client.execute("INSERT INTO ${n} VALUES ('a', 1)");
    String token = server.directory().readEndpoint().token();

    Iterator<String> lines =
        post("/query-stream", token, "{'sql':'SELECT * FROM " + n + " EMIT CHANGES;'}")
            .body()
            .iterator();

    JsonNode header = new JsonMapper().readTree(lines.next());
    assertThat(header.path("columnTypes")).hasToString("[\"STRING\",\"INTEGER\"]");
    assertThat(lines.next().strip()).isEqualTo("[\"a\",1]");
    assertThat(
            post("/close-query", token, "{'queryId':" + header.path("queryId") + "}").statusCode())
        .isEqualTo(200);
    lines.forEachRemaining(rest -> assertThat(rest).isBlank());
    assertThat(
            new JsonMapper()
                .readTree(
                    post("/query", token, "{'ksql':'PRINT " + n + " FROM BEGINNING LIMIT 1;'}")
                        .body()
                        .collect(joining())))
        .hasSize(3);
    assertThat(client.info().path("ksqlServiceId").asText()).isEqualTo("default");
  }

  @Test
  void queryStreamFailsInsteadOfSkippingARecordWithoutAWarning() throws Exception {
    createStream();
    server.produce(n, "a", "{\"v\":1.5}");

    assertThat(
            post(
                    "/query-stream",
                    server.directory().readEndpoint().token(),
                    "{'sql':'SELECT * FROM " + n + " EMIT CHANGES;'}")
                .body()
                .toList())
        .last()
        .asString()
        .contains("statement_error", "Skipped 1 invalid record");
  }

  @Test
  void abandonedQueriesDoNotExhaustTheServer() throws Exception {
    createStream();

    for (int started = 0; started < 30; started++) {
      Await.await("the server accepts another query")
          .ignoreException(SqlClient.RejectedException.class)
          .until(() -> {
            client.query("PRINT ${n}").close();
            return true;
          });
    }
  }

  @Test
  void noPortIsUsableWithoutCredentials() throws Exception {
    server.expectErrors("BlobServerConnection");
    assertThat(post("/ksql", "wrong", "{'ksql':'SHOW TOPICS;'}").statusCode()).isEqualTo(401);
    assertThat(
            PosixFilePermissions.toString(Files.getPosixFilePermissions(server.directory().path())))
        .isEqualTo("rwx------");
    List<Integer> ports = new ArrayList<>(listeningPorts(server.process().orElseThrow().pid()));

    assertThat(
            ports.remove((Integer) URI.create(server.directory().readEndpoint().url()).getPort()))
        .isTrue();
    assertThat(ports).as("Flink's REST and blob ports").hasSize(2);
    KeyStore trusted =
        KeyStore.getInstance(
            server.directory().path().resolve("flink.jks").toFile(), (char[]) null);
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(trusted);
    SSLContext withoutCertificate = SSLContext.getInstance("TLS");
    withoutCertificate.init(null, trust.getTrustManagers(), null);
    for (int port : ports) {
      try (SSLSocket socket =
          (SSLSocket) withoutCertificate.getSocketFactory().createSocket("127.0.0.1", port)) {
        socket.startHandshake();
        assertThatThrownBy(() -> socket.getInputStream().read())
            .hasMessageMatching(".*(certificate_required|bad_certificate).*");
      }
    }
  }

  /** Returns the TCP ports on which a process listens, and asserts that they are on 127.0.0.1. */
  private static List<Integer> listeningPorts(long pid) throws IOException {
    Set<String> sockets = new HashSet<>();
    for (File descriptor : new File("/proc/" + pid + "/fd").listFiles()) {
      try {
        sockets.add(Files.readSymbolicLink(descriptor.toPath()).toString());
      } catch (NoSuchFileException _) {
        // The file was closed in the meantime.
      }
    }
    List<Integer> ports = new ArrayList<>();
    for (Path table :
        Stream.of("tcp", "tcp6")
            .map(name -> Path.of("/proc/net", name))
            .filter(Files::exists)
            .toList()) {
      for (String line : Files.readAllLines(table)) {
        String[] fields = line.strip().split("\\s+");
        if (fields[3].equals("0A") && sockets.contains("socket:[" + fields[9] + "]")) {
          assertThat(fields[1]).contains("0100007F:");
          ports.add(Integer.parseInt(fields[1].split(":")[1], 16));
        }
      }
    }
    return ports;
  }
}

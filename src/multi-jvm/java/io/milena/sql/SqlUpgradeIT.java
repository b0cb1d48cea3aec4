package io.milena.sql;

import static io.milena.sql.SqlServerProcess.rows;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.NodeProcesses;
import io.milena.faults.PreviousRelease;
import io.milena.node.Await;
import io.milena.sql.client.SqlClient;
import io.milena.testing.process.NodeProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Resumes the persistent queries of the previous release from their catalog and checkpoints. */
@Tag("sql")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@ExtendWith(ServerLogCheck.class)
class SqlUpgradeIT {
  private static final String QUERIES =
      """
      CREATE STREAM s (k STRING KEY, v INT, ts TIMESTAMP, st STRUCT<t TIME>) WITH (KAFKA_TOPIC = 's', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
      CREATE TABLE t (k STRING PRIMARY KEY, v INT, ts TIMESTAMP, st STRUCT<t TIME>) WITH (KAFKA_TOPIC = 's', VALUE_FORMAT = 'JSON');
      CREATE STREAM avro WITH (VALUE_FORMAT = 'AVRO') AS SELECT *, 1.50 AS d FROM s;
      CREATE STREAM proto WITH (VALUE_FORMAT = 'PROTOBUF') AS SELECT *, 1.50 AS d FROM s;
      CREATE STREAM json_sr WITH (VALUE_FORMAT = 'JSON_SR') AS SELECT *, 1.50 AS d, 0.5e0 AS r FROM s;
      CREATE TABLE of_table AS SELECT st, SUM(v) AS total, MAX(ts) AS last FROM t GROUP BY st;
      CREATE TABLE windowed AS SELECT k, SUM(v) AS total, COLLECT_LIST(st) AS times FROM s WINDOW TUMBLING (SIZE 900 DAYS) GROUP BY k;
      CREATE TABLE closed AS SELECT k, COUNT(*) AS n FROM s WINDOW TUMBLING (SIZE 1 DAY) GROUP BY k EMIT FINAL;
      CREATE STREAM joined AS SELECT a.k, b.ts AS ts FROM s a JOIN s b WITHIN 1 DAY ON a.k = b.k;
      SET 'processing.guarantee' = 'exactly_once_v2';
      CREATE TABLE once AS SELECT k, SUM(v) AS total, LATEST_BY_OFFSET(ts) AS last FROM s GROUP BY k;
      INSERT INTO s VALUES ('a', 1, '2026-01-01', STRUCT(t := '10:00:00')), ('b', 2, '2026-01-02', STRUCT(t := '10:00:00'))\
      """;

  @Test
  void queriesOfThePreviousReleaseContinueWithTheirState(@TempDir Path directory) throws Exception {
    Path previous = PreviousRelease.checkout();
    try (NodeProcess node =
            NodeProcesses.start(directory.resolve("node"), SqlServerProcess.NO_RETENTION);
        SqlServerProcess server =
            new SqlServerProcess(directory.resolve("sql"), node.bootstrap())) {
      server.startRelease(previous);
      server.client().execute(QUERIES);
      for (String sink :
          List.of("avro", "proto", "json_sr", "of_table", "windowed", "joined", "once")) {
        Await.until(
            () -> rows(server.client(), "SELECT * FROM " + sink).getFirst().startsWith("["),
            sink + " has rows");
      }
      server.command(0, "sql stop");
      server.start();
      server
          .client()
          .execute(
              "INSERT INTO s VALUES ('a', 10, '2026-01-03T00:00:00.123', STRUCT(t := '10:00:00'))");

      awaitRows(server, "SELECT total, last FROM of_table", "[12,\"2026-01-03T00:00:00.123\"]");
      awaitRows(server, "SELECT total, ARRAY_LENGTH(times) FROM windowed WHERE k = 'a'", "[11,2]");
      awaitRows(
          server, "SELECT total, last FROM once WHERE k = 'a'", "[11,\"2026-01-03T00:00:00.123\"]");
      awaitRows(server, "SELECT COUNT(*) FROM joined", "[5]");
      for (String sink : List.of("avro", "proto", "json_sr")) {
        awaitRows(
            server,
            "SELECT COUNT(*), SUM(d), MAX(ts), MIN(st->t) FROM " + sink,
            "[3,4.50,\"2026-01-03T00:00:00.123\",\"10:00\"]");
      }
      JsonNode queries = server.client().execute("SHOW QUERIES");
      assertThat(queries.findValuesAsText("errorMessage")).isEmpty();
      assertThat(queries.findValuesAsText("state")).hasSize(8).containsOnly("RUNNING");
      assertThat(server.query("AVRO").path("processingGuarantee").asText())
          .isEqualTo("at_least_once");
      assertThat(server.command(1, "check"))
          .contains("Query CSAS_AVRO_1 has the rules of an earlier release");

      repeatedStatementsGetTheCurrentRules(server);
    }
  }

  private static void repeatedStatementsGetTheCurrentRules(SqlServerProcess server)
      throws Exception {
    for (String statement : QUERIES.split(";\n", -1)) {
      if (statement.matches("CREATE \\w+ (avro|of_table|windowed) .*")) {
        server.client().execute(statement.replace("CREATE", "CREATE OR REPLACE"));
      }
    }
    server
        .client()
        .execute(
            "INSERT INTO s VALUES ('a', 100, '2026-01-04T00:00:00.123', STRUCT(t :="
                + " '10:00:00'))");

    awaitRows(server, "SELECT total, last FROM of_table", "[102,\"2026-01-04T00:00:00.123\"]");
    awaitRows(server, "SELECT total FROM windowed WHERE k = 'a'", "[111]");
    awaitRows(server, "SELECT COUNT(*), SUM(v) FROM avro", "[4,113]");
    for (String sink : List.of("AVRO", "OF_TABLE", "WINDOWED")) {
      assertThat(server.query(sink).path("processingGuarantee").asText())
          .isEqualTo("exactly_once_v2");
    }
  }

  private static void awaitRows(SqlServerProcess server, String query, String expected) {
    Await.await(query)
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(500))
        .ignoreException(SqlClient.RejectedException.class)
        .untilAsserted(() -> assertThat(rows(server.client(), query)).containsExactly(expected));
  }
}

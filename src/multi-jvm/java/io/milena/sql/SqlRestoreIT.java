package io.milena.sql;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.NodeProcesses;
import io.milena.node.Await;
import io.milena.testing.process.NodeProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Restores a cluster from its bucket, while the original and its SQL server keep running. */
@Tag("sql")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@ExtendWith(ServerLogCheck.class)
class SqlRestoreIT {

  private static final String QUERIES =
      """
      CREATE STREAM orders (k STRING KEY, id INT)
        WITH (KAFKA_TOPIC = 'orders', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
      CREATE TABLE totals AS SELECT k, SUM(id) AS total FROM orders GROUP BY k;
      CREATE TABLE doubled AS SELECT k, 2 * total AS total FROM totals;
      CREATE STREAM copied AS SELECT k, id, UUID() AS tag FROM orders;
      CREATE STREAM merged AS SELECT k, id FROM orders;
      INSERT INTO merged SELECT k, id FROM orders WHERE id = 3;
      """;

  @TempDir Path directory;

  private static void order(SqlServerProcess server, int... ids) throws Exception {
    for (int id : ids) {
      server.produce("orders", "k", "{\"id\":" + id + "}");
    }
  }

  private static List<Integer> numbers(SqlServerProcess server, String topic) {
    return server.consume(topic).stream()
        .map(record -> Integer.valueOf(record.value().replaceFirst("\\D*(\\d+).*", "$1")))
        .toList();
  }

  private static void awaitResults(SqlServerProcess server, Integer... ids) {
    int total = Stream.of(ids).mapToInt(id -> id).sum();
    Await.await("the results of " + List.of(ids))
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() -> {
          assertThat(numbers(server, "COPIED")).containsExactly(ids);
          assertThat(numbers(server, "TOTALS")).endsWith(total);
          assertThat(numbers(server, "DOUBLED")).endsWith(2 * total);
        });
  }

  private static long backups(SqlServerProcess server) {
    return server.consume("_milena-sql-default").stream()
        .map(ConsumerRecord::key)
        .filter(key -> key.startsWith("backup/"))
        .count();
  }

  @Test
  void queriesContinueWithExactResults() throws Exception {
    String bucket = "file:" + directory.resolve("bucket");
    String[] options = {"-o", "checkpoints.url=file:" + directory.resolve("bucket/sql")};
    try (NodeProcess node =
            NodeProcesses.start(
                directory.resolve("node"),
                "milena.tier=" + bucket,
                "transaction.state.log.num.partitions=1",
                "offsets.topic.num.partitions=1");
        SqlServerProcess original =
            new SqlServerProcess(directory.resolve("first"), node.bootstrap())) {
      original.start(options);
      Path obstacle;
      try (Admin admin = original.admin()) {
        String clusterId = admin.describeCluster().clusterId().get();
        obstacle =
            Files.createFile(directory.resolve("bucket/sql/service-default", clusterId, "backups"));
      }
      order(original, 1, 2);
      original.client().execute(QUERIES);
      awaitResults(original, 1, 2);
      original.awaitFailure("TOTALS", "Cannot back up the query");
      Files.delete(obstacle);
      Await.await("each query has a backup")
          .atMost(Duration.ofMinutes(2))
          .pollInterval(Duration.ofSeconds(1))
          .until(() -> backups(original) == 5);

      // The restore point has rows after the backups, and input without rows, but lacks history.
      order(original, 3);
      awaitResults(original, 1, 2, 3);
      original.client().execute("PAUSE ALL");
      order(original, 4);
      try (Admin admin = original.admin()) {
        admin
            .deleteRecords(Map.of(new TopicPartition("orders", 0), RecordsToDelete.beforeOffset(1)))
            .all()
            .get();
      }
      original.command(0, "tier --back-up");
      original.client().execute("RESUME ALL; DROP TABLE doubled; DROP STREAM copied");
      order(original, 100);

      try (NodeProcess restored =
              NodeProcesses.start(
                  directory.resolve("restored"),
                  "milena.tier=file:" + directory.resolve("other"),
                  "milena.tier.restore.from=" + bucket,
                  "transaction.state.log.num.partitions=1");
          SqlServerProcess server =
              new SqlServerProcess(directory.resolve("second"), restored.bootstrap())) {
        order(server, 5);
        server.start(options);
        server.client().execute("RESUME ALL");
        server.kill(); // The recovery has only begun.
        server.start(options);
        awaitResults(server, 1, 2, 3, 4, 5);
        Await.until(() -> !server.query("COPIED").has("rebuild"), "the stream is recovered");
        order(server, 6);
        awaitResults(server, 1, 2, 3, 4, 5, 6);

        // Two queries have written the same row, so neither can recognize its own.
        server.awaitFailure("MERGED", "SET 'errors.tolerance' = 'all'; RESUME");
        assertThat(numbers(server, "MERGED")).containsExactlyInAnyOrder(1, 2, 3, 3);
        server.client().execute("SET 'errors.tolerance' = 'all'; RESUME ALL");
        Await.until(() -> numbers(server, "MERGED").contains(6), "the user has accepted that");
        assertThat(numbers(server, "MERGED")).containsExactlyInAnyOrder(1, 2, 3, 3, 4, 5, 6);
      }
      order(original, 200);
      Await.until(() -> numbers(original, "TOTALS").contains(310), "the original is undisturbed");
      assertThat(original.query("TOTALS").path("queryErrors")).isEmpty();
    }
  }
}

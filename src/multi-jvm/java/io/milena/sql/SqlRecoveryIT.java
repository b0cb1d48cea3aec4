package io.milena.sql;

import static io.milena.sql.SqlServerProcess.rows;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.NodeProcess;
import io.milena.node.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kills the server and the node under persistent queries, and checks every row of the output. */
@Tag("sql")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class SqlRecoveryIT {

  private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(3);

  @TempDir static Path directory;

  private static NodeProcess node;
  private static SqlServerProcess server;

  @BeforeAll
  static void start() throws Exception {
    node = NodeProcess.start(directory.resolve("node"));
    server = new SqlServerProcess(directory.resolve("sql"), node.bootstrap());
    server.start();
  }

  @AfterAll
  static void stop() throws Exception {
    server.close();
    node.close();
  }

  @AfterEach
  void terminateQueries() throws IOException {
    server.client().execute("TERMINATE ALL");
    assertThat(server.directory().checkpoints()).isEmptyDirectory();
  }

  private static List<Integer> numbers(String topic) {
    return server.consume(topic).stream()
        .map(record -> Integer.valueOf(record.value().replaceAll("\\D", "")))
        .toList();
  }

  private static void awaitNumber(int number, String... topics) {
    for (String topic : topics) {
      Await.await(topic + " has " + number)
          .atMost(RECOVERY_TIMEOUT)
          .pollInterval(Duration.ofMillis(250))
          .until(() -> numbers(topic).stream().anyMatch(each -> each >= number));
    }
  }

  @Test
  void nothingIsLostAndExactlyOnceRepeatsNothingAfterKills() throws Exception {
    server
        .client()
        .execute(
            """
            CREATE STREAM numbers (k STRING KEY, v INT) WITH (KAFKA_TOPIC = 'numbers', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
            SET 'commit.interval.ms' = '300';
            CREATE STREAM at_least AS SELECT * FROM numbers;
            SET 'processing.guarantee' = 'exactly_once_v2';
            CREATE STREAM copied AS SELECT * FROM numbers;
            CREATE TABLE counted AS SELECT k, COUNT(*) AS n FROM numbers GROUP BY k\
            """);
    String[] outputs = {"AT_LEAST", "COPIED", "COUNTED"};
    AtomicInteger sent = new AtomicInteger();

    try (KafkaProducer<String, String> producer = server.producer();
        ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor()) {
      load.scheduleWithFixedDelay(
          () ->
              producer.send(
                  new ProducerRecord<>("numbers", "k", "{\"v\":" + sent.incrementAndGet() + "}")),
          0,
          20,
          TimeUnit.MILLISECONDS);
      for (int kills = 0; kills < 2; kills++) {
        awaitNumber(sent.get() + 50, outputs);
        server.kill();
        server.start();
      }
      awaitNumber(sent.get() + 50, outputs);
      node.kill();
      node.start();
      awaitNumber(sent.get() + 50, outputs);
    }

    awaitNumber(numbers("numbers").getLast(), "AT_LEAST", "COPIED");
    List<Integer> input = numbers("numbers");
    awaitNumber(input.size(), "COUNTED");
    assertThat(numbers("AT_LEAST").stream().distinct()).isEqualTo(input);
    assertThat(numbers("COPIED")).isEqualTo(input);
    assertThat(numbers("COUNTED"))
        .isEqualTo(IntStream.rangeClosed(1, input.size()).boxed().toList());
  }

  /**
   * The transaction expires before the savepoint that should commit it. On disk and in the cluster,
   * this is the state after a crash between a checkpoint and its commit, followed by a long outage.
   */
  @Test
  void expiredTransactionIsRepeatedFromThePreviousCheckpoint() throws Exception {
    server
        .client()
        .execute(
            """
            CREATE STREAM events (k STRING KEY, v INT) WITH (KAFKA_TOPIC = 'events', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
            CREATE STREAM plain AS SELECT * FROM events;
            SET 'processing.guarantee' = 'exactly_once_v2';
            SET 'commit.interval.ms' = '99999999';
            SET 'transaction.timeout.ms' = '10000';
            CREATE TABLE summed AS SELECT k, SUM(v) AS total FROM events GROUP BY k;
            INSERT INTO events VALUES ('k', 1)\
            """);
    awaitSum(1);
    server.produce("events", "k", "{\"v\":2}");
    awaitNumber(2, "PLAIN");
    try (Admin admin = server.admin()) {
      Await.until(
          () ->
              admin.listTransactions().all().get().stream()
                  .anyMatch(each ->
                      each.state() == TransactionState.COMPLETE_ABORT
                          && each.transactionalId().contains(uuid("SUMMED"))),
          "the transaction has expired");
    }
    server.command(0, "sql stop");

    server.start();

    awaitSum(3);
    assertThat(numbers("SUMMED")).containsExactly(1, 3);
    assertThat(server.client().execute("SHOW QUERIES").findValuesAsText("errorMessage"))
        .singleElement()
        .asString()
        .contains("transaction expired");
    assertThat(numbers("PLAIN")).as("a clean stop repeats nothing").containsExactly(1, 2);
  }

  private static String uuid(String sink) {
    return server.consume("_milena-sql-default").stream()
        .filter(record -> record.key().startsWith("query/CTAS_" + sink))
        .map(record -> record.value().replaceFirst(".*\"uuid\":\"([^\"]+).*", "$1"))
        .findFirst()
        .orElseThrow();
  }

  /** A pull query triggers a checkpoint of a query that has just started. */
  private static void awaitSum(int sum) {
    Await.await("the sum is " + sum)
        .atMost(RECOVERY_TIMEOUT)
        .pollInterval(Duration.ofMillis(250))
        .until(() -> rows(server.client(), "SELECT total FROM summed").contains("[" + sum + "]"));
  }
}

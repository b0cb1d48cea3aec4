package io.milena.sql;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.sql.client.SqlClient;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that persistent queries lose no rows to idle partitions or to unwritable neighbors. */
@Tag("sql")
@ExtendWith(ServerLogCheck.class)
class SqlDeliveryIT {

  private final String n = "D" + System.nanoTime();

  private SqlServerProcess server;
  private SqlClient client;

  @BeforeEach
  void connect() throws Exception {
    server = SqlServerProcess.shared();
    client = server.client();
    client.variables().put("n", n);
    client.properties().put("commit.interval.ms", "500");
  }

  @AfterEach
  void terminateQuery() throws IOException {
    client.execute("TERMINATE " + server.query(n).path("id").asText());
  }

  private void createStream(String suffix, int partitions) throws IOException {
    client.execute(
        "CREATE STREAM %s (k STRING KEY, v STRING) WITH (KAFKA_TOPIC = '%<s', VALUE_FORMAT = 'JSON', PARTITIONS = %d)"
            .formatted(n + suffix, partitions));
  }

  private void createTopic(String name, Map<String, String> config) throws Exception {
    try (Admin admin = server.admin()) {
      admin.createTopics(List.of(new NewTopic(name, 1, (short) 1).configs(config))).all().get();
    }
  }

  private void inTransaction(Consumer<KafkaProducer<String, String>> writes) {
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(
            Map.of(
                "bootstrap.servers",
                server.bootstrap(),
                "transactional.id",
                n,
                "max.request.size",
                8_000_000),
            new StringSerializer(),
            new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      writes.accept(producer);
      producer.commitTransaction();
    }
  }

  private ProducerRecord<String, String> at(String suffix, int partition, int seconds) {
    return new ProducerRecord<>(n + suffix, partition, seconds * 1000L, "k", "{\"v\":\"x\"}");
  }

  private List<ConsumerRecord<String, String>> awaitRecords(int count) {
    return Await.await(count + " records")
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(250))
        .until(() -> server.consume(n), records -> records.size() >= count);
  }

  private void awaitCounter(String name, int expected) {
    Await.await(name)
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(250))
        .untilAsserted(() -> assertThat(server.query(n).path(name).asInt()).isEqualTo(expected));
  }

  @Test
  void finalWindowsAreCompleteAfterIdlePartitionsReturn() throws Exception {
    createStream("A", 3);
    client.execute(
        """
        CREATE TABLE ${n} WITH (PARTITIONS = 1) AS
        SELECT k, COUNT(*) c FROM ${n}A WINDOW TUMBLING (SIZE 10 SECONDS, GRACE PERIOD 0 SECONDS) GROUP BY k EMIT FINAL\
        """);
    inTransaction(producer -> List.of(at("A", 0, 0), at("A", 0, 10)).forEach(producer::send));
    // The first window closes only when the other partitions are idle.
    awaitRecords(1);

    inTransaction(producer -> {
      for (int seconds = 11; seconds <= 60; seconds++) {
        producer.send(at("A", seconds % 2, seconds));
      }
    });

    assertThat(awaitRecords(6).subList(1, 6))
        .extracting(ConsumerRecord::value)
        .containsOnly("{\"C\":10}");
    awaitCounter("lateRecords", 0);
    inTransaction(producer -> producer.send(at("A", 2, 5)));
    awaitCounter("lateRecords", 1);
  }

  @Test
  void windowThatEmitsChangesCountsLateRecords() throws Exception {
    createStream("A", 2);
    client.execute(
        """
        CREATE TABLE ${n} WITH (PARTITIONS = 1) AS SELECT k, COUNT(*) c FROM ${n}A
        WINDOW TUMBLING (SIZE 10 SECONDS, GRACE PERIOD 5 SECONDS) GROUP BY k\
        """);

    inTransaction(producer ->
        List.of(at("A", 0, 30), at("A", 0, 1), at("A", 0, 25), at("A", 1, 1))
            .forEach(producer::send));

    assertThat(awaitRecords(3)).hasSize(3);
    awaitCounter("lateRecords", 1);
  }

  @Test
  void joinFindsAllMatchesAfterIdleSourcesReturn() throws Exception {
    createStream("A", 1);
    createStream("B", 1);
    client.execute(
        """
        CREATE STREAM ${n} AS SELECT a.k, b.v AS v FROM ${n}A a
        LEFT JOIN ${n}B b WITHIN 1 SECOND GRACE PERIOD 1 SECOND ON a.k = b.k\
        """);
    inTransaction(producer -> List.of(at("A", 0, 0), at("A", 0, 10)).forEach(producer::send));
    // The first record is emitted without a match only when the other source is idle.
    awaitRecords(1);

    inTransaction(producer -> {
      producer.send(at("B", 0, 10));
      for (int seconds = 20; seconds <= 2000; seconds += 10) {
        producer.send(at("A", 0, seconds));
        producer.send(at("B", 0, seconds));
      }
    });

    assertThat(awaitRecords(201).subList(1, 201))
        .extracting(ConsumerRecord::value)
        .containsOnly("{\"V\":\"x\"}");
    awaitCounter("lateRecords", 0);
  }

  @Test
  void toleratedErrorsAreCountedAndTheGroupNullIsKept() throws Exception {
    createStream("A", 1);
    client.properties().put("errors.tolerance", "all");
    client.execute("CREATE TABLE ${n} AS SELECT k, SUM(CAST(v AS INT)) s FROM ${n}A GROUP BY k");

    client.execute("INSERT INTO ${n}A VALUES ('a', 'n/a'), (NULL, '1'), ('a', '2')");

    assertThat(awaitRecords(3))
        .extracting(ConsumerRecord::value)
        .containsExactly("{\"S\":0}", "{\"S\":1}", "{\"S\":2}");
    awaitCounter("expressionErrors", 1);
    awaitCounter("skippedRecords", 0);
    assertThat(SqlServerProcess.rows(client, "SELECT v FROM ${n}A WHERE CAST(v AS INT) IS NULL"))
        .containsExactly(
            "[\"n/a\"]", "Errors made 1 value NULL. The first error is: 'n/a' is not a number.");
    assertThat(SqlServerProcess.rows(client, "SELECT CAST(k AS INT) FROM ${n} WHERE s = 2"))
        .containsExactly(
            "[null]", "Errors made 1 value NULL. The first error is: 'a' is not a number.");
  }

  @ParameterizedTest
  @ValueSource(strings = {"at_least_once", "exactly_once_v2"})
  void rowsThatTheTopicRejectsBecomeDeadLetters(String guarantee) throws Exception {
    createTopic(n + "A", Map.of("max.message.bytes", "8000000"));
    createTopic(n, Map.of("cleanup.policy", "compact"));
    createStream("A", 1);
    client.properties().put("processing.guarantee", guarantee);
    client.execute("CREATE STREAM ${n} AS SELECT * FROM ${n}A");

    inTransaction(producer -> {
      producer.send(new ProducerRecord<>(n + "A", "first", "{}"));
      producer.send(new ProducerRecord<>(n + "A", null, "{}"));
      for (int size : List.of(2_000_000, 5_000_000)) {
        producer.send(new ProducerRecord<>(n + "A", "big", "{\"v\":\"" + "x".repeat(size) + "\"}"));
      }
      producer.send(new ProducerRecord<>(n + "A", "last", "{}"));
    });

    assertThat(awaitRecords(2)).extracting(ConsumerRecord::key).containsExactly("first", "last");
    awaitCounter("skippedRecords", 3);
    assertThat(server.query(n).path("queryErrors")).isEmpty();
    List<ConsumerRecord<String, String>> letters = server.consume(n + "-sql-dead-letters");
    assertThat(letters)
        .extracting(letter -> letter.headers().lastHeader("__streams.errors.truncated") != null)
        .containsExactly(false, false, true);
    assertThat(letters.get(1).value()).hasSizeGreaterThan(2_000_000);
  }
}

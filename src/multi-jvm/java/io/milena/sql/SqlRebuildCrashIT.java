package io.milena.sql;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.NodeProcesses;
import io.milena.node.Await;
import io.milena.sql.client.SqlClient;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Kills the server in the phases of a rebuild under load. The table is larger than the heap. */
@Tag("sql")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@ExtendWith(ServerLogCheck.class)
class SqlRebuildCrashIT {

  private static final int KEYS = 20_000;
  private static final int PARTITIONS = 3;
  private static final String QUERY =
      "CREATE OR REPLACE TABLE t AS SELECT k, SUM(v) AS total %s FROM s WHERE v > %d GROUP BY k";

  /** Three quarters of the keys remain, with 300 MB in this column. */
  private static final String PADDING = ", RPAD(k, 20000, ' ') AS padding";

  private final Random random = new Random(1);
  private final Map<String, Long> expected = new HashMap<>();
  private final Map<String, Long> sink = new HashMap<>();
  private KafkaProducer<String, String> producer;

  private void produce(int key) {
    int amount = key % 4 == 0 ? 1 : 1 + random.nextInt(100);
    var _ = producer.send(new ProducerRecord<>("s", "k" + key, "{\"v\":" + amount + "}"));
    if (amount > 1) {
      expected.merge("k" + key, (long) amount, Long::sum);
    }
  }

  @Test
  void sinkEndsWithTheNewResult(@TempDir Path directory) throws Exception {
    try (NodeProcess node = NodeProcesses.start(directory.resolve("node"));
        SqlServerProcess server =
            new SqlServerProcess(directory.resolve("sql"), node.bootstrap(), "-Xmx256m");
        KafkaProducer<String, String> opened = server.producer();
        Admin admin = server.admin();
        KafkaConsumer<String, String> reader = reader(node)) {
      producer = opened;
      server.start();
      SqlClient client = server.client();
      client.execute(
          "CREATE STREAM s (k STRING KEY, v INT) WITH (KAFKA_TOPIC = 's', VALUE_FORMAT = 'JSON',"
              + " PARTITIONS = %d); ".formatted(PARTITIONS)
              + QUERY.formatted("", 0));
      IntStream.range(0, KEYS).forEach(this::produce);
      Await.until(() -> read(reader).size() == KEYS, "the sink has the old result");

      Thread.ofVirtual().start(() -> replace(client));
      awaitUnderLoad(() -> isListed(server));
      server.kill();
      for (String phase : List.of("FINISHING", "STOPPING", "COPYING")) {
        server.start();
        awaitUnderLoad(() -> log(server).contains("is now " + phase));
        if (phase.equals("COPYING")) {
          long before = uncommittedEnd(admin);
          awaitUnderLoad(() -> uncommittedEnd(admin) > before + 1);
        }
        server.kill();
      }
      server.start();
      awaitUnderLoad(() -> log(server).contains("is now DONE"));

      IntStream.range(0, 100).forEach(this::produce);
      Await.await("the sink has the new result")
          .atMost(Duration.ofMinutes(2))
          .until(() -> read(reader).equals(expected));
      assertThat(admin.listTopics().names().get()).noneMatch(topic -> topic.contains("rebuild"));
      assertThat(server.client().execute("SHOW QUERIES").at("/0/queries")).hasSize(1);
      try (Stream<Path> queries = Files.list(server.directory().checkpoints())) {
        assertThat(queries.filter(Files::isDirectory)).hasSize(1);
      }
    }
  }

  private static void replace(SqlClient client) {
    try {
      client.execute(QUERY.formatted(PADDING, 1));
    } catch (IOException _) {
      // The server is killed while the statement waits.
    }
  }

  private static boolean isListed(SqlServerProcess server) throws IOException {
    return !server.client().execute("SHOW QUERIES").findValues("rebuild").isEmpty();
  }

  private static String log(SqlServerProcess server) throws IOException {
    return Files.readString(server.directory().log(), StandardCharsets.ISO_8859_1);
  }

  private static long uncommittedEnd(Admin admin) throws Exception {
    TopicPartition partition = new TopicPartition("T", 0);
    return admin
        .listOffsets(Map.of(partition, OffsetSpec.latest()))
        .partitionResult(partition)
        .get()
        .offset();
  }

  private void awaitUnderLoad(Callable<Boolean> condition) {
    Await.await("the next step of the rebuild")
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofMillis(10))
        .until(() -> {
          produce(random.nextInt(KEYS));
          return condition.call();
        });
  }

  private static KafkaConsumer<String, String> reader(NodeProcess node) {
    KafkaConsumer<String, String> reader =
        new KafkaConsumer<>(
            Map.of(
                "bootstrap.servers", node.bootstrap(),
                "isolation.level", "read_committed",
                "allow.auto.create.topics", "false",
                "auto.offset.reset", "earliest"),
            new StringDeserializer(),
            new StringDeserializer());
    reader.assign(
        IntStream.range(0, PARTITIONS).mapToObj(i -> new TopicPartition("T", i)).toList());
    return reader;
  }

  private Map<String, Long> read(KafkaConsumer<String, String> reader) {
    for (var records = reader.poll(Duration.ofMillis(100));
        !records.isEmpty();
        records = reader.poll(Duration.ofMillis(100))) {
      records.forEach(record ->
          sink.compute(
              record.key(),
              (_, _) ->
                  record.value() == null
                      ? null
                      : Long.valueOf(record.value().split("[:,}]", 3)[1])));
    }
    return sink;
  }
}

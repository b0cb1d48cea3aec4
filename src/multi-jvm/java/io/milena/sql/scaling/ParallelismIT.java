package io.milena.sql.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.node.Await;
import io.milena.sql.SqlServerProcess;
import io.milena.sql.client.SqlClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Checks that each key gets the same records in the same order at any parallelism, and across a
 * change of it. Every result depends on the order of its input within a partition.
 */
@Tag("sql")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Seeded
class ParallelismIT {

  private static final int PARTITIONS = 3;

  /**
   * The columns k and g of a record each determine its partition, so the results have one order.
   */
  private static final List<String> QUERIES =
      List.of(
          "STREAM $ AS SELECT g, v FROM #s PARTITION BY g",
          "TABLE $ AS SELECT g, COLLECT_LIST(v) AS vs FROM #s GROUP BY g HAVING COUNT(*) % 3 <> 0",
          "TABLE $ AS SELECT g, COLLECT_LIST(v) AS vs FROM #s WINDOW TUMBLING (SIZE 20 SECONDS,"
              + " GRACE PERIOD 2 SECONDS) GROUP BY g",
          "TABLE $ AS SELECT g, SUM(v) AS total FROM #t GROUP BY g",
          "TABLE $ AS SELECT * FROM #t WHERE v > 2");

  @Test
  void eachKeyHasTheRecordsOfASerialRun() throws Exception {
    SqlServerProcess server = SqlServerProcess.shared();
    for (long seed : Seeds.range(1)) {
      String source = "P" + System.nanoTime();
      Random random = new Random(seed);
      SqlClient client = server.client();
      client.execute(
          """
          CREATE STREAM #s (k STRING KEY, g STRING, v INT) WITH (KAFKA_TOPIC = '#', VALUE_FORMAT = 'JSON', PARTITIONS = 3);
          CREATE TABLE #t (k STRING PRIMARY KEY, g STRING, v INT) WITH (KAFKA_TOPIC = '#', VALUE_FORMAT = 'JSON')\
          """
              .replace("#", source));
      produce(server, source, random, 0);
      for (int i = 0; i < QUERIES.size(); i++) {
        String serial = source + "_SERIAL" + i;
        String parallel = source + "_PARALLEL" + i;
        for (String sink : List.of(serial, parallel)) {
          client.properties().put("parallelism", sink.equals(serial) ? "1" : "3");
          client.execute(
              "CREATE "
                  + QUERIES
                      .get(i)
                      .replace("$", sink + " WITH (PARTITIONS = 1)")
                      .replace("#", source));
        }
        awaitCommit(server, parallel);
        assertThat(server.query(parallel).path("parallelism").asInt()).isGreaterThan(1);
        client.execute(
            "ALTER QUERY %s SET 'parallelism' = '2'"
                .formatted(server.query(parallel).path("id").asText()));
        produce(server, source, random, i + 1);

        assertThat(recordsByKey(server, parallel))
            .as("seed %d: %s", seed, QUERIES.get(i))
            .isNotEmpty()
            .isEqualTo(recordsByKey(server, serial));
        for (String sink : List.of(serial, parallel)) {
          client.execute("TERMINATE " + server.query(sink).path("id").asText());
        }
      }
    }
  }

  /** Some records are late, and some are deletions. No two have the same timestamp. */
  private static void produce(SqlServerProcess server, String topic, Random random, int round) {
    try (KafkaProducer<String, String> producer = server.producer()) {
      for (int i = round * 500; i < (round + 1) * 500; i++) {
        int partition = random.nextInt(PARTITIONS);
        long timestamp = 100_000 + (i / 10 - (random.nextInt(10) == 0 ? 30 : 0)) * 1_000L + i % 500;
        String value =
            random.nextInt(8) == 0
                ? null
                : "{\"g\":\"%d-%d\",\"v\":%d}"
                    .formatted(partition, random.nextInt(4), random.nextInt(9));
        var _ =
            producer.send(
                new ProducerRecord<>(
                    topic, partition, timestamp, partition + "-" + random.nextInt(12), value));
      }
    }
  }

  private static void awaitCommit(SqlServerProcess server, String sink) {
    Await.await(sink + " has committed its results")
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(250))
        .until(() -> server.query(sink).path("lag").asLong(-1) == 0);
  }

  private static Map<String, List<String>> recordsByKey(SqlServerProcess server, String sink)
      throws IOException {
    awaitCommit(server, sink);
    server.client().execute("PAUSE " + server.query(sink).path("id").asText());
    Map<String, List<String>> records = new HashMap<>();
    server
        .consume(sink)
        .forEach(record ->
            records
                .computeIfAbsent(String.valueOf(record.key()), _ -> new ArrayList<>())
                .add(record.timestamp() + " " + record.value()));
    records.remove("null"); // These come from all partitions.
    return records;
  }
}

package io.milena.sql;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.NodeProcesses;
import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.node.Await;
import io.milena.sql.client.SqlClient;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that chains of persistent queries write the same records whether they run live, replay
 * their sources, or crash. The random input has deletions, NULLs and late records, and two of its
 * three partitions are idle. The topics between the queries have all formats.
 */
@Tag("sql")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
@ExtendWith(ServerLogCheck.class)
@Seeded
class QueryChainsIT {
  private static final int PHASES = 3;
  private static final long PHASE_MS = 100_000;
  private static final int RECORDS_PER_PHASE = 40;
  private static final List<String> FORMATS =
      List.of("JSON", "JSON_SR", "AVRO", "PROTOBUF", "DELIMITED", "KAFKA");

  /** The keys belong to partition 0, so that the order of their records is defined. */
  private static final List<String> KEYS = keysOfFirstPartition("k", 5);

  /** The key of the records that end a phase. They pass every query, and close its windows. */
  private static final String MARKER = keysOfFirstPartition("end", 1).getFirst();

  /** The queries that others read. They read the streams $S and $R, and the tables $T and $U. */
  private static final List<String> INNER =
      List.of(
          "TABLE $LARGE AS SELECT * FROM $T WHERE v > 2",
          "TABLE $SUMS AS SELECT k, SUM(v) AS v FROM $LARGE GROUP BY k",
          "STREAM $COPY AS SELECT * FROM $S",
          "STREAM $RATIOS AS SELECT k, 81 / v AS v FROM $COPY PARTITION BY k",
          "TABLE $THIRDS AS SELECT k, SUM(v) AS v FROM $COPY GROUP BY k HAVING SUM(v) % 3 = 0",
          "STREAM $PAIRS AS SELECT s.k AS k, s.v + r.v AS v FROM $S s JOIN $R r WITHIN 4 SECONDS"
              + " GRACE PERIOD 1 SECOND ON s.k = r.k");

  private static final String WINDOWED =
      " AS SELECT k, WINDOWSTART AS since, COLLECT_LIST(v) AS vs FROM ";

  private static final List<String> LAST =
      List.of(
          "STREAM $LOOKUPS AS SELECT s.k, s.v, t.v FROM $S s LEFT JOIN $SUMS t ON s.k = t.k",
          "TABLE $HISTORY AS SELECT * FROM $THIRDS",
          "STREAM $MATCHES AS SELECT * FROM $PAIRS",
          "TABLE $JOINED AS SELECT t.k, t.v, u.v FROM $LARGE t LEFT JOIN $U u ON t.k = u.k",
          "TABLE $CHANGES"
              + WINDOWED
              + "$RATIOS WINDOW TUMBLING (SIZE 5 SECONDS, GRACE PERIOD 1 SECOND) GROUP BY k",
          "TABLE $TUMBLED"
              + WINDOWED
              + "$RATIOS WINDOW TUMBLING (SIZE 5 SECONDS, GRACE PERIOD 1 SECOND) GROUP BY k EMIT"
              + " FINAL",
          "TABLE $HOPPED"
              + WINDOWED
              + "$COPY WINDOW HOPPING (SIZE 6 SECONDS, ADVANCE BY 2 SECONDS, GRACE PERIOD 0"
              + " SECONDS) GROUP BY k EMIT FINAL",
          "TABLE $SESSIONS"
              + WINDOWED
              + "$COPY WINDOW SESSION (3 SECONDS, GRACE PERIOD 0 SECONDS) GROUP BY k EMIT FINAL");

  private enum Way {
    LIVE,
    REPLAYED,
    CRASHED
  }

  @TempDir static Path directory;

  @Test
  void resultsAreTheSameLiveReplayedAndAfterCrashes() throws Exception {
    try (NodeProcess node =
            NodeProcesses.start(
                directory.resolve("node"),
                SqlServerProcess.NO_RETENTION,
                "log.cleaner.enable=false");
        SqlServerProcess server =
            new SqlServerProcess(directory.resolve("sql"), node.bootstrap())) {
      server.start();
      for (long seed : Seeds.range(1)) {
        Map<String, List<String>> live = new Run(server, seed, Way.LIVE).results();
        for (Way way : List.of(Way.REPLAYED, Way.CRASHED)) {
          new Run(server, seed, way)
              .results()
              .forEach((sink, records) ->
                  assertThat(records)
                      .as("seed %d: %s, %s", seed, sink, way)
                      .containsExactlyInAnyOrderElementsOf(live.get(sink)));
        }
      }
    }
  }

  private static List<String> keysOfFirstPartition(String prefix, int count) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> prefix + i)
        .filter(key -> Utils.toPositive(Utils.murmur2(Utils.utf8(key))) % 3 == 0)
        .limit(count)
        .toList();
  }

  /** One execution of all queries, on topics of its own. */
  private static final class Run {
    private final SqlServerProcess server;
    private final Way way;
    private final String prefix;
    private final Random random;
    private final List<String> formats = new ArrayList<>(FORMATS);

    Run(SqlServerProcess server, long seed, Way way) {
      this.server = server;
      this.way = way;
      this.prefix = way + Long.toUnsignedString(seed);
      this.random = new Random(seed);
      Collections.shuffle(formats, random);
    }

    Map<String, List<String>> results() throws Exception {
      for (String source : List.of("STREAM $S", "STREAM $R", "TABLE $T", "TABLE $U")) {
        execute(
            "CREATE %s (k STRING %s KEY, v BIGINT) WITH (KAFKA_TOPIC = '$%s', VALUE_FORMAT = 'JSON', PARTITIONS = 3)"
                .formatted(source, source.startsWith("TABLE") ? "PRIMARY" : "", name(source)));
      }
      if (way == Way.REPLAYED) {
        replay();
      } else {
        runLive();
      }
      Map<String, List<String>> results = new TreeMap<>();
      LAST.forEach(query -> results.put(name(query), records(name(query))));
      execute("TERMINATE ALL");
      return results;
    }

    private void replay() throws Exception {
      for (int phase = 0; phase < PHASES; phase++) {
        write(phase, "T", "U");
        write(phase, "S", "R");
      }
      createInner();

      createLast();
      LAST.forEach(query -> awaitPhase(PHASES - 1, name(query)));
    }

    private void runLive() throws Exception {
      createInner();
      createLast();
      for (int phase = 0; phase < PHASES; phase++) {
        write(phase, "T", "U");
        crashIf(phase == 1);

        write(phase, "S", "R");
        crashIf(phase == 2);
        for (String query : LAST) {
          awaitPhase(phase, name(query));
        }
      }
    }

    private void crashIf(boolean isDue) throws Exception {
      if (way == Way.CRASHED && isDue) {
        server.kill();
        server.start();
      }
    }

    private void createInner() throws IOException {
      for (int i = 0; i < INNER.size(); i++) {
        create(INNER.get(i), formats.get(i), 3);
      }
    }

    private void createLast() throws IOException {
      for (String query : LAST) {
        create(query, "JSON", 1);
      }
    }

    private void create(String query, String format, int partitions) throws IOException {
      execute(
          "CREATE "
              + query.replaceFirst(
                  " AS ",
                  " WITH (VALUE_FORMAT = '%s', PARTITIONS = %d) AS "
                      .formatted(format, partitions)));
    }

    private void execute(String statement) throws IOException {
      SqlClient client = server.client();
      client.properties().put("processing.guarantee", "exactly_once_v2");
      client.properties().put("commit.interval.ms", "2000");
      client.execute(statement.replace("$", prefix));
    }

    private static String name(String query) {
      return query.split(" ")[1].substring(1);
    }

    /** Writes a phase in one transaction, so that neither side of a join is idle in between. */
    private void write(int phase, String left, String right) {
      try (KafkaProducer<String, String> producer =
          new KafkaProducer<>(
              Map.of("bootstrap.servers", server.bootstrap(), "transactional.id", prefix),
              new StringSerializer(),
              new StringSerializer())) {
        producer.initTransactions();
        producer.beginTransaction();
        input(phase, left).forEach(producer::send);
        input(phase, right).forEach(producer::send);
        producer.commitTransaction();
      }
    }

    private List<ProducerRecord<String, String>> input(int phase, String source) {
      boolean isStream = source.equals("S") || source.equals("R");
      long start = phase * PHASE_MS;
      List<ProducerRecord<String, String>> records = new ArrayList<>();
      if (phase == 0) {
        // A table is older than the streams, and its repeated key shows that it is not compacted.
        records.addAll(List.of(marker(source, 0), marker(source, 1)));
      }
      for (int i = 0; i < RECORDS_PER_PHASE; i++) {
        // The first record after a crash is late only by the restored stream time.
        long delay = i == 0 || random.nextInt(8) == 0 ? 80_000 : random.nextInt(7_000);
        long time = Math.max(2 + (isStream ? 0 : start), start + i * 1_000L - delay);
        String value =
            switch (random.nextInt(7)) {
              case 0 -> null;
              case 1 -> "{}";
              default -> "{\"v\":" + random.nextInt(9) + "}";
            };
        records.add(
            new ProducerRecord<>(
                prefix + source, 0, time, KEYS.get(random.nextInt(KEYS.size())), value));
      }
      records.addAll(
          List.of(marker(source, start + PHASE_MS / 2), marker(source, start + PHASE_MS)));
      return records;
    }

    /** The value identifies the time, and is a multiple of 3. */
    private ProducerRecord<String, String> marker(String source, long time) {
      return new ProducerRecord<>(
          prefix + source, 0, time, MARKER, "{\"v\":" + 3 * (time + 1) + "}");
    }

    private void awaitPhase(int phase, String sink) {
      // Either side of the join of tables can give a row its time.
      String bothSides = "{\"T_V\":%d,\"U_V\":%<d}".formatted(3 * ((phase + 1) * PHASE_MS + 1));
      Await.await(prefix + sink + " has phase " + phase)
          .atMost(Duration.ofMinutes(4))
          .pollInterval(Duration.ofMillis(500))
          .until(() ->
              server.consume(prefix + sink).stream()
                  .anyMatch(record ->
                      sink.equals("JOINED")
                          ? bothSides.equals(record.value())
                          : record.timestamp() >= phase * PHASE_MS + PHASE_MS / 2
                              && record.key().contains(MARKER)));
    }

    /** The updates of a join of tables depend on the order of the fetches, but its rows do not. */
    private List<String> records(String sink) {
      List<ConsumerRecord<String, String>> records = server.consume(prefix + sink);
      records.removeIf(record -> record.key().contains(MARKER));
      assertThat(records).as(prefix + sink).isNotEmpty();
      if (!sink.equals("JOINED")) {
        return records.stream().map(r -> r.timestamp() + " " + r.key() + " " + r.value()).toList();
      }
      Map<String, String> rows = new HashMap<>();
      records.forEach(record -> rows.compute(record.key(), (_, _) -> record.value()));
      return rows.entrySet().stream().map(Object::toString).toList();
    }
  }
}

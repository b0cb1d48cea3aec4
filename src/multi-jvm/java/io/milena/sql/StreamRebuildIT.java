package io.milena.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.node.Await;
import io.milena.sql.client.SqlClient;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Changes the queries of streams so that they need other state, on the shared server. */
@Tag("sql")
@ExtendWith(ServerLogCheck.class)
class StreamRebuildIT {

  private static final long START_MS = System.currentTimeMillis() - Duration.ofDays(1).toMillis();
  private static final int PARTITIONS = 2;
  private static final String JOIN =
      "SELECT a.k AS k, a.id AS id, b.id AS x FROM a${n} a %s JOIN b${n} b WITHIN %d SECONDS GRACE"
          + " PERIOD 1 SECOND ON a.k = b.k";
  private static final String SUM =
      "SELECT k, id, SUM(id) OVER (PARTITION BY k ORDER BY ROWTIME ROWS %d PRECEDING GRACE PERIOD"
          + " 20 SECONDS) AS x FROM a${n}";

  private final String n = "R" + Long.toString(System.nanoTime(), 36).toUpperCase(Locale.ROOT);
  private SqlServerProcess server;
  private SqlClient client;
  private KafkaProducer<String, String> producer;

  @BeforeEach
  void createStreams() throws Exception {
    server = SqlServerProcess.shared();
    client = server.client();
    client.variables().put("n", n);
    producer = server.producer();
    for (String name : List.of("A", "B")) {
      client.execute(
          "CREATE STREAM %s${n} (k STRING KEY, id INT) WITH (KAFKA_TOPIC = '%<s${n}', VALUE_FORMAT = 'JSON', PARTITIONS = %d)"
              .formatted(name, PARTITIONS));
    }
  }

  @AfterEach
  void terminateQueries() throws IOException {
    producer.close();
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

  /** The ID of a record is its time in seconds, and decides its key and its partition. */
  private void send(String stream, int id) throws Exception {
    producer
        .send(
            new ProducerRecord<>(
                stream + n,
                id % PARTITIONS,
                START_MS + id * 1000L,
                "k" + id % PARTITIONS,
                "{\"id\":" + id + "}"))
        .get();
  }

  /** Returns the values of the columns ID and X. */
  private List<List<Integer>> written() {
    return IntStream.range(0, PARTITIONS)
        .mapToObj(partition -> server.consume(new TopicPartition("S" + n, partition)))
        .flatMap(List::stream)
        .map(record ->
            Pattern.compile("\\d+")
                .matcher(record.value().replace("null", "0"))
                .results()
                .map(number -> Integer.valueOf(number.group()))
                .toList())
        .sorted(Comparator.comparing(List::getFirst))
        .toList();
  }

  private void replace(String query) throws IOException {
    client.execute("CREATE OR REPLACE STREAM s${n} AS " + query);
    awaitRebuild();
  }

  private void awaitRebuild() {
    Await.await("the rebuild has ended")
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(500))
        .until(() -> queries().stream().noneMatch(query -> query.has("rebuild")));
  }

  /** Replaces the query under a load, and returns the number of IDs that were sent. */
  private int replaceUnderLoad(String before, String after, String... streams) throws Exception {
    replace(before);
    AtomicInteger next = new AtomicInteger();
    AtomicBoolean isDone = new AtomicBoolean();
    try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
      Future<?> load =
          thread.submit(() -> {
            for (; !isDone.get(); next.incrementAndGet()) {
              for (String stream : streams) {
                send(stream, next.get());
              }
              Thread.sleep(20);
            }
            return null;
          });
      try {
        Await.until(() -> written().size() > 20, "the old query has written rows");
        replace(after);
        int replaced = next.get();
        Await.until(() -> next.get() > replaced + 100, "the new query has input");
      } finally {
        isDone.set(true);
      }
      load.get();
    }
    assertThat(queries()).hasSize(1);
    return next.get();
  }

  private static int sum(int id, int preceding) {
    return IntStream.rangeClosed(0, preceding).map(i -> Math.max(0, id - i * PARTITIONS)).sum();
  }

  @Test
  void eachRowOfAChangedFrameIsWrittenOnceWithTheWholeHistory() throws Exception {
    int count = replaceUnderLoad(SUM.formatted(1), SUM.formatted(1000), "A");
    send("A", 50_000);
    send("A", 50_001);

    Await.until(() -> written().size() >= count, "all rows are written");
    List<List<Integer>> rows = written();
    int cut = (int) rows.stream().takeWhile(row -> row.getLast() == sum(row.getFirst(), 1)).count();
    assertThat(cut).isBetween(20, count - 100);
    assertThat(rows)
        .isEqualTo(
            IntStream.range(0, count)
                .mapToObj(id -> List.of(id, sum(id, id < cut ? 1 : 1000)))
                .toList());
  }

  @Test
  void eachPairOfAWiderJoinIsWrittenOnce() throws Exception {
    int count = replaceUnderLoad(JOIN.formatted("", 1), JOIN.formatted("", 2), "A", "B");

    Await.until(
        () ->
            written().contains(List.of(count - 1, count - 1))
                && written().contains(List.of(count - 2, count - 2)),
        "all rows are written");
    List<List<Integer>> rows = written();
    assertThat(rows)
        .doesNotHaveDuplicates()
        .containsAll(IntStream.range(0, count).mapToObj(id -> List.of(id, id)).toList());
    assertThat(rows.subList(0, 20)).allMatch(row -> row.getFirst().equals(row.getLast()));
    assertThat(rows)
        .containsAll(
            IntStream.range(count - 100, count - 4).mapToObj(id -> List.of(id, id + 2)).toList());
  }

  @Test
  void patternContinuesTheMatchesThatHaveBegun() throws Exception {
    String pattern =
        "SELECT k, id, x FROM a${n} MATCH_RECOGNIZE (PARTITION BY k ORDER BY ROWTIME MEASURES s.id"
            + " AS id, e.id AS x PATTERN (s m{%d} e) WITHIN 1 HOUR GRACE PERIOD 1 SECOND DEFINE s"
            + " AS id %% 100 = 0)";
    replace(pattern.formatted(1));
    for (int id : List.of(0, 2, 4, 6, 100, 102, 110)) {
      send("A", id);
    }
    Await.until(() -> written().size() == 1, "the first match is complete");
    client.execute(
        "ALTER QUERY %s SET 'parallelism' = '9'"
            .formatted(queries().getFirst().path("id").asText()));

    client.execute("PAUSE " + queries().getFirst().path("id").asText());
    replace(pattern.formatted(2));
    assertThat(queries().getFirst().path("state").asText()).isEqualTo("PAUSED");
    client.execute("RESUME " + queries().getFirst().path("id").asText());
    send("A", 112);
    send("A", 150);

    Await.until(() -> written().size() >= 2, "the second match is complete");
    assertThat(written()).containsExactly(List.of(0, 4), List.of(100, 112));
    assertThat(queries().getFirst().path("parallelismLimit").asText())
        .contains("instead of 9 tasks");
  }

  @Test
  void outerJoinKeepsTheRowsThatWaitForAMatch() throws Exception {
    replace(JOIN.formatted("LEFT", 10));
    for (int id : List.of(2, 92, 100)) {
      send("A", id);
    }
    Await.until(
        () -> written().equals(List.of(List.of(2, 0))), "the idle partitions have released a row");

    assertThatThrownBy(() -> replace(JOIN.formatted("LEFT", 20)))
        .hasMessageContainingAll("holds rows back", "20000 ms");
    assertThatThrownBy(() -> replace("SELECT k, id, id AS x FROM a${n}"))
        .hasMessageContaining("same streams");
    assertThatThrownBy(() -> replace(JOIN.formatted("LEFT", 10) + " AND a.id <> b.id"))
        .hasMessageContaining("another ON clause");
    replace("\n" + JOIN.formatted("LEFT", 10) + " WHERE a.id > 0");
    send("B", 104);
    send("A", 200);

    Await.until(() -> written().size() >= 3, "the waiting rows are written");
    assertThat(written()).containsExactly(List.of(2, 0), List.of(92, 0), List.of(100, 104));
  }

  @Test
  void insertNeedsOnlyTheHistoryThatItsWindowReaches() throws Exception {
    client.execute(
        "CREATE STREAM s${n} (k STRING KEY, id INT, x INT) WITH (KAFKA_TOPIC = 'S${n}',"
            + " VALUE_FORMAT = 'JSON', PARTITIONS = 2)");
    String insert = "INSERT INTO s${n} WITH (QUERY_ID = 'i${n}') " + JOIN;
    client.apply(insert.formatted("", 1), false);
    for (int id : List.of(2, 4, 1000)) {
      send("A", id);
    }
    send("B", 1000);
    Await.until(() -> written().size() == 1, "the pair is joined");
    try (Admin admin = server.admin()) {
      admin
          .deleteRecords(Map.of(new TopicPartition("A" + n, 0), RecordsToDelete.beforeOffset(1)))
          .all()
          .get();
    }

    assertThatThrownBy(() -> client.apply(insert.formatted("", 1000), true))
        .hasMessageContainingAll("before offset 1", "rebuild.allow.partial.history");
    assertThat(client.apply(insert.formatted("", 10), true).toString())
        .contains("would keep its rows");
    client.apply(insert.formatted("", 10), false);
    awaitRebuild();
    send("B", 1008);

    Await.until(() -> written().size() >= 2, "the wider window applies");
    assertThat(written()).containsExactly(List.of(1000, 1000), List.of(1000, 1008));
    assertThat(client.apply(insert.formatted("", 10), true).findPath("change").asText())
        .isEqualTo("none");
    assertThat(client.apply(insert.formatted("", 20), true).findPath("change").asText())
        .isEqualTo("rebuild");
  }
}

package io.milena.sql.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.network.peer.PrivateClient;
import io.milena.node.Await;
import io.milena.node.TestNode;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Format;
import io.milena.sql.model.SqlType.Primitive;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which row a join finds for a time before the first remaining record of a key. */
class MaterializedTableTest {
  private static final long START_MS = System.currentTimeMillis() - 60_000;

  private static TestNode node;
  private static Cluster cluster;
  private static KafkaProducer<String, String> producer;

  @BeforeAll
  static void start(@TempDir Path directory) {
    node =
        TestNode.start(
            directory,
            Map.of("log.cleaner.backoff.ms", "50", "transaction.state.log.num.partitions", "1"));
    cluster =
        new Cluster(Map.of("bootstrap.servers", node.bootstrap()), () -> PrivateClient.ANONYMOUS);
    producer = node.producer(Map.of("transactional.id", "writer", "compression.type", "zstd"));
    producer.initTransactions();
  }

  @AfterAll
  static void stop() {
    producer.close();
    cluster.close();
    node.close();
  }

  private static Definition definition(String name) {
    return new Definition(
        name,
        Definition.Kind.TABLE,
        name,
        List.of(Column.key("K", Primitive.STRING), Column.value("V", Primitive.STRING)),
        Format.KAFKA,
        Format.KAFKA,
        Map.of(),
        null,
        null);
  }

  private static MaterializedTable table(String name, Map<String, String> config) {
    Topic topic = cluster.ensure(new NewTopic(name, 1, (short) 1).configs(config));
    return new MaterializedTable(cluster, definition(name), topic, _ -> {});
  }

  /** Writes a row in its own transaction. Its value is its key and its time. */
  private static void write(String topic, String key, int time, boolean commits) {
    producer.beginTransaction();
    producer.send(new ProducerRecord<>(topic, 0, START_MS + time, key, key + time));
    producer.flush();
    if (commits) {
      producer.commitTransaction();
    } else {
      producer.abortTransaction();
    }
    List<TopicPartition> partition = List.of(new TopicPartition(topic, 0));
    Await.until(
        () -> cluster.endOffsets(partition).equals(cluster.highWatermarks(partition)),
        "the marker is written");
  }

  private static List<Object> valuesAt(MaterializedTable table, String key, int time) {
    return table.lookUp(new int[] {0}, List.of(key), START_MS + time).stream()
        .map(row -> row.get(1))
        .toList();
  }

  @Test
  void markersAndAbortedRecordsAreNotMistakenForCompaction() {
    try (MaterializedTable table = table("intact", Map.of("cleanup.policy", "compact"))) {
      write("intact", "b", 5, false);
      write("intact", "a", 10, true);
      write("intact", "b", 20, true);
      table.keepHistory();
      write("intact", "c", 25, false);
      write("intact", "c", 30, true);
      table.refresh();

      assertThat(valuesAt(table, "b", 19)).isEmpty();
      assertThat(valuesAt(table, "b", 20)).containsExactly("b20");
      assertThat(valuesAt(table, "c", 29)).isEmpty();
      assertThat(valuesAt(table, "c", 30)).containsExactly("c30");
    }
  }

  @Test
  void theNextRowReplacesOneThatCompactionHasRemoved() {
    Map<String, String> config =
        Map.of("cleanup.policy", "compact", "segment.ms", "1", "min.cleanable.dirty.ratio", "0");
    try (MaterializedTable table = table("compacted", config)) {
      write("compacted", "a", 10, true);
      write("compacted", "b", 20, true);
      write("compacted", "b", 30, true);
      write("compacted", "c", 40, true);
      Topic topic = cluster.find("compacted").orElseThrow();
      Await.until(() -> cluster.sample(topic, 10).size() == 3, "the first row of b is removed");
      table.keepHistory();

      assertThat(valuesAt(table, "b", 25)).containsExactly("b30");
    }
  }

  @Test
  void theNextRowReplacesOneThatRetentionHasRemoved() throws Exception {
    try (MaterializedTable table = table("trimmed", Map.of())) {
      write("trimmed", "b", 5, true);
      write("trimmed", "a", 10, true);
      write("trimmed", "b", 30, true);
      cluster
          .admin()
          .deleteRecords(Map.of(new TopicPartition("trimmed", 0), RecordsToDelete.beforeOffset(2)))
          .all()
          .get();
      table.keepHistory();

      assertThat(valuesAt(table, "b", 25)).containsExactly("b30");
    }
  }

  @Test
  void historyThatExceedsTheMemoryForTablesIsSearchedByAnyColumn() {
    cluster.ensure(new NewTopic("large", 1, (short) 1));
    String padding = "x".repeat(40_000);
    producer.beginTransaction();
    for (int time = 0; time < 2_000; time++) {
      producer.send(
          new ProducerRecord<>("large", 0, START_MS + time, "k" + time % 2, time + padding));
    }
    producer.commitTransaction();
    write("large", "last", 2_000, true);
    TableCache cache = new TableCache(1 << 20);

    try (TableCache.Lease lease = cache.lease(cluster, definition("large"))) {
      MaterializedTable table = lease.table();
      table.keepHistory();

      assertThat(valuesAt(table, "k0", 3)).containsExactly(2 + padding);
      assertThat(List.of(4, 5, 6, 7))
          .map(time -> table.lookUp(new int[] {1}, List.of(5 + padding), START_MS + time).size())
          .containsExactly(0, 1, 1, 0);
    } finally {
      cache.close();
    }
  }

  @Test
  void aDroppedTableLeavesTheCacheAfterItsLastUse() {
    Definition definition = definition("dropped");
    cluster.ensure(new NewTopic("dropped", 1, (short) 1));
    write("dropped", "a", 1, true);
    TableCache cache = new TableCache(1 << 20);
    MaterializedTable first;
    try (TableCache.Lease lease = cache.lease(cluster, definition)) {
      first = lease.table();
      cache.evict(definition);
      Await.until(
          () -> {
            lease.table().refresh();
            return lease.table().rows().size() == 1;
          },
          "the table in use is read");
    }

    try (TableCache.Lease lease = cache.lease(cluster, definition)) {
      assertThat(lease.table()).isNotSameAs(first);
    }
    cache.evict(definition);
  }
}

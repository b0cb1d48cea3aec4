package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cli.Commands;
import io.milena.storage.ForgedLogs;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Node 3 is stopped while the other two nodes compact and purge tombstones and transaction markers.
 * It then returns and becomes the leader. The tests share one run of this scenario.
 */
@Timeout(240)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ReturningReplicaTest {

  private static final String DELETED = "deleted";
  private static final String ABORTED_THEN_COMMITTED = "aborted-then-committed";
  private static final String ABORTED = "aborted";
  private static final String DELETED_WITH_RETENTION = "deleted-with-retention";
  private static final String GROWING = "growing";
  private static final List<String> TOPICS =
      List.of(DELETED, ABORTED_THEN_COMMITTED, ABORTED, DELETED_WITH_RETENTION);
  private static final String FILLER = "filler";

  private final Map<Integer, TestNode> nodes = new TreeMap<>();
  private Path directory;
  private Admin admin;
  private KafkaProducer<String, String> producer;
  private String clusterDuringReassignment;
  private String metricsDuringReassignment;

  @BeforeAll
  @Timeout(240)
  void missCompactionAndReturn(@TempDir Path temporary) throws Exception {
    directory = temporary;
    for (int node = 1; node <= 3; node++) {
      start(node);
    }
    admin = nodes.get(1).admin();
    producer = nodes.get(1).producer(Map.of("linger.ms", "0"));
    Await.until(() -> admin.describeCluster().nodes().get().size() == 3, "three live nodes");
    TestNode.createTopics(
        admin, nodes.values(), TOPICS.stream().map(ReturningReplicaTest::compacted).toList());
    TestNode.createTopics(
        admin, nodes.values(), List.of(new NewTopic(GROWING, Map.of(0, List.of(1)))));

    Map<String, Long> missedOffsets = stopNodeThreeAndWrite();
    // That this wait ends shows that an absent replica does not stop tombstones from expiring.
    Await.until(() -> writeUntilPurged(missedOffsets), "nodes 1 and 2 purge what node 3 missed");

    // Node 3 copies from a node other than the one that led while it was away.
    elect(2, 1, 3);
    observeReassignment();
    start(3);
    elect(3, 1, 2);
  }

  @AfterAll
  void stop() {
    producer.close(Duration.ZERO);
    admin.close(Duration.ZERO);
    TestNode.closeAll(nodes.values());
  }

  @Test
  void deletedKeyStaysDeleted() throws Exception {
    assertThat(readCommitted(DELETED)).isEmpty();
    assertThat(readCommitted(DELETED_WITH_RETENTION)).isEmpty();
  }

  @Test
  void abortedRecordIsNotCommittedByALaterTransaction() throws Exception {
    assertThat(readCommitted(ABORTED_THEN_COMMITTED)).containsExactly("good");
  }

  @Test
  void abortedTransactionDoesNotBlockConsumers() throws Exception {
    assertThat(readCommitted(ABORTED)).containsExactly("after");
  }

  @Test
  void replicaThatIsBeingAddedDoesNotCountAsUnderReplicated() {
    assertThat(clusterDuringReassignment).contains(DELETED).doesNotContain(GROWING);
    assertThat(metricsDuringReassignment.lines())
        .anyMatch(line -> line.matches("milena_under_replicated_partitions 0(\\.0)?"));
  }

  private void start(int node) {
    Map<String, String> settings = new HashMap<>();
    settings.put("log.cleaner.backoff.ms", "50");
    settings.put("transaction.state.log.num.partitions", "1");
    settings.put("transaction.state.log.replication.factor", "1");
    settings.put("transaction.state.log.min.isr", "1");
    if (node == 1) {
      settings.put("milena.http", "127.0.0.1:0");
    } else {
      settings.put("milena.cluster.join", nodes.get(1).bootstrap());
    }
    nodes.put(node, TestNode.start(directory.resolve("node-" + node), settings));
    if (node == 1) {
      // The transaction log is created now, so that it does not depend on node 3.
      transactional("first").close();
    }
  }

  private static NewTopic compacted(String name) {
    return new NewTopic(name, Map.of(0, List.of(1, 2, 3)))
        .configs(
            Map.of(
                "cleanup.policy",
                    name.equals(DELETED_WITH_RETENTION) ? "compact,delete" : "compact",
                "segment.ms", "50",
                "min.cleanable.dirty.ratio", "0.01",
                "delete.retention.ms", "100"));
  }

  private KafkaProducer<String, String> transactional(String id) {
    KafkaProducer<String, String> transactional =
        nodes.get(1).producer(Map.of("transactional.id", id));
    transactional.initTransactions();
    return transactional;
  }

  /** Returns the offset of the tombstone or abort marker that node 3 missed in each topic. */
  private Map<String, Long> stopNodeThreeAndWrite() throws Exception {
    try (var first = transactional("first");
        var second = transactional("second")) {
      send(producer, DELETED, "k", "v");
      send(producer, DELETED_WITH_RETENTION, "k", "v");
      first.beginTransaction();
      long firstOffset = send(first, ABORTED_THEN_COMMITTED, "k", "bad");
      second.beginTransaction();
      long secondOffset = send(second, ABORTED, "k", "bad");
      for (String topic : TOPICS) {
        assertThat(partition(topic).isr()).as("replicas that have the first record").hasSize(3);
      }
      nodes.remove(3).close();

      first.abortTransaction();
      first.beginTransaction();
      send(first, ABORTED_THEN_COMMITTED, "k2", "good");
      first.commitTransaction();
      second.abortTransaction();
      // The next transaction cannot start before the abort marker has been written.
      second.beginTransaction();
      send(second, GROWING, "k", "v");
      second.commitTransaction();
      send(producer, ABORTED, "z", "after");
      return Map.of(
          DELETED,
          send(producer, DELETED, "k", null),
          DELETED_WITH_RETENTION,
          send(producer, DELETED_WITH_RETENTION, "k", null),
          ABORTED_THEN_COMMITTED,
          firstOffset + 1,
          ABORTED,
          secondOffset + 1);
    }
  }

  private static long send(
      KafkaProducer<String, String> producer, String topic, String key, @Nullable String value)
      throws Exception {
    return producer.send(new ProducerRecord<>(topic, key, value)).get().offset();
  }

  private boolean writeUntilPurged(Map<String, Long> missedOffsets) throws Exception {
    boolean purged = true;
    for (String topic : TOPICS) {
      send(producer, topic, FILLER, FILLER);
      for (int node : nodes.keySet()) {
        Path log = directory.resolve("node-%d/partitions/%s-0".formatted(node, topic));
        purged &= ForgedLogs.manifest(log).compaction().purgedOffset() > missedOffsets.get(topic);
      }
    }
    return purged;
  }

  /** Adds the stopped node to a partition that node 1 leads, while node 2 leads all the others. */
  private void observeReassignment() throws Exception {
    reassign(GROWING, 1, 3);
    Await.until(() -> partition(GROWING).replicas().size() == 2, "the reassignment starts");
    clusterDuringReassignment = Commands.run(0, "cluster", "--bootstrap", nodes.get(1).bootstrap());
    try (var body = URI.create(nodes.get(1).http() + "/metrics").toURL().openStream()) {
      metricsDuringReassignment = new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private void reassign(String topic, Integer... replicas) throws Exception {
    var target = Optional.of(new NewPartitionReassignment(Arrays.asList(replicas)));
    admin.alterPartitionReassignments(Map.of(new TopicPartition(topic, 0), target)).all().get();
  }

  /** Makes the first of the replicas the leader of every compacted topic once it is in sync. */
  private void elect(Integer... replicas) throws Exception {
    for (String topic : TOPICS) {
      reassign(topic, replicas);
    }
    for (String topic : TOPICS) {
      Await.until(
          () -> {
            admin
                .electLeaders(ElectionType.PREFERRED, Set.of(new TopicPartition(topic, 0)))
                .partitions()
                .get();
            return partition(topic).leader().id() == replicas[0];
          },
          "node " + replicas[0] + " leads " + topic);
    }
  }

  private TopicPartitionInfo partition(String topic) throws Exception {
    return admin
        .describeTopics(List.of(topic))
        .allTopicNames()
        .get()
        .get(topic)
        .partitions()
        .getFirst();
  }

  /** Returns the values that node 3 serves to a {@code read_committed} consumer. */
  private List<String> readCommitted(String topic) throws Exception {
    assertThat(partition(topic).leader().id()).isEqualTo(3);
    TopicPartition partition = new TopicPartition(topic, 0);
    List<String> values = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer =
        nodes
            .get(3)
            .consumer(Map.of("isolation.level", "read_committed", "fetch.max.wait.ms", "10"))) {
      consumer.assign(List.of(partition));
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      Await.until(
          () -> {
            consumer.poll(Duration.ofMillis(50)).forEach(record -> values.add(record.value()));
            return consumer.position(partition) >= end;
          },
          "the consumer reaches the last stable offset");
    }
    values.removeIf(FILLER::equals);
    return values;
  }
}

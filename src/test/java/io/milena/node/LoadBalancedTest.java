package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.nodes.ClusterLoadApi;
import io.milena.cluster.LoadInfo;
import io.milena.feature.Feature;
import io.milena.network.peer.PrivateClient;
import io.milena.network.rpc.Empty;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests load balancing when two busy replica sets prefer the same one of three nodes. The leader of
 * one set moves while producers write to it.
 */
@Timeout(240)
@Tag("extended")
class LoadBalancedTest {
  private static final List<String> TOPICS = List.of("a", "b");

  @TempDir Path directory;

  private final Map<Integer, TestNode> nodes = new TreeMap<>();
  private final Map<Integer, ReplicaDirectory> replicas = new TreeMap<>();
  private final ScheduledExecutorService executor = Executors.newScheduledThreadPool(2);

  @AfterEach
  void stopNodes() {
    executor.shutdownNow();
    TestNode.closeAll(nodes.values());
  }

  private void start(int number, Map<String, String> more) {
    Map<String, String> settings = new TreeMap<>(more);
    settings.put("milena.balance.interval", "300 ms");
    Feature probe =
        node -> {
          replicas.put(number, node.replicas());
          return new Feature.Service() {};
        };
    nodes.put(number, TestNode.start(directory.resolve("node-" + number), settings, probe));
  }

  /**
   * Counts a large append for each leader. The producer alone would need 500 appends per second to
   * overload a node, which a busy machine does not reach.
   */
  private void addLoad() {
    replicas.values().stream()
        .flatMap(node -> node.all().stream())
        .filter(replica -> TOPICS.contains(replica.partition().topic()))
        .filter(replica -> replica.view().role() == ReplicaRole.LEADER)
        .forEach(replica -> replica.served().appended(1_000_000));
  }

  private int leader(Admin admin, String topic) throws Exception {
    return admin
        .describeTopics(List.of(topic))
        .allTopicNames()
        .get(60, TimeUnit.SECONDS)
        .get(topic)
        .partitions()
        .getFirst()
        .leader()
        .id();
  }

  private LoadInfo load(int node) throws Exception {
    String[] address = nodes.get(node).bootstrap().split(":", 2);
    return ClusterLoadApi.RPC.call(
        PrivateClient.ANONYMOUS,
        new InetSocketAddress(address[0], Integer.parseInt(address[1])),
        Empty.BODY,
        10_000);
  }

  @Test
  void movesLeaderOfBusySetWithoutLosingOrRejectingRecords() throws Exception {
    start(1, Map.of());
    start(2, Map.of("milena.cluster.join", nodes.get(1).bootstrap()));
    start(3, Map.of("milena.cluster.join", nodes.get(1).bootstrap()));
    try (Admin admin = nodes.get(2).admin();
        KafkaProducer<String, String> producer =
            nodes
                .get(2)
                .producer(
                    Map.of("acks", "all", "batch.size", "1", "delivery.timeout.ms", "120000"))) {
      Await.until(
          () -> admin.describeCluster().nodes().get(60, TimeUnit.SECONDS).size() == 3,
          "three live nodes");
      TestNode.createTopics(
          admin,
          nodes.values(),
          List.of(
              new NewTopic("a", Map.of(0, List.of(1, 2, 3))),
              new NewTopic("b", Map.of(0, List.of(1, 3, 2)))));

      AtomicBoolean enough = new AtomicBoolean();
      Future<Integer> producing =
          executor.submit(() -> {
            int sent = 0;
            while (!enough.get()) {
              sent = produce(producer, sent);
            }
            return sent;
          });
      try {
        Await.until(() -> load(1).byNode().getOrDefault(1, 0L) > 0, "the load of the producer");
        var _ = executor.scheduleAtFixedRate(this::addLoad, 0, 50, TimeUnit.MILLISECONDS);
        Await.until(
            () -> producing.isDone() || leader(admin, "a") != 1 || leader(admin, "b") != 1,
            "a leader that moves",
            TimeUnit.SECONDS.toNanos(120));
        for (int node : nodes.keySet()) {
          Await.until(
              () -> load(node).placed().size() == 1 && load(node).byNode().get(1) > 0,
              "load as node " + node + " knows it");
        }
        LoadInfo.PlacedSet placed = load(3).placed().getFirst();
        assertThat(placed.preferredLeader()).isEqualTo(1);
        assertThat(placed.partitions()).isEqualTo(1);
        TestNode.awaitSameMetadata(nodes.values());
        String moved = leader(admin, "a") == placed.placedLeader() ? "a" : "b";
        Await.until(
            () -> leader(admin, moved) == placed.placedLeader(),
            "the placed leader leads " + moved);

        admin
            .electLeaders(ElectionType.PREFERRED, Set.of(new TopicPartition(moved, 0)))
            .all()
            .get(60, TimeUnit.SECONDS);
        Await.until(() -> leader(admin, moved) == 1, "the preferred leader leads " + moved);
      } finally {
        enough.set(true);
      }
      assertEachOnceInOrder(producing.get(120, TimeUnit.SECONDS));
    }
  }

  /**
   * Sends 100 more records to each topic, waits for the acknowledgements and returns the next
   * record number.
   */
  private static int produce(KafkaProducer<String, String> producer, int from) throws Exception {
    List<Future<RecordMetadata>> sent = new ArrayList<>();
    for (int i = from; i < from + 100; i++) {
      for (String topic : TOPICS) {
        sent.add(producer.send(new ProducerRecord<>(topic, 0, null, "" + i)));
      }
    }
    for (Future<RecordMetadata> record : sent) {
      record.get(120, TimeUnit.SECONDS);
    }
    return from + 100;
  }

  private void assertEachOnceInOrder(int count) {
    for (String topic : TOPICS) {
      try (KafkaConsumer<String, String> consumer = nodes.get(2).consumer(Map.of())) {
        TopicPartition partition = new TopicPartition(topic, 0);
        consumer.assign(List.of(partition));
        consumer.seekToBeginning(List.of(partition));
        int[] next = {0};
        Await.until(
            () -> {
              consumer
                  .poll(Duration.ofMillis(200))
                  .forEach(record -> assertThat(record.value()).isEqualTo("" + next[0]++));
              return next[0] >= count;
            },
            "the records of " + topic);
        assertThat(next[0]).as("records of " + topic).isEqualTo(count);
      }
    }
  }
}

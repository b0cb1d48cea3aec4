package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests three nodes with {@code auto.leader.rebalance.enable=false}. */
@Tag("extended")
class ManualElectionTest {

  private static final TopicPartition A = new TopicPartition("a", 0);
  private static final TopicPartition B = new TopicPartition("b", 0);

  @TempDir private Path directory;
  private final Map<Integer, TestNode> nodes = new TreeMap<>();

  @AfterEach
  void stop() {
    TestNode.closeAll(nodes.values());
  }

  @Test
  void leaderMovesOnlyWhenItsPartitionIsElectedOrItsNodeStops() throws Exception {
    List.of(1, 2, 3).forEach(this::start);
    try (Admin admin = nodes.get(1).admin()) {
      Await.until(() -> admin.describeCluster().nodes().get().size() == 3, "three nodes");
      Map<Integer, List<Integer>> replicas = Map.of(0, List.of(1, 2, 3));
      TestNode.createTopics(
          admin, nodes.values(), List.of(new NewTopic("a", replicas), new NewTopic("b", replicas)));
      assertThat(elect(admin, A)).containsInstanceOf(ElectionNotNeededException.class);

      var reordered = Optional.of(new NewPartitionReassignment(List.of(3, 2, 1)));
      admin.alterPartitionReassignments(Map.of(A, reordered, B, reordered)).all().get();
      assertLeadersRemain(1, 1);
      assertThat(elect(admin, A)).isEmpty();
      assertLeadersRemain(3, 1);

      nodes.remove(3).close();
      start(3);
      assertLeadersRemain(2, 1);
      assertThat(admin.electLeaders(ElectionType.PREFERRED, null).partitions().get())
          .containsEntry(A, Optional.empty())
          .containsEntry(B, Optional.empty());
      assertLeadersRemain(3, 3);
      assertThat(setOf(A).id()).isEqualTo(setOf(B).id());
    }
  }

  private void start(int id) {
    Map<String, String> settings = new HashMap<>();
    settings.put("auto.leader.rebalance.enable", "false");
    settings.put("leader.imbalance.check.interval.seconds", "1");
    // A slow machine must not cause a failover.
    settings.put("milena.cluster.session.timeout", "30s");
    if (id > 1) {
      settings.put("milena.cluster.join", nodes.get(1).bootstrap());
    }
    nodes.put(id, TestNode.start(directory.resolve("node-" + id), settings));
  }

  private static Optional<Throwable> elect(Admin admin, TopicPartition partition) throws Exception {
    return admin
        .electLeaders(ElectionType.PREFERRED, Set.of(partition))
        .partitions()
        .get()
        .get(partition);
  }

  /** Writes to both partitions, and watches their leaders for several rounds of rebalancing. */
  private void assertLeadersRemain(int ofA, int ofB) throws Exception {
    TestNode.awaitSameMetadata(nodes.values());
    try (var producer = nodes.get(1).producer(Map.of())) {
      for (TopicPartition partition : List.of(A, B)) {
        Await.until(() -> setOf(partition).isr().size() == 3, "the full ISR of " + partition);
        producer.send(new ProducerRecord<>(partition.topic(), "value")).get();
      }
    }
    Await.await("stable leaders")
        .during(Duration.ofSeconds(3))
        .untilAsserted(() ->
            assertThat(List.of(setOf(A).leader(), setOf(B).leader())).containsExactly(ofA, ofB));
  }

  private ReplicaSetImage setOf(TopicPartition partition) {
    MetadataImage image = nodes.get(1).image();
    return image.replicaSetOf(image.topic(partition.topic()).partitions().getFirst());
  }
}

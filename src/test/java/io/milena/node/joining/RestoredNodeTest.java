package io.milena.node.joining;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts nodes of a cluster on a backup of their data, or without their disks. */
@Tag("extended")
class RestoredNodeTest {

  private static final TopicPartition REPLICATED = new TopicPartition("replicated", 0);

  private final Map<Integer, TestNode> nodes = new TreeMap<>();
  @TempDir Path directory;

  @AfterEach
  void stop() {
    TestNode.closeAll(nodes.values());
  }

  @Test
  void restoredNodeLeadsOnlyThePartitionsWithoutAnotherReplica() throws Exception {
    for (int id = 1; id <= 3; id++) {
      start(id, "node-" + id);
    }
    try (Admin admin = nodes.get(1).admin()) {
      TestNode.createTopics(
          admin,
          nodes.values(),
          List.of(
              new NewTopic("single", Map.of(0, List.of(3))),
              new NewTopic("replicated", Map.of(0, List.of(3, 2)))
                  .configs(Map.of("min.insync.replicas", "2", "durability", "fsync"))));
    }
    produce();
    nodes.remove(3).close();
    try (Stream<Path> files = Files.walk(directory.resolve("node-3"))) {
      for (Path file : files.toList()) {
        Files.copy(
            file,
            directory.resolve("backup").resolve(directory.resolve("node-3").relativize(file)));
      }
    }
    start(3, "node-3");
    produce();
    nodes.remove(2).close();
    nodes.remove(3).close();
    // Only a metadata leader that has kept running remembers what node 3 has acknowledged.
    nodes.remove(1).close();
    start(1, "node-1");

    start(3, "backup");
    try (Admin admin = nodes.get(1).admin()) {
      Await.until(() -> describe(admin, "single").leader() != null, "node 3 leads its only copy");
      assertThat(describe(admin, "replicated").leader()).isNull();

      start(2, "node-2");
      Await.until(() -> describe(admin, "replicated").isr().size() == 2, "node 3 catches up");
      assertThat(endOffset(admin)).isEqualTo(2);
    }
  }

  @Test
  void replicasWhoseDisksAreAllUnmountedElectNoEmptyLog() throws Exception {
    start(1, "node-1");
    startWithDisks();
    try (Admin admin = nodes.get(1).admin()) {
      TestNode.createTopics(
          admin,
          nodes.values(),
          List.of(
              new NewTopic("replicated", Map.of(0, List.of(3, 2)))
                  .configs(Map.of("min.insync.replicas", "2"))));
      produce();
      stopAndMoveDisks("disk-", "unmounted-");

      // The second start must not mistake the mount points for disks that have always been empty.
      for (int start = 0; start < 2; start++) {
        startWithDisks();
        MetadataImage image = nodes.get(3).image();
        ReplicaSetImage set = image.replicaSetOf(image.topic("replicated").partitions().getFirst());
        assertThat(set.offline()).as("%s", set).containsExactlyInAnyOrder(2, 3);
        assertThat(describe(admin, "replicated").leader()).isNull();
        stopAndMoveDisks("disk-", "disk-");
      }

      stopAndMoveDisks("disk-", "hidden-");
      stopAndMoveDisks("unmounted-", "disk-");
      startWithDisks();
      Await.until(() -> describe(admin, "replicated").isr().size() == 2, "both are in sync");
      assertThat(endOffset(admin)).isEqualTo(1);
    }
  }

  private void startWithDisks() throws IOException {
    for (int id = 2; id <= 3; id++) {
      Path disk = Files.createDirectories(directory.resolve("disk-" + id));
      start(id, "node-" + id, Map.of("log.dirs", disk.toString()));
    }
  }

  private void stopAndMoveDisks(String from, String to) throws IOException {
    for (int id = 2; id <= 3; id++) {
      Optional.ofNullable(nodes.remove(id)).ifPresent(TestNode::close);
      Files.move(directory.resolve(from + id), directory.resolve(to + id));
    }
  }

  private static long endOffset(Admin admin) throws Exception {
    return admin
        .listOffsets(Map.of(REPLICATED, OffsetSpec.latest()))
        .partitionResult(REPLICATED)
        .get()
        .offset();
  }

  private void produce() throws Exception {
    try (var producer = nodes.get(1).producer(Map.of())) {
      producer.send(new ProducerRecord<>(REPLICATED.topic(), "value")).get();
    }
  }

  private static TopicPartitionInfo describe(Admin admin, String topic) throws Exception {
    return admin
        .describeTopics(List.of(topic))
        .allTopicNames()
        .get()
        .get(topic)
        .partitions()
        .getFirst();
  }

  private void start(int id, String name) {
    start(id, name, Map.of());
  }

  private void start(int id, String name, Map<String, String> others) {
    Map<String, String> settings = new HashMap<>(others);
    settings.put("milena.metadata.voters", "1");
    if (id != 1) {
      settings.put("milena.cluster.join", nodes.get(1).bootstrap());
    }
    nodes.put(id, TestNode.start(directory.resolve(name), settings));
  }
}

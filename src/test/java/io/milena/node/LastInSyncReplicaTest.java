package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Node 4 is the last in-sync replica of several partitions and loses files, although node 5 has
 * every record. Nodes 1 to 3 keep the metadata quorum available while both are stopped.
 */
@Tag("extended")
@Timeout(240)
class LastInSyncReplicaTest {

  private static final int LAST = 4;
  private static final int PEER = 5;

  private static final String NO_ACTIVE_SEGMENT = "no-active-segment";
  private static final String TRUNCATED = "truncated";
  private static final String NO_DIRECTORY = "no-directory";
  private static final String NO_FIRST_SEGMENT = "no-first-segment";
  private static final String PARTIAL_BATCH = "partial-batch";
  private static final String LOST_EVERYWHERE = "lost-everywhere";
  private static final List<String> RECOVERABLE =
      List.of(NO_ACTIVE_SEGMENT, TRUNCATED, NO_DIRECTORY, NO_FIRST_SEGMENT, PARTIAL_BATCH);
  private static final List<String> TOPICS =
      Stream.concat(RECOVERABLE.stream(), Stream.of(LOST_EVERYWHERE)).toList();

  /** Each segment holds two of the four records. */
  private static final String VALUE = "v".repeat(400_000);

  private final Map<Integer, TestNode> nodes = new TreeMap<>();
  @TempDir Path directory;

  @AfterEach
  void stop() {
    TestNode.closeAll(nodes.values());
  }

  @Test
  void operatorMustAcceptOnlyALossThatAffectsAllReplicas() throws Exception {
    for (int node = 1; node <= PEER; node++) {
      start(node);
    }
    try (Admin admin = nodes.get(1).admin()) {
      write(admin);
      nodes.remove(PEER).close();
      nodes.remove(LAST).close();
      loseFiles();

      start(LAST);
      start(PEER);
      for (String topic : RECOVERABLE) {
        Await.until(() -> isCopied(topic), topic + " is copied");
        assertThat(offsets(topic)).as(topic).containsExactly(0L, 1L, 2L, 3L);
      }
      assertLossIsNotAccepted();
      nodes.remove(LAST).close();
      start(LAST);
      assertLossIsNotAccepted();

      allowUncleanElection(admin, LOST_EVERYWHERE);
      Await.until(() -> set(LOST_EVERYWHERE).isr().size() == 2, "the loss is accepted");
      assertThat(offsets(LOST_EVERYWHERE)).containsExactly(0L, 1L);
    }
  }

  private void start(int node) {
    Map<String, String> settings =
        node == 1 ? Map.of() : Map.of("milena.cluster.join", nodes.get(1).bootstrap());
    nodes.put(node, TestNode.start(directory.resolve("node-" + node), settings));
  }

  private void write(Admin admin) throws Exception {
    Await.until(() -> admin.describeCluster().nodes().get().size() == PEER, "all nodes are live");
    Map<String, String> configs = Map.of("segment.bytes", "1048576", "min.insync.replicas", "1");
    TestNode.createTopics(
        admin,
        nodes.values(),
        TOPICS.stream()
            .map(topic -> new NewTopic(topic, Map.of(0, List.of(LAST, PEER))).configs(configs))
            .toList());
    try (KafkaProducer<String, String> producer = nodes.get(1).producer(Map.of("acks", "all"))) {
      for (String topic : TOPICS) {
        for (int i = 0; i < 4; i++) {
          producer.send(new ProducerRecord<>(topic, VALUE)).get();
        }
      }
    }
  }

  private void loseFiles() throws IOException {
    Files.delete(segment(LAST, NO_ACTIVE_SEGMENT, 2));
    int batchBytes = (int) Files.size(segment(LAST, TRUNCATED, 2)) / 2;
    truncate(segment(LAST, TRUNCATED, 2), batchBytes);
    truncate(segment(LAST, PARTIAL_BATCH, 2), batchBytes / 2);
    Utils.delete(log(LAST, NO_DIRECTORY).toFile());
    Files.delete(segment(LAST, NO_FIRST_SEGMENT, 0));
    Files.delete(segment(LAST, LOST_EVERYWHERE, 2));
    Files.delete(segment(PEER, LOST_EVERYWHERE, 2));
  }

  private static void truncate(Path file, int sizeBytes) throws IOException {
    Files.write(file, Arrays.copyOf(Files.readAllBytes(file), sizeBytes));
  }

  private Path log(int node, String topic) {
    return directory.resolve("node-%d/partitions/%s-0".formatted(node, topic));
  }

  private Path segment(int node, String topic, long baseOffset) {
    return LogFiles.file(log(node, topic), baseOffset, LogFiles.LOG);
  }

  private ReplicaSetImage set(String topic) {
    MetadataImage image = nodes.get(1).image();
    return image.replicaSetOf(image.topic(topic).partitions().get(0));
  }

  private boolean isCopied(String topic) throws IOException {
    for (long baseOffset : List.of(0L, 2L)) {
      try {
        if (Files.mismatch(segment(LAST, topic, baseOffset), segment(PEER, topic, baseOffset))
            >= 0) {
          return false;
        }
      } catch (NoSuchFileException notCopiedYet) {
        return false;
      }
    }
    return set(topic).isr().size() == 2;
  }

  private void assertLossIsNotAccepted() {
    TestNode.awaitSameMetadata(nodes.values());
    assertThat(set(LOST_EVERYWHERE).leader()).isEqualTo(ReplicaSetImage.NO_LEADER);
    assertThat(set(LOST_EVERYWHERE).offline()).contains(LAST);
  }

  private static void allowUncleanElection(Admin admin, String topic) throws Exception {
    var allow =
        new AlterConfigOp(
            new ConfigEntry("unclean.leader.election.enable", "true"), AlterConfigOp.OpType.SET);
    admin
        .incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(allow)))
        .all()
        .get();
  }

  /** Returns the offsets of the records that a consumer receives. */
  private List<Long> offsets(String topic) {
    List<TopicPartition> partition = List.of(new TopicPartition(topic, 0));
    List<Long> offsets = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer =
        nodes.get(1).consumer(Map.of("fetch.max.wait.ms", "10"))) {
      consumer.assign(partition);
      consumer.seekToBeginning(partition);
      long end = consumer.endOffsets(partition).get(partition.getFirst());
      Await.until(
          () -> {
            consumer.poll(Duration.ofMillis(50)).forEach(record -> offsets.add(record.offset()));
            return consumer.position(partition.getFirst()) >= end;
          },
          "the consumer reaches the end of " + topic);
    }
    return offsets;
  }
}

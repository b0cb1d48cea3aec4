package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.NodeMode;
import io.milena.metadata.image.ReplicaSetImage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that real nodes lose no record with {@code acks=1} in any kind of planned leader change.
 */
class PlannedLeaderChangeTest {

  private static final String TOPIC = "t";
  private static final List<TopicPartition> PARTITIONS =
      IntStream.range(0, 6).mapToObj(index -> new TopicPartition(TOPIC, index)).toList();

  @TempDir Path directory;

  private final List<TestNode> nodes = new ArrayList<>();
  private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean isProducing = new AtomicBoolean(true);

  @AfterEach
  void stopNodes() {
    isProducing.set(false);
    TestNode.closeAll(nodes);
  }

  @Test
  void electionsMaintenanceReassignmentsAndShutdownsLoseNothing() throws Exception {
    startCluster();
    Thread producer = Thread.ofPlatform().daemon().start(this::produce);
    TestNode first = nodes.getFirst();
    for (int round = 1; round <= 12; round++) {
      int leader = 1 + round % 3;
      reassign(List.of(leader, 1 + leader % 3, 1 + (leader + 1) % 3));
      // An election is cancelled if the successor is slow, so it is repeated.
      Await.until(
          () -> {
            first.submit(new MetadataCommand.ElectLeaders(false, Optional.of(PARTITIONS)));
            return isTrueOfAllSets(set -> set.leader() == leader);
          },
          "the preferred leader");
      awaitAcknowledgements();
    }
    first.submit(new MetadataCommand.ChangeNodeMode(1, NodeMode.MAINTENANCE));
    Await.until(() -> isTrueOfAllSets(set -> set.leader() == 2), "the handover for maintenance");
    first.submit(new MetadataCommand.ChangeNodeMode(1, NodeMode.ACTIVE));
    awaitAcknowledgements();
    reassign(List.of(3, 1));
    awaitAcknowledgements();
    Await.until(
        () -> {
          first.submit(new MetadataCommand.ElectLeaders(false, Optional.of(PARTITIONS)));
          return isTrueOfAllSets(set -> set.leader() == 3);
        },
        "the leader that stops");
    awaitAcknowledgements();
    nodes.removeLast().close();
    awaitAcknowledgements();
    isProducing.set(false);
    producer.join();

    acknowledged.removeAll(consumeAll());
    assertThat(acknowledged).as("the lost records").isEmpty();
  }

  @Test
  void replicaThatWasDownDuringTheStopOfItsLeaderWaitsForIt() throws Exception {
    nodes.add(TestNode.start(directory.resolve("1"), Map.of("milena.metadata.voters", "1")));
    TestNode leader = join("2");
    TestNode follower = join("3");
    Map<Integer, List<Integer>> replicas =
        PARTITIONS.stream()
            .collect(Collectors.toMap(TopicPartition::partition, _ -> List.of(2, 3)));
    try (Admin admin = nodes.getFirst().admin()) {
      TestNode.createTopics(
          admin,
          nodes,
          List.of(new NewTopic(TOPIC, replicas).configs(Map.of("min.insync.replicas", "2"))));
    }
    nodes.remove(follower);
    follower.close();
    Thread producer = Thread.ofPlatform().daemon().start(this::produce);
    awaitAcknowledgements();
    isProducing.set(false);
    producer.join();

    nodes.remove(leader);
    leader.close();
    var _ = join("3");
    Await.until(() -> nodes.getFirst().image().canLead(3), "the follower is back");
    assertThat(isTrueOfAllSets(set -> set.leader() == ReplicaSetImage.NO_LEADER)).isTrue();
    var _ = join("2");
    Await.until(() -> isTrueOfAllSets(set -> set.isr().size() == 2), "both replicas are in sync");

    acknowledged.removeAll(consumeAll());
    assertThat(acknowledged).as("the lost records").isEmpty();
  }

  private TestNode join(String name) {
    nodes.add(
        TestNode.start(
            directory.resolve(name),
            Map.of(
                "milena.cluster.join",
                nodes.getFirst().bootstrap(),
                "milena.metadata.voters",
                "1")));
    return nodes.getLast();
  }

  private void startCluster() throws Exception {
    nodes.add(TestNode.start(directory.resolve("1")));
    for (String name : List.of("2", "3")) {
      nodes.add(
          TestNode.start(
              directory.resolve(name),
              Map.of("milena.cluster.join", nodes.getFirst().bootstrap())));
    }
    Map<Integer, List<Integer>> replicas =
        PARTITIONS.stream()
            .collect(Collectors.toMap(TopicPartition::partition, _ -> List.of(1, 2, 3)));
    try (Admin admin = nodes.getFirst().admin()) {
      TestNode.createTopics(
          admin,
          nodes,
          List.of(new NewTopic(TOPIC, replicas).configs(Map.of("min.insync.replicas", "1"))));
    }
  }

  private void reassign(List<Integer> replicas) throws Exception {
    nodes
        .getFirst()
        .submit(
            new MetadataCommand.AlterReassignments(
                PARTITIONS.stream()
                    .map(each -> new MetadataCommand.Reassignment(each, Optional.of(replicas)))
                    .toList(),
                true));
    Await.until(() -> isTrueOfAllSets(set -> set.replicas().equals(replicas)), "the reassignment");
  }

  private boolean isTrueOfAllSets(Predicate<ReplicaSetImage> condition) {
    var image = nodes.getFirst().image();
    return image.topic(TOPIC).partitions().stream().map(image::replicaSetOf).allMatch(condition);
  }

  private void awaitAcknowledgements() throws Exception {
    int before = acknowledged.size();
    Await.until(() -> acknowledged.size() > before + 100, "more acknowledgements");
  }

  private void produce() {
    try (KafkaProducer<String, String> producer =
        nodes
            .getFirst()
            .producer(
                Map.of(
                    "acks",
                    "1",
                    "enable.idempotence",
                    "false",
                    "linger.ms",
                    "0",
                    "retry.backoff.ms",
                    "10"))) {
      for (int number = 0; isProducing.get(); number++) {
        String value = Integer.toString(number);
        var _ =
            producer.send(
                new ProducerRecord<>(TOPIC, number % PARTITIONS.size(), null, value),
                (_, failure) -> {
                  if (failure == null) {
                    acknowledged.add(value);
                  }
                });
        LockSupport.parkNanos(500_000);
      }
    }
  }

  private Set<String> consumeAll() throws Exception {
    Set<String> values = new HashSet<>();
    try (KafkaConsumer<String, String> consumer = nodes.getFirst().consumer(Map.of())) {
      consumer.assign(PARTITIONS);
      consumer.seekToBeginning(PARTITIONS);
      Map<TopicPartition, Long> ends = consumer.endOffsets(PARTITIONS);
      Await.until(
          () -> {
            consumer.poll(Duration.ofMillis(50)).forEach(record -> values.add(record.value()));
            return PARTITIONS.stream().allMatch(each -> consumer.position(each) >= ends.get(each));
          },
          "the end of the partitions");
    }
    return values;
  }
}

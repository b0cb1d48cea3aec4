package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.InvariantViolation;
import io.milena.cli.Commands;
import io.milena.storage.ForgedLogs;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.ManifestEvent;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests topics with three replicas on three complete nodes in this JVM. The tests share the nodes,
 * and each has its own topic. Node 2 is never stopped.
 */
@Timeout(240)
@Order(1)
class ReplicatedTopicsTest {
  private static final int PARTITIONS = 6;

  @TempDir static Path directory;

  private static final Map<Integer, TestNode> nodes = new TreeMap<>();

  private String topic;

  @BeforeAll
  static void startNodes() {
    start(1);
    start(2, nodes.get(1).bootstrap());
  }

  @AfterAll
  static void stopNodes() {
    TestNode.closeAll(nodes.values());
  }

  @BeforeEach
  void createTopic(TestInfo test) throws Exception {
    // A failed test may have left a node stopped.
    for (int number : List.of(1, 3)) {
      if (!nodes.containsKey(number)) {
        start(number, nodes.get(2).bootstrap());
      }
    }
    Await.until(() -> live().equals(Set.of(1, 2, 3)), "three live nodes");
    topic = test.getTestMethod().orElseThrow().getName();
    try (Admin admin = nodes.get(2).admin()) {
      TestNode.createTopics(
          admin, nodes.values(), List.of(new NewTopic(topic, PARTITIONS, (short) 3)));
    }
    // After an earlier test's restart, leadership must not move back during this test.
    awaitPreferredLeaders();
  }

  private void awaitPreferredLeaders() throws Exception {
    Await.until(this::everyReplicaIsInSync, "every replica in sync");
    Await.until(
        () ->
            partitions().stream()
                .allMatch(each -> each.replicas().getFirst().equals(each.leader())),
        "the preferred leaders");
  }

  private static void start(int number, String... join) {
    nodes.put(
        number,
        TestNode.start(
            directory.resolve("node-" + number),
            join.length == 0 ? Map.of() : Map.of("milena.cluster.join", join[0])));
  }

  private Set<Integer> live() throws Exception {
    try (Admin admin = nodes.get(2).admin()) {
      Set<Integer> ids = new HashSet<>();
      admin.describeCluster().nodes().get(60, TimeUnit.SECONDS).forEach(node -> ids.add(node.id()));
      return ids;
    }
  }

  private List<TopicPartitionInfo> partitions() throws Exception {
    try (Admin admin = nodes.get(2).admin()) {
      return admin
          .describeTopics(List.of(topic))
          .allTopicNames()
          .get(60, TimeUnit.SECONDS)
          .get(topic)
          .partitions();
    }
  }

  private boolean everyReplicaIsInSync() throws Exception {
    return partitions().stream().allMatch(partition -> partition.isr().size() == 3);
  }

  private KafkaProducer<String, String> producer() {
    return nodes.get(2).producer(Map.of("acks", "all", "delivery.timeout.ms", "120000"));
  }

  private List<Future<RecordMetadata>> send(
      KafkaProducer<String, String> producer, int from, int to) {
    List<Future<RecordMetadata>> sent = new ArrayList<>();
    for (int i = from; i < to; i++) {
      String value = i + ":" + "x".repeat(i % 3_000);
      sent.add(producer.send(new ProducerRecord<>(topic, i % PARTITIONS, null, value)));
    }
    return sent;
  }

  private static void acknowledged(List<Future<RecordMetadata>> sent) throws Exception {
    for (Future<RecordMetadata> record : sent) {
      record.get(120, TimeUnit.SECONDS);
    }
  }

  /**
   * Returns the contents of the topic's segments on a node, keyed by partition directory and file
   * name.
   */
  private Map<String, byte[]> segments(int node) throws IOException {
    Map<String, byte[]> found = new TreeMap<>();
    // Walking the whole directory would fail on a temporary file that has been renamed meanwhile.
    Path partitions = directory.resolve("node-" + node).resolve("partitions");
    try (DirectoryStream<Path> logs = Files.newDirectoryStream(partitions, topic + "-*")) {
      for (Path log : logs) {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(log, "*.log")) {
          for (Path file : files) {
            found.put(log.getFileName() + "/" + file.getFileName(), Files.readAllBytes(file));
          }
        }
      }
    }
    return found;
  }

  private void awaitSameBytesEverywhere() throws Exception {
    for (int node : nodes.keySet()) {
      Await.until(() -> isSame(segments(1), segments(node)), "bytes of node " + node);
    }
    assertThat(segments(1)).hasSizeGreaterThanOrEqualTo(PARTITIONS);
  }

  private static boolean isSame(Map<String, byte[]> one, Map<String, byte[]> other) {
    return one.keySet().equals(other.keySet())
        && one.entrySet().stream()
            .allMatch(
                entry -> java.util.Arrays.equals(entry.getValue(), other.get(entry.getKey())));
  }

  /** Asserts that every record appears exactly once, in send order. */
  private void assertEachOnce(int count) {
    List<String> violations = new ArrayList<>();
    Map<Integer, Integer> last = new TreeMap<>();
    Set<Integer> seen = new TreeSet<>();
    try (KafkaConsumer<String, String> consumer = nodes.get(2).consumer(Map.of())) {
      List<TopicPartition> all = new ArrayList<>();
      for (int p = 0; p < PARTITIONS; p++) {
        all.add(new TopicPartition(topic, p));
      }
      consumer.assign(all);
      consumer.seekToBeginning(all);
      Map<TopicPartition, Long> ends = consumer.endOffsets(all, Duration.ofSeconds(60));
      Await.until(
          () -> {
            consumer
                .poll(Duration.ofMillis(200))
                .forEach(record -> {
                  int number = Integer.parseInt(record.value().split(":", 2)[0]);
                  Integer before = last.put(record.partition(), number);
                  if (!seen.add(number) || (before != null && before >= number)) {
                    violations.add("record " + number + " after " + before);
                  }
                });
            return all.stream().allMatch(each -> consumer.position(each) >= ends.get(each));
          },
          "all records are read");
    }
    if (seen.size() != count) {
      violations.add("%d records instead of %d".formatted(seen.size(), count));
    }
    InvariantViolation.assertNone(topic, violations);
  }

  @Test
  void replicasAreByteIdenticalAfterNodeRestarts() throws Exception {
    assertThat(partitions()).allSatisfy(partition -> assertThat(partition.replicas()).hasSize(3));
    int sent = 3_050;
    try (KafkaProducer<String, String> producer = producer()) {
      acknowledged(send(producer, 0, 3_000));
      for (int i = 3_000; i < sent; i++) {
        acknowledged(send(producer, i, i + 1));
      }
      awaitSameBytesEverywhere();
      for (int number : new int[] {3, 1}) {
        List<Future<RecordMetadata>> meanwhile = send(producer, sent, sent + 1_000);
        sent += 1_000;
        nodes.remove(number).close();
        acknowledged(meanwhile);
        acknowledged(send(producer, sent, sent + 500));
        sent += 500;
        start(number);
        Await.until(this::everyReplicaIsInSync, "every replica in sync again");
      }
    }
    awaitSameBytesEverywhere();
    assertEachOnce(sent);
  }

  private Path log(int node, int partition) throws IOException {
    Path partitionDirectory =
        directory.resolve("node-" + node).resolve("partitions").resolve(topic + "-" + partition);
    try (Stream<Path> files = Files.list(partitionDirectory)) {
      return files
          .filter(file -> file.toString().endsWith(".log"))
          .sorted()
          .findFirst()
          .orElseThrow();
    }
  }

  private static void flipBit(Path file) throws IOException {
    flipBit(file, Files.size(file) / 2);
  }

  private static void flipBit(Path file, long position) throws IOException {
    try (RandomAccessFile log = new RandomAccessFile(file.toFile(), "rw")) {
      log.seek(position);
      int was = log.read();
      log.seek(position);
      log.write(was ^ 1);
    }
  }

  private static void delete(Path path) throws IOException {
    try (Stream<Path> files = Files.walk(path)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  /**
   * The logs are corrupted while the node is stopped. Startup detects this because nothing is
   * marked as flushed, as after a kill -9.
   */
  @Test
  void replicaFoundCorruptAtStartupIsRestoredFromLeader() throws Exception {
    try (KafkaProducer<String, String> producer = producer()) {
      acknowledged(send(producer, 0, 3_000));
      nodes.remove(1).close();
      Path partitions = directory.resolve("node-1/partitions");
      ForgedLogs.forgetFlushes(partitions);
      for (int partition = 0; partition < PARTITIONS; partition++) {
        if (partition % 3 == 2) {
          delete(log(1, partition).getParent());
        } else {
          flipBit(log(1, partition));
        }
      }
      acknowledged(send(producer, 3_000, 3_600));
    }
    start(1);
    Await.until(this::everyReplicaIsInSync, "every replica in sync again");
    awaitSameBytesEverywhere();
    assertEachOnce(3_600);
  }

  @Test
  @Tag("extended")
  void replicaFoundCorruptAtStartupKeepsTheOnlyValidCopyOfLaterRecords() throws Exception {
    try (KafkaProducer<String, String> producer = producer()) {
      acknowledged(send(producer, 0, 3_000));
    }
    awaitSameBytesEverywhere();
    Map<String, byte[]> valid = segments(1);
    nodes.remove(1).close();
    ForgedLogs.append(log(1, 0).getParent(), new ManifestEvent.DamageRecorded(LogManifest.NONE, 0));
    long size = Files.size(log(1, 0));
    flipBit(log(1, 0), size / 4);
    flipBit(log(2, 0), size * 3 / 4);
    flipBit(log(3, 0), size * 3 / 4);

    start(1);

    Await.until(this::everyReplicaIsInSync, "every replica in sync again");
    assertThat(isSame(valid, segments(1))).as("node 1 is repaired").isTrue();
    Commands.run(0, "scrub", "--start", "--wait", "--bootstrap", nodes.get(2).bootstrap());
    awaitSameBytesEverywhere();
    assertEachOnce(3_000);
  }

  /**
   * The corrupt data is not read until a follower needs it, as with a segment that was sealed by a
   * restart.
   */
  @Test
  void leaderWithCorruptRecordsIsRepairedWhenFollowerNeedsThem() throws Exception {
    try (KafkaProducer<String, String> producer = producer()) {
      acknowledged(send(producer, 0, 3_000));
    }
    awaitSameBytesEverywhere();
    int leader = partitions().getFirst().leader().id();
    int follower = leader == 3 ? 1 : 3;
    nodes.remove(follower).close();
    delete(log(follower, 0).getParent());
    flipBit(log(leader, 0));
    start(follower, nodes.get(2).bootstrap());
    Await.until(this::everyReplicaIsInSync, "every replica in sync again");
    awaitSameBytesEverywhere();
    assertEachOnce(3_000);
  }

  /** Produces records to segments of 1 MiB. Each partition gets about 1.5 MB per 6,000 records. */
  private void produceToSmallSegments(int count) throws Exception {
    try (Admin admin = nodes.get(2).admin()) {
      ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
      AlterConfigOp small =
          new AlterConfigOp(new ConfigEntry("segment.bytes", "1048576"), AlterConfigOp.OpType.SET);
      admin
          .incrementalAlterConfigs(Map.of(resource, List.of(small)))
          .all()
          .get(60, TimeUnit.SECONDS);
    }
    try (KafkaProducer<String, String> producer = producer()) {
      acknowledged(send(producer, 0, count));
    }
  }

  private List<Path> segmentFiles(int node, int partition) throws IOException {
    try (Stream<Path> files = Files.list(log(node, partition).getParent())) {
      return files.filter(file -> file.toString().endsWith(LogFiles.LOG)).sorted().toList();
    }
  }

  @Test
  @Tag("extended")
  void replicaWithoutItsFirstSegmentKeepsTheOnlyValidCopyOfLaterRecords() throws Exception {
    produceToSmallSegments(6_000);
    nodes.remove(1).close();
    Files.delete(log(1, 0));
    for (int node : nodes.keySet()) {
      Path last = segmentFiles(node, 0).getLast();
      flipBit(last, Files.size(last) - 1);
    }

    start(1);

    Await.until(() -> Files.exists(log(1, 0)), "the log is copied again");
    Await.until(this::everyReplicaIsInSync, "every replica in sync again");
    Commands.run(0, "scrub", "--start", "--wait", "--bootstrap", nodes.get(2).bootstrap());
    assertEachOnce(6_000);
  }

  @Test
  @Tag("extended")
  void leaderWithoutAMiddleSegmentIsRepairedOnReadWithoutConsumerErrors() throws Exception {
    produceToSmallSegments(12_000);
    int led =
        partitions().stream()
            .filter(each -> each.replicas().getFirst().id() == 1)
            .findFirst()
            .orElseThrow()
            .partition();
    nodes.remove(1).close();
    assertThat(segmentFiles(1, led)).hasSizeGreaterThan(2);
    Files.delete(segmentFiles(1, led).get(1));
    start(1);
    awaitPreferredLeaders();

    assertEachOnce(12_000);
    Await.until(this::everyReplicaIsInSync, "every replica in sync again");
  }

  /** A standard consumer would fail on every poll after it had received the corrupt batch. */
  @Test
  void corruptSealedSegmentIsRepairedOnReadWithoutConsumerErrors() throws Exception {
    produceToSmallSegments(6_000);
    int leader = partitions().getFirst().leader().id();
    Path segment = log(leader, 0);
    byte[] valid = Files.readAllBytes(segment);
    assertThat(segments(leader)).hasSizeGreaterThan(PARTITIONS);
    flipBit(segment);
    assertEachOnce(6_000);
    Await.until(
        () ->
            Arrays.equals(
                Files.readAllBytes(segment),
                0,
                valid.length / 2 + 1,
                valid,
                0,
                valid.length / 2 + 1),
        "the corrupt replica is repaired");
    Await.until(this::everyReplicaIsInSync, "every replica in sync again");
  }

  @Test
  @Tag("extended")
  void scrubRepairsReplicasThatAreEachCorruptInDifferentPlaces() throws Exception {
    try (KafkaProducer<String, String> producer = producer()) {
      acknowledged(send(producer, 0, 3_000));
    }
    awaitSameBytesEverywhere();
    Map<String, byte[]> valid = segments(1);
    for (int node : nodes.keySet()) {
      flipBit(log(node, 0), Files.size(log(node, 0)) * node / 4);
    }
    int leader = partitions().getFirst().leader().id();

    // The pass verifies the topics of the other tests too, which contain no corruption.
    String output =
        Commands.run(0, "scrub", "--start", "--wait", "--bootstrap", nodes.get(2).bootstrap());

    assertThat(output).containsPattern("(?m)^ +3 +idle +\\d{4}-");
    for (int node : nodes.keySet()) {
      assertThat(isSame(valid, segments(node))).as("node %d is repaired", node).isTrue();
    }
    assertThat(partitions().getFirst().leader().id()).isEqualTo(leader);
    assertEachOnce(3_000);
  }

  @Test
  @Tag("extended")
  void partitionDirectoryRemovedAtRuntimeIsRestored() throws Exception {
    try (KafkaProducer<String, String> producer = producer()) {
      acknowledged(send(producer, 0, 3_000));
      awaitSameBytesEverywhere();
      Path removed = log(1, 0);
      delete(removed.getParent());
      Await.until(() -> Files.exists(removed), "the log is recreated");
      acknowledged(send(producer, 3_000, 3_600));
    }
    Await.until(this::everyReplicaIsInSync, "every replica in sync again");
    awaitSameBytesEverywhere();
    assertEachOnce(3_600);
  }

  /**
   * A starting node replays old metadata images, in one of which the partition is on another node.
   * The node used to delete the log at that point and lose all its records.
   */
  @Test
  void partitionReassignedAwayAndBackSurvivesRestart() throws Exception {
    TopicPartition partition = new TopicPartition("wanderer", 0);
    try (Admin admin = nodes.get(2).admin()) {
      TestNode.createTopics(
          admin, nodes.values(), List.of(new NewTopic(partition.topic(), Map.of(0, List.of(1)))));
    }
    try (KafkaProducer<String, String> producer = producer()) {
      for (int i = 0; i < 100; i++) {
        producer.send(new ProducerRecord<>(partition.topic(), "value-" + i));
      }
    }
    move(partition, 2);
    move(partition, 1);

    nodes.remove(1).close();
    start(1);

    Await.until(() -> live().equals(Set.of(1, 2, 3)), "node 1 again");
    try (KafkaConsumer<String, String> consumer = nodes.get(2).consumer(Map.of())) {
      assertThat(consumer.beginningOffsets(List.of(partition), Duration.ofSeconds(60)))
          .containsEntry(partition, 0L);
      assertThat(consumer.endOffsets(List.of(partition), Duration.ofSeconds(60)))
          .containsEntry(partition, 100L);
    }
  }

  private void move(TopicPartition partition, int node) throws Exception {
    try (Admin admin = nodes.get(2).admin()) {
      admin
          .alterPartitionReassignments(
              Map.of(partition, Optional.of(new NewPartitionReassignment(List.of(node)))))
          .all()
          .get(60, TimeUnit.SECONDS);
      Await.until(
          () -> admin.listPartitionReassignments().reassignments().get().isEmpty(),
          "the move to node " + node);
    }
  }
}

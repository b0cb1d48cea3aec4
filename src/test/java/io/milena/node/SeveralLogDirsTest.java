package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.milena.LogCapture;
import io.milena.SmallDisk;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.node.settings.StartupException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ReplicaInfo;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.errors.LogDirNotFoundException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.internals.Topic;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests multiple {@code log.dirs} from a client's view. */
@Timeout(240)
class SeveralLogDirsTest {

  private static final int NODE = 1;
  private static final int PARTITIONS = 4;

  @TempDir Path root;
  private Path data;
  private Path one;
  private Path two;

  @BeforeEach
  void name() {
    data = root.resolve("data");
    one = root.resolve("one");
    two = root.resolve("two");
  }

  private TestNode start() {
    return TestNode.start(
        data,
        Map.of(
            "log.dirs", one + "," + two, "replica.high.watermark.checkpoint.interval.ms", "200"));
  }

  private static void create(Admin admin, String topic) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, PARTITIONS, (short) 1))).all().get();
    Await.until(() -> placement(admin, topic).size() == PARTITIONS, "its logs are opened");
  }

  private static Map<String, LogDirDescription> describe(Admin admin) throws Exception {
    return admin.describeLogDirs(List.of(NODE)).allDescriptions().get().get(NODE);
  }

  /** Returns the log directory of each partition of a topic. */
  private static Map<Integer, String> placement(Admin admin, String topic) throws Exception {
    Map<Integer, String> placement = new TreeMap<>();
    describe(admin)
        .forEach((path, directory) ->
            directory
                .replicaInfos()
                .forEach((partition, info) -> {
                  if (partition.topic().equals(topic) && !info.isFuture()) {
                    placement.put(partition.partition(), path);
                  }
                }));
    return placement;
  }

  private static void write(TestNode node, String topic, int records) throws Exception {
    try (KafkaProducer<String, String> producer = node.producer(Map.of())) {
      List<Future<RecordMetadata>> sent = new ArrayList<>();
      for (int i = 0; i < records; i++) {
        sent.add(producer.send(new ProducerRecord<>(topic, i % PARTITIONS, null, "v" + i)));
      }
      producer.flush();
      for (Future<RecordMetadata> future : sent) {
        future.get();
      }
    }
  }

  private static List<String> read(TestNode node, TopicPartition partition) {
    List<String> values = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer = node.consumer(Map.of())) {
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      while (consumer.position(partition) < end) {
        for (ConsumerRecord<String, String> record :
            consumer.poll(java.time.Duration.ofMillis(200))) {
          values.add(record.value());
        }
      }
    }
    return values;
  }

  private static List<String> expected(int partition, int records) {
    List<String> values = new ArrayList<>();
    for (int i = partition; i < records; i += PARTITIONS) {
      values.add("v" + i);
    }
    return values;
  }

  @Test
  void newPartitionsAreSpreadAndFoundAgain() throws Exception {
    Map<Integer, String> placement;
    try (TestNode node = start();
        Admin admin = node.admin()) {
      create(admin, "t");
      placement = placement(admin, "t");
      assertThat(placement).hasSize(PARTITIONS);
      assertThat(placement.values()).contains(one.toString(), two.toString());
      assertThat(describe(admin).get(one.toString()).totalBytes()).isPresent();
      write(node, "t", 400);
    }
    assertThat(data.resolve("partitions/t-0")).doesNotExist();
    try (TestNode node = start();
        Admin admin = node.admin()) {
      assertThat(placement(admin, "t")).isEqualTo(placement);
      for (int partition = 0; partition < PARTITIONS; partition++) {
        assertThat(read(node, new TopicPartition("t", partition)))
            .isEqualTo(expected(partition, 400));
      }
    }
  }

  @Test
  void aReplicaMovesWhileItIsWritten() throws Exception {
    TopicPartition partition = new TopicPartition("t", 0);
    int written;
    try (TestNode node = start();
        Admin admin = node.admin()) {
      create(admin, "t");
      write(node, "t", 4_000);
      String target =
          placement(admin, "t").get(0).equals(one.toString()) ? two.toString() : one.toString();
      AtomicBoolean moved = new AtomicBoolean();
      List<Future<RecordMetadata>> sent = new ArrayList<>();
      try (KafkaProducer<String, String> producer =
          node.producer(Map.of("enable.idempotence", "true"))) {
        TopicPartitionReplica replica = new TopicPartitionReplica("t", 0, NODE);
        admin.alterReplicaLogDirs(Map.of(replica, target)).all().get();
        int next = 4_000;
        while (!moved.get() || next < 8_000) {
          sent.add(producer.send(new ProducerRecord<>("t", 0, null, "v" + next)));
          next += PARTITIONS;
          if (next % 400 == 0) {
            moved.set(target.equals(placement(admin, "t").get(0)));
          }
        }
        producer.flush();
        for (Future<RecordMetadata> future : sent) {
          future.get();
        }
        written = next;
      }
      assertThat(read(node, partition)).isEqualTo(expected(0, written));
      Path source = (target.equals(one.toString()) ? two : one).resolve("t-0");
      Await.until(() -> !Files.exists(source), "the old directory goes");
      assertThat(Path.of(target).resolve("t-0")).isDirectory();
    }
    try (TestNode node = start()) {
      assertThat(read(node, partition)).isEqualTo(expected(0, written));
    }
  }

  @Test
  void runningAndQueuedMovesResumeAfterACleanShutdown() throws Exception {
    Map<String, String> throttled =
        Map.of("log.dirs", one + "," + two, "replica.alter.log.dirs.io.max.bytes.per.second", "1");
    try (TestNode node = TestNode.start(data, throttled);
        Admin admin = node.admin()) {
      create(admin, "t");
      write(node, "t", 4_000);
      for (int partition = 0; partition < PARTITIONS; partition++) {
        TopicPartitionReplica replica = new TopicPartitionReplica("t", partition, NODE);
        admin.alterReplicaLogDirs(Map.of(replica, two.toString())).all().get();
      }
      assertThat(placement(admin, "t")).containsValue(one.toString());
    }
    try (TestNode node = start();
        Admin admin = node.admin()) {
      Await.until(
          () -> !placement(admin, "t").containsValue(one.toString()), "all logs have moved");
      assertThat(read(node, new TopicPartition("t", 0))).isEqualTo(expected(0, 4_000));
    }
  }

  @Test
  void rejectsMovesOfUnknownReplicaOrToUnknownDirectory() throws Exception {
    try (TestNode node = start();
        Admin admin = node.admin()) {
      create(admin, "t");
      TopicPartitionReplica replica = new TopicPartitionReplica("t", 0, NODE);
      assertThatThrownBy(() -> admin.alterReplicaLogDirs(Map.of(replica, "/nowhere")).all().get())
          .isInstanceOf(ExecutionException.class)
          .hasCauseInstanceOf(LogDirNotFoundException.class);
      // A replica that does not exist yet is later created in the requested directory (KIP-113).
      for (int partition = 0; partition < PARTITIONS; partition++) {
        TopicPartitionReplica later = new TopicPartitionReplica("later", partition, NODE);
        assertThatThrownBy(
                () -> admin.alterReplicaLogDirs(Map.of(later, two.toString())).all().get())
            .hasCauseInstanceOf(UnknownTopicOrPartitionException.class);
      }
      create(admin, "later");
      assertThat(placement(admin, "later").values()).containsOnly(two.toString());
    }
  }

  @Test
  void directoryOfflineAtStartupAffectsOnlyItsReplicas() throws Exception {
    Map<Integer, String> placement;
    try (TestNode node = start();
        Admin admin = node.admin()) {
      create(admin, "t");
      placement = placement(admin, "t");
      write(node, "t", 400);
    }
    Path movedAside = root.resolve("aside");
    Files.move(two, movedAside);
    Files.writeString(two, "a disk that is not there");
    try (TestNode node = start();
        Admin admin = node.admin()) {
      assertThat(describe(admin).get(two.toString()).error())
          .isInstanceOf(KafkaStorageException.class);
      for (int partition = 0; partition < PARTITIONS; partition++) {
        if (placement.get(partition).equals(one.toString())) {
          assertThat(read(node, new TopicPartition("t", partition)))
              .isEqualTo(expected(partition, 400));
        } else {
          assertThat(one.resolve("t-" + partition))
              .as("not recreated as an empty log")
              .doesNotExist();
        }
      }
      create(admin, "new");
      assertThat(placement(admin, "new").values()).hasSize(PARTITIONS).containsOnly(one.toString());
    }
    Files.delete(two);
    Files.move(movedAside, two);
    try (TestNode node = start()) {
      for (int partition = 0; partition < PARTITIONS; partition++) {
        assertThat(read(node, new TopicPartition("t", partition)))
            .isEqualTo(expected(partition, 400));
      }
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aDiskThatIsNotMountedIsWaitedForAndItsMountPointStaysEmpty() throws Exception {
    Optional<SmallDisk> mounted = SmallDisk.mount(root.resolve("device"), "64m");
    assumeTrue(mounted.isPresent(), "mounting a file system is not allowed here");
    try (SmallDisk disk = mounted.get()) {
      List<Integer> late;
      try (SmallDisk _ = disk.bindTo(two);
          TestNode node = start();
          Admin admin = node.admin()) {
        create(admin, "t");
        write(node, "t", 400);
        admin
            .alterReplicaLogDirs(Map.of(new TopicPartitionReplica("t", 0, NODE), two.toString()))
            .all()
            .get();
        Await.until(() -> partitionsIn(admin, "t", two).contains(0), "the log has moved");
        late = partitionsIn(admin, "t", two);
      }
      try (TestNode node = start();
          Admin admin = node.admin()) {
        assertThat(leaderless(node, "t")).isEqualTo(late);
        create(admin, "new");
        write(node, "new", 40);
        assertThat(two).isEmptyDirectory();

        try (SmallDisk _ = disk.bindTo(two)) {
          Await.until(() -> leaderless(node, "t").isEmpty(), "the node uses the disk");
          for (int partition = 0; partition < PARTITIONS; partition++) {
            assertThat(read(node, new TopicPartition("t", partition)))
                .isEqualTo(expected(partition, 400));
          }
          node.close();
        }
      }
    }
  }

  @Test
  void onlyCopiesInAnEmptiedDirectoryStayOfflineUntilTheyReturnOrTheirLossIsAccepted()
      throws Exception {
    List<Integer> lost;
    try (TestNode node = start();
        Admin admin = node.admin()) {
      create(admin, "t");
      lost = partitionsIn(admin, "t", two);
      assertThat(lost).hasSize(PARTITIONS / 2);
      write(node, "t", 400);
    }
    Path disk = Files.move(two, root.resolve("unmounted"));
    Files.createDirectory(two);
    try (LogCapture log = LogCapture.of(Class.forName("io.milena.replication.actor.LostLogs"));
        TestNode node = start()) {
      assertThat(leaderless(node, "t")).isEqualTo(lost);
      assertThat(log.messages())
          .anySatisfy(message ->
              assertThat(message)
                  .contains(two.toString(), "t-" + lost.getFirst(), "mount", "unclean"));
    }

    // The mount point has been used by now, and receives logs that the disk hides later.
    List<Integer> hidden;
    try (TestNode node = start();
        Admin admin = node.admin()) {
      assertThat(leaderless(node, "t")).isEqualTo(lost);
      create(admin, "new");
      hidden = partitionsIn(admin, "new", two);
      assertThat(hidden).isNotEmpty();
      write(node, "new", 40);
    }

    Files.move(two, root.resolve("hidden"));
    Files.move(disk, two);
    try (TestNode node = start();
        Admin admin = node.admin()) {
      for (int partition = 0; partition < PARTITIONS; partition++) {
        assertThat(read(node, new TopicPartition("t", partition)))
            .isEqualTo(expected(partition, 400));
      }
      assertThat(leaderless(node, "new")).isEqualTo(hidden);

      allowUncleanElection(admin, new ConfigResource(ConfigResource.Type.TOPIC, "new"));
      Await.until(() -> leaderless(node, "new").isEmpty(), "the partitions have a leader");
      write(node, "new", 40);
      assertThat(read(node, new TopicPartition("new", hidden.getFirst())))
          .isEqualTo(expected(hidden.getFirst(), 40));
    }
  }

  @Test
  void internalTopicsInARemovedDirectoryStayOfflineUntilTheirLossIsAccepted() throws Exception {
    String offsets = Topic.GROUP_METADATA_TOPIC_NAME;
    Map<TopicPartition, OffsetAndMetadata> commit =
        Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(7));
    List<Integer> lost;
    try (TestNode node = start();
        Admin admin = node.admin()) {
      create(admin, "t");
      admin.alterConsumerGroupOffsets("billing", commit).all().get();
      Await.until(() -> placement(admin, offsets).size() == PARTITIONS, "all logs are opened");
      lost = partitionsIn(admin, offsets, two);
      assertThat(lost).isNotEmpty();
    }
    Files.move(two, root.resolve("unmounted"));
    Files.createDirectory(two);
    try (TestNode node = TestNode.start(data, Map.of("log.dirs", one.toString()));
        Admin admin = node.admin()) {
      assertThat(leaderless(node, offsets)).isEqualTo(lost);

      allowUncleanElection(admin, new ConfigResource(ConfigResource.Type.TOPIC, offsets));
      // These group IDs cover all partitions.
      for (String group : List.of("a", "b", "c", "d")) {
        admin.alterConsumerGroupOffsets(group, commit).all().get();
      }
      assertThat(leaderless(node, "t")).isNotEmpty();

      allowUncleanElection(admin, new ConfigResource(ConfigResource.Type.BROKER, ""));
      Await.until(() -> leaderless(node, "t").isEmpty(), "the default applies to all topics");
    }
  }

  @Test
  void lossIsNotAcceptedWhileAFailedDirectoryMayHaveTheLog() throws Exception {
    Path three = root.resolve("three");
    Map<String, String> settings = Map.of("log.dirs", one + "," + two + "," + three);
    List<Integer> intact;
    try (TestNode node = TestNode.start(data, settings);
        Admin admin = node.admin()) {
      create(admin, "t");
      write(node, "t", 40);
      allowUncleanElection(admin, new ConfigResource(ConfigResource.Type.TOPIC, "t"));
      intact = partitionsIn(admin, "t", three);
      assertThat(intact).isNotEmpty();
    }
    Files.move(two, root.resolve("replaced"));
    Files.createDirectory(two);
    Path failed = Files.move(three, root.resolve("failed"));
    Files.createFile(three);
    try (TestNode node = TestNode.start(data, settings);
        Admin admin = node.admin()) {
      create(admin, "later"); // By then the node has applied the reports of its offline replicas.
      assertThat(placement(admin, "t")).doesNotContainKeys(intact.toArray(Integer[]::new));
    }
    Files.delete(three);
    Files.move(failed, three);
    try (TestNode node = TestNode.start(data, settings)) {
      assertThat(read(node, new TopicPartition("t", intact.getFirst())))
          .isEqualTo(expected(intact.getFirst(), 40));
    }
  }

  private static List<Integer> partitionsIn(Admin admin, String topic, Path directory)
      throws Exception {
    Map<Integer, String> placement = placement(admin, topic);
    placement.values().retainAll(List.of(directory.toString()));
    return List.copyOf(placement.keySet());
  }

  private static List<Integer> leaderless(TestNode node, String topic) {
    MetadataImage image = node.image();
    return image.topic(topic).partitions().stream()
        .filter(each -> image.replicaSetOf(each).leader() == ReplicaSetImage.NO_LEADER)
        .map(PartitionImage::partition)
        .toList();
  }

  private static void allowUncleanElection(Admin admin, ConfigResource resource) throws Exception {
    ConfigEntry entry = new ConfigEntry("unclean.leader.election.enable", "true");
    AlterConfigOp change = new AlterConfigOp(entry, AlterConfigOp.OpType.SET);
    admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
  }

  @Test
  void directoryFailureTakesOnlyItsReplicasOffline() throws Exception {
    try (TestNode node = start();
        Admin admin = node.admin()) {
      create(admin, "t");
      Map<Integer, String> placement = placement(admin, "t");
      write(node, "t", 400);
      Files.move(two, root.resolve("aside"));
      Await.until(
          () -> describe(admin).get(two.toString()).error() instanceof KafkaStorageException,
          "the directory is found dead");
      try (KafkaProducer<String, String> producer = node.producer(Map.of())) {
        for (int partition = 0; partition < PARTITIONS; partition++) {
          int each = partition;
          if (placement.get(partition).equals(one.toString())) {
            producer.send(new ProducerRecord<>("t", partition, null, "more")).get();
          } else {
            Await.until(() -> isWithoutLeader(admin, each), "its replicas are offline");
          }
        }
      }
      assertThat(node.node().failed().toCompletableFuture()).isNotDone();
      Files.move(one, root.resolve("aside too"));
      node.node().failed().toCompletableFuture().get(60, TimeUnit.SECONDS);
    }
  }

  private static boolean isWithoutLeader(Admin admin, int partition) throws Exception {
    TopicPartitionInfo info =
        admin
            .describeTopics(List.of("t"))
            .allTopicNames()
            .get()
            .get("t")
            .partitions()
            .get(partition);
    return info.leader() == null || info.leader().isEmpty();
  }

  @Test
  void usesLongerOfDuplicateLogsAndSetsOtherAside() throws Exception {
    Map<Integer, String> placement;
    try (TestNode node = start();
        Admin admin = node.admin()) {
      create(admin, "t");
      placement = placement(admin, "t");
      write(node, "t", 40);
    }
    // A crash during a move, or a disk that comes back, leaves such a duplicate.
    Path home = Path.of(placement.get(0));
    Path other = home.equals(one) ? two : one;
    copy(home.resolve("t-0"), other.resolve("t-0"));
    try (TestNode node = start()) {
      write(node, "t", 40);
      Files.createDirectories(other.resolve("unrelated"));
    }
    try (TestNode node = start()) {
      assertThat(read(node, new TopicPartition("t", 0))).hasSize(20);
    }
    assertThat(Files.exists(home.resolve("t-0")) ^ Files.exists(other.resolve("t-0"))).isTrue();
  }

  private static void copy(Path from, Path to) throws Exception {
    Files.createDirectories(to);
    try (var files = Files.list(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(file.getFileName()));
      }
    }
  }

  @Test
  void rejectsForeignOrOmittedLogDirectories() throws Exception {
    try (TestNode node = start()) {
      assertThat(node.node().nodeId()).isEqualTo(NODE);
    }
    Map<String, String> settings = new HashMap<>();
    settings.put("log.dirs", one + "," + root.resolve("three"));
    assertThatThrownBy(() -> TestNode.start(root.resolve("other"), settings))
        .isInstanceOf(StartupException.class)
        .hasMessageContainingAll(one.toString(), "belongs to node 1");
    Path single = root.resolve("single");
    try (TestNode node = TestNode.start(single);
        Admin admin = node.admin()) {
      create(admin, "t");
    }
    settings.put("log.dirs", root.resolve("four").toString());
    assertThatThrownBy(() -> TestNode.start(single, settings))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("log.dirs does not include " + single.resolve("partitions"));
    try (TestNode node = start();
        Admin admin = node.admin()) {
      create(admin, "t");
    }
    settings.put("log.dirs", one.toString());
    assertThatThrownBy(() -> TestNode.start(data, settings))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("log.dirs does not include " + two);
    settings.put("log.dirs", single.resolve("partitions") + "," + root.resolve("four"));
    try (TestNode node = TestNode.start(single, settings);
        Admin admin = node.admin()) {
      assertThat(placement(admin, "t").values()).containsOnly(single + "/partitions");
      ReplicaInfo info =
          describe(admin)
              .get(single + "/partitions")
              .replicaInfos()
              .get(new TopicPartition("t", 0));
      assertThat(info.isFuture()).isFalse();
    }
  }
}

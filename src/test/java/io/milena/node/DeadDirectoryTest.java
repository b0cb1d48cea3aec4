package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.http.HttpClients;
import io.milena.metadata.image.MetadataImage;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a two-node cluster in which one of a node's two log directories fails. */
@Timeout(240)
@Tag("extended")
class DeadDirectoryTest {

  private static final String TOPIC = "t";
  private static final int PARTITIONS = 4;

  @TempDir Path root;
  private final Map<Integer, TestNode> nodes = new TreeMap<>();

  private void start(int number) {
    Map<String, String> settings = new HashMap<>();
    settings.put("log.dirs", directory(number, "one") + "," + directory(number, "two"));
    settings.put("milena.http", "127.0.0.1:0");
    settings.put("replica.high.watermark.checkpoint.interval.ms", "200");
    if (number > 1) {
      settings.put("milena.cluster.join", nodes.get(1).bootstrap());
    }
    nodes.put(number, TestNode.start(root.resolve("node-" + number), settings));
  }

  private Path directory(int node, String name) {
    return root.resolve("disks-" + node).resolve(name);
  }

  @AfterEach
  void stop() {
    TestNode.closeAll(nodes.values());
  }

  private static List<TopicPartitionInfo> partitions(Admin admin) throws Exception {
    return admin
        .describeTopics(List.of(TOPIC))
        .allTopicNames()
        .get(60, TimeUnit.SECONDS)
        .get(TOPIC)
        .partitions();
  }

  private static List<Integer> leaders(Admin admin) throws Exception {
    return partitions(admin).stream()
        .map(partition -> partition.leader() == null ? -1 : partition.leader().id())
        .toList();
  }

  private static boolean isEverywhereInSync(Admin admin) throws Exception {
    return partitions(admin).stream().allMatch(partition -> partition.isr().size() == 2);
  }

  private static List<Integer> inDirectory(Admin admin, int node, Path directory) throws Exception {
    return admin
        .describeLogDirs(List.of(node))
        .allDescriptions()
        .get(60, TimeUnit.SECONDS)
        .get(node)
        .get(directory.toString())
        .replicaInfos()
        .entrySet()
        .stream()
        .filter(entry -> entry.getKey().topic().equals(TOPIC) && !entry.getValue().isFuture())
        .map(entry -> entry.getKey().partition())
        .sorted()
        .toList();
  }

  private static void write(KafkaProducer<String, String> producer, int records) throws Exception {
    List<Future<RecordMetadata>> sent = new ArrayList<>();
    for (int i = 0; i < records; i++) {
      sent.add(producer.send(new ProducerRecord<>(TOPIC, i % PARTITIONS, null, "v" + i)));
    }
    for (Future<RecordMetadata> record : sent) {
      record.get(60, TimeUnit.SECONDS);
    }
  }

  @Test
  void leadershipFailsOverAndHealthyDirectoryKeepsServing() throws Exception {
    start(1);
    start(2);
    try (Admin admin = nodes.get(1).admin();
        KafkaProducer<String, String> producer =
            nodes.get(1).producer(Map.of("acks", "all", "delivery.timeout.ms", "120000"))) {
      Map<Integer, List<Integer>> assignment = new HashMap<>();
      for (int i = 0; i < PARTITIONS; i++) {
        assignment.put(i, List.of(2, 1));
      }
      Await.until(
          () -> admin.describeCluster().nodes().get(60, TimeUnit.SECONDS).size() == 2, "two nodes");
      TestNode.createTopics(admin, nodes.values(), List.of(new NewTopic(TOPIC, assignment)));
      write(producer, 400);
      Await.until(() -> isEverywhereInSync(admin), "all in sync");
      Path two = directory(2, "two");
      List<Integer> lost = inDirectory(admin, 2, two);
      assertThat(lost).hasSize(PARTITIONS / 2);

      // A follower replica can move between directories just like a leader replica.
      Path home =
          directory(1, inDirectory(admin, 1, directory(1, "one")).contains(0) ? "one" : "two");
      Path target = directory(1, home.endsWith("one") ? "two" : "one");
      admin
          .alterReplicaLogDirs(Map.of(new TopicPartitionReplica(TOPIC, 0, 1), target.toString()))
          .all()
          .get(60, TimeUnit.SECONDS);
      write(producer, 400);
      Await.until(() -> inDirectory(admin, 1, target).contains(0), "the follower's log has moved");

      Files.move(two, root.resolve("aside"));
      Await.until(
          () -> {
            List<Integer> leaders = leaders(admin);
            return lost.stream().allMatch(partition -> leaders.get(partition) == 1);
          },
          "node 1 leads what was on the dead disk");
      write(producer, 400);
      try (InputStream cluster =
          URI.create(nodes.get(1).http() + "/cluster").toURL().openStream()) {
        assertThat(new String(cluster.readAllBytes(), StandardCharsets.UTF_8))
            .contains("\"dead_log_directories\":[{\"node\":2,\"path\":\"" + two + "\"}]");
      }
      for (TopicPartitionInfo partition : partitions(admin)) {
        boolean isLost = lost.contains(partition.partition());
        assertThat(partition.leader().id()).isEqualTo(isLost ? 1 : 2);
        assertThat(partition.isr().stream().map(Node::id))
            .containsExactlyInAnyOrderElementsOf(isLost ? List.of(1) : List.of(1, 2));
      }

      // If the directory is still offline at startup, the node starts with the remaining one.
      nodes.get(2).close();
      Files.writeString(two, "a disk that is not there");
      start(2);
      Await.until(
          () -> {
            List<Integer> leaders = leaders(admin);
            for (int i = 0; i < PARTITIONS; i++) {
              if (leaders.get(i) != (lost.contains(i) ? 1 : 2)) {
                return false;
              }
            }
            return true;
          },
          "node 2 leads what is on its other disk");
      write(producer, 400);

      nodes.get(2).close();
      Files.delete(two);
      Files.move(root.resolve("aside"), two);
      start(2);
      Await.until(
          () -> isEverywhereInSync(admin) && leaders(admin).equals(List.of(2, 2, 2, 2)),
          "all is as it was");
      write(producer, 400);
      replaceDisk(admin, producer);
    }
  }

  /** Follows docs/operations/replace-a-disk.md for the second disk of node 2. */
  private void replaceDisk(Admin admin, KafkaProducer<String, String> producer) throws Exception {
    Path two = directory(2, "two");
    List<Integer> lost = inDirectory(admin, 2, two);
    nodes.get(2).close();
    Utils.delete(two.toFile());
    Files.createDirectory(two);
    try (HttpClients first = new HttpClients(nodes.get(1).http())) {
      Await.until(
          () -> first.get("/health/safe-to-stop").body().contains("at risk: 4 partition(s)"),
          "node 1 is the only in-sync replica");
      assertThat(first.get("/health/safe-to-stop?wait=1").statusCode()).isEqualTo(503);
      assertThat(first.get("/health/safe-to-stop?hold=6").body()).startsWith("\nnot safe to stop");
      var held = new FutureTask<>(() -> first.get("/health/safe-to-stop?hold=1800").body());
      Thread.ofPlatform().start(held);
      start(2);
      assertThat(held.get().strip()).startsWith("safe to stop");
      try (HttpClients second = new HttpClients(nodes.get(2).http())) {
        Await.until(() -> second.get("/health/ready").statusCode() == 200, "node 2 is ready");
      }
      MetadataImage image = nodes.get(2).image();
      assertThat(image.topic(TOPIC).partitions())
          .allMatch(partition -> image.replicaSetOf(partition).isr().contains(2));
      Await.until(
          () -> first.get("/health/safe-to-stop?wait=5").statusCode() == 200, "node 1 may stop");
    }
    write(producer, 400);
    assertThat(inDirectory(admin, 2, two)).isNotEmpty();
    for (int partition : lost) {
      Await.until(
          () -> Files.mismatch(segment(2, partition), segment(1, partition)) < 0,
          "the same records on both nodes");
    }
  }

  private Path segment(int node, int partition) {
    return Stream.of("one", "two")
        .map(name -> directory(node, name).resolve(TOPIC + "-" + partition))
        .filter(Files::exists)
        .findFirst()
        .orElseThrow()
        .resolve("00000000000000000000.log");
  }
}

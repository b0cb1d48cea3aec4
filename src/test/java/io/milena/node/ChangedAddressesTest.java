package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.metadata.image.MetadataImage;
import io.milena.node.settings.StartupException;
import io.milena.testing.process.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a cluster whose nodes restart at different addresses. The configured addresses take
 * precedence.
 */
@Timeout(180)
class ChangedAddressesTest {

  private static final TopicPartition PARTITION = new TopicPartition("kept", 0);

  /** Starting a node blocks, and the common pool may have fewer threads than there are nodes. */
  private static final Executor THREADS = task -> Thread.ofPlatform().daemon().start(task);

  @TempDir Path directory;

  private final List<TestNode> running = new ArrayList<>();

  @AfterEach
  void stop() {
    TestNode.closeAll(running);
    running.clear();
  }

  private static List<String> freeAddresses(int count) throws IOException {
    List<String> addresses = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      addresses.add("127.0.0.1:" + FreePorts.next());
    }
    return addresses;
  }

  private static Map<String, String> settings(String address, List<String> join) {
    return Map.of(
        "listeners", "PLAINTEXT://" + address, "milena.cluster.join", String.join(",", join));
  }

  /** Starts the nodes concurrently, because each one waits for a majority. */
  private List<TestNode> start(String name, List<Map<String, String>> settings) {
    List<CompletableFuture<TestNode>> starting = new ArrayList<>();
    for (int i = 0; i < settings.size(); i++) {
      Path data = directory.resolve(name + i);
      Map<String, String> own = settings.get(i);
      starting.add(CompletableFuture.supplyAsync(() -> TestNode.start(data, own), THREADS));
    }
    List<TestNode> started = starting.stream().map(CompletableFuture::join).toList();
    running.addAll(started);
    return started;
  }

  private List<TestNode> start(String name, List<String> addresses, Map<String, String> more) {
    return start(
        name,
        addresses.stream()
            .map(address -> {
              Map<String, String> settings = new HashMap<>(settings(address, addresses));
              settings.putAll(more);
              return settings;
            })
            .toList());
  }

  /** Creates a cluster, writes one record and stops the cluster. */
  private void begin(List<String> addresses) throws Exception {
    TestNode first = start("node-", addresses, Map.of()).getFirst();
    int voters = addresses.size() % 2 == 0 ? addresses.size() - 1 : addresses.size();
    Await.until(() -> voters(first) == voters, "all voters");
    try (Admin admin = first.admin()) {
      NewTopic topic = new NewTopic(PARTITION.topic(), 1, (short) addresses.size());
      admin.createTopics(List.of(topic)).all().get(60, TimeUnit.SECONDS);
    }
    produce(first, "before");
    stop();
  }

  private static int voters(TestNode node) throws Exception {
    return node.node()
        .metadata()
        .status()
        .toCompletableFuture()
        .get(30, TimeUnit.SECONDS)
        .membership()
        .voters()
        .size();
  }

  private static void produce(TestNode node, String value) throws Exception {
    try (KafkaProducer<String, String> producer = node.producer(Map.of("acks", "all"))) {
      producer.send(new ProducerRecord<>(PARTITION.topic(), value)).get(60, TimeUnit.SECONDS);
    }
  }

  private static List<String> read(TestNode node) throws Exception {
    try (KafkaConsumer<String, String> consumer = node.consumer(Map.of())) {
      consumer.assign(List.of(PARTITION));
      long end = consumer.endOffsets(List.of(PARTITION)).get(PARTITION);
      List<String> read = new ArrayList<>();
      Await.until(
          () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> read.add(record.value()));
            return consumer.position(PARTITION) >= end;
          },
          "all records");
      return read;
    }
  }

  private static void assertAreAt(List<String> addresses, TestNode target) throws Exception {
    Await.until(
        () -> {
          TreeSet<String> live = new TreeSet<>();
          try (Admin admin = target.admin()) {
            admin.describeCluster().nodes().get(30, TimeUnit.SECONDS).stream()
                .map(node -> node.host() + ":" + node.port())
                .forEach(live::add);
          }
          return live.equals(new TreeSet<>(addresses));
        },
        "all nodes at their new addresses");
  }

  @Test
  void clusterKeepsRecordsWhenAllAddressesChange() throws Exception {
    begin(freeAddresses(3));
    List<String> elsewhere = freeAddresses(3);
    TestNode node = start("node-", elsewhere, Map.of()).getLast();
    assertAreAt(elsewhere, node);
    produce(node, "after");
    assertThat(read(node)).containsExactly("before", "after");
  }

  /**
   * The third node is configured with the old addresses and learns the new ones from the nodes that
   * moved.
   */
  @Test
  @Tag("extended")
  void unmovedNodeFindsMajorityAtNewAddresses() throws Exception {
    List<String> before = freeAddresses(3);
    begin(before);
    String stayed = before.getLast();
    List<String> after = Stream.concat(freeAddresses(2).stream(), Stream.of(stayed)).toList();
    TestNode node =
        start(
                "node-",
                List.of(
                    settings(after.get(0), List.of(stayed)),
                    settings(after.get(1), after),
                    settings(stayed, before)))
            .getFirst();
    assertAreAt(after, node);
    assertThat(read(node)).containsExactly("before");
  }

  @Test
  void rejectsCopyOfRunningClusterUnlessGivenNewClusterId() throws Exception {
    List<String> addresses = freeAddresses(2);
    begin(addresses);
    copy(directory.resolve("node-0"), directory.resolve("copy-0"));
    copy(directory.resolve("node-1"), directory.resolve("copy-1"));
    TestNode original = start("node-", addresses, Map.of()).getFirst();
    MetadataImage before = original.node().metadata().service().image();

    List<String> beside = freeAddresses(2);
    assertThatThrownBy(
            () -> TestNode.start(directory.resolve("copy-1"), settings(beside.get(1), beside)))
        .isInstanceOf(StartupException.class)
        .hasMessageContainingAll("is already running", "-o milena.cluster.copy-id=");

    Uuid id = Uuid.randomUuid();
    Map<String, String> asCopy = Map.of("milena.cluster.copy-id", id.toString());
    TestNode copy = start("copy-", beside, asCopy).getFirst();
    assertAreAt(beside, copy);
    produce(copy, "in the copy");
    assertThat(read(copy)).containsExactly("before", "in the copy");
    assertThat(copy.node().metadata().service().image().clusterId()).contains(id);

    assertThat(read(original)).containsExactly("before");
    MetadataImage after = original.node().metadata().service().image();
    assertThat(after.nodes()).isEqualTo(before.nodes());
    assertThat(after.clusterId()).isEqualTo(before.clusterId());
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }
}

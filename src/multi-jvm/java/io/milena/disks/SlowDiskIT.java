package io.milena.disks;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.ClientAccess;
import io.milena.disks.FaultyDisk.Operation;
import io.milena.testing.process.NodeProcess;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * While an operation on the files of one topic blocks, another topic is served. The operation stays
 * blocked until that has been shown, so the result does not depend on timing. With {@code
 * -Pfaults}, which expects an otherwise idle machine, the cases also check the delay.
 */
@Timeout(300)
@Isolated
@Tag("extended")
class SlowDiskIT {

  private static final String WHOLE_LIST = "whole-list";
  private static final Duration DELAY_MAX =
      Duration.ofMillis(Long.getLong("milena.faults.delay.ms", 500));

  /** Large enough that followers and consumers get it from the file, and not as a copy. */
  private static final String LARGE = "x".repeat(40_000);

  /** Large enough that a log syncs its own segment instead of the journal. */
  private static final String UNJOURNALED = "x".repeat(140_000);

  @TempDir Path directory;

  private final List<AutoCloseable> resources = new ArrayList<>();
  private TestInfo test;
  private FaultyDisk disk;
  private NodeProcess node;
  private ClientAccess access;

  @BeforeEach
  void compile(TestInfo info) throws Exception {
    test = info;
    disk = new FaultyDisk(directory.resolve("1"));
  }

  @AfterEach
  void close() throws Exception {
    disk.repair();
    for (AutoCloseable resource : resources.reversed()) {
      resource.close();
    }
  }

  private <T extends AutoCloseable> T closeLater(T resource) {
    resources.add(resource);
    return resource;
  }

  private void start(String... settings) throws Exception {
    node = closeLater(disk.startNode(List.of(), settings));
    access =
        List.of(settings).contains("milena.secure=true")
            ? ClientAccess.administrator(node.bootstrap(), node.data())
            : ClientAccess.open(node.bootstrap());
  }

  /** Creates a topic and uses it once, so that all connections exist and all code is loaded. */
  private TopicClient topic(NewTopic topic) throws Exception {
    TopicClient client = closeLater(new TopicClient(access, topic));
    client.roundTrip();
    return client;
  }

  private TopicClient topic(String name, int partitions, Map<String, String> configs)
      throws Exception {
    return topic(new NewTopic(name, partitions, (short) 1).configs(configs));
  }

  private static List<Future<?>> sendToEach(TopicClient topic, int partitions) {
    return IntStream.range(0, partitions).<Future<?>>mapToObj(i -> topic.send(i, LARGE)).toList();
  }

  /**
   * Probes while the fault holds, then repairs the disk and expects the blocked calls to finish.
   */
  private void assertServedWhileBlocked(
      FaultyDisk faulty, Callable<Duration> probe, List<? extends Future<?>> blocked)
      throws Exception {
    faulty.awaitHits(1);
    List<Long> delaysMs = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      delaysMs.add(probe.call().toMillis());
    }
    System.out.println(test.getDisplayName() + ": delays in ms " + delaysMs);
    if (test.getTags().contains(WHOLE_LIST)) {
      assertThat(delaysMs).allMatch(delay -> delay <= DELAY_MAX.toMillis());
    }
    assertThat(blocked).as("blocked calls").noneMatch(Future::isDone);
    faulty.repair();
    for (Future<?> call : blocked) {
      call.get(30, TimeUnit.SECONDS);
    }
    assertThat(node.output()).doesNotContain("ERROR");
  }

  @Test
  void aBlockedWriteDelaysNoOtherPartitionAndLaterWritesLeaveTheLoop() throws Exception {
    start();
    TopicClient healthy = topic("healthy", 1, Map.of());
    TopicClient slow = topic("slow", 1, Map.of());
    TopicClient alsoSlow = topic("slow-too", 1, Map.of());

    disk.block(Operation.WRITE, "slow");
    Future<?> first = slow.send(0, "first");
    disk.awaitHits(1);
    healthy.roundTrip();
    Future<?> second = alsoSlow.send(0, "second");
    assertThat(disk.awaitHits(2).get(1)).doesNotStartWith("milena-network");

    assertServedWhileBlocked(disk, healthy::roundTrip, List.of(first, second));
    assertThat(slow.receive(1).get()).containsExactly("first");
  }

  @Test
  void anAbortOnAnFsyncTopicFlushesTheTransactionIndexOfTheActiveSegment() throws Exception {
    start();
    topic("durable", 1, Map.of("durability", "fsync"));
    Producer<String, String> producer =
        closeLater(
            new KafkaProducer<>(
                Map.of("bootstrap.servers", node.bootstrap(), "transactional.id", "aborting"),
                new StringSerializer(),
                new StringSerializer()));
    producer.initTransactions();
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("durable", "aborted")).get();

    disk.blockTransactionIndexFlushes();
    producer.abortTransaction();
    disk.awaitHits(1);
  }

  @Test
  void blockedLogOutputDelaysNoRequestAndIsWrittenLater() throws Exception {
    start();
    TopicClient healthy = topic("healthy", 1, Map.of());

    disk.blockOutput();
    URI address = URI.create("//" + node.bootstrap());
    try (Socket socket = new Socket(address.getHost(), address.getPort())) {
      // The network loop logs a warning about a request with an unknown API key.
      socket
          .getOutputStream()
          .write(ByteBuffer.allocate(14).putInt(10).putShort((short) 999).array());
      assertThat(disk.awaitHits(1)).noneMatch(thread -> thread.startsWith("milena-network"));
    }
    healthy.roundTrip();

    disk.repair();
    node.terminate();
    assertThat(node.output()).contains("key 999");
  }

  @Tag(WHOLE_LIST)
  @ParameterizedTest(name = "{0} of {1} partitions with {2}={3}")
  @CsvSource({
    "WRITE, 1, durability, replicated",
    "WRITE, 50, durability, replicated",
    "OPEN, 5, segment.ms, 1", // Every append rolls the segment.
    "FLUSH, 1, durability, fsync",
    "FLUSH, 50, durability, fsync"
  })
  void blockedAppends(Operation operation, int partitions, String setting, String value)
      throws Exception {
    start();
    TopicClient healthy = topic("healthy", 1, Map.of(setting, value));
    TopicClient slow = topic("slow", partitions, Map.of(setting, value));
    for (Future<?> sent : sendToEach(slow, partitions)) {
      sent.get();
    }
    healthy.roundTrip();

    disk.block(operation, "slow");
    String record = operation == Operation.FLUSH ? UNJOURNALED : LARGE;
    assertServedWhileBlocked(
        disk,
        healthy::roundTrip,
        IntStream.range(0, partitions).mapToObj(i -> slow.send(i, record)).toList());
  }

  @Tag(WHOLE_LIST)
  @Test
  void blockedBackgroundSyncDelaysNotEvenItsOwnPartition() throws Exception {
    start();
    TopicClient slow = topic("slow", 1, Map.of());
    for (int i = 0; i < 10; i++) {
      slow.roundTrip(); // The log joins the journal.
    }

    disk.block(Operation.FLUSH, "slow");
    for (int i = 0; i < 40; i++) {
      slow.send(0, LARGE).get(30, TimeUnit.SECONDS);
    }
    assertThat(slow.receive(40).get(30, TimeUnit.SECONDS)).hasSize(40);
    assertServedWhileBlocked(disk, slow::roundTrip, List.of());
  }

  @Tag(WHOLE_LIST)
  @ParameterizedTest(name = "{0} for a consumer, secure: {1}")
  @CsvSource({"READ, false", "SENDFILE, false", "READ, true"})
  void blockedFetch(Operation operation, boolean isSecure) throws Exception {
    start("milena.secure=" + isSecure);
    TopicClient healthy = topic("healthy", 1, Map.of());
    TopicClient slow = topic("slow", 1, Map.of());

    disk.block(operation, "slow");
    slow.send(0, LARGE).get();
    Future<List<String>> received = slow.receive(1);
    assertServedWhileBlocked(disk, healthy::roundTrip, List.of(received));
    assertThat(received.get()).containsExactly(LARGE);
  }

  @Tag(WHOLE_LIST)
  @Test
  void blockedLookupByTimestamp() throws Exception {
    start();
    TopicClient healthy = topic("healthy", 1, Map.of());
    topic("slow", 1, Map.of());
    Admin admin = closeLater(access.admin());

    disk.block(Operation.READ, "slow");
    Future<?> found =
        admin.listOffsets(Map.of(new TopicPartition("slow", 0), OffsetSpec.forTimestamp(1))).all();
    assertServedWhileBlocked(disk, healthy::roundTrip, List.of(found));
  }

  @Tag(WHOLE_LIST)
  @Test
  void logsThatBlockWhileOpeningDoNotKeepAnotherTopicFromBeingCreated() throws Exception {
    start();
    Admin admin = closeLater(access.admin());

    disk.block(Operation.OPEN, "slow");
    admin.createTopics(List.of(new NewTopic("slow", 10, (short) 1)));
    disk.awaitHits(2);
    topic("healthy", 1, Map.of());
  }

  @Tag(WHOLE_LIST)
  @ParameterizedTest(name = "{0} for HTTP clients")
  @CsvSource({"READ", "SENDFILE"})
  void blockedDownloads(Operation operation) throws Exception {
    start("milena.http=127.0.0.1:0");
    topic("healthy", 1, Map.of());
    topic("slow", 1, Map.of());
    HttpClient http = access.httpClient();
    resources.add(http::shutdownNow);
    Callable<Duration> probe =
        () -> {
          long startNanos = System.nanoTime();
          download(http, "healthy").get(20, TimeUnit.SECONDS);
          return Duration.ofNanos(System.nanoTime() - startNanos);
        };
    probe.call();

    disk.block(operation, "slow");
    List<Future<?>> downloads = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      downloads.add(download(http, "slow"));
    }
    assertServedWhileBlocked(disk, probe, downloads);
  }

  private Future<?> download(HttpClient http, String topic) throws Exception {
    HttpRequest request =
        access
            .request(node.http() + "/log/" + topic + "/0/segments/00000000000000000000.log")
            .version(HttpClient.Version.HTTP_1_1)
            .build();
    return http.sendAsync(request, HttpResponse.BodyHandlers.ofByteArray())
        .thenAccept(response -> assertThat(response.statusCode()).isEqualTo(200));
  }

  /** Both topics are replicated over the same connection, and the producers wait for both nodes. */
  @Tag(WHOLE_LIST)
  @ParameterizedTest(name = "{0} on the {1}")
  @CsvSource({"WRITE, follower", "READ, leader", "SENDFILE, leader"})
  void blockedReplication(Operation operation, String role) throws Exception {
    String timeout = "milena.cluster.session.timeout=30s";
    start("node.id=1", timeout);
    FaultyDisk followerDisk = new FaultyDisk(directory.resolve("2"));
    closeLater(
        followerDisk.startNode(
            List.of(), "node.id=2", timeout, "milena.cluster.join=" + node.bootstrap()));
    TopicClient healthy = topic(replicated("healthy"));
    List<TopicClient> slow = new ArrayList<>();
    for (String name : List.of("slow-a", "slow-b", "slow-c")) {
      slow.add(topic(replicated(name)));
    }

    FaultyDisk faulty = role.equals("leader") ? disk : followerDisk;
    faulty.block(operation, "slow");
    List<Future<?>> blocked = new ArrayList<>();
    // Each probe follows a write to another slow partition, which has a response of its own.
    blocked.add(slow.removeFirst().send(0, LARGE));
    assertServedWhileBlocked(
        faulty,
        () -> {
          if (!slow.isEmpty()) {
            blocked.add(slow.removeFirst().send(0, LARGE));
          }
          return healthy.roundTrip();
        },
        // After a blocked sendfile the leader copies the records, which then arrive too.
        operation == Operation.SENDFILE ? List.of() : blocked);
  }

  private static NewTopic replicated(String name) {
    return new NewTopic(name, Map.of(0, List.of(1, 2))).configs(Map.of("min.insync.replicas", "2"));
  }
}

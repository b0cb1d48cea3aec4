package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.milena.cli.Commands;
import io.milena.storage.batch.BatchLayout;
import java.io.IOException;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Checks that nothing passes lost records until an operator accepts the loss. */
class LostRecordsTest {

  private static final TopicPartition T = new TopicPartition("t", 0);
  private static final String ERROR = "(corrupt)";

  /** Each record gets a segment of its own. */
  private static final Map<String, String> TINY_SEGMENTS = Map.of("internal.segment.bytes", "100");

  private final List<TestNode> nodes = new ArrayList<>();
  @TempDir Path directory;

  @AfterEach
  void stop() {
    TestNode.closeAll(nodes);
    nodes.clear();
  }

  @Test
  void recordsOfATransactionWhoseMarkerIsCorruptStayHidden() throws Exception {
    create(start(1), new NewTopic("t", 1, (short) 1));
    abortAndCommit();
    stop();
    corruptBatch(segment(1, "t-0", 0), 2);

    start(1);
    assertThat(consume("t", 0, 5)).containsExactly("0", ERROR);
    assertThat(consume("t", 3, 5)).containsExactly("committed");
    assertThat(http("GET", "/records?topic=t&from=earliest&isolation=read_committed", "").body())
        .doesNotContain("aborted");
    run(
        0,
        "groups",
        "config",
        "q",
        "--config",
        "share.isolation.level=read_committed",
        "--config",
        "share.auto.offset.reset=earliest");
    assertThat(takeJob()).contains("\"value\":\"0\"");
    FutureTask<String> nextJob = new FutureTask<>(this::takeJob);
    Thread.ofVirtual().start(nextJob);
    awaitDiagnosis("t-0");
    assertThat(run(1, "scrub", "--accept-loss", "t-0")).contains("2 to 2", "--execute");
    assertThat(consume("t", 0, 5)).containsExactly("0", ERROR);

    assertThat(accept("t-0")).contains("2 to 2", "transaction");
    StringBuilder jobs = new StringBuilder(nextJob.get());
    Await.until(
        () -> jobs.indexOf("committed") >= 0 || jobs.append(takeJob()).indexOf("committed") >= 0,
        "the queue continues");
    assertThat(jobs).doesNotContain("aborted");
    assertThat(consume("t", 0, 5)).containsExactly("0", "committed");
    stop();
    start(1);
    assertThat(consume("t", 0, 5)).containsExactly("0", "committed");
    run(0, "scrub", "--start", "--wait");
  }

  @Test
  void lossesOfAWholeTopicAreAcceptedWithOneCommand() throws Exception {
    create(start(1), new NewTopic("t", 3, (short) 1));
    try (var producer = nodes.getFirst().producer(Map.of())) {
      for (int i = 0; i < 9; i++) {
        producer.send(new ProducerRecord<>("t", i % 3, null, "value " + i)).get();
      }
    }
    stop();
    corruptBatch(segment(1, "t-0", 0), 1);
    corruptBatch(segment(1, "t-2", 0), 0);

    start(1);
    run(1, "scrub", "--start", "--wait");
    assertThat(run(1, "scrub", "--accept-loss", "t"))
        .contains("t-0 cannot read offsets 1 to 1", "t-2 cannot read offsets 0 to 0")
        .doesNotContain("t-1 ");
    assertThat(accept("t")).contains("t-0 has given up", "t-2 has given up").doesNotContain("t-1 ");

    assertThat(consume("t", 0, 3)).containsExactly("value 0", "value 6");
    assertThat(run(0, "scrub", "--accept-loss", "t")).contains("no known loss");
  }

  @Test
  void groupWaitsAtItsCorruptCommit() throws Exception {
    create(start(1), new NewTopic("t", 1, (short) 1));
    try (Admin admin = nodes.getFirst().admin()) {
      for (long offset : List.of(2L, 4L)) {
        admin.alterConsumerGroupOffsets("g", Map.of(T, new OffsetAndMetadata(offset))).all().get();
      }
    }
    stop();
    Path file = segment(1, "__consumer_offsets-0", 0);
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length - 1] ^= 1;
    Files.write(file, bytes);

    start(1);
    assertThatThrownBy(() -> committed(3_000)).hasCauseInstanceOf(TimeoutException.class);
    awaitDiagnosis("__consumer_offsets-0");
    assertThat(http("GET", "/metrics", "").body())
        .containsPattern("milena_partition_corruptions_unrepaired.*__consumer_offsets.* 1");
    produce("t", 0, 1);

    accept("__consumer_offsets-0");
    assertThat(committed(60_000)).isEqualTo(2);
    assertThat(http("GET", "/metrics", "").body())
        .doesNotContain("milena_partition_corruptions_unrepaired{");
  }

  @Test
  @Tag("extended")
  void missingSegmentsAreNeitherSkippedNorReused() throws Exception {
    Map<String, Integer> lost = Map.of("head", 0, "middle", 1, "tail", 3);
    start(1);
    for (String topic : lost.keySet()) {
      create(nodes.getFirst(), new NewTopic(topic, 1, (short) 1).configs(TINY_SEGMENTS));
      produce(topic, 0, 4);
    }
    stop();
    for (var each : lost.entrySet()) {
      Files.delete(segment(1, each.getKey() + "-0", each.getValue()));
    }
    start(1);
    stop();

    start(1);
    for (var each : lost.entrySet()) {
      String topic = each.getKey();
      produce(topic, 4, 5);
      List<String> before = numbers(0, each.getValue());
      assertThat(consume(topic, 0, 5)).as(topic).isEqualTo(concat(before, List.of(ERROR)));
      awaitDiagnosis(topic + "-0");
      accept(topic + "-0");
      assertThat(consume(topic, 0, 5))
          .as(topic)
          .isEqualTo(concat(before, numbers(each.getValue() + 1, 5)));
    }
  }

  @Test
  @Tag("extended")
  void lossInTheCompactedPartIsNotTakenForCompaction() throws Exception {
    Map<String, String> configs = new HashMap<>(TINY_SEGMENTS);
    configs.putAll(Map.of("cleanup.policy", "compact", "min.cleanable.dirty.ratio", "0"));
    create(start(1), new NewTopic("t", 1, (short) 1).configs(configs));
    produce("t", 0, 4);
    produce("t", 0, 2);
    Await.until(() -> !consume("t", 0, 4).contains("0"), "the log is compacted");
    stop();
    Files.delete(segment(1, "t-0", 3));
    start(1);
    stop();

    start(1);
    assertThat(consume("t", 2, 6)).containsExactly("2", ERROR);
    awaitDiagnosis("t-0");
    accept("t-0");
    assertThat(consume("t", 2, 6)).containsExactly("2", "0", "1");
  }

  @Test
  @Tag("extended")
  void registryWaitsAtALostSchema() throws Exception {
    start(1);
    assertThat(register("a", "int").body()).contains("\"id\":1");
    assertThat(register("b", "long").body()).contains("\"id\":2");
    stop();
    Files.delete(segment(1, "_schemas-0", 0));

    start(1);
    assertThat(register("c", "string").statusCode()).isEqualTo(503);
    awaitDiagnosis("_schemas-0");
    accept("_schemas-0");
    assertThat(register("c", "string").body()).as("no ID is reused").contains("\"id\":3");
  }

  @Test
  @Tag("extended")
  void gapIsReplicatedAsAGapAndAcceptedOnAllReplicas() throws Exception {
    startWithReplicatedTopic();
    Files.delete(segment(2, "t-0", 1));
    Files.delete(segment(3, "t-0", 1));
    startReplicas();

    reassign(1);
    assertThat(consume("t", 0, 4)).containsExactly("0", ERROR);
    reassign(1, 2, 3);
    accept("t-0");

    run(0, "scrub", "--start", "--wait");
    reassign(2);
    assertThat(consume("t", 0, 4)).containsExactly("0", "2", "3");
  }

  @Test
  @Tag("extended")
  void acceptanceKeepsTheRecordsThatAnotherReplicaHas() throws Exception {
    startWithReplicatedTopic();
    Files.delete(segment(2, "t-0", 1));
    Files.delete(segment(3, "t-0", 2));
    Files.delete(segment(2, "t-0", 3));
    startReplicas();

    awaitDiagnosis("t-0");
    accept("t-0");

    assertThat(consume("t", 0, 6)).isEqualTo(numbers(0, 6));
    run(0, "scrub", "--start", "--wait");
  }

  @Test
  @Tag("extended")
  void markerThatIsCorruptOnAllRunningReplicasIsReplacedOnEach() throws Exception {
    start(1);
    startReplicas();
    create(nodes.getFirst(), new NewTopic("t", Map.of(0, List.of(2, 3))));
    abortAndCommit();
    corruptBatch(segment(2, "t-0", 0), 2);
    corruptBatch(segment(3, "t-0", 0), 2);
    run(1, "scrub", "--start", "--wait");

    accept("t-0");

    run(0, "scrub", "--start", "--wait");
    for (int node : List.of(2, 3)) {
      reassign(node, 5 - node);
      Await.until(
          () ->
              nodes
                      .getFirst()
                      .image()
                      .replicaSetOf(nodes.getFirst().image().topic("t").partitions().getFirst())
                      .leader()
                  == node,
          "node " + node + " leads");
      assertThat(consume("t", 0, 5)).containsExactly("0", "committed");
    }
  }

  @Test
  @Tag("extended")
  void transactionCoordinatorWaitsAtItsCorruptState() throws Exception {
    create(start(1), new NewTopic("t", 1, (short) 1));
    abortAndCommit();
    stop();
    corruptBatch(segment(1, "__transaction_state-0", 0), 1);

    start(1);
    try (var producer =
        nodes.getFirst().producer(Map.of("transactional.id", "x", "max.block.ms", "3000"))) {
      assertThatThrownBy(producer::initTransactions).isInstanceOf(TimeoutException.class);
    }
    awaitDiagnosis("__transaction_state-0");

    accept("__transaction_state-0");
    try (var producer = nodes.getFirst().producer(Map.of("transactional.id", "x"))) {
      producer.initTransactions();
    }
  }

  /** Writes a record, an aborted one at offset 1, and a committed one at offset 3. */
  private void abortAndCommit() throws Exception {
    produce("t", 0, 1);
    try (var producer = nodes.getFirst().producer(Map.of("transactional.id", "x"))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("t", "aborted")).get();
      producer.abortTransaction();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("t", "committed")).get();
      producer.commitTransaction();
    }
    assertThat(consume("t", 0, 5)).containsExactly("0", "committed");
  }

  /** Writes six segments on nodes 2 and 3, and stops these nodes. */
  private void startWithReplicatedTopic() throws Exception {
    start(1);
    startReplicas();
    create(nodes.getFirst(), new NewTopic("t", Map.of(0, List.of(2, 3))).configs(TINY_SEGMENTS));
    produce("t", 0, 6);
    nodes.removeLast().close();
    nodes.removeLast().close();
  }

  private void startReplicas() {
    Map<String, String> join = Map.of("milena.cluster.join", nodes.getFirst().bootstrap());
    start(2, join);
    start(3, join);
  }

  private void reassign(Integer... replicas) throws Exception {
    try (Admin admin = nodes.getFirst().admin()) {
      admin
          .alterPartitionReassignments(
              Map.of(T, Optional.of(new NewPartitionReassignment(List.of(replicas)))))
          .all()
          .get();
      TestNode.awaitSameMetadata(nodes);
      Await.until(
          () -> admin.listPartitionReassignments().reassignments().get().isEmpty(),
          "the partition has moved");
    }
  }

  private TestNode start(int node) {
    return start(node, Map.of());
  }

  private TestNode start(int node, Map<String, String> extra) {
    Map<String, String> settings = new HashMap<>(extra);
    settings.put("offsets.topic.num.partitions", "1");
    settings.put("transaction.state.log.num.partitions", "1");
    settings.put("share.coordinator.state.topic.num.partitions", "1");
    settings.put("log.cleaner.backoff.ms", "100");
    settings.put("milena.http", "127.0.0.1:0");
    nodes.add(TestNode.start(directory.resolve("node-" + node), settings));
    return nodes.getLast();
  }

  private void create(TestNode node, NewTopic topic) throws Exception {
    try (Admin admin = node.admin()) {
      TestNode.createTopics(admin, nodes, List.of(topic));
    }
  }

  private void produce(String topic, int from, int to) throws Exception {
    try (var producer = nodes.getFirst().producer(Map.of())) {
      for (String number : numbers(from, to)) {
        producer.send(new ProducerRecord<>(topic, number, number)).get();
      }
    }
  }

  /** Returns the committed values in a range of offsets, with {@link #ERROR} for a failure. */
  private List<String> consume(String topic, long from, long to) {
    TopicPartition partition = new TopicPartition(topic, 0);
    List<String> values = new ArrayList<>();
    try (var consumer =
        nodes
            .getFirst()
            .consumer(
                Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest"))) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, from);
      Await.until(
          () -> {
            try {
              for (var record : consumer.poll(Duration.ofMillis(100))) {
                if (record.offset() < to) {
                  values.add(record.value());
                }
              }
              return consumer.position(partition) >= to;
            } catch (KafkaException failure) {
              assertThat(failure).hasMessageContaining("corrupt");
              return values.add(ERROR);
            }
          },
          "the consumer has reached the end or an error");
    }
    return values;
  }

  private long committed(int timeoutMs) throws Exception {
    try (Admin admin = nodes.getFirst().admin()) {
      return admin
          .listConsumerGroupOffsets("g", new ListConsumerGroupOffsetsOptions().timeoutMs(timeoutMs))
          .partitionsToOffsetAndMetadata()
          .get()
          .get(T)
          .offset();
    }
  }

  private String takeJob() throws Exception {
    return http("POST", "/jobs:take?group=q&topic=t", "").body();
  }

  private HttpResponse<String> register(String subject, String type) throws Exception {
    return http(
        "POST", "/subjects/" + subject + "/versions", "{\"schema\":\"\\\"" + type + "\\\"\"}");
  }

  private HttpResponse<String> http(String method, String path, String body) throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(
          HttpRequest.newBuilder(URI.create(nodes.getFirst().http() + path))
              .header("Content-Type", "application/json")
              .method(method, HttpRequest.BodyPublishers.ofString(body))
              .build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }

  private void awaitDiagnosis(String partition) {
    for (String command : List.of("cluster", "check")) {
      Await.await(command + " names the remedy")
          .untilAsserted(() -> {
            StringWriter out = new StringWriter();
            Commands.run(out, command, "--bootstrap", nodes.getFirst().bootstrap());
            assertThat(out.toString().replaceAll("\\s+", " "))
                .contains("scrub --accept-loss " + partition);
          });
    }
  }

  private String accept(String partition) {
    Logger logger = (Logger) LoggerFactory.getLogger("io.milena.replication.actor.replica");
    ListAppender<ILoggingEvent> logged = new ListAppender<>();
    logged.list = new CopyOnWriteArrayList<>();
    logged.start();
    logger.addAppender(logged);
    try {
      String output = run(0, "scrub", "--accept-loss", partition, "--execute");
      assertThat(logged.list)
          .filteredOn(event -> event.getFormattedMessage().contains("loss has been accepted"))
          .noneMatch(event -> event.getLevel().equals(Level.ERROR));
      return output;
    } finally {
      logger.detachAppender(logged);
    }
  }

  private String run(int exitCode, String... arguments) {
    return Commands.run(
        exitCode,
        concat(List.of(arguments), List.of("--bootstrap", nodes.getFirst().bootstrap()))
            .toArray(String[]::new));
  }

  private Path segment(int node, String partition, long baseOffset) {
    return directory.resolve(
        "node-%d/partitions/%s/%020d.log".formatted(node, partition, baseOffset));
  }

  private static void corruptBatch(Path file, long offset) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
    int at = 0;
    while (BatchLayout.baseOffset(bytes, at) < offset) {
      at += BatchLayout.sizeBytes(bytes, at);
    }
    bytes.array()[at + BatchLayout.sizeBytes(bytes, at) - 1] ^= 1;
    Files.write(file, bytes.array(), StandardOpenOption.WRITE);
  }

  private static List<String> numbers(int from, int to) {
    return IntStream.range(from, to).mapToObj(String::valueOf).toList();
  }

  private static List<String> concat(List<String> first, List<String> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }
}

package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.http.HttpClients;
import io.milena.sql.catalog.Metastore;
import io.milena.sql.http.QueryPositions;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the built-in retention on two nodes, whose files and objects the tests make look old. */
class BuiltInRetentionTest {

  private static final int RECORDS = 300;
  private static final int SEGMENT_RECORDS = 100;

  @TempDir static Path data;
  private static final List<TestNode> nodes = new ArrayList<>();
  private static Admin admin;
  private static KafkaProducer<String, String> producer;
  private static HttpClients http;
  private static int probes;

  @BeforeAll
  static void start() {
    Map<String, String> settings = new HashMap<>();
    settings.put("milena.http", "127.0.0.1:0");
    settings.put("milena.tier", "file:" + data.resolve("bucket"));
    settings.put("milena.tier.interval", "1s");
    settings.put("log.retention.check.interval.ms", "100");
    settings.put("share.coordinator.state.topic.num.partitions", "1");
    nodes.add(TestNode.start(data.resolve("first"), settings));
    settings.put("milena.cluster.join", nodes.getFirst().bootstrap());
    nodes.add(TestNode.start(data.resolve("second"), settings));
    admin = nodes.getFirst().admin();
    producer = nodes.getFirst().producer(Map.of());
    http = new HttpClients(nodes.getFirst().http());
  }

  @AfterAll
  static void stop() {
    http.close();
    producer.close();
    admin.close();
    TestNode.closeAll(nodes);
  }

  /** Creates a topic with three segments, whose records have timestamps of 1970. */
  private static void fill(String topic, Map<String, String> settings) throws Exception {
    TestNode.createTopics(
        admin, nodes, List.of(new NewTopic(topic, 1, (short) 2).configs(settings)));
    for (int i = 0; i < RECORDS; i++) {
      long timestampMs = Duration.ofDays(8L * (i / SEGMENT_RECORDS)).toMillis();
      var _ = producer.send(new ProducerRecord<>(topic, 0, timestampMs, "k", "v" + i));
      if (i % SEGMENT_RECORDS == SEGMENT_RECORDS - 1) {
        producer.flush();
      }
    }
  }

  /**
   * Ages files after the checks that are in progress have ended. Real files never become older
   * during a check, which may therefore combine their ages with the positions that it read before.
   */
  private static void ageAfterReaders(Predicate<String> files) throws Exception {
    awaitChecks();
    age("", files);
  }

  private static void age(String directory, Predicate<String> files) throws Exception {
    FileTime old = FileTime.from(Instant.now().minus(Duration.ofDays(8)));
    for (Path file : files(directory, files)) {
      try {
        Files.setLastModifiedTime(file, old);
      } catch (NoSuchFileException _) {
        // Retention has been faster.
      }
    }
  }

  private static List<Path> files(String directory, Predicate<String> files) {
    List<Path> found = new ArrayList<>();
    collect(data.resolve(directory), found);
    return found.stream().filter(file -> files.test(file.toString())).toList();
  }

  /** Unlike {@link Files#walk}, this tolerates files that disappear meanwhile. */
  private static void collect(Path path, List<Path> found) {
    found.add(path);
    Stream.ofNullable(path.toFile().list())
        .flatMap(Stream::of)
        .forEach(name -> collect(path.resolve(name), found));
  }

  private static Predicate<String> segmentsOf(String topic) {
    return file -> file.contains("/" + topic + "-0/") && file.endsWith(".log");
  }

  private static long offset(String topic, OffsetSpec spec) throws Exception {
    TopicPartition partition = new TopicPartition(topic, 0);
    return admin.listOffsets(Map.of(partition, spec)).partitionResult(partition).get().offset();
  }

  private static void awaitStart(String topic, long offset) throws Exception {
    Await.until(
        () -> offset(topic, OffsetSpec.earliest()) >= offset, topic + " starts at " + offset);
    assertThat(offset(topic, OffsetSpec.earliest())).as("the start of " + topic).isEqualTo(offset);
  }

  /** Waits until each node has emptied a topic of its own, which shows that it runs checks. */
  private static void awaitChecks() throws Exception {
    for (TestNode node : nodes) {
      String topic = "probe" + probes++;
      TestNode.createTopics(
          admin, nodes, List.of(new NewTopic(topic, Map.of(0, List.of(node.node().nodeId())))));
      producer.send(new ProducerRecord<>(topic, 0, 0L, "k", "v")).get();
      age("", segmentsOf(topic));
      awaitStart(topic, 1);
    }
  }

  private static void commit(String group, String topic, long offset) throws Exception {
    admin
        .alterConsumerGroupOffsets(
            group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset)))
        .all()
        .get();
  }

  private static void awaitFinding(String text) {
    Await.until(() -> http.get("/live/findings?follow=false").body().contains(text), text);
  }

  @Test
  void countsFromTheAppendUnlessALimitIsSet() throws Exception {
    fill("imported", Map.of());
    fill("limited", Map.of("retention.ms", "604800000"));
    awaitStart("limited", RECORDS);
    awaitChecks();
    assertThat(offset("imported", OffsetSpec.earliest())).isZero();

    // The files of the follower suffice, so a leader that was copied recently delays nothing.
    int leader =
        admin
            .describeTopics(List.of("imported"))
            .allTopicNames()
            .get()
            .get("imported")
            .partitions()
            .getFirst()
            .leader()
            .id();
    age(leader == nodes.getFirst().node().nodeId() ? "second" : "first", segmentsOf("imported"));
    awaitStart("imported", RECORDS);
    Await.until(
        () -> files("", segmentsOf("imported")).stream().allMatch(it -> it.toFile().length() == 0),
        "both replicas have deleted their segments");
  }

  @Test
  void waitsForAGroupAndNamesIt() throws Exception {
    fill("orders", Map.of());
    commit("billing", "orders", 150);
    ageAfterReaders(segmentsOf("orders"));
    awaitStart("orders", SEGMENT_RECORDS);
    awaitFinding("Group billing holds back retention");
    awaitFinding("150 expired offsets in orders-0");

    commit("billing", "orders", RECORDS);
    awaitStart("orders", RECORDS);
  }

  @Test
  void keepsWaitingJobsAndDeadLetters() throws Exception {
    fill("jobs", Map.of());
    fill("failed", Map.of("errors.deadletterqueue.group.enable", "true"));
    TopicPartition jobs = new TopicPartition("jobs", 0);
    admin.alterShareGroupOffsets("workers", Map.of(jobs, 210L)).all().get();
    ageAfterReaders(segmentsOf("jobs").or(segmentsOf("failed")));
    awaitStart("jobs", 2 * SEGMENT_RECORDS);
    awaitFinding("Group workers holds back retention");
    awaitFinding("Topic failed keeps old dead letters");
    assertThat(offset("failed", OffsetSpec.earliest())).isZero();

    admin.deleteShareGroups(List.of("workers")).all().get();
    awaitStart("jobs", RECORDS);
  }

  @Test
  void waitsForAQueryUntilItIsTerminated() throws Exception {
    fill("clicks", Map.of());
    String service = "_milena-sql-default";
    TestNode.createTopics(
        admin,
        nodes,
        List.of(new NewTopic(service, 1, (short) 2).configs(Map.of("cleanup.policy", "compact"))));
    String query =
        """
        {"uuid": "u", "topicIds": {"clicks": "%s"}, "startOffsets": {"clicks": [100]}}\
        """
            .formatted(nodes.getFirst().image().topic("clicks").id());
    producer.send(new ProducerRecord<>(service, "query/TOTALS", query)).get();
    ageAfterReaders(segmentsOf("clicks"));
    awaitStart("clicks", SEGMENT_RECORDS);
    awaitFinding("Query TOTALS holds back retention");

    String positions = Metastore.toJson(new QueryPositions(Map.of("clicks", List.of(250L))));
    producer.send(new ProducerRecord<>(service, "position/u", positions)).get();
    awaitStart("clicks", 2 * SEGMENT_RECORDS);
    producer.send(new ProducerRecord<>(service, "query/TOTALS", null)).get();
    awaitStart("clicks", RECORDS);
  }

  @Test
  void keepsTheDeadLettersOfQueriesAndPipelines() throws Exception {
    List<String> topics = List.of("a-sql-dead-letters", "copy-errors", "app-errors");
    for (String topic : topics) {
      fill(topic, Map.of());
      commit("connect-copy", topic, RECORDS);
    }
    ageAfterReaders(file -> topics.stream().anyMatch(topic -> segmentsOf(topic).test(file)));
    awaitStart("app-errors", RECORDS);
    awaitFinding("Topic a-sql-dead-letters keeps old dead letters");
    awaitFinding("Topic copy-errors keeps old dead letters");
  }

  @Test
  void deadLettersOfATableExpire() throws Exception {
    fill("customers", Map.of("cleanup.policy", "compact"));
    fill("customers-sql-dead-letters", Map.of());
    ageAfterReaders(segmentsOf("customers-sql-dead-letters"));
    awaitStart("customers-sql-dead-letters", RECORDS);
  }

  @Test
  void tieredRecordsCountFromTheirUploadAndWaitForAGroup() throws Exception {
    fill("tiered", Map.of("remote.storage.enable", "true"));
    Await.until(
        () -> offset("tiered", OffsetSpec.earliestLocal()) == RECORDS, "the records are uploaded");
    awaitChecks();
    assertThat(offset("tiered", OffsetSpec.earliest())).isZero();

    commit("archive", "tiered", 150);
    ageAfterReaders(file -> file.contains("/objects/"));
    awaitStart("tiered", SEGMENT_RECORDS);
    awaitFinding("Group archive holds back retention");
    commit("archive", "tiered", RECORDS);
    awaitStart("tiered", RECORDS);
  }
}

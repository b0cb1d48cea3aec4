package io.milena.http;

import static io.milena.http.TestWorker.values;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.cli.Commands;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the settings of a queue and the headers of its jobs affect delivery. */
@Timeout(180)
class QueueRulesTest {

  private static final String EXPIRY = "share.expiry.enable";
  private static final String DELAY = "share.delay.enable";
  private static final String DLQ = "errors.deadletterqueue.topic.name";

  @TempDir static Path data;
  private static TestNode node;
  private static HttpClients http;
  private static Admin admin;
  private static KafkaProducer<String, String> producer;

  @BeforeAll
  static void start() {
    node =
        TestNode.start(
            data,
            Map.of(
                "milena.http",
                "127.0.0.1:0",
                "share.coordinator.state.topic.num.partitions",
                "1",
                "group.share.record.lock.duration.ms",
                "600000"));
    producer = node.producer(Map.of("linger.ms", "60000", "compression.type", "zstd"));
    admin = node.admin();
    http = new HttpClients(node.http());
  }

  @AfterAll
  static void stop() {
    http.close();
    admin.close();
    producer.close();
    node.close();
  }

  private static TestWorker queue(String name, String... settings) throws Exception {
    TestWorker worker = new TestWorker(http, name, null);
    worker.configure(admin, settings);
    admin
        .createTopics(
            List.of(
                new NewTopic(name, 1, (short) 1)
                    .configs(Map.of("errors.deadletterqueue.group.enable", "true"))))
        .all()
        .get();
    Await.until(() -> node.knows(name), "the topic");
    return worker;
  }

  /** Sends jobs with one key. A value of the form NAME=VALUE is also the job's header. */
  private static void send(TestWorker worker, String... values) {
    for (String value : values) {
      var job = new ProducerRecord<>(worker.queue(), "k", value);
      String[] header = value.split("=", 2);
      if (header.length == 2) {
        job.headers().add(header[0], Utils.utf8(header[1]));
      }
      var _ = producer.send(job);
    }
    producer.flush();
  }

  @Test
  void defaultQueueRunsTheCommittedJobsThatExistAndBacksOff() throws Exception {
    TestWorker worker = queue("defaults");
    try (var transactional = node.producer(Map.of("transactional.id", "defaults"))) {
      transactional.initTransactions();
      transactional.beginTransaction();
      transactional.send(new ProducerRecord<>(worker.queue(), "aborted")).get();
      transactional.abortTransaction();
      // The built-in retention keeps a waiting job, so its age does not cancel its retry.
      producer.send(new ProducerRecord<>(worker.queue(), 0, 1L, "k", "old"));
      producer.flush();
      transactional.beginTransaction();
      transactional.send(new ProducerRecord<>(worker.queue(), "open")).get();

      List<JsonNode> jobs = worker.take(1);
      assertThat(values(jobs)).containsExactly("old");
      long releasedAtMs = System.currentTimeMillis();
      worker.decide("release", jobs, Map.of());
      assertThat(values(worker.take("timeout=20000&limit=10"))).containsExactly("old");
      assertThat(System.currentTimeMillis() - releasedAtMs).isGreaterThanOrEqualTo(1000);
    }
  }

  @Test
  void failedJobIsKeptWithItsContentForAnyGroupId() throws Exception {
    TestWorker worker = queue("kept");
    // This is nearly max.message.bytes, which the letter with its headers exceeds.
    byte[] random = new byte[1024 * 1024 - 100];
    new Random(1).nextBytes(random);
    try (var plain =
        new KafkaProducer<>(
            Map.<String, Object>of("bootstrap.servers", node.bootstrap()),
            new ByteArraySerializer(),
            new ByteArraySerializer())) {
      plain.send(new ProducerRecord<>("kept", random)).get();
    }
    String group = "Zoë's/queue: " + "x".repeat(300);
    String take = "/jobs:take?timeout=20000&topic=kept&group=" + URLEncoder.encode(group, UTF_8);

    worker.decide("reject", TestWorker.jobsOf(worker.post(take, "")), Map.of());

    assertThat(awaitLetter("__dlq.kept").path("valueBase64").binaryValue()).isEqualTo(random);
    assertThat(groups("dead-letters", group)).contains("kept-0@0", "rejected");
    assertThat(admin.listTopics().names().get()).doesNotContain("__dlq.kept");
  }

  @Test
  void jobWhoseLetterCannotBeWrittenWaitsVisiblyWhileOthersRun() throws Exception {
    TestWorker worker = queue("stuck");
    var letters = new NewTopic("__dlq.stuck", 1, (short) 1);
    admin.createTopics(List.of(letters.configs(Map.of("cleanup.policy", "compact")))).all().get();
    send(worker, "poison");
    worker.decide("reject", worker.take(1), Map.of());
    send(worker, "next");

    worker.accept(worker.take(1));
    Await.until(() -> groups("describe", "stuck").contains("Set cleanup.policy=delete"), "a cause");
    assertThat(groups("describe", "stuck")).contains("lag 1", "0 dead-lettered");

    admin.deleteTopics(List.of("__dlq.stuck")).all().get();
    Await.until(() -> groups("describe", "stuck").contains("1 dead-lettered"), "the letter");
    assertThat(awaitLetter("__dlq.stuck").path("value").asText()).isEqualTo("poison");
  }

  @Test
  void kafkasSettingsSkipEarlierJobsAndDiscardFailedOnes() throws Exception {
    TestWorker worker = queue("kafkas", "share.auto.offset.reset", "latest", DLQ, "");
    send(worker, "early");
    assertThat(worker.take("timeout=0")).isEmpty();
    send(worker, "poison");

    worker.decide("reject", worker.take(1), Map.of());

    Await.until(
        () -> groups("describe", "kafkas").contains("0 dead-lettered, 1 discarded"), "the count");
    assertThat(node.image().topic("__dlq.kafkas")).isNull();
  }

  @Test
  void concurrentRequestsSendALetterBackOnceAndNeverOverALaterJob() throws Exception {
    TestWorker worker = queue("resent");
    send(worker, "v1", "v2");
    worker.decide("reject", worker.take(2), Map.of());
    Await.until(() -> groups("describe", "resent").contains("2 dead-lettered"), "the letters");
    String letters =
        """
        {"topic": "__dlq.resent", "to": "origin",
         "records": [{"partition": 0, "offset": 0}, {"partition": 0, "offset": 1}]}\
        """;

    var requests =
        IntStream.range(0, 6).mapToObj(_ -> worker.start("/records:resend", letters)).toList();

    List<String> results = new ArrayList<>();
    for (var request : requests) {
      JsonNode records = Responses.JSON.readTree(request.get().body()).path("records");
      assertThat(records.at("/0/result").asText()).as("%s", records).isEqualTo("outdated");
      results.add(records.at("/1/result").asText());
    }
    assertThat(results).containsOnlyOnce("sent").doesNotContain("failed");
    String status =
        worker.post("/dead-letters:status", letters.replace("\"to\": \"origin\",", "")).body();
    assertThat(Responses.JSON.readTree(status).findValuesAsText("status"))
        .containsExactly("new", "sent");
    assertThat(groups("dead-letters", "resent")).containsPattern("resent-0@1 +sent");
    assertThat(groups("redrive", "resent", "--all", "--send-outdated", "--execute"))
        .contains("resent as offset 3", "1 resent");
    assertThat(values(worker.take(2))).containsExactly("v2", "v1");
  }

  private static JsonNode awaitLetter(String topic) throws Exception {
    String path = "/records?topic=" + topic;
    Await.until(() -> http.get(path).body().contains("__dlq.errors.cause"), "a dead letter");
    return Responses.JSON.readTree(http.get(path).body()).at("/records/0");
  }

  private static String groups(String... arguments) {
    return Commands.run(
        0,
        Stream.of(List.of("groups"), List.of(arguments), List.of("-b", node.bootstrap()))
            .flatMap(List::stream)
            .toArray(String[]::new));
  }

  @ParameterizedTest
  @ValueSource(strings = {"expires-at=soon", "deliver-after-ms=999999999999"})
  void invalidJobFailsInItsTurnAndBlocksItsKey(String header) throws Exception {
    TestWorker worker =
        queue(
            header.replace('=', '-'),
            "share.order",
            "key",
            "share.order.on.failure",
            "block",
            EXPIRY,
            "true",
            DELAY,
            "true");
    send(worker, "before", header, "after");

    List<JsonNode> first = worker.take(1);
    assertThat(values(first)).containsExactly("before");
    worker.accept(first);
    assertThat(worker.take("timeout=0")).isEmpty();

    worker.configure(admin, "share.order.on.failure", "continue");
    assertThat(values(worker.take(1))).containsExactly("after");
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "key"})
  void enablingExpiryAndDelaysKeepsLocksAndAppliesToWaitingJobs(String order) throws Exception {
    TestWorker worker = queue("enable-" + order, "share.order", order);
    send(worker, "running", "expires-at=1", "deliver-after-ms=86400000", "next");
    List<JsonNode> running = worker.take(1);

    worker.configure(admin, EXPIRY, "true", DELAY, "true");
    producer.send(new ProducerRecord<>(worker.queue(), "other", "other"));
    producer.flush();
    List<JsonNode> later = new ArrayList<>(worker.take(1));
    worker.accept(running);
    later.addAll(worker.take(1));

    assertThat(values(later)).containsExactlyInAnyOrder("next", "other");
  }

  @Test
  void expiredJobDoesNotCirculateBetweenDeadLetterTopics() throws Exception {
    TestWorker left = queue("dlq.left", EXPIRY, "true");
    TestWorker right = queue("dlq.right", EXPIRY, "true", DLQ, "dlq.left");
    left.configure(admin, DLQ, "dlq.right");
    send(left, "expires-at=1");

    assertThat(left.take("timeout=0")).isEmpty();
    List<JsonNode> letters = right.take(1);
    right.decide("reject", letters, Map.of());

    JsonNode headers = left.take(1).getFirst().path("headers");
    assertThat(headers.toString()).contains("rejected").doesNotContain("expires-at");
    assertThat(headers).hasSize(letters.getFirst().path("headers").size() - 1);
  }

  @Test
  void jobShowsThatItsTransactionIsAbortedOrPending() throws Exception {
    TestWorker worker = queue("transactions", "share.isolation.level", "read_uncommitted");
    try (var transactional = node.producer(Map.of("transactional.id", "jobs"))) {
      transactional.initTransactions();
      for (Runnable end :
          List.<Runnable>of(
              transactional::abortTransaction, transactional::commitTransaction, () -> {})) {
        transactional.beginTransaction();
        transactional.send(new ProducerRecord<>(worker.queue(), "job")).get();
        end.run();
      }

      assertThat(worker.take(3))
          .map(job -> job.path("transaction").asText())
          .containsExactly("aborted", "", "pending");
    }
  }

  @Test
  void jobsInAPartitionThatWasAddedWithoutWorkersCountAsReady() throws Exception {
    TestWorker worker = queue("grown", "share.auto.offset.reset", "latest");
    admin.alterShareGroupOffsets("grown", Map.of(new TopicPartition("grown", 0), 0L)).all().get();
    admin.createPartitions(Map.of("grown", NewPartitions.increaseTo(2))).all().get();
    for (int i = 0; i < 5; i++) {
      producer.send(new ProducerRecord<>(worker.queue(), 1, "k", "job"));
    }
    producer.flush();

    Await.until(
        () ->
            http.get("/metrics")
                .body()
                .lines()
                .anyMatch(line -> line.matches(".*group=.grown.*state=.ready.* 5(\\.0)?")),
        "five ready jobs");
  }

  @Test
  @Tag("extended")
  void delayedJobsBetweenOthersDoNotStopThePartition() throws Exception {
    TestWorker worker =
        queue("reminders", DELAY, "true", "share.filter", "header.deliver-after-ms");
    send(
        worker,
        IntStream.range(0, 900_000)
            .mapToObj(i -> i % 2 == 0 ? "filtered" : "deliver-after-ms=86400000")
            .toArray(String[]::new));
    send(worker, "deliver-after-ms=0");
    worker.accept(takeAfterSearch(worker));

    worker.configure(admin, "share.isolation.level", "read_uncommitted"); // This reloads the state.
    send(worker, "deliver-after-ms=1");

    assertThat(values(takeAfterSearch(worker))).containsExactly("deliver-after-ms=1");
  }

  /** Takes a job, however long the leader needs to reach it in the log. */
  private static List<JsonNode> takeAfterSearch(TestWorker worker) throws Exception {
    while (true) {
      var response = worker.post(worker.takePath("timeout=20000"), "");
      if (response.statusCode() != 503) {
        return TestWorker.jobsOf(response);
      }
    }
  }
}

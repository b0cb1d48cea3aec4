package io.milena.http;

import static io.milena.http.TestWorker.jobsOf;
import static io.milena.http.TestWorker.values;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ShareGroupDescription;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests HTTP workers and request/reply on one node. */
@Timeout(180)
class ShareEndpointsTest {

  private static final String LOCK_MS = "share.record.lock.duration.ms";

  @TempDir static Path data;
  private static TestNode node;
  private static HttpClients http;
  private static Admin admin;
  private static KafkaProducer<String, String> producer;

  @BeforeAll
  static void start() throws Exception {
    node =
        TestNode.start(
            data,
            Map.of(
                "milena.http", "127.0.0.1:0",
                "share.coordinator.state.topic.num.partitions", "1",
                "group.share.min.record.lock.duration.ms", "1000",
                "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users", "User:ANONYMOUS"));
    http = new HttpClients(node.http());
    admin = node.admin();
    producer = node.producer(Map.of("linger.ms", "60000", "compression.type", "lz4"));
  }

  @AfterAll
  static void stop() {
    producer.close();
    admin.close();
    http.close();
    node.close();
  }

  /** Creates a topic, and a group that starts at its beginning and whose locks do not expire. */
  private static TestWorker queue(String name, int partitions) throws Exception {
    createTopic(new NewTopic(name, partitions, (short) 1));
    TestWorker worker = new TestWorker(http, name, null);
    worker.configure(admin, "share.auto.offset.reset", "earliest", LOCK_MS, "600000");
    return worker;
  }

  private static void createTopic(NewTopic topic) throws Exception {
    admin.createTopics(List.of(topic)).all().get();
    Await.until(() -> node.knows(topic.name()), "the topic");
  }

  private static void produce(TestWorker worker, int partition, String... values) {
    for (String value : values) {
      var _ = producer.send(new ProducerRecord<>(worker.queue(), partition, null, value));
    }
    producer.flush();
  }

  private static Map<String, String> headersOf(JsonNode record) {
    Map<String, String> headers = new HashMap<>();
    record
        .path("headers")
        .forEach(each -> headers.put(each.path("key").asText(), each.path("value").asText()));
    return headers;
  }

  private static ShareGroupDescription describe(String group) throws Exception {
    return admin.describeShareGroups(List.of(group)).describedGroups().get(group).get();
  }

  private static void allow(String user, AclOperation operation, ResourceType type, String name)
      throws Exception {
    AclBinding rule =
        new AclBinding(
            new ResourcePattern(type, name, PatternType.LITERAL),
            new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW));
    admin.createAcls(List.of(rule)).all().get();
  }

  private static TestWorker admit(TestWorker worker, String user) throws Exception {
    node.setPassword(user, TestWorker.PASSWORD);
    allow(user, AclOperation.READ, ResourceType.GROUP, worker.queue());
    allow(user, AclOperation.READ, ResourceType.TOPIC, worker.queue());
    return worker.as(user);
  }

  @Test
  void takesUpToTheLimitFromAllPartitionsWithoutWaiting() throws Exception {
    TestWorker worker = queue("limits", 2);
    produce(worker, 0, "a", "b", "c");
    produce(worker, 1, "d", "e", "f");

    List<JsonNode> jobs = new ArrayList<>(worker.take("timeout=0"));
    assertThat(jobs).hasSize(1);
    assertThat(jobs.getFirst().path("delivery_count").asInt()).isEqualTo(1);
    assertThat(jobs.getFirst().path("lock_ms").asInt()).isEqualTo(600_000);
    jobs.addAll(worker.take(5));

    assertThat(values(jobs)).containsExactlyInAnyOrder("a", "b", "c", "d", "e", "f");
    assertThat(worker.take("timeout=0")).isEmpty();
    worker.accept(jobs);
    worker.assertStale(jobs);
  }

  @Test
  void firstTakeCreatesTheGroupAtTheStartAndLaterTakesFindNewPartitions() throws Exception {
    createTopic(new NewTopic("fresh", 1, (short) 1));
    TestWorker worker = new TestWorker(http, "fresh", null);
    produce(worker, 0, "old");

    assertThat(values(worker.take("timeout=0"))).containsExactly("old");

    assertThat(admin.listGroups().all().get())
        .anyMatch(
            it -> it.groupId().equals("fresh") && it.type().equals(Optional.of(GroupType.SHARE)));
    admin.createPartitions(Map.of("fresh", NewPartitions.increaseTo(2))).all().get();
    produce(worker, 0, "new");
    try (var other = node.producer(Map.of())) {
      other.send(new ProducerRecord<>("fresh", 1, null, "added")).get();
    }
    assertThat(values(worker.take(2))).containsExactlyInAnyOrder("new", "added");
  }

  @Test
  void eachWaitingWorkerReceivesOneJob() throws Exception {
    TestWorker worker = queue("waiting", 2);
    assertThat(worker.take("timeout=0")).isEmpty();
    List<CompletableFuture<HttpResponse<String>>> polls =
        IntStream.range(0, 4)
            .mapToObj(_ -> worker.start(worker.takePath("timeout=50000"), ""))
            .toList();
    assertThat(worker.take("timeout=50")).isEmpty();

    produce(worker, 0, "a", "b", "c");
    produce(worker, 1, "d");

    List<JsonNode> jobs = new ArrayList<>();
    for (var poll : polls) {
      jobs.addAll(jobsOf(poll.get()));
    }
    assertThat(values(jobs)).containsExactlyInAnyOrder("a", "b", "c", "d");
  }

  @Test
  void kafkaClientFetchesAllPartitionsWhileAnHttpWorkerIsBusy() throws Exception {
    TestWorker worker = queue("mixed", 2);
    produce(worker, 0, "slow");
    List<JsonNode> slow = worker.take(1);
    produce(worker, 0, "a");
    produce(worker, 1, "b");

    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers", node.bootstrap(), "group.id", "mixed", "fetch.max.wait.ms", "100");
    List<String> received = new ArrayList<>();
    try (var consumer =
        new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("mixed"));
      Await.until(
          () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> received.add(record.value()));
            return received.size() >= 2;
          },
          "the other jobs");
    }

    assertThat(received).containsExactlyInAnyOrder("a", "b");
    worker.accept(slow);
  }

  @Test
  void takeWithoutWaitingLooksPastExpiredJobs() throws Exception {
    TestWorker worker = queue("expired", 1);
    worker.configure(admin, "share.expiry.enable", "true");
    assertThat(worker.take("timeout=0")).isEmpty();
    for (int i = 0; i < 3; i++) {
      ProducerRecord<String, String> expired = new ProducerRecord<>("expired", "late");
      expired.headers().add("expires-at", "1".getBytes(StandardCharsets.UTF_8));
      var _ = producer.send(expired);
    }
    produce(worker, 0, "valid");

    assertThat(values(worker.take("timeout=0"))).containsExactly("valid");
  }

  @Test
  void keyOrderTakesEffectWhenTheLockedJobsAreFinished() throws Exception {
    TestWorker worker = queue("ordered", 1);
    for (String value : List.of("first", "second", "third")) {
      var _ = producer.send(new ProducerRecord<>("ordered", "key", value));
    }
    producer.flush();
    List<JsonNode> first = worker.take(1);

    worker.configure(admin, "share.order", "key");

    assertThat(worker.take("timeout=0")).isEmpty();
    worker.accept(first);
    assertThat(values(worker.take("timeout=0&limit=2"))).containsExactly("second");
  }

  @Test
  void releasedJobReturnsAfterItsDelayWithANewReceipt() throws Exception {
    TestWorker worker = queue("released", 1);
    produce(worker, 0, "soon", "tomorrow");
    List<JsonNode> first = worker.take(2);

    assertThat(worker.send("release", first, Map.of("delay_ms", Long.MAX_VALUE)).body())
        .contains("share.delay.max.ms");
    worker.decide("release", first.subList(1, 2), Map.of("delay_ms", 86_400_000));
    long releasedAtMs = System.currentTimeMillis();
    worker.decide("release", first.subList(0, 1), Map.of("delay_ms", 200));

    List<JsonNode> second = worker.take(1);
    assertThat(System.currentTimeMillis()).isGreaterThanOrEqualTo(releasedAtMs + 200);
    assertThat(values(second)).containsExactly("soon");
    assertThat(second.getFirst().path("delivery_count").asInt()).isEqualTo(2);
    assertThat(worker.take("timeout=0")).isEmpty();
    HttpResponse<String> mixed =
        worker.send("accept", List.of(second.getFirst(), first.getFirst()), Map.of());
    assertThat(mixed.statusCode()).isEqualTo(409);
    assertThat(Responses.JSON.readTree(mixed.body()).path("failed").findValues("receipt"))
        .containsExactly(first.getFirst().path("receipt"));
    worker.assertStale(second);
  }

  @Test
  void expiredReceiptDoesNotAcknowledgeTheNextDelivery() throws Exception {
    TestWorker worker = queue("expiring", 1);
    produce(worker, 0, "job");
    List<JsonNode> first = worker.take(1);

    worker.configure(admin, LOCK_MS, "1000");
    worker.decide("renew", first, Map.of()); // The lock restarts with the shorter duration.
    worker.configure(admin, LOCK_MS, "600000");
    List<JsonNode> second = worker.take(1);

    worker.assertStale(first);
    assertThat(worker.send("renew", first, Map.of()).statusCode()).isEqualTo(409);
    worker.accept(second);
  }

  @Test
  void reasonOfARejectionReachesTheDeadLetter() throws Exception {
    TestWorker worker = queue("rejected", 1);
    createTopic(
        new NewTopic("dlq.rejected", 1, (short) 1)
            .configs(Map.of("errors.deadletterqueue.group.enable", "true")));
    worker.configure(admin, "errors.deadletterqueue.topic.name", "dlq.rejected");
    produce(worker, 0, "job");

    worker.decide("reject", worker.take(1), Map.of("reason", "no such customer"));

    String letter = http.get("/stream?topics=dlq.rejected&from=earliest&limit=1").body();
    assertThat(headersOf(Responses.JSON.readTree(letter)))
        .containsEntry("__dlq.errors.message", "no such customer")
        .containsEntry("__dlq.errors.cause", "rejected");
  }

  @Test
  void releaseDelayBeyondRetentionIsRejected() throws Exception {
    createTopic(new NewTopic("brief", 1, (short) 1).configs(Map.of("retention.ms", "3600000")));
    TestWorker worker = new TestWorker(http, "brief", null);
    worker.configure(admin, "share.auto.offset.reset", "earliest", LOCK_MS, "600000");
    produce(worker, 0, "job");

    assertThat(worker.send("release", worker.take(1), Map.of("delay_ms", 3_600_001)).body())
        .contains("retention.ms");
  }

  @ParameterizedTest
  @CsvSource({
    "dlq.own, dlq.own, delete, own dead-letter topic",
    "keyed, dlq.keyed, compact, cleanup.policy=delete"
  })
  void failedJobWaitsWhileTheDeadLetterTopicIsUnsafe(
      String source, String target, String policy, String problem) throws Exception {
    createTopic(
        new NewTopic(target, 1, (short) 1)
            .configs(
                Map.of("errors.deadletterqueue.group.enable", "true", "cleanup.policy", policy)));
    if (!source.equals(target)) {
      createTopic(new NewTopic(source, 1, (short) 1));
    }
    TestWorker worker = new TestWorker(http, source, null);
    worker.configure(
        admin,
        "share.auto.offset.reset",
        "earliest",
        LOCK_MS,
        "600000",
        "errors.deadletterqueue.topic.name",
        target);
    produce(worker, 0, "job");

    worker.decide("reject", worker.take(1), Map.of());

    Await.until(
        () -> http.get("/live/groups/" + source + "?follow=false").body().contains(problem),
        "the group reports the problem");
  }

  @Test
  void jobOfADisconnectedWorkerIsReturnedWithoutCountingAnAttempt() throws Exception {
    TestWorker worker = queue("abandoned", 1);
    assertThat(worker.take("timeout=0")).isEmpty();
    assertThat(takeAndDisconnect(worker)).contains("{\"jobs\":[]}");

    // The node returns the job unless it responds before it notices the disconnect.
    Await.until(
        () -> {
          produce(worker, 0, "job");
          return takeAndDisconnect(worker).contains("{\"jobs\":[]}");
        },
        "a take that ends without its job");

    assertThat(worker.take(1).getFirst().path("delivery_count").asInt()).isEqualTo(1);
  }

  /** A half-close counts as a disconnect, but lets the test read the response. */
  private static String takeAndDisconnect(TestWorker worker) throws Exception {
    try (Socket socket = http.raw()) {
      HttpClients.write(
          socket,
          "POST %s HTTP/1.1\r\nHost: localhost\r\n\r\n"
              .formatted(worker.takePath("timeout=60000")));
      socket.shutdownOutput();
      return HttpClients.readAll(socket);
    }
  }

  @Test
  void receiptIsUselessToAnotherUserAndCannotNameAnotherTopic() throws Exception {
    TestWorker queue = queue("guarded", 1);
    TestWorker ana = admit(queue, "ana");
    TestWorker bob = admit(queue, "bob");
    produce(queue, 0, "job");
    List<JsonNode> jobs = ana.take(1);

    bob.assertStale(jobs);
    TestWorker eve = admit(queue("allowed", 1), "eve");
    assertThat(eve.send("accept", jobs, Map.of()).statusCode()).isEqualTo(403);
    // The first name in a receipt is that of the topic, which is authorized in place of its ID.
    allow("ana", AclOperation.READ, ResourceType.TOPIC, "allowed");
    String bytes =
        new String(
            Base64.getUrlDecoder().decode(jobs.getFirst().path("receipt").asText()),
            StandardCharsets.ISO_8859_1);
    String forged =
        Base64.getUrlEncoder()
            .encodeToString(
                bytes.replaceFirst("guarded", "allowed").getBytes(StandardCharsets.ISO_8859_1));
    ana.assertStale(List.of(Responses.object().put("receipt", forged)));

    ana.accept(jobs);
  }

  @Test
  @Tag("extended")
  void groupCanBeResetOnlyWhenNoWorkerHoldsALock() throws Exception {
    TestWorker worker = queue("reset", 1);
    TestWorker idle = queue("idle", 1);
    produce(worker, 0, "job");
    List<JsonNode> jobs = worker.take(1);
    Map<TopicPartition, Long> start = Map.of(new TopicPartition("reset", 0), 0L);

    // Two periods after which a group without locks becomes empty.
    for (int i = 0; i < 2; i++) {
      assertThat(idle.take("timeout=0")).isEmpty();
      Await.until(() -> describe("idle").groupState() == GroupState.EMPTY, "an empty group");
    }
    assertThatThrownBy(() -> admin.alterShareGroupOffsets("reset", start).all().get())
        .hasCauseInstanceOf(GroupNotEmptyException.class);
    assertThatThrownBy(() -> admin.deleteShareGroups(Set.of("reset")).all().get())
        .hasCauseInstanceOf(GroupNotEmptyException.class);

    worker.accept(jobs);
    Await.until(() -> describe("reset").groupState() == GroupState.EMPTY, "an empty group");
    admin.alterShareGroupOffsets("reset", start).all().get();
    assertThat(values(worker.take("timeout=0"))).containsExactly("job");
    worker.assertStale(jobs);
  }

  @Test
  void invalidRequestsAreRejected() throws Exception {
    TestWorker worker = queue("invalid", 1);
    admin
        .alterConsumerGroupOffsets(
            "classic", Map.of(new TopicPartition("invalid", 0), new OffsetAndMetadata(0)))
        .all()
        .get();

    assertThat(worker.post("/jobs:take?group=classic&topic=invalid", "").body())
        .contains("40902", "not a share group");
    assertThat(worker.post("/jobs:take?group=g&topic=missing", "").statusCode()).isEqualTo(404);
    assertThat(worker.post("/jobs:take?topic=invalid", "").body()).contains("group is missing");
    assertThat(worker.post(worker.takePath("limit=501"), "").body()).contains("from 1 to 500");
    assertThat(worker.post(worker.takePath(""), "{\"limit\": 5}").body()).contains("in the query");
    assertThat(worker.post("/jobs:accept", "{\"receipts\": []}").statusCode()).isEqualTo(400);
    assertThat(worker.post("/jobs:accept", "{\"receipts\": [\"AAAA\"]}").body())
        .contains("is not a receipt");
    assertThat(worker.post("/jobs:accept", "{\"reason\": \"x\"}").statusCode()).isEqualTo(422);
    assertThat(worker.post("/requests?topic=invalid&reply_topic=missing", "{}").statusCode())
        .isEqualTo(404);
    produce(worker, 0, "no request");
    assertThat(worker.reply(worker.take(1).getFirst(), "reply").body())
        .contains("kafka_replyTopic");
  }

  @Test
  void concurrentRequestsReceiveTheirOwnReplies() throws Exception {
    TestWorker worker = queue("questions", 2);
    createTopic(new NewTopic("responses", 3, (short) 1));
    String path = "/requests?topic=questions&reply_topic=responses&timeout=50000";
    List<CompletableFuture<HttpResponse<String>>> requests =
        IntStream.range(0, 5).mapToObj(i -> worker.start(path, "{\"value\": " + i + "}")).toList();

    List<JsonNode> jobs = worker.take(5);
    for (JsonNode job : jobs.reversed()) {
      assertThat(worker.reply(job, "re " + job.path("value").asText()).statusCode()).isEqualTo(204);
    }

    for (int i = 0; i < 5; i++) {
      assertThat(requests.get(i).get().body()).contains("\"value\":\"re " + i + "\"");
    }
    assertThat(worker.reply(jobs.getFirst(), "again").body())
        .contains("40901", "the reply was written");
  }

  @Test
  void requestWithoutReplyTimesOutAndCarriesSpringsHeaders() throws Exception {
    TestWorker worker = queue("ignored", 1);
    createTopic(new NewTopic("silence", 2, (short) 1));
    long beforeMs = System.currentTimeMillis();

    HttpResponse<String> response =
        worker.post("/requests?topic=ignored&reply_topic=silence&timeout=100", "{\"value\": 1}");

    assertThat(response.statusCode()).isEqualTo(504);
    assertThat(response.body()).contains("50401", "offset 0 of ignored-0");
    JsonNode job = worker.take(1).getFirst();
    Map<String, String> headers = headersOf(job);
    String partition = new String(ByteBuffer.allocate(4).putInt(1).array(), StandardCharsets.UTF_8);
    assertThat(headers)
        .containsEntry("kafka_replyTopic", "silence")
        .containsEntry("kafka_replyPartition", partition)
        .containsKey("kafka_correlationId");
    assertThat(Long.parseLong(headers.get("expires-at")))
        .isBetween(beforeMs + 100, System.currentTimeMillis() + 100);
  }

  @Test
  void workerNeedsWritePermissionOnTheReplyTopic() throws Exception {
    TestWorker queue = queue("private", 1);
    createTopic(new NewTopic("private-replies", 1, (short) 1));
    TestWorker worker = admit(queue, "kim");
    var request =
        queue.start("/requests?topic=private&reply_topic=private-replies&timeout=50000", "{}");
    JsonNode job = worker.take(1).getFirst();

    assertThat(worker.reply(job, "denied").statusCode()).isEqualTo(403);
    allow("kim", AclOperation.WRITE, ResourceType.TOPIC, "private-replies");
    assertThat(worker.reply(job, "allowed").statusCode()).isEqualTo(204);

    assertThat(request.get().body()).contains("allowed");
  }

  @Test
  void deadLettersNeedNoPermissionsAndHaveOnlyTheReadersOfTheirSource() throws Exception {
    TestWorker queue = queue("payroll", 1);
    TestWorker worker = admit(queue, "lee");
    TestWorker stranger = admit(queue("unrelated", 1), "max");
    allow("max", AclOperation.ALL, ResourceType.TOPIC, "__dlq.payroll");
    produce(queue, 0, "salary");

    worker.decide("reject", worker.take(1), Map.of());

    String search = "/records:search?topic=__dlq.payroll&direction=forward";
    String fromStart = "{\"position\": \"__dlq.payroll:0=0\"}";
    Await.until(
        () -> worker.start(search, fromStart).get().body().contains("salary"), "the letter");
    assertThat(stranger.start(search, fromStart).get().statusCode()).isEqualTo(403);
  }
}

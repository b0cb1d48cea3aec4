package io.milena.share;

import static io.milena.share.TestShareGroup.accept;
import static io.milena.share.TestShareGroup.process;
import static io.milena.share.TestShareGroup.take;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.notation.DeadLetter;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the delivery of records to Kafka's share consumer. */
class ShareConsumerTest {

  private static final Map<String, String> ONE_AT_A_TIME =
      Map.of("share.acquire.mode", "record_limit", "max.poll.records", "1");
  private static final String DLQ_TOPIC = "errors.deadletterqueue.topic.name";
  private static final String DLQ_COPY = "errors.deadletterqueue.copy.record.enable";
  private static final String OPT_IN = "errors.deadletterqueue.group.enable";

  @TempDir static Path data;
  private static TestNode node;
  private static Admin admin;

  @AfterAll
  static void stop() {
    admin.close();
    node.close();
  }

  @BeforeAll
  static void start() {
    Map<String, String> settings = new HashMap<>(TestShareGroup.NODE_SETTINGS);
    settings.put("auto.create.topics.enable", "false");
    settings.put("errors.deadletterqueue.auto.create.topics.enable", "true");
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("allow.everyone.if.no.acl.found", "true");
    node = TestNode.start(data, settings);
    admin = node.admin();
  }

  private static TestShareGroup queue(String name, Map<String, String> groupConfig)
      throws Exception {
    return TestShareGroup.create(node, admin, name, groupConfig);
  }

  @Test
  void slowJobDoesNotHoldBackOthers() throws Exception {
    TestShareGroup queue =
        queue(
            "slow",
            Map.of(
                "share.partition.max.record.locks",
                "100",
                "share.record.lock.duration.ms",
                "600000"));
    queue.produce(queue.jobs(3000));
    try (var slow = queue.consumer(ONE_AT_A_TIME);
        var fast = queue.consumer(Map.of())) {
      ConsumerRecord<String, String> held = take(slow).getFirst();
      assertThat(held.value()).isEqualTo("0");

      List<String> values = new ArrayList<>();
      while (!values.contains("2999")) {
        values.addAll(accept(fast, 1));
      }

      // The slow client may have fetched another record in the background.
      slow.acknowledge(held);
      values.addAll(accept(slow, 2999 - values.size()));
      assertThat(values).hasSize(2999).doesNotHaveDuplicates().doesNotContain("0");
    }
  }

  @Test
  void jobInProgressKeepsItsLockInANewEpochOfTheSameLeader() throws Exception {
    TestShareGroup queue = queue("epoch", Map.of("share.record.lock.duration.ms", "600000"));
    queue.produce(List.of(queue.job("a", "held")));
    try (var slow = queue.consumer(Map.of());
        var other = queue.consumer(Map.of())) {
      ConsumerRecord<String, String> held = take(slow).getFirst();

      node.raiseLeaderEpoch("epoch");
      queue.produce(List.of(queue.job("b", "later")));

      assertThat(accept(other, 1)).containsExactly("later");
      slow.acknowledge(held);
      assertThat(slow.commitSync().values()).containsExactly(Optional.empty());
    }

    // The stored state, which this change reloads, has both acceptances.
    TestShareGroup.configure(
        admin, ConfigResource.Type.GROUP, "epoch", Map.of("share.order", "key"));
    queue.produce(List.of(queue.job("c", "last")));
    try (var next = queue.consumer(Map.of())) {
      assertThat(accept(next, 1)).containsExactly("last");
    }
  }

  @ParameterizedTest
  @CsvSource({"2, 2", "6, 3"})
  void idleWorkerGetsTheJobsOfAllPartitionsWhileTheOthersAreBusy(int partitions, int workers)
      throws Exception {
    TestShareGroup queue =
        TestShareGroup.create(
            node,
            admin,
            new NewTopic("busy-" + partitions, partitions, (short) 1),
            Map.of("share.record.lock.duration.ms", "600000", "share.assignment.interval.ms", "0"));
    List<KafkaShareConsumer<String, String>> consumers = new ArrayList<>();
    try {
      for (int i = 1; i < workers; i++) {
        queue.produce(queue.jobs(2)); // A client may fetch another record in the background.
        consumers.add(queue.consumer(ONE_AT_A_TIME));
        take(consumers.getLast());
      }
      queue.produce(
          IntStream.range(0, partitions * workers)
              .mapToObj(i -> new ProducerRecord<>(queue.name(), i % partitions, "k", "quick"))
              .toList());
      consumers.add(queue.consumer(ONE_AT_A_TIME));

      Set<Integer> served = new HashSet<>();
      while (served.size() < partitions) {
        process(consumers.getLast(), AcknowledgeType.ACCEPT)
            .forEach(job -> served.add(job.partition()));
      }
    } finally {
      consumers.forEach(KafkaShareConsumer::close);
    }
  }

  @Test
  void expiredLockIsDeliveredAgain() throws Exception {
    TestShareGroup queue = queue("locks", Map.of("share.record.lock.duration.ms", "1000"));
    queue.produce(queue.jobs(1));
    try (var first = queue.consumer(Map.of());
        var second = queue.consumer(Map.of())) {
      ConsumerRecord<String, String> record = take(first).getFirst();
      assertThat(take(second).getFirst().deliveryCount().orElseThrow()).isGreaterThan((short) 1);

      first.acknowledge(record);
      assertThat(first.commitSync().values())
          .singleElement()
          .satisfies(
              error -> assertThat(error).containsInstanceOf(InvalidRecordStateException.class));
    }
  }

  @ParameterizedTest
  @CsvSource({"worker, 2", "milena-cli, 1"})
  void closingWithAnUnfinishedJobCountsAsAnAttemptOfAWorker(String clientId, short nextCount)
      throws Exception {
    TestShareGroup queue = queue("closing-" + clientId, Map.of());
    queue.produce(queue.jobs(1));
    try (var throwing = queue.consumer(Map.of("client.id", clientId))) {
      take(throwing);
    }
    try (var restarted = queue.consumer(Map.of())) {
      assertThat(take(restarted).getFirst().deliveryCount()).contains(nextCount);
    }
  }

  @Test
  void renewedRecordCanBeAccepted() throws Exception {
    TestShareGroup queue = queue("renew", Map.of());
    queue.produce(queue.jobs(1));
    try (var consumer = queue.consumer(Map.of())) {
      process(consumer, AcknowledgeType.RENEW);

      assertThat(process(consumer, AcknowledgeType.ACCEPT).getFirst().deliveryCount())
          .contains((short) 1);
    }
  }

  @Test
  void readCommittedSkipsAbortedRecords() throws Exception {
    TestShareGroup queue = queue("committed", Map.of("share.isolation.level", "read_committed"));
    try (var producer = node.producer(Map.of("transactional.id", "committed"));
        var consumer = queue.consumer(Map.of())) {
      producer.initTransactions();
      for (String value : List.of("first", "aborted", "last")) {
        producer.beginTransaction();
        producer.send(queue.job("k", value)).get();
        if (value.equals("aborted")) {
          producer.abortTransaction();
        } else {
          producer.commitTransaction();
        }
      }

      assertThat(accept(consumer, 2)).containsExactly("first", "last");
    }
  }

  @Test
  void releasedRecordWaitsForItsBackoff() throws Exception {
    TestShareGroup queue = queue("backoff", Map.of("share.retry.backoff.ms", "700"));
    queue.produce(queue.jobs(1));
    try (var consumer = queue.consumer(Map.of())) {
      ConsumerRecord<String, String> record = take(consumer).getFirst();
      long releasedAtMs = System.currentTimeMillis();
      consumer.acknowledge(record, AcknowledgeType.RELEASE);

      assertThat(take(consumer).getFirst().deliveryCount()).contains((short) 2);
      assertThat(System.currentTimeMillis() - releasedAtMs).isGreaterThanOrEqualTo(700);
    }
  }

  @Test
  void delayedRecordIsNotDeliveredEarly() throws Exception {
    TestShareGroup queue = queue("delay", Map.of("share.delay.enable", "true"));
    queue.produce(
        List.of(queue.job("k", "tomorrow", "deliver-after-ms", "86400000"), queue.job("k", "now")));
    try (var consumer = queue.consumer(Map.of())) {
      assertThat(accept(consumer, 1)).containsExactly("now");

      long dueAtMs = System.currentTimeMillis() + 700;
      queue.produce(List.of(queue.job("k", "soon", "deliver-at", Long.toString(dueAtMs))));
      assertThat(accept(consumer, 1)).containsExactly("soon");
      assertThat(System.currentTimeMillis()).isGreaterThanOrEqualTo(dueAtMs);
    }
  }

  @Test
  void oneRecordPerKeyIsInFlight() throws Exception {
    TestShareGroup queue = queue("order", Map.of("share.order", "key"));
    queue.produce(
        List.of(
            queue.job("a", "a1"),
            queue.job("a", "a2"),
            queue.job("b", "b1"),
            queue.job("a", "a3")));
    try (var consumer = queue.consumer(Map.of())) {
      assertThat(process(consumer, AcknowledgeType.ACCEPT))
          .extracting(ConsumerRecord::value)
          .containsExactly("a1", "b1");
      assertThat(process(consumer, AcknowledgeType.RELEASE))
          .extracting(ConsumerRecord::value)
          .containsExactly("a2");
      assertThat(accept(consumer, 2)).containsExactly("a2", "a3");
    }
  }

  @Test
  void hotKeyIsReadAgainInOrderAndDoesNotBlockOthers() throws Exception {
    TestShareGroup queue = queue("hot", Map.of("share.order", "key"));
    var hot = queue.jobs(150);
    queue.produce(hot.subList(0, 100));
    queue.produce(hot.subList(100, 150));
    queue.produce(List.of(queue.job("other", "cold")));
    try (var consumer = queue.consumer(Map.of())) {
      assertThat(accept(consumer, 2)).containsExactly("0", "cold");
      assertThat(accept(consumer, 149))
          .isEqualTo(hot.stream().skip(1).map(job -> job.value()).toList());
    }
  }

  @Test
  void runningJobsSurviveTheChangeToKeyOrder() throws Exception {
    TestShareGroup queue = queue("reorder", Map.of("share.record.lock.duration.ms", "600000"));
    queue.produce(queue.jobs(2));
    try (var consumer = queue.consumer(Map.of())) {
      List<ConsumerRecord<String, String>> running = take(consumer);
      TestShareGroup.configure(
          admin, ConfigResource.Type.GROUP, "reorder", Map.of("share.order", "key"));
      queue.produce(List.of(queue.job("k", "2"), queue.job("k", "3")));
      running.forEach(consumer::acknowledge);
      assertThat(consumer.commitSync().values()).containsOnly(Optional.empty());

      assertThat(accept(consumer, 1)).containsExactly("2");
      assertThat(accept(consumer, 1)).containsExactly("3");
    }
  }

  @Test
  void filterSelectsRecords() throws Exception {
    TestShareGroup queue = queue("filter", Map.of("share.filter", "key = orders.*.eu"));
    queue.produce(
        List.of(
            queue.job("orders.new.us", "1"),
            queue.job("orders.new.eu", "2"),
            queue.job("eu", "3"),
            queue.job("orders.paid.eu", "4")));
    try (var consumer = queue.consumer(Map.of())) {
      assertThat(accept(consumer, 2)).containsExactly("2", "4");
    }
  }

  @Test
  void invalidFilterIsRejected() {
    assertThatThrownBy(() -> queue("bad-filter", Map.of("share.filter", "key =")))
        .hasCauseInstanceOf(InvalidConfigurationException.class)
        .hasMessageContaining("share.filter");
  }

  @Test
  void rejectedRecordIsKeptUntilItsDeadLetterTopicOptsIn() throws Exception {
    createTopic("dlq.rejects", Map.of());
    TestShareGroup queue = queue("rejects", Map.of(DLQ_TOPIC, "dlq.rejects", DLQ_COPY, "true"));
    queue.produce(List.of(queue.job("k", "poison", "trace", "t1")));
    try (var consumer = queue.consumer(Map.of("client.id", "worker"))) {
      process(consumer, AcknowledgeType.REJECT);
    }
    assertThat(
            admin
                .listOffsets(Map.of(new TopicPartition("dlq.rejects", 0), OffsetSpec.latest()))
                .all()
                .get()
                .values())
        .singleElement()
        .satisfies(end -> assertThat(end.offset()).isZero());
    optIn("dlq.rejects");

    ConsumerRecord<String, String> letter = firstRecord("dlq.rejects");
    assertThat(letter.key() + "=" + letter.value()).isEqualTo("k=poison");
    assertThat(headersOf(letter))
        .contains(
            "trace=t1",
            "__dlq.errors.topic=rejects",
            "__dlq.errors.partition=0",
            "__dlq.errors.offset=0",
            "__dlq.errors.group=rejects",
            "__dlq.errors.delivery.count=1",
            "__dlq.errors.cause=rejected",
            "__dlq.errors.client.id=worker");
    assertThat(DeadLetter.of(letter.headers().toArray()).map(DeadLetter::cause))
        .contains("rejected: The record was rejected.");
  }

  @Test
  void contentIsOmittedIfItIsTooLarge() throws Exception {
    createTopic("dlq.large", Map.of(OPT_IN, "true", "max.message.bytes", "1000"));
    TestShareGroup queue = queue("large", Map.of(DLQ_TOPIC, "dlq.large", DLQ_COPY, "true"));
    String incompressible = new BigInteger(16_000, new Random(0)).toString(36);
    queue.produce(List.of(queue.job("k", incompressible)));
    try (var consumer = queue.consumer(Map.of())) {
      process(consumer, AcknowledgeType.REJECT);
    }

    assertThat(headersOf(firstRecord("dlq.large")))
        .anyMatch(header -> header.startsWith("__dlq.errors.omitted=The record exceeds"));
  }

  @Test
  void acknowledgingAndCopyingRequirePermissionToRead() throws Exception {
    createTopic("dlq.secret", Map.of());
    TestShareGroup queue = queue("secret", Map.of(DLQ_TOPIC, "dlq.secret", DLQ_COPY, "true"));
    queue.produce(List.of(queue.job("k", "secret", "token", "secret"), queue.job("k", "next")));
    try (var consumer = queue.consumer(ONE_AT_A_TIME)) {
      process(consumer, AcknowledgeType.REJECT);
      consumer.acknowledge(take(consumer).getFirst());
      admin
          .createAcls(
              List.of(
                  acl(AclOperation.ALL, AclPermissionType.ALLOW),
                  acl(AclOperation.READ, AclPermissionType.DENY)))
          .all()
          .get();

      assertThat(consumer.commitSync().values())
          .singleElement()
          .satisfies(
              error -> assertThat(error).containsInstanceOf(TopicAuthorizationException.class));
    }
    optIn("dlq.secret");

    ConsumerRecord<String, String> letter = firstRecord("dlq.secret");
    assertThat(letter.key()).isNull();
    assertThat(letter.value()).isNull();
    assertThat(headersOf(letter)).allMatch(header -> header.startsWith("__dlq.errors."));
  }

  private static AclBinding acl(AclOperation operation, AclPermissionType permission) {
    return new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, "secret", PatternType.LITERAL),
        new AccessControlEntry("User:ANONYMOUS", "*", operation, permission));
  }

  @Test
  void expiredRecordGoesToAutomaticallyCreatedTopic() throws Exception {
    TestShareGroup queue =
        queue("expiry", Map.of(DLQ_TOPIC, "dlq.expiry", "share.expiry.enable", "true"));
    queue.produce(
        List.of(
            queue.job("k", "stale", "expires-at", "2001-01-01T00:00:00Z"),
            queue.job("k", "fresh")));
    try (var consumer = queue.consumer(Map.of())) {
      assertThat(accept(consumer, 1)).containsExactly("fresh");
    }

    ConsumerRecord<String, String> letter = firstRecord("dlq.expiry");
    assertThat(letter.value()).isNull();
    assertThat(headersOf(letter)).contains("__dlq.errors.offset=0", "__dlq.errors.cause=expired");
  }

  private static void createTopic(String name, Map<String, String> config) throws Exception {
    admin.createTopics(List.of(new NewTopic(name, 1, (short) 1).configs(config))).all().get();
  }

  private static void optIn(String topic) throws Exception {
    TestShareGroup.configure(admin, ConfigResource.Type.TOPIC, topic, Map.of(OPT_IN, "true"));
  }

  private static ConsumerRecord<String, String> firstRecord(String topic) {
    try (var consumer = node.consumer(Map.of("fetch.max.wait.ms", "100"))) {
      consumer.assign(List.of(new TopicPartition(topic, 0)));
      return Await.await("a dead letter")
          .until(() -> consumer.poll(Duration.ofMillis(100)), records -> !records.isEmpty())
          .iterator()
          .next();
    }
  }

  private static List<String> headersOf(ConsumerRecord<?, ?> record) {
    return Stream.of(record.headers().toArray())
        .map(header -> header.key() + "=" + new String(header.value(), StandardCharsets.UTF_8))
        .toList();
  }
}

package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.monitor.share.SkipCounts;
import io.milena.network.WireClient;
import io.milena.share.AcquireLimits;
import io.milena.share.SharePartitionKey;
import io.milena.share.TestShareGroup;
import io.milena.share.relay.GroupTopic;
import io.milena.share.relay.RelayRequest;
import io.milena.share.relay.ShareRelayApi;
import io.milena.share.relay.TakeResult;
import io.milena.share.service.ShareService;
import io.milena.share.state.ShareStateWriter;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests share sessions and the contents of ShareFetch responses over a socket. */
class ShareFetchTest {

  private static final int SESSIONS_MAX = 8;
  private static final byte ACCEPT = 1;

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
    node =
        TestNode.start(
            data,
            Map.of(
                "share.coordinator.state.topic.num.partitions",
                "1",
                "group.share.retry.backoff.ms",
                "0",
                "log.cleaner.backoff.ms",
                "100",
                "group.share.max.share.sessions",
                Integer.toString(SESSIONS_MAX)));
    admin = node.admin();
  }

  /** A connection with one share session. */
  private static final class Member implements AutoCloseable {
    final WireClient client;
    final SharePartitionKey key;
    String id = Uuid.randomUuid().toString();
    int version = 2;
    int epoch;
    int partitions = 1;
    int minBytes;
    int maxBytes = Integer.MAX_VALUE;

    Member(SharePartitionKey key) throws Exception {
      this(node, key);
    }

    Member(TestNode target, SharePartitionKey key) throws Exception {
      this(new WireClient(port(target)), key);
    }

    private Member(WireClient client, SharePartitionKey key) {
      this.client = client;
      this.key = key;
    }

    static Member ofOtherTenant(SharePartitionKey key) throws Exception {
      return new Member(WireClient.ofOtherTenant(port(node)), key);
    }

    private static int port(TestNode target) {
      return URI.create("kafka://" + target.bootstrap()).getPort();
    }

    ShareFetchResponseData send(int maxRecords, int maxWaitMs, AcknowledgementBatch... batches)
        throws Exception {
      FetchTopic topic = new FetchTopic().setTopicId(key.topicId());
      topic.partitions().add(new FetchPartition().setAcknowledgementBatches(List.of(batches)));
      for (int index = 1; index < partitions; index++) {
        topic.partitions().add(new FetchPartition().setPartitionIndex(index));
      }
      ShareFetchRequestData request =
          new ShareFetchRequestData()
              .setGroupId(key.groupId())
              .setMemberId(id)
              .setShareSessionEpoch(epoch++)
              .setMaxRecords(maxRecords)
              .setMaxWaitMs(maxWaitMs)
              .setMinBytes(minBytes)
              .setMaxBytes(maxBytes)
              .setShareAcquireMode((byte) (version - 1));
      request.topics().add(topic);

      return client.call(ApiKeys.SHARE_FETCH, version, request, new ShareFetchResponseData());
    }

    /** Authenticates with a password that equals the user name. */
    void authenticate(String user) throws Exception {
      client.call(
          ApiKeys.SASL_HANDSHAKE,
          1,
          new SaslHandshakeRequestData().setMechanism("PLAIN"),
          new SaslHandshakeResponseData());
      byte[] token = ("\0" + user + "\0" + user).getBytes(StandardCharsets.UTF_8);
      var request = new SaslAuthenticateRequestData().setAuthBytes(token);
      assertThat(
              client
                  .call(ApiKeys.SASL_AUTHENTICATE, 2, request, new SaslAuthenticateResponseData())
                  .errorCode())
          .isZero();
    }

    PartitionData fetch(int maxRecords, AcknowledgementBatch... batches) throws Exception {
      ShareFetchResponseData response = send(maxRecords, 60_000, batches);
      assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.NONE);
      return response.responses().iterator().next().partitions().getFirst();
    }

    @Override
    public void close() throws IOException {
      client.close();
    }
  }

  /** Creates a topic with one batch of ten records, and the state of a group of the same name. */
  private static SharePartitionKey queue(String name) throws Exception {
    Uuid topicId =
        admin.createTopics(List.of(new NewTopic(name, 1, (short) 1))).topicId(name).get();
    produceBatch(name);
    SharePartitionKey key = new SharePartitionKey(name, topicId, 0);
    node.node().service(ShareService.class).state().initialize(key, 1, 0).get();
    return key;
  }

  private static void produceBatch(String topic) {
    try (var producer = node.producer(Map.of("linger.ms", "60000"))) {
      IntStream.range(0, 10)
          .forEach(i -> producer.send(new ProducerRecord<>(topic, "k" + i % 5, "v" + i)));
    }
  }

  private static AcknowledgementBatch acknowledge(long first, long last, Byte... types) {
    return new AcknowledgementBatch()
        .setFirstOffset(first)
        .setLastOffset(last)
        .setAcknowledgeTypes(List.of(types));
  }

  /** Returns the acquired ranges in the form "FIRST-LAST xDELIVERY_COUNT". */
  private static List<String> acquired(PartitionData data) {
    return data.acquiredRecords().stream()
        .map(range ->
            "%d-%d x%d".formatted(range.firstOffset(), range.lastOffset(), range.deliveryCount()))
        .toList();
  }

  private static List<Long> sentOffsets(PartitionData data) {
    List<Long> offsets = new ArrayList<>();
    ((MemoryRecords) data.records()).records().forEach(record -> offsets.add(record.offset()));
    return offsets;
  }

  @Test
  void batchIsSentWholeUnlessLessThanHalfIsAcquired() throws Exception {
    try (Member member = new Member(queue("subset"))) {
      produceBatch("subset");
      assertThat(sentOffsets(member.fetch(2))).containsExactly(0L, 1L);

      PartitionData mixed = member.fetch(9);
      assertThat(acquired(mixed)).containsExactly("2-10 x1");
      assertThat(sentOffsets(mixed)).isEqualTo(LongStream.rangeClosed(0, 10).boxed().toList());

      member.version = 1; // It has no record_limit mode.
      PartitionData rest = member.fetch(1);
      assertThat(acquired(rest)).containsExactly("11-19 x1");
      assertThat(sentOffsets(rest)).hasSize(10);
    }
  }

  @Test
  void lostConnectionAndClosedSessionCountAsDeliveryAttempts() throws Exception {
    SharePartitionKey key = queue("closes");
    try (Member clean = new Member(key);
        Member last = new Member(key)) {
      try (Member lost = new Member(key)) {
        assertThat(acquired(lost.fetch(10))).containsExactly("0-9 x1");
      }
      assertThat(acquired(clean.fetch(10))).containsExactly("0-9 x2");

      clean.epoch = -1;
      assertThat(clean.fetch(10, acknowledge(0, 3, ACCEPT)).acknowledgeErrorCode()).isZero();
      assertThat(acquired(last.fetch(10))).containsExactly("4-9 x3");
      assertThat(node.node().service(ShareService.class).state().summary(key).get().startOffset())
          .isEqualTo(4);
    }
  }

  @Test
  void invalidAcknowledgementsAreRejected() throws Exception {
    try (Member member = new Member(queue("invalid"))) {
      member.fetch(5);

      assertThat(member.fetch(0, acknowledge(0, 5, ACCEPT)).acknowledgeErrorCode())
          .isEqualTo(Errors.INVALID_RECORD_STATE.code());
      for (AcknowledgementBatch malformed :
          List.of(
              acknowledge(1, 0, ACCEPT),
              acknowledge(0, 0),
              acknowledge(0, 2, ACCEPT, ACCEPT),
              acknowledge(0, 0, (byte) 4),
              acknowledge(0, 0, (byte) 9))) {
        assertThat(member.fetch(0, malformed).acknowledgeErrorCode())
            .isEqualTo(Errors.INVALID_REQUEST.code());
      }
      assertThat(
              acquired(
                  member.fetch(
                      1, acknowledge(0, 2, ACCEPT, (byte) 2, ACCEPT), acknowledge(3, 4, ACCEPT))))
          .containsAnyOf("1-1 x2", "5-5 x1")
          .hasSize(1);
    }
  }

  @Test
  void sessionEpochsAndLimitAreEnforced() throws Exception {
    try (Member member = new Member(new SharePartitionKey("sessions", Uuid.randomUuid(), 0))) {
      member.epoch = 1;
      assertThat(member.send(1, 0).errorCode()).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND.code());
      member.epoch = 0;
      assertThat(member.fetch(1).errorCode()).isEqualTo(Errors.UNKNOWN_TOPIC_ID.code());
      member.epoch = 2;
      assertThat(member.send(1, 0).errorCode())
          .isEqualTo(Errors.INVALID_SHARE_SESSION_EPOCH.code());

      short error = 0;
      for (int i = 0; i < SESSIONS_MAX && error == 0; i++) {
        member.id = "member-" + i;
        member.epoch = 0;
        error = member.send(1, 0).errorCode();
      }
      assertThat(error).isEqualTo(Errors.SHARE_SESSION_LIMIT_REACHED.code());
      try (Member other = Member.ofOtherTenant(member.key)) {
        assertThat(other.send(1, 0).errorCode()).isZero();
      }
    }
    try (Member member = new Member(new SharePartitionKey("sessions", Uuid.randomUuid(), 0))) {
      Await.until(
          () -> {
            member.epoch = 0;
            return member.send(1, 0).errorCode() == 0;
          },
          "the sessions of the closed connection to end");
    }
  }

  @Test
  void resetAndDeletedRecordsTakeEffect() throws Exception {
    SharePartitionKey key = queue("reset");
    try (Member before = new Member(key);
        Member after = new Member(key)) {
      before.fetch(5);
      before.fetch(0, acknowledge(0, 4, ACCEPT));
      node.node().service(ShareService.class).state().reset(key, 2, 0).get();
      admin
          .deleteRecords(Map.of(new TopicPartition("reset", 0), RecordsToDelete.beforeOffset(2)))
          .all()
          .get();

      assertThat(acquired(after.fetch(10))).containsExactly("2-9 x1");
    }
  }

  @Test
  void compactedRecordsAreNotAcquired() throws Exception {
    SharePartitionKey key = queue("compacted");
    SharePartitionKey later = new SharePartitionKey("later", key.topicId(), 0);
    node.node().service(ShareService.class).state().initialize(later, 1, 0).get();
    try (Member early = new Member(key);
        Member late = new Member(later);
        var consumer = node.consumer(Map.of("fetch.max.wait.ms", "100"))) {
      early.fetch(1); // The cursor passes the whole batch before it is compacted.
      List<AlterConfigOp> changes =
          Stream.of(
                  new ConfigEntry("cleanup.policy", "compact"),
                  new ConfigEntry("max.compaction.lag.ms", "1"))
              .map(entry -> new AlterConfigOp(entry, AlterConfigOp.OpType.SET))
              .toList();
      admin
          .incrementalAlterConfigs(
              Map.of(new ConfigResource(ConfigResource.Type.TOPIC, "compacted"), changes))
          .all()
          .get();
      try (var producer = node.producer(Map.of())) {
        consumer.assign(List.of(new TopicPartition("compacted", 0)));
        Await.until(
            () -> {
              producer.send(new ProducerRecord<>("compacted", "rolls", "")).get();
              consumer.seek(new TopicPartition("compacted", 0), 0);
              var records = consumer.poll(Duration.ofSeconds(1)).iterator();
              return records.hasNext() && records.next().offset() == 5;
            },
            "the compaction");
      }

      PartitionData data = early.fetch(6);
      assertThat(acquired(data)).containsExactly("5-5 x1", "6-6 x1");
      assertThat(sentOffsets(data)).containsExactly(5L, 6L);
      assertThat(acquired(late.fetch(5))).containsExactly("5-9 x1");
      awaitSkipped(key, new SkipCounts(0, 0, 4, 0));
      awaitSkipped(later, new SkipCounts(0, 0, 5, 0));
    }
  }

  @Test
  void newFilterAppliesToRecordsThatWereReadAheadAndKeepsLocks() throws Exception {
    SharePartitionKey key = queue("refiltered");
    try (Member member = new Member(key)) {
      member.fetch(1); // The cursor passes the whole batch.
      TestShareGroup.configure(
          admin, ConfigResource.Type.GROUP, key.groupId(), Map.of("share.filter", "key = k2"));
      var group = new ConfigResource(ConfigResource.Type.GROUP, key.groupId());
      Await.until(() -> !node.image().overrides(group).isEmpty(), "the filter");

      assertThat(acquired(member.fetch(1))).containsExactly("2-2 x1");
      assertThat(member.fetch(0, acknowledge(0, 0, ACCEPT)).acknowledgeErrorCode()).isZero();
      assertThat(acquired(member.fetch(10))).containsExactly("7-7 x1");
      awaitSkipped(key, new SkipCounts(0, 7, 0, 0));
    }
  }

  private static void awaitSkipped(SharePartitionKey key, SkipCounts expected) {
    Await.await("the stored counts")
        .untilAsserted(() ->
            assertThat(node.node().service(ShareService.class).state().summary(key).get().skipped())
                .isEqualTo(expected));
  }

  @Test
  void connectionWithLocksIsNotClosedWhenIdle(@TempDir Path directory) throws Exception {
    Map<String, String> settings =
        Map.of(
            "share.coordinator.state.topic.num.partitions",
            "1",
            "connections.max.idle.ms",
            "1500",
            "group.share.record.lock.duration.ms",
            "60000");
    try (TestNode strict = TestNode.start(directory, settings);
        var producer = strict.producer(Map.of())) {
      producer.send(new ProducerRecord<>("idle", "job")).get();
      Uuid topicId = strict.node().metadata().service().image().topic("idle").id();
      SharePartitionKey key = new SharePartitionKey("idle", topicId, 0);
      strict.node().service(ShareService.class).state().initialize(key, 1, 0).get();
      try (Member busy = new Member(strict, key)) {
        busy.fetch(1);
        try (Member idle = new Member(strict, key)) {
          idle.send(1, 0);
          assertThat(idle.client.isClosedByServer()).isTrue();
        }

        assertThat(busy.fetch(0, acknowledge(0, 0, ACCEPT)).acknowledgeErrorCode()).isZero();
      }
    }
  }

  @Test
  void waitingFetchIsWokenByAppendAndByTopicDeletion() throws Exception {
    try (Member member = new Member(queue("waits"));
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      member.fetch(10);
      Future<PartitionData> appended = threads.submit(() -> member.fetch(10));
      produceBatch("waits");
      assertThat(acquired(appended.get())).containsExactly("10-19 x1");

      Future<PartitionData> deleted = threads.submit(() -> member.fetch(10));
      admin.deleteTopics(List.of("waits")).all().get();
      assertThat(Errors.forCode(deleted.get().errorCode()))
          .isIn(Errors.UNKNOWN_TOPIC_ID, Errors.NOT_LEADER_OR_FOLLOWER);
    }
  }

  /** No HTTP request is involved, so its periodic poll cannot hide a missing callback. */
  @Test
  void leaderCallsBackWhenAJobArrivesAfterAnEmptyTake() throws Exception {
    Uuid topicId =
        admin.createTopics(List.of(new NewTopic("woken", 1, (short) 1))).topicId("woken").get();
    GroupTopic queue = new GroupTopic("woken", topicId);
    ShareRelayApi jobs = node.node().service(ShareService.class).relay();
    int nodeId = node.node().nodeId();
    BlockingQueue<SharePartitionKey> wakes = new LinkedBlockingQueue<>();
    jobs.onWake(wakes::add);
    RelayRequest.Take take =
        new RelayRequest.Take(
            queue,
            List.of(0),
            "holder",
            AcquireLimits.of(10, Integer.MAX_VALUE, true),
            nodeId,
            "user",
            InetAddress.getLoopbackAddress());

    try (var producer = node.producer(Map.of())) {
      // The attempt is repeated if the group is not ready, or if the leader's watch has expired.
      Await.until(
          () -> {
            TakeResult result = jobs.take(nodeId, take).toCompletableFuture().get();
            if (result.error().isFailure() || !result.partitions().isEmpty()) {
              return false;
            }
            wakes.clear();
            producer.send(new ProducerRecord<>("woken", "job")).get();
            return queue
                .partition(0)
                .equals(wakes.poll(ShareRelayApi.WATCH.toMillis(), TimeUnit.MILLISECONDS));
          },
          "the leader's callback");
    }
  }

  @Test
  void slowConsumerDoesNotStarveAPartitionWhoseLeaseHasExpired() throws Exception {
    Uuid topicId =
        admin.createTopics(List.of(new NewTopic("slow", 2, (short) 1))).topicId("slow").get();
    SharePartitionKey busy = new SharePartitionKey("slow", topicId, 0);
    node.node().service(ShareService.class).state().initialize(busy, 1, 0).get();
    node.node()
        .service(ShareService.class)
        .state()
        .initialize(new SharePartitionKey("slow", topicId, 1), 1, 0)
        .get();
    try (Member slow = new Member(busy);
        Member other = new Member(busy);
        var producer = node.producer(Map.of())) {
      slow.partitions = 2;
      producer.send(new ProducerRecord<>("slow", 1, null, "loads the state")).get();
      producer.send(new ProducerRecord<>("slow", 1, null, "starved")).get();
      assertThat(acquired(fetchOne(slow, 1))).containsExactly("0-0 x1");
      IntStream.range(0, 500)
          .forEach(_ -> producer.send(new ProducerRecord<>("slow", 0, null, "backlog")));
      producer.flush();

      Await.until(
          () -> {
            long leaseEnd = System.nanoTime() + ShareStateWriter.LEASE_MS * 1_100_000L;
            Await.until(() -> System.nanoTime() - leaseEnd > 0, "the leases to expire");
            other.fetch(1); // This renews only the lease of the busy partition.
            return !acquired(fetchOne(slow, 1)).isEmpty();
          },
          "a record of the quiet partition");
    }
  }

  @Test
  void oneFetchReturnsAllPartitionsWhoseLeasesHaveExpired() throws Exception {
    Uuid topicId =
        admin.createTopics(List.of(new NewTopic("quiet", 3, (short) 1))).topicId("quiet").get();
    for (int partition = 0; partition < 3; partition++) {
      node.node()
          .service(ShareService.class)
          .state()
          .initialize(new SharePartitionKey("quiet", topicId, partition), 1, 0)
          .get();
    }
    try (Member member = new Member(new SharePartitionKey("quiet", topicId, 0));
        var producer = node.producer(Map.of())) {
      member.partitions = 3;
      Await.until(
          () -> {
            // A fetch without records waits until the leases have expired.
            int idleMs = (int) ShareStateWriter.LEASE_MS + 100;
            Await.until(() -> partitionsWithRecords(member.send(100, idleMs)) == 0, "no records");
            IntStream.range(0, 3)
                .forEach(it -> producer.send(new ProducerRecord<>("quiet", it, null, "job")));
            producer.flush();
            return partitionsWithRecords(member.send(100, 60_000)) == 3;
          },
          "a response with all partitions");
    }
  }

  private static long partitionsWithRecords(ShareFetchResponseData response) {
    return response.responses().stream()
        .flatMap(topic -> topic.partitions().stream())
        .filter(partition -> !partition.acquiredRecords().isEmpty())
        .count();
  }

  /** Fetches one record from any partition, and returns the response of the given one. */
  private static PartitionData fetchOne(Member member, int partition) throws Exception {
    return member.send(1, 60_000).responses().iterator().next().partitions().get(partition);
  }

  @Test
  void fetchLocksNothingUntilMinBytesOrItsDeadline() throws Exception {
    SharePartitionKey key = queue("min-bytes");
    try (Member patient = new Member(key);
        Member eager = new Member(key);
        var producer = node.producer(Map.of());
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      patient.minBytes = 20_000;
      Future<PartitionData> waiting = threads.submit(() -> patient.fetch(100));
      assertThat(acquired(eager.fetch(4))).containsExactly("0-3 x1");
      producer.send(new ProducerRecord<>("min-bytes", "x".repeat(30_000))).get();
      assertThat(acquired(waiting.get())).containsExactly("4-10 x1");

      produceBatch("min-bytes");
      Await.until(
          () ->
              patient.send(100, 50).responses().stream()
                  .anyMatch(topic -> !acquired(topic.partitions().getFirst()).isEmpty()),
          "fewer bytes after the deadline");
    }
  }

  @Test
  void largeBatchIsNotSentWholeBeyondMaxBytes() throws Exception {
    try (Member member = new Member(queue("oversized"))) {
      member.fetch(10);
      try (var producer = node.producer(Map.of("linger.ms", "60000", "batch.size", "200000"))) {
        IntStream.range(0, 10)
            .forEach(_ -> producer.send(new ProducerRecord<>("oversized", "x".repeat(10_000))));
      }
      member.maxBytes = 65_000;

      PartitionData data = member.fetch(10);
      assertThat(acquired(data)).containsExactly("10-15 x1");
      assertThat(data.records().sizeInBytes()).isLessThanOrEqualTo(member.maxBytes);
    }
  }

  @Test
  @Tag("extended")
  void partitionsOfAllSessionsShareAMemoryBudget() throws Exception {
    SharePartitionKey key = new SharePartitionKey("g".repeat(1000), Uuid.randomUuid(), 0);
    List<Member> members = new ArrayList<>();
    try {
      Errors error = Errors.NONE;
      while (error == Errors.NONE && members.size() < 20) {
        members.add(new Member(key));
        members.getLast().partitions = 10_000; // Each session is charged about 20 MB.
        error = Errors.forCode(members.getLast().send(1, 0).errorCode());
      }
      assertThat(error).isEqualTo(Errors.SHARE_SESSION_LIMIT_REACHED);
      try (Member other = Member.ofOtherTenant(key)) {
        other.partitions = 10_000;
        assertThat(other.send(1, 0).errorCode()).isZero();
      }
      members.getFirst().close();
      Await.until(
          () -> {
            members.getLast().epoch = 0;
            return members.getLast().send(1, 0).errorCode() == 0;
          },
          "the closed session to return its memory");
    } finally {
      for (Member member : members) {
        member.close();
      }
    }
  }

  @Test
  void locksBelongToThePrincipalThatAcquiredThem(@TempDir Path directory) throws Exception {
    String login = PlainLoginModule.class.getName() + " required ";
    Map<String, String> settings =
        Map.of(
            "share.coordinator.state.topic.num.partitions", "1",
            "listeners", "CLIENT://127.0.0.1:0,INTERNAL://127.0.0.1:0",
            "listener.security.protocol.map", "CLIENT:SASL_PLAINTEXT,INTERNAL:PLAINTEXT",
            "inter.broker.listener.name", "INTERNAL",
            "sasl.enabled.mechanisms", "PLAIN",
            "group.share.record.lock.duration.ms", "60000",
            "listener.name.client.plain.sasl.jaas.config", login + "user_ann=ann user_bob=bob;");
    Map<String, String> asAnn =
        Map.of(
            "security.protocol", "SASL_PLAINTEXT",
            "sasl.mechanism", "PLAIN",
            "sasl.jaas.config", login + "username=ann password=ann;");
    try (TestNode secured = TestNode.start(directory, settings);
        var producer = secured.producer(asAnn)) {
      producer.send(new ProducerRecord<>("owned", "job")).get();
      Uuid topicId = secured.node().metadata().service().image().topic("owned").id();
      SharePartitionKey key = new SharePartitionKey("owned", topicId, 0);
      secured.node().service(ShareService.class).state().initialize(key, 1, 0).get();
      try (Member ann = new Member(secured, key);
          Member bob = new Member(secured, key)) {
        ann.authenticate("ann");
        bob.authenticate("bob");
        bob.id = ann.id;
        ann.fetch(1);

        bob.fetch(0);
        assertThat(Errors.forCode(bob.fetch(0, acknowledge(0, 0, ACCEPT)).acknowledgeErrorCode()))
            .isEqualTo(Errors.INVALID_RECORD_STATE);
        bob.epoch = -1;
        bob.send(0, 0);
        assertThat(ann.fetch(0, acknowledge(0, 0, ACCEPT)).acknowledgeErrorCode()).isZero();
      }
    }
  }

  @Test
  void repeatedGroupIdIsDescribedOnce() throws Exception {
    List<String> ids = List.of("a", "b", "a", "a");
    try (WireClient client = new WireClient(URI.create("kafka://" + node.bootstrap()).getPort())) {
      var share = new ShareGroupDescribeRequestData().setGroupIds(ids);
      assertThat(
              client
                  .call(
                      ApiKeys.SHARE_GROUP_DESCRIBE, 1, share, new ShareGroupDescribeResponseData())
                  .groups())
          .extracting(group -> group.groupId())
          .containsExactly("a", "b");
      var consumer = new ConsumerGroupDescribeRequestData().setGroupIds(ids);
      assertThat(
              client
                  .call(
                      ApiKeys.CONSUMER_GROUP_DESCRIBE,
                      1,
                      consumer,
                      new ConsumerGroupDescribeResponseData())
                  .groups())
          .extracting(group -> group.groupId())
          .containsExactly("a", "b");
      var classic = new DescribeGroupsRequestData().setGroups(ids);
      assertThat(
              client
                  .call(ApiKeys.DESCRIBE_GROUPS, 5, classic, new DescribeGroupsResponseData())
                  .groups())
          .extracting(group -> group.groupId())
          .containsExactly("a", "b");
    }
  }

  @Test
  void sessionOnANewConnectionReleasesTheLocksOfTheOldOne() throws Exception {
    SharePartitionKey key = queue("reconnects");
    try (Member old = new Member(key);
        Member reconnected = new Member(key)) {
      old.fetch(4);
      reconnected.id = old.id;

      assertThat(acquired(reconnected.fetch(10))).containsExactly("0-3 x2", "4-9 x1");
    }
  }
}

package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.milena.LogCapture;
import io.milena.metadata.config.ConfigDefinitions;
import io.milena.metadata.image.NodeImage;
import io.milena.network.WireClient;
import io.milena.node.settings.StartupException;
import io.milena.security.quota.QuotaType;
import io.milena.storage.segment.LogFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tries every numeric setting at each {@link Extreme}. A value must either be rejected with a
 * message that names the setting and its range, or work without an error in the log. The settings
 * come from their definitions, so a new one is covered automatically.
 */
@Isolated
class ExtremeSettingsTest {

  private static final Duration POLL = Duration.ofMillis(20);

  private static final Pattern RANGE =
      Pattern.compile(
          "at least|at most|in the range|no more than|greater than|from \\d|up"
              + " to|positive|negative");

  /** Makes the periodic tasks run during a test. */
  private static final Map<String, String> BUSY =
      Map.of(
          "log.retention.check.interval.ms", "50",
          "log.cleaner.backoff.ms", "50",
          "group.share.assignment.interval.ms", "0",
          "share.coordinator.state.topic.num.partitions", "1");

  /** The topic settings whose purpose is to reject records, with the error when they are small. */
  private static final Map<String, Errors> REJECTING =
      Map.of(
          "max.message.bytes", Errors.MESSAGE_TOO_LARGE,
          "max.decompressed.message.bytes", Errors.INVALID_RECORD,
          "message.timestamp.before.max.ms", Errors.INVALID_TIMESTAMP);

  /** The node settings that keep clients from working when they are small, as they should. */
  private static final List<Pattern> RESTRICTIVE_IF_SMALL =
      List.of(
          Pattern.compile(
              "max\\.connection.*|connections\\.max\\.idle\\.ms|socket\\.request\\.max\\.bytes"
                  + "|queued\\.max\\.request\\.bytes"),
          Pattern.compile(
              ".*message\\..*(bytes|before\\.max\\.ms)|log\\.retention\\.(ms|minutes|hours|bytes)"
                  + "|.*(session|commit|write|transaction\\.max)\\.timeout\\.ms|.*\\.expiration\\.ms"
                  + "|offset\\.metadata\\.max\\.bytes|replica\\.lag\\.time\\.max\\.ms"));

  /** The node settings that keep clients from working when they are large, as they should. */
  private static final List<Pattern> RESTRICTIVE_IF_LARGE =
      List.of(
          Pattern.compile(".*num\\.partitions|default\\.replication\\.factor"),
          Pattern.compile(
              "group\\..*(heartbeat\\.interval|assignment\\.interval|rebalance\\.delay)\\.ms"
                  + "|group\\.min\\.session\\.timeout\\.ms"));

  /**
   * The values to try for a Milena setting, whose range is known only to the code that reads it.
   */
  private static final List<Long> LADDER =
      List.of(
          Long.MIN_VALUE,
          0L,
          1L,
          99L,
          100L,
          1_000L,
          60_000L,
          3_600_000L,
          (long) Integer.MAX_VALUE,
          Extreme.HUGE.whole(),
          Long.MAX_VALUE - 1,
          Long.MAX_VALUE);

  @TempDir Path directory;
  private final LogCapture errors = LogCapture.ofErrors();
  private int starts;

  @AfterEach
  void nothingHasFailed() {
    errors.close();
    assertThat(errors.messages()).isEmpty();
  }

  /** One value of one setting. Each has its own topic or group, which is named after it. */
  private record Trial(String setting, String value, boolean isLarge) {
    String name() {
      return setting + "-" + value;
    }

    TopicPartition partition() {
      return new TopicPartition(name(), 0);
    }

    boolean mayDeleteRecords() {
      return setting.startsWith("retention.") && (value.equals("0") || value.equals("1"));
    }
  }

  @Test
  void topicsWorkWithEveryAcceptedValue() throws Exception {
    List<Trial> trials = new ArrayList<>();
    try (TestNode node = TestNode.start(directory, BUSY);
        Admin admin = node.admin()) {
      List<Trial> all =
          Stream.of(Extreme.values())
              .flatMap(extreme ->
                  extreme.of(ConfigDefinitions.topic()).entrySet().stream()
                      .map(each -> new Trial(each.getKey(), each.getValue(), extreme.isLarge())))
              .collect(Collectors.toMap(Trial::name, each -> each, (one, _) -> one, TreeMap::new))
              .values()
              .stream()
              .toList();
      var created = admin.createTopics(all.stream().map(ExtremeSettingsTest::topic).toList());
      for (Trial trial : all) {
        if (isAccepted(trial.setting(), created.values().get(trial.name()))) {
          trials.add(trial);
        }
      }
      assertThat(trials).hasSizeGreaterThan(100);
      List<Trial> written = produce(node, trials);
      trials.retainAll(written);
      admin
          .deleteRecords(
              trials.stream()
                  .collect(
                      Collectors.toMap(Trial::partition, _ -> RecordsToDelete.beforeOffset(1))))
          .all()
          .get();
      trials.stream()
          .filter(trial -> trial.setting().matches("(retention|file\\.delete)\\..*"))
          .forEach(this::awaitDeletionOfFirstSegment);
      awaitMaintenance(node, admin);
      Path delayed = directory.resolve("partitions/file.delete.delay.ms-" + Long.MAX_VALUE + "-0");
      assertThat(delayed).isDirectoryContaining("glob:**.deleted");
      assertRecordsAreRetained(node, trials);
    }
    try (TestNode node = TestNode.start(directory, BUSY)) {
      assertRecordsAreRetained(node, trials);
    }
  }

  /** Returns a topic in which each batch has its own segment, so that there is work to do. */
  private static NewTopic topic(Trial trial) {
    Map<String, String> settings = new HashMap<>();
    if (trial.setting().matches(".*(compaction|cleanable|delete\\.retention).*")) {
      settings.put("cleanup.policy", "compact,delete");
    }
    if (trial.setting().startsWith("compression.")) {
      settings.put("compression.type", trial.setting().split("\\.", -1)[1]);
    }
    if (!trial.setting().startsWith("segment.")) {
      settings.put("internal.segment.bytes", "150");
    }
    settings.put(trial.setting(), trial.value());
    return new NewTopic(trial.name(), 1, (short) 1).configs(settings);
  }

  /** Writes two records to each topic, and returns the trials whose topics have accepted them. */
  private static List<Trial> produce(TestNode node, List<Trial> trials) throws Exception {
    List<Trial> written = new ArrayList<>(trials);
    try (var producer = node.producer(Map.of("compression.type", "gzip", "retries", "20"))) {
      for (String key : List.of("first", "second")) {
        Map<Trial, Future<?>> sent = new HashMap<>();
        long timestampMs = System.currentTimeMillis() - 10;
        for (Trial trial : written) {
          sent.put(
              trial, producer.send(new ProducerRecord<>(trial.name(), 0, timestampMs, key, key)));
        }
        for (Trial trial : sent.keySet()) {
          try {
            sent.get(trial).get();
          } catch (ExecutionException rejected) {
            assertThat(Errors.forException(rejected.getCause()))
                .as("%s: %s", trial, rejected)
                .isEqualTo(trial.isLarge() ? Errors.NONE : REJECTING.get(trial.setting()));
            written.remove(trial);
          }
        }
      }
    }
    return written;
  }

  private void awaitDeletionOfFirstSegment(Trial trial) {
    Path log = directory.resolve("partitions/" + trial.partition());
    Path segment = LogFiles.file(log, 0, LogFiles.LOG);
    Await.until(() -> Files.notExists(segment), "retention has deleted " + segment);
  }

  /** Waits until retention has emptied a new topic. Other replicas may still be enforcing it. */
  private static void awaitMaintenance(TestNode node, Admin admin) throws Exception {
    TopicPartition expiring = new TopicPartition("expiring", 0);
    NewTopic topic = new NewTopic(expiring.topic(), 1, (short) 1);
    admin.createTopics(List.of(topic.configs(Map.of("retention.ms", "1")))).all().get();
    try (var producer = node.producer(Map.of())) {
      producer.send(new ProducerRecord<>(expiring.topic(), "value")).get();
    }
    Await.until(
        () ->
            admin
                    .listOffsets(Map.of(expiring, OffsetSpec.earliest()))
                    .all()
                    .get()
                    .get(expiring)
                    .offset()
                == 1,
        "retention has been enforced");
  }

  private static void assertRecordsAreRetained(TestNode node, List<Trial> trials) {
    Set<TopicPartition> unread =
        trials.stream()
            .filter(trial -> !trial.mayDeleteRecords())
            .map(Trial::partition)
            .collect(Collectors.toSet());
    try (var consumer = node.consumer(Map.of("fetch.max.wait.ms", "20"))) {
      consumer.assign(List.copyOf(unread));
      Await.await("the last record of each topic")
          .untilAsserted(() -> {
            unread.removeAll(consumer.poll(POLL).partitions());
            assertThat(unread).isEmpty();
          });
    }
  }

  @Test
  @Tag("extended")
  void groupsWorkWithEveryAcceptedValue() throws Exception {
    Map<String, String> settings = new HashMap<>(BUSY);
    // The node's bounds must not hide the extremes of a group.
    Extreme.MINIMUM.of(ConfigDefinitions.node()).entrySet().stream()
        .filter(each -> each.getKey().matches("group\\.\\w+\\.min\\..*"))
        .forEach(each -> settings.put(each.getKey(), each.getValue()));
    Extreme.MAXIMUM.of(ConfigDefinitions.node()).entrySet().stream()
        .filter(each -> each.getKey().matches("group\\.\\w+\\.max\\..*"))
        .forEach(each -> settings.put(each.getKey(), each.getValue()));
    try (TestNode node = TestNode.start(directory, settings);
        Admin admin = node.admin()) {
      for (Extreme extreme : Extreme.values()) {
        String topic = extreme.name();
        write(node, topic);
        for (String kind : List.of("consumer", "share", "streams")) {
          ConfigResource group = new ConfigResource(ConfigResource.Type.GROUP, kind + "-" + topic);
          // Some settings limit others, so the second pass can set what the first could not.
          for (int pass = 0; pass < 2; pass++) {
            for (var each : extreme.of(ConfigDefinitions.group()).entrySet()) {
              // A member cannot keep a session of one millisecond.
              if (each.getKey().startsWith(kind)
                  && (extreme.isLarge() || !each.getKey().endsWith("session.timeout.ms"))) {
                var _ =
                    isAccepted(each.getKey(), set(admin, group, each.getKey(), each.getValue()));
              }
            }
          }
        }
        consume(node, topic, "consumer");
        joinStreamsGroup(node, topic);
        set(admin, shareGroup(topic), "share.auto.offset.reset", "earliest").get();
        try (var consumer = shareConsumer(node, topic)) {
          Await.until(
              () -> {
                var records = consumer.poll(POLL);
                records.forEach(record -> consumer.acknowledge(record, AcknowledgeType.RELEASE));
                return !records.isEmpty();
              },
              "a share consumer has a record");
          consumer.commitSync();
        }
      }
    }
    try (TestNode node = TestNode.start(directory, settings)) {
      work(node, "restarted");
    }
  }

  @Test
  @Tag("extended")
  void quotasThrottleOnlyTheirOwnClients() throws Exception {
    try (TestNode node = TestNode.start(directory, BUSY);
        Admin admin = node.admin()) {
      List<Double> values =
          Stream.of(Extreme.values())
              .flatMap(extreme -> Stream.of(extreme.real(), (double) extreme.whole()))
              .collect(Collectors.toCollection(ArrayList::new));
      values.add((double) Integer.MAX_VALUE);
      for (QuotaType type : QuotaType.values()) {
        for (double value : Set.copyOf(values)) {
          String client = type + "-" + value;
          var entity =
              new ClientQuotaEntity(
                  type == QuotaType.CONNECTION_CREATION_RATE
                      ? Map.of(ClientQuotaEntity.IP, "127.0.0.1")
                      : Map.of(ClientQuotaEntity.CLIENT_ID, client));
          if (isAccepted(type.key(), setQuota(admin, entity, type, value))) {
            sendFirstRequests(node, client, value > 1);
            setQuota(admin, entity, type, null).get();
          }
        }
      }
      work(node, "others");
    }
  }

  private static KafkaFuture<Void> setQuota(
      Admin admin, ClientQuotaEntity entity, QuotaType type, Double value) {
    var change = new ClientQuotaAlteration.Op(type.key(), value);
    return admin
        .alterClientQuotas(List.of(new ClientQuotaAlteration(entity, List.of(change))))
        .all();
  }

  /** Uses a quota. A client with a tiny one is throttled for so long that it cannot finish. */
  private static void sendFirstRequests(TestNode node, String client, boolean mustSucceed)
      throws Exception {
    String timeoutMs = mustSucceed ? "30000" : "300";
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers", node.bootstrap(),
            "client.id", client,
            "request.timeout.ms", timeoutMs,
            "default.api.timeout.ms", timeoutMs);
    Admin admin = Admin.create(settings);
    var producer = node.producer(Map.of("client.id", client, "max.block.ms", timeoutMs));
    var consumer = node.consumer(Map.of("client.id", client, "fetch.max.wait.ms", "20"));
    try {
      admin.createTopics(List.of(new NewTopic(client, 1, (short) 1))).all().get();
      producer.send(new ProducerRecord<>(client, "value")).get();
      consumer.assign(List.of(new TopicPartition(client, 0)));
      assertThat(consumer.poll(Duration.ofMillis(Long.parseLong(timeoutMs))).count())
          .isGreaterThanOrEqualTo(mustSucceed ? 1 : 0);
    } catch (ExecutionException failure) {
      assertThat(mustSucceed).as("%s: %s", client, failure).isFalse();
      assertThat(Errors.forException(failure.getCause()))
          .isIn(Errors.REQUEST_TIMED_OUT, Errors.THROTTLING_QUOTA_EXCEEDED);
    } finally {
      admin.close(Duration.ZERO);
      producer.close(Duration.ZERO);
      consumer.close(CloseOptions.timeout(Duration.ZERO));
    }
  }

  @Test
  @Tag("extended")
  void nodeWorksWithEveryAcceptedDynamicValue() throws Exception {
    ConfigResource cluster = new ConfigResource(ConfigResource.Type.BROKER, "");
    try (TestNode node = TestNode.start(directory, BUSY);
        Admin admin = node.admin()) {
      for (Extreme extreme : Extreme.values()) {
        for (var each : permissive(extreme).entrySet()) {
          if (ConfigDefinitions.isDynamicNodeConfig(each.getKey())) {
            var _ = isAccepted(each.getKey(), set(admin, cluster, each.getKey(), each.getValue()));
          }
        }
        write(node, extreme.name());
        consume(node, extreme.name(), "classic");
      }
    }
    try (TestNode node = TestNode.start(directory, BUSY)) {
      write(node, "restarted");
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("extended")
  void clusterWorksWithEveryAcceptedStaticValue(Extreme extreme) throws Exception {
    Map<String, String> settings = permissive(extreme);
    settings.put("milena.tier", "file:" + directory.resolve("bucket"));
    List<TestNode> nodes = new ArrayList<>();
    try {
      nodes.add(startWithAcceptedValues(settings, milenaSettings(extreme)));
      settings.put("milena.cluster.join", nodes.getFirst().bootstrap());
      nodes.add(TestNode.start(directory.resolve("second"), settings));
      TestNode.awaitSameMetadata(nodes);
      work(nodes.getFirst(), "topic");
    } finally {
      TestNode.closeAll(nodes);
    }
  }

  /** Clients cannot work with these values, but their attempts must not harm the node. */
  @ParameterizedTest
  @EnumSource(names = {"MINIMUM", "SMALLEST_POSITIVE", "MAXIMUM"})
  @Tag("extended")
  void nodeRunsWithRestrictiveValues(Extreme extreme) {
    for (Pattern names : restrictive(extreme)) {
      Map<String, String> settings = extreme.of(ConfigDefinitions.node());
      settings.keySet().removeIf(names.asMatchPredicate().negate());
      // An internal topic with 10,000 partitions would take longer than all other tests together.
      settings.keySet().removeIf(name -> name.endsWith(".num.partitions"));
      try (TestNode node = startWithAcceptedValues(settings, new HashMap<>())) {
        var producer = node.producer(Map.of("max.block.ms", "300"));
        var consumer = node.consumer(Map.of("group.id", "group"));
        try {
          var _ = producer.send(new ProducerRecord<>("topic", "value"));
          consumer.subscribe(List.of("topic"));
          consumer.poll(Duration.ofMillis(300));
        } catch (KafkaException rejected) {
          assertThat(rejected).isInstanceOf(ApiException.class);
          assertThat(Errors.forException(rejected)).isNotEqualTo(Errors.UNKNOWN_SERVER_ERROR);
        } finally {
          producer.close(Duration.ZERO);
          consumer.close(CloseOptions.timeout(Duration.ZERO));
        }
      }
    }
  }

  private static List<Pattern> restrictive(Extreme extreme) {
    return extreme.isLarge() ? RESTRICTIVE_IF_LARGE : RESTRICTIVE_IF_SMALL;
  }

  /** Returns the node settings with which clients must be able to work. */
  private static Map<String, String> permissive(Extreme extreme) {
    Map<String, String> settings = extreme.of(ConfigDefinitions.node());
    restrictive(extreme).forEach(names -> settings.keySet().removeIf(names.asMatchPredicate()));
    settings.keySet().removeAll(Set.of("node.id", "broker.id")); // They differ between nodes.
    return settings;
  }

  /** Returns the values to try for each Milena setting, starting with the most extreme one. */
  private static Map<String, Deque<Long>> milenaSettings(Extreme extreme) {
    Config defaults =
        ConfigFactory.parseResources("reference.conf").withOnlyPath("milena").resolve();
    List<Long> values =
        extreme.isLarge()
            ? LADDER.reversed().stream().filter(value -> value <= extreme.whole()).toList()
            : LADDER.stream().filter(value -> value >= extreme.whole()).toList();
    Map<String, Deque<Long>> settings = new TreeMap<>();
    defaults.entrySet().stream()
        .filter(each -> each.getValue().unwrapped().toString().matches("\\d+ ?[a-zA-Z]*"))
        .forEach(each -> settings.put(each.getKey(), new ArrayDeque<>(values)));
    settings.put("milena.network.threads", new ArrayDeque<>(values)); // It has no fixed default.
    // A busy machine would fence the nodes.
    settings.keySet().removeIf(name -> !extreme.isLarge() && name.endsWith("session.timeout"));
    return settings;
  }

  /**
   * Starts a node, and leaves the values that it has accepted in {@code settings}. A rejected value
   * is replaced by its next alternative, or else by the default.
   */
  private TestNode startWithAcceptedValues(
      Map<String, String> settings, Map<String, Deque<Long>> alternatives) {
    alternatives.forEach((name, values) -> settings.put(name, values.remove().toString()));
    while (true) {
      try {
        return TestNode.start(directory.resolve("node-" + starts++), settings);
      } catch (StartupException rejected) {
        String message = rejected.getMessage();

        assertThat(message).containsPattern(RANGE);
        String name =
            settings.keySet().stream()
                .filter(each -> isNamedIn(message, each) && !each.equals("milena.tier"))
                .min(Comparator.comparing(message::indexOf))
                .orElseThrow(() -> new AssertionError("No setting is named", rejected));
        settings.remove(name);
        Optional.ofNullable(alternatives.get(name))
            .map(Deque::poll)
            .ifPresent(next -> settings.put(name, next.toString()));
      }
    }
  }

  private static boolean isNamedIn(String message, String setting) {
    return Pattern.compile("(?<![\\w.])" + Pattern.quote(setting) + "(?![\\w.])")
        .matcher(message)
        .find();
  }

  private static boolean isAccepted(String setting, Future<?> change) throws InterruptedException {
    try {
      change.get();
      return true;
    } catch (ExecutionException rejected) {
      assertThat(Errors.forException(rejected.getCause()))
          .as("%s: %s", setting, rejected)
          .isIn(Errors.INVALID_CONFIG, Errors.INVALID_REQUEST);
      assertThat(rejected.getCause().getMessage()).contains(setting).containsPattern(RANGE);
      return false;
    }
  }

  private static KafkaFuture<Void> set(
      Admin admin, ConfigResource resource, String name, String value) {
    var change = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
    return admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all();
  }

  /** Writes a record in a transaction, and reads it with every type of group. */
  private static void work(TestNode node, String topic) throws Exception {
    // The setting comes first, so that every node that knows the topic has applied it.
    try (Admin admin = node.admin()) {
      set(admin, shareGroup(topic), "share.auto.offset.reset", "earliest").get();
    }
    write(node, topic);
    consume(node, topic, "classic");
    consume(node, topic, "consumer");
    joinStreamsGroup(node, topic);
    try (var consumer = shareConsumer(node, topic)) {
      Await.until(
          () -> {
            var records = consumer.poll(POLL);
            records.forEach(consumer::acknowledge);
            return !records.isEmpty();
          },
          "a share consumer has a record");
    }
  }

  private static void write(TestNode node, String topic) throws Exception {
    try (Admin admin = node.admin();
        var producer = node.producer(Map.of("transactional.id", topic, "retry.backoff.ms", "10"))) {
      short replicas = (short) node.image().nodes().size();
      admin.createTopics(List.of(new NewTopic(topic, 1, replicas))).all().get();
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(topic, "key", "value")).get();
      producer.commitTransaction();
    }
  }

  private static void consume(TestNode node, String topic, String protocol) {
    Map<String, String> settings =
        Map.of(
            "group.id", protocol + "-" + topic,
            "group.protocol", protocol,
            "isolation.level", "read_committed",
            "retry.backoff.ms", "10",
            "fetch.max.wait.ms", "20");
    try (var consumer = node.consumer(settings)) {
      consumer.subscribe(List.of(topic));
      Await.until(() -> !consumer.poll(POLL).isEmpty(), "a " + protocol + " group has a record");
      consumer.commitSync();
    }
  }

  private static ConfigResource shareGroup(String topic) {
    return new ConfigResource(ConfigResource.Type.GROUP, "share-" + topic);
  }

  private static KafkaShareConsumer<String, String> shareConsumer(TestNode node, String topic) {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers", node.bootstrap(),
            "group.id", shareGroup(topic).name(),
            "share.acknowledgement.mode", "explicit",
            "retry.backoff.ms", "10",
            "fetch.max.wait.ms", "20");
    var consumer =
        new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    return consumer;
  }

  /** Joins as a raw client. In a cluster, another node may be the coordinator. */
  private static void joinStreamsGroup(TestNode node, String topic) {
    var subtopology =
        new StreamsGroupHeartbeatRequestData.Subtopology()
            .setSubtopologyId("0")
            .setSourceTopics(List.of(topic));
    var request =
        new StreamsGroupHeartbeatRequestData()
            .setGroupId("streams-" + topic)
            .setMemberId("thread-1")
            .setRebalanceTimeoutMs(Integer.MAX_VALUE)
            .setTopology(
                new StreamsGroupHeartbeatRequestData.Topology()
                    .setSubtopologies(List.of(subtopology)))
            .setActiveTasks(List.of())
            .setStandbyTasks(List.of())
            .setWarmupTasks(List.of());
    Await.until(
        () -> {
          for (NodeImage each : node.image().nodes().values()) {
            try (WireClient client = new WireClient(each.endpointForNodes().port())) {
              client.send(WireClient.frame(ApiKeys.STREAMS_GROUP_HEARTBEAT, 0, 1, request));
              var response = new StreamsGroupHeartbeatResponseData();
              if (client.receive(ApiKeys.STREAMS_GROUP_HEARTBEAT, 0, 1, response).errorCode()
                  == 0) {
                return true;
              }
            }
          }
          return false;
        },
        "a streams group has a member");
  }
}

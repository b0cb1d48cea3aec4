package io.milena.tier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.ClientAccess;
import io.milena.clients.ForeignClient;
import io.milena.node.Await;
import io.milena.testing.process.HttpApi;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Backs up three secured nodes to MinIO under transactions and faults, deletes all disks, and
 * restores them.
 */
@Tag("tier")
@Timeout(1_200)
@Isolated
class DisasterRecoveryIT {
  private static final String URL = "s3://" + S3Server.BUCKET + "/shop";
  private static final Path LOGS = Path.of("target/test-logs/DisasterRecoveryIT");
  private static final String PASSWORD = "the password of ana";
  private static final String SCHEMA = "/subjects/shop-orders-value/versions";
  private static final List<AclBinding> ACLS =
      Stream.of(ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID)
          .map(type ->
              new AclBinding(
                  new ResourcePattern(type, "shop-", PatternType.PREFIXED),
                  new AccessControlEntry(
                      "User:ana", "*", AclOperation.ALL, AclPermissionType.ALLOW)))
          .toList();
  private static final List<TopicPartition> PARTITIONS =
      Till.TOPICS.stream()
          .flatMap(topic ->
              IntStream.range(0, Till.PARTITIONS)
                  .mapToObj(partition -> new TopicPartition(topic, partition)))
          .toList();

  @TempDir Path directory;
  private final List<NodeProcess> nodes = new ArrayList<>();
  private S3Server store;
  private List<Till> tills;
  private HttpApi.Response schema;

  @BeforeEach
  void startStore() throws IOException {
    Utils.delete(LOGS.toFile());
    Files.createDirectories(LOGS);
    store = new S3Server(S3Server.Kind.MINIO);
  }

  @AfterEach
  void stop() {
    nodes.forEach(NodeProcess::close);
    store.close();
  }

  @Test
  void restoresWholeTransactionsOffsetsSchemasAndUsers() throws Exception {
    startCluster("original", 3, "milena.tier=" + URL);
    createResources();
    List<Integer> beforePoint;
    Instant afterPoint;
    try (Till first = new Till("shop-1", ana());
        Till second = new Till("shop-2", ana())) {
      tills = List.of(first, second);
      injectFaults();
      beforePoint = lastCommitted();
      backUp();
      afterPoint = Instant.now();
      awaitProgress();
    }
    assertThat(verifyCluster()).isEqualTo(lastCommitted());
    backUp();
    destroyCluster();

    startCluster(
        "drill",
        1,
        TierSettings.RESTORE_FROM + "=" + URL,
        "milena.tier=" + URL + "-drill",
        TierSettings.DRILL + "=true");
    assertThat(verifyCluster()).isEqualTo(lastCommitted());
    destroyCluster();

    startCluster(
        "restored",
        3,
        TierSettings.RESTORE_FROM + "=" + URL,
        TierSettings.RESTORE_AT + "=" + afterPoint,
        TierSettings.RESTORE_NODES + "=3");
    List<Integer> restored = verifyCluster();
    for (int i = 0; i < tills.size(); i++) {
      assertThat(restored.get(i)).isBetween(beforePoint.get(i), lastCommitted().get(i) - 1);
    }
    try (Till third = new Till("shop-3", ana())) {
      tills = List.of(tills.get(0), tills.get(1), third);
      third.awaitProgress();
      backUp();
      nodes.getLast().kill();
      third.awaitProgress();
    }
    assertThat(verifyCluster())
        .containsExactly(restored.get(0), restored.get(1), lastCommitted().get(2));
    destroyCluster();
  }

  private void injectFaults() throws Exception {
    awaitProgress();
    try (Admin admin = administrator().admin()) {
      TopicPartition orders = new TopicPartition(Till.ORDERS, 0);
      Await.await("some orders are only in the bucket")
          .pollInterval(Duration.ofSeconds(1))
          .atMost(Duration.ofMinutes(3))
          .until(() ->
              admin
                      .listOffsets(Map.of(orders, OffsetSpec.earliestLocal()))
                      .partitionResult(orders)
                      .get()
                      .offset()
                  > 0);
    }
    // The first node writes the restore points.
    killAndRestart(nodes.get(0));
    store.pause();
    killAndRestart(nodes.get(1));
    store.kill();
    awaitProgress();
    store.start();
  }

  private void killAndRestart(NodeProcess node) throws Exception {
    node.kill();
    awaitProgress();
    node.start();
    Await.await("the node is in sync")
        .pollInterval(Duration.ofSeconds(1))
        .atMost(Duration.ofMinutes(3))
        .until(() ->
            http().get("https://" + nodes.getLast().http() + "/health/safe-to-stop").isSuccess());
  }

  private void startCluster(String name, int size, String... settings) throws Exception {
    for (int id = 1; id <= size; id++) {
      NodeProcess node =
          store.node(
              directory.resolve(name + id),
              LOGS.resolve(name + "-" + id + ".txt"),
              List.of(
                  "node.id=" + id,
                  "milena.secure=true",
                  "milena.http=127.0.0.1:0",
                  "milena.tier.all-topics=true",
                  "milena.tier.interval=5s",
                  "default.replication.factor=" + size,
                  "min.insync.replicas=" + Math.min(size, 2),
                  "offsets.topic.num.partitions=3",
                  "transaction.state.log.num.partitions=3",
                  "log.retention.check.interval.ms=1000",
                  "log.cleaner.backoff.ms=1000"),
              "MILENA_TIER_SECRET=" + "secret".repeat(6));
      List.of(settings).forEach(node::setting);
      if (id > 1) {
        node.setting("milena.cluster.join=" + nodes.getFirst().bootstrap());
        node.setting("milena.cluster.token=" + administrator().joinToken(Duration.ofHours(1)));
      }
      nodes.add(node);
      node.start();
    }
  }

  private void destroyCluster() throws IOException {
    nodes.forEach(NodeProcess::close);
    for (NodeProcess node : nodes) {
      Utils.delete(node.data().toFile());
      assertThat(node.output()).doesNotContain("this is a bug", S3Server.SECRET_KEY);
    }
    nodes.clear();
  }

  private void createResources() throws Exception {
    try (Admin admin = administrator().admin()) {
      admin
          .alterUserScramCredentials(
              List.of(
                  new UserScramCredentialUpsertion(
                      "ana",
                      new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096),
                      PASSWORD)))
          .all()
          .get();
      admin.createAcls(ACLS).all().get();
      admin
          .createTopics(
              List.of(
                  topic(Till.ORDERS)
                      .configs(
                          Map.of(
                              "remote.storage.enable",
                              "true",
                              "local.retention.bytes",
                              "1",
                              "segment.bytes",
                              "1048576")),
                  topic(Till.AUDIT),
                  topic(Till.TOTALS)
                      .configs(Map.of("cleanup.policy", "compact", "segment.ms", "3000"))))
          .all()
          .get();
    }
    awaitTopics();
    Await.until(
        () -> http().post(schemaUrl(), "{\"schema\": \"\\\"string\\\"\"}").isSuccess(),
        "the schema is registered");
    schema = readSchema();
  }

  private static NewTopic topic(String name) {
    return new NewTopic(name, Till.PARTITIONS, (short) 3);
  }

  /**
   * Waits until every partition is served. Each leader then also knows the user and the ACLs, which
   * precede the topics.
   */
  private void awaitTopics() throws IOException {
    try (Admin admin = administrator().admin()) {
      Map<TopicPartition, OffsetSpec> ends =
          PARTITIONS.stream().collect(Collectors.toMap(each -> each, _ -> OffsetSpec.latest()));
      Await.await("all partitions are served")
          .ignoreExceptions()
          .untilAsserted(() -> admin.listOffsets(ends).all().get());
    }
  }

  /**
   * Compares the cluster with what was written, and returns the last transaction that it has of
   * each till.
   */
  private List<Integer> verifyCluster() throws Exception {
    awaitTopics();
    assertThat(readSchema()).isEqualTo(schema);
    List<Till.Written> records = readCommitted();
    List<Integer> last = new ArrayList<>();
    try (Admin admin = administrator().admin();
        Admin user = ana().admin()) {
      assertThat(admin.describeAcls(AclBindingFilter.ANY).values().get())
          .containsExactlyInAnyOrderElementsOf(ACLS);
      assertThatThrownBy(user.describeTopics(List.of("payroll")).allTopicNames()::get)
          .hasCauseInstanceOf(TopicAuthorizationException.class);
      assertThat(admin.describeTopics(Till.TOPICS).allTopicNames().get().values())
          .allSatisfy(
              topic -> assertThat(topic.partitions().getFirst().replicas()).hasSameSizeAs(nodes));
      for (Till till : tills) {
        last.add(
            till.verify(
                records,
                user.listConsumerGroupOffsets(
                        till.name(), new ListConsumerGroupOffsetsOptions().requireStable(true))
                    .partitionsToOffsetAndMetadata()
                    .get()));
      }
    }
    return last;
  }

  /** Reads up to the high watermarks, which is possible only if no transaction stays open. */
  private List<Till.Written> readCommitted() throws IOException {
    List<Till.Written> records = new ArrayList<>();
    try (var uncommitted = consumer("read_uncommitted");
        var consumer = consumer("read_committed")) {
      Map<TopicPartition, Long> ends = uncommitted.endOffsets(PARTITIONS);
      consumer.assign(PARTITIONS);
      consumer.seekToBeginning(PARTITIONS);
      Await.until(
          () -> {
            consumer
                .poll(Duration.ofMillis(100))
                .forEach(record ->
                    records.add(
                        new Till.Written(
                            new TopicPartition(record.topic(), record.partition()),
                            record.offset(),
                            record.timestamp(),
                            record.key(),
                            record.value().hashCode())));
            return PARTITIONS.stream().allMatch(each -> consumer.position(each) >= ends.get(each));
          },
          "all records have been read",
          TimeUnit.MINUTES.toNanos(3));
    }
    return records;
  }

  private KafkaConsumer<String, String> consumer(String isolation) throws IOException {
    return new KafkaConsumer<>(
        ana().with(Map.of("isolation.level", isolation, "auto.offset.reset", "none")),
        new StringDeserializer(),
        new StringDeserializer());
  }

  private void backUp() throws Exception {
    ForeignClient.run(
        Duration.ofMinutes(3),
        Map.of("MILENA_BUILD", "off", "MILENA_AOT", "off"),
        "",
        "bin/milena",
        "tier",
        "--back-up",
        "--timeout",
        "2m",
        "--bootstrap",
        nodes.getFirst().bootstrap(),
        "--command-config",
        nodes.getFirst().data().resolve("client.properties").toString());
  }

  private void awaitProgress() {
    tills.forEach(Till::awaitProgress);
  }

  private List<Integer> lastCommitted() {
    return tills.stream().map(Till::lastCommitted).toList();
  }

  private HttpApi.Response readSchema() {
    return Await.await("the schema")
        .until(() -> http().get(schemaUrl() + "/1"), HttpApi.Response::isSuccess);
  }

  private String schemaUrl() throws IOException {
    return "https://" + nodes.getFirst().http() + SCHEMA;
  }

  private HttpApi http() throws IOException {
    return HttpApi.secured(administrator().trusted(), "admin", administrator().password());
  }

  private ClientAccess administrator() throws IOException {
    return ClientAccess.administrator(
        nodes.stream().map(NodeProcess::bootstrap).collect(Collectors.joining(",")),
        nodes.getFirst().data());
  }

  private ClientAccess ana() throws IOException {
    return administrator().as("ana", PASSWORD);
  }
}

package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.cli.Commands;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.node.disks.KafkaDirectory;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Starts this build on the data directory and the bucket of each supported release. They are
 * archived in {@code src/test/resources/upgrade} and must never be changed. Each run writes the
 * archives of the current build to {@code target/upgrade-fixture*.zip}, from where the release
 * procedure copies them.
 */
class UpgradeFixtureTest {

  private static final Map<String, String> SETTINGS =
      Map.of(
          "milena.http", "127.0.0.1:0",
          "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
          "super.users", "User:ANONYMOUS",
          "transaction.state.log.num.partitions", "1",
          "share.coordinator.state.topic.num.partitions", "1",
          // The archived data gets older with every run.
          "log.retention.ms", "-1",
          "offsets.retention.minutes", Integer.toString(Integer.MAX_VALUE));

  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
  private static final AclBinding ACL =
      new AclBinding(
          new ResourcePattern(ResourceType.TOPIC, "orders", PatternType.LITERAL),
          new AccessControlEntry("User:ana", "*", AclOperation.READ, AclPermissionType.ALLOW));
  private static final ClientQuotaEntity ANA = new ClientQuotaEntity(Map.of("user", "ana"));
  private static final String SCHEMA = "{\"schema\":\"\\\"string\\\"\"}";

  private static final Path OF_THIS_BUILD = Path.of("target/upgrade-fixture.zip");

  private static final Path BUCKET_OF_THIS_BUILD = Path.of("target/upgrade-fixture-bucket.zip");

  @TempDir Path data;

  static Stream<Path> releases() throws IOException {
    return archives("data", OF_THIS_BUILD);
  }

  static Stream<Path> buckets() throws IOException {
    return archives("buckets", BUCKET_OF_THIS_BUILD);
  }

  private static Stream<Path> archives(String kind, Path ofThisBuild) throws IOException {
    Stream<Path> released = Files.list(Path.of("src/test/resources/upgrade", kind)).sorted();
    return Stream.concat(released, Stream.of(ofThisBuild));
  }

  @ParameterizedTest
  @MethodSource("releases")
  void loadsDataDirectoryOfRelease(Path archive) throws Exception {
    try (FileSystem zip = FileSystems.newFileSystem(archive)) {
      copyContents(zip.getPath("/"), data);
    }
    verifyNode(SETTINGS);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.4.0", "0.5.0"})
  void aRestartedNodeKeepsItsFormatsAndNamesTheCommandThatEnablesNewOnes(String release)
      throws Exception {
    Path archive = Path.of("src/test/resources/upgrade/data", release + ".zip");
    try (FileSystem zip = FileSystems.newFileSystem(archive)) {
      copyContents(zip.getPath("/"), data);
    }
    String upgrade = "features --upgrade milena.formats.version";
    try (TestNode node = TestNode.start(data, SETTINGS)) {
      String bootstrap = " --bootstrap " + node.bootstrap();
      assertThat(ClusterFeatures.formats(node.image())).isEqualTo((short) 10);
      for (String command : List.of("cluster", "check")) {
        assertThat(Commands.run(0, (command + bootstrap).split(" "))).contains(upgrade);
      }

      Commands.run(0, (upgrade + " --yes" + bootstrap).split(" "));

      for (String command : List.of("cluster", "check")) {
        Await.until(
            () -> !Commands.run(0, (command + bootstrap).split(" ")).contains(upgrade),
            "the upgrade is finished");
      }
      assertThat(node.image().balance().growingTopics())
          .contains(node.image().topic("orders").id());
    }
    verifyNode(SETTINGS);
  }

  @Tag("extended")
  @ParameterizedTest
  @MethodSource("buckets")
  void restoresBucketOfRelease(Path archive, @TempDir Path bucket) throws Exception {
    try (FileSystem zip = FileSystems.newFileSystem(archive)) {
      copyContents(zip.getPath("/"), bucket);
    }
    verifyNode(withBucket("milena.tier.restore.from", bucket));
  }

  @BeforeAll
  static void archiveThisBuild(@TempDir Path original, @TempDir Path bucket) throws Exception {
    try (TestNode node = TestNode.start(original, SETTINGS)) {
      populate(node);
    }
    archive(original, OF_THIS_BUILD);
    try (TestNode node = TestNode.start(original, withBucket("milena.tier", bucket))) {
      Commands.run(0, "tier", "--back-up", "--bootstrap", node.bootstrap());
    }
    archive(bucket, BUCKET_OF_THIS_BUILD);
  }

  private static Map<String, String> withBucket(String setting, Path bucket) {
    Map<String, String> settings = new HashMap<>(SETTINGS);
    settings.put(setting, "file:" + bucket);
    settings.put("milena.tier.all-topics", "true");
    settings.put("milena.tier.secret", "s".repeat(32));
    return settings;
  }

  private static void archive(Path directory, Path archive) throws IOException {
    Files.deleteIfExists(archive);
    try (FileSystem zip = FileSystems.newFileSystem(archive, Map.of("create", "true"))) {
      copyContents(directory, zip.getPath("/"));
    }
  }

  @Test
  void rejectsDirectoriesOfAnUnsupportedReleaseAndLeavesThemUnchanged() throws Exception {
    Path old = Files.createDirectory(data.resolve("old"));
    try (FileSystem zip =
        FileSystems.newFileSystem(Path.of("src/test/resources/unsupported-0.3.0.zip"))) {
      copyContents(zip.getPath("/"), old);
    }
    String logs = old.resolve("partitions").toString();
    Map<Path, String> before = KafkaDirectory.fingerprint(data);
    String[] message = {old.toString(), "0.3.0 or earlier", "cluster link"};

    assertThatThrownBy(() -> TestNode.start(old).close()).hasMessageContainingAll(message);
    assertThatThrownBy(() -> TestNode.start(data.resolve("new"), Map.of("log.dirs", logs)).close())
        .hasMessageContainingAll(message);
    for (String target : List.of("--data=" + old, logs, logs + "/orders-0")) {
      assertThat(Commands.run(2, "log", "check", target)).contains(message);
      assertThat(Commands.run(2, "log", "repair", "--truncate", target)).contains(message);
    }

    assertThat(KafkaDirectory.fingerprint(data)).isEqualTo(before);
  }

  private static void populate(TestNode node) throws Exception {
    try (Admin admin = node.admin()) {
      admin
          .createTopics(
              List.of(
                  new NewTopic("orders", 2, (short) 1).configs(Map.of("durability", "fsync")),
                  new NewTopic("deleted", 1, (short) 1)))
          .all()
          .get();
      writeTransaction(node, "expired", true);
      writeTransaction(node, "aborted", false);
      writeTransaction(node, "committed", true);
      admin.deleteRecords(Map.of(ORDERS, RecordsToDelete.beforeOffset(1))).all().get();
      admin.deleteTopics(List.of("deleted")).all().get();
      admin.createAcls(List.of(ACL)).all().get();
      admin
          .alterClientQuotas(
              List.of(
                  new ClientQuotaAlteration(
                      ANA, List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1e6)))))
          .all()
          .get();
    }
    node.setPassword("ana", "secret");
    for (String protocol : List.of("classic", "consumer")) {
      try (KafkaConsumer<String, String> consumer =
          node.consumer(
              Map.of(
                  "group.id",
                  protocol,
                  "group.protocol",
                  protocol,
                  "enable.auto.commit",
                  "false"))) {
        consumer.subscribe(List.of("orders"));
        read(consumer, 2);
        consumer.commitSync(Map.of(ORDERS, new OffsetAndMetadata(4, "note")));
      }
    }
    assertThat(post(node, "/subjects/orders-value/versions", SCHEMA)).contains("\"id\":1");
    populateQueue(node);
  }

  /** Leaves a share group that has accepted two jobs and released the one between them. */
  private static void populateQueue(TestNode node) throws Exception {
    try (Admin admin = node.admin();
        KafkaProducer<String, String> producer = node.producer(Map.of())) {
      admin.createTopics(List.of(new NewTopic("jobs", 1, (short) 1))).all().get();
      AlterConfigOp earliest =
          new AlterConfigOp(
              new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
      admin
          .incrementalAlterConfigs(
              Map.of(new ConfigResource(ConfigResource.Type.GROUP, "workers"), List.of(earliest)))
          .all()
          .get();
      for (String job : List.of("first", "released", "last")) {
        producer.send(new ProducerRecord<>("jobs", job));
      }
    }
    try (KafkaShareConsumer<String, String> worker = worker(node)) {
      Set<String> accepted = new HashSet<>();
      Await.until(
          () -> {
            for (ConsumerRecord<String, String> job : worker.poll(Duration.ofMillis(100))) {
              if (job.value().equals("released")) {
                worker.acknowledge(job, AcknowledgeType.RELEASE);
              } else {
                worker.acknowledge(job);
                accepted.add(job.value());
              }
            }
            return accepted.size() == 2;
          },
          "two accepted jobs");
      assertThat(worker.commitSync().values()).containsOnly(Optional.empty());
    }
  }

  private static void verifyQueue(TestNode node) throws Exception {
    try (KafkaShareConsumer<String, String> worker = worker(node)) {
      List<ConsumerRecord<String, String>> jobs = new ArrayList<>();
      Await.until(
          () -> {
            worker.poll(Duration.ofMillis(100)).forEach(jobs::add);
            return !jobs.isEmpty();
          },
          "the released job");
      assertThat(jobs).extracting(ConsumerRecord::value).containsExactly("released");
      assertThat(jobs.getFirst().deliveryCount().orElseThrow()).isGreaterThan((short) 1);
    }
  }

  private static KafkaShareConsumer<String, String> worker(TestNode node) {
    KafkaShareConsumer<String, String> worker =
        new KafkaShareConsumer<>(
            Map.of(
                "bootstrap.servers", node.bootstrap(),
                "group.id", "workers",
                "share.acknowledgement.mode", "explicit"),
            new StringDeserializer(),
            new StringDeserializer());
    worker.subscribe(List.of("jobs"));
    return worker;
  }

  private void verifyNode(Map<String, String> settings) throws Exception {
    try (TestNode node = TestNode.start(data, settings);
        Admin admin = node.admin();
        KafkaConsumer<String, String> consumer =
            node.consumer(Map.of("isolation.level", "read_committed"))) {
      assertThat(admin.listTopics().names().get()).contains("orders").doesNotContain("deleted");
      ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, "orders");
      assertThat(
              admin
                  .describeConfigs(List.of(topic))
                  .all()
                  .get()
                  .get(topic)
                  .get("durability")
                  .value())
          .isEqualTo("fsync");
      assertThat(admin.describeAcls(AclBindingFilter.ANY).values().get()).containsExactly(ACL);
      assertThat(admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get())
          .isEqualTo(Map.of(ANA, Map.of("producer_byte_rate", 1e6)));
      assertThat(admin.describeUserScramCredentials().users().get()).containsExactly("ana");
      for (String group : List.of("classic", "consumer")) {
        assertThat(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get())
            .containsEntry(ORDERS, new OffsetAndMetadata(4, "note"));
      }
      assertThat(post(node, "/subjects/orders-value", SCHEMA)).contains("\"id\":1");
      if (!settings.containsKey("milena.tier.restore.from")) { // A restore ends all transactions.
        assertThat(
                admin
                    .describeTransactions(List.of("billing"))
                    .description("billing")
                    .get()
                    .producerEpoch())
            .isPositive();
      }

      writeTransaction(node, "after upgrade", true);
      consumer.assign(List.of(ORDERS));
      assertThat(read(consumer, 2)).containsExactly("4=committed", "6=after upgrade");
      verifyQueue(node);
    }
  }

  private static void writeTransaction(TestNode node, String value, boolean commit) {
    try (KafkaProducer<String, String> producer =
        node.producer(Map.of("transactional.id", "billing", "compression.type", "lz4"))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("orders", 0, "key", value));
      producer.flush();
      if (commit) {
        producer.commitTransaction();
      } else {
        producer.abortTransaction();
      }
    }
  }

  /** Reads at least the given number of records, and returns each as OFFSET=VALUE. */
  private static List<String> read(KafkaConsumer<String, String> consumer, int count)
      throws Exception {
    List<String> records = new ArrayList<>();
    Await.until(
        () -> {
          consumer
              .poll(Duration.ofMillis(100))
              .forEach(record -> records.add(record.offset() + "=" + record.value()));
          return records.size() >= count;
        },
        count + " records");
    return records;
  }

  private static String post(TestNode node, String path, String json) throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client
          .send(
              HttpRequest.newBuilder(URI.create(node.http() + path))
                  .header("Content-Type", "application/json")
                  .POST(HttpRequest.BodyPublishers.ofString(json))
                  .build(),
              HttpResponse.BodyHandlers.ofString())
          .body();
    }
  }

  private static void copyContents(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.skip(1).toList()) {
        Files.copy(file, to.resolve(from.relativize(file).toString()));
      }
    }
  }
}

package io.milena.tier;

import static io.milena.tier.TieredNode.REMOTE_ONLY;
import static io.milena.tier.TieredNode.numbers;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.TierCommand;
import io.milena.metadata.image.tier.OffsetSet;
import io.milena.node.Await;
import io.milena.node.TestNode;
import io.milena.storage.Checkpoint;
import io.milena.tier.backup.Inventory;
import io.milena.tier.backup.RestoreCheck;
import io.milena.tier.backup.RestorePlan;
import io.milena.tier.format.Bucket;
import io.milena.tier.format.RestorePoint;
import io.milena.tier.store.ObjectStore;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks what survives the loss of disks and files. */
class RestoreTest {
  private static final String SECRET = "milena.tier.secret=" + "s".repeat(32);
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

  @TempDir Path directory;

  private Path bucket() {
    return directory.resolve("bucket");
  }

  private TieredNode start(String name, String... settings) {
    return TieredNode.start(directory.resolve(name), bucket(), settings);
  }

  private String restore() {
    return "milena.tier.restore.from=file:" + bucket();
  }

  private static Map<Path, String> contents(Path root) throws IOException {
    Map<Path, String> contents = new HashMap<>();
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        contents.put(file, Files.readString(file, StandardCharsets.ISO_8859_1));
      }
    }
    return contents;
  }

  @Test
  void bucketOfAnUnsupportedReleaseIsRejectedAndLeftUnchanged() throws IOException {
    Path old = Files.createDirectories(bucket().resolve("cluster-0123456789abcdef"));
    Files.writeString(old.resolve("owner"), "the cluster ID\n");
    Map<Path, String> before = contents(bucket());

    assertThatThrownBy(() -> start("new").close()).hasMessageContainingAll("0.3.0", "cluster link");
    assertThatThrownBy(() -> start("restored", restore()).close())
        .hasMessageContainingAll("0.3.0", "cluster link");

    assertThat(contents(bucket())).isEqualTo(before);
  }

  @Test
  void largerClusterContinuesFromTheChosenRestorePoint() throws Exception {
    Instant at;
    try (TieredNode original = start("original", SECRET, "log.retention.hours=-1");
        var producer = original.node().producer(Map.of("transactional.id", "t"))) {
      original.create("orders", 2, "remote.storage.enable=true");
      original.create("table", 1, "cleanup.policy=compact");
      original.create("scratch", 1, "remote.log.copy.disable=true");
      for (String topic : List.of("orders", "table", "scratch")) {
        original.produce(topic, 0, 20);
      }
      original.node().setPassword("alice-the-user", "password");
      original.alter(ConfigResource.Type.GROUP, "g", "share.auto.offset.reset=earliest");
      original
          .admin()
          .alterConsumerGroupOffsets("g", Map.of(ORDERS, new OffsetAndMetadata(10)))
          .all()
          .get();
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("orders", 0, "k", "open")).get();
      producer.send(new ProducerRecord<>("table", "k", "open")).get();
      producer.sendOffsetsToTransaction(
          Map.of(ORDERS, new OffsetAndMetadata(20)), groupMetadata(original));
      original.produce("orders", 20, 30);
      at = original.backUp();
      producer.commitTransaction();
      original.backUp();
    }
    Map<Path, String> objects = contents(bucket());
    assertThat(objects.values()).noneMatch(content -> content.contains("alice-the-user"));
    Bucket bucket = new Bucket(ObjectStore.at("file:" + bucket(), null), () -> 0);
    RestorePlan plan =
        RestorePlan.select(bucket, "URL", OptionalLong.empty(), at.toEpochMilli(), null);
    assertThat(String.join("\n", plan.describe(1, Set.of())) + plan.omissions(false))
        .containsPattern("orders .* " + at)
        .containsPattern("scratch .* not backed up");
    assertThat(
            new RestoreCheck(
                    new Inventory(bucket, false, _ -> {}),
                    List.of(),
                    false,
                    false,
                    Long.MAX_VALUE / 2)
                .ofCluster(plan, 0))
        .map(RestoreCheck.Loss::item)
        .containsExactly("unsaved:scratch", "offsets", "users");
    assertThatThrownBy(() -> RestorePlan.select(bucket, "URL", OptionalLong.empty(), 0, null))
        .hasMessageContaining("no restore point is that old");
    assertThatThrownBy(
            () -> RestorePlan.select(bucket, "URL", OptionalLong.empty(), Long.MAX_VALUE, "wrong"))
        .hasMessageContaining("not the secret");

    String grace = "milena.tier.grace-period=1s";
    TieredNode first =
        start(
            "first",
            SECRET,
            grace,
            restore(),
            "milena.tier.restore.at=" + at,
            "milena.tier.restore.accept=unsaved:scratch",
            "milena.tier.restore.nodes=2");
    TieredNode second =
        start("second", SECRET, grace, "milena.cluster.join=" + first.node().bootstrap());
    try {
      TestNode.awaitSameMetadata(List.of(first.node(), second.node()));
      second.produce("orders", 30, 40);
      second.backUp();
      assertThat(second.consume("orders", 0)).isEqualTo(numbers(0, 40));
      assertThat(second.consume("table", 0)).isEqualTo(numbers(0, 20));
      assertThat(second.offset("scratch", OffsetSpec.earliest())).isEqualTo(20);
      assertThat(
              second
                  .admin()
                  .listConsumerGroupOffsets(
                      "g", new ListConsumerGroupOffsetsOptions().requireStable(true))
                  .partitionsToOffsetAndMetadata()
                  .get()
                  .get(ORDERS)
                  .offset())
          .isEqualTo(10);
      assertThat(second.node().image().security().scramCredentials()).containsKey("alice-the-user");
      assertThat(
              second.node().image().overrides(new ConfigResource(ConfigResource.Type.GROUP, "g")))
          .containsValue("earliest");
      assertThatThrownBy(
              () -> RestorePlan.select(bucket, "URL", OptionalLong.empty(), Long.MAX_VALUE, null))
          .hasMessageContaining("several clusters");
    } finally {
      first.admin().close();
      second.admin().close();
      TestNode.closeAll(List.of(first.node(), second.node()));
    }
    assertThat(contents(bucket())).containsAllEntriesOf(objects);
  }

  private static ConsumerGroupMetadata groupMetadata(TieredNode node) {
    try (var consumer = node.node().consumer(Map.of("group.id", "g"))) {
      return consumer.groupMetadata();
    }
  }

  /** The records are from 1970, and the original's retention has not run yet. */
  @Test
  void restoreKeepsExpiredRecordsOnRequestAndInheritsTheSettingsOfTheBackup() throws Exception {
    try (TieredNode original =
        start(
            "original", "milena.tier.grace-period=3d", "log.retention.check.interval.ms=3600000")) {
      original.create("orders", 1);
      original.produce("orders", 0, 20);
      original.backUp();
    }
    assertThatThrownBy(() -> start("restored", restore()).close())
        .hasMessageContainingAll("retention:orders", "offsets 0 to 19", "--no-retention");
    long namespace;
    try (TieredNode node = start("restored", restore(), "milena.tier.restore.no-retention=true")) {
      node.create("later", 1, "retention.ms=-1");
      node.backUp();
      assertThat(node.consume("orders", 0)).isEqualTo(numbers(0, 20));
      assertThat(node.command(0, "tier"))
          .containsPattern("later +backed up")
          .containsPattern("last complete .* ago");
      namespace = node.node().image().tier().state().home().namespace();
    }
    try (TieredNode node = start("restored")) {
      node.backUp();
    }
    Bucket bucket = new Bucket(ObjectStore.at("file:" + bucket(), null), () -> 0);
    assertThat(
            RestorePlan.select(bucket, "URL", OptionalLong.of(namespace), Long.MAX_VALUE, null)
                .point())
        .returns(true, RestorePoint::copiesAllTopics)
        .returns(Duration.ofDays(3).toMillis(), RestorePoint::graceMs);
  }

  @Test
  @Tag("extended")
  void backupIsStaleWithoutTheSecretOrTheBucket() throws Exception {
    String http = "milena.http=127.0.0.1:0";
    try (TieredNode node = start("data", http)) {
      node.create("table", 1, "cleanup.policy=compact");
      node.backUp();
      node.node().setPassword("alice", "password");
      Await.await("the missing secret is reported")
          .pollInterval(Duration.ofMillis(500))
          .untilAsserted(
              () -> assertThat(node.command(1, "tier")).contains("is stale", "MILENA_TIER_SECRET"));
      assertThat(Utils.utf8(node.get("/live/findings?follow=false")))
          .contains("The backup is stale");
    }
    TestNode plain = TestNode.start(directory.resolve("data"), TieredNode.parse(http));
    try (TieredNode node = new TieredNode(plain, plain.admin(), directory.resolve("data"))) {
      assertThat(Utils.utf8(node.get("/metrics")))
          .contains("milena_tier_complete_point_age_seconds");
      assertThat(Utils.utf8(node.get("/live/findings?follow=false")))
          .contains("has started without milena.tier");
    }
    plain = TestNode.start(directory.resolve("data"), TieredNode.parse(http, "milena.tier.url="));
    try (TieredNode node = new TieredNode(plain, plain.admin(), directory.resolve("data"))) {
      assertThat(Utils.utf8(node.get("/metrics"))).doesNotContain("milena_tier_");
    }
  }

  @Test
  void singleReplicaIsRepairedFromTheBucket() throws Exception {
    List<String> topics = List.of("flipped", "middle", "head", "all", "compacted");
    try (TieredNode node = start("data", "log.cleaner.enable=false")) {
      for (String topic : topics) {
        node.create(
            topic,
            1,
            "retention.ms=-1",
            "internal.segment.bytes=500",
            topic.equals("compacted") ? "cleanup.policy=compact" : "remote.storage.enable=true");
        node.produce(topic, 0, 100);
      }
      node.backUp();
    }
    for (String topic : List.of("flipped", "compacted")) {
      byte[] bytes = Files.readAllBytes(segment(topic, 1));
      bytes[100] ^= 1;
      Files.write(segment(topic, 1), bytes);
    }
    Files.delete(segment("middle", 1));
    Files.delete(segment("head", 0));
    Utils.delete(segment("all", 0).getParent().toFile());

    try (TieredNode node = start("data", "log.cleaner.enable=false")) {
      for (String topic : topics) {
        node.produce(topic, 100, 110);
        assertThat(node.consume(topic, 0)).as(topic).isEqualTo(numbers(0, 110));
      }
    }
    assertThatThrownBy(() -> TestNode.start(directory.resolve("data")))
        .hasMessageContaining("start the node with -o milena.tier=file:" + bucket());
    assertThatThrownBy(
            () -> TieredNode.start(directory.resolve("data"), directory.resolve("other")))
        .hasMessageContaining("copy all objects first");
  }

  @Test
  @Tag("extended")
  void singleReplicaThatIsOnlyBackedUpIsRepairedWithoutLosingLaterRecords() throws Exception {
    String[] settings = {
      "log.cleaner.enable=false", "milena.tier.all-topics=true", "milena.tier.interval=1h"
    };
    Map<String, Integer> ends = new TreeMap<>();
    try (TieredNode node = start("data", settings)) {
      for (String policy : List.of("delete", "compact")) {
        for (String lost : List.of("head", "middle", "tail", "all", "bytes")) {
          String topic = policy + "-" + lost;
          node.create(
              topic,
              1,
              "retention.ms=-1",
              "internal.segment.bytes=500",
              "cleanup.policy=" + policy);
          node.produce(topic, 0, 100);
          ends.put(topic, lost.matches("head|middle") ? 110 : 100);
        }
      }
      node.backUp();
      node.admin()
          .deleteRecords(
              Map.of(new TopicPartition("delete-middle", 0), RecordsToDelete.beforeOffset(5)))
          .all()
          .get();
      for (var topic : ends.entrySet()) {
        node.produce(topic.getKey(), 100, topic.getValue());
      }
    }
    for (String policy : List.of("delete", "compact")) {
      Files.delete(segment(policy + "-head", 0));
      Files.delete(segment(policy + "-middle", 1));
      Files.delete(segment(policy + "-tail", -1));
      try (var file = FileChannel.open(segment(policy + "-bytes", -1), StandardOpenOption.WRITE)) {
        file.truncate(file.size() - 10);
      }
      Utils.delete(segment(policy + "-all", 0).getParent().toFile());
    }
    Path objects = objects();
    Path away = Files.move(objects, directory.resolve("away"));

    try (TieredNode node = start("data", settings)) {
      Files.move(away, objects); // The first attempts have failed.
      for (var topic : ends.entrySet()) {
        int start = topic.getKey().equals("delete-middle") ? 5 : 0;
        node.produce(topic.getKey(), topic.getValue(), 120);
        assertThat(node.offset(topic.getKey(), OffsetSpec.earliest())).isEqualTo(start);
        assertThat(node.consume(topic.getKey(), start))
            .as(topic.getKey())
            .isEqualTo(numbers(start, 120));
      }
    }
  }

  @Test
  @Tag("extended")
  void singleReplicaRegainsTheRecordsAfterAnOpenTransaction() throws Exception {
    String[] settings = {
      "log.cleaner.enable=false", "milena.tier.all-topics=true", "milena.tier.interval=1h"
    };
    Map<String, String> topics =
        Map.of(
            "plain",
            "cleanup.policy=delete",
            "table",
            "cleanup.policy=compact",
            "tiered",
            "remote.storage.enable=true",
            "head",
            "cleanup.policy=delete");
    Path objects;
    Path away = directory.resolve("away");
    try (TieredNode node = start("data", settings);
        var producer = node.node().producer(Map.of("transactional.id", "ended"))) {
      producer.initTransactions();
      producer.beginTransaction();
      for (var topic : topics.entrySet()) {
        produceAroundTransaction(node, producer, topic.getKey(), topic.getValue());
      }
      var open =
          node.node()
              .producer(Map.of("transactional.id", "open", "transaction.timeout.ms", "600000"));
      open.initTransactions();
      open.beginTransaction();
      produceAroundTransaction(node, open, "open", "cleanup.policy=delete");
      open.close(Duration.ZERO);
      node.backUp();
      objects = objects();
      Files.move(objects, away); // Otherwise an upload could still include the markers.
      Files.createFile(objects); // An upload would create the directory again.
      producer.commitTransaction();
      for (String topic : topics.keySet()) {
        Await.until(() -> node.offset(topic, OffsetSpec.latest()) == 62, "the marker is written");
      }
      // Otherwise the coordinator would write the markers again after the restart.
      Await.until(
          () ->
              node.admin().describeTransactions(List.of("ended")).description("ended").get().state()
                  == TransactionState.COMPLETE_COMMIT,
          "the commit is complete");
    }
    Files.delete(objects);
    Files.move(away, objects);
    Files.delete(segment("head", 0));
    for (String topic : List.of("plain", "table", "tiered", "open")) {
      Utils.delete(segment(topic, 0).getParent().toFile());
    }

    try (TieredNode node = start("data", settings)) {
      for (String topic : List.of("plain", "table", "tiered")) {
        node.produce(topic, 60, 70);
        assertWaitsAtTheTransaction(node, topic);
        assertThat(node.command(0, "scrub --accept-loss " + topic + "-0 --execute"))
            .contains("offsets 61 to 61", "transaction from offset 10");
        assertThat(node.consume(topic, 0)).as(topic).isEqualTo(numbers(0, 70));
      }
      assertThat(node.consume("head", 0)).hasSize(61).contains("unstable");
      assertThat(node.offset("open", OffsetSpec.latest())).as("no marker was added").isEqualTo(61);
      node.backUp();
    }
  }

  @Test
  @Tag("extended")
  void repairAfterACrashWaitsBecauseTheCheckpointMayLackAMarker() throws Exception {
    String[] settings = {"milena.tier.all-topics=true", "milena.tier.interval=1h"};
    Path checkpoint = directory.resolve("data/partitions/checkpoint");
    byte[] ofRunningNode;
    try (TieredNode node = start("data", settings)) {
      var open =
          node.node()
              .producer(Map.of("transactional.id", "open", "transaction.timeout.ms", "600000"));
      open.initTransactions();
      open.beginTransaction();
      produceAroundTransaction(node, open, "open", "cleanup.policy=delete");
      open.close(Duration.ZERO);
      node.backUp();
      Await.until(
          () ->
              Checkpoint.read(checkpoint.getParent()).logs().values().stream()
                  .anyMatch(each -> each.highWatermark() == 61),
          "the checkpoint has the end of the log");
      ofRunningNode = Files.readAllBytes(checkpoint);
    }
    Files.write(checkpoint, ofRunningNode);
    Utils.delete(segment("open", 0).getParent().toFile());

    try (TieredNode node = start("data", settings)) {
      assertWaitsAtTheTransaction(node, "open");
      assertThat(node.command(1, "scrub --accept-loss open-0")).contains("offsets 61 to 61");
    }
  }

  @Test
  @Tag("extended")
  void tieredRecordsThatAreLostBeforeTheirUploadRemainAGap() throws Exception {
    Path objects;
    Path away = directory.resolve("away");
    try (TieredNode node = start("data", "milena.tier.interval=1h")) {
      for (String topic : List.of("head", "all")) {
        node.create(
            topic,
            1,
            "retention.ms=-1",
            "internal.segment.bytes=500",
            "remote.storage.enable=true");
        node.produce(topic, 0, 50);
      }
      node.backUp();
      objects = objects();
      Files.move(objects, away);
      Files.createFile(objects); // No upload can succeed.
      for (String topic : List.of("head", "all")) {
        node.produce(topic, 50, 100);
        node.produce(topic, 100, 150);
      }
    }
    Files.delete(objects);
    Files.move(away, objects);
    while (!segment("head", 0).equals(segment("head", -1))) {
      Files.delete(segment("head", 0));
    }
    Utils.delete(segment("all", 0).getParent().toFile());

    try (TieredNode node = start("data", "milena.tier.interval=1h")) {
      for (String topic : List.of("head", "all")) {
        node.produce(topic, 150, 160);
        assertThat(node.offset(topic, OffsetSpec.latest())).as(topic).isEqualTo(160);
        assertThatThrownBy(() -> node.consume(topic, 0)).as(topic).hasMessageContaining("corrupt");
        assertThat(node.command(0, "scrub --accept-loss " + topic + "-0 --execute"))
            .contains("offsets 50 to");
        assertThat(node.consume(topic, 0))
            .as(topic)
            .startsWith(numbers(0, 50).toArray(String[]::new))
            .endsWith(numbers(150, 160).toArray(String[]::new))
            .doesNotContain("50");
      }
      node.backUp();
    }
  }

  /** The transaction at offset 10 is neither committed nor aborted. */
  private static void assertWaitsAtTheTransaction(TieredNode node, String topic) throws Exception {
    TopicPartition partition = new TopicPartition(topic, 0);
    Await.until(() -> node.offset(topic, OffsetSpec.latest()) > 61, "the log has a gap");
    var stable = new ListOffsetsOptions(IsolationLevel.READ_COMMITTED);
    assertThat(
            node.admin()
                .listOffsets(Map.of(partition, OffsetSpec.latest()), stable)
                .partitionResult(partition)
                .get()
                .offset())
        .as(topic)
        .isEqualTo(10);
  }

  private static void produceAroundTransaction(
      TieredNode node, Producer<String, String> transaction, String topic, String setting)
      throws Exception {
    node.create(
        topic,
        1,
        "retention.ms=-1",
        "internal.segment.bytes=500",
        "segment.ms=" + Long.MAX_VALUE,
        setting);
    node.produce(topic, 0, 10);
    transaction.send(new ProducerRecord<>(topic, "k", "unstable")).get();
    node.produce(topic, 10, 60);
  }

  private Path objects() throws IOException {
    try (Stream<Path> found = Files.find(bucket(), 2, (path, _) -> path.endsWith("objects"))) {
      return found.findFirst().orElseThrow();
    }
  }

  private Path segment(String topic, int index) throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve("data/partitions/" + topic + "-0"))) {
      List<Path> segments =
          files.filter(file -> file.toString().endsWith(".log")).sorted().toList();
      return segments.get(Math.floorMod(index, segments.size()));
    }
  }

  @Test
  @Tag("extended")
  void missingObjectsCostOnlyTheirRecordsInACopyThatOutlivesTheOriginalsBucket() throws Exception {
    try (TieredNode node = start("data", "milena.tier.all-topics=true", "log.retention.hours=-1")) {
      node.create("tiered", 1, REMOTE_ONLY);
      node.create("table", 1, "cleanup.policy=compact");
      node.create("intact", 1, REMOTE_ONLY);
      node.create("plain", 1);
      node.produce("tiered", 7_654_321, 7_654_322);
      node.produce("table", 7_654_321, 7_654_322);
      node.produce("intact", 0, 20);
      node.produce("plain", 0, 20);
      node.backUp();
      node.awaitRemoteOnly("tiered");
    }
    for (var file : contents(bucket()).entrySet()) {
      if (file.getValue().contains("7654321")) {
        Files.delete(file.getKey());
      }
    }
    TierSettings settings =
        TierSettings.of(
                ConfigFactory.parseMap(Map.of(TierSettings.RESTORE_FROM, "file:" + bucket()))
                    .withFallback(ConfigFactory.defaultReference()))
            .orElseThrow();
    List<String> lines = new ArrayList<>();
    assertThat(
            RestoreReport.print(
                    settings, false, Duration.ofDays(7), RestoreReport.Check.SIZES, lines::add)
                .orElseThrow())
        .contains("--accept 'records:table,records:tiered'");
    assertThat(String.join("\n", lines))
        .contains("tiered-0 lacks offsets 0 to 0", "table-0 lacks offsets 0 to 0")
        .doesNotContain("intact-0", "plain-0");

    try (TieredNode copy =
        TieredNode.start(
            directory.resolve("copy"),
            directory.resolve("other"),
            restore(),
            "milena.tier.restore.accept=records:*")) {
      copy.alter(
          ConfigResource.Type.TOPIC,
          "plain",
          "cleanup.policy=compact",
          "min.compaction.lag.ms=" + Long.MAX_VALUE / 2);
      copy.alter(ConfigResource.Type.TOPIC, "table", "unclean.leader.election.enable=true");
      copy.produce("table", 1, 2);
      Await.await("the records are copied")
          .pollInterval(Duration.ofMillis(500))
          .untilAsserted(() ->
              assertThat(copy.command(1, "tier"))
                  .contains("offsets 0 to 0 of tiered-0", "nothing left to copy"));
      Utils.delete(bucket().toFile());
      assertThat(copy.command(1, "tier --back-up")).contains("has been written, but", "tiered-0");
      assertThat(copy.consume("intact", 0)).isEqualTo(numbers(0, 20));
      assertThat(copy.consume("plain", 0)).isEqualTo(numbers(0, 20));
      assertThat(copy.command(1, "topics restore tiered --as again"))
          .contains("lacks offsets 0 to 0");
    }
  }

  /** KAFKA-16511. Both clusters have the same ID, as if it had been copied from an example. */
  @Test
  @Tag("extended")
  void sweepDeletesOnlyTheUnreferencedObjectsOfItsOwnCluster() throws Exception {
    String[] settings = {"milena.tier.grace-period=1s", "milena.cluster.id=" + new Uuid(5, 5)};
    try (TieredNode one = start("one", settings);
        TieredNode other = start("other", settings)) {
      for (TieredNode node : List.of(one, other)) {
        node.create("t", 1, REMOTE_ONLY);
        node.produce("t", 0, 50);
        node.awaitRemoteOnly("t");
      }
      one.create("erased", 1, REMOTE_ONLY);
      one.produce("erased", 7_654_321, 7_654_322);
      one.awaitRemoteOnly("erased");
      Callable<Boolean> isStored =
          () ->
              contents(bucket()).values().stream().anyMatch(content -> content.contains("7654321"));
      Await.await("the record is stored").ignoreExceptions().until(isStored);
      one.admin().deleteTopics(List.of("erased")).all().get();
      Await.await("the record is erased")
          .pollInterval(Duration.ofMillis(500))
          .ignoreExceptions()
          .until(() -> !isStored.call());
      assertThat(one.consume("t", 0)).isEqualTo(numbers(0, 50));
      assertThat(other.consume("t", 0)).isEqualTo(numbers(0, 50));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  @Tag("extended")
  void returningFollowerUploadsWhatBothItsLeaderAndTheBucketHaveDeleted(int endOffset)
      throws Exception {
    TieredNode leader = start("leader");
    String join = "milena.cluster.join=" + leader.node().bootstrap();
    List<TieredNode> nodes = new ArrayList<>(List.of(leader));
    try {
      nodes.add(start("voter", "node.id=2", join));
      nodes.add(start("follower", "node.id=3", join));
      TestNode.createTopics(
          leader.admin(),
          nodes.stream().map(TieredNode::node).toList(),
          List.of(
              new NewTopic("orders", Map.of(0, List.of(1, 3)))
                  .configs(
                      TieredNode.parse(
                          "remote.storage.enable=true",
                          "retention.ms=-1",
                          "min.insync.replicas=1"))));
      leader.produce("orders", 0, 1);
      leader.backUp();
      nodes.removeLast().close();
      leader.produce("orders", 1, endOffset);
      leader.alter(ConfigResource.Type.TOPIC, "orders", REMOTE_ONLY);
      leader.awaitRemoteOnly("orders");
      Uuid id = leader.node().image().topic("orders").id();
      String series =
          HexFormat.of()
              .toHexDigits(leader.node().image().tier().pointer(id, 0).manifest().series());
      String home = Bucket.directory(leader.node().image().tier().state().home().namespace());
      Utils.delete(bucket().resolve(home, "objects", series).toFile());
      leader
          .node()
          .submit(
              new MetadataCommand.ChangeTier(
                  new TierCommand.ReportDamage(id, 0, OffsetSet.of(0, endOffset))));

      // With this interval, the follower fetches from its leader well before it repairs.
      nodes.add(start("follower", "node.id=3", join, "milena.tier.interval=20s"));

      Await.until(
          () ->
              leader
                  .node()
                  .image()
                  .tier()
                  .pointer(id, 0)
                  .damaged()
                  .equals(OffsetSet.of(1, endOffset)),
          "only the records that the follower missed are lost");
      Await.until(
          () ->
              leader
                      .admin()
                      .describeTopics(List.of("orders"))
                      .allTopicNames()
                      .get()
                      .get("orders")
                      .partitions()
                      .getFirst()
                      .isr()
                      .size()
                  == 2,
          "the follower is in sync");
      if (endOffset == 1) {
        assertThat(leader.consume("orders", 0)).containsExactly("0");
      }
    } finally {
      nodes.forEach(each -> each.admin().close());
      TestNode.closeAll(nodes.stream().map(TieredNode::node).toList());
    }
  }

  @Test
  void newReplicaCopiesOnlyTheLocalTailAndServesEverything() throws Exception {
    TieredNode first = start("first");
    TieredNode second =
        start("second", "node.id=2", "milena.cluster.join=" + first.node().bootstrap());
    try {
      TestNode.createTopics(
          first.admin(),
          List.of(first.node(), second.node()),
          List.of(new NewTopic("orders", Map.of(0, List.of(1)))));
      first.alter(ConfigResource.Type.TOPIC, "orders", REMOTE_ONLY);
      TestNode.awaitSameMetadata(List.of(first.node(), second.node()));
      first.produce("orders", 0, 200);
      first.awaitRemoteOnly("orders");
      first.alter(ConfigResource.Type.TOPIC, "orders", "local.retention.bytes=-2");
      TestNode.awaitSameMetadata(List.of(first.node(), second.node()));
      first.produce("orders", 200, 220);
      first
          .admin()
          .alterPartitionReassignments(
              Map.of(ORDERS, Optional.of(new NewPartitionReassignment(List.of(2)))))
          .all()
          .get();
      Await.until(
          () ->
              Stream.of(first, second)
                  .map(each -> each.node().image())
                  .noneMatch(image -> image.hasReplicasOn(1)),
          "the partition has moved");
      assertThat(second.offset("orders", OffsetSpec.earliestLocal())).isEqualTo(200);
      assertThat(second.consume("orders", 0)).isEqualTo(numbers(0, 220));
    } finally {
      first.admin().close();
      second.admin().close();
      TestNode.closeAll(List.of(first.node(), second.node()));
    }
  }
}

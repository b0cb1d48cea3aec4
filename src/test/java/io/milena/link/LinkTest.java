package io.milena.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.ClientAccess;
import io.milena.cli.Commands;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.Link;
import io.milena.metadata.image.Mirror.State;
import io.milena.metadata.image.security.Acl;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Links two nodes. The tests with Apache Kafka run in {@code mvn verify -Plink}. */
@Timeout(300)
class LinkTest {

  @TempDir static Path directory;
  private static TestNode sourceNode;
  private static TestNode node;
  private static LinkedCluster source;
  private static LinkedCluster mirror;

  /** A producer that got its ID before any link existed, like the first one of the source. */
  private static KafkaProducer<String, String> earlyProducer;

  @BeforeAll
  static void start() throws Exception {
    sourceNode =
        TestNode.start(
            directory.resolve("source"), Map.of("internal.topic.protection.enable", "false"));
    node =
        TestNode.start(
            directory.resolve("mirror"),
            Map.of(
                "milena.http",
                "127.0.0.1:0",
                "log.retention.check.interval.ms",
                "1000",
                "internal.topic.protection.enable",
                "false"));
    source = new LinkedCluster(sourceNode.bootstrap());
    mirror = new LinkedCluster(node.bootstrap());
    source.create("ids", 1, Map.of());
    source.produce("ids", "old");
    mirror.create("own", 1, Map.of());
    earlyProducer = mirror.producer(Map.of());
    earlyProducer.send(new ProducerRecord<>("own", "value")).get();
  }

  @AfterAll
  static void stop() {
    earlyProducer.close();
    source.close();
    mirror.close();
    TestNode.closeAll(List.of(node, sourceNode));
  }

  @AfterEach
  void deleteLinks() throws Exception {
    for (String link : node.image().topics().links().byName().keySet()) {
      mirror.link(0, "delete --delete-mirrors --accept records:* " + link);
    }
  }

  private static void link(String topic) throws Exception {
    if (!sourceNode.knows(topic)) {
      source.create(topic, 1, Map.of());
      source.produce(topic, "a", "b", "c");
    }
    mirror.link(0, "create %s --from %s --topics %s.*".formatted(topic, source.bootstrap, topic));
    mirror.awaitSameEnds(source, topic);
  }

  private static void awaitStop(String topic, String reason) {
    Await.until(() -> !node.image().topics().mirror(topic).reason().isEmpty(), "the copy stops");
    assertThat(mirror.link(1, "status " + topic)).contains(reason);
  }

  private static String http(String path, String body) throws Exception {
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(node.http() + path));
    if (body != null) {
      request
          .header(
              "Content-Type",
              path.startsWith("/topics")
                  ? "application/vnd.kafka.json.v2+json"
                  : "application/json")
          .POST(HttpRequest.BodyPublishers.ofString(body));
    }
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(request.build(), HttpResponse.BodyHandlers.ofString()).body();
    }
  }

  @Test
  void aTopicMovesAndReturnsWithTheSameOffsets() throws Exception {
    mirror.assertRoundTrip(source, "orders", "", "--producers-stopped");
  }

  @Test
  void noRecordIsMistakenForADuplicateOfTheSource() throws Exception {
    link("ids");
    assertThat(mirror.link(1, "promote ids")).contains("--producers-stopped");
    source.create("ids-new", 1, Map.of());
    assertThat(mirror.link(0, "promote ids --producers-stopped"))
        .containsPattern("ids-new +1 +promoted");
    mirror.link(0, "delete ids");
    assertThatThrownBy(() -> earlyProducer.send(new ProducerRecord<>("ids", "lost")).get())
        .hasMessageContaining("restart this producer");
    mirror.produce("ids", "new");
    assertThat(mirror.records("ids"))
        .extracting(ConsumerRecord::value)
        .containsExactly("old", "new");
    TopicPartition partition = new TopicPartition("ids", 0);
    assertThat(
            mirror
                .admin
                .describeProducers(List.of(partition))
                .partitionResult(partition)
                .get()
                .activeProducers())
        .anyMatch(producer -> producer.producerId() > Link.PRODUCER_ID_DISTANCE);
  }

  @Test
  void nothingButTheLinkChangesAMirror() throws Exception {
    link("fixed");
    assertThatThrownBy(() -> mirror.deleteRecords("fixed", 1))
        .hasCauseInstanceOf(PolicyViolationException.class);
    assertThatThrownBy(() ->
            mirror.admin.createPartitions(Map.of("fixed", NewPartitions.increaseTo(2))).all().get())
        .hasMessageContaining("read-only mirror");
    assertThat(http("/topics/fixed", "{\"records\":[{\"value\":1}]}")).contains("read-only mirror");
    try (var producer = mirror.transactional("rejected")) {
      producer.beginTransaction();
      assertThatThrownBy(() -> producer.send(new ProducerRecord<>("fixed", "x")).get())
          .hasMessageContaining("read-only mirror");
      producer.abortTransaction();
    }
    mirror
        .admin
        .abortTransaction(new AbortTransactionSpec(new TopicPartition("fixed", 0), 5, (short) 0, 0))
        .all()
        .get();
    assertThat(mirror.ends("fixed")).isEqualTo(source.ends("fixed"));
    assertThat(mirror.link(1, "delete fixed")).contains("--delete-mirrors");
    Await.await("the console")
        .untilAsserted(() ->
            assertThat(http("/live/findings?follow=false", null))
                .contains("The copy of fixed lags by"));
    assertThat(http("/cluster/links", null))
        .contains("\"topic\":\"fixed\",\"state\":\"mirroring\"");
  }

  @Test
  void aSelectedNameIsNotCreatedAutomaticallyUntilTheApplicationsHaveMoved() throws Exception {
    link("auto");
    try (var producer = mirror.producer(Map.of("max.block.ms", "300"))) {
      assertThatThrownBy(() -> producer.partitionsFor("auto.early"))
          .hasMessageContaining("not present in metadata");
    }
    assertThat(http("/topics/auto.early", "{\"records\":[{\"value\":1}]}"))
        .contains("a cluster link selects its name");
    mirror.produce("unselected", "a");
    assertThat(node.knows("auto.early")).isFalse();
    assertThat(mirror.link(0, "status auto")).contains("the records are", "the group offsets are");
    mirror.link(0, "promote auto --producers-stopped");
    mirror.produce("auto.early", "a");
  }

  @Test
  void aSelectedTopicWithoutAMirrorMakesTheRecordsStale() throws Exception {
    mirror.create("taken", 1, Map.of());
    source.create("taken", 1, Map.of());
    mirror.link(0, "create taken --topics taken --from " + source.bootstrap);
    Await.await("the status")
        .untilAsserted(() ->
            assertThat(mirror.link(1, "status taken")).contains("the records are incomplete"));
    assertThat(http("/metrics", null))
        .contains("milena_link_records_age_seconds{link=\"taken\"} +Inf")
        .contains("milena_link_offsets_age_seconds{link=\"taken\"}");
    Await.await("the finding")
        .untilAsserted(() ->
            assertThat(http("/live/findings?follow=false", null))
                .contains("The records of the link taken are stale", "another topic of that name"));
  }

  @Test
  @Tag("extended")
  void aStoppedMirrorAndAnOpenTransactionHoldBackOnlyTheirOwnGroups() throws Exception {
    for (String topic : List.of("app-repartition", "app.open")) {
      source.create(topic, 1, Map.of());
      source.produce(topic, "a");
    }
    link("app");
    mirror.awaitSameEnds(source, "app-repartition");
    mirror.link(0, "pause app");
    // A new definition ends the fetch that was in flight during the pause.
    mirror.link(0, "create app --replace --topics app.*|x --from " + source.bootstrap);
    source.produce("app-repartition", "b", "c");
    source.deleteRecords("app-repartition", 3);
    try (var producer = source.transactional("app")) {
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("app.open", "open")).get();
      source.commit("app", "app", 3);
      source.commit("unrelated", "app", 2);
      mirror.link(0, "resume app");
      Await.until(
          () -> node.image().topics().mirror("app-repartition").state() == State.STOPPED,
          "the copy stops");
      Await.await("the unrelated group follows")
          .atMost(Duration.ofMinutes(2))
          .pollInterval(Duration.ofSeconds(1))
          .until(() -> mirror.offsets("unrelated").equals(source.offsets("unrelated")));
      assertThat(mirror.offsets("app").values()).allMatch(each -> each.offset() == 0);
      Await.await("the group is reported")
          .atMost(Duration.ofMinutes(2))
          .pollInterval(Duration.ofSeconds(1))
          .untilAsserted(() ->
              assertThat(mirror.link(1, "status app"))
                  .contains("the group app waits for the copy of app-repartition"));
    }
  }

  @Test
  @Tag("extended")
  void aStalledOutputOfTransactionsHoldsBackEveryGroup() throws Exception {
    source.create("once.out", 1, Map.of());
    source.transact("once.out");
    link("once");
    mirror.awaitSameEnds(source, "once.out");
    mirror.link(0, "pause once");
    mirror.link(0, "create once --replace --topics once.*|x --from " + source.bootstrap);
    source.transact("once.out");
    source.deleteRecords("once.out", 8);
    source.commit("processor", "once", 3);
    mirror.link(0, "resume once");
    Await.await("the group is reported")
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() ->
            assertThat(mirror.link(1, "status once"))
                .contains("the group processor waits for the copy of once.out"));
    assertThat(mirror.offsets("processor").values()).allMatch(each -> each.offset() == 0);
  }

  @Test
  void aMirrorStopsIfUnreadRecordsAreDeleted() throws Exception {
    link("unread");
    mirror.link(0, "pause unread");
    source.produce("unread", "d", "e");
    source.deleteRecords("unread", 5);
    // A new definition ends the fetch that was in flight during the pause.
    mirror.link(0, "create unread --replace --topics unread --from " + source.bootstrap);
    mirror.link(0, "resume unread");
    awaitStop("unread", "deleted offsets 3 to 4");
    assertThat(mirror.link(1, "promote unread --producers-stopped")).contains("is stopped");

    mirror.admin.deleteTopics(List.of("unread")).all().get();
    mirror.link(0, "resume unread");
    mirror.awaitSameEnds(source, "unread");
    source.produce("unread", "f");
    mirror.awaitSameEnds(source, "unread");
    assertThat(mirror.read("unread")).hasSize(1).isEqualTo(source.read("unread"));
  }

  @Test
  @Tag("extended")
  void clustersThatMirrorEachOtherSettleOnOneLeaderEpoch() throws Exception {
    link("outbound");
    mirror.create("inbound", 1, Map.of());
    source.link(0, "create inbound --topics inbound --from " + mirror.bootstrap);
    for (int round = 0; round < 3; round++) {
      source.produce("outbound", "last");
      mirror.produce("inbound", "last");
      mirror.awaitSameEnds(source, "outbound");
      source.awaitSameEnds(mirror, "inbound");
    }
    source.link(0, "delete --delete-mirrors inbound");
    assertThat(mirror.records("outbound").getLast().leaderEpoch())
        .isEqualTo(mirror.records("inbound").getLast().leaderEpoch());
  }

  @Test
  void theLastCopyOfATopicIsNotDeletedWithItsLink() throws Exception {
    link("last");
    mirror.link(0, "pause last");
    source.admin.deleteTopics(List.of("last")).all().get();
    Await.until(() -> !sourceNode.knows("last"), "the deletion");

    assertThat(mirror.link(1, "delete last --delete-mirrors")).contains("may be its last copy");
    assertThat(mirror.read("last")).hasSize(3);
  }

  @Test
  void aMirrorStopsIfItsSourceIsCreatedAgain() throws Exception {
    link("again");
    source.admin.deleteTopics(List.of("again")).all().get();
    source.create("again", 1, Map.of());
    source.produce("again", "1", "2", "3");
    source.produce("again", "4");
    awaitStop("again", "created again");
    assertThat(mirror.read("again")).hasSize(3);
  }

  @Test
  void eachCommandNeedsItsPermissions() throws Exception {
    try (TestNode secured =
            TestNode.start(
                directory.resolve("secured"),
                Map.of(
                    "authorizer.class.name",
                    "org.apache.kafka.metadata.authorizer.StandardAuthorizer"));
        LinkedCluster cluster = new LinkedCluster(secured.bootstrap())) {
      source.create("guarded", 1, Map.of());
      String create = "create guarded --topics guarded --from " + source.bootstrap;
      assertThat(cluster.link(1, "status")).contains("not authorized to DESCRIBE");
      for (AclOperation operation : List.of(AclOperation.ALTER, AclOperation.ALTER_CONFIGS)) {
        for (String command : List.of(create, create + " --dry-run", "failover guarded")) {
          assertThat(cluster.link(1, command)).contains("not authorized to " + operation + " ");
        }
        secured.submit(
            new MetadataCommand.CreateAcls(
                List.of(
                    new Acl(
                        ResourceType.CLUSTER,
                        "kafka-cluster",
                        PatternType.LITERAL,
                        "User:ANONYMOUS",
                        "*",
                        operation,
                        AclPermissionType.ALLOW))));
      }
      assertThat(cluster.link(0, create)).contains("mirroring");
      assertThat(cluster.link(1, "delete guarded --delete-mirrors"))
          .contains("not authorized to DELETE");
    }
  }

  @Test
  @Tag("extended")
  void topicsThatTheLinkMayNotReadOrDescribeAreReportedAndHoldBackNoOtherGroup() throws Exception {
    try (TestNode secured =
            TestNode.start(
                directory.resolve("restricted"),
                Map.of(
                    "authorizer.class.name",
                    "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "allow.everyone.if.no.acl.found",
                    "true"));
        LinkedCluster cluster = new LinkedCluster(secured.bootstrap())) {
      for (String topic : List.of("acl.open", "acl.unreadable", "acl.hidden")) {
        cluster.create(topic, 1, Map.of());
        cluster.produce(topic, "a", "b");
      }
      cluster.commit("allowed", "acl.open", 2);
      secured.submit(
          new MetadataCommand.CreateAcls(
              List.of(
                  allow("acl.unreadable", AclOperation.DESCRIBE),
                  allow("acl.unreadable", AclOperation.DESCRIBE_CONFIGS),
                  allow("acl.hidden", AclOperation.ALTER_CONFIGS))));
      mirror.link(0, "create acl --topics acl.* --from " + cluster.bootstrap);
      Await.await("the other group follows")
          .atMost(Duration.ofMinutes(2))
          .pollInterval(Duration.ofSeconds(1))
          .until(() -> mirror.offsets("allowed").equals(cluster.offsets("allowed")));
      assertThat(mirror.link(1, "status acl"))
          .contains("may not describe the topic acl.hidden", "TOPIC_AUTHORIZATION_FAILED");
    }
    assertThat(mirror.link(1, "failover acl --accept source"))
        .contains("records:acl.unreadable")
        .doesNotContain("records:acl.open");
    mirror.link(0, "delete acl --delete-mirrors --accept source");
  }

  @Test
  @Tag("extended")
  void aChangedPasswordIsReported() throws Exception {
    Path data = directory.resolve("rotated");
    try (TestNode secured = TestNode.start(data, Map.of("milena.secure", "true"))) {
      ClientAccess access = ClientAccess.administrator(secured.bootstrap(), data);
      try (Admin admin = access.admin()) {
        TestNode.createTopics(admin, List.of(secured), List.of(new NewTopic("old", 1, (short) 1)));
      }
      mirror.link(
          0,
          "create rotated --topics old --from %s --source-config %s"
              .formatted(
                  secured.bootstrap(), access.write(directory.resolve("source.properties"))));
      Await.until(
          () -> mirror.link(0, "status").matches("(?s).*mirroring +0 .*"), "the copy is complete");

      secured.setPassword("admin", "another-password");

      Await.await("the status reports the password")
          .atMost(Duration.ofMinutes(2))
          .pollInterval(Duration.ofSeconds(2))
          .untilAsserted(() ->
              assertThat(mirror.link(1, "status")).contains("a new connection fails: cannot auth"));
      assertThat(Commands.run(1, "check", "--bootstrap", node.bootstrap()))
          .contains("The link rotated cannot open new connections");
      mirror.link(0, "delete rotated --delete-mirrors --accept source");
    }
  }

  @Test
  @Tag("extended")
  void checkNamesAUserAndATopicThatOnlyTheSourceHas() throws Exception {
    source.create("a-new-topic", 1, Map.of());
    node.setPassword("alice", "a-password");
    sourceNode.setPassword("alice", "a-password");
    sourceNode.setPassword("bob", "b-password");
    mirror.link(0, "create users --topics none --from " + source.bootstrap);
    try {
      Await.await("the finding")
          .untilAsserted(() ->
              assertThat(Commands.run(1, "check", "--bootstrap", node.bootstrap()))
                  .contains("would lock out bob.", "a-new-topic"));

      node.setPassword("bob", "b-password");

      Await.await("the finding has ended")
          .untilAsserted(() -> Commands.run(0, "check", "--bootstrap", node.bootstrap()));
    } finally {
      mirror.link(0, "delete users");
      for (LinkedCluster cluster : List.of(source, mirror)) {
        for (String user : List.of("alice", "bob")) {
          Commands.run(0, "users", "delete", user, "--bootstrap", cluster.bootstrap);
        }
      }
    }
  }

  private static Acl allow(String topic, AclOperation operation) {
    return new Acl(
        ResourceType.TOPIC,
        topic,
        PatternType.LITERAL,
        "User:ANONYMOUS",
        "*",
        operation,
        AclPermissionType.ALLOW);
  }

  @Test
  void invalidLinksAreRejectedWithARemedy() throws Exception {
    String from = " --from " + source.bootstrap;
    assertThat(mirror.link(2, "create x --topics *" + from)).contains("regular expression");
    assertThat(mirror.link(2, "create x --topics x --from " + mirror.bootstrap))
        .contains("this cluster");
    assertThat(mirror.link(4, "create x --topics x --from 127.0.0.1:1"))
        .contains("does not respond");
    assertThat(mirror.link(3, "promote x")).contains("does not exist");
    source.create("own", 1, Map.of());
    assertThat(mirror.link(1, "create x --topics own --dry-run -O json" + from))
        .contains("another topic of that name");
    assertThat(mirror.link(0, "create x --topics own" + from)).contains("not mirrored");
    assertThat(mirror.link(5, "create x --topics y" + from)).contains("--replace");
  }

  @Test
  @Tag("extended")
  void topicsPartitionsSettingsOffsetsAndSchemasFollow() throws Exception {
    link("follow");
    source.create("follow-later", 1, Map.of());
    source.admin.createPartitions(Map.of("follow", NewPartitions.increaseTo(3))).all().get();
    ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, "follow");
    source
        .admin
        .incrementalAlterConfigs(
            Map.of(
                topic,
                List.of(
                    new AlterConfigOp(
                        new ConfigEntry("retention.ms", "-1"), AlterConfigOp.OpType.SET))))
        .all()
        .get();
    source.create("_schemas", 1, Map.of("cleanup.policy", "compact"));
    try (var producer = source.producer(Map.of())) {
      producer
          .send(
              new ProducerRecord<>(
                  "_schemas",
                  "{'keytype':'SCHEMA','subject':'s','version':1,'magic':1}".replace('\'', '"'),
                  "{'subject':'s','version':1,'id':42,'schema':'\\'long\\'','deleted':false}"
                      .replace('\'', '"')))
          .get();
    }
    mirror.commit("moved", "follow", 3);
    source.commit("moved", "follow", 1);
    for (long offset : List.of(2L, 1L)) {
      source.commit("follower", "follow", offset);
      Await.until(
          () -> mirror.offsets("follower").equals(source.offsets("follower")),
          "the offsets follow");
    }
    assertThat(mirror.offsets("moved").values())
        .extracting(OffsetAndMetadata::offset)
        .containsExactly(3L);
    List.of("follow", "follow-later", "_schemas")
        .forEach(name -> mirror.awaitSameEnds(source, name));
    assertThat(node.image().overrides(topic)).containsEntry("retention.ms", "-1");
    assertThat(http("/schemas/ids/42", null)).contains("long");
    assertThat(http("/subjects/new/versions", "{\"schema\":\"\\\"int\\\"\"}"))
        .contains("read-only mirror");
    String second = "create second --topics second --from " + source.bootstrap;
    source.create("second", 1, Map.of());
    mirror.link(0, second + " --dry-run");
    assertThat(mirror.link(0, "create follow --topics follow.* --from " + source.bootstrap))
        .containsPattern("_schemas +1 +mirroring");
    assertThat(mirror.link(1, "promote follow --producers-stopped"))
        .contains("--accept 'group:moved'");
    source.admin.deleteTopics(List.of("_schemas")).all().get();
  }

  @Test
  @Tag("extended")
  void aPromotionWaitsForTransactionsAndConsumers() throws Exception {
    link("busy");
    String promote = "promote busy --producers-stopped --wait ";
    try (var producer = source.transactional("busy");
        var consumer = sourceNode.consumer(Map.of("group.id", "busy"))) {
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("busy", "open")).get();
      assertThat(mirror.link(4, promote + "1s")).contains("a transaction is open in busy-0");
      producer.commitTransaction();
      consumer.subscribe(List.of("busy"));
      Await.until(() -> !consumer.poll(Duration.ofMillis(100)).isEmpty(), "the first records");
      consumer.commitSync();
      assertThat(mirror.link(4, promote + "1s")).contains("the group busy still has members");
    }
    mirror.link(0, promote + "1m");
    assertThat(mirror.read("busy")).hasSize(4);
  }

  @Test
  @Tag("extended")
  void aPromotionWaitsForATransactionWithoutRecords() throws Exception {
    mirror.assertPromotionAwaitsMarker(source, "marker");
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  @Tag("extended")
  void aPromotionWaitsForAGroupThatHasNotCommittedYet(String protocol) throws Exception {
    link(protocol);
    try (var consumer =
        sourceNode.consumer(
            Map.of(
                "group.id", protocol, "group.protocol", protocol, "enable.auto.commit", "false"))) {
      consumer.subscribe(List.of(protocol));
      Await.until(() -> !consumer.poll(Duration.ofMillis(100)).isEmpty(), "the first records");
      assertThat(mirror.link(4, "promote --producers-stopped --wait 1s " + protocol))
          .contains("still has members");
    }
  }

  @Test
  @Tag("extended")
  void aForeignWriteToTheSourceEndsTheReturnButAllowsASecondAttempt() throws Exception {
    link("split");
    mirror.link(0, "promote split --producers-stopped");
    mirror.produce("split", "here", "too");
    source.produce("split", "there");
    awaitStop("split", "at or after offset 3");
    assertThat(mirror.link(1, "verify split")).contains("split-0 differs at offset 3");
    assertThat(mirror.link(1, "reverse split")).contains("other records than this cluster");
    assertThat(source.read("split")).hasSize(4);
    assertThat(mirror.link(1, "delete split")).contains("records:split");
    mirror.produce("split", "still writable");
    mirror.commit("splitter", "split", 6);

    assertThat(mirror.link(1, "reverse split --abandon"))
        .contains("records:split", "group:splitter");
    mirror.link(0, "reverse split --abandon --accept records:split --accept group:splitter");
    assertThatThrownBy(() -> mirror.produce("split", "late"))
        .hasMessageContaining("has moved back");
    assertThat(mirror.link(1, "resume split")).contains("split-0: offsets 3 to 5");
    assertThat(mirror.link(1, "delete split --delete-mirrors")).contains("was abandoned");
    assertThat(mirror.read("split")).hasSize(6);

    mirror.link(0, "resume split --accept records:split");
    mirror.awaitSameEnds(source, "split");
    assertThat(mirror.read("split")).isEqualTo(source.read("split"));
    assertThat(mirror.offsets("splitter").values()).allMatch(each -> each.offset() <= 3);
  }

  @Test
  @Tag("extended")
  void verifyFindsATransactionThatOnlyTheSourceCommitted() throws Exception {
    link("undecided");
    try (var producer = source.transactional("undecided")) {
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("undecided", "open")).get();
      mirror.awaitSameEnds(source, "undecided");
      assertThat(mirror.link(1, "failover undecided --accept source"))
          .contains("is complete up to 3 here");
      mirror.link(0, "failover undecided --accept source --accept records:undecided");
      producer.commitTransaction();
    }
    mirror.awaitSameEnds(source, "undecided");
    assertThat(mirror.link(1, "verify undecided")).contains("differs at offset 4");
  }

  @Test
  @Tag("extended")
  void aMirrorThatHasDeletedRecordsIsNotPromoted() throws Exception {
    link("short");
    mirror.link(0, "pause short");
    var shorten = new AlterConfigOp(new ConfigEntry("retention.ms", "1"), AlterConfigOp.OpType.SET);
    Await.until(
        () -> {
          mirror
              .admin
              .incrementalAlterConfigs(
                  Map.of(new ConfigResource(ConfigResource.Type.TOPIC, "short"), List.of(shorten)))
              .all()
              .get();
          return mirror.records("short").isEmpty();
        },
        "retention deletes the records");
    mirror.link(0, "resume short");

    for (String command : List.of("verify short", "promote short --producers-stopped")) {
      assertThat(mirror.link(1, command)).contains("lacks the offsets 0 to 2");
    }
  }

  @Test
  @Tag("extended")
  void aForeignWriteToTheSourceEndsAnIdleReturn() throws Exception {
    link("idle");
    mirror.link(0, "promote idle --producers-stopped");
    mirror.link(0, "reverse idle");
    source.produce("idle", "there");
    awaitStop("idle", "other records than this cluster");
  }

  @Test
  @Tag("extended")
  void theThrottleLimitsTheCopy() throws Exception {
    source.create("large", 1, Map.of());
    for (int i = 0; i < 20; i++) {
      source.produce("large", "x".repeat(200_000));
    }
    long startNanos = System.nanoTime();
    mirror.link(0, "create large --topics large --throttle 1000000 --from " + source.bootstrap);
    mirror.awaitSameEnds(source, "large");
    assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
        .isGreaterThan(Duration.ofSeconds(5));
    assertThat(mirror.link(0, "verify large")).containsPattern(" 20 +0 +0 +identical");
  }

  @Test
  @Tag("extended")
  void aGroupThatReadsOnlyOtherTopicsMayKeepRunning() throws Exception {
    link("former");
    source.create("present", 1, Map.of());
    source.produce("present", "a");
    source.commit("running", "former", 2);
    try (var consumer = sourceNode.consumer(Map.of("group.id", "running"))) {
      consumer.subscribe(List.of("present"));
      Await.until(() -> !consumer.poll(Duration.ofMillis(100)).isEmpty(), "the first records");
      assertThat(
              mirror.link(1, "promote former --producers-stopped --topics former|present -O json"))
          .contains("the topic present has no mirror");
      mirror.link(0, "promote former --producers-stopped");
    }
    assertThat(mirror.offsets("running").values())
        .extracting(OffsetAndMetadata::offset)
        .containsExactly(2L);
  }

  @Test
  @Tag("extended")
  void aPromotionThatFailsUndoesItsBlockAndCanLeaveATopicOut() throws Exception {
    source.create("some-paused", 1, Map.of());
    link("some");
    mirror.link(0, "pause some --topics some-paused");
    LinkedTopic interrupted = LinkedTopic.of(node.image(), "some").getFirst();
    node.submit(
        new MetadataCommand.ChangeMirrors(
            List.of(interrupted.changeTo(interrupted.mirror().in(State.PROMOTING))), -1));

    String promote = "promote some --producers-stopped";
    assertThat(mirror.link(1, promote))
        .containsPattern("some +1 +mirroring")
        .doesNotContain("accepts no writes");
    assertThat(mirror.link(0, promote + " --accept topic:some-paused"))
        .containsPattern("some +1 +promoted")
        .containsPattern("some-paused +1 +paused");
  }

  @Test
  @Tag("extended")
  @SuppressWarnings("removal") // A group without members has no other source of its metadata.
  void aPromotionWaitsForTheFirstOffsetOfAGroupInAnOpenTransaction() throws Exception {
    link("pending");
    String promote = "promote pending --producers-stopped";
    try (var producer = source.transactional("pending")) {
      producer.beginTransaction();
      producer.sendOffsetsToTransaction(
          Map.of(new TopicPartition("pending", 0), new OffsetAndMetadata(2)),
          new ConsumerGroupMetadata("pending"));
      Await.until(
          () ->
              mirror.link(4, promote + " --wait 1s").contains("an open transaction has an offset"),
          "the promotion waits");
      producer.commitTransaction();
    }
    mirror.link(0, promote);
    assertThat(mirror.offsets("pending").values())
        .extracting(OffsetAndMetadata::offset)
        .containsExactly(2L);
  }
}

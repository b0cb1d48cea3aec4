package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.broker.monitor.share.SkipCounts;
import io.milena.cli.Commands;
import io.milena.cli.ExitCode;
import io.milena.network.WireClient;
import io.milena.share.SharePartitionKey;
import io.milena.share.service.ShareService;
import io.milena.share.state.DeliveryState;
import io.milena.share.state.LogHistory;
import io.milena.share.state.ShareState;
import io.milena.share.state.ShareStateWriter;
import io.milena.share.state.StateRange;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ShareGroupDescription;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/** Tests the membership and administration of share groups. Each test has a topic and a group. */
class ShareGroupMembershipTest {

  @TempDir static Path data;
  private static TestNode node;
  private static Admin admin;
  private static KafkaProducer<String, String> producer;

  private String name = "";
  private Uuid topicId = Uuid.ZERO_UUID;

  @BeforeAll
  static void start() throws Exception {
    node =
        TestNode.start(
            data,
            Map.of(
                "share.coordinator.state.topic.num.partitions", "2",
                "group.share.assignment.interval.ms", "0"));
    admin = node.admin();
    producer = node.producer(Map.of("linger.ms", "0"));
    // These requests create both internal topics, and wait until their coordinators are ready.
    admin.createTopics(List.of(new NewTopic("first", 1, (short) 1))).all().get();
    admin.alterShareGroupOffsets("first", Map.of(new TopicPartition("first", 0), 0L)).all().get();
  }

  @AfterAll
  static void stop() {
    producer.close();
    admin.close();
    node.close();
  }

  @BeforeEach
  void createTopic(TestInfo test) throws Exception {
    name = test.getTestMethod().orElseThrow().getName();
    topicId = admin.createTopics(List.of(new NewTopic(name, 2, (short) 1))).topicId(name).get();
  }

  private void produce(int partition, int count, Duration age) throws Exception {
    long timestamp = System.currentTimeMillis() - age.toMillis();
    for (int i = 0; i < count; i++) {
      producer.send(new ProducerRecord<>(name, partition, timestamp, null, "job")).get();
    }
  }

  private ShareGroupHeartbeatResponseData heartbeat(String memberId, int epoch) throws Exception {
    try (WireClient client = new WireClient(URI.create("kafka://" + node.bootstrap()).getPort())) {
      var request =
          new ShareGroupHeartbeatRequestData()
              .setGroupId(name)
              .setMemberId(memberId)
              .setMemberEpoch(epoch)
              .setSubscribedTopicNames(epoch == 0 ? List.of(name) : null);
      client.send(WireClient.frame(ApiKeys.SHARE_GROUP_HEARTBEAT, 1, 1, request));
      return client.receive(
          ApiKeys.SHARE_GROUP_HEARTBEAT, 1, 1, new ShareGroupHeartbeatResponseData());
    }
  }

  /** Joins repeatedly, because an overloaded machine can exceed the time that a join is held. */
  private void join(String memberId, int expectedPartitions) {
    Await.until(
        () -> {
          var assignment = heartbeat(memberId, 0).assignment();
          return assignment != null
              && assignment.topicPartitions().stream().mapToInt(it -> it.partitions().size()).sum()
                  == expectedPartitions;
        },
        "the assignment of " + memberId);
  }

  private void leave(String memberId) throws Exception {
    assertThat(heartbeat(memberId, -1).errorCode()).isZero();
  }

  private void configure(String key, String value) throws Exception {
    admin
        .incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.GROUP, name),
                List.of(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET))))
        .all()
        .get();
  }

  private Map<TopicPartition, SharePartitionOffsetInfo> offsets() throws Exception {
    return admin
        .listShareGroupOffsets(Map.of(name, new ListShareGroupOffsetsSpec()))
        .partitionsToOffsetInfo(name)
        .get();
  }

  private List<Long> startOffsets() throws Exception {
    Map<Integer, Long> byPartition = new TreeMap<>();
    offsets().forEach((key, info) -> byPartition.put(key.partition(), info.startOffset()));
    return List.copyOf(byPartition.values());
  }

  private SharePartitionKey key(int partition) {
    return new SharePartitionKey(name, topicId, partition);
  }

  @Test
  void addedPartitionStartsAtZeroEvenIfTheGroupStartsAtLatest() throws Exception {
    configure("share.auto.offset.reset", "latest");
    produce(0, 3, Duration.ZERO);
    join("a", 2);
    admin.createPartitions(Map.of(name, NewPartitions.increaseTo(3))).all().get();
    try (var fresh = node.producer(Map.of())) {
      fresh.send(new ProducerRecord<>(name, 2, null, "job")).get();
    }
    join("a", 3);

    assertThat(startOffsets()).containsExactly(3L, 0L, 0L);
  }

  @Test
  void earliestStartsAtFirstRecord() throws Exception {
    produce(0, 3, Duration.ZERO);
    configure("share.auto.offset.reset", "earliest");
    join("a", 2);

    assertThat(startOffsets()).containsExactly(0L, 0L);
  }

  @Test
  void byDurationStartsAtFirstRecentRecordOrAtEnd() throws Exception {
    produce(0, 2, Duration.ofHours(3));
    produce(0, 2, Duration.ofHours(1));
    produce(1, 3, Duration.ofHours(3));
    configure("share.auto.offset.reset", "by_duration:PT2H");
    join("a", 2);

    assertThat(startOffsets()).containsExactly(2L, 3L);
  }

  @Test
  void groupIsListedAndDescribed() throws Exception {
    join("a+/", 2);
    join("b", 2);
    join("a+/", 2);

    ShareGroupDescription group = admin.describeShareGroups(List.of(name)).all().get().get(name);
    assertThat(group.groupState()).isEqualTo(GroupState.STABLE);
    assertThat(group.members())
        .map(member -> member.assignment().topicPartitions())
        .hasSize(2)
        .containsOnly(Set.of(new TopicPartition(name, 0), new TopicPartition(name, 1)));
    assertThat(admin.listGroups(ListGroupsOptions.forShareGroups()).all().get())
        .contains(
            new GroupListing(
                name, Optional.of(GroupType.SHARE), "share", Optional.of(GroupState.STABLE)));
    assertThat(admin.listGroups(ListGroupsOptions.forConsumerGroups()).all().get())
        .noneMatch(it -> it.groupId().equals(name));
  }

  @Test
  void lagExcludesCompletedRecords() throws Exception {
    join("a", 2);
    produce(0, 10, Duration.ZERO);
    ShareStateWriter writer = node.node().service(ShareService.class).state().writer(key(0), 0);
    writer.open(LogHistory.UNKNOWN).get();
    writer
        .write(2, List.of(new StateRange(4, 6, DeliveryState.ACKNOWLEDGED, 1, 0)), SkipCounts.NONE)
        .get();

    assertThat(offsets().get(new TopicPartition(name, 0)).lag()).contains(5L);
  }

  @Test
  void toolsDoNotMistakeShareGroupForConsumerGroup() throws Exception {
    join("a", 2);
    produce(0, 7, Duration.ZERO);

    assertThat(groups(ExitCode.OK, "describe " + name))
        .contains("share group")
        .containsPattern(name + " +0 +0 +7 +7 +0");
    assertThat(
            groups(
                ExitCode.CONFLICT,
                "reset-offsets " + name + " --all-topics --to earliest --execute"))
        .contains("still has members", " at 127.0.0.1");
    leave("a");
    groups(ExitCode.OK, "delete " + name);
    groups(ExitCode.NOT_FOUND, "describe " + name);
  }

  private static String groups(int exitCode, String arguments) {
    return Commands.run(
        exitCode, ("groups " + arguments + " --bootstrap " + node.bootstrap()).split(" "));
  }

  @Test
  void offsetsChangeOnlyWhileGroupIsEmpty() throws Exception {
    configure("share.auto.offset.reset", "latest");
    produce(0, 5, Duration.ZERO);
    join("a", 2);
    Map<TopicPartition, Long> rewind = Map.of(new TopicPartition(name, 0), 1L);
    assertThatThrownBy(() -> admin.alterShareGroupOffsets(name, rewind).all().get())
        .hasCauseInstanceOf(GroupNotEmptyException.class);
    assertThatThrownBy(() -> admin.deleteShareGroupOffsets(name, Set.of(name)).all().get())
        .hasCauseInstanceOf(GroupNotEmptyException.class);
    assertThatThrownBy(() -> admin.deleteShareGroups(List.of(name)).all().get())
        .hasCauseInstanceOf(GroupNotEmptyException.class);
    leave("a");

    admin.alterShareGroupOffsets(name, rewind).all().get();
    assertThat(startOffsets()).containsExactly(1L, 0L);
    assertThatThrownBy(() ->
            admin.alterShareGroupOffsets(name, Map.of(new TopicPartition(name, 2), 0L)).all().get())
        .hasCauseInstanceOf(UnknownTopicOrPartitionException.class);

    admin.deleteShareGroupOffsets(name, Set.of(name)).all().get();
    assertThat(startOffsets()).isEmpty();
    join("a", 2);
    assertThat(startOffsets()).containsExactly(5L, 0L);
  }

  @Test
  void recreatedGroupDoesNotInheritState() throws Exception {
    configure("share.auto.offset.reset", "latest");
    join("a", 2);
    leave("a");
    admin.deleteShareGroups(List.of(name)).all().get();
    assertThat(node.node().service(ShareService.class).state().summary(key(0)).get().startOffset())
        .isEqualTo(ShareState.NO_OFFSET);
    assertThatThrownBy(() -> admin.describeShareGroups(List.of(name)).all().get())
        .hasCauseInstanceOf(GroupIdNotFoundException.class);

    produce(1, 4, Duration.ZERO);
    join("a", 2);
    assertThat(startOffsets()).containsExactly(0L, 4L);
  }

  @Test
  void shareGroupRejectsCommittedOffsets() throws Exception {
    join("a", 2);
    leave("a");

    assertThatThrownBy(this::commitOffset).hasCauseInstanceOf(GroupIdNotFoundException.class);
  }

  @Test
  void consumerGroupRejectsShareMembers() throws Exception {
    commitOffset();

    ShareGroupHeartbeatResponseData response = heartbeat("a", 0);
    assertThat(response.errorCode()).isEqualTo(Errors.GROUP_ID_NOT_FOUND.code());
    assertThat(response.errorMessage()).contains("is not a share group");
  }

  private void commitOffset() throws Exception {
    admin
        .alterConsumerGroupOffsets(
            name, Map.of(new TopicPartition(name, 0), new OffsetAndMetadata(0)))
        .all()
        .get();
  }
}

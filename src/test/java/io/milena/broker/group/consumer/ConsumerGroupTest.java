package io.milena.broker.group.consumer;

import static io.milena.broker.group.consumer.GroupDriver.GROUP;
import static io.milena.broker.group.consumer.GroupDriver.REBALANCE_MS;
import static io.milena.broker.group.consumer.GroupDriver.SESSION_MS;
import static io.milena.broker.group.consumer.GroupDriver.assigned;
import static io.milena.broker.group.consumer.GroupDriver.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.broker.group.GroupConfig;
import io.milena.broker.group.GroupRequest;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.GroupType;
import io.milena.broker.group.assignor.PartitionId;
import io.milena.broker.group.classic.ClassicRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConsumerGroupTest {

  private final GroupDriver driver = new GroupDriver();

  @BeforeEach
  void createTopic() {
    driver.topic("t", 2);
  }

  private static Set<PartitionId> partitions(int... indexes) {
    return IntStream.of(indexes)
        .mapToObj(it -> new PartitionId(GroupDriver.idOf("t"), it))
        .collect(Collectors.toSet());
  }

  private static ConsumerGroupHeartbeatRequestData join(String memberId) {
    return heartbeat(memberId, 0, Set.of())
        .setRebalanceTimeoutMs(REBALANCE_MS)
        .setSubscribedTopicNames(List.of("t"));
  }

  private ConsumerGroupHeartbeatResponseData send(ConsumerGroupHeartbeatRequestData data) {
    return driver.call(GroupDriver.request(data));
  }

  private Errors errorOf(ConsumerGroupHeartbeatRequestData data) {
    return Errors.forCode(send(data).errorCode());
  }

  private GroupStatus status() {
    return driver.group.listingEntry().orElseThrow();
  }

  private Errors commit(String memberId, int epoch, int partition) {
    return commit(memberId, epoch, GroupDriver.idOf("t"), partition);
  }

  private Errors commit(String memberId, int epoch, Uuid topicId, int partition) {
    var topic = new OffsetCommitRequestTopic().setName("t").setTopicId(topicId);
    topic
        .partitions()
        .add(new OffsetCommitRequestPartition().setPartitionIndex(partition).setCommittedOffset(5));
    var data =
        new OffsetCommitRequestData()
            .setGroupId(GROUP)
            .setMemberId(memberId)
            .setGenerationIdOrMemberEpoch(epoch)
            .setTopics(List.of(topic));
    var response = driver.call(new GroupRequest.CommitOffsets(data, (short) 9));
    return Errors.forCode(response.topics().getFirst().partitions().getFirst().errorCode());
  }

  /** Leaves member a at epoch 2, revoking partition 1 for member b, which is at epoch 3. */
  private void startRevocation() {
    assertThat(assigned(send(join("a")))).isEqualTo(partitions(0, 1));
    assertThat(assigned(send(join("b")))).isEmpty();
    assertThat(assigned(send(heartbeat("a", 2, null)))).isEqualTo(partitions(0));
  }

  private boolean isShort(ConsumerGroupHeartbeatRequestData data) {
    return driver.group.isShort(GroupDriver.request(data));
  }

  @Test
  void heartbeatIsShortOnlyIfItCannotLeadToAnAssignment() {
    assertThat(isShort(join("a"))).isFalse();
    send(join("a"));
    send(heartbeat("a", 2, partitions(0, 1)));
    assertThat(isShort(heartbeat("a", 2, null))).isTrue();
    assertThat(isShort(heartbeat("a", -1, null))).isFalse();
    assertThat(isShort(heartbeat("a", 2, null).setSubscribedTopicRegex(".*"))).isFalse();

    driver.topic("t", 3);
    assertThat(isShort(heartbeat("a", 2, null))).as("after partitions were added").isFalse();
  }

  @Test
  void heartbeatIsNotShortDuringARebalance() {
    startRevocation();
    assertThat(isShort(heartbeat("b", 3, null))).isFalse();
  }

  @Test
  void partitionMovesOnlyAfterItsOwnerConfirmsTheRevocation() {
    startRevocation();
    assertThat(send(heartbeat("a", 2, partitions(0, 1))).memberEpoch()).isEqualTo(2);
    assertThat(send(heartbeat("b", 3, null)).assignment()).isNull();
    assertThat(status().members().getFirst().pendingRevocation())
        .containsExactly(new TopicPartition("t", 1));

    assertThat(send(heartbeat("a", 2, partitions(0))).memberEpoch()).isEqualTo(3);

    assertThat(assigned(send(heartbeat("b", 3, null)))).isEqualTo(partitions(1));
    assertThat(driver.group.state()).isEqualTo(GroupState.STABLE);
  }

  @Test
  void retriedHeartbeatGetsTheSameResponseWhileTheGroupMovesOn() {
    startRevocation();
    var lost = send(heartbeat("a", 2, partitions(0)));
    for (String other : List.of("c", "d")) {
      send(join(other));
      var retried = send(heartbeat("a", 2, partitions(0)));
      assertThat(retried.memberEpoch()).isEqualTo(lost.memberEpoch());
      assertThat(assigned(retried)).isEqualTo(partitions(0));
    }
    assertThat(errorOf(heartbeat("a", 2, partitions(0, 1)))).isEqualTo(Errors.FENCED_MEMBER_EPOCH);
    assertThat(errorOf(heartbeat("a", 9, null))).isEqualTo(Errors.FENCED_MEMBER_EPOCH);
  }

  @Test
  void assignmentWithinAnEpochIsRepeatedUntilTheMemberConfirmsIt() {
    startRevocation();
    assertThat(assigned(send(heartbeat("a", 2, null)))).isEqualTo(partitions(0));
    send(heartbeat("a", 2, partitions(0)));

    assertThat(assigned(send(heartbeat("b", 3, null)))).isEqualTo(partitions(1));
    assertThat(assigned(send(heartbeat("b", 3, null)))).isEqualTo(partitions(1));
    assertThat(send(heartbeat("b", 3, partitions(1))).assignment()).isNull();
    assertThat(send(heartbeat("b", 3, null)).assignment()).isNull();
  }

  @Test
  void newPatternIsAssignedOnceWithTheSecondHeartbeat() {
    var joined = send(join("a").setSubscribedTopicNames(null).setSubscribedTopicRegex("t"));

    assertThat(assigned(joined)).isEmpty();
    assertThat(assigned(send(heartbeat("a", 1, null)))).isEqualTo(partitions(0, 1));
    assertThat(send(heartbeat("a", 2, null)).assignment()).isNull();
  }

  @Test
  void earlierEpochCommitsOnlyPartitionsHeldSinceThen() {
    startRevocation();
    assertThat(commit("a", 2, 1)).isEqualTo(Errors.NONE);
    send(heartbeat("a", 2, partitions(0)));
    assertThat(commit("a", 2, 0)).isEqualTo(Errors.NONE);
    assertThat(commit("a", 2, 1)).isEqualTo(Errors.STALE_MEMBER_EPOCH);
    assertThat(commit("a", 4, 0)).isEqualTo(Errors.STALE_MEMBER_EPOCH);

    send(heartbeat("b", -1, null));
    assertThat(assigned(send(heartbeat("a", 3, null)))).isEqualTo(partitions(0, 1));
    assertThat(commit("a", 3, 1)).isEqualTo(Errors.STALE_MEMBER_EPOCH);
    assertThat(commit("b", 3, 1)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
    assertThat(commit("", -1, 1)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
  }

  @Test
  void offsetFetchAcceptsEarlierEpochsOfMembers() {
    send(join("a"));
    BiFunction<String, Integer, Errors> fetch =
        (memberId, epoch) -> {
          var data =
              new OffsetFetchRequestGroup()
                  .setGroupId(GROUP)
                  .setMemberId(memberId)
                  .setMemberEpoch(epoch);
          return Errors.forCode(
              driver.call(new GroupRequest.FetchOffsets(data, false)).errorCode());
        };
    assertThat(fetch.apply("a", 1)).isEqualTo(Errors.NONE);
    assertThat(fetch.apply("a", 3)).isEqualTo(Errors.STALE_MEMBER_EPOCH);
    assertThat(fetch.apply("b", 2)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
  }

  @Test
  void memberThatDoesNotRevokeIsRemovedAfterItsRebalanceTimeout() {
    startRevocation();
    for (int elapsedMs = 0; elapsedMs < REBALANCE_MS; elapsedMs += SESSION_MS / 2) {
      assertThat(errorOf(heartbeat("a", 2, null))).isEqualTo(Errors.NONE);
      send(heartbeat("b", 3, null));
      driver.advance(SESSION_MS / 2);
    }
    assertThat(errorOf(heartbeat("a", 2, null))).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
    assertThat(assigned(send(heartbeat("b", 3, null)))).isEqualTo(partitions(0, 1));
    assertThat(status().rebalances().getFirst().what()).contains("a at 10.0.0.1", "max.poll");
  }

  @Test
  void waitingMemberSendsHeartbeatsFasterUnlessTheIntervalIsSet() {
    assertThat(send(join("a")).heartbeatIntervalMs()).isBetween(800, 1_000);
    assertThat(send(join("b")).heartbeatIntervalMs()).isEqualTo(100);
    driver.advance(5_000);
    assertThat(send(heartbeat("b", 3, null)).heartbeatIntervalMs()).isEqualTo(500);
    driver.set("group.consumer.heartbeat.interval.ms", 6_000);
    assertThat(send(heartbeat("b", 3, null)).heartbeatIntervalMs()).isEqualTo(6_000);
  }

  @Test
  void assignmentIntervalDelaysAssignmentsButNotUnsubscribing() {
    driver.set("group.consumer.assignment.interval.ms", 1_000);
    send(join("a"));
    assertThat(send(join("b")).memberEpoch()).isEqualTo(2);
    assertThat(assigned(send(heartbeat("a", 2, null).setSubscribedTopicNames(List.of()))))
        .isEmpty();
    send(heartbeat("a", 2, Set.of()));
    assertThat(driver.group.state()).isEqualTo(GroupState.ASSIGNING);

    driver.advance(1_000);

    assertThat(assigned(send(heartbeat("b", 2, null)))).isEqualTo(partitions(0, 1));
  }

  @Test
  void patternMatchesEntireNamesThatTheMemberMayDescribe() {
    driver.topic("t-1", 1);
    driver.topic("t-secret", 1);
    var byPattern = join("a").setSubscribedTopicNames(null);
    assertThat(assigned(send(byPattern.setSubscribedTopicRegex("^t-")))).isEmpty();
    assertThat(send(heartbeat("a", 1, null)).assignment()).isNull();
    assertThat(status().rebalances().getFirst().what()).contains("^t- matches no");

    assertThat(assigned(send(byPattern.setSubscribedTopicRegex("t-.*"))))
        .containsExactly(new PartitionId(GroupDriver.idOf("t-1"), 0));
  }

  @Test
  void malformedRequestsAreRejected() {
    for (String regex : List.of("(", "(?=t)", "((a{999}){999}){999}")) {
      assertThatThrownBy(GroupDriver.request(join("a").setSubscribedTopicRegex(regex))::validate)
          .isInstanceOf(InvalidRegularExpression.class);
    }
    for (var data :
        List.of(
            join(""),
            join("a").setRebalanceTimeoutMs(-1),
            join("a").setTopicPartitions(null),
            join("a").setSubscribedTopicNames(null),
            heartbeat("a", -2, null),
            heartbeat("a", -3, null))) {
      assertThatThrownBy(GroupDriver.request(data)::validate)
          .isInstanceOf(InvalidRequestException.class);
    }
    assertThat(errorOf(join("a").setServerAssignor("other")))
        .isEqualTo(Errors.UNSUPPORTED_ASSIGNOR);
    assertThat(errorOf(join("a".repeat(40_000)))).isEqualTo(Errors.INVALID_REQUEST);
    assertThat(driver.group.exists()).isFalse();
  }

  @Test
  void staticMemberIsReplacedOnlyAfterItLeftEvenInAFullGroup() {
    driver.set("group.consumer.max.size", 1);
    send(join("a").setInstanceId("i"));
    assertThat(errorOf(join("b"))).isEqualTo(Errors.GROUP_MAX_SIZE_REACHED);
    driver.advance(4_000);
    assertThat(send(join("b").setInstanceId("i")).errorMessage())
        .contains("a at 10.0.0.1", "6000 ms");

    send(heartbeat("a", -2, null).setInstanceId("i"));
    var successor = send(join("b").setInstanceId("i"));

    assertThat(successor.memberEpoch()).isEqualTo(2);
    assertThat(assigned(successor)).isEqualTo(partitions(0, 1));
    assertThat(errorOf(heartbeat("a", 2, null).setInstanceId("i")))
        .isEqualTo(Errors.FENCED_INSTANCE_ID);
    var removal =
        new LeaveGroupRequestData()
            .setGroupId(GROUP)
            .setMembers(List.of(new MemberIdentity().setGroupInstanceId("i")));
    driver.call(new ClassicRequest.Leave(removal));
    assertThat(driver.group.state()).isEqualTo(GroupState.EMPTY);
  }

  @Test
  void onlyAddedPartitionsStartAtOffsetZero() {
    send(join("a"));
    commit("a", 2, 0);
    driver.topic("t", 3);

    send(heartbeat("a", 2, null));

    assertThat(status().committed(new TopicPartition("t", 2)).offset()).isZero();
    assertThat(status().committed(new TopicPartition("t", 1))).isNull();
  }

  /** The topic "t" exists again with its deleted ID, as after a resumed restore. */
  @ParameterizedTest
  @CsvSource({"former, 0", "t, 5"})
  void addedPartitionIgnoresOnlyTheOffsetOfADeletedTopic(String deleted, long expected) {
    commit("", -1, GroupDriver.idOf(deleted), 2);
    driver.recordDeletion(GroupDriver.idOf(deleted));
    driver.topic("t", 2);
    send(join("a"));
    driver.topic("t", 3);

    send(heartbeat("a", 2, null));

    assertThat(status().committed(new TopicPartition("t", 2)).offset()).isEqualTo(expected);
  }

  @Test
  void addedPartitionStartsAtOffsetZeroIfTheLastMemberLeavesFirst() {
    send(join("a"));
    commit("a", 2, 0);
    driver.topic("t", 3);

    send(heartbeat("a", -1, null));
    send(join("b"));

    assertThat(status().committed(new TopicPartition("t", 2)).offset()).isZero();
    assertThat(status().committed(new TopicPartition("t", 1))).isNull();
  }

  @Test
  void retentionStartsWhenTheGroupBecomesEmpty() {
    long retentionMs = GroupConfig.DEFAULT.offsetsRetentionMs();
    send(join("a"));
    commit("a", 2, 0);
    driver.nowMs += retentionMs;
    assertThat(driver.group.hasSomethingToExpire(driver.now())).isFalse();
    send(heartbeat("a", -1, null));
    driver.move(false, records -> records);
    assertThat(driver.group.hasSomethingToExpire(driver.now())).isFalse();

    driver.advance(retentionMs);
    driver.run(driver.group.expire(driver.now()));
    driver.completeAppends();

    assertThat(driver.log).isEmpty();
  }

  @Test
  void failedWriteIsRolledBack() {
    send(join("a"));
    List<Message> responses = new ArrayList<>();
    driver.send(GroupDriver.request(join("b")), responses::add);
    assertThat(responses).isEmpty();

    driver.completeAppend(Errors.NOT_ENOUGH_REPLICAS);

    assertThat(responses)
        .containsExactly(
            GroupDriver.request(join("b")).errorResponse(Errors.COORDINATOR_NOT_AVAILABLE));
    assertThat(status().members()).hasSize(1);
    assertThat(driver.group.epoch()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7})
  void groupRecoversIfAnyRecordIsMissing(int missing) {
    startRevocation();
    assertThat(driver.log).hasSize(8);
    driver.log.remove(List.copyOf(driver.log.keySet()).get(missing));
    driver.move(false, List::reversed);

    List.of("a", "b").forEach(memberId -> send(join(memberId)));

    assertThat(Stream.of("a", "b").map(memberId -> assigned(send(join(memberId)))))
        .containsExactlyInAnyOrder(partitions(0), partitions(1));
    assertThat(driver.group.state()).isEqualTo(GroupState.STABLE);
  }

  // ---- migration

  /** Forms a stable classic group whose only member, "old", has the given assignment. */
  private void formClassicGroup(Subscription subscription, Assignment assignment) {
    driver.call(GroupDriver.classicJoin("", "old", subscription));
    driver.send(GroupDriver.classicJoin("old", "", subscription), _ -> {});
    driver.advance(GroupConfig.DEFAULT.initialRebalanceDelayMs());
    var own =
        new SyncGroupRequestAssignment()
            .setMemberId("old")
            .setAssignment(Utils.toArray(ConsumerProtocol.serializeAssignment(assignment)));
    driver.call(
        new ClassicRequest.Sync(
            new SyncGroupRequestData()
                .setGroupId(GROUP)
                .setMemberId("old")
                .setGenerationId(1)
                .setAssignments(List.of(own))));
    assertThat(driver.group.state()).isEqualTo(GroupState.STABLE);
  }

  private void formClassicGroup() {
    formClassicGroup(new Subscription(List.of("t")), new Assignment(List.of()));
  }

  @Test
  void upgradeWaitsForPartitionsThatACooperativeMemberIsStillRevoking() {
    List<TopicPartition> owned = List.of(new TopicPartition("t", 0), new TopicPartition("t", 1));
    formClassicGroup(
        new Subscription(List.of("t"), null, owned), new Assignment(owned.subList(0, 1)));

    assertThat(assigned(send(join("a")))).isEmpty();
    driver.call(
        GroupDriver.classicJoin(
            "old", "", new Subscription(List.of("t"), null, owned.subList(0, 1))));

    assertThat(assigned(send(heartbeat("a", 2, null)))).isEqualTo(partitions(1));
  }

  @Test
  void upgradeIsRejectedForCustomAssignorData() {
    formClassicGroup(
        new Subscription(List.of("t")), new Assignment(List.of(), ByteBuffer.allocate(1)));
    assertThat(send(join("a")).errorMessage()).contains("custom assignor");
    assertThat(driver.group.type()).isEqualTo(GroupType.CLASSIC);
  }

  @ParameterizedTest
  @CsvSource({
    "bidirectional, NONE, CLASSIC",
    "upgrade, NONE, CONSUMER",
    "downgrade, GROUP_ID_NOT_FOUND, CLASSIC",
    "disabled, GROUP_ID_NOT_FOUND, CLASSIC"
  })
  void policyRestrictsMigration(String policy, Errors upgrade, GroupType afterLeaving) {
    driver.set("group.consumer.migration.policy", policy);
    formClassicGroup();
    assertThat(errorOf(join("a"))).isEqualTo(upgrade);
    send(heartbeat("a", -1, null));
    assertThat(driver.group.type()).isEqualTo(afterLeaving);
  }

  @Test
  void withoutMigrationOnlyAnEmptyGroupChangesItsType() {
    driver.set("group.consumer.migration.policy", "disabled");
    var classicJoin = GroupDriver.classicJoin("", "old", new Subscription(List.of("t")));
    send(join("a"));
    commit("a", 2, 0);
    assertThat(driver.call(classicJoin).errorCode())
        .isEqualTo(Errors.INCONSISTENT_GROUP_PROTOCOL.code());
    assertThat(driver.call(new ClassicRequest.Describe(GROUP, (short) 6)).errorMessage())
        .contains("is not a classic group");

    send(heartbeat("a", -1, null));

    assertThat(driver.call(classicJoin).errorCode()).isEqualTo(Errors.MEMBER_ID_REQUIRED.code());
    assertThat(status().committed(new TopicPartition("t", 0)).offset()).isEqualTo(5);
  }
}

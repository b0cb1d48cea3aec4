package io.milena.broker.group.streams;

import static io.milena.broker.group.VirtualGroup.GROUP;
import static io.milena.broker.group.streams.StreamsDriver.assigned;
import static io.milena.broker.group.streams.StreamsDriver.heartbeat;
import static io.milena.broker.group.streams.StreamsDriver.join;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.coordinator.Effects;
import io.milena.broker.group.GroupRecord;
import io.milena.broker.group.GroupRequest;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupType;
import io.milena.broker.group.VirtualGroup;
import io.milena.broker.group.classic.ClassicRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskOffset;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatResponse.Status;
import org.junit.jupiter.api.Test;

class StreamsGroupTest {

  private static final Task STATELESS = Task.active("0", 0);
  private static final Task STATEFUL = Task.active("1", 0);

  private final StreamsDriver driver = new StreamsDriver();
  private final List<SimulatedThread> threads = new ArrayList<>();

  StreamsGroupTest() {
    driver.topics(1);
  }

  private StreamsGroupHeartbeatResponseData call(StreamsGroupHeartbeatRequestData data) {
    StreamsRequest.Heartbeat request = StreamsDriver.request(data);
    request.validate();
    return driver.call(request);
  }

  private Errors errorOf(StreamsGroupHeartbeatRequestData data) {
    return Errors.forCode(call(data).errorCode());
  }

  private static List<Status> statuses(StreamsGroupHeartbeatResponseData response) {
    return response.status().stream().map(it -> Status.fromCode(it.statusCode())).toList();
  }

  private StreamsGroupHeartbeatResponseData beat(SimulatedThread thread) {
    StreamsGroupHeartbeatResponseData response = call(thread.nextHeartbeat());
    thread.receive(response);
    return response;
  }

  /** Starts a member in its own process, and lets the group settle. */
  private SimulatedThread start(String id, String instanceId) {
    SimulatedThread thread =
        new SimulatedThread(id, instanceId == null ? id : instanceId, instanceId);
    threads.add(thread);
    settle();
    return thread;
  }

  private void settle() {
    for (int round = 0; round < 6; round++) {
      for (SimulatedThread thread : threads) {
        beat(thread);
        thread.apply();
      }
    }
  }

  private void stop(SimulatedThread thread) {
    threads.remove(thread);
    assertThat(errorOf(thread.leave())).isEqualTo(Errors.NONE);
  }

  private Errors commit(String memberId, int epoch, String topic, boolean isTransactional) {
    var offsets =
        new OffsetCommitRequestTopic()
            .setName(topic)
            .setTopicId(VirtualGroup.idOf(topic))
            .setPartitions(List.of(new OffsetCommitRequestPartition().setCommittedOffset(42)));
    var data =
        new OffsetCommitRequestData()
            .setGroupId(GROUP)
            .setMemberId(memberId)
            .setGenerationIdOrMemberEpoch(epoch)
            .setTopics(List.of(offsets));
    var producer = isTransactional ? new Effects.Producer(1, (short) 0, 0, true) : null;
    var response = driver.call(new GroupRequest.CommitOffsets(data, (short) 9, producer));
    return Errors.forCode(response.topics().getFirst().partitions().getFirst().errorCode());
  }

  // ---- topics and delays

  @Test
  void groupIsNotReadyUntilItsTopicsExist() {
    var request = join("a", "a");
    request.topology().subtopologies().getFirst().setSourceTopics(List.of("other"));
    request.topology().subtopologies().getLast().stateChangelogTopics().getFirst().setName("store");
    var response = call(request);
    assertThat(statuses(response)).containsExactly(Status.MISSING_SOURCE_TOPICS);
    assertThat(response.heartbeatIntervalMs()).isEqualTo(5_000);
    assertThat(response.memberEpoch()).isEqualTo(driver.group.epoch());
    assertThat(driver.group.state()).isEqualTo(GroupState.NOT_READY);
    assertThat(driver.group.listingEntry().orElseThrow().rebalances().getFirst().what())
        .isEqualTo("source topics are missing");

    driver.topic("other", 1);
    response = call(heartbeat("a", response.memberEpoch(), null));
    assertThat(statuses(response)).containsExactly(Status.MISSING_INTERNAL_TOPICS);
    assertThat(driver.call(new StreamsRequest.MissingTopics(GROUP)).topics())
        .singleElement()
        .satisfies(topic -> {
          assertThat(topic.name()).isEqualTo("store");
          assertThat(topic.numPartitions()).isOne();
          assertThat(topic.replicationFactor()).isEqualTo((short) -1);
          assertThat(topic.configs().find("cleanup.policy").value()).isEqualTo("compact");
        });

    driver.topic("store", 1);
    response = call(heartbeat("a", response.memberEpoch(), null));
    assertThat(statuses(response)).isEmpty();
    assertThat(assigned(response)).containsExactlyInAnyOrder(STATELESS, STATEFUL);
  }

  @Test
  void tasksPauseWhileTopicsAreNotReadyAndAddedPartitionsStartAtZero() {
    SimulatedThread a = start("a", null);
    assertThat(commit("a", a.epoch, "in", false)).isEqualTo(Errors.NONE);
    driver.topic("in", 2);
    settle();
    assertThat(a.owned).isEmpty();
    assertThat(statuses(beat(a))).containsExactly(Status.INCORRECTLY_PARTITIONED_TOPICS);

    driver.topics(2);
    settle();
    assertThat(a.owned).hasSize(4);
    assertThat(
            driver
                .group
                .listingEntry()
                .orElseThrow()
                .committed(new TopicPartition("in", 1))
                .offset())
        .isZero();
  }

  @Test
  void initialDelayIsReportedWhileTopicsAreMissing() {
    driver.set("group.streams.initial.rebalance.delay.ms", 3_000);
    var request = join("a", "a");
    request.topology().subtopologies().getLast().stateChangelogTopics().getFirst().setName("store");

    assertThat(statuses(call(request)))
        .containsExactly(Status.ASSIGNMENT_DELAYED, Status.MISSING_INTERNAL_TOPICS);
  }

  @Test
  void firstAssignmentWaitsForMoreMembers() {
    driver.set("group.streams.initial.rebalance.delay.ms", 3_000);
    SimulatedThread a = start("a", null);
    driver.advance(1_000);
    SimulatedThread b = start("b", null);
    var response = beat(a);
    assertThat(statuses(response)).containsExactly(Status.ASSIGNMENT_DELAYED);
    assertThat(response.heartbeatIntervalMs()).isEqualTo(2_000);
    driver.advance(2_000);
    assertThat(assigned(beat(a))).hasSize(1);
    assertThat(assigned(beat(b))).hasSize(1);
  }

  @Test
  void newSettingDoesNotWaitForTheAssignmentInterval() {
    start("a", null);
    start("b", null);
    driver.set("group.streams.assignment.interval.ms", 1_000);
    driver.set("group.streams.num.standby.replicas", 1);
    settle();
    assertThat(threads).anyMatch(thread -> thread.owned.contains(STATEFUL.asStandby()));
  }

  // ---- reconciliation

  @Test
  void standbyIsPromotedAndDemotedWithoutAGap() {
    driver.set("group.streams.num.standby.replicas", 1);
    SimulatedThread a = start("a", null);
    SimulatedThread b = new SimulatedThread("b", "b", null);
    threads.add(b);
    beat(b);
    assertThat(assigned(beat(a))).containsExactlyInAnyOrder(STATELESS, STATEFUL.asStandby());
    a.apply();
    settle();
    assertThat(b.owned).containsExactly(STATEFUL);
    stop(b);
    assertThat(assigned(beat(a))).containsExactlyInAnyOrder(STATELESS, STATEFUL);
  }

  @Test
  void taskIsNotTakenAwayBeforeItsOwnerHasReportedIt() {
    int epoch = call(join("a", "a")).memberEpoch();
    int epochOfB = call(join("b", "b")).memberEpoch();
    assertThat(assigned(call(heartbeat("a", epoch, Set.of())))).hasSize(2);
    assertThat(assigned(call(heartbeat("b", epochOfB, null)))).isNull();
    assertThat(assigned(call(heartbeat("a", epoch, Set.of(STATELESS, STATEFUL))))).hasSize(1);
  }

  @Test
  void memberThatNeverReportsItsTasksIsRemovedAfterItsRebalanceTimeout() {
    int epoch = call(join("a", "a")).memberEpoch();
    SimulatedThread b = start("b", null);
    for (int elapsedMs = 0; elapsedMs < VirtualGroup.REBALANCE_MS; elapsedMs += 5_000) {
      assertThat(errorOf(heartbeat("a", epoch, null))).isEqualTo(Errors.NONE);
      beat(b);
      driver.advance(5_000);
    }
    assertThat(errorOf(heartbeat("a", epoch, null))).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
  }

  @Test
  void newCoordinatorAsksForTheTasksAndDoesNotRebalance() {
    SimulatedThread a = start("a", null);
    int epoch = driver.group.epoch();
    driver.move(false, UnaryOperator.identity());
    assertThat(beat(a).errorCode()).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS.code());
    var response = beat(a);
    assertThat(response.memberEpoch()).isEqualTo(epoch);
    assertThat(response.activeTasks()).isNull();
    assertThat(response.partitionsByUserEndpoint()).isNull();
  }

  @Test
  void groupRecoversFromTheLossOfAnyRecord() {
    start("a", null);
    start("b", null);
    for (int lost = 0; lost < driver.log.size(); lost++) {
      int index = lost;
      driver.move(
          false,
          records -> {
            List<GroupRecord> rest = new ArrayList<>(records);
            rest.remove(index);
            return rest;
          });
      threads.replaceAll(it -> new SimulatedThread(it.id, it.processId, null)); // They rejoin.
      settle();
      assertThat(threads).allSatisfy(it -> assertThat(it.owned).hasSize(1));
      assertThat(driver.group.state()).isEqualTo(GroupState.STABLE);
    }
  }

  // ---- members

  @Test
  void staticMemberGetsItsTasksBackWithoutARebalance() {
    SimulatedThread a = start("a", "i");
    start("b", null);
    int epoch = driver.group.epoch();
    assertThat(errorOf(join("a2", "i").setInstanceId("i")))
        .isEqualTo(Errors.UNRELEASED_INSTANCE_ID);
    stop(a);
    assertThat(start("a2", "i").owned).isEqualTo(a.owned);
    assertThat(driver.group.epoch()).isEqualTo(epoch);
    assertThat(errorOf(a.nextHeartbeat())).isEqualTo(Errors.FENCED_INSTANCE_ID);
  }

  @Test
  void administratorRemovesAStaticMember() {
    stop(start("a", "i"));
    var member = new LeaveGroupRequestData.MemberIdentity().setGroupInstanceId("i");
    driver.call(
        new ClassicRequest.Leave(
            new LeaveGroupRequestData().setGroupId(GROUP).setMembers(List.of(member))));
    assertThat(driver.group.state()).isEqualTo(GroupState.EMPTY);
  }

  @Test
  void groupRejectsMembersBeyondItsMaximumSize() {
    driver.set("group.streams.max.size", 1);
    start("a", null);
    assertThat(call(join("b", "b")).errorMessage()).contains("group.streams.max.size");
  }

  @Test
  void shutdownReachesAllMembersAndEndsWhenTheyHaveStopped() {
    SimulatedThread a = start("a", null);
    SimulatedThread b = start("b", "i");
    threads.remove(a);
    call(a.leave().setShutdownApplication(true));
    assertThat(statuses(beat(b))).containsExactly(Status.SHUTDOWN_APPLICATION);
    stop(b);
    assertThat(statuses(beat(start("b2", "i")))).isEmpty();
  }

  @Test
  void missingTagsAreReportedOnlyToClientsThatKnowTheStatus() {
    driver.set("group.streams.rack.aware.assignment.tags", "zone");
    assertThat(statuses(call(join("a", "a")))).containsExactly(Status.MISSING_CLIENT_TAGS);
    var old = new StreamsRequest.Heartbeat(join("a", "a"), (short) 0, "a", "/10.0.0.1");
    assertThat(statuses(driver.call(old))).isEmpty();
  }

  @Test
  void endpointsAreSentOnlyIfAMemberHasOneOrTheLastHasGone() {
    var response = call(join("a", "a").setUserEndpoint(null));
    assertThat(response.partitionsByUserEndpoint()).isNull();
    assertThat(response.endpointInformationEpoch()).isZero();

    var next = heartbeat("a", response.memberEpoch(), Set.of(STATELESS, STATEFUL));
    call(join("b", "b"));
    response = call(next);
    assertThat(response.partitionsByUserEndpoint()).hasSize(1);

    call(heartbeat("b", -1, null));
    next.setEndpointInformationEpoch(response.endpointInformationEpoch());
    assertThat(call(next).partitionsByUserEndpoint()).isEmpty();
  }

  @Test
  void descriptionHasTheTopologyAndTheReportedOffsets() {
    var offset = new TaskOffset().setSubtopologyId("1").setOffset(7);
    call(join("a", "p").setTaskOffsets(List.of(offset)));
    var group = driver.call(new StreamsRequest.Describe(GROUP));
    assertThat(group.groupState()).isEqualTo("Stable");
    var stateful = group.topology().subtopologies().getLast();
    assertThat(stateful.stateChangelogTopics().getFirst().partitions()).isOne();
    var member = group.members().getFirst();
    assertThat(member.processId()).isEqualTo("p");
    assertThat(member.taskOffsets().getFirst().offset()).isEqualTo(7);
    assertThat(member.assignment().activeTasks()).hasSize(2);
    assertThat(driver.group.listingEntry().orElseThrow().readers().keySet())
        .containsExactlyInAnyOrder(
            new TopicPartition("in", 0), new TopicPartition("repartition", 0));
  }

  // ---- topology epochs

  private static StreamsGroupHeartbeatRequestData joinWithoutStore(String id, int topologyEpoch) {
    var request = join(id, id);
    request.topology().setEpoch(topologyEpoch);
    request.topology().subtopologies().getLast().setStateChangelogTopics(List.of());
    return request;
  }

  @Test
  void runningGroupChangesItsTopologyOnlyWithTheNextEpoch() {
    SimulatedThread a = start("a", null);
    assertThat(errorOf(joinWithoutStore("b", 0))).isEqualTo(Errors.STREAMS_INVALID_TOPOLOGY_EPOCH);
    assertThat(errorOf(joinWithoutStore("b", 2))).isEqualTo(Errors.STREAMS_INVALID_TOPOLOGY_EPOCH);
    assertThat(errorOf(joinWithoutStore("b", 1))).isEqualTo(Errors.NONE);
    assertThat(statuses(beat(a))).containsExactly(Status.STALE_TOPOLOGY);
    assertThat(errorOf(join("c", "c"))).isEqualTo(Errors.STREAMS_TOPOLOGY_FENCED);
  }

  @Test
  void stoppedApplicationMayRestartWithAnotherTopology() {
    stop(start("a", "i"));
    assertThat(assigned(call(joinWithoutStore("b", 0).setInstanceId("i")))).hasSize(2);
    var topology = driver.call(new StreamsRequest.Describe(GROUP)).topology();
    assertThat(topology.subtopologies().getLast().stateChangelogTopics()).isEmpty();
  }

  // ---- offsets and the type of the group

  @Test
  void earlierEpochCommitsOnlyTheTasksThatTheMemberHasHeldSince() {
    SimulatedThread a = start("a", null);
    int firstEpoch = a.epoch;
    stop(start("b", null));
    settle();
    assertThat(a.owned).hasSize(2);
    for (boolean isTransactional : List.of(false, true)) {
      assertThat(commit("a", firstEpoch, "in", isTransactional)).isEqualTo(Errors.NONE);
      assertThat(commit("a", firstEpoch, "repartition", isTransactional))
          .isEqualTo(Errors.STALE_MEMBER_EPOCH);
      assertThat(commit("a", a.epoch, "repartition", isTransactional)).isEqualTo(Errors.NONE);
      assertThat(commit("b", a.epoch, "in", isTransactional)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
    }
  }

  @Test
  void offsetsAndTheGroupCanBeDeletedOnlyWithoutMembers() {
    SimulatedThread a = start("a", null);
    commit("a", a.epoch, "in", false);
    assertThat(deleteOffset()).isEqualTo(Errors.GROUP_SUBSCRIBED_TO_TOPIC);
    assertThat(driver.call(new GroupRequest.Delete(GROUP)).errorCode())
        .isEqualTo(Errors.NON_EMPTY_GROUP.code());
    stop(a);
    assertThat(deleteOffset()).isEqualTo(Errors.NONE);
    assertThat(driver.call(new GroupRequest.Delete(GROUP)).errorCode()).isZero();
    assertThat(driver.log).isEmpty();
  }

  private Errors deleteOffset() {
    var data = new OffsetDeleteRequestData().setGroupId(GROUP);
    data.topics()
        .add(
            new OffsetDeleteRequestTopic()
                .setName("in")
                .setPartitions(List.of(new OffsetDeleteRequestPartition())));
    var response = driver.call(new GroupRequest.DeleteOffsets(data));
    return Errors.forCode(response.topics().find("in").partitions().find(0).errorCode());
  }

  @Test
  void onlyAnEmptyGroupChangesItsProtocolAndItKeepsItsOffsets() {
    assertThat(commit("", -1, "in", false)).isEqualTo(Errors.NONE);
    SimulatedThread a = start("a", null);
    assertThat(driver.call(classicJoin()).errorCode())
        .isEqualTo(Errors.INCONSISTENT_GROUP_PROTOCOL.code());

    stop(a);
    driver.send(classicJoin(), _ -> {});
    driver.completeAppends();
    assertThat(driver.group.type()).isEqualTo(GroupType.CLASSIC);
    assertThat(call(join("b", "b")).errorMessage()).contains("stop all its members");
    assertThat(
            driver
                .group
                .listingEntry()
                .orElseThrow()
                .committed(new TopicPartition("in", 0))
                .offset())
        .isEqualTo(42);
  }

  private static ClassicRequest.Join classicJoin() {
    JoinGroupRequestData data =
        new JoinGroupRequestData()
            .setGroupId(GROUP)
            .setProtocolType("consumer")
            .setSessionTimeoutMs(VirtualGroup.SESSION_MS)
            .setRebalanceTimeoutMs(VirtualGroup.REBALANCE_MS);
    data.protocols().add(new JoinGroupRequestProtocol().setName("stream"));
    return new ClassicRequest.Join(data, (short) 3, "classic", "/10.0.0.2", "classic-1");
  }
}

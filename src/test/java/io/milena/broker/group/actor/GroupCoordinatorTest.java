package io.milena.broker.group.actor;

import static io.milena.broker.group.actor.CoordinatorFixture.get;
import static io.milena.broker.group.actor.CoordinatorFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.coordinator.CoordinatorStateMachine;
import io.milena.broker.coordinator.actor.Coordinator;
import io.milena.broker.coordinator.actor.FakeReplica;
import io.milena.broker.group.GroupRequest;
import io.milena.broker.group.classic.ClassicRequest;
import io.milena.common.CarrierThread;
import io.milena.metadata.command.MetadataCommand;
import io.milena.replication.ReplicaRole;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the coordinator actors: loading, request routing, leadership changes and idle groups. */
@Tag("slow")
@Order(1)
class GroupCoordinatorTest {

  private final CoordinatorFixture it = new CoordinatorFixture(CoordinatorFixture.quickConfig());

  @BeforeEach
  void start() {
    it.start();
  }

  @AfterEach
  void stop() {
    it.close();
  }

  @Test
  void theOffsetsTopicIsCreatedOnceAndCompacted() {
    get(it.coordinator.offsetsTopic().create());
    assertThat(it.metadata.commands())
        .singleElement()
        .isInstanceOfSatisfying(
            MetadataCommand.CreateTopics.class,
            create -> {
              MetadataCommand.NewTopic topic = create.topics().getFirst();
              assertThat(topic.replicationFactor()).isEqualTo(1);
              assertThat(topic.internal()).isTrue();
              assertThat(topic.configs())
                  .isEqualTo(
                      Map.of(
                          "cleanup.policy", "compact",
                          "compression.type", "producer",
                          "segment.bytes", "104857600"));
            });
  }

  /** Like a network loop, it runs the mailboxes that it has scheduled after its current step. */
  private static final class Loop extends CarrierThread {
    private final Queue<Runnable> carried = new ArrayDeque<>();
    private final Runnable step;

    Loop(Runnable step) {
      super(() -> {}, "loop");
      this.step = step;
    }

    @Override
    public boolean isLoop() {
      return true;
    }

    @Override
    public boolean carry(Runnable task) {
      return carried.add(task);
    }

    @Override
    public void run() {
      for (Runnable task = step; task != null; task = carried.poll()) {
        task.run();
      }
    }
  }

  /** Sends a commit from a loop, and returns the name of the thread that completes the response. */
  private String threadOfCommit(int partitions) {
    var topic = new OffsetCommitRequestData.OffsetCommitRequestTopic().setName("topic");
    for (int i = 0; i < partitions; i++) {
      topic
          .partitions()
          .add(new OffsetCommitRequestData.OffsetCommitRequestPartition().setPartitionIndex(i));
    }
    var data = new OffsetCommitRequestData().setGroupId("g").setTopics(List.of(topic));
    CompletableFuture<String> thread = new CompletableFuture<>();
    new Loop(
            () -> {
              var _ =
                  it.coordinator
                      .submit("ana", new GroupRequest.CommitOffsets(data, (short) 9))
                      .thenRun(() -> thread.complete(Thread.currentThread().getName()));
            })
        .start();
    return get(thread);
  }

  /** An actor that happens to be running keeps its thread, so each request is repeated. */
  @Test
  void smallCommitRunsOnTheSendingLoopAndLargeOneInTheBackground() {
    assertThat(it.commit("g", "topic", 1)).isEqualTo(Errors.NONE);
    until(() -> threadOfCommit(20).equals("loop"));
    int large = CoordinatorStateMachine.SHORT_STEP_ITEMS_MAX + 1;
    until(() -> threadOfCommit(large).startsWith(Coordinator.DISPATCHER + "-background-"));
  }

  @Test
  void reloadsOffsetsWhenLeadershipMoves() {
    assertThat(it.commit("g", "topic", 42)).isEqualTo(Errors.NONE);
    assertThat(it.commit("g", "topic", 43)).isEqualTo(Errors.NONE);
    it.duringFailover("g", () -> {});
    assertThat(it.committed("g", "topic")).isEqualTo(43);
    assertThat(it.commit("g", "topic", 44)).isEqualTo(Errors.NONE);
  }

  @Test
  void partitionsThatAreAddedDuringAFailoverStartAtOffsetZero() {
    it.metadata.createTopic("grown", 2);
    assertThat(it.commit("g", "grown", 42)).isEqualTo(Errors.NONE);

    it.duringFailover(
        "g",
        () -> {
          it.metadata.addPartitions("grown", 3);
          it.metadata.addPartitions("grown", 4);
        });

    assertThat(List.of(0, 1, 2, 3))
        .map(
            index -> get(it.fetch("g", "grown", index)).topics().getFirst().partitions().getFirst())
        .map(partition -> partition.committedOffset())
        .containsExactly(42L, -1L, 0L, 0L);
  }

  /** A reassignment can remove the leader's replica, which then never becomes a follower. */
  @Test
  void stopsServingAPartitionWhoseReplicaIsRemoved() {
    assertThat(it.commit("g", "topic", 42)).isEqualTo(Errors.NONE);
    FakeReplica replica = it.replicaOf("g");

    it.replicas.remove(replica.partition());
    replica.become(ReplicaRole.IDLE, 0);

    until(() -> !it.isServing("g"));
  }

  @Test
  void markerWithoutAResponseTimesOut() {
    try (CoordinatorFixture hasty = new CoordinatorFixture(CoordinatorFixture.quickConfig(10))) {
      hasty.start();
      hasty.replicas.values().forEach(replica -> replica.setAcknowledging(false));

      assertThat(get(hasty.coordinator.endTransaction(0, CoordinatorFixture.COMMIT_MARKER)))
          .isEqualTo(Errors.REQUEST_TIMED_OUT);
    }
  }

  @Test
  void removesOffsetsOfTopicDeletedWhileTheLoadWaitsForARepair() {
    it.metadata.createTopic("deleted", 1);
    assertThat(it.commit("g", "deleted", 7)).isEqualTo(Errors.NONE);
    assertThat(it.commit("g", "topic", 42)).isEqualTo(Errors.NONE);
    FakeReplica replica = it.replicaOf("g");
    replica.become(ReplicaRole.FOLLOWER, 1);
    until(() -> !it.isServing("g"));
    replica.corruptLastBatch();
    replica.become(ReplicaRole.LEADER, 2);
    until(it.coordinator::isLoading);

    it.metadata.deleteTopic("deleted");
    assertThat(it.isServing("g")).isFalse();
    replica.corruptLastBatch(); // This flips the bit back.

    until(() -> it.isServing("g") && it.committed("g", "deleted") == -1);
    assertThat(it.committed("g", "topic")).isEqualTo(42);
  }

  /** Records above the high watermark could still be lost. */
  @Test
  void aPartitionIsLoadedOnlyOnceItsRecordsAreReplicated() {
    assertThat(it.commit("g", "topic", 42)).isEqualTo(Errors.NONE);
    FakeReplica replica = it.replicaOf("g");
    replica.become(ReplicaRole.FOLLOWER, 1);
    until(() -> !it.isServing("g"));
    replica.setLagging(true);
    replica.become(ReplicaRole.LEADER, 2);
    until(it.coordinator::isLoading);
    assertThat(Errors.forCode(get(it.fetch("g", "topic")).errorCode()))
        .as("after it has waited for a while")
        .isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
    var early = it.fetch("g", "topic");
    replica.setLagging(false);
    assertThat(Errors.forCode(get(early).errorCode())).isEqualTo(Errors.NONE);
    assertThat(it.committed("g", "topic")).isEqualTo(42);
  }

  /**
   * This happens to the first group client: the offsets topic exists, but its replicas do not yet.
   */
  @Test
  void aRequestThatComesBeforeTheReplicaWaitsForIt() {
    try (CoordinatorFixture fresh = new CoordinatorFixture(CoordinatorFixture.quickConfig())) {
      assertThat(get(fresh.coordinator.offsetsTopic().create())).isTrue();
      var early = fresh.fetch("g", "topic");
      TopicPartition partition =
          new TopicPartition(
              GroupCoordinator.topicName(), fresh.coordinator.offsetsTopic().partitionOf("g"));
      fresh.replicas.put(partition, new FakeReplica(partition));
      assertThat(Errors.forCode(get(early).errorCode())).isEqualTo(Errors.NONE);
    }
  }

  @Test
  void groupRebalancesAndRemovesMemberWithoutHeartbeats() {
    String memberId = it.join("g", "", 5_000).memberId();
    JoinGroupResponseData joined = it.join("g", memberId, 5_000);
    assertThat(joined.generationId()).isEqualTo(1);
    SyncGroupResponseData synced =
        it.send(
            new ClassicRequest.Sync(
                new SyncGroupRequestData()
                    .setGroupId("g")
                    .setMemberId(memberId)
                    .setGenerationId(1)
                    .setAssignments(
                        List.of(
                            new SyncGroupRequestData.SyncGroupRequestAssignment()
                                .setMemberId(memberId)
                                .setAssignment(new byte[] {1})))));
    assertThat(synced.assignment()).containsExactly(1);
    assertThat(stateOf("g")).isEqualTo("Stable");
    assertThat(
            it.send(
                    new ClassicRequest.Heartbeat(
                        new HeartbeatRequestData()
                            .setGroupId("g")
                            .setMemberId(memberId)
                            .setGenerationId(1)))
                .errorCode())
        .isEqualTo(Errors.NONE.code());
    until(() -> describe("g").errorCode() == Errors.GROUP_ID_NOT_FOUND.code());
  }

  private String stateOf(String groupId) {
    return it.coordinator.list().stream()
        .filter(group -> group.groupId().equals(groupId))
        .map(ListedGroup::groupState)
        .findFirst()
        .orElse("absent");
  }

  @Test
  void aLoadedGroupKeepsItsMembers() {
    stableGroupOfOne(60_000);
    moveLeadership();
    until(() -> describe("g").groupState().equals("Stable"));
    assertThat(describe("g").members()).hasSize(1);
  }

  /** Whether the test observes the intermediate state of the group depends on thread scheduling. */
  @Test
  void membersOfLoadedGroupExpireWithoutHeartbeats() {
    stableGroupOfOne(2_000);
    moveLeadership();
    until(() -> describe("g").errorCode() == Errors.GROUP_ID_NOT_FOUND.code());
  }

  private void stableGroupOfOne(int sessionTimeoutMs) {
    String memberId = it.join("g", "", sessionTimeoutMs).memberId();
    it.join("g", memberId, sessionTimeoutMs);
    it.send(
        new ClassicRequest.Sync(
            new SyncGroupRequestData().setGroupId("g").setMemberId(memberId).setGenerationId(1)));
  }

  private void moveLeadership() {
    FakeReplica replica = it.replicaOf("g");
    replica.become(ReplicaRole.FOLLOWER, 4);
    until(() -> !it.isServing("g"));
    replica.become(ReplicaRole.LEADER, 5);
  }

  /** Describes a group. An empty group without offsets is removed at the next expiration check. */
  private DescribedGroup describe(String groupId) {
    return it.send(new ClassicRequest.Describe(groupId, (short) 6));
  }

  @Test
  void completesPendingJoinWhenLeadershipEnds() {
    String first = it.join("g", "", 60_000).memberId();
    it.join("g", first, 60_000);
    String second = it.join("g", "", 60_000).memberId();
    JoinGroupRequestData data =
        new JoinGroupRequestData()
            .setGroupId("g")
            .setMemberId(second)
            .setProtocolType("consumer")
            .setSessionTimeoutMs(60_000)
            .setRebalanceTimeoutMs(60_000);
    data.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("range"));
    CompletionStage<JoinGroupResponseData> parked =
        it.coordinator.submit("ana", new ClassicRequest.Join(data, (short) 9, "c", "/h", "unused"));
    it.send(new ClassicRequest.Describe("g", (short) 6));
    assertThat(parked.toCompletableFuture()).isNotDone();
    it.replicaOf("g").become(ReplicaRole.FOLLOWER, 1);
    assertThat(Errors.forCode(get(parked).errorCode())).isEqualTo(Errors.NOT_COORDINATOR);
  }

  @Test
  void removesExpiredOffsetsAndTheirGroupAutomatically() {
    assertThat(it.commit("g", "topic", 42)).isEqualTo(Errors.NONE);
    until(() -> stateOf("g").equals("Empty"));
    it.wallClockAheadMs.set(it.coordinator.config().offsetsRetentionMs() + 1_000);
    until(() -> stateOf("g").equals("absent"));
    assertThat(it.committed("g", "topic")).isEqualTo(-1);
  }

  @Test
  void removesOffsetsOfDeletedTopic() {
    it.metadata.createTopic("topic", 1);
    it.metadata.createTopic("other", 1);
    assertThat(it.commit("g", "topic", 42)).isEqualTo(Errors.NONE);
    assertThat(it.commit("g", "other", 7)).isEqualTo(Errors.NONE);
    it.metadata.deleteTopic("topic");
    until(() -> it.committed("g", "topic") == -1);
    assertThat(it.committed("g", "other")).isEqualTo(7);
  }

  @Test
  void removesReplicaListenersWhenOffsetsTopicIsDeleted() {
    assertThat(it.replicas.values()).allMatch(replica -> replica.listenerCount() == 1);
    it.metadata.deleteTopic(GroupCoordinator.topicName());
    until(() -> it.replicas.values().stream().allMatch(replica -> replica.listenerCount() == 0));
  }

  @Test
  void deletedGroupIsRemovedImmediately() {
    assertThat(it.commit("g", "topic", 42)).isEqualTo(Errors.NONE);
    assertThat(it.send(new GroupRequest.Delete("g")).errorCode()).isEqualTo(Errors.NONE.code());
    assertThat(stateOf("g")).isEqualTo("absent");
    assertThat(it.committed("g", "topic")).isEqualTo(-1);
    assertThat(it.commit("g", "topic", 1)).isEqualTo(Errors.NONE);
  }

  @Test
  void isNotCoordinatorWithoutLocalPartition() {
    try (CoordinatorFixture none = new CoordinatorFixture(CoordinatorFixture.quickConfig())) {
      assertThat(Errors.forCode(get(none.fetch("g", "topic")).errorCode()))
          .isEqualTo(Errors.NOT_COORDINATOR);
    }
  }

  @Test
  void pendingRequestsOfOneTenantDoNotStopAnother() {
    CompletableFuture<Void> blocked = new CompletableFuture<>();
    CompletableFuture<Void> resumed = new CompletableFuture<>();
    it.replicaOf("busy")
        .beforeAppends(() -> {
          blocked.complete(null);
          resumed.join();
        });
    var commit = CompletableFuture.supplyAsync(() -> it.commit("busy", "topic", 1));
    get(blocked);
    var describe = new ClassicRequest.Describe("busy", (short) 6);
    try {
      for (int i = 1; i < Coordinator.PENDING_REQUESTS_MAX; i++) {
        var _ = it.coordinator.submit("eve", describe);
      }
      assertThat(get(it.coordinator.submit("eve", describe)).errorCode())
          .isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS.code());
      assertThat(it.committed("small", "topic")).isEqualTo(-1);
    } finally {
      resumed.complete(null);
    }
    assertThat(get(commit)).isEqualTo(Errors.NONE);
    until(() -> get(it.coordinator.submit("eve", describe)).errorCode() == Errors.NONE.code());
  }
}

package io.milena.broker.coordinator.actor;

import static io.milena.broker.group.actor.CoordinatorFixture.get;
import static io.milena.broker.group.actor.CoordinatorFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.typed.ActorRef;
import akka.actor.typed.DispatcherSelector;
import io.milena.broker.coordinator.CoordinatorEvent;
import io.milena.broker.coordinator.CoordinatorRequest;
import io.milena.broker.group.GroupRequest;
import io.milena.broker.group.TestGroups;
import io.milena.broker.group.actor.CoordinatorFixture;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.broker.group.classic.ClassicRequest;
import io.milena.common.Clock;
import io.milena.common.TaskFailures;
import io.milena.common.budget.MemoryPlan;
import io.milena.common.budget.NodeMemory;
import io.milena.common.budget.StateAccount;
import io.milena.common.budget.TestMemory;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.RegionReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the actors of one partition without the coordinator that starts and stops them. */
class PartitionActorTest {

  private static final long LOADING = -2;

  private final ActorTestKit kit = ActorTestKit.create();
  private final Routes routes = new Routes();
  private final NodeMemory memory = TestMemory.ofNode();
  private final MemoryPlan plan = memory.plan();
  private final StateAccount otherState = memory.openState("producers");
  private final EntityBudgets budgets = EntityBudgets.of(GroupCoordinator.topicName(), memory);
  private final TaskFailures failures = new TaskFailures(Clock.system());
  private final FakeReplica replica =
      new FakeReplica(new TopicPartition(GroupCoordinator.topicName(), 0));
  private final CoordinatorLog coordinatorLog =
      new CoordinatorLog(
          replica, 0, TestGroups.kind(CoordinatorFixture.quickConfig()), Clock.system(), failures);

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void stoppedPartitionRejectsRequests() {
    ActorRef<PartitionActor.Command> partition = startPartition();
    StateMachineActor.Serve<DescribedGroup> late = describe();
    partition.tell(PartitionActor.Stop.INSTANCE);
    partition.tell(new PartitionActor.Route(late));
    assertThat(Errors.forCode(get(late.future()).errorCode())).isEqualTo(Errors.NOT_COORDINATOR);
    kit.createTestProbe().expectTerminated(partition, CoordinatorFixture.DEADLINE);
  }

  /** An append stays pending if the same node leads the next epoch, as in a reassignment. */
  @Test
  void stoppedPartitionRejectsMarkersThatAwaitReplication() {
    ActorRef<PartitionActor.Command> partition = startPartition();
    until(() -> !routes.listings().isEmpty());
    replica.setAcknowledging(false);
    CompletableFuture<Errors> reply = new CompletableFuture<>();

    partition.tell(new PartitionActor.EndTransaction(CoordinatorFixture.COMMIT_MARKER, reply));
    partition.tell(PartitionActor.Stop.INSTANCE);

    kit.createTestProbe().expectTerminated(partition, CoordinatorFixture.DEADLINE);
    assertThat(reply).isCompletedWithValue(Errors.NOT_COORDINATOR);
  }

  @Test
  void eventDoesNotReviveAGroupOfAStoppedPartition() {
    commitAndStop(startPartition());
    ActorRef<PartitionActor.Command> partition = startPartition();
    until(() -> !routes.listings().isEmpty());
    StateMachineActor.Serve<DescribedGroup> last = describe();

    partition.tell(PartitionActor.Stop.INSTANCE);
    partition.tell(
        new PartitionActor.DeliverEvent(new CoordinatorEvent.TopicsDeleted(Set.of("topic"))));
    partition.tell(new PartitionActor.Route(last));

    get(last.future());
    assertThat(routes.actor("g") == null).as("the group has no route").isTrue();
  }

  @Test
  void nearlyFullHeapStopsOnlyTheTenantThatCreatesManyGroups() {
    ActorRef<PartitionActor.Command> partition = startPartition();
    until(() -> !routes.listings().isEmpty());
    otherState.set(plan.admittedStateBytes() + 1);
    // With these IDs, each group takes a hundredth of the budget.
    int length = (int) (plan.stateReserveBytes() / 100 - EntityBudgets.ENTITY_BYTES) / 4;
    for (int i = 100; i < 200; i++) {
      assertThat(touch(partition, "eve", "g".repeat(length - 3) + i))
          .isEqualTo(Errors.GROUP_ID_NOT_FOUND);
    }

    assertThat(touch(partition, "eve", "more")).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
    assertThat(touch(partition, "ana", "small")).isEqualTo(Errors.GROUP_ID_NOT_FOUND);

    partition.tell(PartitionActor.Stop.INSTANCE);
    assertThat(touch(partition, "eve", "more")).isEqualTo(Errors.NOT_COORDINATOR);
    assertThat(budgets.tryCreate("more", "eve")).as("the groups have moved away").isTrue();
  }

  @Test
  void nearlyFullHeapStopsOnlyTheTenantWhoseGroupGrows() {
    ActorRef<PartitionActor.Command> partition = startPartition();
    until(() -> !routes.listings().isEmpty());
    otherState.set(plan.admittedStateBytes() + 1);
    int member = 0;
    while (join(partition, "eve", "large", member) == Errors.MEMBER_ID_REQUIRED) {
      assertThat(++member).isLessThan((int) (plan.stateReserveBytes() / 1_000));
    }
    assertThat(join(partition, "eve", "large", member)).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
    assertThat(touch(partition, "eve", "large")).isEqualTo(Errors.NONE);
    assertThat(join(partition, "ana", "small", 0)).isEqualTo(Errors.MEMBER_ID_REQUIRED);

    LeaveGroupRequestData leave = new LeaveGroupRequestData().setGroupId("large");
    for (int i = 0; i < member; i++) {
      leave.members().add(new LeaveGroupRequestData.MemberIdentity().setMemberId("member-" + i));
    }
    var _ = serve(partition, "eve", new ClassicRequest.Leave(leave));
    assertThat(join(partition, "eve", "large", 0)).isEqualTo(Errors.MEMBER_ID_REQUIRED);
  }

  @Test
  void partitionThatDoesNotFitIsUnavailableUntilThereIsRoom() {
    commitAndStop(startPartition());
    until(() -> budgets.state().heldBytes() == 0);
    otherState.set(plan.loadableStateBytes() - 100);

    ActorRef<PartitionActor.Command> partition = startPartition();

    until(() -> !failures.current().isEmpty());
    assertThat(failures.current().getFirst().remedy()).contains("MILENA_HEAP");
    assertThat(touch(partition, "ana", "g")).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
    assertThat(budgets.state().heldBytes()).isZero();

    otherState.set(0);
    until(() -> !routes.listings().isEmpty());
    assertThat(committed(partition)).isEqualTo(42);
    assertThat(failures.current()).isEmpty();
  }

  @Test
  void deletedGroupsDoNotPreventLoading() {
    ActorRef<PartitionActor.Command> earlier = startPartition();
    until(() -> !routes.listings().isEmpty());
    List<String> groups = IntStream.range(0, 100).mapToObj(i -> "deleted-" + i).toList();
    for (String group : groups) {
      var _ = serve(earlier, "ana", commitRequest(group, 1).request());
    }
    for (String group : groups) {
      var _ = serve(earlier, "ana", new GroupRequest.Delete(group));
    }
    commitAndStop(earlier);
    until(() -> budgets.state().heldBytes() == 0);
    otherState.set(plan.loadableStateBytes() - 30_000);

    ActorRef<PartitionActor.Command> partition = startPartition();

    until(() -> !routes.listings().isEmpty() || !failures.current().isEmpty());
    assertThat(failures.current()).isEmpty();
    assertThat(committed(partition)).isEqualTo(42);
  }

  private static Errors join(
      ActorRef<PartitionActor.Command> partition, String tenant, String group, int member) {
    JoinGroupRequestData data =
        new JoinGroupRequestData()
            .setGroupId(group)
            .setProtocolType("consumer")
            .setSessionTimeoutMs(600_000);
    data.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("range"));
    var request = new ClassicRequest.Join(data, (short) 7, "client", "/host", "member-" + member);
    return Errors.forCode(serve(partition, tenant, request).errorCode());
  }

  private static <A> A serve(
      ActorRef<PartitionActor.Command> partition, String tenant, CoordinatorRequest<A> request) {
    var serve = new StateMachineActor.Serve<>(tenant, request, new CompletableFuture<A>());
    partition.tell(new PartitionActor.Route(serve));
    return get(serve.future());
  }

  /** Sends a request that needs the group's state machine, and returns its error. */
  private static Errors touch(
      ActorRef<PartitionActor.Command> partition, String tenant, String group) {
    return Errors.forCode(
        serve(partition, tenant, new ClassicRequest.Describe(group, (short) 6)).errorCode());
  }

  @Test
  void stoppedGroupRejectsRequests() {
    ActorRef<PartitionActor.Command> partition = startPartition();
    StateMachineActor.Serve<DescribedGroup> first = describe();
    until(() -> !routes.listings().isEmpty());
    partition.tell(new PartitionActor.Route(first));
    get(first.future());
    ActorRef<StateMachineActor.Command> group = Objects.requireNonNull(routes.actor("g"));
    StateMachineActor.Serve<DescribedGroup> late = describe();
    group.tell(StateMachineActor.Stop.INSTANCE);
    group.tell(late);
    assertThat(Errors.forCode(get(late.future()).errorCode())).isEqualTo(Errors.NOT_COORDINATOR);
  }

  @Test
  void removesOffsetsOfTopicDeletedDuringLoading() {
    commitAndStop(startPartition());
    replica.setLagging(true);
    ActorRef<PartitionActor.Command> partition = startPartition();
    partition.tell(
        new PartitionActor.DeliverEvent(new CoordinatorEvent.TopicsDeleted(Set.of("topic"))));
    until(() -> replica.listenerCount() == 1);
    // Once this message is handled, all earlier messages have been handled too.
    StateMachineActor.Serve<DescribedGroup> rejected = describe();
    partition.tell(new PartitionActor.Route(rejected));
    assertThat(Errors.forCode(get(rejected.future()).errorCode()))
        .isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
    replica.setLagging(false);
    until(() -> !routes.listings().isEmpty());
    until(() -> committed(partition) == -1);
  }

  @Test
  void removesOffsetsOfTopicDeletedWhileGroupRetires() {
    ActorRef<PartitionActor.Command> partition = startPartition();
    until(() -> !routes.listings().isEmpty());
    commit(partition);
    ActorRef<StateMachineActor.Command> group = Objects.requireNonNull(routes.actor("g"));
    // Send both together, so that the group is retired or retiring when the topic deletion reaches
    // it.
    partition.tell(new PartitionActor.Idle("g", group));
    partition.tell(
        new PartitionActor.DeliverEvent(new CoordinatorEvent.TopicsDeleted(Set.of("topic"))));
    until(() -> committed(partition) == -1);
  }

  @Test
  void removesOffsetsOfTopicDeletedWhileGroupFails() {
    ActorRef<PartitionActor.Command> partition = startPartition();
    until(() -> !routes.listings().isEmpty());
    commit(partition);
    CompletableFuture<Void> notified = new CompletableFuture<>();
    replica.beforeAppends(() -> {
      get(notified);
      replica.beforeAppends(() -> {}); // The event is repeated only once, so that must succeed.
      throw new IllegalStateException("as the test wants it");
    });
    StateMachineActor.Serve<OffsetCommitResponseData> breaking = commitRequest();
    partition.tell(new PartitionActor.Route(breaking));
    partition.tell(
        new PartitionActor.DeliverEvent(new CoordinatorEvent.TopicsDeleted(Set.of("topic"))));
    // A response from another group shows that the partition has handled all earlier messages.
    StateMachineActor.Serve<DescribedGroup> other =
        new StateMachineActor.Serve<>(
            "ana", new ClassicRequest.Describe("other", (short) 6), new CompletableFuture<>());
    partition.tell(new PartitionActor.Route(other));
    get(other.future());
    notified.complete(null);
    get(breaking.future());
    until(() -> committed(partition) == -1);
  }

  @Test
  void partitionStoppedDuringLoadingRemovesReplicaListener() {
    ActorRef<PartitionActor.Command> earlier = startPartition();
    until(() -> !routes.listings().isEmpty());
    commit(earlier);
    replica.setLagging(true);
    ActorRef<PartitionActor.Command> partition = startPartition();
    until(() -> replica.listenerCount() == 1);
    partition.tell(PartitionActor.Stop.INSTANCE);
    until(() -> replica.listenerCount() == 0);
  }

  @Test
  void waitsAtACorruptCommitUntilItIsRepaired() {
    ActorRef<PartitionActor.Command> earlier = startPartition();
    until(() -> !routes.listings().isEmpty());
    commit(earlier);
    commit(earlier, 43);
    replica.corruptLastBatch();
    ActorRef<PartitionActor.Command> partition = startPartition();
    awaitLoadFailure(partition);

    replica.corruptLastBatch(); // This flips the bit back.
    until(() -> committed(partition) == 43);
    assertThat(failures.current()).isEmpty();
  }

  private void awaitLoadFailure(ActorRef<PartitionActor.Command> partition) {
    until(() -> !failures.current().isEmpty());
    assertThat(failures.current().getFirst().cause()).contains("scrub --accept-loss");
    assertThat(committed(partition)).isEqualTo(LOADING);
  }

  @Test
  void loadingWaitsForEarlierAppends() {
    replica.setAcknowledging(false);
    coordinatorLog.append(CoordinatorFixture.COMMIT_MARKER);
    ActorRef<PartitionActor.Command> partition = startPartition();
    assertThat(committed(partition)).isEqualTo(LOADING);

    replica.setAcknowledging(true);

    until(() -> committed(partition) == -1);
  }

  @Test
  void waitsAtACommitWithAWrongLeaderEpoch() throws IOException {
    ActorRef<PartitionActor.Command> earlier = startPartition();
    until(() -> !routes.listings().isEmpty());
    for (long offset = 42; offset <= 44; offset++) {
      commit(earlier, offset);
    }
    Path directory = new MemoryDisk().root().resolve("offsets-0");
    PartitionLog log = open(directory, OpenState.UNKNOWN);
    LogView written = replica.view().log();
    int secondLastStart = 0;
    int lastStart = 0;
    while (log.logEndOffset() < written.logEndOffset()) {
      secondLastStart = lastStart;
      lastStart = (int) log.view().sizeBytes();
      log.appendAsFollower(
              RegionReader.read(written.read(log.logEndOffset(), 1, written.logEndOffset(), true)),
              1)
          .run();
    }
    log.roll(1).run();
    log.close();
    Path file = LogFiles.file(directory, 0, LogFiles.LOG);
    byte[] bytes = Files.readAllBytes(file);
    bytes[secondLastStart + BatchLayout.LEADER_EPOCH] ^= 1;
    Files.write(file, bytes);
    log = open(directory, new OpenState(written.logEndOffset(), 0, true));
    replica.serve(log.view());

    awaitLoadFailure(startPartition());
    log.discard();
  }

  private PartitionLog open(Path directory, OpenState state) {
    LogConfig config = LogConfig.of(Map.of());
    return PartitionLog.open(
            directory, replica.partition(), Uuid.ONE_UUID, config, Clock.system(), state)
        .log();
  }

  private void commitAndStop(ActorRef<PartitionActor.Command> partition) {
    until(() -> !routes.listings().isEmpty());
    commit(partition);
    partition.tell(PartitionActor.Stop.INSTANCE);
    until(() -> routes.listings().isEmpty() && routes.actor("g") == null);
  }

  private static void commit(ActorRef<PartitionActor.Command> partition) {
    commit(partition, 42);
  }

  private static void commit(ActorRef<PartitionActor.Command> partition, long offset) {
    StateMachineActor.Serve<OffsetCommitResponseData> serve = commitRequest("g", offset);
    partition.tell(new PartitionActor.Route(serve));
    assertThat(get(serve.future()).topics().getFirst().partitions().getFirst().errorCode())
        .isEqualTo(Errors.NONE.code());
  }

  private static StateMachineActor.Serve<OffsetCommitResponseData> commitRequest() {
    return commitRequest("g", 42);
  }

  private static StateMachineActor.Serve<OffsetCommitResponseData> commitRequest(
      String group, long offset) {
    OffsetCommitRequestData data =
        new OffsetCommitRequestData()
            .setGroupId(group)
            .setTopics(
                List.of(
                    new OffsetCommitRequestTopic()
                        .setName("topic")
                        .setPartitions(
                            List.of(
                                new OffsetCommitRequestPartition()
                                    .setPartitionIndex(0)
                                    .setCommittedOffset(offset)))));
    return new StateMachineActor.Serve<>(
        "ana", new GroupRequest.CommitOffsets(data, (short) 9), new CompletableFuture<>());
  }

  /** Returns the committed offset, -1 if there is none, or {@link #LOADING}. */
  private static long committed(ActorRef<PartitionActor.Command> partition) {
    OffsetFetchRequestGroup requested =
        new OffsetFetchRequestGroup()
            .setGroupId("g")
            .setTopics(
                List.of(
                    new OffsetFetchRequestTopics()
                        .setName("topic")
                        .setPartitionIndexes(List.of(0))));
    StateMachineActor.Serve<OffsetFetchResponseGroup> serve =
        new StateMachineActor.Serve<>(
            "ana", new GroupRequest.FetchOffsets(requested, false), new CompletableFuture<>());
    partition.tell(new PartitionActor.Route(serve));
    OffsetFetchResponseGroup response = get(serve.future());
    return response.errorCode() == Errors.COORDINATOR_LOAD_IN_PROGRESS.code()
        ? LOADING
        : response.topics().getFirst().partitions().getFirst().committedOffset();
  }

  private ActorRef<PartitionActor.Command> startPartition() {
    Executor loader = kit.system().dispatchers().lookup(DispatcherSelector.blocking());
    return kit.spawn(PartitionActor.create(coordinatorLog, loader, routes, budgets));
  }

  private static StateMachineActor.Serve<DescribedGroup> describe() {
    return new StateMachineActor.Serve<>(
        "ana", new ClassicRequest.Describe("g", (short) 6), new CompletableFuture<>());
  }
}

package io.milena.metadata.balance;

import static io.milena.metadata.balance.SimulatedBalancing.GIB;
import static io.milena.metadata.balance.SimulatedBalancing.MIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.metadata.MetadataFixture;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.ReplicaMove;
import io.milena.metadata.image.NodeMode;
import io.milena.metadata.placement.ReplicaCapacity;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** Tests single situations with the planner and the metadata rules together. */
class BalancePlannerTest {

  private static final long DISK = 100 * GIB;

  private static SimulatedBalancing withOrders(int nodes, int racks) {
    SimulatedBalancing cluster = SimulatedBalancing.withNodes(nodes, racks, DISK);
    cluster.create("orders", 24, 3, () -> GIB);
    return cluster;
  }

  @Test
  void aNewNodeReceivesItsShareOfReplicasAndLeaders() {
    SimulatedBalancing cluster = withOrders(3, 1);
    cluster.join(3, "rack0", DISK, 0);
    BalanceStatus before = cluster.forecast().status();
    assertThat(before.bytesLeft()).isBetween(18 * GIB, 20 * GIB);
    assertThat(before.secondsLeft()).as("18 GiB at 50 MiB/s").isEqualTo(369);

    assertThat(cluster.round().moves()).as("one batch of 1 GiB").hasSize(1);
    cluster.settle();

    assertThat(cluster.forecast().status().nodes())
        .allSatisfy(node -> {
          assertThat(node.replicas()).isEqualTo(18);
          assertThat(node.leads()).isBetween(5, 7);
        });
    assertThat(cluster.image().balance().isRebalancing()).isFalse();
  }

  @Test
  void nothingMovesToANewNodeIfAutomaticBalancingIsDisabled() {
    SimulatedBalancing cluster = withOrders(3, 1);
    cluster.configure(BalancePolicy.AUTOMATIC, "false");
    cluster.join(3, "rack0", DISK, 0);
    cluster.fill(0, 70 * GIB);
    assertThat(cluster.round().moves()).isEmpty();
  }

  @Test
  void aNewNodeRelievesOnlyItsOwnRackIfEachRackHasOneReplica() {
    SimulatedBalancing cluster = withOrders(3, 3);
    cluster.join(3, "rack0", DISK, 0);
    cluster.settle();
    assertThat(cluster.forecast().status().nodes())
        .map(BalanceStatus.NodeStatus::replicas)
        .containsExactly(12, 24, 24, 12);
  }

  @Test
  void everyPartitionReturnsToARackThatWasLost() {
    SimulatedBalancing cluster = SimulatedBalancing.withNodes(4, 2, DISK);
    cluster.create("orders", 600, 3, () -> 10 * MIB);
    cluster.join(4, "rack2", DISK, 0);
    cluster.join(5, "rack2", DISK, 0);
    cluster.settle();
    for (int partition = 0; partition < 600; partition++) {
      assertThat(cluster.racks(cluster.setOf("orders", partition).replicas())).isEqualTo(3);
    }
  }

  @Test
  void theOnlyNodeOfANewRackReceivesLittleMoreThanItsShare() {
    SimulatedBalancing cluster = SimulatedBalancing.withNodes(9, 1, DISK);
    cluster.create("orders", 200, 3, () -> 10 * MIB);
    cluster.join(9, "rack1", DISK, 0);
    cluster.settle();
    assertThat(cluster.node(9).replicas()).isBetween(60, 64);
  }

  @Test
  void bytesAreSharedInProportionToDiskSize() {
    SimulatedBalancing cluster = SimulatedBalancing.withNodes(1, 1, DISK);
    cluster.create("orders", 40, 1, () -> GIB);
    cluster.join(1, "rack0", 3 * DISK, 0);
    cluster.settle();
    assertThat(cluster.node(0).bytes()).isBetween(9 * GIB, 11 * GIB);
  }

  @Test
  void aNodeReceivesNoMoreReplicasThanItsHeapHolds() {
    SimulatedBalancing cluster = SimulatedBalancing.withNodes(1, 1, DISK);
    cluster.create("orders", 1_000, 1, () -> 0);
    long heap = 25 * MIB;
    cluster.join(1, "rack0", DISK, heap);
    cluster.settle();
    assertThat((long) cluster.node(1).replicas())
        .isEqualTo(ReplicaCapacity.capacityOf(heap))
        .isLessThan(400);
  }

  @Test
  void replicasLeaveAFillingDiskAndDoNotReturn() {
    SimulatedBalancing cluster = withOrders(4, 1);
    cluster.fill(0, 67 * GIB);
    cluster.settle();
    assertThat(cluster.node(0).bytes()).isEqualTo(13 * GIB);

    cluster.submit(new MetadataCommand.StartRebalance(false));
    assertThat(cluster.settle().blockers())
        .singleElement()
        .asString()
        .contains("no more data to node 0", "75% full");
    assertThat(cluster.node(0).bytes()).isEqualTo(13 * GIB);
  }

  @Test
  void aLittleDataMovesEvenIfOtherProgramsFillAllDisks() {
    SimulatedBalancing cluster = SimulatedBalancing.withNodes(1, 1, DISK);
    cluster.create("orders", 10, 1, () -> 10 * MIB);
    cluster.join(1, "rack0", DISK, 0);
    cluster.fill(0, 90 * GIB);
    cluster.fill(1, 90 * GIB);
    assertThat(cluster.settle().blockers()).isEmpty();
    assertThat(cluster.node(1).replicas()).isEqualTo(5);
  }

  @Test
  void manualPlacementsAndLongLocksStayUntilTheirNodeLeaves() {
    SimulatedBalancing cluster = SimulatedBalancing.withNodes(1, 1, DISK);
    cluster.create(
        MetadataFixture.topic("explicit", Map.of(0, List.of(0), 1, List.of(0))), () -> GIB);
    cluster.create("jobs", 1, 1, () -> GIB);
    cluster.runLongLocks("jobs", 0);
    cluster.join(1, "rack0", DISK, 0);
    cluster.settle();
    assertThat(cluster.started).isEmpty();

    cluster.submit(new MetadataCommand.StartRebalance(true));
    cluster.settle();
    assertThat(cluster.started).map(move -> move.partition().topic()).containsExactly("explicit");

    cluster.mode(0, NodeMode.DECOMMISSIONING);
    cluster.settle();
    assertThat(cluster.node(1).replicas()).isEqualTo(3);
  }

  @Test
  void aDeadNodeKeepsItsReplicasUntilTheConfiguredTimeUnlessItIsInMaintenance() {
    SimulatedBalancing cluster = withOrders(5, 1);
    cluster.mode(1, NodeMode.MAINTENANCE);
    cluster.kill(0);
    cluster.kill(1);
    cluster.round();
    cluster.advance(3_600_000);
    assertThat(cluster.round().moves()).as("disabled by default").isEmpty();
    cluster.configure(BalancePolicy.NODE_DOWN, "3600001");
    assertThat(cluster.round().moves()).isEmpty();

    cluster.advance(1);
    cluster.settle();

    assertThat(cluster.image().hasReplicasOn(0)).isFalse();
    assertThat(cluster.started).allMatch(move -> move.from().contains(1) == move.to().contains(1));
  }

  @Test
  void theOnlyReplicaOnADeadNodeIsReportedAndKept() {
    SimulatedBalancing cluster = withOrders(4, 1);
    cluster.create(MetadataFixture.topic("single", Map.of(0, List.of(0))), () -> GIB);
    cluster.configure(BalancePolicy.NODE_DOWN, "0");
    cluster.kill(0);
    assertThat(cluster.settle().blockers())
        .singleElement()
        .asString()
        .contains("only copy", "single");
    assertThat(cluster.node(0).replicas()).isEqualTo(1);
  }

  @Test
  void aMoveToADeadNodeIsCancelledAndReplanned() {
    SimulatedBalancing cluster = SimulatedBalancing.withNodes(3, 1, DISK);
    cluster.create(MetadataFixture.topic("single", Map.of(0, List.of(0))), () -> GIB);
    cluster.mode(0, NodeMode.DECOMMISSIONING);
    int receiver = cluster.round().moves().getFirst().to().getFirst();
    cluster.kill(receiver);
    assertThat(cluster.round().blockers()).first().asString().contains("single-0", "down");

    cluster.advance(BalancePlanner.RESTART_MS_MAX);
    cluster.settle();

    assertThat(cluster.setOf("single", 0).replicas()).containsExactly(3 - receiver);
  }

  @Test
  void aRebalancePausesWhileANodeIsDownAndContinuesWhenItReturns() {
    SimulatedBalancing cluster = withOrders(3, 1);
    cluster.kill(0);
    cluster.join(3, "rack0", DISK, 0);
    assertThat(cluster.settle().blockers())
        .anyMatch(each -> each.contains("node 0, which is down"));
    assertThat(cluster.forecast().status().rebalancing()).as("during a restart").isTrue();

    cluster.advance(BalancePlanner.RESTART_MS_MAX);
    cluster.round();
    BalanceStatus paused = cluster.forecast().status();
    assertThat(paused.rebalancing()).isFalse();
    assertThat(paused.pausedFor()).containsExactly(0);
    assertThat(paused.blockers()).singleElement().asString().contains("paused for node 0", "down");

    cluster.revive(0);
    cluster.settle();
    assertThat(cluster.node(3).replicas()).isEqualTo(18);
    assertThat(cluster.image().balance().isRebalancing()).isFalse();
    assertThat(cluster.forecast().status().pausedFor()).isEmpty();
  }

  @Test
  void aPausedRebalanceMovesNothingUntilTheNextRequest() {
    SimulatedBalancing cluster = SimulatedBalancing.withNodes(3, 1, DISK);
    cluster.mode(2, NodeMode.MAINTENANCE);
    cluster.submit(new MetadataCommand.StartRebalance(false));
    cluster.round();
    // Every third partition has data, and the placement puts all of those on one node.
    AtomicInteger next = new AtomicInteger();
    cluster.create("skewed", 12, 1, () -> next.getAndIncrement() % 3 == 0 ? GIB : 0);
    assertThat(cluster.round().moves()).isEmpty();

    cluster.submit(new MetadataCommand.StartRebalance(false));
    assertThat(cluster.round().moves()).isNotEmpty();
    cluster.settle();
    assertThat(cluster.forecast().status().pausedFor()).containsExactly(2);

    cluster.submit(new MetadataCommand.EndRebalance(MetadataCommand.EndRebalance.ANY));
    cluster.mode(2, NodeMode.ACTIVE);
    assertThat(cluster.forecast().status().rebalancing()).as("after a cancellation").isFalse();
  }

  @Test
  void aPausedRebalanceFinishesWithoutANodeThatIsGivenUp() {
    SimulatedBalancing cluster = withOrders(3, 1);
    cluster.configure(BalancePolicy.NODE_DOWN, "600000");
    cluster.kill(0);
    cluster.join(3, "rack0", DISK, 0);
    cluster.round();
    cluster.advance(BalancePlanner.RESTART_MS_MAX);
    cluster.round();
    assertThat(cluster.forecast().status().pausedFor()).containsExactly(0);

    cluster.advance(600_000);
    cluster.settle();
    assertThat(cluster.image().balance().isRebalancing()).isFalse();
  }

  @Test
  void aRebalanceEndsAlthoughAMoveWaitsForADeadNodeThatIsLeaving() {
    SimulatedBalancing cluster = SimulatedBalancing.withNodes(2, 1, DISK);
    cluster.create("single", 2, 1, () -> GIB);
    cluster.mode(0, NodeMode.DECOMMISSIONING);
    cluster.round();
    cluster.kill(0);

    assertThat(cluster.settle().blockers()).singleElement().asString().contains("single-", "down");
    assertThat(cluster.image().balance().isRebalancing()).isFalse();
  }

  @Test
  void aCancelledDecommissioningReturnsItsShareToTheNode() {
    SimulatedBalancing cluster = withOrders(4, 1);
    cluster.mode(0, NodeMode.DECOMMISSIONING);
    while (cluster.node(0).replicas() > 9) {
      assertThat(cluster.round().moves()).isNotEmpty();
      cluster.replicate(1);
    }

    cluster.mode(0, NodeMode.ACTIVE);
    cluster.settle();

    assertThat(cluster.node(0).replicas()).isEqualTo(18);
  }

  @Test
  void movesToAFailingDiskAreRetriedWithABackoffUntilItsNodeRestarts() {
    SimulatedBalancing cluster = withOrders(3, 1);
    cluster.join(3, "rack0", DISK, 0);
    for (int minutes : List.of(1, 2, 4, 8, 16, 32, 60, 60)) {
      cluster.advance(1);
      assertThat(cluster.round().moves()).as("the next attempt").isNotEmpty();
      cluster.failNewReplicas(3);
      assertThat(cluster.round().moves()).isNotEmpty().allMatch(move -> move.to().isEmpty());

      cluster.advance(minutes * 60_000L - 1);
      int started = cluster.started.size();
      assertThat(cluster.settle().blockers()).anyMatch(each -> each.contains("offline on node 3"));
      assertThat(cluster.started).as("within %d minute(s)", minutes).hasSize(started);
    }

    cluster.kill(3);
    cluster.join(3, "rack0", DISK, 0);
    cluster.settle();
    assertThat(cluster.node(3).replicas()).isEqualTo(18);
  }

  @Test
  void anEvacuationAvoidsAFailingDisk() {
    SimulatedBalancing cluster = SimulatedBalancing.withNodes(3, 1, DISK);
    cluster.create(MetadataFixture.topic("single", Map.of(0, List.of(0))), () -> GIB);
    cluster.mode(0, NodeMode.DECOMMISSIONING);
    int receiver = cluster.round().moves().getFirst().to().getFirst();
    cluster.failNewReplicas(receiver);

    cluster.settle();

    assertThat(cluster.setOf("single", 0).replicas()).containsExactly(3 - receiver);
  }

  @Test
  void aManualPlacementSurvivesACancelledAndACompletedEvacuation() {
    SimulatedBalancing cluster = SimulatedBalancing.withNodes(2, 1, DISK);
    cluster.create(
        MetadataFixture.topic("explicit", Map.of(0, List.of(0), 1, List.of(0))), () -> 0);
    cluster.mode(0, NodeMode.DECOMMISSIONING);
    cluster.round();
    cluster.kill(1);
    cluster.round();
    cluster.advance(BalancePlanner.RESTART_MS_MAX);
    assertThat(cluster.round().moves()).hasSize(2).allMatch(move -> move.to().isEmpty());

    cluster.revive(1);
    cluster.mode(0, NodeMode.ACTIVE);
    cluster.settle();
    assertThat(cluster.node(0).replicas()).as("after the cancellation").isEqualTo(2);

    cluster.mode(0, NodeMode.DECOMMISSIONING);
    cluster.settle();
    cluster.mode(0, NodeMode.ACTIVE);
    cluster.settle();
    assertThat(cluster.node(1).replicas()).as("after the evacuation").isEqualTo(2);
  }

  @Test
  void theProgressIncludesNeitherTheMovesNorTheBytesOfManualReassignments() {
    SimulatedBalancing cluster = SimulatedBalancing.withNodes(3, 1, DISK);
    cluster.create(MetadataFixture.topic("small", Map.of(0, List.of(0))), () -> 100 * MIB);
    cluster.create(MetadataFixture.topic("large", Map.of(0, List.of(1))), () -> 10 * GIB);
    var manual =
        new MetadataCommand.Reassignment(new TopicPartition("large", 0), Optional.of(List.of(2)));
    cluster.submit(new MetadataCommand.AlterReassignments(List.of(manual), false));
    cluster.mode(0, NodeMode.DECOMMISSIONING);
    assertThat(cluster.forecast().status())
        .returns(1, BalanceStatus::movesLeft)
        .returns(100 * MIB, BalanceStatus::bytesLeft)
        .returns(2L, BalanceStatus::secondsLeft);
  }

  @Test
  void decommissioningReportsThatTheOtherDisksAreTooFull() {
    SimulatedBalancing cluster = withOrders(4, 1);
    cluster.fill(1, 60 * GIB);
    cluster.mode(0, NodeMode.DECOMMISSIONING);
    assertThat(cluster.forecast().lackOfCapacity().get(0)).contains("lack the disk space");
  }

  @Test
  void theReplicationFactorGrowsAcrossRacksAndShrinksToReplicasInSync() {
    SimulatedBalancing cluster = SimulatedBalancing.withNodes(6, 3, DISK);
    cluster.create("orders", 12, 1, () -> GIB);
    changeFactor(cluster, 3);
    cluster.replicate(1);
    for (int partition = 0; partition < 12; partition++) {
      assertThat(cluster.racks(cluster.setOf("orders", partition).isr())).isEqualTo(3);
    }

    cluster.kill(0);
    changeFactor(cluster, 2);
    for (int partition = 0; partition < 12; partition++) {
      assertThat(cluster.setOf("orders", partition).replicas()).hasSize(2).doesNotContain(0);
    }
    assertThat(cluster.image().balance().manual()).isEmpty();
  }

  @Test
  void anImpossibleOrUnsafeReplicationFactorIsRejected() {
    SimulatedBalancing cluster = withOrders(3, 1);
    cluster.configure("min.insync.replicas", "2");
    assertThatThrownBy(() -> changeFactor(cluster, 4)).hasMessageContaining("Only 3 node(s)");
    assertThatThrownBy(() -> changeFactor(cluster, 1))
        .hasMessageContaining("min.insync.replicas=2");
    assertThatThrownBy(() -> changeFactor(cluster, 0)).hasMessageContaining("at least 1");
    cluster.create("__consumer_offsets", 1, 3, () -> 0);
    assertThatThrownBy(
            () -> ReplicationFactorChange.plan(cluster.usage(), Map.of(), "__consumer_offsets", 2))
        .hasMessageContaining("offsets.topic.replication.factor");
  }

  @Test
  void aLowerReplicationFactorDoesNotKeepOnlyACorruptReplica() {
    SimulatedBalancing cluster = SimulatedBalancing.withNodes(2, 1, DISK);
    cluster.configure("min.insync.replicas", "1");
    cluster.create(MetadataFixture.topic("orders", Map.of(0, List.of(0, 1))), () -> GIB);
    assertThat(lowerToOneWithCorruptionOn(cluster, 0)).containsExactly(1);
    assertThat(lowerToOneWithCorruptionOn(cluster, 1)).containsExactly(0);

    cluster.kill(1);
    assertThatThrownBy(() -> lowerToOneWithCorruptionOn(cluster, 0))
        .hasMessageContaining("orders-0 would keep only corrupt replicas");
  }

  private static List<Integer> lowerToOneWithCorruptionOn(SimulatedBalancing cluster, int node) {
    ClusterUsage usage = cluster.usage();
    usage.addCorruptReplica(node, cluster.image().topic("orders").id(), 0);
    return ReplicationFactorChange.plan(usage, Map.of(), "orders", 1).getFirst().to();
  }

  private static void changeFactor(SimulatedBalancing cluster, int factor) {
    List<ReplicaMove> moves =
        ReplicationFactorChange.plan(cluster.usage(), Map.of(), "orders", factor);
    assertThat(cluster.submit(new MetadataCommand.MoveReplicas(moves)).results())
        .allMatch(each -> each.isDone());
  }

  @Test
  void aMoveWhoseRemainingBytesDoNotDecreaseIsReportedAsStalled() {
    BalanceObserver observer = new BalanceObserver();
    long stalled = BalanceObserver.STALLED_MS;
    assertThat(observer.stall(running(100), 0)).isEmpty();
    assertThat(observer.stall(running(90), stalled)).isEmpty();
    assertThat(observer.stall(running(95), 2 * stalled))
        .get()
        .asString()
        .contains(BalancePolicy.THROTTLE);
    assertThat(observer.stall(Map.of(), 3 * stalled)).isEmpty();
  }

  private static Map<Integer, RunningMove> running(long bytesLeft) {
    List<TopicPartition> partitions = List.of(new TopicPartition("orders", 0));
    return Map.of(7, new RunningMove(bytesLeft, 0, List.of(1), partitions, List.of()));
  }

  @Test
  void aStallNamesTheIncompleteOrCorruptPartitionsAndTheirNodes() {
    SimulatedBalancing cluster = SimulatedBalancing.withNodes(1, 1, DISK);
    cluster.create("orders", 3, 1, () -> MIB);
    cluster.join(1, "rack0", DISK, 0);
    cluster.mode(0, NodeMode.DECOMMISSIONING);
    assertThat(cluster.round().moves()).hasSize(3);
    Uuid topicId = cluster.image().topic("orders").id();
    ClusterUsage usage = cluster.usage();
    usage.addReplica(1, topicId, 0, MIB, false);
    assertThat(stall(usage))
        .contains(": orders-1, orders-2 from node 0 to node(s) [1].")
        .contains("bin/milena scrub", "DeleteRecords");

    usage.addCorruptReplica(0, topicId, 2);
    assertThat(stall(usage)).contains(": orders-2 from node 0 to node(s) [1] (corrupt on node 0).");
  }

  private static String stall(ClusterUsage usage) {
    BalanceObserver observer = new BalanceObserver();
    BalancePolicy policy = BalancePolicy.of(usage.image(), Map.of());
    var goals = BalancePlanner.Goals.of(usage.image(), policy, observer.outages(usage.image(), 0));
    Map<Integer, RunningMove> running = BalancePlanner.next(usage, policy, goals).runningBySet();
    assertThat(observer.stall(running, 0)).isEmpty();
    return observer.stall(running, BalanceObserver.STALLED_MS).orElseThrow();
  }
}

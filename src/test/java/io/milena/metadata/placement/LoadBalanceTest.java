package io.milena.metadata.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.MetadataFixture;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class LoadBalanceTest {

  private static final long MUCH = 10 * LoadBalance.FLOOR;

  private final MetadataFixture group = MetadataFixture.withNodes(3);
  private final Map<Integer, Long> loads = new HashMap<>();
  private LoadBalance planner = new LoadBalance(true, _ -> false);

  /** Node 0 leads a and b, node 1 leads c; node 2 leads nothing. */
  LoadBalanceTest() {
    group.create(MetadataFixture.topic("a", Map.of(0, List.of(0, 1, 2))));
    group.create(MetadataFixture.topic("b", Map.of(0, List.of(0, 2, 1))));
    group.create(MetadataFixture.topic("c", Map.of(0, List.of(1, 0, 2))));
  }

  private void load(String topic, long load) {
    loads.put(group.setOf(topic, 0).id(), load);
  }

  private Optional<LoadBalance.Move> check(int checks) {
    Optional<LoadBalance.Move> move = Optional.empty();
    for (int i = 0; i < checks && move.isEmpty(); i++) {
      move = planner.check(group.image(), loads);
    }
    return move;
  }

  /** Moves the set to its target node, as sharding would. */
  private void follow(String topic) {
    ReplicaSetImage set = group.setOf(topic, 0);
    assertThat(set.wantedLeader()).isNotEqualTo(set.leader());
    group.submit(
        new MetadataCommand.ResignLeadership(
            set.id(),
            set.leader(),
            group.image().nodes().get(set.leader()).nodeEpoch(),
            set.leaderEpoch()));
    assertThat(group.setOf(topic, 0).leader()).isEqualTo(set.wantedLeader());
  }

  private LoadBalance.Move placeB() {
    load("a", MUCH);
    load("b", MUCH / 2);
    assertThat(check(LoadBalance.COOLDOWN_CHECKS)).isEmpty();
    LoadBalance.Move move = check(LoadBalance.SUSTAINED_CHECKS).orElseThrow();
    assertThat(group.submit(move.command()).error()).isEqualTo(Errors.NONE);
    follow("b");
    return move;
  }

  @Test
  void busiestNodeHandsSetToLessLoadedReplica() {
    LoadBalance.Move move = placeB();
    assertThat(move.setId()).isEqualTo(group.setOf("b", 0).id());
    // Node 1 is also idle and has a smaller ID, but node 2 comes first in the assignment.
    assertThat(move.nodeId()).isEqualTo(2);
    assertThat(move.reason())
        .isEqualTo(
            "node 0 has a load of 0.30 cores and the mean is 0.10: moving replica set 1 (load 0.10)"
                + " to node 2 (load 0.00)");
    assertThat(check(200)).isEmpty();
  }

  @Test
  void pinnedSetStaysAndAnotherOneMoves() {
    planner = new LoadBalance(true, set -> set == group.setOf("b", 0).id());
    load("a", MUCH);
    load("b", MUCH / 2);
    assertThat(check(200).orElseThrow().setId()).isEqualTo(group.setOf("a", 0).id());
  }

  @Test
  void oneSetWithAllTheLoadStays() {
    load("a", MUCH);
    assertThat(check(200)).isEmpty();
  }

  @Test
  void aShortBurstMovesNothing() {
    assertThat(check(100)).isEmpty();
    load("a", MUCH);
    load("b", MUCH);
    assertThat(check(LoadBalance.SUSTAINED_CHECKS - 1)).isEmpty();
    load("b", 0);
    assertThat(check(1)).isEmpty();
    load("b", MUCH);
    assertThat(check(LoadBalance.SUSTAINED_CHECKS - 1)).isEmpty();
    assertThat(check(1)).isPresent();
  }

  @Test
  void onlyAReplicaInSyncTakesOver() {
    group.fence(2);
    load("a", MUCH);
    load("b", MUCH / 2);
    assertThat(check(100)).get().extracting(LoadBalance.Move::nodeId).isEqualTo(1);
    // The node has restarted but is not in sync.
    group.start(2, Optional.empty());
    assertThat(check(LoadBalance.SUSTAINED_CHECKS).orElseThrow().nodeId()).isEqualTo(1);
  }

  @Test
  void setReturnsToPreferredLeaderWhenLoadEnds() {
    placeB();
    load("a", 0);
    load("b", 0);
    assertThat(check(LoadBalance.COOLDOWN_CHECKS)).isEmpty();
    LoadBalance.Move back = check(LoadBalance.SUSTAINED_CHECKS).orElseThrow();
    assertThat(back.nodeId()).isEqualTo(ReplicaSetImage.NO_LEADER);
    assertThat(back.reason())
        .startsWith("moving replica set 1 back to its preferred leader, node 0");
    group.submit(back.command());
    follow("b");
    assertThat(check(200)).isEmpty();
  }

  @Test
  void setReturnsWhenPreferredReplicaWouldHaveLessLoad() {
    placeB();
    load("a", 0);
    load("c", 0);
    assertThat(
            check(LoadBalance.COOLDOWN_CHECKS + LoadBalance.SUSTAINED_CHECKS)
                .orElseThrow()
                .nodeId())
        .isEqualTo(ReplicaSetImage.NO_LEADER);
  }

  @Test
  void disablingBalancingRevertsPlacements() {
    placeB();
    planner = new LoadBalance(false, _ -> false);
    LoadBalance.Move back = check(1).orElseThrow();
    group.submit(back.command());
    assertThat(group.setOf("b", 0).isPlaced()).isFalse();
    assertThat(check(100)).isEmpty();
  }

  @Test
  void rejectsStalePlacement() {
    ReplicaSetImage set = group.setOf("a", 0);
    assertThat(place(set, 1, set.leaderEpoch(), set.partitionEpoch() + 1))
        .isEqualTo(Errors.INVALID_UPDATE_VERSION);
    assertThat(place(set, 1, set.leaderEpoch() + 1, set.partitionEpoch()))
        .isEqualTo(Errors.UNKNOWN_LEADER_EPOCH);
    assertThat(place(set, 7, set.leaderEpoch(), set.partitionEpoch()))
        .isEqualTo(Errors.INELIGIBLE_REPLICA);
    group.fence(1);
    ReplicaSetImage without = group.setOf("a", 0);
    assertThat(place(without, 1, without.leaderEpoch(), without.partitionEpoch()))
        .isEqualTo(Errors.INELIGIBLE_REPLICA);
    assertThat(group.lastRecords()).isEmpty();
  }

  private Errors place(ReplicaSetImage set, int node, int leaderEpoch, int partitionEpoch) {
    return group
        .submit(new MetadataCommand.PlaceLeader(set.id(), node, leaderEpoch, partitionEpoch))
        .error();
  }

  @Test
  void preferredElectionClearsPlacement() {
    placeB();
    group.submit(
        new MetadataCommand.ElectLeaders(false, Optional.of(List.of(new TopicPartition("b", 0)))));
    ReplicaSetImage set = group.setOf("b", 0);
    assertThat(set.leader()).isZero();
    assertThat(set.isPlaced()).isFalse();
    assertThat(LeaderPlacement.choose(group.image(), set.id())).hasValue(0);
  }

  @Test
  void failoverFollowsAssignmentOrderAndReturnsToPlacedLeader() {
    placeB();
    group.fence(2);
    assertThat(group.setOf("b", 0).leader()).isZero();
    group.start(2, Optional.empty());
    group.catchUp(group.setOf("b", 0), 2);
    ReplicaSetImage set = group.setOf("b", 0);
    assertThat(LeaderPlacement.choose(group.image(), set.id())).hasValue(2);
    LeaderBalance balance = new LeaderBalance(LeaderBalance.Settings.AT_ONCE, _ -> false);
    assertThat(
            LeaderPlacement.misplaced(
                group.image(),
                Map.of(0, java.util.Set.of(set.id()), 2, java.util.Set.of()),
                java.util.Set.of(),
                10,
                balance.check(group.image(), 1)))
        .containsExactly(set.id());
  }

  /**
   * Partitions can rejoin a set only if both have the same leader, which is the preferred replica.
   */
  @Test
  void partitionsComeBackToASetThatIsPlaced() {
    placeB();
    group.submit(
        new MetadataCommand.CreatePartitions(
            List.of(new MetadataCommand.MorePartitions("b", 2, List.of(List.of(2, 0, 1)))), false));
    group.submit(
        new MetadataCommand.AlterReassignments(
            List.of(
                new MetadataCommand.Reassignment(
                    new TopicPartition("b", 1), Optional.of(List.of(0, 2, 1)))),
            true));
    assertThat(group.setOf("b", 0).placedLeader()).isEqualTo(2);
    group.submit(new MetadataCommand.ElectLeaders(false, Optional.empty()));
    assertThat(group.image().replicaSets().values()).noneMatch(ReplicaSetImage::detached);
    assertThat(group.setOf("b", 1)).isEqualTo(group.setOf("b", 0));
  }
}

package io.milena.metadata;

import static io.milena.metadata.MetadataFixture.topic;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.Reassignment;
import io.milena.metadata.command.MetadataCommand.ReplicaMove;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.NodeMode;
import io.milena.metadata.membership.MembershipPlan;
import io.milena.metadata.placement.LeaderPlacement;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.MembershipChange;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class BalanceRulesTest {

  private static final TopicPartition FIRST = new TopicPartition("orders", 0);

  private final MetadataFixture group = MetadataFixture.withNodes(4);

  private MetadataReply.Done mode(int node, NodeMode mode) {
    return group.submit(new MetadataCommand.ChangeNodeMode(node, mode));
  }

  private Errors move(List<Integer> from, List<Integer> to) {
    return group
        .submit(new MetadataCommand.MoveReplicas(List.of(new ReplicaMove(FIRST, from, to))))
        .results()
        .getFirst()
        .error();
  }

  private void reassign(Optional<List<Integer>> target) {
    group.submit(
        new MetadataCommand.AlterReassignments(List.of(new Reassignment(FIRST, target)), true));
  }

  private Set<Integer> manual() {
    return group.image().balance().manualPartitions(group.image().topic("orders").id());
  }

  @Test
  void aNodeInMaintenanceLeadsOnlyWhatNoOtherNodeCanLead() {
    group.create(topic("orders", Map.of(0, List.of(0, 1))));
    mode(0, NodeMode.MAINTENANCE);
    assertThat(group.setOf("orders", 0).leader()).isEqualTo(1);
    assertThat(LeaderPlacement.choose(group.image(), group.setOf("orders", 0).id())).hasValue(1);
    assertThat(
            group
                .submit(new MetadataCommand.ElectLeaders(false, Optional.of(List.of(FIRST))))
                .results()
                .getFirst()
                .error())
        .isEqualTo(Errors.PREFERRED_LEADER_NOT_AVAILABLE);

    group.fence(1);
    assertThat(group.setOf("orders", 0).leader()).isEqualTo(0);
    group.unfence(1);
    group.catchUp(group.setOf("orders", 0), 1);
    assertThat(group.setOf("orders", 0).leader()).isEqualTo(1);

    group.start(0, Optional.empty());
    assertThat(group.image().balance().mode(0))
        .as("after a restart")
        .isEqualTo(NodeMode.MAINTENANCE);
  }

  @Test
  void anImpossibleDecommissioningIsRejectedWithItsTopics() {
    group.create(topic("orders", 4, 3));
    assertThat(mode(0, NodeMode.DECOMMISSIONING).error()).isEqualTo(Errors.NONE);
    assertThat(mode(1, NodeMode.DECOMMISSIONING).message()).contains("too few nodes", "orders");
    assertThat(mode(9, NodeMode.DECOMMISSIONING).error())
        .isEqualTo(Errors.BROKER_ID_NOT_REGISTERED);
    assertThat(mode(0, NodeMode.MAINTENANCE).message()).contains("cancel that first");
  }

  @Test
  void aNodeThatMayHaveTheOnlyCopyIsNeitherDecommissionedNorUnregistered() {
    group.create(topic("single", Map.of(0, List.of(2))));
    group.fence(2);
    assertThat(mode(2, NodeMode.DECOMMISSIONING).message()).contains("only copy", "single");
    assertThat(group.submit(new MetadataCommand.UnregisterNode(2, false)).message())
        .contains("only copy", "--force");
    assertThat(group.submit(new MetadataCommand.UnregisterNode(2, true)).error())
        .isEqualTo(Errors.NONE);
  }

  @Test
  void aDecommissioningNodeReceivesNoNewPartitions() {
    mode(0, NodeMode.DECOMMISSIONING);
    group.create(topic("orders", 8, 3));
    assertThat(group.image().hasReplicasOn(0)).isFalse();
    assertThat(group.create(topic("explicit", Map.of(0, List.of(0)))).message())
        .contains("decommissioned");
  }

  @Test
  void theDirectoryOfADecommissionedNodeCannotRegisterAgain() {
    mode(3, NodeMode.DECOMMISSIONING);
    group.fence(3);
    group.submit(new MetadataCommand.UnregisterNode(3, false));
    assertThat(group.image().balance().modes()).isEmpty();
    assertThat(
            group
                .submit(MetadataFixture.registration(3, new Uuid(8, 8), Optional.empty()))
                .message())
        .contains("has been decommissioned");
  }

  @Test
  void aReusedNodeIdCanLeadNewPartitions() {
    group.create(topic("old", Map.of(0, List.of(3))));
    group.submit(
        new MetadataCommand.DeleteTopics(
            List.of(new MetadataCommand.TopicReference(Optional.of("old"), Optional.empty()))));
    group.fence(3);
    group.submit(new MetadataCommand.UnregisterNode(3, false));
    group.start(3, Optional.empty());
    group.create(topic("orders", Map.of(0, List.of(3))));
    assertThat(group.setOf("orders", 0).leader()).isEqualTo(3);
  }

  @Test
  void aPlannedMoveNeverReplacesAManualOrStaleOne() {
    group.create(topic("orders", 1, 1));
    assertThat(move(List.of(1), List.of(2))).isEqualTo(Errors.REASSIGNMENT_IN_PROGRESS);
    reassign(Optional.of(List.of(1)));
    assertThat(move(List.of(1, 0), List.of())).isEqualTo(Errors.REASSIGNMENT_IN_PROGRESS);
    group.submit(new MetadataCommand.StartRebalance(true));
    assertThat(manual()).containsExactly(0);
    assertThat(group.setOf("orders", 0).addingReplicas()).containsExactly(1);
  }

  @Test
  void anUncleanElectionWaitsForTheSourceOfAPlannedMoveUntilItIsUnregistered() {
    group.create(
        new MetadataCommand.NewTopic(
            "orders", 1, 1, Map.of(), Map.of("unclean.leader.election.enable", "true"), false));
    assertThat(move(List.of(0), List.of(2))).isEqualTo(Errors.NONE);
    group.fence(0);
    assertThat(group.setOf("orders", 0).isr()).isEmpty();
    group.unfence(0);
    assertThat(group.setOf("orders", 0).leader()).isEqualTo(0);

    group.fence(0);
    group.submit(new MetadataCommand.UnregisterNode(0, true));
    assertThat(group.setOf("orders", 0).leader()).isEqualTo(2);
  }

  @Test
  void cancellingAPlannedMoveKeepsThePartitionInPlace() {
    group.create(topic("orders", 1, 1));
    assertThat(move(List.of(0), List.of(2))).isEqualTo(Errors.NONE);
    assertThat(manual()).isEmpty();
    reassign(Optional.empty());
    assertThat(manual()).containsExactly(0);
  }

  @Test
  void partitionsThatAreAddedDuringAMoveKeepTheReplicationFactor() {
    group.create(topic("orders", 1, 1));
    move(List.of(0), List.of(2));
    group.submit(
        new MetadataCommand.CreatePartitions(
            List.of(new MetadataCommand.MorePartitions("orders", 2, List.of())), false));
    assertThat(group.setOf("orders", 1).replicas()).hasSize(1);
  }

  @Test
  void aRebalanceDoesNotEndIfAnotherNodeHasJoinedSinceItWasPlanned() {
    group.create(topic("orders", 8, 3));
    group.start(0, Optional.empty());
    assertThat(group.image().balance().isRebalancing()).as("after a restart").isFalse();
    group.start(4, Optional.empty());
    group.start(5, Optional.empty());
    group.submit(new MetadataCommand.PauseRebalance(1, List.of(0)));
    assertThat(group.image().balance().awaitedNodes()).isEmpty();
    group.submit(new MetadataCommand.EndRebalance(1));
    assertThat(group.image().balance().isRebalancing()).isTrue();
    group.submit(new MetadataCommand.EndRebalance(2));
    assertThat(group.image().balance().isRebalancing()).isFalse();
  }

  /** Applies the planned membership changes, and returns the voters after each. */
  private List<Set<Integer>> voterChanges(Set<Integer> voters, int target) {
    Set<Integer> learners = new HashSet<>(group.image().nodes().keySet());
    learners.removeAll(voters);
    Membership now = new Membership(voters, learners);
    List<Set<Integer>> steps = new ArrayList<>();
    for (int step = 0; step < 5; step++) {
      Optional<MembershipChange> change =
          MembershipPlan.next(group.image(), now, 0, now.members(), target);
      if (change.isPresent()) {
        now = now.with(change.get());
        steps.add(now.voters());
      }
    }
    return steps;
  }

  @Test
  void aSuccessorVotesBeforeADecommissioningNodeLosesItsVote() {
    group.create(topic("orders", 4, 1));
    mode(0, NodeMode.DECOMMISSIONING);
    assertThat(voterChanges(Set.of(0, 1, 2), 3))
        .containsExactly(Set.of(0, 1, 2, 3), Set.of(1, 2, 3));
    assertThat(voterChanges(Set.of(0), 1)).containsExactly(Set.of(0, 1), Set.of(1));
  }

  @Test
  void withoutASuccessorTheNodeVotesUntilItIsEmptyAndNotNeededForAMajority() {
    group.create(topic("orders", 1, 1));
    group.fence(3);
    mode(0, NodeMode.DECOMMISSIONING);
    assertThat(voterChanges(Set.of(0, 1, 2), 3)).isEmpty();
    move(List.of(0), List.of(1));
    group.catchUp(group.setOf("orders", 0), 1);
    assertThat(voterChanges(Set.of(0, 1, 2), 3)).containsExactly(Set.of(1, 2));
    group.fence(2);
    assertThat(voterChanges(Set.of(0, 1, 2), 3)).isEmpty();
  }
}

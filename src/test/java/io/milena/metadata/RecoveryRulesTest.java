package io.milena.metadata;

import static io.milena.metadata.image.Completeness.CONFIRMED;
import static io.milena.metadata.image.Completeness.LOSS_ACCEPTED;
import static io.milena.metadata.image.Completeness.UNCONFIRMED;
import static io.milena.metadata.image.ReplicaSetImage.NO_LEADER;
import static io.milena.metadata.image.ReplicaState.BEHIND;
import static io.milena.metadata.image.ReplicaState.CHOSEN;
import static io.milena.metadata.image.ReplicaState.RESET;
import static io.milena.metadata.image.ReplicaState.RESTARTED;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.ElectComparedLeaders;
import io.milena.metadata.command.MetadataCommand.ElectComparedLeaders.Winner;
import io.milena.metadata.command.TopicPartitions;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class RecoveryRulesTest {

  private final MetadataFixture group =
      MetadataFixture.withNodes(3, Map.of("min.insync.replicas", "2")).withPassiveNodes();
  private final List<Integer> replicas = List.of(0, 1, 2);
  private final Uuid topicId;

  RecoveryRulesTest() {
    group.create(MetadataFixture.topic("t", Map.of(0, replicas, 1, replicas)));
    topicId = group.image().topic("t").id();
  }

  private ReplicaSetImage set(int partition) {
    return group.setOf("t", partition);
  }

  private long epochOf(int node) {
    return group.image().nodes().get(node).nodeEpoch();
  }

  private List<TopicPartitions> partition(int index) {
    return List.of(new TopicPartitions(topicId, List.of(index)));
  }

  private void restartAll() {
    replicas.forEach(group::fence);
    replicas.forEach(node -> group.start(node, Optional.empty()));
  }

  private Errors elect(ReplicaSetImage set, Winner... winners) {
    return group
        .submit(new ElectComparedLeaders(set.id(), set.partitionEpoch(), List.of(winners)))
        .error();
  }

  private void reassign(Integer... target) {
    var reassignment =
        new MetadataCommand.Reassignment(new TopicPartition("t", 0), Optional.of(List.of(target)));
    group.submit(new MetadataCommand.AlterReassignments(List.of(reassignment), true));
  }

  private void verify(int node) {
    group.submit(new MetadataCommand.ReportVerified(node, epochOf(node), set(0).id()));
  }

  @Test
  void restartedReplicaLeadsOnlyAfterAComparison() {
    restartAll();
    assertThat(set(0).leader()).isEqualTo(NO_LEADER);
    assertThat(set(0).lastKnownElr()).containsExactly(1, 2);
    assertThat(
            group
                .submit(
                    new MetadataCommand.ClaimLeadership(
                        set(0).id(), 1, epochOf(1), set(0).leaderEpoch()))
                .error())
        .isEqualTo(Errors.INELIGIBLE_REPLICA);

    assertThat(elect(set(0), new Winner(2, CONFIRMED, List.of()))).isEqualTo(Errors.NONE);
    assertThat(set(0).isr()).containsExactly(2);
    assertThat(set(0).lastKnownElr()).as("nothing is committed without it yet").containsExactly(1);
    assertThat(set(0).lossAcceptedEpoch()).isEqualTo(ReplicaSetImage.NO_EPOCH);
  }

  @Test
  void nodesThatCrashedTogetherAreAllWitnesses() {
    group.alter(
        MetadataFixture.topicResource("t"), MetadataFixture.set("min.insync.replicas", "1"));
    group.start(0, Optional.empty());
    group.fence(2);
    group.start(1, Optional.empty());

    assertThat(set(0).lastKnownElr()).containsExactly(0, 1);
    assertThat(set(0).elr()).containsExactly(2);
  }

  @Test
  void leaderCommitsNothingUntilItHasProposedAnIsrWithoutARestartedNode() {
    group.start(2, Optional.empty());
    ReplicaSetImage set = set(0);
    assertThat(set.isr()).containsExactly(0, 1);
    assertThat(set.isrSizeToCommit(2)).isEqualTo(3);

    var isr = set.isr().stream().map(id -> new MetadataCommand.InSyncReplica(id, epochOf(id)));
    group.submit(
        new MetadataCommand.ChangeInSyncReplicas(
            set.id(), 0, epochOf(0), set.leaderEpoch(), set.partitionEpoch(), isr.toList()));

    assertThat(set(0).eligibleReplicas()).isEmpty();
    assertThat(set(0).isrSizeToCommit(2)).isEqualTo(2);
  }

  @Test
  void fencedReplicaThatHasNotRestartedLeadsAtOnce() {
    replicas.forEach(group::fence);
    group.unfence(1);
    assertThat(set(0).leader()).isEqualTo(1);
  }

  @Test
  void comparisonIsRejectedIfANodeHasRestartedSince() {
    restartAll();
    ReplicaSetImage compared = set(0);
    group.start(2, Optional.empty());
    assertThat(elect(compared, new Winner(2, CONFIRMED, List.of())))
        .isEqualTo(Errors.INVALID_UPDATE_VERSION);
  }

  @Test
  void partitionsWithDifferentWinnersGetDifferentSets() {
    restartAll();
    elect(
        set(0), new Winner(2, CONFIRMED, partition(0)), new Winner(1, LOSS_ACCEPTED, partition(1)));
    assertThat(set(0).leader()).isEqualTo(2);
    assertThat(set(0).lossAcceptedEpoch()).isEqualTo(ReplicaSetImage.NO_EPOCH);
    assertThat(set(1).leader()).isEqualTo(1);
    assertThat(set(1).lossAcceptedEpoch()).isEqualTo(set(1).leaderEpoch());
  }

  @Test
  void onlyMachineCrashWithoutFsyncMarksAnEligibleReplicaAsReset() {
    replicas.forEach(group::fence);
    group.start(1, Optional.empty());
    group.registerAfterCrash(2);
    assertThat(set(0).lastKnownElr()).containsExactly(1, 2);
    assertThat(replicas).map(set(0)::state).containsExactly(BEHIND, RESTARTED, RESET);
  }

  @Test
  void offlineWinnerDoesNotBecomeAWitnessByRestarting() {
    restartAll();
    group.submit(new MetadataCommand.ReportOffline(2, epochOf(2), partition(0), true));
    elect(set(0), new Winner(2, CONFIRMED, List.of()));
    assertThat(replicas).map(set(0)::state).containsExactly(BEHIND, RESTARTED, CHOSEN);

    replicas.forEach(node -> group.start(node, Optional.empty()));

    assertThat(replicas).map(set(0)::state).containsExactly(BEHIND, RESTARTED, RESET);
  }

  @Test
  void disputeOfTheCurrentLeaderEndsItsEpoch() {
    ReplicaSetImage led = set(0);
    assertThat(
            group
                .submit(
                    new MetadataCommand.DisputeLeader(
                        2, epochOf(2), led.id(), led.leaderEpoch() - 1, 0))
                .error())
        .isEqualTo(Errors.FENCED_LEADER_EPOCH);
    group.submit(new MetadataCommand.DisputeLeader(2, epochOf(2), led.id(), led.leaderEpoch(), 0));
    assertThat(set(0).leader()).isEqualTo(NO_LEADER);
    assertThat(replicas).map(set(0)::state).containsOnly(RESET);
  }

  @Test
  void followerOutsideTheIsrDoesNotOutrankTwoReplicasThatKeptRunning() {
    group.start(2, Optional.empty());
    ReplicaSetImage led = set(0);
    assertThat(dispute(2, 0)).isEqualTo(Errors.INELIGIBLE_REPLICA);
    assertThat(set(0)).isEqualTo(led);

    group.fence(1);
    assertThat(dispute(2, 0)).isEqualTo(Errors.NONE);
    assertThat(set(0).leader()).isEqualTo(NO_LEADER);
  }

  @Test
  void followerMayDisputeAnUnconfirmedElectionAfterItsLastRecord() {
    restartAll();
    elect(set(0), new Winner(2, UNCONFIRMED, List.of()));
    group.catchUp(set(0), 0);
    assertThat(dispute(1, set(0).leaderEpoch())).isEqualTo(Errors.INELIGIBLE_REPLICA);
    assertThat(dispute(1, 0)).isEqualTo(Errors.NONE);
    assertThat(set(0).leader()).isEqualTo(NO_LEADER);
  }

  private Errors dispute(int node, int lastEpoch) {
    return group
        .submit(
            new MetadataCommand.DisputeLeader(
                node, epochOf(node), set(0).id(), set(0).leaderEpoch(), lastEpoch))
        .error();
  }

  @Test
  void partitionThatAFollowerCannotCopyLeavesItsSet() {
    group.fence(2);
    group.unfence(2);
    group.submit(new MetadataCommand.DetachPartitions(0, epochOf(0), partition(1)));
    group.catchUp(set(0), 2);
    assertThat(set(0).isr()).containsExactlyInAnyOrder(0, 1, 2);
    assertThat(set(1).isr()).containsExactlyInAnyOrder(0, 1);
  }

  @Test
  void repeatedCancellationRestoresTheOriginalReplicas() {
    group.start(3, Optional.empty());
    reassign(0, 1, 3);
    group.catchUp(set(0), 3);
    var cancel = new MetadataCommand.Reassignment(new TopicPartition("t", 0), Optional.empty());
    group.submit(new MetadataCommand.AlterReassignments(List.of(cancel), true));
    group.submit(new MetadataCommand.AlterReassignments(List.of(cancel), true));
    assertThat(set(0).removingReplicas()).containsExactly(3);

    replicas.forEach(this::verify);
    assertThat(set(0).replicas()).isEqualTo(replicas);
  }

  @Test
  void lossThatOnePartitionHasAcceptedDoesNotApplyToItsSetAfterAMerge() {
    restartAll();
    elect(
        set(0), new Winner(0, LOSS_ACCEPTED, partition(0)), new Winner(0, CONFIRMED, partition(1)));
    assertThat(set(0).lossAcceptedEpoch()).isEqualTo(set(0).leaderEpoch());

    group.catchUp(set(1), 1, 2);
    group.catchUp(set(0), 1, 2);

    assertThat(set(0)).isEqualTo(set(1));
    assertThat(set(1).lossAcceptedEpoch()).isEqualTo(ReplicaSetImage.NO_EPOCH);
  }

  @Test
  void copyIsRemovedOnlyWhenTheOthersAreInSyncAndVerified() {
    group.fence(1);
    reassign(0, 1);
    verify(0);
    group.start(1, Optional.empty());
    verify(1);
    assertThat(set(0).replicas()).as("node 1 is not in sync").contains(2);

    group.start(1, Optional.empty());
    group.catchUp(set(0), 1);
    assertThat(set(0).replicas()).as("node 1 has restarted since it verified its log").contains(2);

    verify(1);
    assertThat(set(0).replicas()).containsExactly(0, 1);
  }
}

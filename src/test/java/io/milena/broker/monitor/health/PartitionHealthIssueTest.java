package io.milena.broker.monitor.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import org.junit.jupiter.api.Test;

class PartitionHealthIssueTest {

  private static final Map<Integer, NodeState> NODES =
      Map.of(1, NodeState.LIVE, 2, NodeState.LIVE, 3, NodeState.FENCED);
  private static final ToIntFunction<PartitionState> MIN_IN_SYNC =
      each -> each.topic().equals("t") ? 2 : 1;

  @Test
  void healthyPartitionsHaveNoIssues() {
    assertThat(find(partition(0, 1, List.of(1, 2), List.of(2, 1)))).isEmpty();
  }

  @Test
  void groupsPartitionsMissingSameReplicaIntoOneIssue() {
    List<PartitionHealthIssue> issues =
        find(
            partition(0, 1, List.of(1, 2, 3), List.of(1, 2)),
            partition(1, 2, List.of(2, 3, 1), List.of(2, 1)),
            partition(2, 2, List.of(2, 3, 1), List.of(1, 2)),
            partition(4, 2, List.of(2, 3, 1), List.of(1, 2)));
    assertThat(issues)
        .singleElement()
        .satisfies(issue -> {
          assertThat(issue.kind()).isEqualTo(PartitionHealthIssue.Kind.UNDER_REPLICATED);
          assertThat(issue.ranges()).isEqualTo("0-2,4");
          assertThat(issue.reason())
              .isEqualTo(
                  "available with 2 of 3 replicas in sync; node 3 is fenced: stopped, unreachable"
                      + " or starting");
        });
  }

  @Test
  void replicasThatAReassignmentAddsAreNotMissing() {
    List<Integer> replicas = List.of(1, 2, 3);
    assertThat(find(partition(0, 1, replicas, List.of(1)).withAdding(List.of(2, 3)))).isEmpty();
    assertThat(find(partition(0, 1, replicas, List.of(1, 2)).withAdding(List.of(2)))).isEmpty();
    assertThat(reason(partition(0, 1, List.of(1, 2, 3, 9), List.of(1, 2)).withAdding(List.of(9))))
        .contains("2 of 3 replicas in sync", "node 3")
        .doesNotContain("node 9");
  }

  @Test
  void reportsThatAcksAllIsRejectedBelowMinIsr() {
    List<PartitionHealthIssue> issues = find(partition(0, 1, List.of(1, 2, 9), List.of(1)));
    assertThat(issues)
        .singleElement()
        .satisfies(issue -> {
          assertThat(issue.kind()).isEqualTo(PartitionHealthIssue.Kind.BELOW_MIN_IN_SYNC);
          assertThat(issue.reason())
              .contains(
                  "acks=all requests are rejected",
                  "only node 1 is in sync, and min.insync.replicas is 2",
                  "node 2 is live and catching up",
                  "node 9 is not registered");
        });
  }

  @Test
  void statesWhatIsKnownAboutEachReplicaOfALeaderlessPartition() {
    assertThat(
            reason(
                new PartitionState(
                    "t", 0, -1, List.of(3, 2, 1), List.of(), List.of(3), List.of(2), List.of())))
        .contains(
            "node 1 (live) may lack committed records;",
            "node 2 (live) had all committed records before a restart or a failure;",
            "node 3 (fenced) had all committed records. Start node 3.",
            "'bin/milena cluster elect --unclean'");
  }

  @Test
  void doesNotAdviseAnUncleanElectionWithoutALiveReplica() {
    assertThat(reason(partition(0, -1, List.of(3, 9), List.of(3)))).endsWith("Start nodes 3, 9");
  }

  @Test
  void doesNotAdviseStartingLiveNodes() {
    assertThat(reason(partition(0, -1, List.of(1, 2), List.of())))
        .contains("nodes 1, 2 (live) may lack committed records", "failed disks", "--unclean")
        .doesNotContain("Start");
  }

  @Test
  void doesNotAdviseAnUncleanElectionForTheOnlyReplica() {
    assertThat(reason(partition(0, -1, List.of(2), List.of())))
        .contains("the only replica is on node 2", "mount the disk")
        .doesNotContain("unclean");
  }

  @Test
  void theDiskThatIsFullIsNamed() {
    PartitionState alone = partition(0, 1, List.of(1), List.of(1));
    PartitionState led = partition(1, 2, List.of(1, 2, 3), List.of(2, 3));
    List<ReplicaStallReason> full = List.of(new ReplicaStallReason(1, "t", 0, true, List.of()));
    assertThat(PartitionHealthIssue.find(List.of(alone, led), NODES, MIN_IN_SYNC, full))
        .extracting(PartitionHealthIssue::kind, PartitionHealthIssue::reason)
        .satisfiesExactly(
            first ->
                assertThat(first.toList().toString())
                    .contains("disk full", "the disk of the leader, node 1, is full"),
            second ->
                assertThat(second.toList().toString())
                    .contains("available with 2 of 3", "node 1 has a full disk"));
  }

  @Test
  void theInSyncReplicaThatHoldsTheHighWatermarkBackIsNamed() {
    PartitionState whole = partition(0, 1, List.of(1, 2, 3), List.of(1, 2, 3));
    ReplicaStallReason waits = new ReplicaStallReason(1, "t", 0, false, List.of(2));
    assertThat(PartitionHealthIssue.find(List.of(whole), NODES, MIN_IN_SYNC, List.of(waits)))
        .singleElement()
        .satisfies(issue -> {
          assertThat(issue.kind()).isEqualTo(PartitionHealthIssue.Kind.HELD_BACK);
          assertThat(issue.reason()).contains("node 2 is in the ISR but is not fetching");
        });
    ReplicaStallReason full = new ReplicaStallReason(2, "t", 0, true, List.of());
    assertThat(PartitionHealthIssue.find(List.of(whole), NODES, MIN_IN_SYNC, List.of(full, waits)))
        .singleElement()
        .satisfies(issue ->
            assertThat(issue.reason()).endsWith("no new records: the disk of node 2 is full"));
  }

  @Test
  void sortsIssuesBySeverity() {
    assertThat(
            find(
                partition(0, 1, List.of(1, 2, 3), List.of(1, 2)),
                partition(1, 1, List.of(1, 2), List.of(1)),
                partition(2, -1, List.of(3), List.of(3))))
        .extracting(PartitionHealthIssue::kind)
        .containsExactly(
            PartitionHealthIssue.Kind.NO_LEADER,
            PartitionHealthIssue.Kind.BELOW_MIN_IN_SYNC,
            PartitionHealthIssue.Kind.UNDER_REPLICATED);
  }

  private static String reason(PartitionState partition) {
    return find(partition).getFirst().reason();
  }

  private static List<PartitionHealthIssue> find(PartitionState... partitions) {
    return PartitionHealthIssue.find(List.of(partitions), NODES, MIN_IN_SYNC, List.of());
  }

  private static PartitionState partition(
      int number, int leader, List<Integer> replicas, List<Integer> inSync) {
    return new PartitionState(
        "t", number, leader, replicas, inSync, List.of(), List.of(), List.of());
  }
}

package io.milena.metadata.image;

import java.util.List;

/** Builds replica sets for tests that do not run the metadata rules. */
public final class TestReplicaSets {

  private TestReplicaSets() {}

  /** Starts a set whose replicas outside the ISR are behind. */
  public static ReplicaSetImage.Builder of(
      int id, List<Integer> replicas, int leader, int leaderEpoch, List<Integer> isr) {
    return ReplicaSetImage.builder(id, replicas)
        .leader(leader)
        .leaderEpoch(leaderEpoch)
        .states(
            replica -> isr.contains(replica.nodeId()) ? ReplicaState.IN_SYNC : ReplicaState.BEHIND);
  }
}

package io.milena.metadata.placement;

import io.milena.metadata.image.ReplicaSetImage;
import java.util.List;

/** The source from which a replica that is offline because it lost records can recover them. */
public enum RepairSource {
  /**
   * The replica can fetch from the leader, so it may truncate its log to before the lost records.
   */
  LEADER,
  /** No other replica is known to have more data, so the replica continues with what it has. */
  NONE,
  /** A replica with all committed records is down, and will become the leader when it returns. */
  AWAITED;

  /**
   * Determines the source from the current metadata.
   *
   * @param set a set in which the replica is marked offline, so that nothing relies on its records
   * @param nodeId the node that hosts the replica
   */
  public static RepairSource of(ReplicaSetImage set, int nodeId) {
    if (set.leader() != ReplicaSetImage.NO_LEADER) {
      return LEADER;
    }
    boolean isRetainedWith =
        set.isr().stream().anyMatch(node -> node != nodeId)
            || set.elr().stream().anyMatch(node -> node != nodeId);
    return isRetainedWith ? AWAITED : NONE;
  }

  /**
   * Returns whether a replica that has lost the start or the end of its log may continue without a
   * source. The other replicas would discard those records too once it leads, so the operator must
   * have accepted that, either by allowing unclean elections or by removing the other replicas.
   *
   * @param allowsUncleanElection the topic's {@code unclean.leader.election.enable}
   */
  public static boolean isLossAccepted(
      ReplicaSetImage set, int nodeId, boolean allowsUncleanElection) {
    return allowsUncleanElection || set.targetReplicas().equals(List.of(nodeId));
  }
}

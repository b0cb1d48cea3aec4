package io.milena.metadata.placement;

import io.milena.metadata.image.ReplicaSetImage;

/** The source from which a replica that is offline because it lost records can recover them. */
public enum RepairSource {
  /**
   * The replica can fetch from the leader, so it may truncate its log to before the lost records.
   */
  LEADER,
  /** No other replica has a better log, so the replica continues with what it has. */
  NONE,
  /** The partition has no leader yet, and another replica may become it. */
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
    return set.elr().contains(nodeId) || set.replicas().size() == 1 ? NONE : AWAITED;
  }
}

package io.milena.broker.group;

/** The state of a group. The protocol names are visible to clients. */
public enum GroupState {
  /** The group has no members, but may have committed offsets. */
  EMPTY("Empty"),
  /** A classic group is waiting for members to join the next generation. */
  PREPARING_REBALANCE("PreparingRebalance"),
  /** The new generation has started, and the group is waiting for the leader's assignment. */
  COMPLETING_REBALANCE("CompletingRebalance"),
  /** A heartbeat-based group has changed, and its target assignment is not yet computed. */
  ASSIGNING("Assigning"),
  /** Some members of a heartbeat-based group have not yet reached the target assignment. */
  RECONCILING("Reconciling"),
  /** A streams group is waiting for its topics. */
  NOT_READY("NotReady"),
  /** The assignment is stored, and every member has or can fetch its part. */
  STABLE("Stable"),
  /** The group is being deleted, or its partition has moved to another node. */
  DEAD("Dead");

  private final String protocolName;

  GroupState(String protocolName) {
    this.protocolName = protocolName;
  }

  /** Returns the name that ListGroups and DescribeGroups report. */
  public String protocolName() {
    return protocolName;
  }
}

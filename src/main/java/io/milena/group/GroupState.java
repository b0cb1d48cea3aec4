package io.milena.group;

/** The state of a classic group. The protocol names are visible to clients. */
public enum GroupState {
  /** The group has no members, but may have committed offsets. */
  EMPTY("Empty"),
  /** The group is waiting for members to join the next generation. */
  PREPARING_REBALANCE("PreparingRebalance"),
  /** The new generation has started, and the group is waiting for the leader's assignment. */
  COMPLETING_REBALANCE("CompletingRebalance"),
  /** The assignment is stored, and every member can fetch its part. */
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

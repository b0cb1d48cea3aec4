package io.milena.metadata.raft;

/**
 * The election state that a server must keep durable. Losing it would allow two leaders to be
 * elected in the same epoch.
 *
 * @param epoch the highest epoch that the server has seen
 * @param votedFor the node that the server voted for in that epoch, or {@link #NO_NODE}
 */
public record HardState(int epoch, int votedFor) {
  /** The sentinel for "no node". */
  public static final int NO_NODE = -1;

  /** The state of a server that has not seen any epoch yet. */
  public static final HardState INITIAL = new HardState(0, NO_NODE);
}

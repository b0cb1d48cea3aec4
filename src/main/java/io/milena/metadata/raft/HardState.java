package io.milena.metadata.raft;

/**
 * The election state that a server must keep durable. Losing it would allow two leaders to be
 * elected in the same epoch.
 *
 * @param epoch the highest epoch that the server has seen
 * @param votedFor the node that the server voted for in that epoch, or {@link #NO_NODE}
 * @param historyId the random ID that the quorum received at its bootstrap, or {@link
 *     #NO_HISTORY_ID}. It distinguishes quorums that were bootstrapped with the same cluster ID.
 */
public record HardState(int epoch, int votedFor, long historyId) {
  /** The sentinel for "no node". */
  public static final int NO_NODE = -1;

  /** The history ID of a server that has not heard from its quorum yet. */
  public static final long NO_HISTORY_ID = 0;

  /** The state of a server that has not seen any epoch yet. */
  public static final HardState INITIAL = new HardState(0, NO_NODE);

  /** Creates a state without a history ID. */
  public HardState(int epoch, int votedFor) {
    this(epoch, votedFor, NO_HISTORY_ID);
  }
}

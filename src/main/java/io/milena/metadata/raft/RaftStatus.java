package io.milena.metadata.raft;

import java.util.Map;

/**
 * A server's view of itself and its quorum, for diagnostics and for {@code DescribeQuorum}.
 *
 * @param leaderId the leader of this epoch, or {@link HardState#NO_NODE}
 * @param commitIndex the last index that the server knows to be committed
 * @param appliedIndex the last index that the server has passed to the state machine
 * @param last the end of the server's log
 * @param snapshotIndex the last index in the server's snapshot, or 0 if it has none
 * @param peers the leader's view of the other members; empty if this server is not the leader
 * @param condition whether the server takes part in the quorum
 */
public record RaftStatus(
    int nodeId,
    RoleName role,
    int epoch,
    int leaderId,
    long commitIndex,
    long appliedIndex,
    LogPosition last,
    long snapshotIndex,
    Membership membership,
    Map<Integer, Peer> peers,
    Condition condition) {

  public RaftStatus {
    peers = Map.copyOf(peers);
  }

  /** Whether a server takes part in the quorum, and why not. */
  public enum Condition {
    NORMAL,
    /** The server has restarted and is waiting for the other voters to report their state. */
    POLLING,
    /** The server has lost state and is copying it from the others. */
    RECOVERING,
    /** The server rejects the leader, because the leader's log lacks committed entries. */
    DIVERGED
  }

  /** The name of a role, without the role's state. */
  public enum RoleName {
    FOLLOWER,
    PRE_CANDIDATE,
    CANDIDATE,
    LEADER
  }

  /**
   * The leader's view of another member.
   *
   * @param matchIndex the last index up to which the member's log matches the leader's
   * @param isActive whether the member has responded within the last election timeout
   * @param isInstallingSnapshot whether the member lags so far that it is being sent a snapshot
   */
  public record Peer(long matchIndex, boolean isActive, boolean isInstallingSnapshot) {}
}

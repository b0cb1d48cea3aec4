package io.milena.metadata.raft;

/** An event that drives a Raft server. */
public sealed interface Input {

  /**
   * One unit of logical time has passed. The timeouts in {@link RaftConfig} are counted in ticks.
   */
  record Tick() implements Input {}

  /**
   * A message from another server has arrived. Delayed, duplicate and reordered messages are safe.
   *
   * @param historyId the sender's {@link HardState#historyId}
   */
  record Receive(int from, long historyId, Message message) implements Input {
    /** Creates the input for a sender without a history ID. */
    public Receive(int from, Message message) {
      this(from, HardState.NO_HISTORY_ID, message);
    }
  }

  /** The {@link Persist} with this sequence number and all earlier ones are durable. */
  record Persisted(long sequence) implements Input {}

  /** The disk has completed a flush, but the oldest {@link Persist} needs further ones. */
  record Flushed() implements Input {}

  /**
   * A request to append a command to the log. The effects of the same step contain exactly one
   * {@link ProposalOutcome} for it.
   *
   * @param proposalId an ID chosen by the caller
   */
  @SuppressWarnings("ArrayRecordComponent") // bulk data, never modified
  record Propose(long proposalId, byte[] data) implements Input {}

  /** Like {@link Propose}, but for a membership change. */
  record ChangeMembership(long proposalId, MembershipChange change) implements Input {}

  /**
   * A request for a read index: a state machine that has applied that index reflects everything
   * that was committed at the time of the request (thesis, section 6.4). It results in one {@link
   * ReadOutcome}, possibly in a later step, or in none if this server restarts.
   *
   * @param readId an ID chosen by the caller, unique within this process incarnation
   */
  record ReadIndex(long readId) implements Input {}

  /**
   * A request to transfer leadership to another voter (thesis, section 3.10). Servers other than
   * the leader ignore it. Proposals are rejected until the transfer completes or an election
   * timeout has passed.
   *
   * @param target a voter, or {@link HardState#NO_NODE} for the most up-to-date voter
   */
  record TransferLeadership(int target) implements Input {}

  /**
   * The state machine has taken a snapshot, so the log before it can be discarded.
   *
   * @param index the last entry in the snapshot, which must have been returned in {@link
   *     Effects#apply}
   */
  @SuppressWarnings("ArrayRecordComponent") // bulk data, never modified
  record SnapshotTaken(long index, byte[] data) implements Input {}

  /**
   * A peer's process is known to have terminated because its port refuses connections. If the peer
   * was the leader, a pre-vote starts immediately.
   */
  record PeerExited(int nodeId) implements Input {}
}

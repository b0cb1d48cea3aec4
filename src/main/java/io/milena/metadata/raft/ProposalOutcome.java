package io.milena.metadata.raft;

/** The outcome of a proposal. */
public sealed interface ProposalOutcome {

  /** Returns the ID of the proposal. */
  long proposalId();

  /**
   * The proposal was appended to the leader's log. It is committed once an entry with this index
   * and epoch appears in {@link Effects#apply}. If the entry at this index has another epoch, the
   * proposal will never be committed.
   */
  record Appended(long proposalId, LogPosition position) implements ProposalOutcome {}

  /**
   * The proposal was rejected and had no effect.
   *
   * @param leaderId the leader known to this server, or {@link HardState#NO_NODE}
   */
  record Rejected(long proposalId, Reason reason, int leaderId) implements ProposalOutcome {}

  /** The reason why a proposal was rejected. */
  enum Reason {
    /** This server is not the leader. Send the proposal to the leader. */
    NOT_LEADER,
    /** A leadership transfer is in progress. */
    TRANSFERRING,
    /** The uncommitted entries would exceed {@link RaftConfig#uncommittedBytesMax}. Retry later. */
    TOO_MUCH_UNCOMMITTED,
    /** An earlier membership change, or the leader's first entry, is not committed yet. */
    CHANGE_IN_PROGRESS,
    /** Only a learner that has caught up can become a voter. */
    NOT_CAUGHT_UP,
    /** The change is already in effect, or would leave the quorum without voters. */
    NO_SUCH_CHANGE
  }
}

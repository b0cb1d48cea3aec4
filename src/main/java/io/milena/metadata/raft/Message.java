package io.milena.metadata.raft;

import java.util.Arrays;
import java.util.List;

/** A message between Raft servers. Messages are immutable; {@link RaftCodec} serializes them. */
public sealed interface Message {

  /**
   * Returns the sender's epoch or, for a {@link PreVoteRequest}, the epoch it would campaign in.
   */
  int epoch();

  /**
   * Checks whether the receiver would vote for the sender. It does not change the receiver's state
   * (thesis, section 9.6).
   *
   * @param epoch the next epoch, which the sender has not entered yet
   * @param last the end of the sender's log
   */
  record PreVoteRequest(int epoch, LogPosition last) implements Message {}

  /**
   * The response to a {@link PreVoteRequest}.
   *
   * @param epoch the voter's own epoch
   * @param campaignEpoch the epoch of the request
   * @param granted whether the voter would grant its vote
   */
  record PreVoteResponse(int epoch, int campaignEpoch, boolean granted) implements Message {}

  /**
   * A candidate's request for a vote.
   *
   * @param last the end of the sender's log
   * @param leadershipTransfer whether the previous leader initiated this election, in which case
   *     leader stickiness does not apply
   */
  record VoteRequest(int epoch, LogPosition last, boolean leadershipTransfer) implements Message {}

  /**
   * The response to a {@link VoteRequest}.
   *
   * @param granted whether the vote was granted. A vote is sent only after it is durable.
   */
  record VoteResponse(int epoch, boolean granted) implements Message {}

  /**
   * A request to append entries after {@code previous}.
   *
   * @param commitIndex the leader's commit index
   */
  record AppendRequest(int epoch, LogPosition previous, List<Entry> entries, long commitIndex)
      implements Message {
    public AppendRequest {
      entries = List.copyOf(entries);
    }
  }

  /**
   * The response to a successful {@link AppendRequest}.
   *
   * @param matchIndex the last index up to which the follower's durable log matches the leader's
   */
  record AppendResponse(int epoch, long matchIndex) implements Message {}

  /**
   * The response to an {@link AppendRequest} whose previous entry is missing from the follower's
   * log or differs there.
   *
   * @param rejectedIndex the request's previous index
   * @param hint the highest position in the follower's log that could match the leader's log
   */
  record AppendRejected(int epoch, long rejectedIndex, LogPosition hint) implements Message {}

  /**
   * A heartbeat from the leader.
   *
   * @param commitIndex the leader's commit index, capped at the index that the receiver is known to
   *     have
   * @param readSequence a number that the response must echo
   * @param ticksSilent the number of ticks for which the leader has missed responses from a
   *     majority
   */
  record Heartbeat(int epoch, long commitIndex, long readSequence, int ticksSilent)
      implements Message {}

  /**
   * The response to a {@link Heartbeat}.
   *
   * @param readSequence the read sequence of the heartbeat
   */
  record HeartbeatResponse(int epoch, long readSequence) implements Message {}

  /**
   * An immediate response to a {@link Heartbeat} whose {@link HeartbeatResponse} waits for the
   * follower's disk. It acknowledges nothing.
   *
   * @param overdueTicks for how many ticks the current flush has lasted longer than the speed of
   *     that disk explains
   */
  record StillWriting(int epoch, int overdueTicks) implements Message {}

  /**
   * A chunk of a snapshot (Raft, figure 13).
   *
   * @param offsetBytes the offset of {@code data} within the snapshot
   * @param totalBytes the size of the whole snapshot
   */
  @SuppressWarnings("ArrayRecordComponent") // bulk data, never modified
  record SnapshotChunk(
      int epoch,
      LogPosition position,
      Membership membership,
      long totalBytes,
      long offsetBytes,
      byte[] data)
      implements Message {
    @Override
    public boolean equals(Object other) {
      return other instanceof SnapshotChunk chunk
          && epoch == chunk.epoch
          && position.equals(chunk.position)
          && membership.equals(chunk.membership)
          && totalBytes == chunk.totalBytes
          && offsetBytes == chunk.offsetBytes
          && Arrays.equals(data, chunk.data);
    }

    @Override
    public int hashCode() {
      return 31 * position.hashCode() + Long.hashCode(offsetBytes);
    }
  }

  /**
   * The response to a {@link SnapshotChunk}.
   *
   * @param index the index of the snapshot being transferred
   * @param receivedBytes the number of bytes received so far, which is the offset of the next chunk
   */
  record SnapshotResponse(int epoch, long index, long receivedBytes) implements Message {}

  /**
   * Instructs the receiver to start an election immediately, because the leader is transferring
   * leadership to it (thesis, section 3.10).
   */
  record TimeoutNow(int epoch) implements Message {}

  /**
   * A follower's request for a read index.
   *
   * @param readId the ID that the follower assigned to the request
   */
  record ReadIndexRequest(int epoch, long readId) implements Message {}

  /**
   * The response to a {@link ReadIndexRequest}.
   *
   * @param readId the ID that the follower assigned to the request
   * @param index the index that the follower must wait for, or -1 if the request was rejected
   */
  record ReadIndexResponse(int epoch, long readId, long index) implements Message {}

  /**
   * A restarted server's request for the receiver's state. Every server responds, whatever its
   * epoch, and neither server changes its epoch.
   *
   * @param pollId a random number that the response must echo
   * @param report the sender's own state
   */
  record Poll(long pollId, MemberReport report) implements Message {
    @Override
    public int epoch() {
      return report.epoch();
    }
  }

  /** The response to a {@link Poll}. */
  record PollResponse(long pollId, MemberReport report) implements Message {
    @Override
    public int epoch() {
      return report.epoch();
    }
  }
}

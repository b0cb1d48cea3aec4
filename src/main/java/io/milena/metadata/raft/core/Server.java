package io.milena.metadata.raft.core;

import static io.milena.metadata.raft.HardState.NO_NODE;

import io.milena.metadata.raft.DurableState;
import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.LogPosition;
import io.milena.metadata.raft.Message;
import io.milena.metadata.raft.RaftConfig;
import io.milena.metadata.raft.ReadOutcome;
import java.util.SplittableRandom;

/**
 * The state that the election, leader and follower rules share. All role and epoch transitions go
 * through this class.
 *
 * <p>Invariants: no message in the outbox reflects a newer state than the hard state, and {@code
 * hardState.epoch() >= log.last().epoch()}.
 */
final class Server {
  /**
   * The number of flushes by which a slow disk lengthens the minimum election timeout after a vote:
   * two for another server's vote, and two for the write that precedes it.
   */
  private static final int ELECTION_FLUSHES = 4;

  final RaftConfig config;
  final RaftLog log;
  final Outbox out = new Outbox();
  final FollowerReads reads;
  final SplittableRandom random;
  final PendingWrites writes;
  private final ElectionBackoff backoff;
  private HardState hardState;
  private Role role = new Follower(NO_NODE);

  /**
   * A position that covers every committed entry that this server may have acknowledged and lost.
   * The server neither campaigns nor votes with a log that is less up to date (see {@link
   * Rejoining}).
   */
  LogPosition electionFloor = LogPosition.START;

  /**
   * The epoch that this server enters before it next campaigns or votes, or 0 if it has followed a
   * leader since the epoch was chosen (see {@link Rejoining}).
   */
  int deferredEpoch;

  /** The number of ticks since this server started. */
  long nowTick;

  /**
   * The election timer. On a leader, it counts the ticks since the last contact with a majority. On
   * other servers, it counts the ticks since the last message from a leader of this epoch that had
   * a majority, the last granted vote or the start of a campaign. It pauses while a vote is being
   * stored.
   */
  int electionElapsedTicks;

  /**
   * The value of the election timer at which a follower campaigns and a leader resigns, before it
   * is lengthened.
   */
  private int electionTimeoutTicks;

  /** Whether this server has voted since it last knew a leader. */
  private boolean hasVotedSinceLeader;

  Server(RaftConfig config, DurableState durable, long seed) {
    this.config = config;
    random = new SplittableRandom(seed);
    log = new RaftLog(durable);
    hardState = durable.hardState();
    reads = new FollowerReads(random.nextLong());
    backoff = new ElectionBackoff(config.electionTicks());
    writes = new PendingWrites(config.diskStallTicks());
    drawElectionTimeout();
  }

  int self() {
    return config.nodeId();
  }

  int epoch() {
    return hardState.epoch();
  }

  int votedFor() {
    return hardState.votedFor();
  }

  HardState hardState() {
    return hardState;
  }

  Role role() {
    return role;
  }

  /** Returns the leader of this epoch, if known. */
  int leaderId() {
    return switch (role) {
      case Follower(int leaderId) -> leaderId;
      case PreCandidate _, Candidate _ -> NO_NODE;
      case Leader _ -> self();
    };
  }

  boolean isVoter() {
    return log.membership().voters().contains(self());
  }

  /**
   * Returns whether this server may stand for election. A server whose removal is not committed yet
   * still may, because its log may be the only one that can win (thesis, section 4.2.2).
   */
  boolean mayCampaign() {
    return log.mayBeVoter(self()) && isUpToDate(log.last());
  }

  /** Returns whether a log that ends at the position deserves this server's vote. */
  boolean isUpToDate(LogPosition last) {
    return last.compareTo(log.last()) >= 0 && last.compareTo(electionFloor) >= 0;
  }

  void tick() {
    nowTick++;
    writes.tick();
    backoff.tick(leaderId() != NO_NODE, electionElapsedTicks);
  }

  /** Returns whether the epoch or the vote is not durable yet. */
  boolean isStoringHardState() {
    return writes.hasHardState() || out.hasHardState();
  }

  boolean isElectionDue() {
    return ticksToElection() == 0;
  }

  /**
   * Returns the number of ticks until the election timeout expires. During an election, the timeout
   * grows with the time of a flush, so that slow disks neither interrupt it nor split every vote
   * (Raft, section 5.6).
   */
  int ticksToElection() {
    int flushTicks = hasVotedSinceLeader ? ELECTION_FLUSHES * writes.flushTicks() : 0;
    long timeoutTicks =
        backoff.lengthen(electionTimeoutTicks)
            + (long) electionTimeoutTicks * flushTicks / config.electionTicks();
    return Math.clamp(timeoutTicks - electionElapsedTicks, 0, Integer.MAX_VALUE);
  }

  /** Returns whether a peer of this leader has responded within the last election timeout. */
  boolean isActive(Progress peer) {
    return peer.lastResponseTick() > nowTick - config.electionTicks();
  }

  /** Restarts the election timer with a timeout that is not random. */
  void electionIn(int ticks) {
    electionElapsedTicks = 0;
    electionTimeoutTicks = ticks;
  }

  void drawElectionTimeout() {
    electionIn(config.electionTicks() + random.nextInt(config.electionTicks()));
  }

  void send(int to, Message message) {
    out.send(to, message);
  }

  void sendToOtherVoters(Message message) {
    for (int voter : log.membership().voters()) {
      if (voter != self()) {
        send(voter, message);
      }
    }
  }

  /** Becomes a follower in the current or a newer epoch. The leader may be unknown. */
  void becomeFollower(int epoch, int leaderId) {
    if (epoch > epoch()) {
      setHardState(new HardState(epoch, NO_NODE, hardState.historyId()));
    }
    rejectLeaderReads();
    role = new Follower(leaderId);
    hasVotedSinceLeader &= leaderId == NO_NODE;
    drawElectionTimeout();
  }

  /** Enters the {@link #deferredEpoch} if it is newer. The election timer keeps running. */
  void enterDeferredEpoch() {
    if (deferredEpoch > epoch()) {
      setHardState(new HardState(deferredEpoch, NO_NODE, hardState.historyId()));
      role = new Follower(NO_NODE);
    }
  }

  void becomePreCandidate(PreCandidate preCandidate) {
    role = preCandidate;
    drawElectionTimeout();
  }

  /** Enters a new epoch and votes for this server. */
  void becomeCandidate(Candidate candidate) {
    setHardState(new HardState(epoch() + 1, self(), hardState.historyId()));
    onVote();
    role = candidate;
    drawElectionTimeout();
  }

  void becomeLeader(Leader leader) {
    role = leader;
    hasVotedSinceLeader = false;
    electionElapsedTicks = 0;
  }

  /**
   * Votes for the candidate and restarts the election timer, so that this server does not compete
   * with it.
   */
  void voteFor(int candidate) {
    // A candidate repeats its request until the vote is durable. Another write would delay the
    // response.
    if (votedFor() != candidate) {
      setHardState(new HardState(epoch(), candidate, hardState.historyId()));
      onVote();
    }
    if (role instanceof PreCandidate) {
      role = new Follower(NO_NODE);
    }
    drawElectionTimeout();
  }

  /** Joins the history of the quorum that has contacted this server, whose log must be empty. */
  void adoptHistory(long historyId) {
    setHardState(new HardState(epoch(), votedFor(), historyId));
  }

  void append(Entry entry) {
    log.append(entry);
    out.append(entry);
  }

  private void onVote() {
    hasVotedSinceLeader = true;
    backoff.onVote(epoch(), log.epochAt(log.commitIndex()));
  }

  private void setHardState(HardState newHardState) {
    hardState = newHardState;
    out.hardState(newHardState);
  }

  private void rejectLeaderReads() {
    if (role instanceof Leader leader) {
      for (LeaderReads.Pending read : leader.reads.takeAll()) {
        if (read.from() == self()) {
          out.outcome(new ReadOutcome.Rejected(read.readId(), NO_NODE));
        } else {
          send(read.from(), new Message.ReadIndexResponse(epoch(), read.readId(), -1));
        }
      }
    }
  }

  void checkInvariants() {
    log.checkInvariants();
    check(epoch() >= log.last().epoch(), "the log has a newer epoch than the hard state");
    switch (role) {
      case Follower(int leaderId) -> check(leaderId != self(), "the follower is its own leader");
      case PreCandidate(var granted, _) ->
          check(granted.contains(self()), "the pre-candidate lacks its own pre-vote");
      case Candidate(var granted, _) ->
          check(
              granted.contains(self()) && votedFor() == self(), "the candidate lacks its own vote");
      case Leader leader -> {
        check(
            leader.epochStartIndex <= log.lastIndex(),
            "the leader's first entry is missing from its log");
        check(leader.durableIndex <= log.lastIndex(), "the durable index exceeds the last index");
        check(votedFor() == self(), "the leader lacks its own vote");
        leader.peers.values().forEach(peer -> peer.checkInvariants(log.lastIndex()));
      }
    }
  }

  private void check(boolean condition, String description) {
    if (!condition) {
      throw new IllegalStateException(
          "Node " + self() + " in epoch " + epoch() + " as " + role + ": " + description);
    }
  }
}

package io.milena.metadata.raft.core;

import static io.milena.metadata.raft.HardState.NO_NODE;

import io.milena.metadata.raft.DurableState;
import io.milena.metadata.raft.Effects;
import io.milena.metadata.raft.EntryPayload;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.Input;
import io.milena.metadata.raft.LogPosition;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.MembershipChange;
import io.milena.metadata.raft.Message;
import io.milena.metadata.raft.Persist;
import io.milena.metadata.raft.ProposalOutcome;
import io.milena.metadata.raft.RaftConfig;
import io.milena.metadata.raft.RaftStatus;
import io.milena.metadata.raft.ReadOutcome;
import java.util.HashMap;
import java.util.Map;

/**
 * One server of a Raft quorum, implemented as a deterministic state machine that turns inputs and
 * logical ticks into {@link Effects}. It uses no clock, threads, disk or network, so the same
 * inputs and seed produce the same effects.
 *
 * <p>To use it, construct it from the {@link DurableState} recovered from disk, call {@link #start}
 * once, and then call {@link #step} for every event. Carry out the effects of each call in order
 * (see {@link Effects}). This class is not thread-safe.
 *
 * <p>In the comments, "Raft" refers to Ongaro and Ousterhout, <em>In Search of an Understandable
 * Consensus Algorithm</em> (extended version), and "thesis" to Ongaro, <em>Consensus: Bridging
 * Theory and Practice</em>. A Raft term is called an epoch, as in Kafka. A violated invariant
 * throws {@link IllegalStateException}, after which the server must be stopped.
 */
public final class RaftCore {
  private final Server server;
  private final LeaderRules leaderRules;
  private final FollowerRules followerRules;
  private final Elections elections;
  private final Rejoining rejoining;
  private final boolean isNew;

  /**
   * Creates a server from its recovered state.
   *
   * @param durable the state that earlier incarnations made durable
   * @param seed the random seed for election timeouts, which must differ between incarnations and
   *     between nodes
   */
  public RaftCore(RaftConfig config, DurableState durable, long seed) {
    server = new Server(config, durable, seed);
    leaderRules = new LeaderRules(server);
    elections = new Elections(server, leaderRules);
    rejoining = new Rejoining(server, elections, durable);
    followerRules = new FollowerRules(server, rejoining);
    isNew = durable.isNew();
  }

  /**
   * Restores the state machine from the durable snapshot and, if this server is the sole voter,
   * makes it the leader immediately. A new server stores its initial membership, and a restarted
   * one polls the others. Must be called once, before the first step.
   */
  public Effects start() {
    if (server.log.snapshot().position().index() > 0) {
      server.out.restore(server.log.snapshot());
    } else if (isNew && !server.log.membership().equals(Membership.EMPTY)) {
      server.out.snapshotTaken(server.log.snapshot());
    }
    rejoining.start(isNew);
    return finish();
  }

  /** Processes one input and returns its effects. */
  public Effects step(Input input) {
    accept(input);
    return finish();
  }

  public int nodeId() {
    return server.self();
  }

  public int epoch() {
    return server.epoch();
  }

  /** Returns the history ID that must accompany this server's messages. */
  public long historyId() {
    return server.hardState().historyId();
  }

  /** Returns the last entry that this server has ever known to be committed. */
  public LogPosition committed() {
    return rejoining.committed();
  }

  /**
   * Returns whether this server may handle a request of a node with the given {@link #historyId}
   * and {@link #committed} position. It may not if it belongs to another history, or if it is a
   * leader that lacks that entry.
   */
  public boolean mayServe(long historyId, LogPosition committed) {
    boolean isBlank = historyId == HardState.NO_HISTORY_ID && committed.index() == 0;
    return (isBlank || rejoining.sharesHistory(historyId))
        && !(isLeader() && server.log.lacks(committed));
  }

  /** Returns whether a message comes from a quorum that was bootstrapped separately. */
  public boolean isForeign(Input.Receive received) {
    boolean isFromBlank =
        received.historyId() == HardState.NO_HISTORY_ID
            && received.message() instanceof Message.Poll poll
            && poll.report().last().index() == 0;
    return !isFromBlank && !rejoining.sharesHistory(received.historyId());
  }

  /** Returns whether this server takes part in the quorum. */
  public RaftStatus.Condition condition() {
    if (followerRules.hasDiverged()) {
      return RaftStatus.Condition.DIVERGED;
    }
    if (rejoining.isRecovering()) {
      return RaftStatus.Condition.RECOVERING;
    }
    return rejoining.isPolling() ? RaftStatus.Condition.POLLING : RaftStatus.Condition.NORMAL;
  }

  /**
   * Returns how many ticks this server has waited after its restart for voters that stayed absent.
   */
  public int absentVoterTicks() {
    return rejoining.absentVoterTicks();
  }

  /** Returns a copy of the log, including the entries that have not been applied. */
  public DurableState copyOfLog() {
    long first = server.log.snapshot().position().index() + 1;
    return new DurableState(
        server.hardState(), server.log.snapshot(), server.log.slice(first, Integer.MAX_VALUE));
  }

  /** Returns the leader of this epoch as known to this server, or {@link HardState#NO_NODE}. */
  public int leaderId() {
    return server.leaderId();
  }

  /** Returns whether this server considers itself the leader. A newer leader may already exist. */
  public boolean isLeader() {
    return server.role() instanceof Leader;
  }

  /** Returns whether this server knows no leader, and does not campaign itself. */
  public boolean isWaitingForLeader() {
    return server.role() instanceof Follower(int leaderId) && leaderId == NO_NODE;
  }

  /** Returns the last index in this server's log, which may not be committed yet. */
  public long lastIndex() {
    return server.log.last().index();
  }

  /** Returns the last index that this server knows to be committed. */
  public long commitIndex() {
    return server.log.commitIndex();
  }

  /**
   * Returns the last index up to which a member's log is known to match this leader's, or 0 if this
   * server is not the leader.
   */
  public long matchIndex(int nodeId) {
    Progress peer = server.role() instanceof Leader leader ? leader.peers.get(nodeId) : null;
    return peer == null ? 0 : peer.match();
  }

  /**
   * Returns the number of ticks since the leader, which may be this server, was last known to be in
   * contact with a majority.
   */
  public int ticksSinceQuorumContact() {
    return server.electionElapsedTicks;
  }

  /** Returns whether {@link #ticksSinceQuorumContact} is below the minimum election timeout. */
  public boolean hasRecentQuorumContact() {
    return ticksSinceQuorumContact() < server.config.electionTicks();
  }

  /** Returns whether a write is pending on a disk that has not stalled. */
  public boolean isWriting() {
    return !server.writes.isEmpty() && !isDiskStalled();
  }

  /** Returns whether a write has held back this server's messages for a heartbeat interval. */
  public boolean isWritingSlowly() {
    return server.writes.waitedTicks() >= server.config.heartbeatTicks();
  }

  /** Returns whether a flush is so long overdue that a leader sends no more heartbeats. */
  public boolean isDiskStalled() {
    return server.writes.isStalled();
  }

  /** Returns whether this server's log is a prefix of the current leader's that has the index. */
  public boolean hasReceived(long index) {
    return index <= commitIndex()
        || (index <= lastIndex() && server.log.last().epoch() == server.epoch());
  }

  /**
   * Returns the number of ticks during which this server has nothing to do unless a message
   * arrives. For a follower with a leader and no pending reads, this is the time until its election
   * timeout. In all other cases it is 0.
   */
  public int idleTicks() {
    boolean follows = server.role() instanceof Follower && server.leaderId() != HardState.NO_NODE;
    return follows && server.reads.size() == 0 ? server.ticksToElection() : 0;
  }

  /**
   * Returns whether this server is the leader and has passed everything that earlier leaders
   * committed to the state machine. Only then is the state machine a valid basis for decisions.
   */
  public boolean isLeaderUpToDate() {
    return server.role() instanceof Leader leader
        && server.log.appliedIndex() >= leader.epochStartIndex;
  }

  /**
   * Returns whether this server is an {@linkplain #isLeaderUpToDate up-to-date leader} with no
   * leadership transfer in progress. Proposals are rejected during a transfer, which lasts at most
   * one election timeout.
   */
  public boolean acceptsProposals() {
    return isLeaderUpToDate()
        && server.role() instanceof Leader leader
        && leader.transferTarget.isEmpty();
  }

  /**
   * Returns whether the last membership change is still uncommitted, in which case the leader
   * rejects further changes.
   */
  public boolean isMembershipChanging() {
    return server.log.membershipIndex() > server.log.commitIndex();
  }

  /** Returns the latest membership in the log, whether or not it is committed. */
  public Membership membership() {
    return server.log.membership();
  }

  /** Returns the current status of this server. Allocates an object for each peer. */
  public RaftStatus status() {
    Map<Integer, RaftStatus.Peer> peers = new HashMap<>();
    if (server.role() instanceof Leader leader) {
      leader.peers.forEach((nodeId, peer) ->
          peers.put(
              nodeId,
              new RaftStatus.Peer(
                  peer.match(), server.isActive(peer), peer.state() == Progress.State.SNAPSHOT)));
    }
    var role =
        switch (server.role()) {
          case Follower _ -> RaftStatus.RoleName.FOLLOWER;
          case PreCandidate _ -> RaftStatus.RoleName.PRE_CANDIDATE;
          case Candidate _ -> RaftStatus.RoleName.CANDIDATE;
          case Leader _ -> RaftStatus.RoleName.LEADER;
        };
    return new RaftStatus(
        server.self(),
        role,
        server.epoch(),
        server.leaderId(),
        server.log.commitIndex(),
        server.log.appliedIndex(),
        server.log.last(),
        server.log.snapshot().position().index(),
        server.log.membership(),
        peers,
        condition());
  }

  /**
   * Throws if this server's state is inconsistent. Scans the in-memory log, so it is intended for
   * tests.
   */
  public void checkInvariants() {
    server.checkInvariants();
  }

  /** Returns the log, for tests that check invariants across all servers of a quorum. */
  RaftLog log() {
    return server.log;
  }

  private void accept(Input input) {
    switch (input) {
      case Input.Tick _ -> tick();
      case Input.Receive received -> receive(received);
      case Input.Persisted(long sequence) -> persisted(sequence);
      case Input.Flushed _ -> server.writes.flushed();
      case Input.Propose(long proposalId, byte[] data) ->
          server.out.outcome(
              server.role() instanceof Leader leader
                  ? leaderRules.propose(leader, proposalId, new EntryPayload.Command(data))
                  : notLeader(proposalId));
      case Input.ChangeMembership(long proposalId, MembershipChange change) ->
          server.out.outcome(
              server.role() instanceof Leader leader
                  ? leaderRules.changeMembership(leader, proposalId, change)
                  : notLeader(proposalId));
      case Input.ReadIndex(long readId) -> readIndex(readId);
      case Input.TransferLeadership(int target) -> {
        if (server.role() instanceof Leader leader) {
          leaderRules.transfer(leader, target);
        }
      }
      case Input.SnapshotTaken(long index, byte[] data) -> snapshotTaken(index, data);
      case Input.PeerExited(int nodeId) -> peerExited(nodeId);
    }
  }

  private Effects finish() {
    if (server.role() instanceof Leader leader) {
      leaderRules.flush(leader);
      leaderRules.completeReads(leader);
    }
    server.reads.takeReady(server.log.commitIndex()).forEach(server.out::outcome);
    followerRules.noteAgreement();
    rejoining.noteProgress();
    Effects effects = server.out.take(server.log.takeCommitted(), rejoining::takeMarker);
    if (!effects.persist().isEmpty()) {
      Persist persist = effects.persist();
      server.writes.add(
          new PendingWrites.Write(
              persist.sequence(),
              server.epoch(),
              server.log.lastIndex(),
              persist.hardState().isPresent()));
    }
    return effects;
  }

  private void tick() {
    server.tick();
    for (long readId : server.reads.takeExpired(server.nowTick)) {
      server.out.outcome(new ReadOutcome.Rejected(readId, server.leaderId()));
    }
    if (server.role() instanceof Leader leader) {
      leaderRules.tick(leader);
    } else if (!rejoining.isPolling()) {
      elections.tick();
    }
    rejoining.tick();
  }

  private void persisted(long sequence) {
    for (PendingWrites.Write durable : server.writes.persisted(sequence)) {
      // Entries written in an earlier epoch may have been replaced since.
      if (server.role() instanceof Leader leader && durable.epoch() == server.epoch()) {
        leaderRules.durable(leader, durable.lastIndex());
      }
    }
  }

  private void readIndex(long readId) {
    if (server.role() instanceof Leader leader) {
      if (leader.reads.size() >= server.config.pendingReadsMax()) {
        server.out.outcome(new ReadOutcome.Rejected(readId, server.self()));
      } else {
        leaderRules.readIndex(leader, server.self(), readId);
      }
      return;
    }
    int leaderId = server.leaderId();
    if (leaderId == NO_NODE || server.reads.size() >= server.config.pendingReadsMax()) {
      server.out.outcome(new ReadOutcome.Rejected(readId, leaderId));
      return;
    }
    long key = server.reads.add(readId, server.nowTick + server.config.electionTicks());
    server.send(leaderId, new Message.ReadIndexRequest(server.epoch(), key));
  }

  private void snapshotTaken(long index, byte[] data) {
    if (index > server.log.appliedIndex()) {
      throw new IllegalArgumentException(
          "Cannot take a snapshot at index "
              + index
              + ": the last applied index is "
              + server.log.appliedIndex());
    }
    if (index > server.log.snapshot().position().index()) {
      server.out.snapshotTaken(server.log.compact(index, data, server.config.retainedEntries()));
    }
  }

  private void peerExited(int nodeId) {
    if (server.role() instanceof Leader leader) {
      leaderRules.peerExited(leader, nodeId);
    } else if (server.leaderId() == nodeId) {
      elections.leaderGone(nodeId);
    }
  }

  private void receive(Input.Receive received) {
    if (isForeign(received)) {
      return;
    }
    if (rejoining.isBlank() && received.historyId() != HardState.NO_HISTORY_ID) {
      server.adoptHistory(received.historyId());
    }
    int from = received.from();
    Message message = received.message();
    boolean isPoll = message instanceof Message.Poll || message instanceof Message.PollResponse;
    if (rejoining.isPolling() && !isPoll) {
      rejoining.onContact(from);
    } else if (enterEpochOf(from, message)) {
      dispatch(from, message);
    }
  }

  private void dispatch(int from, Message message) {
    switch (message) {
      case Message.Poll request -> {
        rejoining.onPoll(from, request);
        if (server.role() instanceof Leader leader) {
          leaderRules.onPoll(leader, from);
        }
      }
      case Message.PollResponse response -> rejoining.onPollResponse(from, response);
      case Message.PreVoteRequest request -> elections.onPreVoteRequest(from, request);
      case Message.PreVoteResponse response -> elections.onPreVoteResponse(from, response);
      case Message.VoteRequest request -> elections.onVoteRequest(from, request);
      case Message.VoteResponse response -> elections.onVoteResponse(from, response);
      case Message.TimeoutNow request -> elections.onTimeoutNow(request);
      case Message.AppendRequest request -> followerRules.onAppendRequest(from, request);
      case Message.Heartbeat heartbeat -> followerRules.onHeartbeat(from, heartbeat);
      case Message.SnapshotChunk chunk -> followerRules.onSnapshotChunk(from, chunk);
      case Message.AppendResponse response -> {
        if (server.role() instanceof Leader leader) {
          leaderRules.onAppendResponse(leader, from, response);
        }
      }
      case Message.AppendRejected rejected -> {
        if (server.role() instanceof Leader leader) {
          leaderRules.onAppendRejected(leader, from, rejected);
        }
      }
      case Message.HeartbeatResponse response -> {
        if (server.role() instanceof Leader leader) {
          leaderRules.onHeartbeatResponse(leader, from, response);
        }
      }
      case Message.StillWriting response -> {
        if (server.role() instanceof Leader leader) {
          leaderRules.onStillWriting(leader, from, response);
        }
      }
      case Message.SnapshotResponse response -> {
        if (server.role() instanceof Leader leader) {
          leaderRules.onSnapshotResponse(leader, from, response);
        }
      }
      case Message.ReadIndexRequest request -> onReadIndexRequest(from, request);
      case Message.ReadIndexResponse(_, long key, long index) -> {
        if (index >= 0) {
          server.reads.setIndex(key, index);
        } else {
          for (long readId : server.reads.removeRejected(key)) {
            server.out.outcome(new ReadOutcome.Rejected(readId, server.leaderId()));
          }
        }
      }
    }
  }

  private void onReadIndexRequest(int from, Message.ReadIndexRequest request) {
    if (server.role() instanceof Leader leader
        && leader.reads.size() < server.config.pendingReadsMax()) {
      leaderRules.readIndex(leader, from, request.readId());
    } else {
      server.send(from, new Message.ReadIndexResponse(server.epoch(), request.readId(), -1));
    }
  }

  /**
   * Moves to the message's epoch if it is newer, and filters out messages from older epochs.
   *
   * @return whether the message should be processed
   */
  private boolean enterEpochOf(int from, Message message) {
    return switch (message) {
      case Message.PreVoteRequest _, Message.Poll _, Message.PollResponse _ -> true;
      case Message.VoteRequest request -> {
        if (request.epoch() >= server.epoch()) {
          server.enterDeferredEpoch();
        }
        if (request.epoch() > server.epoch()) {
          if (elections.isSticky() && !request.leadershipTransfer()) {
            yield false;
          }
          server.becomeFollower(request.epoch(), NO_NODE);
        }
        yield true;
      }
      case Message.AppendRequest _, Message.Heartbeat _, Message.SnapshotChunk _ ->
          followLeader(from, message);
      case Message.PreVoteResponse _,
          Message.VoteResponse _,
          Message.AppendResponse _,
          Message.AppendRejected _,
          Message.HeartbeatResponse _,
          Message.StillWriting _,
          Message.SnapshotResponse _,
          Message.TimeoutNow _,
          Message.ReadIndexRequest _,
          Message.ReadIndexResponse _ -> {
        if (message.epoch() > server.epoch()) {
          boolean wasLeader = isLeader();
          server.becomeFollower(message.epoch(), NO_NODE);
          if (wasLeader && message instanceof Message.HeartbeatResponse) {
            // A recovering server starts an epoch without a leader, so there may be none to wait
            // for.
            elections.startPreVoteAtRank(1);
          }
        }
        yield message.epoch() == server.epoch() || message instanceof Message.PreVoteResponse;
      }
    };
  }

  private boolean followLeader(int from, Message message) {
    int epoch = message.epoch();
    if (epoch < server.epoch()) {
      // Notify a deposed leader, or one that was partitioned from its followers, of the newer
      // epoch.
      server.send(from, new Message.HeartbeatResponse(server.epoch(), 0));
      return false;
    }
    if (epoch == server.epoch() && server.role() instanceof Leader) {
      throw new IllegalStateException(
          "Nodes " + from + " and " + server.self() + " both lead epoch " + epoch);
    }
    if (followerRules.rejectsLeader(message)) {
      return false;
    }
    server.deferredEpoch = 0;
    boolean isKnown = epoch == server.epoch() && server.leaderId() == from;
    if (isKnown) {
      server.electionElapsedTicks = 0;
    } else {
      server.becomeFollower(epoch, from);
    }
    return true;
  }

  private ProposalOutcome notLeader(long proposalId) {
    return new ProposalOutcome.Rejected(
        proposalId, ProposalOutcome.Reason.NOT_LEADER, server.leaderId());
  }
}

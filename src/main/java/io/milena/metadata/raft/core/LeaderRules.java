package io.milena.metadata.raft.core;

import static io.milena.metadata.raft.HardState.NO_NODE;

import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.EntryPayload;
import io.milena.metadata.raft.LogPosition;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.MembershipChange;
import io.milena.metadata.raft.Message;
import io.milena.metadata.raft.ProposalOutcome;
import io.milena.metadata.raft.ReadOutcome;
import io.milena.metadata.raft.Snapshot;
import java.util.List;
import java.util.OptionalInt;

/**
 * Implements the leader's duties: replicating and committing entries, checking that it still has a
 * majority, and transferring leadership.
 */
final class LeaderRules {
  private final Server server;

  LeaderRules(Server server) {
    this.server = server;
  }

  /** Makes this server the leader after it has won an election. */
  void start() {
    var leader = new Leader(server.log.lastIndex() + 1, server.nowTick);
    for (long index = server.log.commitIndex() + 1; index <= server.log.lastIndex(); index++) {
      leader.uncommittedBytes += server.log.entry(index).payload().sizeBytes();
    }
    server.becomeLeader(leader);
    trackMembers(leader);
    // The initial membership becomes an entry, so that a server that loses it can get it back.
    append(
        leader,
        server.log.membershipIndex() == 0
            ? new EntryPayload.MembershipChanged(server.log.membership())
            : new EntryPayload.EpochStart());
  }

  void tick(Leader leader) {
    server.electionElapsedTicks = ticksWithoutMajority(leader);
    if (server.isElectionDue()) {
      server.becomeFollower(server.epoch(), NO_NODE);
      return;
    }
    if (leader.transferTarget.isPresent()
        && ++leader.ticksSinceTransfer >= server.config.electionTicks()) {
      leader.transferTarget = OptionalInt.empty();
    }
    if (server.nowTick % server.config.diskCheckTicks() == 0
        && server.writes.isEmpty()
        && !server.log.membership().isSoleVoter(server.self())) {
      // This write reveals a stalled disk on an idle leader.
      server.out.markerChanged();
    }
    if (server.writes.isStalled()) {
      promptSuccessor(leader);
    }
    leader.ticksSinceHeartbeat++;
    if (leader.ticksSinceHeartbeat >= server.config.heartbeatTicks()) {
      sendHeartbeats(leader);
      continueTransfer(leader);
    }
  }

  /**
   * Appends an entry unless the limit on uncommitted bytes is reached or a leadership transfer is
   * in progress.
   */
  ProposalOutcome propose(Leader leader, long proposalId, EntryPayload payload) {
    if (leader.transferTarget.isPresent()) {
      return rejected(proposalId, ProposalOutcome.Reason.TRANSFERRING);
    }
    boolean hasCapacity =
        leader.uncommittedBytes == 0
            || leader.uncommittedBytes + payload.sizeBytes() <= server.config.uncommittedBytesMax();
    if (!hasCapacity) {
      return rejected(proposalId, ProposalOutcome.Reason.TOO_MUCH_UNCOMMITTED);
    }
    append(leader, payload);
    return new ProposalOutcome.Appended(proposalId, server.log.last());
  }

  /** Changes the membership, one server and one change at a time (thesis, section 4.1). */
  ProposalOutcome changeMembership(Leader leader, long proposalId, MembershipChange change) {
    Membership now = server.log.membership();
    Membership after = now.with(change);
    if (after.equals(now) || after.voters().isEmpty()) {
      return rejected(proposalId, ProposalOutcome.Reason.NO_SUCH_CHANGE);
    }
    // Until an entry of this epoch is committed, two majorities might not overlap (thesis,
    // erratum).
    if (server.log.membershipIndex() > server.log.commitIndex()
        || leader.epochStartIndex > server.log.commitIndex()) {
      return rejected(proposalId, ProposalOutcome.Reason.CHANGE_IN_PROGRESS);
    }
    if (change instanceof MembershipChange.AddVoter(int nodeId) && !isCaughtUp(leader, nodeId)) {
      return rejected(proposalId, ProposalOutcome.Reason.NOT_CAUGHT_UP);
    }
    var outcome = propose(leader, proposalId, new EntryPayload.MembershipChanged(after));
    if (outcome instanceof ProposalOutcome.Appended) {
      trackMembers(leader);
      commit(leader);
    }
    return outcome;
  }

  void transfer(Leader leader, int target) {
    int chosen = target == NO_NODE ? mostUpToDateVoter(leader) : target;
    boolean isPossible =
        leader.peers.containsKey(chosen) && server.log.membership().voters().contains(chosen);
    if (isPossible) {
      leader.transferTarget = OptionalInt.of(chosen);
      leader.ticksSinceTransfer = 0;
      continueTransfer(leader);
    }
  }

  void peerExited(Leader leader, int nodeId) {
    Progress peer = leader.peers.get(nodeId);
    if (peer != null) {
      peer.gone();
    }
  }

  /** Records that this server's own log is durable up to the given index. */
  void durable(Leader leader, long index) {
    leader.durableIndex = Math.max(leader.durableIndex, index);
    commit(leader);
  }

  void onAppendResponse(Leader leader, int from, Message.AppendResponse response) {
    Progress peer = leader.peers.get(from);
    if (peer == null) {
      return;
    }
    peer.recordResponse(server.nowTick);
    if (peer.acknowledged(response.matchIndex())) {
      commit(leader);
    }
    replicateTo(leader, from);
    continueTransfer(leader);
  }

  void onAppendRejected(Leader leader, int from, Message.AppendRejected rejected) {
    Progress peer = leader.peers.get(from);
    if (peer == null) {
      return;
    }
    peer.recordResponse(server.nowTick);
    long possibleMatch = server.log.lastPossibleMatch(rejected.hint()).index();
    if (peer.rejected(rejected.rejectedIndex(), possibleMatch, server.log.commitIndex())) {
      sendAppend(from, peer, true);
    }
  }

  void onHeartbeatResponse(Leader leader, int from, Message.HeartbeatResponse response) {
    Progress peer = leader.peers.get(from);
    if (peer == null) {
      return;
    }
    peer.recordResponse(server.nowTick);
    peer.onHeartbeatResponse();
    if (peer.state() == Progress.State.SNAPSHOT) {
      sendChunk(from, peer);
    } else if (peer.match() < server.log.lastIndex()) {
      sendAppend(from, peer, true);
    }
    leader.reads.responded(from, response.readSequence());
    confirmReads(leader);
  }

  /** Counts a peer with a slow disk toward the majority, but not one with a stalled disk. */
  void onStillWriting(Leader leader, int from, Message.StillWriting response) {
    Progress peer = leader.peers.get(from);
    if (peer != null && response.overdueTicks() < server.config.diskStallTicks()) {
      peer.recordResponse(server.nowTick);
    }
  }

  /** Resumes replication at once, because a peer drops all requests while it polls. */
  void onPoll(Leader leader, int from) {
    Progress peer = leader.peers.get(from);
    if (peer != null && peer.state() != Progress.State.SNAPSHOT) {
      peer.onHeartbeatResponse();
      sendAppend(from, peer, true);
    }
  }

  void onSnapshotResponse(Leader leader, int from, Message.SnapshotResponse response) {
    Progress peer = leader.peers.get(from);
    if (peer == null
        || peer.state() != Progress.State.SNAPSHOT
        || peer.sending().position().index() != response.index()) {
      return;
    }
    peer.recordResponse(server.nowTick);
    if (peer.isWaiting() && response.receivedBytes() == peer.sentBytes()) {
      // This is the response to a duplicate chunk. The chunk in flight will get its own response.
      return;
    }
    peer.chunkReceived(response.receivedBytes());
    sendChunk(from, peer);
  }

  void readIndex(Leader leader, int from, long readId) {
    long index = Math.max(server.log.commitIndex(), leader.epochStartIndex);
    if (leader.reads.add(from, readId, index)) {
      sendHeartbeats(leader);
    }
    confirmReads(leader);
  }

  /** Sends new entries and the new commit index to the followers. Called at the end of a step. */
  void flush(Leader leader) {
    if (!leader.hasUnsentUpdates) {
      return;
    }
    leader.hasUnsentUpdates = false;
    leader.peers.forEach((nodeId, peer) -> {
      sendAppend(nodeId, peer, true);
      sendPending(nodeId, peer);
    });
  }

  /** Completes the reads that have become ready. */
  void completeReads(Leader leader) {
    for (LeaderReads.Pending read : leader.reads.takeReady(server.log.commitIndex())) {
      if (read.from() == server.self()) {
        server.out.outcome(new ReadOutcome.Ready(read.readId(), read.index()));
      } else {
        server.send(
            read.from(),
            new Message.ReadIndexResponse(server.epoch(), read.readId(), read.index()));
      }
    }
  }

  private void append(Leader leader, EntryPayload payload) {
    server.append(new Entry(server.log.lastIndex() + 1, server.epoch(), payload));
    leader.uncommittedBytes += payload.sizeBytes();
    leader.hasUnsentUpdates = true;
  }

  private void commit(Leader leader) {
    long index = leader.majorityIndex(server.log.membership(), server.self());
    // Only entries of this epoch are committed by counting replicas (Raft, section 5.4.2 and figure
    // 8).
    boolean isProgress =
        index > server.log.commitIndex() && server.log.epochAt(index) == server.epoch();
    // A new voter counts only once it has its promotion. Otherwise, the loss of this server's disk
    // would leave committed entries only on a server that everyone takes for a learner.
    if (!isProgress || index < server.log.membershipIndex()) {
      return;
    }
    for (long i = server.log.commitIndex() + 1; i <= index; i++) {
      leader.uncommittedBytes -= server.log.entry(i).payload().sizeBytes();
    }
    server.log.commitTo(index);
    leader.hasUnsentUpdates = true;
    boolean isRemoved =
        !server.isVoter() && server.log.membershipIndex() <= server.log.commitIndex();
    if (isRemoved) {
      resign(leader);
    }
  }

  /**
   * Resigns after this server was removed from the voters, and prompts the most up-to-date voter to
   * take over.
   */
  private void resign(Leader leader) {
    flush(leader);
    int successor = mostUpToDateVoter(leader);
    if (successor != NO_NODE) {
      server.send(successor, new Message.TimeoutNow(server.epoch()));
    }
    completeReads(leader);
    server.becomeFollower(server.epoch(), NO_NODE);
  }

  /** Spares the voters their election timeout, because this leader's disk has stalled. */
  private void promptSuccessor(Leader leader) {
    int successor = mostUpToDateVoter(leader);
    if (successor != NO_NODE) {
      server.out.sendAtOnce(successor, new Message.TimeoutNow(server.epoch()));
    }
  }

  private void confirmReads(Leader leader) {
    while (leader.reads.confirm(server.log.membership(), server.self())) {
      sendHeartbeats(leader);
    }
  }

  private void trackMembers(Leader leader) {
    leader.trackMembers(
        server.log.membership(),
        server.self(),
        server.log.lastIndex() + 1,
        server.config.inflightAppendsMax());
  }

  private int ticksWithoutMajority(Leader leader) {
    return Math.toIntExact(
        server.nowTick
            - leader.majorityContactTick(server.log.membership(), server.self(), server.nowTick));
  }

  private boolean isCaughtUp(Leader leader, int nodeId) {
    Progress peer = leader.peers.get(nodeId);
    return peer != null
        && server.isActive(peer)
        && server.log.lastIndex() - peer.match() <= server.config.caughtUpEntries();
  }

  private int mostUpToDateVoter(Leader leader) {
    int best = NO_NODE;
    long bestMatch = -1;
    for (int voter : server.log.membership().voters()) {
      Progress peer = leader.peers.get(voter);
      if (peer != null && server.isActive(peer) && peer.match() > bestMatch) {
        best = voter;
        bestMatch = peer.match();
      }
    }
    return best;
  }

  private void continueTransfer(Leader leader) {
    if (server.role() != leader || leader.transferTarget.isEmpty()) {
      return;
    }
    int target = leader.transferTarget.getAsInt();
    Progress peer = leader.peers.get(target);
    if (peer == null) {
      leader.transferTarget = OptionalInt.empty();
    } else if (peer.match() == server.log.lastIndex()) {
      server.send(target, new Message.TimeoutNow(server.epoch()));
    } else {
      replicateTo(leader, target);
    }
  }

  private void sendHeartbeats(Leader leader) {
    leader.ticksSinceHeartbeat = 0;
    // Responses to the previous heartbeat are one heartbeat interval old, so that interval does not
    // count as missed.
    int ticksSinceContact =
        Math.max(0, server.electionElapsedTicks - server.config.heartbeatTicks());
    // A leader that cannot write cannot commit anything. Its missed heartbeats make the other
    // voters elect one that can.
    boolean waitsForDisk = server.writes.isStalled() || server.isStoringHardState();
    leader.peers.forEach((peer, progress) -> {
      var heartbeat =
          new Message.Heartbeat(
              server.epoch(),
              Math.min(progress.match(), server.log.commitIndex()),
              leader.reads.round(),
              ticksSinceContact);
      if (waitsForDisk) {
        server.send(peer, heartbeat);
      } else {
        server.out.sendAtOnce(peer, heartbeat);
      }
    });
  }

  /** Sends a peer as many pending entries as flow control allows. */
  private void replicateTo(Leader leader, int to) {
    Progress peer = leader.peers.get(to);
    if (server.role() != leader || peer == null) {
      return;
    }
    sendPending(to, peer);
  }

  private void sendPending(int to, Progress peer) {
    while (!peer.isPaused() && peer.next() <= server.log.lastIndex()) {
      sendAppend(to, peer, false);
    }
  }

  private void sendAppend(int to, Progress peer, boolean evenEmpty) {
    if (peer.isPaused()) {
      return;
    }
    if (peer.next() <= server.log.baseIndex()) {
      peer.startSnapshot(server.log.snapshot());
      sendChunk(to, peer);
      return;
    }
    List<Entry> entries = server.log.slice(peer.next(), server.config.appendBytesMax());
    if (entries.isEmpty() && !evenEmpty) {
      return;
    }
    LogPosition previous = server.log.positionAt(peer.next() - 1);
    server.send(
        to,
        new Message.AppendRequest(
            server.epoch(), previous, entries, server.log.impliedCommitIndex()));
    peer.sent(previous.index() + entries.size(), !entries.isEmpty());
  }

  private void sendChunk(int to, Progress peer) {
    if (peer.isWaiting()) {
      return;
    }
    Snapshot snapshot = peer.sending();
    int from = Math.toIntExact(Math.min(peer.sentBytes(), snapshot.data().length));
    int until = Math.min(snapshot.data().length, from + server.config.snapshotChunkBytes());
    server.send(
        to,
        new Message.SnapshotChunk(
            server.epoch(),
            snapshot.position(),
            snapshot.membership(),
            snapshot.data().length,
            from,
            java.util.Arrays.copyOfRange(snapshot.data(), from, until)));
    peer.chunkSent();
  }

  private ProposalOutcome rejected(long proposalId, ProposalOutcome.Reason reason) {
    return new ProposalOutcome.Rejected(proposalId, reason, server.self());
  }
}

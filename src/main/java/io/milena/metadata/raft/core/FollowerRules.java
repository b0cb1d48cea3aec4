package io.milena.metadata.raft.core;

import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.EntryPayload;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.LogPosition;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.Message;
import io.milena.metadata.raft.Snapshot;
import java.util.Optional;

/** Handles append requests, heartbeats and snapshots on a follower (Raft, sections 5.3 and 7). */
final class FollowerRules {
  private final Server server;
  private final Rejoining rejoining;
  private Optional<IncomingSnapshot> incoming = Optional.empty();

  /** The last index that the leader of an epoch has claimed this server to have acknowledged. */
  private LogPosition claimed = LogPosition.START;

  /** The last epoch whose leader lacks entries that this server knows to be committed. */
  private int divergedEpoch;

  FollowerRules(Server server, Rejoining rejoining) {
    this.server = server;
    this.rejoining = rejoining;
  }

  /** Returns whether this server has rejected a leader and has not followed another since. */
  boolean hasDiverged() {
    return divergedEpoch > 0;
  }

  /**
   * Returns whether the message comes from a leader whose log lacks a committed entry. Raft rules
   * that out unless a voter has lost state without noticing. Following that leader would destroy
   * what may be the last copy of the entry.
   */
  boolean rejectsLeader(Message message) {
    RaftLog log = server.log;
    boolean contradicts =
        switch (message) {
          case Message.AppendRequest request ->
              log.contradicts(request.previous())
                  || request.entries().stream()
                      .anyMatch(
                          entry -> log.contradicts(new LogPosition(entry.index(), entry.epoch())));
          case Message.SnapshotChunk chunk -> log.contradicts(chunk.position());
          default -> false;
        };
    if (contradicts && message.epoch() > divergedEpoch) {
      divergedEpoch = message.epoch();
      server.becomeFollower(divergedEpoch, HardState.NO_NODE);
    }
    return hasDiverged() && message.epoch() == divergedEpoch;
  }

  /** Ends the divergence once the log contains an entry of a later leader. */
  void noteAgreement() {
    if (server.log.last().epoch() > divergedEpoch) {
      divergedEpoch = 0;
    }
  }

  void onAppendRequest(int from, Message.AppendRequest request) {
    RaftLog log = server.log;
    if (request.previous().index() < log.commitIndex()) {
      // The request is stale. Committed entries match the log of every leader.
      server.send(from, new Message.AppendResponse(server.epoch(), log.commitIndex()));
      return;
    }
    if (!log.matches(request.previous())) {
      if (claimed.epoch() == server.epoch() && request.previous().index() <= claimed.index()) {
        rejoining.recover();
        return;
      }
      LogPosition hint = log.lastPossibleMatch(request.previous());
      server.send(
          from, new Message.AppendRejected(server.epoch(), request.previous().index(), hint));
      return;
    }
    for (Entry entry : request.entries()) {
      if (entry.index() <= request.commitIndex()
          && entry.payload() instanceof EntryPayload.MembershipChanged(Membership membership)
          && revealsLoss(new LogPosition(entry.index(), entry.epoch()), membership)) {
        rejoining.recover();
        return;
      }
    }
    for (Entry entry : request.entries()) {
      if (log.covers(entry.index())) {
        if (log.epochAt(entry.index()) == entry.epoch()) {
          continue;
        }
        log.truncateFrom(entry.index());
        server.out.truncate(entry.index());
      }
      server.append(entry);
    }
    long matchIndex = request.previous().index() + request.entries().size();
    log.commitTo(Math.min(request.commitIndex(), matchIndex));
    server.send(from, new Message.AppendResponse(server.epoch(), matchIndex));
  }

  void onHeartbeat(int from, Message.Heartbeat heartbeat) {
    if (heartbeat.commitIndex() > server.log.lastIndex()) {
      rejoining.recover();
      return;
    }
    claimed = new LogPosition(heartbeat.commitIndex(), server.epoch());
    // A leader that receives nothing from its followers may still reach them. Its heartbeats must
    // not prevent them from electing a new leader.
    server.electionElapsedTicks = heartbeat.ticksSilent();
    // An old copy of the log may differ from what the leader believes it to be. It is certainly a
    // prefix of the leader's log if it ends with one of the leader's entries.
    if (server.log.last().epoch() == server.epoch()) {
      server.log.commitTo(heartbeat.commitIndex());
    }
    if (!server.writes.isEmpty() || server.out.mustPersist()) {
      server.out.sendAtOnce(
          from, new Message.StillWriting(server.epoch(), server.writes.overdueTicks()));
    }
    server.send(from, new Message.HeartbeatResponse(server.epoch(), heartbeat.readSequence()));
  }

  void onSnapshotChunk(int from, Message.SnapshotChunk chunk) {
    if (chunk.position().index() <= server.log.commitIndex()) {
      incoming = Optional.empty();
      server.send(from, new Message.AppendResponse(server.epoch(), server.log.commitIndex()));
      return;
    }
    if (revealsLoss(chunk.position(), chunk.membership())) {
      rejoining.recover();
      return;
    }
    var transfer =
        incoming.filter(known -> known.accepts(chunk)).orElseGet(() -> new IncomingSnapshot(chunk));
    transfer.add(chunk);
    incoming = Optional.of(transfer);
    if (!transfer.isComplete()) {
      server.send(
          from,
          new Message.SnapshotResponse(
              server.epoch(), chunk.position().index(), transfer.receivedBytes()));
      return;
    }
    incoming = Optional.empty();
    install(transfer.toSnapshot());
    server.send(from, new Message.AppendResponse(server.epoch(), server.log.commitIndex()));
  }

  /**
   * Returns whether this server lacks a committed position at which it was the sole voter, and is
   * not recovering yet. It must store that evidence before the membership, because it would
   * otherwise elect itself after a restart.
   */
  private boolean revealsLoss(LogPosition committed, Membership membership) {
    return membership.isSoleVoter(server.self())
        && server.log.lacks(committed)
        && !rejoining.isRecovering();
  }

  private void install(Snapshot snapshot) {
    if (server.log.matches(snapshot.position())) {
      // The log already contains everything in the snapshot, so retain the entries after it (Raft,
      // figure 13, step 6).
      server.log.commitTo(snapshot.position().index());
      return;
    }
    server.log.install(snapshot);
    server.out.install(snapshot);
  }
}

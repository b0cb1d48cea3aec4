package io.milena.metadata.membership;

import io.milena.metadata.command.MetadataCommand.FenceNode;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.Message;
import io.milena.metadata.raft.core.RaftCore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Determines which nodes the quorum leader fences, and whether this node still follows the metadata
 * log. A node whose process is known to have exited is fenced immediately. Any other node is fenced
 * when it has made no progress for the session timeout. This class is not thread-safe.
 *
 * <p>A node <em>makes progress</em> when it responds to the current leader, and either has all
 * committed entries, has stored more than before, or reports that its disk completes flushes. Other
 * traffic does not count, because a node that can send but not receive still requests votes, and a
 * node that receives no entries may still respond to heartbeats. Every member tracks the progress
 * of the leader, and its responses during the election that follows, so that a new leader knows how
 * long its predecessor has been unresponsive.
 *
 * <p>Time advances only through {@link #advanceClock}, and covers only periods in which this node
 * was running. A node that was paused or blocked on its disk therefore does not fence others for
 * the responses that it could not receive.
 */
public final class NodeLiveness {

  /**
   * The delay before a fence command is retried, for example after it was dropped during a quorum
   * leadership transfer.
   */
  private static final long REPEAT_NANOS = 1_000_000_000;

  /** The session timeout of a node that refuses connections. It covers one heartbeat. */
  private static final int REFUSED_TICKS = 12;

  /**
   * A decision to fence a node.
   *
   * @param reason a human-readable phrase that completes "node 2 ..."
   * @param isNewTimeout whether the node's session has just expired, as opposed to an exit or a
   *     retry
   */
  public record FenceDecision(FenceNode command, String reason, boolean isNewTimeout) {}

  /** How much of the log, and of a snapshot in transfer, a follower has acknowledged. */
  private record Stored(long matchIndex, long snapshotBytes) {}

  /** The last index in the leader's log at a point in time. */
  private record LogEnd(long index, long atNanos) {}

  private final int self;
  private final long sessionTimeoutNanos;
  private final long tickNanos;

  private final Map<Integer, Long> lastProgressNanos = new HashMap<>();
  private final Map<Integer, Long> lastResponseNanos = new HashMap<>();
  private final Map<Integer, Stored> stored = new HashMap<>();
  private final Map<Integer, Long> exitedEpochs = new HashMap<>();

  /** The registration of each node that has refused a connection, and has sent nothing since. */
  private final Map<Integer, Long> refusedEpochs = new HashMap<>();

  /** The end of the leader's log that each follower must reach to count as caught up again. */
  private final Map<Integer, LogEnd> catchUpTargets = new HashMap<>();

  private final Map<Integer, Long> lastCaughtUpNanos = new HashMap<>();

  /** The time of the last fence command for each node epoch. */
  private final Map<Long, Long> fenceRequestedNanos = new HashMap<>();

  /** The highest index that the leader of {@link #announcedEpoch} is known to have. */
  private long announcedIndex;

  private int announcedEpoch;

  /** This node's commit index after the previous request from a leader. */
  private long ownCommitIndex;

  /**
   * The last other leader, unless it has followed this node since, or this node has stopped
   * observing it.
   */
  private int previousLeader = HardState.NO_NODE;

  private long nowNanos;

  /**
   * Creates a tracker.
   *
   * @param self the ID of this node, which never fences itself
   * @param sessionTimeoutNanos the session timeout, measured on this object's clock; 0 disables it
   * @param tickNanos the duration of a Raft tick
   */
  public NodeLiveness(int self, long sessionTimeoutNanos, long tickNanos) {
    this.self = self;
    this.sessionTimeoutNanos = sessionTimeoutNanos;
    this.tickNanos = tickNanos;
  }

  /** Advances the clock by a period in which this node was running. */
  public void advanceClock(long nanos) {
    nowNanos += nanos;
  }

  /**
   * Records a Raft message.
   *
   * @param raft this node's member, which has already processed the message
   * @return whether the message shows that this node follows the leader: it has committed more
   *     entries than before, or it has received all that the leader is known to have, and is
   *     writing them or the leader has seen it store them
   */
  public boolean onMessage(int from, Message message, RaftCore raft) {
    refusedEpochs.remove(from);
    observeElection(from, message, raft);
    if (message.epoch() != raft.epoch()) {
      return false;
    }
    if (raft.isLeader()) {
      onMessageToLeader(from, message, raft);
      return false;
    }
    return from == raft.leaderId() && onMessageFromLeader(from, message, raft);
  }

  /** Keeps the previous leader's silence limited to the time in which this node could notice it. */
  private void observeElection(int from, Message message, RaftCore raft) {
    boolean isResponse =
        message instanceof Message.PreVoteResponse || message instanceof Message.VoteResponse;
    if (isResponse && from == previousLeader) {
      lastProgressNanos.put(from, nowNanos);
    } else if (raft.isWaitingForLeader()) {
      // Only a candidate receives responses, so the previous leader may resume unnoticed.
      previousLeader = HardState.NO_NODE;
    }
  }

  private void onMessageToLeader(int from, Message message, RaftCore raft) {
    Stored before = stored.getOrDefault(from, new Stored(0, 0));
    long snapshotBytes = before.snapshotBytes();
    switch (message) {
      case Message.HeartbeatResponse _, Message.AppendResponse _, Message.AppendRejected _ -> {}
      case Message.SnapshotResponse response -> snapshotBytes = response.receivedBytes();
      case Message.StillWriting(_, int overdueTicks) -> {
        lastResponseNanos.put(from, nowNanos);
        lastProgressNanos.put(from, nowNanos - overdueTicks * tickNanos);
        return;
      }
      default -> {
        return;
      }
    }
    Stored now = new Stored(raft.matchIndex(from), snapshotBytes);
    stored.put(from, now);
    lastResponseNanos.put(from, nowNanos);
    if (from == previousLeader) {
      previousLeader = HardState.NO_NODE;
    }
    // A follower cannot store the entries that wait for this leader's disk.
    if (now.matchIndex() >= raft.commitIndex() || !now.equals(before) || raft.isWritingSlowly()) {
      lastProgressNanos.put(from, nowNanos);
    }
    trackCatchUp(from, now.matchIndex(), new LogEnd(raft.lastIndex(), nowNanos));
  }

  /**
   * Records the latest time whose entries a follower has stored. While the log grows continuously,
   * a healthy follower only ever reaches an earlier end of it.
   */
  private void trackCatchUp(int follower, long matchIndex, LogEnd end) {
    LogEnd target =
        matchIndex >= end.index() ? end : catchUpTargets.computeIfAbsent(follower, _ -> end);
    if (matchIndex >= target.index()) {
      lastCaughtUpNanos.put(follower, target.atNanos());
      catchUpTargets.put(follower, end);
    }
  }

  private boolean onMessageFromLeader(int from, Message message, RaftCore raft) {
    previousLeader = from;
    // A leader makes progress only while a majority responds to it.
    lastProgressNanos.put(from, nowNanos - raft.ticksSinceQuorumContact() * tickNanos);
    if (raft.epoch() != announcedEpoch) {
      announcedEpoch = raft.epoch();
      announcedIndex = 0;
    }
    boolean isAcknowledged = true;
    switch (message) {
      case Message.AppendRequest request ->
          announcedIndex = Math.max(announcedIndex, request.previous().index());
      case Message.SnapshotChunk chunk ->
          announcedIndex = Math.max(announcedIndex, chunk.position().index());
      // A heartbeat's commit index is capped at what the leader has seen this node store. A node
      // whose responses are lost soon receives no more entries, not even the one that fences it.
      case Message.Heartbeat heartbeat ->
          isAcknowledged = heartbeat.commitIndex() >= raft.commitIndex();
      default -> {
        return false;
      }
    }
    boolean hasAdvanced = raft.commitIndex() > ownCommitIndex;
    ownCommitIndex = raft.commitIndex();
    return hasAdvanced
        || ((isAcknowledged || raft.isWriting()) && raft.hasReceived(announcedIndex));
  }

  /**
   * Returns the milliseconds since each node last made progress, on this object's clock. Nodes that
   * this member has never tracked are omitted.
   */
  public Map<Integer, Long> msSinceProgress() {
    return msSince(lastProgressNanos);
  }

  /**
   * Returns the milliseconds since each follower last had all of this leader's entries (KIP-836),
   * on this object's clock. Followers that have not caught up in this epoch are omitted.
   */
  public Map<Integer, Long> msSinceCaughtUp() {
    return msSince(lastCaughtUpNanos);
  }

  private Map<Integer, Long> msSince(Map<Integer, Long> nanosByNode) {
    Map<Integer, Long> elapsedMs = new HashMap<>();
    nanosByNode.forEach((node, at) -> elapsedMs.put(node, (nowNanos - at) / 1_000_000));
    return elapsedMs;
  }

  /**
   * Records that the process with the given registration has exited. Later registrations of the
   * node are not affected.
   */
  public void recordExit(int nodeId, long nodeEpoch) {
    exitedEpochs.merge(nodeId, nodeEpoch, Math::max);
  }

  /**
   * Records that a registered process has refused this node's first connection. It has probably
   * exited before this node started, so it is fenced unless it responds to the next heartbeat.
   */
  public void recordRefusal(int nodeId, long nodeEpoch) {
    refusedEpochs.merge(nodeId, nodeEpoch, Math::max);
  }

  /**
   * Forgets what is known about the nodes that are fenced in a newly applied image. A node that is
   * unfenced later has requested that, which disproves a report of its exit.
   */
  public void observe(MetadataImage image) {
    for (NodeImage node : image.members().values()) {
      if (node.fenced()) {
        exitedEpochs.remove(node.id(), node.nodeEpoch());
        refusedEpochs.remove(node.id(), node.nodeEpoch());
        fenceRequestedNanos.remove(node.nodeEpoch());
      }
    }
  }

  /**
   * Records that this member has become the leader. Followers respond only to the leader, so their
   * timeouts restart now. The previous leader's timeout keeps running, because its missed
   * heartbeats caused the election.
   */
  public void becomeLeader() {
    lastProgressNanos.replaceAll(
        (node, at) -> node == previousLeader ? at : Long.valueOf(nowNanos));
    lastResponseNanos.clear();
    stored.clear();
    catchUpTargets.clear();
    lastCaughtUpNanos.clear();
    fenceRequestedNanos.clear();
  }

  /**
   * Returns the nodes to fence now. A registration is returned again if it is still unfenced after
   * the retry delay.
   *
   * <p>No session expires while the leader has no contact with a majority, because the fault may be
   * its own. It could not commit the decision, but its successor could.
   *
   * @param raft this node's member, which is the leader
   */
  public List<FenceDecision> fenceDecisions(MetadataImage image, RaftCore raft) {
    boolean canExpire = sessionTimeoutNanos > 0 && raft.hasRecentQuorumContact();
    List<FenceDecision> decisions = new ArrayList<>();
    Set<Long> live = new HashSet<>();
    for (NodeImage node : image.members().values()) {
      if (node.fenced() || node.id() == self) {
        continue;
      }
      live.add(node.nodeEpoch());
      Long exitedEpoch = exitedEpochs.get(node.id());
      boolean hasExited = exitedEpoch != null && exitedEpoch == node.nodeEpoch();
      long idleNanos = nowNanos - lastProgressNanos.computeIfAbsent(node.id(), _ -> nowNanos);
      boolean hasRefused = Objects.equals(refusedEpochs.get(node.id()), node.nodeEpoch());
      long timeoutNanos =
          hasRefused
              ? Math.min(sessionTimeoutNanos, REFUSED_TICKS * tickNanos)
              : sessionTimeoutNanos;
      boolean isExpired = canExpire && idleNanos > timeoutNanos;
      Long requestedAt = fenceRequestedNanos.get(node.nodeEpoch());
      if ((hasExited || isExpired)
          && (requestedAt == null || nowNanos - requestedAt >= REPEAT_NANOS)) {
        fenceRequestedNanos.put(node.nodeEpoch(), nowNanos);
        decisions.add(
            new FenceDecision(
                new FenceNode(node.id(), node.nodeEpoch()),
                hasExited ? describeExit(node) : describeTimeout(node, idleNanos),
                !hasExited && requestedAt == null));
      }
    }
    fenceRequestedNanos.keySet().retainAll(live);
    return decisions;
  }

  private static String describeExit(NodeImage node) {
    return node.controlledShutdown()
        ? "has stopped"
        : "has exited: its connections were closed and its port refuses new ones";
  }

  private String describeTimeout(NodeImage node, long idleNanos) {
    Long respondedAt = lastResponseNanos.get(node.id());
    boolean isResponding = respondedAt != null && nowNanos - respondedAt < idleNanos / 2;
    return (isResponding
            ? "responds to heartbeats, but has not stored the metadata that it lacks for "
            : "has not responded to heartbeats for ")
        + idleNanos / 1_000_000
        + " ms";
  }
}

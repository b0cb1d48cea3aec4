package io.milena.metadata.membership;

import io.milena.metadata.command.MetadataCommand.FenceNode;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.placement.NodeUptimeTracker;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Determines which nodes the quorum leader fences. A node whose process is known to have exited is
 * fenced immediately, and a node that misses heartbeats is fenced after a timeout. Every quorum
 * member tracks heartbeats, so that a new leader knows how long the previous leader has been
 * unresponsive. This class is not thread-safe.
 *
 * <p>Time advances only through {@link #advanceClock}, and covers only periods in which this node
 * was running. A node that was paused or blocked on its disk therefore does not fence others for
 * the heartbeats that it could not receive.
 */
public final class NodeLiveness {

  /**
   * The delay before a fence command is retried, for example after it was dropped during a quorum
   * leadership transfer.
   */
  private static final long REPEAT_NANOS = 1_000_000_000;

  /**
   * The grace period after a node starts. The process is still loading classes and may send
   * heartbeats irregularly on a busy machine. Fencing it would force it to start over, and could
   * leave partitions with too few replicas during a rolling restart.
   */
  private static final long STARTUP_GRACE_NANOS = 5_000_000_000L;

  /**
   * A node with other activity within this window is considered slow rather than failed. A node
   * that no longer receives anything still responds to earlier requests up to half a second later.
   * That delay plus this window must fit within the heartbeat timeout, or such a node would be
   * fenced later than it would be without this rule.
   */
  private static final long RECENT_ACTIVITY_NANOS = 500_000_000;

  /**
   * The factor by which the heartbeat timeout is extended for a recently started or active node.
   * The extension is bounded, because a process may keep replicating while it no longer handles
   * metadata.
   */
  private static final int GRACE_TIMEOUT_FACTOR = 3;

  private static final int NO_NODE = -1;
  private static final long NEVER = -1;

  /**
   * A decision to fence a node.
   *
   * @param reason a human-readable phrase that completes "node 2 ..."
   */
  public record FenceDecision(FenceNode command, String reason) {}

  private final int self;
  private final long heartbeatTimeoutNanos;

  private final Map<Integer, Long> lastHeartbeatNanos = new HashMap<>();
  private final Map<Integer, Long> lastActivityNanos = new HashMap<>();
  private final Map<Integer, Long> exitedEpochs = new HashMap<>();

  /** The uptime of the unfenced nodes. */
  private final NodeUptimeTracker uptimes = new NodeUptimeTracker();

  /** The time of the last fence command for each node epoch. */
  private final Map<Long, Long> fenceRequestedNanos = new HashMap<>();

  private long firstImageNanos = NEVER;
  private int lastLeader = NO_NODE;
  private long leadsSinceNanos;
  private long nowNanos;

  /**
   * Creates a tracker.
   *
   * @param self the ID of this node, which never fences itself
   * @param heartbeatTimeoutNanos the heartbeat timeout, measured on this object's clock; 0 disables
   *     it
   */
  public NodeLiveness(int self, long heartbeatTimeoutNanos) {
    this.self = self;
    this.heartbeatTimeoutNanos = heartbeatTimeoutNanos;
  }

  /** Advances the clock by a period in which this node was running. */
  public void advanceClock(long nanos) {
    nowNanos += nanos;
  }

  /**
   * Records which incarnations have started. Every member does so, because any of them may become
   * the leader. Nodes in the first non-empty image started at an unknown time before this process,
   * and get no grace period.
   */
  public void observe(MetadataImage image) {
    if (firstImageNanos == NEVER && !image.nodes().isEmpty()) {
      firstImageNanos = nowNanos;
    }
    uptimes.observe(image, node -> !node.fenced(), nowNanos);
  }

  /** Records that a metadata quorum message arrived from a node. */
  public void recordHeartbeat(int nodeId) {
    lastHeartbeatNanos.put(nodeId, nowNanos);
  }

  /** Records activity of a node other than a metadata quorum message. */
  public void recordActivity(int nodeId) {
    lastActivityNanos.put(nodeId, nowNanos);
  }

  /**
   * Returns the milliseconds since the last message from each node, on this object's clock. Nodes
   * that have never sent one are omitted.
   */
  public Map<Integer, Long> msSinceHeartbeat() {
    Map<Integer, Long> idleMs = new HashMap<>();
    lastHeartbeatNanos.forEach(
        (node, received) -> idleMs.put(node, (nowNanos - received) / 1_000_000));
    return idleMs;
  }

  /**
   * Records that the process with the given registration has exited. Later registrations of the
   * node are not affected.
   */
  public void recordExit(int nodeId, long nodeEpoch) {
    exitedEpochs.merge(nodeId, nodeEpoch, Math::max);
  }

  /**
   * Records that this member has become the leader. Followers send messages only to the leader, so
   * their timeouts restart now. The previous leader's timeout keeps running, because its missed
   * heartbeats caused the election.
   */
  public void becomeLeader(int lastLeader) {
    this.lastLeader = lastLeader;
    leadsSinceNanos = nowNanos;
    lastHeartbeatNanos.replaceAll(
        (node, received) -> node == lastLeader ? received : Long.valueOf(nowNanos));
    fenceRequestedNanos.clear();
  }

  /**
   * Returns the nodes to fence now. A registration is returned again if it is still unfenced after
   * the retry delay.
   */
  public List<FenceDecision> fenceDecisions(MetadataImage image) {
    List<FenceDecision> verdicts = new ArrayList<>();
    Set<Long> live = new HashSet<>();
    for (NodeImage node : image.nodes().values()) {
      if (node.fenced() || node.id() == self) {
        continue;
      }
      live.add(node.nodeEpoch());
      String reason = reason(node);
      if (!reason.isEmpty() && isFenceRequestDue(node.nodeEpoch())) {
        verdicts.add(new FenceDecision(new FenceNode(node.id(), node.nodeEpoch()), reason));
      }
    }
    fenceRequestedNanos.keySet().retainAll(live);
    return verdicts;
  }

  private String reason(NodeImage node) {
    Long exitedEpoch = exitedEpochs.get(node.id());
    if (exitedEpoch != null && exitedEpoch == node.nodeEpoch()) {
      if (node.controlledShutdown()) {
        return "has stopped";
      }
      return "has exited: its connections were closed and its port refuses new ones";
    }
    long idleNanos = nowNanos - lastHeartbeatNanos.computeIfAbsent(node.id(), _ -> nowNanos);
    return heartbeatTimeoutNanos > 0
            && idleNanos > heartbeatTimeoutNanos
            && !isInGracePeriod(node, idleNanos)
        ? "has sent no heartbeat for " + idleNanos / 1_000_000 + " ms"
        : "";
  }

  private boolean isInGracePeriod(NodeImage node, long idleNanos) {
    return idleNanos <= GRACE_TIMEOUT_FACTOR * heartbeatTimeoutNanos
        && (isRecentlyActive(node) || isRecentlyStarted(node));
  }

  private boolean isRecentlyActive(NodeImage node) {
    Long saw = lastActivityNanos.get(node.id());
    return saw != null && nowNanos - saw < RECENT_ACTIVITY_NANOS;
  }

  /**
   * Returns whether a node is in its startup grace period. The previous leader gets none unless it
   * has restarted since the election, because the cluster has already waited for it.
   */
  private boolean isRecentlyStarted(NodeImage node) {
    long since = uptimes.since(node, nowNanos - STARTUP_GRACE_NANOS);
    return since > firstImageNanos
        && nowNanos - since < STARTUP_GRACE_NANOS
        && (node.id() != lastLeader || since >= leadsSinceNanos);
  }

  private boolean isFenceRequestDue(long nodeEpoch) {
    Long probedAt = fenceRequestedNanos.get(nodeEpoch);
    if (probedAt != null && nowNanos - probedAt < REPEAT_NANOS) {
      return false;
    }
    fenceRequestedNanos.put(nodeEpoch, nowNanos);
    return true;
  }
}

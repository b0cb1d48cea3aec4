package io.milena.metadata.membership;

import io.milena.metadata.command.MetadataCommand.UnfenceNode;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.raft.RaftStatus;
import org.apache.kafka.common.Uuid;

/**
 * Decides what a running node does when it is no longer live in the metadata. A fenced node keeps
 * its registration, and requests to be unfenced once it has caught up with the metadata log, as in
 * KIP-631. It registers again only if its registration was removed or replaced.
 *
 * <p>These rules apply after the node's first unfencing, which is part of its startup. This class
 * is not thread-safe.
 */
public final class Rejoin {

  private static final long NO_TARGET = -1;

  /** The next step of a node. */
  public sealed interface Step {}

  /** The steps that require no request to the metadata quorum. */
  public enum Wait implements Step {
    /** The node is live, or is shutting down. */
    NOTHING_TO_DO,
    /** The node is fenced, and has not caught up yet. */
    CATCHING_UP
  }

  /** The node submits the command, and repeats it for as long as this step is returned. */
  public record Unfence(UnfenceNode command) implements Step {}

  /**
   * The node ends its incarnation and registers a new one.
   *
   * @param reason a human-readable explanation
   */
  public record RegisterAgain(String reason) implements Step {}

  private final int nodeId;
  private final Uuid incarnation;
  private long targetIndex = NO_TARGET;

  public Rejoin(int nodeId, Uuid incarnation) {
    this.nodeId = nodeId;
    this.incarnation = incarnation;
  }

  /**
   * Returns the next step.
   *
   * @param image the node's latest image
   * @param isCaughtUp the result of {@link #isCaughtUp}, or false if it is unknown
   */
  public Step next(MetadataImage image, boolean isCaughtUp) {
    NodeImage node = image.members().get(nodeId);
    if (node == null) {
      return new RegisterAgain("it was unregistered");
    }
    if (!node.incarnation().equals(incarnation)) {
      return new RegisterAgain(
          "another process at %s registered as node %d: check whether it is running on a copy of this data directory"
              .formatted(node.clusterAddress(), nodeId));
    }
    if (!node.fenced() || node.controlledShutdown()) {
      targetIndex = NO_TARGET;
      return Wait.NOTHING_TO_DO;
    }
    return isCaughtUp ? new Unfence(new UnfenceNode(nodeId, node.nodeEpoch())) : Wait.CATCHING_UP;
  }

  /**
   * Returns whether the node has applied the committed entries, and the leader has seen it store
   * them. A node whose disk is stalled applies entries without acknowledging them, and would be
   * fenced again immediately.
   *
   * <p>The target is the commit index of the first status that the node did not match, so that a
   * log that grows continuously does not keep the node fenced.
   *
   * @param leader a status that the node has just received from the metadata leader
   * @param appliedIndex the last Raft entry that the node has applied
   */
  public boolean isCaughtUp(RaftStatus leader, long appliedIndex) {
    if (leader.role() != RaftStatus.RoleName.LEADER) {
      return false;
    }
    if (targetIndex == NO_TARGET) {
      targetIndex = leader.commitIndex();
    }
    RaftStatus.Peer self = leader.peers().get(nodeId);
    boolean isAcknowledged =
        leader.nodeId() == nodeId
            || (self != null && self.isActive() && self.matchIndex() >= targetIndex);
    if (!isAcknowledged || appliedIndex < targetIndex) {
      return false;
    }
    targetIndex = NO_TARGET;
    return true;
  }
}

package io.milena.broker.monitor.health;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import java.util.Optional;

/**
 * Decides whether a node that has started is ready. It must be neither isolated nor fenced, and
 * must have rejoined its ISRs since it was last fenced. Leaving an ISR for another reason does not
 * withdraw readiness, because one slow leader could otherwise remove all nodes from a load
 * balancer. This class is thread-safe.
 */
public final class ReadinessCheck {

  private static final long NEVER = -1;

  private final int nodeId;

  /** The number of fencings when the node was last seen in all of its ISRs. */
  private volatile long caughtUpAtFencings = NEVER;

  public ReadinessCheck(int nodeId) {
    this.nodeId = nodeId;
  }

  /**
   * Returns why a node cannot lead partitions, or empty if it can.
   *
   * @param isIsolated whether it has lost the metadata quorum, and the other brokers may be
   *     continuing without it
   */
  public static Optional<String> exclusion(MetadataImage image, int nodeId, boolean isIsolated) {
    if (isIsolated) {
      return Optional.of("isolated: this node does not receive the metadata quorum's log");
    }
    NodeImage node = image.members().get(nodeId);
    return node == null || node.fenced()
        ? Optional.of("fenced: this node is catching up with the metadata")
        : Optional.empty();
  }

  /**
   * Returns why the node is not ready, or empty if it is.
   *
   * @param isIsolated see {@link #exclusion}
   * @param fencings how often the node has been fenced since its startup, read before the image
   */
  public Optional<String> problem(long fencings, MetadataImage image, boolean isIsolated) {
    Optional<String> exclusion = exclusion(image, nodeId, isIsolated);
    if (exclusion.isPresent() || caughtUpAtFencings == fencings) {
      return exclusion;
    }
    int behind = new NodeHealth(image, nodeId).partitionsCatchingUp();
    if (behind > 0) {
      return Optional.of("catching up: not in the ISR of %d partition(s)".formatted(behind));
    }
    caughtUpAtFencings = fencings;
    return Optional.empty();
  }
}

package io.milena.metadata.placement;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Tracks when this process first saw each running incarnation of a node. This class is not
 * thread-safe.
 */
public final class NodeUptimeTracker {

  /** The time at which each node epoch was first seen. */
  private Map<Long, Long> sinceNanos = Map.of();

  /**
   * Records the incarnations in an image, and forgets those that have ended.
   *
   * @param continues tests whether a node counts as running
   * @param nowNanos the time on a monotonic clock, which must be the same clock for every call
   */
  public void observe(MetadataImage image, Predicate<NodeImage> continues, long nowNanos) {
    Map<Long, Long> now = new HashMap<>();
    for (NodeImage node : image.nodes().values()) {
      if (continues.test(node)) {
        now.put(node.nodeEpoch(), since(node, nowNanos));
      }
    }
    sinceNanos = now;
  }

  /**
   * Returns when the node's current incarnation was first seen, or {@code otherwise} if it has not
   * been seen.
   */
  public long since(NodeImage node, long otherwise) {
    return sinceNanos.getOrDefault(node.nodeEpoch(), otherwise);
  }
}

package io.milena.metadata.membership;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks which nodes are active, based on their traffic other than metadata quorum messages. Quorum
 * messages pass through many stages, and may arrive a second late from a process that is still
 * loading classes on a busy machine. This class is thread-safe.
 */
public final class PeerActivityTracker {

  private final Set<Integer> nodes = ConcurrentHashMap.newKeySet();

  /** Records activity of a node. */
  public void recordActivity(int nodeId) {
    // Replication reports the same few nodes constantly, so most calls avoid the write.
    if (!nodes.contains(nodeId)) {
      nodes.add(nodeId);
    }
  }

  /** Returns and clears the nodes that were active since the previous call. */
  public Set<Integer> take() {
    Set<Integer> taken = new HashSet<>(nodes);
    nodes.removeAll(taken);
    return taken;
  }
}

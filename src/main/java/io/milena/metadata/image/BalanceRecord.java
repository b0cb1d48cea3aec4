package io.milena.metadata.image;

import java.util.List;
import org.apache.kafka.common.Uuid;

/** A change to the {@link BalanceImage}. */
public sealed interface BalanceRecord {

  /** Sets the mode of a registered node. */
  record ModeChanged(int nodeId, NodeMode mode) implements BalanceRecord {}

  /** Sets the placement mark of some partitions of a topic. */
  record PlacementMarked(Uuid topicId, List<Integer> partitions, PlacementMark mark)
      implements BalanceRecord {
    public PlacementMarked {
      partitions = List.copyOf(partitions);
    }
  }

  /** Records that a log directory belonged to a node that has been decommissioned. */
  record DirectoryRetired(Uuid directoryId) implements BalanceRecord {}

  /** Sets {@link BalanceImage#rebalanceRequests} and {@link BalanceImage#awaitedNodes}. */
  record RebalanceChanged(int requests, List<Integer> awaitedNodes) implements BalanceRecord {
    public RebalanceChanged {
      awaitedNodes = List.copyOf(awaitedNodes);
    }
  }

  /** Adds a topic to {@link BalanceImage#growingTopics}, or removes it. Requires level 11. */
  record GrowthChanged(Uuid topicId, boolean grows) implements BalanceRecord {}
}

package io.milena.metadata.placement;

import io.milena.metadata.config.ReplicaSetConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.List;
import java.util.Map;

/**
 * Checks whether an ISR is large enough for its replica set to run for a few seconds without
 * another member. It must contain a majority of the replicas, and satisfy {@code
 * min.insync.replicas}. An instance evaluates one image.
 */
public final class IsrSufficiency {

  private final MetadataImage image;
  private final Map<Integer, Integer> minIsrBySet;

  public IsrSufficiency(MetadataImage image) {
    this.image = image;
    // No static configuration is needed, because the cluster default is stored in the image.
    this.minIsrBySet = ReplicaSetConfigs.minIsrBySet(image, Map.of());
  }

  /** Returns whether the given ISR is sufficient for a set. */
  public boolean isMetBy(List<Integer> inSync, ReplicaSetImage set) {
    int assigned = set.replicas().size() - set.addingReplicas().size();
    int minIsr = set.minInSyncReplicas(minIsrBySet.getOrDefault(set.id(), 1));
    return inSync.size() >= Math.max(minIsr, assigned / 2 + 1);
  }

  /**
   * Returns whether removing a node would leave some set with an insufficient ISR, while another
   * live replica of that set may soon catch up.
   */
  public boolean isStillNeeded(int leaving) {
    return image.replicaSets().values().stream()
        .filter(set -> set.isr().contains(leaving) && minIsrBySet.containsKey(set.id()))
        .anyMatch(set ->
            !isMetBy(set.isr().stream().filter(node -> node != leaving).toList(), set)
                && set.replicas().stream().anyMatch(node -> mayJoin(set, node)));
  }

  private boolean mayJoin(ReplicaSetImage set, int node) {
    return !set.isr().contains(node) && !set.offline().contains(node) && image.canLead(node);
  }
}

package io.milena.cluster;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.placement.LoadBalance;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * The distribution of load over a cluster's nodes, for display. Load is the CPU time that leaders
 * spend on clients, in microseconds per second.
 *
 * @param byNode the load of each node that can lead
 * @param placed the replica sets whose leader was placed by load, sorted by ID
 */
public record LoadInfo(Map<Integer, Long> byNode, List<PlacedSet> placed) {

  /**
   * A set for which load balancing has chosen a leader other than the preferred one.
   *
   * @param leader the current leader, or {@link ReplicaSetImage#NO_LEADER}
   * @param load the load of the set
   */
  public record PlacedSet(
      int id, int partitions, int preferredLeader, int placedLeader, int leader, long load) {}

  public LoadInfo {
    byNode = Map.copyOf(byNode);
    placed = List.copyOf(placed);
  }

  /** Computes the distribution from an image and the load of its sets. */
  public static LoadInfo of(MetadataImage image, Map<Integer, Long> loadBySet) {
    List<PlacedSet> placed =
        image.replicaSets().values().stream()
            .filter(ReplicaSetImage::isPlaced)
            .sorted(Comparator.comparingInt(ReplicaSetImage::id))
            .map(set ->
                new PlacedSet(
                    set.id(),
                    partitions(image, set.id()),
                    set.replicas().getFirst(),
                    set.placedLeader(),
                    set.leader(),
                    loadBySet.getOrDefault(set.id(), 0L)))
            .toList();
    return new LoadInfo(LoadBalance.loadByNode(image, loadBySet), placed);
  }

  private static int partitions(MetadataImage image, int setId) {
    return (int)
        image.topicsById().values().stream()
            .flatMap(topic -> topic.partitions().stream())
            .filter(partition -> partition.replicaSetId() == setId)
            .count();
  }
}

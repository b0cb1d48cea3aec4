package io.milena.replication.actor.scrub;

import io.milena.log.scrub.RepairSources;
import io.milena.log.scrub.VerifiedBatches;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.actor.replica.ReplicaHandle;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The other replicas of a local replica, according to the metadata.
 *
 * @param isUrgent whether the local replica may leave an ISR that is then too small for producers
 */
record ReplicaSources(
    int nodeId,
    ReplicaHandle replica,
    boolean isUrgent,
    Supplier<MetadataImage> images,
    PeerReader peers)
    implements RepairSources {

  @Override
  public List<Source> list() {
    ReplicaSetImage set = set();
    ReplicaConfig config = replica.config();
    if (set == null || config == null) {
      return List.of();
    }
    return of(set, nodeId, isUrgent ? 1 : set.minInSyncReplicas(config.minInSyncReplicas()));
  }

  /** See {@link ReplicaHandle#othersLack}. Unlike {@link #list}, this includes offline replicas. */
  boolean allLack(long offset) {
    ReplicaSetImage set = set();
    return set != null
        && set.replicas().stream().allMatch(node -> node == nodeId || lacks(node, offset));
  }

  private boolean lacks(int node, long offset) {
    try {
      return read(node, offset, false).lacks(offset);
    } catch (IOException unavailable) {
      return false;
    }
  }

  /** Returns null if the partition has been deleted. */
  private @Nullable ReplicaSetImage set() {
    MetadataImage image = images.get();
    TopicImage topic = image.topic(replica.topicId());
    int partition = replica.partition().partition();
    return topic == null || partition >= topic.partitions().size()
        ? null
        : image.replicaSetOf(topic.partitions().get(partition));
  }

  /**
   * Returns the other replicas of a set, the in-sync ones first.
   *
   * @param othersNeeded how many replicas must remain in the ISR if this node leaves it
   */
  static List<Source> of(ReplicaSetImage set, int nodeId, int othersNeeded) {
    boolean mayLeave = !set.isr().contains(nodeId) || set.isr().size() > othersNeeded;
    return set.replicas().stream()
        .filter(node -> node != nodeId && !set.offline().contains(node))
        .map(node -> {
          boolean isInSync = set.isr().contains(node);
          // A follower copies from the leader. Any in-sync replica can succeed a leader.
          boolean isCopied = set.leader() == node || set.leader() == nodeId;
          return new Source(node, isInSync, mayLeave && isInSync && isCopied);
        })
        .sorted(Comparator.comparing(source -> !source.isInSync()))
        .toList();
  }

  @Override
  public VerifiedBatches read(int source, long offset, boolean withBytes) throws IOException {
    return peers.read(source, replica.topicId(), replica.partition(), offset, withBytes);
  }
}

package io.milena.replication.actor.scrub;

import akka.stream.javadsl.Source;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.replication.RemoteLogs;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.scrub.RepairSources;
import io.milena.storage.scrub.VerifiedBatches;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The other replicas of a local replica and its copy in the bucket, according to the metadata.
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
  /** The bucket is expected to respond, so a repair is postponed while it is unavailable. */
  private static final Source BUCKET = new Source(-1, true, false);

  @Override
  public List<Source> list() {
    ReplicaSetImage set = setOf(replica, images.get());
    ReplicaConfig config = replica.config();
    if (set == null || config == null) {
      return List.of();
    }
    List<Source> others =
        of(set, nodeId, isUrgent ? 1 : set.minInSyncReplicas(config.minInSyncReplicas()));
    return replica.tierPointer().manifest() == null
        ? others
        : Stream.concat(others.stream(), Stream.of(BUCKET)).toList();
  }

  /** Returns the replica set of a replica's partition, or null if its topic has been deleted. */
  static @Nullable ReplicaSetImage setOf(ReplicaHandle replica, MetadataImage image) {
    TopicImage topic = image.topic(replica.topicId());
    int partition = replica.partition().partition();
    return topic == null || partition >= topic.partitions().size()
        ? null
        : image.replicaSetOf(topic.partitions().get(partition));
  }

  /**
   * Returns the other replicas of a set, the in-sync ones first. Offline replicas are included,
   * because one that waits for its own repair may have the only valid copy of a batch.
   *
   * @param othersNeeded how many replicas must remain in the ISR if this node leaves it
   */
  static List<Source> of(ReplicaSetImage set, int nodeId, int othersNeeded) {
    // If all replicas are in sync, waiting cannot help, and the readers would be blocked forever.
    boolean mayLeave =
        !set.isr().contains(nodeId)
            || set.isr().size() > Math.min(othersNeeded, set.replicas().size() - 1);
    return set.replicas().stream()
        .filter(node -> node != nodeId)
        .map(node -> {
          boolean isInSync = set.isr().contains(node);
          // A follower copies from the leader. Any in-sync replica can succeed a leader.
          boolean isCopied = set.leader() == node || set.leader() == nodeId;
          // Followers cannot join the ISR of a leader whose end is corrupt, but an eligible one has
          // all committed records and can succeed it.
          boolean isEligible =
              set.isr().equals(List.of(nodeId))
                  && set.state(node).isComplete()
                  && !set.offline().contains(node);
          return new Source(node, isInSync, isCopied && (isEligible || (mayLeave && isInSync)));
        })
        .sorted(Comparator.comparing(source -> !source.isInSync()))
        .toList();
  }

  @Override
  public VerifiedBatches read(int source, long offset, boolean withBytes) throws IOException {
    if (source != BUCKET.nodeId()) {
      return peers.read(source, replica.topicId(), replica.partition(), offset, withBytes);
    }
    // The bucket can replace batches, but no log can be copied from it.
    RemoteLogs remote = replica.remote();
    return remote != null && withBytes
        ? remote.read(replica.tierPointer(), offset)
        : VerifiedBatches.none();
  }
}

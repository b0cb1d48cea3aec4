package io.milena.metadata.balance;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.Uuid;

/**
 * The disk usage that the nodes reported for one metadata image. It is filled once and then only
 * read. This class is not thread-safe.
 */
public final class ClusterUsage {

  private record PartitionKey(Uuid topicId, int partition) {}

  private record ReplicaKey(Uuid topicId, int partition, int nodeId) {}

  private final MetadataImage image;
  private final Map<Integer, List<Volume>> volumes = new HashMap<>();
  private final Map<Uuid, long[]> sizes = new HashMap<>();
  private final Map<ReplicaKey, Long> copied = new HashMap<>();
  private final Set<Integer> receivers = new HashSet<>();
  private final Set<PartitionKey> withLongLocks = new HashSet<>();
  private final Set<ReplicaKey> corrupt = new HashSet<>();

  public ClusterUsage(MetadataImage image) {
    this.image = image;
    image.topicsById().forEach((id, topic) -> sizes.put(id, new long[topic.partitions().size()]));
    image.replicaSets().values().forEach(set -> receivers.addAll(set.addingReplicas()));
  }

  public MetadataImage image() {
    return image;
  }

  /** Records the usable volumes of a node. A node without this report receives no replicas. */
  public void addNode(int nodeId, List<Volume> nodeVolumes) {
    volumes.put(nodeId, List.copyOf(nodeVolumes));
  }

  /**
   * Records the size of a replica. Replicas that the image does not know are ignored.
   *
   * @param hasLongLocks whether a share group runs long jobs on it, which a move would restart
   */
  public void addReplica(
      int nodeId, Uuid topicId, int partition, long sizeBytes, boolean hasLongLocks) {
    long[] ofTopic = sizes.get(topicId);
    if (ofTopic == null || partition < 0 || partition >= ofTopic.length) {
      return;
    }
    ofTopic[partition] = Math.max(ofTopic[partition], sizeBytes);
    if (receivers.contains(nodeId) && isAdding(nodeId, topicId, partition)) {
      copied.put(new ReplicaKey(topicId, partition, nodeId), sizeBytes);
    }
    if (hasLongLocks) {
      withLongLocks.add(new PartitionKey(topicId, partition));
    }
  }

  /** Records that a replica has corruption that its node has found and could not repair. */
  public void addCorruptReplica(int nodeId, Uuid topicId, int partition) {
    corrupt.add(new ReplicaKey(topicId, partition, nodeId));
  }

  private boolean isAdding(int nodeId, Uuid topicId, int partition) {
    TopicImage topic = Objects.requireNonNull(image.topic(topicId));
    return image.replicaSetOf(topic.partitions().get(partition)).addingReplicas().contains(nodeId);
  }

  /** Returns whether the disks of any node are fuller than a percentage. */
  public boolean isAnyNodeAbove(int percent) {
    return volumes.values().stream().anyMatch(each -> Volume.sum(each).bytesAbove(percent) > 0);
  }

  boolean hasReported(int nodeId) {
    return volumes.containsKey(nodeId);
  }

  List<Volume> volumes(int nodeId) {
    return volumes.getOrDefault(nodeId, List.of());
  }

  /** Returns the size of the largest replica of a partition. */
  long sizeBytes(Uuid topicId, int partition) {
    long[] ofTopic = sizes.get(topicId);
    return ofTopic == null ? 0 : ofTopic[partition];
  }

  /** Returns the current size of a replica that a reassignment is adding. */
  long copiedBytes(Uuid topicId, int partition, int nodeId) {
    return copied.getOrDefault(new ReplicaKey(topicId, partition, nodeId), 0L);
  }

  boolean isCorrupt(Uuid topicId, int partition, int nodeId) {
    return !corrupt.isEmpty() && corrupt.contains(new ReplicaKey(topicId, partition, nodeId));
  }

  boolean hasLongLocks(Uuid topicId, int partition) {
    return !withLongLocks.isEmpty() && withLongLocks.contains(new PartitionKey(topicId, partition));
  }
}

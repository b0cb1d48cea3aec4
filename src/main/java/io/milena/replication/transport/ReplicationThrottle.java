package io.milena.replication.transport;

import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.replication.Replica;
import io.milena.replication.ReplicationQuota;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;

/**
 * Applies the replication throttles of KIP-73. The replicas listed in a topic's {@code
 * leader.replication.throttled.replicas} and {@code follower.replication.throttled.replicas} are
 * limited to the node's {@code leader.replication.throttled.rate} and {@code
 * follower.replication.throttled.rate}. Followers in the ISR are never throttled, so that a
 * reassignment does not delay acknowledgements. It must be subscribed to metadata images. This
 * class is thread-safe.
 */
public final class ReplicationThrottle implements MetadataService.MetadataListener {

  static final String LEADING = "leader.replication.throttled.replicas";
  static final String FOLLOWING = "follower.replication.throttled.replicas";
  private static final String ALL = "*";

  private final int nodeId;
  private final Side leading = new Side();
  private final Side following = new Side();
  private volatile MetadataImage image = MetadataImage.EMPTY;

  /** The throttle state of either the leader side or the follower side. */
  private static final class Side {
    final ReplicationQuota quota = new ReplicationQuota();

    /** The throttled partitions, by topic. */
    final Map<String, Throttled> topics = new ConcurrentHashMap<>();
  }

  /** The throttled partitions of a topic. A null set means all of them. */
  private record Throttled(@Nullable Set<Integer> partitions) {
    boolean contains(int partition) {
      return partitions == null || partitions.contains(partition);
    }
  }

  public ReplicationThrottle(int nodeId) {
    this.nodeId = nodeId;
  }

  /**
   * Sets the rates.
   *
   * @param leadingRate {@code leader.replication.throttled.rate}, in bytes per second
   * @param followingRate {@code follower.replication.throttled.rate}, in bytes per second
   */
  public void limit(long leadingRate, long followingRate, long nowNanos) {
    leading.quota.limit(leadingRate, nowNanos);
    following.quota.limit(followingRate, nowNanos);
  }

  @Override
  public void onImage(MetadataDelta delta, MetadataImage newest) {
    image = newest;
    for (ConfigResource resource : delta.configs()) {
      if (resource.type() == ConfigResource.Type.TOPIC) {
        Map<String, String> overrides = newest.overrides(resource);
        update(leading, resource.name(), overrides.get(LEADING));
        update(following, resource.name(), overrides.get(FOLLOWING));
      }
    }
  }

  private void update(Side side, String topic, @Nullable String list) {
    Throttled throttled = list == null ? null : parse(list);
    if (throttled == null) {
      side.topics.remove(topic);
    } else {
      side.topics.put(topic, throttled);
    }
  }

  /**
   * Returns the partitions that a throttled-replicas list names for this node, or null if there are
   * none.
   */
  private @Nullable Throttled parse(String list) {
    if (list.trim().equals(ALL)) {
      return new Throttled(null);
    }
    Set<Integer> partitions = new HashSet<>();
    for (String entry : list.split(",", -1)) {
      int colon = entry.indexOf(':');
      if (colon > 0 && Integer.parseInt(entry.substring(colon + 1).trim()) == nodeId) {
        partitions.add(Integer.parseInt(entry.substring(0, colon).trim()));
      }
    }
    return partitions.isEmpty() ? null : new Throttled(Set.copyOf(partitions));
  }

  /** Returns how long a local leader must wait before sending records to a follower, or 0. */
  long leadingDelayMs(Replica leader, int follower, long nowNanos) {
    return isThrottled(leading, leader, follower) ? leading.quota.delayMs(nowNanos) : 0;
  }

  /** Records bytes that a local leader has sent to a follower. */
  void sent(Replica leader, int follower, long bytes, long nowNanos) {
    if (isThrottled(leading, leader, follower)) {
      leading.quota.record(bytes, nowNanos);
    }
  }

  /** Returns how long a local follower must wait before fetching, or 0. */
  long followingDelayMs(Replica follower, long nowNanos) {
    return isThrottled(following, follower, nodeId) ? following.quota.delayMs(nowNanos) : 0;
  }

  /** Records bytes that a local follower has received. */
  void received(Replica follower, long bytes, long nowNanos) {
    if (isThrottled(following, follower, nodeId)) {
      following.quota.record(bytes, nowNanos);
    }
  }

  private boolean isThrottled(Side side, Replica replica, int follower) {
    if (!side.quota.isLimited()) {
      return false;
    }
    TopicPartition partition = replica.partition();
    Throttled throttled = side.topics.get(partition.topic());
    return throttled != null
        && throttled.contains(partition.partition())
        && !isInSync(replica, follower);
  }

  private boolean isInSync(Replica replica, int node) {
    MetadataImage now = image;
    TopicImage topic = now.topic(replica.topicId());
    int partition = replica.partition().partition();
    if (topic == null || partition >= topic.partitions().size()) {
      return false;
    }
    ReplicaSetImage set = now.replicaSetOf(topic.partitions().get(partition));
    return set.isr().contains(node);
  }
}

package io.milena.replication.session;

import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.replication.Replica;
import io.milena.replication.ReplicationQuota;
import java.time.Duration;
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
 * follower.replication.throttled.rate}. Other replicas that Milena itself is adding are limited to
 * {@code replica.rebalance.throttled.rate}. Followers in the ISR are never throttled, so that a
 * reassignment does not delay acknowledgements. It must be subscribed to metadata images. This
 * class is thread-safe.
 */
public final class ReplicationThrottle implements MetadataService.MetadataListener {

  static final String LEADING = "leader.replication.throttled.replicas";
  static final String FOLLOWING = "follower.replication.throttled.replicas";
  private static final String ALL = "*";

  /** A leader spaces its responses evenly, because a burst would delay the in-sync replicas. */
  private static final Duration LEADING_BURST = Duration.ofMillis(10);

  /** A follower's quota is unused for a round trip after it has reopened its windows. */
  private static final Duration FOLLOWING_BURST = Duration.ofMillis(200);

  private final int nodeId;
  private final Side leading = new Side(LEADING_BURST);
  private final Side following = new Side(FOLLOWING_BURST);
  private volatile MetadataImage image = MetadataImage.EMPTY;

  /** Whether any reassignment adds a replica. If none does, a fetch needs no lookup. */
  private volatile boolean isAnyReplicaAdded;

  /** The throttle state of either the leader side or the follower side. */
  private static final class Side {
    final ReplicationQuota quota;
    final ReplicationQuota rebalanceQuota;

    /** The throttled partitions, by topic. */
    final Map<String, Throttled> topics = new ConcurrentHashMap<>();

    Side(Duration burst) {
      quota = new ReplicationQuota(burst);
      rebalanceQuota = new ReplicationQuota(burst);
    }

    boolean isListed(TopicPartition partition) {
      Throttled throttled = quota.isLimited() ? topics.get(partition.topic()) : null;
      return throttled != null && throttled.contains(partition.partition());
    }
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

  /** Sets {@code replica.rebalance.throttled.rate}, in bytes per second. */
  public void limitRebalancing(long rate, long nowNanos) {
    leading.rebalanceQuota.limit(rate, nowNanos);
    following.rebalanceQuota.limit(rate, nowNanos);
  }

  @Override
  public void onImage(MetadataDelta delta, MetadataImage newest) {
    image = newest;
    isAnyReplicaAdded =
        newest.replicaSets().values().stream().anyMatch(set -> !set.addingReplicas().isEmpty());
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
    ReplicationQuota quota = quota(leading, leader, follower);
    return quota == null ? 0 : quota.delayMs(nowNanos);
  }

  /** Records bytes that a local leader has sent to a follower. */
  void sent(Replica leader, int follower, long bytes, long nowNanos) {
    ReplicationQuota quota = quota(leading, leader, follower);
    if (quota != null) {
      quota.record(bytes, nowNanos);
    }
  }

  /** Returns whether a quota applies to a local follower. */
  boolean limitsFollowing(Replica follower) {
    return quota(following, follower, nodeId) != null;
  }

  /** Returns how long a local follower must wait before fetching, or 0. */
  long followingDelayMs(Replica follower, long nowNanos) {
    ReplicationQuota quota = quota(following, follower, nodeId);
    return quota == null ? 0 : quota.delayMs(nowNanos);
  }

  /** Records bytes that a local follower has received. */
  void received(Replica follower, long bytes, long nowNanos) {
    ReplicationQuota quota = quota(following, follower, nodeId);
    if (quota != null) {
      quota.record(bytes, nowNanos);
    }
  }

  /** Returns the quota that limits a follower's replica, or null if it is not throttled. */
  private @Nullable ReplicationQuota quota(Side side, Replica replica, int follower) {
    boolean isListed = side.isListed(replica.partition());
    if (!isListed && !isAnyReplicaAdded) {
      return null;
    }
    MetadataImage now = image;
    TopicImage topic = now.topic(replica.topicId());
    int partition = replica.partition().partition();
    if (topic == null || !topic.has(partition)) {
      return isListed ? side.quota : null;
    }
    ReplicaSetImage set = now.replicaSetOf(topic.partitions().get(partition));
    if (set.isr().contains(follower)) {
      return null;
    }
    if (isListed) {
      return side.quota;
    }
    boolean isAutomatic =
        set.addingReplicas().contains(follower)
            && !now.balance().isReassignedManually(topic.id(), partition);
    return isAutomatic ? side.rebalanceQuota : null;
  }
}

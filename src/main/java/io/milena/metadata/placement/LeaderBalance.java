package io.milena.metadata.placement;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.ReplicaSetImage;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/**
 * Determines which replica sets move automatically from a healthy leader to the desired one, which
 * is the preferred replica or the one that {@link LoadBalance} placed. A set moves only after the
 * desired leader has been in service and in sync for a while, because a node that still interprets
 * its code or copies a backlog would slow clients down. This class is not thread-safe.
 */
public final class LeaderBalance {

  /**
   * Kafka's settings for automatic leader rebalancing.
   *
   * @param enabled {@code auto.leader.rebalance.enable}; if false, only ElectLeaders moves healthy
   *     leaders, and no leaders are placed by load
   * @param settling {@code leader.imbalance.check.interval.seconds}: how long a node must be in
   *     service and in sync before leadership returns to it
   * @param imbalanceMaxPercent {@code leader.imbalance.per.broker.percentage}: the percentage of a
   *     node's preferred partitions that other nodes may lead before leadership returns to it
   */
  public record Settings(boolean enabled, Duration settling, int imbalanceMaxPercent) {
    /** Settings that return leadership immediately. */
    public static final Settings AT_ONCE = new Settings(true, Duration.ZERO, 0);
  }

  /**
   * After this many settling times in service, a node need not be in sync for all sets, so that one
   * replica that cannot catch up does not keep it idle.
   */
  private static final int CATCH_UP_SETTLINGS_MAX = 30;

  private final Settings settings;
  private final IntPredicate isPinned;

  /** The uptime of the nodes that can lead. */
  private final NodeUptimeTracker uptimes = new NodeUptimeTracker();

  /** The time for which those nodes have had nothing to catch up with. */
  private final NodeUptimeTracker inSyncTimes = new NodeUptimeTracker();

  /**
   * Creates the rule.
   *
   * @param isPinned tests whether the set with an ID should keep its leader for now
   */
  public LeaderBalance(Settings settings, IntPredicate isPinned) {
    this.isPinned = isPinned;
    this.settings = settings;
  }

  /** Returns the value of {@code auto.leader.rebalance.enable}. */
  public boolean isEnabled() {
    return settings.enabled();
  }

  /**
   * Returns a test of whether the set with a given ID may move away from a healthy leader.
   *
   * @param nowNanos the monotonic time
   */
  public IntPredicate check(MetadataImage image, long nowNanos) {
    if (!settings.enabled()) {
      return _ -> false;
    }
    Set<Integer> settled = settled(image, nowNanos);
    Set<Integer> outOfBalance = outOfBalance(image);
    return setId -> {
      ReplicaSetImage set = image.replicaSets().get(setId);
      return set != null
          && !isPinned.test(setId)
          && settled.contains(set.wantedLeader())
          && (set.isPlaced() || outOfBalance.contains(setId));
    };
  }

  private Set<Integer> settled(MetadataImage image, long nowNanos) {
    uptimes.observe(image, node -> image.canLead(node.id()), nowNanos);
    Set<Integer> behind = catchingUp(image);
    inSyncTimes.observe(
        image, node -> image.canLead(node.id()) && !behind.contains(node.id()), nowNanos);
    long settlingNanos = settings.settling().toNanos();
    Set<Integer> settled = new HashSet<>();
    for (NodeImage node : image.nodes().values()) {
      long inSyncNanos = nowNanos - inSyncTimes.since(node, nowNanos);
      long uptimeNanos = nowNanos - uptimes.since(node, nowNanos);
      if (image.canLead(node.id())
          && Math.max(inSyncNanos, uptimeNanos / CATCH_UP_SETTLINGS_MAX) >= settlingNanos) {
        settled.add(node.id());
      }
    }
    return settled;
  }

  /** Returns the nodes that have a replica which is online, and behind a leader. */
  private static Set<Integer> catchingUp(MetadataImage image) {
    return image.replicaSets().values().stream()
        .filter(set -> set.leader() != ReplicaSetImage.NO_LEADER && !image.isEmpty(set))
        .flatMap(set ->
            set.replicas().stream()
                .filter(node -> !set.isr().contains(node) && !set.offline().contains(node)))
        .collect(Collectors.toSet());
  }

  private Set<Integer> outOfBalance(MetadataImage image) {
    Map<Integer, Integer> partitions = image.topics().partitionsBySet();
    Map<Integer, Integer> preferring = new HashMap<>();
    Map<Integer, Integer> ledByOthers = new HashMap<>();
    for (ReplicaSetImage set : image.replicaSets().values()) {
      int count = partitions.getOrDefault(set.id(), 0);
      int preferred = set.wantedLeader();
      preferring.merge(preferred, count, Integer::sum);
      if (set.leader() != preferred) {
        ledByOthers.merge(preferred, count, Integer::sum);
      }
    }
    Set<Integer> sets = new HashSet<>();
    for (ReplicaSetImage set : image.replicaSets().values()) {
      int preferred = set.wantedLeader();
      long others = ledByOthers.getOrDefault(preferred, 0);
      boolean isEmpty = !partitions.containsKey(set.id());
      if (isEmpty
          || others * 100
              > (long) preferring.getOrDefault(preferred, 0) * settings.imbalanceMaxPercent()) {
        sets.add(set.id());
      }
    }
    return sets;
  }
}

package io.milena.metadata.placement;

import io.milena.common.Durations;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.ReplicaSetImage;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/**
 * Determines which replica sets move automatically from a healthy leader to the desired one, which
 * is the preferred replica or the one that {@link LoadBalance} placed. A set moves only after the
 * desired leader has been in service and in sync for a while, because a node that still interprets
 * its code or copies a backlog would slow clients down. Its sets then return one after another,
 * because each makes clients connect and coordinators load their state. This class is not
 * thread-safe.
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

  /** The time over which the sets of a node return, unless its settling time is shorter. */
  private static final long SPREAD_NANOS_MAX = Duration.ofSeconds(10).toNanos();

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
    Set<Integer> due = due(image, nowNanos);
    Set<Integer> outOfBalance = outOfBalance(image);
    return setId -> {
      ReplicaSetImage set = image.replicaSets().get(setId);
      return set != null
          && !isPinned.test(setId)
          && due.contains(setId)
          && (set.isPlaced() || outOfBalance.contains(setId));
    };
  }

  /** Returns the sets whose desired leaders have settled for long enough. */
  private Set<Integer> due(MetadataImage image, long nowNanos) {
    uptimes.observe(image, node -> image.canLead(node.id()), nowNanos);
    Set<Integer> behind = catchingUp(image);
    inSyncTimes.observe(
        image, node -> image.canLead(node.id()) && !behind.contains(node.id()), nowNanos);
    long settlingNanos = settings.settling().toNanos();
    long catchUpNanos =
        Durations.toNanos(settings.settling().multipliedBy(CATCH_UP_SETTLINGS_MAX).toMillis());
    // With a tolerated imbalance, the return of the first sets would keep the others from
    // following.
    long spreadNanos =
        settings.imbalanceMaxPercent() > 0 ? 0 : Math.min(settlingNanos, SPREAD_NANOS_MAX);
    Map<Integer, List<ReplicaSetImage>> setsByLeader =
        image.replicaSets().values().stream()
            .sorted(Comparator.comparingInt(ReplicaSetImage::id))
            .collect(Collectors.groupingBy(ReplicaSetImage::wantedLeader));
    Set<Integer> due = new HashSet<>();
    for (NodeImage node : image.nodes().values()) {
      long inSyncNanos = nowNanos - inSyncTimes.since(node, nowNanos);
      long uptimeNanos = nowNanos - uptimes.since(node, nowNanos);
      long settledNanos = Math.max(inSyncNanos - settlingNanos, uptimeNanos - catchUpNanos);
      List<ReplicaSetImage> sets = setsByLeader.getOrDefault(node.id(), List.of());
      for (int i = 0; i < sets.size() && image.canLead(node.id()); i++) {
        if (settledNanos >= spreadNanos * i / sets.size()) {
          due.add(sets.get(i).id());
        }
      }
    }
    return due;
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

package io.milena.metadata.placement;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Plans leadership moves away from overloaded nodes, which are submitted as {@link
 * MetadataCommand.PlaceLeader} commands. The planner is run at regular intervals. After the
 * metadata quorum has accepted a move, {@link LeaderPlacement} carries it out.
 *
 * <p>The load of a replica set is the CPU time that its leader spends on clients, in microseconds
 * per second. The load of a node is the sum over the sets that it is chosen to lead. No data is
 * moved, because leadership goes only to in-sync replicas.
 *
 * <p>Three rules prevent oscillation. A move must lower the load of the busiest node without making
 * another node as busy. A set returns to its preferred leader only if that node ends up no busier
 * than the node that the set leaves, or if the load is even. After any leader change, a set stays
 * for {@link #COOLDOWN_CHECKS} checks.
 *
 * <p>This class is not thread-safe.
 */
public final class LoadBalance {

  /**
   * The number of consecutive checks that must find the same node overloaded, or the same set ready
   * to return.
   */
  static final int SUSTAINED_CHECKS = 3;

  /** The number of checks for which a set stays with a leader before it can move again. */
  static final int COOLDOWN_CHECKS = 30;

  /**
   * The load below which a node is never overloaded, in CPU microseconds per second (2% of a core).
   */
  public static final long FLOOR = 20_000;

  /** A node is overloaded if its load exceeds this multiple of the mean. */
  private static final double HOT = 1.25;

  /** The load is even if no node exceeds this multiple of the mean. */
  private static final double EVEN = 1.1;

  /**
   * After a move, the busier of the two nodes must have at most this fraction of the source's
   * previous load.
   */
  private static final double GAIN = 0.9;

  /**
   * A planned change of a set's placed leader.
   *
   * @param nodeId the new leader, or {@link ReplicaSetImage#NO_LEADER} for the preferred replica
   * @param leaderEpoch the set's current leader epoch
   * @param partitionEpoch the set's current partition epoch
   * @param reason a human-readable explanation
   */
  public record Move(int setId, int nodeId, int leaderEpoch, int partitionEpoch, String reason) {
    /** Returns the command that requests this move. */
    public MetadataCommand.PlaceLeader command() {
      return new MetadataCommand.PlaceLeader(setId, nodeId, leaderEpoch, partitionEpoch);
    }
  }

  /** The leader and placed leader of a set, and the check at which either last changed. */
  private record LeaderTenure(int leader, int placedLeader, int sinceCheck) {}

  /** A possible move of a set to another node. */
  private record Candidate(ReplicaSetImage set, int to, long load, long hotterAfter) {}

  private final boolean enabled;
  private final IntPredicate isPinned;
  private final Map<Integer, LeaderTenure> tenures = new HashMap<>();
  private final Map<Integer, Integer> readyChecks = new HashMap<>();
  private int check;
  private int hottest = ReplicaSetImage.NO_LEADER;
  private int hotChecks;

  /**
   * Creates a planner. It makes no load-based moves at first, because it must assume that every set
   * has just moved.
   *
   * @param enabled false to undo all existing placements
   * @param isPinned tests whether the set with an ID should keep its leader for now
   */
  public LoadBalance(boolean enabled, IntPredicate isPinned) {
    this.isPinned = isPinned;
    this.enabled = enabled;
  }

  /**
   * Runs one check.
   *
   * @param loadBySet the load of each set in CPU microseconds per second; a missing set has no load
   * @return the move to make now, if any
   */
  public Optional<Move> check(MetadataImage image, Map<Integer, Long> loadBySet) {
    check++;
    updateTenures(image);
    if (!enabled) {
      return sets(image).stream()
          .filter(ReplicaSetImage::isPlaced)
          .findFirst()
          .map(set -> back(set, "load balancing is disabled"));
    }
    Map<Integer, Long> nodes = loadByNode(image, loadBySet);
    if (nodes.size() < 2) {
      hotChecks = 0;
      return Optional.empty();
    }
    double mean = (double) nodes.values().stream().mapToLong(Long::longValue).sum() / nodes.size();
    Optional<Move> away = away(image, loadBySet, nodes, mean);
    Optional<Move> back = back(image, loadBySet, nodes, mean);
    return away.isPresent() ? away : back;
  }

  private void updateTenures(MetadataImage image) {
    tenures.keySet().retainAll(image.replicaSets().keySet());
    for (ReplicaSetImage set : image.replicaSets().values()) {
      LeaderTenure tenure = tenures.get(set.id());
      if (tenure == null
          || tenure.leader() != set.leader()
          || tenure.placedLeader() != set.placedLeader()) {
        tenures.put(set.id(), new LeaderTenure(set.leader(), set.placedLeader(), check));
      }
    }
  }

  /**
   * Returns the load of each node that can lead, counting the sets that it leads or is about to
   * lead.
   */
  public static Map<Integer, Long> loadByNode(MetadataImage image, Map<Integer, Long> loadBySet) {
    Map<Integer, Long> nodes = new TreeMap<>();
    image
        .nodes()
        .keySet()
        .forEach(node -> {
          if (image.canLead(node)) {
            nodes.put(node, 0L);
          }
        });
    loadBySet.forEach((setId, load) -> {
      OptionalInt leader = LeaderPlacement.choose(image, setId);
      if (leader.isPresent()) {
        nodes.merge(leader.getAsInt(), load, Long::sum);
      }
    });
    return nodes;
  }

  private Optional<Move> away(
      MetadataImage image, Map<Integer, Long> loadBySet, Map<Integer, Long> nodes, double mean) {
    int node =
        nodes.entrySet().stream()
            .max(
                Map.Entry.<Integer, Long>comparingByValue()
                    .thenComparing(Map.Entry.comparingByKey(Comparator.reverseOrder())))
            .orElseThrow()
            .getKey();
    long load = load(nodes, node);
    Candidate best =
        load > Math.max((double) FLOOR, HOT * mean) ? best(image, loadBySet, nodes, node) : null;
    hotChecks = best == null ? 0 : node == hottest ? hotChecks + 1 : 1;
    hottest = node;
    if (best == null || hotChecks < SUSTAINED_CHECKS) {
      return Optional.empty();
    }
    hotChecks = 0;
    ReplicaSetImage set = best.set();
    return Optional.of(
        new Move(
            set.id(),
            best.to() == set.replicas().getFirst() ? ReplicaSetImage.NO_LEADER : best.to(),
            set.leaderEpoch(),
            set.partitionEpoch(),
            "node %d has a load of %s cores and the mean is %s: moving replica set %d (load %s) to node %d (load %s)"
                .formatted(
                    node,
                    cores(load),
                    cores(Math.round(mean)),
                    set.id(),
                    cores(best.load()),
                    best.to(),
                    cores(load(nodes, best.to())))));
  }

  /**
   * Returns the move off a node that minimizes the higher load of the two nodes, preferring the
   * lighter set in a tie. Returns null if no move gains enough.
   */
  private @Nullable Candidate best(
      MetadataImage image, Map<Integer, Long> loadBySet, Map<Integer, Long> nodes, int from) {
    @Nullable Candidate best = null;
    for (ReplicaSetImage set : sets(image)) {
      long load = load(loadBySet, set.id());
      if (load == 0 || !isSettled(image, set, from) || set.detached()) {
        continue;
      }
      for (int to : set.replicas()) {
        if (to == from || !couldLead(image, set, to)) {
          continue;
        }
        long hotterAfter = Math.max(load(nodes, from) - load, load(nodes, to) + load);
        if (hotterAfter <= GAIN * load(nodes, from)
            && (best == null
                || hotterAfter < best.hotterAfter()
                || (hotterAfter == best.hotterAfter() && load < best.load()))) {
          best = new Candidate(set, to, load, hotterAfter);
        }
      }
    }
    return best;
  }

  private Optional<Move> back(
      MetadataImage image, Map<Integer, Long> loadBySet, Map<Integer, Long> nodes, double mean) {
    Map<Integer, Integer> before = Map.copyOf(readyChecks);
    readyChecks.clear();
    for (ReplicaSetImage set : sets(image)) {
      if (set.isPlaced()
          && isSettled(image, set, set.placedLeader())
          && couldLead(image, set, set.replicas().getFirst())
          && keepsBalance(set, load(loadBySet, set.id()), nodes, mean)) {
        readyChecks.put(set.id(), before.getOrDefault(set.id(), 0) + 1);
      }
    }
    return sets(image).stream()
        .filter(set -> readyChecks.getOrDefault(set.id(), 0) >= SUSTAINED_CHECKS)
        .findFirst()
        .map(set -> {
          readyChecks.clear();
          return back(
              set, "the load no longer requires it on node %d".formatted(set.placedLeader()));
        });
  }

  /**
   * Returns whether a placed set may return to its preferred leader: either that node would be no
   * busier than the current leader is now, or the load would be even.
   */
  private static boolean keepsBalance(
      ReplicaSetImage set, long load, Map<Integer, Long> nodes, double mean) {
    int preferred = set.replicas().getFirst();
    long there = load(nodes, preferred) + load;
    if (there <= load(nodes, set.placedLeader())) {
      return true;
    }
    long max =
        nodes.entrySet().stream()
            .filter(node -> node.getKey() != preferred && node.getKey() != set.placedLeader())
            .mapToLong(Map.Entry::getValue)
            .max()
            .orElse(0);
    long here = load(nodes, set.placedLeader()) - load;
    return Math.max(max, Math.max(here, there)) <= Math.max(EVEN * mean, FLOOR / 2.0);
  }

  private static Move back(ReplicaSetImage set, String reason) {
    return new Move(
        set.id(),
        ReplicaSetImage.NO_LEADER,
        set.leaderEpoch(),
        set.partitionEpoch(),
        "moving replica set %d back to its preferred leader, node %d: %s"
            .formatted(set.id(), set.replicas().getFirst(), reason));
  }

  /**
   * Returns whether a node is both the current and the chosen leader of a set, has led it for long
   * enough, and may give it up.
   */
  private boolean isSettled(MetadataImage image, ReplicaSetImage set, int node) {
    LeaderTenure tenure = tenures.get(set.id());
    return set.leader() == node
        && !isPinned.test(set.id())
        && tenure != null
        && check - tenure.sinceCheck() >= COOLDOWN_CHECKS
        && LeaderPlacement.choose(image, set.id()).equals(OptionalInt.of(node));
  }

  private static boolean couldLead(MetadataImage image, ReplicaSetImage set, int node) {
    return set.isr().contains(node) && !set.offline().contains(node) && image.shouldLead(node);
  }

  private static List<ReplicaSetImage> sets(MetadataImage image) {
    return image.replicaSets().values().stream()
        .sorted(Comparator.comparingInt(ReplicaSetImage::id))
        .toList();
  }

  private static long load(Map<Integer, Long> loads, int id) {
    return loads.getOrDefault(id, 0L);
  }

  /** Formats a load in cores, so that 1.00 is one full core. */
  private static String cores(long load) {
    return String.format(Locale.ROOT, "%.2f", load / 1e6);
  }
}

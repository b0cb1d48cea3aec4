package io.milena.metadata.placement;

import io.milena.metadata.image.NodeImage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Assigns replicas automatically. Preferred leaders rotate over the live nodes, alternating between
 * racks, and followers come from the racks with the fewest replicas in the list.
 *
 * <p>At most {@link #SETS_PER_LEADER_MAX} distinct lists are produced for each leader and
 * replication factor, so that partitions share replica sets. Having more than one list spreads the
 * load of a failed leader over several nodes.
 */
public final class Placement {

  /**
   * The maximum number of distinct follower lists for each preferred leader, and so of the nodes
   * that take over its partitions. More lists cost more replica sets, and more combinations of
   * failed nodes contain all replicas of some partition.
   */
  public static final int SETS_PER_LEADER_MAX = 8;

  private final List<NodeImage> live;
  private final List<NodeImage> fenced;

  public Placement(Collection<NodeImage> nodes) {
    this.live =
        alternatingRacks(
            nodes.stream().filter(node -> !node.fenced() && !node.controlledShutdown()).toList());
    this.fenced =
        alternatingRacks(
            nodes.stream().filter(node -> node.fenced() || node.controlledShutdown()).toList());
  }

  /** Returns a placement that excludes the given node. */
  public Placement without(int nodeId) {
    return new Placement(
        Stream.concat(live.stream(), fenced.stream()).filter(node -> node.id() != nodeId).toList());
  }

  /** Returns the number of nodes that can lead. */
  public int liveCount() {
    return live.size();
  }

  /**
   * Returns the number of nodes that can host a replica. This includes fenced nodes, which may
   * return and are chosen last.
   */
  public int nodeCount() {
    return live.size() + fenced.size();
  }

  /**
   * Returns the starting position of a new topic in the rotation. If its partitions do not divide
   * evenly among the live nodes and the load is significant, the extra partitions go to the least
   * loaded nodes.
   *
   * @param index the non-negative default position
   * @param load the load of each node
   */
  public int begin(int index, int partitions, Map<Integer, Long> load) {
    if (live.isEmpty() || load.values().stream().noneMatch(each -> each >= LoadBalance.FLOOR)) {
      return index;
    }
    int more = partitions % live.size();
    int best = index;
    long leastLoad = Long.MAX_VALUE;
    for (int from = index; from < index + live.size(); from++) {
      long sum = 0;
      for (int i = from; i < from + more; i++) {
        sum += load.getOrDefault(live.get(Math.floorMod(i, live.size())).id(), 0L);
      }
      if (sum < leastLoad) {
        best = from;
        leastLoad = sum;
      }
    }
    return best;
  }

  /**
   * Returns a position with the same leader whose follower list depends on the number of partitions
   * in the cluster. Otherwise consecutive small topics would all use the same lists.
   */
  public int withNextFollowers(int index, int partitionsInCluster) {
    return index % live.size() + partitionsInCluster / live.size() * live.size();
  }

  /** Returns the position in the rotation after a preferred leader. */
  public int after(int preferredLeader) {
    for (int i = 0; i < live.size(); i++) {
      if (live.get(i).id() == preferredLeader) {
        return i + 1;
      }
    }
    return 0;
  }

  /**
   * Returns the replicas of the partition at a position in the rotation.
   *
   * @param index the non-negative position; consecutive partitions use consecutive positions
   * @param replicationFactor from 1 to {@link #nodeCount()}; at least one node must be live
   */
  public List<Integer> replicas(int index, int replicationFactor) {
    int leader = Math.floorMod(index, live.size());
    List<NodeImage> candidates = followers(leader, Math.floorDiv(index, live.size()));
    List<Integer> replicas =
        extended(List.of(live.get(leader).id()), candidates, replicationFactor);
    return extended(replicas, fenced, replicationFactor);
  }

  /**
   * Appends replicas on live nodes to a list, chosen as for a new partition, until it reaches the
   * replication factor or no nodes are left.
   *
   * @param leader a live node
   * @param partition the partition index; consecutive partitions get different followers
   */
  public List<Integer> withMoreLive(
      List<Integer> replicas, int leader, int partition, int replicationFactor) {
    return extended(replicas, followers(after(leader) - 1, partition), replicationFactor);
  }

  /**
   * Returns the live nodes other than the leader, in the order in which they become its followers.
   *
   * @param leader the leader's index among the live nodes
   * @param list selects one of the leader's follower lists
   */
  private List<NodeImage> followers(int leader, int list) {
    List<NodeImage> followers = new ArrayList<>(live);
    Collections.rotate(followers, -leader);
    String leaderRack = rack(followers.removeFirst());
    boolean hasOneRack = followers.stream().allMatch(node -> rack(node).equals(leaderRack));
    // The first follower succeeds the leader, and is in another rack if there is one.
    int[] starts =
        IntStream.range(0, followers.size())
            .filter(i -> hasOneRack || !rack(followers.get(i)).equals(leaderRack))
            .limit(SETS_PER_LEADER_MAX)
            .toArray();
    if (starts.length > 0) {
      Collections.rotate(followers, -starts[Math.floorMod(list, starts.length)]);
    }
    return followers;
  }

  /**
   * Appends candidates from the racks with the fewest replicas until the replication factor is
   * reached.
   */
  private List<Integer> extended(
      List<Integer> present, List<NodeImage> candidates, int replicationFactor) {
    List<Integer> replicas = new ArrayList<>(present);
    List<NodeImage> left = new ArrayList<>(candidates);
    left.removeIf(node -> present.contains(node.id()));
    Map<String, Integer> replicasByRack = new HashMap<>();
    Stream.concat(live.stream(), fenced.stream())
        .filter(node -> present.contains(node.id()))
        .forEach(node -> replicasByRack.merge(rack(node), 1, Integer::sum));
    while (replicas.size() < replicationFactor && !left.isEmpty()) {
      NodeImage chosen = fromLeastUsedRack(left, replicasByRack);
      left.remove(chosen);
      replicas.add(chosen.id());
      replicasByRack.merge(rack(chosen), 1, Integer::sum);
    }
    return replicas;
  }

  /** Returns the first candidate whose rack has the fewest replicas. */
  private static NodeImage fromLeastUsedRack(
      List<NodeImage> candidates, Map<String, Integer> replicasByRack) {
    NodeImage best = candidates.getFirst();
    for (NodeImage candidate : candidates) {
      if (replicasByRack.getOrDefault(rack(candidate), 0)
          < replicasByRack.getOrDefault(rack(best), 0)) {
        best = candidate;
      }
    }
    return best;
  }

  /** Orders nodes by taking one from each rack in turn, by ID within a rack. */
  private static List<NodeImage> alternatingRacks(List<NodeImage> nodes) {
    Map<String, List<NodeImage>> byRack = new TreeMap<>();
    nodes.stream()
        .sorted(Comparator.comparingInt(NodeImage::id))
        .forEach(node -> byRack.computeIfAbsent(rack(node), _ -> new ArrayList<>()).add(node));
    List<NodeImage> alternating = new ArrayList<>(nodes.size());
    for (int round = 0; alternating.size() < nodes.size(); round++) {
      for (List<NodeImage> rack : byRack.values()) {
        if (round < rack.size()) {
          alternating.add(rack.get(round));
        }
      }
    }
    return alternating;
  }

  /** Returns a node's rack. All nodes without a rack count as one rack. */
  private static String rack(NodeImage node) {
    return node.rack().orElse("");
  }
}

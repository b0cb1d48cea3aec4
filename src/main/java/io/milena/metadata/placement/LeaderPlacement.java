package io.milena.metadata.placement;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.Comparator;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/**
 * Chooses the leader of a replica set. The same rule determines the leader after a failure, the
 * successor of a resigning leader, and the node on which cluster sharding starts the set's entity.
 * Because all three agree, an entity that starts after a failover finds that its node already is
 * the leader.
 *
 * <p>The rule depends only on the image. Load affects it through a set's placed leader, which
 * {@link LoadBalance} chooses.
 */
public final class LeaderPlacement {

  private LeaderPlacement() {}

  /**
   * Returns the first live ISR member, considering the placed leader first and then the assignment
   * order. If there is none, returns the first live ELR member (KIP-966). Returns empty if none of
   * these replicas can lead.
   *
   * @param canLead tests whether a node is live
   */
  public static OptionalInt choose(ReplicaSetImage set, IntPredicate canLead) {
    OptionalInt inSync =
        set.leaderOrder().stream()
            .filter(set.isr()::contains)
            .filter(node -> !set.offline().contains(node))
            .mapToInt(Integer::intValue)
            .filter(canLead)
            .findFirst();
    if (inSync.isPresent()) {
      return inSync;
    }
    return set.leaderOrder().stream()
        .filter(set.elr()::contains)
        .filter(node -> !set.offline().contains(node))
        .mapToInt(Integer::intValue)
        .filter(canLead)
        .findFirst();
  }

  /**
   * Chooses the leader of the set with this ID, or returns empty if there is no candidate or no
   * such set. A node in maintenance is chosen only if no other in-sync replica can lead.
   */
  public static OptionalInt choose(MetadataImage image, int setId) {
    ReplicaSetImage set = image.replicaSets().get(setId);
    if (set == null) {
      return OptionalInt.empty();
    }
    OptionalInt inService = successor(set, ReplicaSetImage.NO_LEADER, image::shouldLead);
    return inService.isPresent() ? inService : choose(set, image::canLead);
  }

  /**
   * Chooses the successor of a resigning leader. Only ISR members qualify, because the election is
   * voluntary.
   *
   * @param leaving the resigning node
   * @param canLead tests whether a node is live
   */
  public static OptionalInt successor(ReplicaSetImage set, int leaving, IntPredicate canLead) {
    OptionalInt choice = choose(set, node -> node != leaving && canLead.test(node));
    return choice.isPresent() && set.isr().contains(choice.getAsInt())
        ? choice
        : OptionalInt.empty();
  }

  /**
   * Chooses the successor in the set with this ID, or returns empty if there is no candidate or no
   * such set.
   */
  public static OptionalInt successor(MetadataImage image, int setId, int leaving) {
    ReplicaSetImage set = image.replicaSets().get(setId);
    return set == null ? OptionalInt.empty() : successor(set, leaving, node -> image.canLead(node));
  }

  /**
   * Returns the node that should host a set's entity. This is the chosen leader if it can host
   * entities, and otherwise the current leader, so that a healthy set does not move. Returns empty
   * while neither can. The entity of a deleted set may start on any node, where it stops and
   * releases the messages that were waiting for it.
   *
   * @param nodes the nodes that can host entities
   */
  public static OptionalInt place(MetadataImage image, int setId, Set<Integer> nodes) {
    OptionalInt chosen = choose(image, setId);
    ReplicaSetImage set = image.replicaSets().get(setId);
    if (set == null && setId < image.next().replicaSetId()) {
      return nodes.stream().mapToInt(Integer::intValue).filter(node -> image.canLead(node)).min();
    }
    if (set == null || chosen.isEmpty() || nodes.contains(chosen.getAsInt())) {
      return chosen;
    }
    return nodes.contains(set.leader()) && image.canLead(set.leader())
        ? OptionalInt.of(set.leader())
        : OptionalInt.empty();
  }

  /**
   * Returns the sets whose entity should move: deleted sets, and sets whose chosen leader does not
   * lead them yet and can host entities. A set without an electable replica stays where it is.
   *
   * @param placed the sets hosted by each node that can host entities, by node ID
   * @param moving the sets that are already being moved
   * @param movesMax the maximum number of concurrent moves, including {@code moving}
   * @param mayReturn tests whether a set may move away from a healthy leader; see {@link
   *     LeaderBalance}
   */
  public static Set<Integer> misplaced(
      MetadataImage image,
      Map<Integer, Set<Integer>> placed,
      Set<Integer> moving,
      int movesMax,
      IntPredicate mayReturn) {
    return placed.entrySet().stream()
        .flatMap(hosted ->
            hosted.getValue().stream()
                .filter(set -> !moving.contains(set))
                .filter(
                    set -> isMisplaced(image, set, hosted.getKey(), placed.keySet(), mayReturn)))
        // Deleted sets come last, because no client waits for them.
        .sorted(
            Comparator.comparing((Integer set) -> !image.replicaSets().containsKey(set))
                .thenComparing(Comparator.naturalOrder()))
        .limit(Math.max(0, movesMax - moving.size()))
        .collect(Collectors.toSet());
  }

  private static boolean isMisplaced(
      MetadataImage image,
      int setId,
      int node,
      Set<Integer> nodesWithEntities,
      IntPredicate mayReturn) {
    ReplicaSetImage set = image.replicaSets().get(setId);
    if (set == null) {
      return true;
    }
    boolean works = set.leader() == node && image.canLead(node);
    if (works && !mayReturn.test(setId)) {
      return false;
    }
    OptionalInt chosen = choose(image, setId);
    if (chosen.isPresent() && chosen.getAsInt() == node) {
      // An entity claims leadership only when it starts. If the quorum has since elected another
      // node, as it does for a short maintenance, the entity must be restarted on the same node.
      return set.leader() != node && image.canLead(set.leader()) && mayReturn.test(setId);
    }
    return chosen.isPresent() && nodesWithEntities.contains(chosen.getAsInt());
  }
}

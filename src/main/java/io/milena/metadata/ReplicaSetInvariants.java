package io.milena.metadata;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.HashSet;
import java.util.List;

/**
 * Checks the safety invariants of replica sets before they are proposed, because every node would
 * apply an invalid set and keep it. A violation is a bug, and causes an {@link
 * IllegalStateException}.
 */
final class ReplicaSetInvariants {

  private ReplicaSetInvariants() {}

  /** Checks the final version of each set that a decision has changed. */
  static void check(Decision<?> decision) {
    for (MetadataRecord record : decision.records()) {
      if (record instanceof MetadataRecord.ReplicaSetChanged(ReplicaSetImage set)
          && set.equals(decision.image().replicaSets().get(set.id()))) {
        check(decision.image(), set);
      }
    }
  }

  static void check(MetadataImage image, ReplicaSetImage set) {
    List<Integer> replicas = set.replicas();
    require(!replicas.isEmpty(), "no replicas", set);
    require(new HashSet<>(replicas).size() == replicas.size(), "duplicate replica", set);
    require(set.addingReplicas().size() < replicas.size(), "no original replicas", set);
    require(!set.targetReplicas().isEmpty(), "no target replicas", set);
    require(set.detached() || !set.isReassigning(), "reassignment in shared set", set);
    require(image.nodes().keySet().containsAll(set.isr()), "unregistered node in the ISR", set);
    require(set.detached() || set.offline().isEmpty(), "offline replica in shared set", set);
    require(
        !set.isPlaced() || replicas.indexOf(set.placedLeader()) > 0,
        "placed leader is not a non-preferred replica",
        set);
    require(!set.isPlaced() || !set.detached(), "placed leader in detached set", set);
    require(
        !set.awaitsUncleanElection() || set.leader() == ReplicaSetImage.NO_LEADER,
        "an unclean election is pending although there is a leader",
        set);
    if (set.leader() != ReplicaSetImage.NO_LEADER) {
      require(set.isr().contains(set.leader()), "leader is not in the ISR", set);
      NodeImage leader = image.nodes().get(set.leader());
      require(leader != null && !leader.fenced(), "leader is fenced", set);
    }
  }

  private static void require(boolean holds, String violation, ReplicaSetImage set) {
    if (!holds) {
      throw new IllegalStateException("Invalid replica set (" + violation + "): " + set);
    }
  }
}

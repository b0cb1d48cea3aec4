package io.milena.metadata.membership;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.ReplicaState;
import java.util.List;
import java.util.Set;

/**
 * The evidence with which a node that has lost the metadata quorum decides whether the quorum has
 * failed, or continues without it. Only the quorum can replace a leader, and the successor learns
 * of that from the same log that fences this node.
 *
 * <p>These rules decide only when clients are sent to other nodes. A wrong decision loses no
 * committed record, because a successor does not acknowledge the appends of its predecessor.
 *
 * @param confirming the other nodes that have responded recently, and know of no later fencing of
 *     this node
 * @param isFenced whether another node has reported such a fencing
 */
public record PeerContact(Set<Integer> confirming, boolean isFenced) {

  /** The contact of a node to which no other has responded. */
  public static final PeerContact NONE = new PeerContact(Set.of(), false);

  public PeerContact {
    confirming = Set.copyOf(confirming);
  }

  /** Returns false if a node is a broker that forms a majority with the confirming brokers. */
  public boolean isIsolated(MetadataImage image, int nodeId) {
    List<Integer> live = image.nodes().keySet().stream().filter(image::canLead).toList();
    long reached =
        live.stream().filter(each -> each == nodeId || confirming.contains(each)).count();
    return isFenced || !live.contains(nodeId) || 2 * reached <= live.size();
  }

  /** Returns whether a replica set may have another leader than a node's image shows. */
  public boolean mayHaveNewLeader(MetadataImage image, int nodeId, ReplicaSetImage set) {
    if (set.replicas().size() == 1) {
      return false;
    }
    List<Integer> candidates =
        set.replicas().stream()
            .filter(each -> each != nodeId && set.state(each) != ReplicaState.BEHIND)
            .toList();
    // Without candidates, an unclean election is still possible.
    return candidates.isEmpty()
        ? isIsolated(image, nodeId)
        : isFenced || !confirming.containsAll(candidates);
  }
}

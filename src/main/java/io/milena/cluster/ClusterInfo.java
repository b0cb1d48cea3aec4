package io.milena.cluster;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import java.util.Comparator;
import java.util.List;
import org.apache.kafka.common.Uuid;

/**
 * The information that a node needs to join a cluster, or to find the other nodes after a restart.
 *
 * @param clusterId the cluster ID
 * @param imageIndex the index of the metadata image that this information comes from
 * @param registrations all registered nodes, sorted by ID
 * @param secret the cluster secret with which nodes authenticate each other; empty if it is
 *     withheld
 */
public record ClusterInfo(
    Uuid clusterId, long imageIndex, List<Registration> registrations, String secret) {

  /**
   * A registered node.
   *
   * @param nodeEpoch the epoch of the registration that contains the address
   */
  public record Member(int nodeId, long nodeEpoch, ClusterAddress address) {}

  /** A registered node, and whether it is fenced. */
  public record Registration(Member node, boolean isFenced) {}

  public ClusterInfo {
    registrations = List.copyOf(registrations);
  }

  /** Returns all registered nodes, sorted by ID. */
  public List<Member> nodes() {
    return registrations.stream().map(Registration::node).toList();
  }

  /** Extracts the information from an image, which must have a cluster ID. */
  public static ClusterInfo of(MetadataImage image) {
    return new ClusterInfo(
        image.clusterId().orElseThrow(),
        image.appliedIndex(),
        image.members().values().stream()
            .sorted(Comparator.comparingInt(NodeImage::id))
            .map(node ->
                new Registration(
                    new Member(node.id(), node.nodeEpoch(), node.clusterAddress()), node.fenced()))
            .toList(),
        "");
  }

  /** Returns a copy that includes the secret, for a node that is allowed to join. */
  public ClusterInfo withSecret(String message) {
    return new ClusterInfo(clusterId, imageIndex, registrations, message);
  }

  /** Returns the highest registered node ID plus one. */
  public int nextNodeId() {
    return 1 + nodes().stream().mapToInt(Member::nodeId).max().orElse(0);
  }

  /** The state of one registration of a node. */
  public enum Standing {
    LIVE,
    FENCED,
    /** The registration was removed or replaced. */
    UNREGISTERED,
    /** The information does not apply. */
    UNKNOWN
  }

  /**
   * Returns the state of a node's registration. Information that is older than the node's own does
   * not apply, because it may predate the node's unfencing. Neither does information from a
   * different cluster, whose node may have taken over a known address.
   *
   * @param known the node's own view of its cluster
   */
  public Standing standing(int nodeId, long nodeEpoch, ClusterInfo known) {
    if (!clusterId.equals(known.clusterId) || imageIndex < known.imageIndex) {
      return Standing.UNKNOWN;
    }
    return registrations.stream()
        .filter(each -> each.node().nodeId() == nodeId && each.node().nodeEpoch() == nodeEpoch)
        .map(each -> each.isFenced() ? Standing.FENCED : Standing.LIVE)
        .findAny()
        .orElse(Standing.UNREGISTERED);
  }
}

package io.milena.cluster;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;

/**
 * The information that a node needs to join a cluster, or to find the other nodes after a restart.
 *
 * @param clusterId the cluster ID
 * @param imageIndex the index of the metadata image that this information comes from
 * @param nodes all registered nodes, sorted by ID
 * @param fenced the IDs of the fenced nodes
 * @param secret the cluster secret with which nodes authenticate each other; empty if it is
 *     withheld
 */
public record ClusterInfo(
    Uuid clusterId, long imageIndex, List<Member> nodes, Set<Integer> fenced, String secret) {

  /**
   * A registered node.
   *
   * @param nodeEpoch the epoch of the registration that contains the address
   */
  public record Member(int nodeId, long nodeEpoch, ClusterAddress address) {}

  public ClusterInfo {
    nodes = List.copyOf(nodes);
    fenced = Set.copyOf(fenced);
  }

  /** Extracts the information from an image, which must have a cluster ID. */
  public static ClusterInfo of(MetadataImage image) {
    return new ClusterInfo(
        image.clusterId().orElseThrow(),
        image.appliedIndex(),
        image.nodes().values().stream()
            .sorted(Comparator.comparingInt(NodeImage::id))
            .map(node -> new Member(node.id(), node.nodeEpoch(), node.clusterAddress()))
            .toList(),
        image.nodes().values().stream()
            .filter(NodeImage::fenced)
            .map(NodeImage::id)
            .collect(Collectors.toSet()),
        "");
  }

  /** Returns a copy that includes the secret, for a node that is allowed to join. */
  public ClusterInfo withSecret(String message) {
    return new ClusterInfo(clusterId, imageIndex, nodes, fenced, message);
  }

  /** Returns the highest registered node ID plus one. */
  public int nextNodeId() {
    return 1 + nodes.stream().mapToInt(Member::nodeId).max().orElse(0);
  }

  /**
   * Checks whether the cluster has evicted an incarnation of a node, by fencing it or by removing
   * or replacing its registration. Information that is no newer than the node's own is ignored,
   * because it predates the node's unfencing. So is information from a different cluster, whose
   * node may have taken over a known address.
   *
   * @param known the node's own view of its cluster
   * @return a human-readable reason, or empty if the node has not been evicted
   */
  public Optional<String> evictionReason(int nodeId, long nodeEpoch, ClusterInfo known) {
    if (!clusterId.equals(known.clusterId) || imageIndex <= known.imageIndex) {
      return Optional.empty();
    }
    boolean isRegistered =
        nodes.stream().anyMatch(node -> node.nodeId() == nodeId && node.nodeEpoch() == nodeEpoch);
    if (!isRegistered) {
      return Optional.of("its registration no longer exists");
    }
    return fenced.contains(nodeId) ? Optional.of("it was fenced") : Optional.empty();
  }

  /**
   * Encodes the CLUSTER_INFO response, version 0: cluster ID (2 x int64), image index (int64), node
   * count (int32); for each node its ID (int32), node epoch (int64), host (UTF), port (int32) and
   * fenced flag (boolean); then the secret (UTF).
   */
  public byte[] encode() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeLong(clusterId.getMostSignificantBits());
      out.writeLong(clusterId.getLeastSignificantBits());
      out.writeLong(imageIndex);
      out.writeInt(nodes.size());
      for (Member node : nodes) {
        out.writeInt(node.nodeId());
        out.writeLong(node.nodeEpoch());
        out.writeUTF(node.address().host());
        out.writeInt(node.address().port());
        out.writeBoolean(fenced.contains(node.nodeId()));
      }
      out.writeUTF(secret);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return bytes.toByteArray();
  }

  /**
   * Decodes the output of {@link #encode}.
   *
   * @throws IOException if the bytes are malformed
   */
  public static ClusterInfo decode(ByteBuffer body) throws IOException {
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
      Uuid clusterId = new Uuid(in.readLong(), in.readLong());
      long imageIndex = in.readLong();
      int count = in.readInt();
      List<Member> nodes = new ArrayList<>();
      Set<Integer> fenced = new HashSet<>();
      for (int i = 0; i < count; i++) {
        Member node =
            new Member(in.readInt(), in.readLong(), new ClusterAddress(in.readUTF(), in.readInt()));
        nodes.add(node);
        if (in.readBoolean()) {
          fenced.add(node.nodeId());
        }
      }
      return new ClusterInfo(clusterId, imageIndex, nodes, fenced, in.readUTF());
    }
  }
}

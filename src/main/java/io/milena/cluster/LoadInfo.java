package io.milena.cluster;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.placement.LoadBalance;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The distribution of load over a cluster's nodes, for display. Load is the CPU time that leaders
 * spend on clients, in microseconds per second.
 *
 * @param byNode the load of each node that can lead
 * @param placed the replica sets whose leader was placed by load, sorted by ID
 */
public record LoadInfo(Map<Integer, Long> byNode, List<PlacedSet> placed) {

  /**
   * A set for which load balancing has chosen a leader other than the preferred one.
   *
   * @param leader the current leader, or {@link ReplicaSetImage#NO_LEADER}
   * @param load the load of the set
   */
  public record PlacedSet(
      int id, int partitions, int preferredLeader, int placedLeader, int leader, long load) {}

  public LoadInfo {
    byNode = Map.copyOf(byNode);
    placed = List.copyOf(placed);
  }

  /** Computes the distribution from an image and the load of its sets. */
  public static LoadInfo of(MetadataImage image, Map<Integer, Long> loadBySet) {
    List<PlacedSet> placed =
        image.replicaSets().values().stream()
            .filter(ReplicaSetImage::isPlaced)
            .sorted(Comparator.comparingInt(ReplicaSetImage::id))
            .map(set ->
                new PlacedSet(
                    set.id(),
                    partitions(image, set.id()),
                    set.replicas().getFirst(),
                    set.placedLeader(),
                    set.leader(),
                    loadBySet.getOrDefault(set.id(), 0L)))
            .toList();
    return new LoadInfo(LoadBalance.loadByNode(image, loadBySet), placed);
  }

  private static int partitions(MetadataImage image, int setId) {
    return (int)
        image.topicsById().values().stream()
            .flatMap(topic -> topic.partitions().stream())
            .filter(partition -> partition.replicaSetId() == setId)
            .count();
  }

  /**
   * Encodes the CLUSTER_LOAD response, version 0: node count (int32); for each node its ID (int32)
   * and load (int64); placed set count (int32); for each set its ID, partition count, preferred
   * leader, placed leader and leader (int32 each), and load (int64).
   */
  public byte[] encode() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeInt(byNode.size());
      for (Map.Entry<Integer, Long> node : new TreeMap<>(byNode).entrySet()) {
        out.writeInt(node.getKey());
        out.writeLong(node.getValue());
      }
      out.writeInt(placed.size());
      for (PlacedSet set : placed) {
        out.writeInt(set.id());
        out.writeInt(set.partitions());
        out.writeInt(set.preferredLeader());
        out.writeInt(set.placedLeader());
        out.writeInt(set.leader());
        out.writeLong(set.load());
      }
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
  public static LoadInfo decode(ByteBuffer body) throws IOException {
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
      Map<Integer, Long> byNode = new TreeMap<>();
      int nodes = in.readInt();
      for (int i = 0; i < nodes; i++) {
        byNode.put(in.readInt(), in.readLong());
      }
      List<PlacedSet> placed = new ArrayList<>();
      int sets = in.readInt();
      for (int i = 0; i < sets; i++) {
        placed.add(
            new PlacedSet(
                in.readInt(),
                in.readInt(),
                in.readInt(),
                in.readInt(),
                in.readInt(),
                in.readLong()));
      }
      return new LoadInfo(byNode, placed);
    }
  }
}

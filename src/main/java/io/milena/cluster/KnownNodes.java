package io.milena.cluster;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.milena.common.files.AtomicFileWriter;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The file in a data directory that stores the last known addresses of the other nodes, so that a
 * restarted node can find them without configuration. It also records whether the node bootstrapped
 * the cluster, which matters only until its first start has completed. A node that bootstrapped a
 * cluster and has never seen another node has no such file.
 *
 * @param founder true if the node started as the only voter of a new cluster
 * @param nodes the latest registrations, including this node's
 * @param copyOf the ID of the cluster that this one was copied from, or null
 */
public record KnownNodes(boolean founder, List<Known> nodes, @Nullable String copyOf) {

  private static final String FILE = "known-nodes.json";

  /** A registered node, as in {@link ClusterInfo.Member}. */
  record Known(int nodeId, long nodeEpoch, String host, int port) {}

  public KnownNodes(
      @JsonProperty("founder") boolean founder,
      @JsonProperty("nodes") List<Known> nodes,
      @JsonProperty("copyOf") @Nullable String copyOf) {
    this.founder = founder;
    this.nodes = List.copyOf(nodes);
    this.copyOf = copyOf;
  }

  /** Creates the file's contents for a cluster that this node is joining or belongs to. */
  public static KnownNodes of(boolean founder, ClusterInfo cluster, Optional<Uuid> copyOf) {
    return new KnownNodes(
        founder,
        cluster.nodes().stream()
            .map(node ->
                new Known(
                    node.nodeId(), node.nodeEpoch(), node.address().host(), node.address().port()))
            .toList(),
        copyOf.map(Uuid::toString).orElse(null));
  }

  /**
   * Returns the initial contents for a copy of the cluster's directories. The node IDs are
   * retained, but the addresses are cleared because they belong to the original cluster.
   */
  public KnownNodes ofCopy(String original) {
    return new KnownNodes(
        founder,
        nodes.stream()
            .map(node ->
                new Known(
                    node.nodeId(),
                    node.nodeEpoch(),
                    ClusterAddress.UNKNOWN.host(),
                    ClusterAddress.UNKNOWN.port()))
            .toList(),
        original);
  }

  /** Returns the nodes as cluster members. */
  public List<ClusterInfo.Member> members() {
    return nodes.stream()
        .map(node ->
            new ClusterInfo.Member(
                node.nodeId(), node.nodeEpoch(), new ClusterAddress(node.host(), node.port())))
        .toList();
  }

  /**
   * Reads the file in a data directory, or returns empty if it does not exist.
   *
   * @throws IOException if the file is unreadable or corrupt; the message names the file
   */
  public static Optional<KnownNodes> read(Path directory) throws IOException {
    Path file = directory.resolve(FILE);
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    try {
      return Optional.of(new JsonMapper().readValue(Files.readAllBytes(file), KnownNodes.class));
    } catch (JacksonException e) {
      throw new IOException(
          file
              + " is corrupt ("
              + e.getOriginalMessage()
              + "): delete it, and start the node with --join HOST:PORT,...",
          e);
    }
  }

  /** Returns whether a data directory has the file. */
  public static boolean exists(Path directory) {
    return Files.exists(directory.resolve(FILE));
  }

  /** Durably replaces the file in a data directory. */
  public void write(Path directory) throws IOException {
    AtomicFileWriter.write(directory.resolve(FILE), new JsonMapper().writeValueAsBytes(this));
  }
}

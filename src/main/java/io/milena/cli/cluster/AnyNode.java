package io.milena.cli.cluster;

import io.milena.network.peer.PrivateClient;
import io.milena.network.rpc.Empty;
import io.milena.network.rpc.Rpc;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Node;

/**
 * Requests optional information that every Milena node has, but that the Admin API does not expose.
 */
final class AnyNode {

  private static final int TIMEOUT_MS = 2_000;

  private AnyNode() {}

  /**
   * Returns the response of the first node that responds, or empty if none does, as in a Kafka
   * cluster.
   */
  static <R> Optional<R> query(PrivateClient client, List<Node> nodes, Rpc<Empty, R> rpc) {
    for (Node node : nodes) {
      try {
        return Optional.of(
            rpc.query(
                client, new InetSocketAddress(node.host(), node.port()), Empty.BODY, TIMEOUT_MS));
      } catch (IOException other) {
        // Try the next node.
      }
    }
    return Optional.empty();
  }
}

package io.milena.cli.cluster;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.network.peer.PrivateClient;
import io.milena.network.rpc.Empty;
import io.milena.network.rpc.Rpc;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.ApiException;

/** Sends requests that every Milena node serves, but that the Admin API does not have. */
public final class AnyNode {

  private static final int TIMEOUT_MS = 2_000;

  private AnyNode() {}

  /**
   * Sends a request that can be repeated safely to the first node that responds.
   *
   * @param description the operation, phrased to follow "cannot"
   * @throws CliException if no node responds, or one rejects the request
   */
  public static <Q, R> R call(
      Connection connection, List<Node> nodes, Rpc<Q, R> rpc, Q request, String description) {
    String reason = "no node is live";
    for (Node node : nodes) {
      try {
        return rpc.call(
            connection.privateClient(),
            new InetSocketAddress(node.host(), node.port()),
            request,
            (int) connection.timeout().toMillis());
      } catch (ApiException rejected) {
        throw Failures.failed(description, rejected);
      } catch (IOException unreachable) {
        reason = String.valueOf(unreachable.getMessage());
      }
    }
    throw new CliException(ExitCode.UNREACHABLE, "cannot " + description + ": " + reason);
  }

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

package io.milena.cli.cluster;

import io.milena.broker.nodes.DivergedNodesApi;
import io.milena.cli.Connection;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import org.apache.kafka.common.Node;

/**
 * The part of the {@code cluster} command's output that lists nodes with another metadata history.
 *
 * @param nodes their IDs
 */
record DivergenceReport(List<Integer> nodes) {

  private static final int TIMEOUT_MS = 4_000;

  /** Queries the first node that responds. The report is empty if none does. */
  static DivergenceReport request(Connection connection, List<InetSocketAddress> addresses) {
    for (InetSocketAddress address : addresses) {
      try {
        return new DivergenceReport(
            DivergedNodesApi.RPC
                .query(connection.privateClient(), address, new DivergedNodesApi.Find(), TIMEOUT_MS)
                .nodes()
                .stream()
                .map(DivergedNodesApi.DivergedNode::id)
                .toList());
      } catch (IOException other) {
        // Try the next node.
      }
    }
    return new DivergenceReport(List.of());
  }

  /** Queries the cluster, unless all of its nodes follow the metadata leader. */
  static DivergenceReport request(Connection connection, ClusterView view) {
    boolean isPossible =
        view.leaderless().isPresent() || view.members().stream().anyMatch(Node::isFenced);
    return isPossible
        ? request(
            connection,
            view.running().stream()
                .map(node -> new InetSocketAddress(node.host(), node.port()))
                .toList())
        : new DivergenceReport(List.of());
  }

  List<String> lines() {
    return nodes.stream()
        .map(node ->
            ("diverged metadata: node %d is running but cannot join, because it keeps another"
                    + " metadata history, with committed changes that the quorum lacks. Run"
                    + " 'bin/milena cluster discard-metadata %d' against another node to see what"
                    + " would be lost and to continue with the history of the quorum")
                .formatted(node, node))
        .toList();
  }
}

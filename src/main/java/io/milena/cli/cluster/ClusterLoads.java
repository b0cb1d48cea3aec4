package io.milena.cli.cluster;

import io.milena.broker.nodes.ClusterLoadApi;
import io.milena.cluster.LoadInfo;
import io.milena.network.peer.PrivateClient;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.apache.kafka.common.Node;

/**
 * Retrieves the load of each node. The Admin API does not expose it, but any Milena node reports
 * it.
 */
final class ClusterLoads {

  private ClusterLoads() {}

  /**
   * Returns the load from the first node that responds, or empty if none does, as in a Kafka
   * cluster.
   */
  static Optional<LoadInfo> fetch(PrivateClient client, List<Node> nodes) {
    return AnyNode.query(client, nodes, ClusterLoadApi.RPC);
  }

  /** Formats the load of a node or a replica set, where 1.00 is one core. */
  static String cores(long load) {
    return String.format(Locale.ROOT, "%.2f", load / 1e6);
  }

  /**
   * Describes a replica set whose leadership the load balancer has moved off its preferred leader.
   */
  static String reason(LoadInfo.PlacedSet set) {
    return "balanced by load: replica set %d (%d partitions, load %s) should be led by node %d instead of node %d%s"
        .formatted(
            set.id(),
            set.partitions(),
            cores(set.load()),
            set.placedLeader(),
            set.preferredLeader(),
            set.leader() == set.placedLeader()
                ? " (done)"
                : set.leader() < 0
                    ? " (currently no leader)"
                    : " (current leader: node " + set.leader() + ")");
  }
}

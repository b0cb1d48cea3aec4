package io.milena.metadata.balance;

import static io.milena.metadata.balance.SimulatedBalancing.GIB;
import static io.milena.metadata.balance.SimulatedBalancing.MIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.milena.metadata.image.NodeMode;
import io.milena.metadata.placement.Placement;
import java.util.List;
import java.util.Random;

/** A simulated cluster of any size that must end up balanced, with few moves and replica sets. */
public final class GrowAndShrink {

  private GrowAndShrink() {}

  /** Adds a node to each of four racks, and then decommissions one of the original nodes. */
  public static void run(int nodes, int partitions) {
    SimulatedBalancing cluster = SimulatedBalancing.withNodes(nodes - 4, 4, 1024 * GIB);
    Random random = new Random(1);
    cluster.create("t0", 1_000, 3, () -> random.nextLong(2 * MIB));
    for (int topic = 1; topic < partitions / 1_000; topic++) {
      cluster.createOnExistingSets("t" + topic, 1_000, () -> random.nextLong(2 * MIB));
    }
    for (int id = nodes - 4; id < nodes; id++) {
      cluster.join(id, "rack" + id % 4, 1024 * GIB, 0);
    }
    int forecast = cluster.forecast().status().movesLeft();
    cluster.settle();
    assertBalanced(cluster, nodes);
    assertThat(cluster.started.size())
        .as("moves")
        .isLessThan((int) (1.5 * 3 * partitions * 4 / nodes));
    assertThat(forecast).isCloseTo(cluster.started.size(), withinPercentage(25));

    cluster.mode(0, NodeMode.DECOMMISSIONING);
    cluster.settle();
    assertThat(cluster.image().hasReplicasOn(0)).isFalse();
    assertBalanced(cluster, nodes - 1);
  }

  private static void assertBalanced(SimulatedBalancing cluster, int nodes) {
    BalanceStatus status = cluster.forecast().status();
    List<BalanceStatus.NodeStatus> active =
        status.nodes().stream().filter(node -> node.mode().equals("active")).toList();
    double bytes =
        active.stream().mapToLong(BalanceStatus.NodeStatus::bytes).average().orElseThrow();
    double replicas =
        active.stream().mapToInt(BalanceStatus.NodeStatus::replicas).average().orElseThrow();
    assertThat(status.rebalancing()).isFalse();
    assertThat(active)
        .hasSize(nodes)
        .allSatisfy(node -> {
          assertThat(node.bytes() / bytes).as("bytes of %s", node).isBetween(0.88, 1.12);
          assertThat(node.replicas() / replicas).as("replicas of %s", node).isBetween(0.9, 1.1);
          assertThat(node.leads() * 3 / replicas).as("leaders of %s", node).isBetween(0.75, 1.25);
        });
    assertThat(cluster.image().replicaSets().values())
        .allMatch(set -> cluster.racks(set.replicas()) == 3);
    assertThat(cluster.sets())
        .as("replica sets")
        .isLessThanOrEqualTo((Placement.SETS_PER_LEADER_MAX + 4) * nodes);
  }
}

package io.milena.http.metrics;

import io.milena.broker.balance.BalanceMetrics;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.function.Supplier;

/** Collects the progress of replica balancing. All nodes but the one that plans report zeros. */
public final class BalanceCollector implements MultiCollector {

  private final Supplier<BalanceMetrics> source;

  public BalanceCollector(Supplier<BalanceMetrics> source) {
    this.source = source;
  }

  @Override
  public MetricSnapshots collect() {
    BalanceMetrics metrics = source.get();
    return MetricSnapshots.of(
        new Samples(
                "milena_balance_moving_partitions",
                "Partitions that the cluster is moving, without manual reassignments")
            .add(metrics.movingPartitions())
            .gauge(),
        new Samples(
                "milena_balance_remaining_bytes",
                "Bytes that the current and planned moves have yet to copy")
            .add(metrics.remainingBytes())
            .gauge(),
        new Samples("milena_balance_stalled", "1 if a move has made no progress for two minutes")
            .add(metrics.isStalled() ? 1 : 0)
            .gauge(),
        new Samples(
                "milena_balance_blocked_nodes",
                "Nodes that are being emptied, but have replicas that cannot move")
            .add(metrics.blockedNodes())
            .gauge(),
        new Samples(
                "milena_balance_failing_nodes",
                "Nodes that receive no replicas because a new replica went offline")
            .add(metrics.failingNodes())
            .gauge());
  }
}

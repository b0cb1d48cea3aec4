package io.milena.http.metrics;

import io.milena.http.HttpNode;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;

/** Collects metrics on this node's replicas, labeled by topic and partition. */
final class PartitionCollector implements MultiCollector {

  private final HttpNode node;

  PartitionCollector(HttpNode node) {
    this.node = node;
  }

  @Override
  public MetricSnapshots collect() {
    Samples sizes = new Samples("milena_partition_log_bytes", "Bytes of a replica's segment files");
    Samples starts =
        new Samples("milena_partition_log_start_offset", "First offset that can be read");
    Samples ends = new Samples("milena_partition_log_end_offset", "Next offset to be assigned");
    Samples watermarks =
        new Samples(
            "milena_partition_high_watermark",
            "High watermark: the end offset visible to consumers");
    Samples stable =
        new Samples(
            "milena_partition_last_stable_offset",
            "Last stable offset: the end offset visible to read_committed consumers");
    Samples leaders = new Samples("milena_partition_leader", "1 if this node is the leader");
    Samples epochs = new Samples("milena_partition_leader_epoch", "Leader epoch");
    Samples served =
        new Samples(
            "milena_partition_served_cpu_seconds",
            "CPU for clients of the partition, estimated from bytes and requests, while led here");
    Map<ReplicaRole, Integer> roles = new EnumMap<>(ReplicaRole.class);
    for (ReplicaRole role : ReplicaRole.values()) {
      roles.put(role, 0);
    }
    for (Replica replica : node.replicas().all()) {
      ReplicaView view = replica.clientView();
      roles.merge(view.role(), 1, Integer::sum);
      Labels labels =
          Labels.of(
              "topic",
              replica.partition().topic(),
              "partition",
              Integer.toString(replica.partition().partition()));
      boolean leads = view.role() == ReplicaRole.LEADER;
      served.add(replica.served().totalNanos() / 1e9, labels);
      sizes.add(view.log().sizeBytes(), labels);
      starts.add(view.log().logStartOffset(), labels);
      ends.add(view.log().logEndOffset(), labels);
      watermarks.add(view.highWatermark(), labels);
      stable.add(view.lastStableOffset(), labels);
      leaders.add(leads, labels);
      epochs.add(view.leaderEpoch(), labels);
    }
    Samples byRole =
        new Samples(
            "milena_replicas", "Replicas on this node, by role: leader, follower, idle or offline");
    roles.forEach((role, count) ->
        byRole.add(count, Labels.of("role", role.name().toLowerCase(Locale.ROOT))));
    return MetricSnapshots.of(
        sizes.gauge(),
        starts.gauge(),
        ends.gauge(),
        watermarks.gauge(),
        stable.gauge(),
        leaders.gauge(),
        epochs.gauge(),
        served.counter(),
        byRole.gauge());
  }
}

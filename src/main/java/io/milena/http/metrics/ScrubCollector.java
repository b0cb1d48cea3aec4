package io.milena.http.metrics;

import io.milena.common.Clock;
import io.milena.replication.actor.scrub.ScrubStatus;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;

/** Collects the progress of scrubbing, and the corruption that was found on this node. */
public final class ScrubCollector implements MultiCollector {

  private final Supplier<ScrubStatus> source;
  private final Supplier<Map<TopicPartition, Long>> unrepaired;
  private final Clock clock;

  public ScrubCollector(
      Supplier<ScrubStatus> source, Supplier<Map<TopicPartition, Long>> unrepaired, Clock clock) {
    this.unrepaired = unrepaired;
    this.source = source;
    this.clock = clock;
  }

  @Override
  public MetricSnapshots collect() {
    ScrubStatus status = source.get();
    long sinceMs = status.completedMs() > 0 ? status.completedMs() : status.startedMs();
    Samples byPartition =
        new Samples(
            "milena_partition_corruptions_unrepaired",
            "Corrupt or missing ranges that remain; only for partitions that have any");
    unrepaired
        .get()
        .forEach((partition, count) ->
            byPartition.add(
                count.longValue(),
                Labels.of(
                    "topic",
                    partition.topic(),
                    "partition",
                    Integer.toString(partition.partition()))));
    return MetricSnapshots.of(
        byPartition.gauge(),
        new Samples("milena_scrub_verified_bytes", "Bytes that scrubbing has verified")
            .add(status.verifiedBytesTotal())
            .counter(),
        new Samples(
                "milena_scrub_age_seconds",
                "Time since a scrub pass last completed, or since the first one started")
            .add(sinceMs == 0 ? 0 : (clock.wallClockMs() - sinceMs) / 1000)
            .gauge(),
        new Samples("milena_scrub_interval_seconds", "Time between scrub passes; 0 if disabled")
            .add(status.intervalMs() / 1000)
            .gauge(),
        new Samples(
                "milena_scrub_skipped",
                "Offline replicas and unreadable segments in the current or last scrub pass")
            .add(status.skipped())
            .gauge(),
        new Samples("milena_corruptions_found", "Times that corrupt or missing records were found")
            .add(status.corruptionsTotal())
            .counter(),
        new Samples("milena_corruptions_repaired", "Corrupt ranges repaired from another replica")
            .add(status.repairsTotal())
            .counter(),
        new Samples("milena_corruptions_unrepaired", "Known corrupt ranges that remain")
            .add(status.unrepaired())
            .gauge());
  }
}

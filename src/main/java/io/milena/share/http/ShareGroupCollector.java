package io.milena.share.http;

import io.milena.broker.monitor.share.PauseReason;
import io.milena.broker.monitor.share.RecordCounts;
import io.milena.broker.monitor.share.ShareGroupReport;
import io.milena.broker.monitor.share.SharePartitionStatus;
import io.milena.http.metrics.Samples;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Collects the jobs of the share groups that this node coordinates, wherever their partitions are
 * led. A partition whose status is unknown has no samples.
 */
public final class ShareGroupCollector implements MultiCollector {

  private final Supplier<Map<String, ShareGroupReport>> reports;

  /**
   * Creates the collector.
   *
   * @param reports returns the latest reports by group ID, without blocking
   */
  public ShareGroupCollector(Supplier<Map<String, ShareGroupReport>> reports) {
    this.reports = reports;
  }

  @Override
  public MetricSnapshots collect() {
    Metrics metrics = new Metrics();
    reports
        .get()
        .forEach((group, report) -> {
          for (ShareGroupReport.Partition each : report.partitions()) {
            SharePartitionStatus status = each.status();
            if (status != null) {
              metrics.add(
                  status,
                  Labels.of(
                      "group",
                      group,
                      "topic",
                      each.topic(),
                      "partition",
                      Integer.toString(each.partition())));
            }
          }
        });
    return MetricSnapshots.of(
        metrics.records.gauge(),
        metrics.paused.gauge(),
        metrics.skipped.counter(),
        metrics.attempts.counter());
  }

  private static final class Metrics {
    final Samples records =
        new Samples(
            "milena_share_jobs",
            "Incomplete jobs of a share group: ready, locked, delayed, blocked, failed or"
                + " unexamined");
    final Samples paused =
        new Samples(
            "milena_share_paused",
            "1 while delivery is held up by the lock_limit, memory_limit, range_limit, order_change"
                + " or dead_letter_topic");
    final Samples skipped =
        new Samples(
            "milena_share_skipped_jobs",
            "Jobs that were dead_lettered, discarded, filtered, or lost to retention or compaction"
                + " since the last reset of offsets");
    final Samples attempts =
        new Samples(
            "milena_share_attempts",
            "Deliveries that were accepted or retried. The count restarts when the partition is"
                + " idle or moves");

    void add(SharePartitionStatus status, Labels labels) {
      RecordCounts counts = status.counts();
      records
          .add(counts.available() - status.unexamined(), labels.add("state", "ready"))
          .add(status.unexamined(), labels.add("state", "unexamined"))
          .add(counts.locked(), labels.add("state", "locked"))
          .add(counts.delayed(), labels.add("state", "delayed"))
          .add(counts.blocked(), labels.add("state", "blocked"))
          .add(counts.failed(), labels.add("state", "failed"));
      for (PauseReason reason : EnumSet.complementOf(EnumSet.of(PauseReason.NONE))) {
        paused.add(
            status.pauseReason() == reason,
            labels.add("reason", reason.name().toLowerCase(Locale.ROOT)));
      }
      paused.add(!status.deadLetterProblem().isEmpty(), labels.add("reason", "dead_letter_topic"));
      skipped
          .add(status.skipped().deadLettered(), labels.add("reason", "dead_lettered"))
          .add(status.skipped().discarded(), labels.add("reason", "discarded"))
          .add(status.skipped().filtered(), labels.add("reason", "filtered"))
          .add(status.skipped().lost(), labels.add("reason", "lost"));
      attempts
          .add(status.totals().accepted(), labels.add("outcome", "accepted"))
          .add(status.totals().retried(), labels.add("outcome", "retried"));
    }
  }
}

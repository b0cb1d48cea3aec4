package io.milena.cli.groups;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.monitor.Finding;
import io.milena.broker.monitor.share.RecordCounts;
import io.milena.broker.monitor.share.ShareGroupDiagnosis;
import io.milena.broker.monitor.share.ShareGroupReport;
import io.milena.broker.monitor.share.SharePartitionStatus;
import io.milena.broker.monitor.share.SkipCounts;
import io.milena.cli.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Formats the jobs of a share group for {@code groups describe}. */
final class ShareGroupDetails {

  /** The counts that the table shows. */
  private static final List<String> COLUMNS =
      List.of("lag", "ready", "locked", "delayed", "blocked", "failed");

  private ShareGroupDetails() {}

  /** Adds the jobs and the problems of a group to a JSON report, and returns them as text. */
  static List<String> of(
      String group, int members, ShareGroupReport shareGroup, ObjectNode report) {
    put(shareGroup, report);
    report
        .put("knownLag", shareGroup.lag().known())
        .put("unknownLagPartitions", shareGroup.lag().unknownPartitions());
    Table table =
        new Table(
            "TOPIC",
            "PARTITION",
            "START",
            "LAG",
            "READY",
            "LOCKED",
            "DELAYED",
            "BLOCKED",
            "FAILED",
            "OLDEST");
    ArrayNode rows = report.putArray("partitions");
    shareGroup.partitions().forEach(each -> table.row(row(each, rows.addObject())));
    List<String> lines = new ArrayList<>(table.isEmpty() ? List.of() : table.lines());
    if (shareGroup.isKnown()) {
      SkipCounts skipped = shareGroup.skipped();
      lines.add(
          "since the last reset: %d dead-lettered, %d discarded, %d filtered, %d lost to retention or compaction"
              .formatted(
                  skipped.deadLettered(), skipped.discarded(), skipped.filtered(), skipped.lost()));
    }
    if (shareGroup.unexamined() > 0) {
      lines.add(
          "%d of the ready jobs have not been examined yet, and may turn out to be delayed, blocked or filtered"
              .formatted(shareGroup.unexamined()));
    }
    if (shareGroup.partitions().stream().anyMatch(each -> each.status() == null)) {
      lines.add(
          "the counts omit the partitions marked '-': their leader did not respond, or the group"
              + " has not started to read them");
    }
    ArrayNode problems = report.putArray("problems");
    for (Finding finding : ShareGroupDiagnosis.of(group, members, shareGroup)) {
      problems
          .addObject()
          .put("title", finding.title())
          .put("cause", finding.cause())
          .put("remedy", finding.remedy());
      lines.add(
          "%s: %s. %s %s"
              .formatted(
                  finding.severity().name().toLowerCase(Locale.ROOT),
                  finding.title(),
                  finding.cause(),
                  finding.remedy())
              .replace('`', '\'')
              .strip());
    }
    return lines;
  }

  private static Object[] row(ShareGroupReport.Partition partition, ObjectNode json) {
    SharePartitionStatus status = partition.status();
    ShareGroupReport only = new ShareGroupReport(List.of(partition));
    json.put("topic", partition.topic())
        .put("partition", partition.partition())
        .put("startOffset", status == null ? null : status.startOffset());
    put(only, json);
    List<Object> cells =
        new ArrayList<>(
            List.of(
                partition.topic(), partition.partition(), json.path("startOffset").asText("-")));
    COLUMNS.forEach(name -> cells.add(json.path(name).asText("-")));
    Long oldestMs = only.oldestMs();
    cells.add(oldestMs == null ? "-" : GroupReports.age(oldestMs));
    return cells.toArray();
  }

  /** Adds the counts. They are omitted instead of 0 if no partition has reported them. */
  private static void put(ShareGroupReport shareGroup, ObjectNode json) {
    json.put("lag", shareGroup.lag().total()).put("oldestTimestamp", shareGroup.oldestMs());
    if (shareGroup.isKnown()) {
      RecordCounts counts = shareGroup.counts();
      SkipCounts skipped = shareGroup.skipped();
      json.put("ready", counts.available())
          .put("unexamined", shareGroup.unexamined())
          .put("locked", counts.locked())
          .put("delayed", counts.delayed())
          .put("blocked", counts.blocked())
          .put("failed", counts.failed())
          .put("deadLettered", skipped.deadLettered())
          .put("discarded", skipped.discarded())
          .put("filtered", skipped.filtered())
          .put("lost", skipped.lost());
    }
  }
}

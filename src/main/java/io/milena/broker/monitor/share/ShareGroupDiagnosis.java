package io.milena.broker.monitor.share;

import io.milena.broker.monitor.Finding;
import io.milena.broker.monitor.Finding.Severity;
import io.milena.broker.monitor.Finding.Subject;
import io.milena.broker.monitor.GroupDiagnosis;
import io.milena.broker.monitor.share.ShareGroupReport.Partition;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;

/** Explains why the jobs of a share group are not being delivered. */
public final class ShareGroupDiagnosis {

  private final String groupId;
  private final ShareGroupReport shareGroup;
  private final List<Finding> findings = new ArrayList<>();

  private ShareGroupDiagnosis(String groupId, ShareGroupReport shareGroup) {
    this.groupId = groupId;
    this.shareGroup = shareGroup;
  }

  /** Returns the problems of a share group, the most urgent first. */
  public static List<Finding> of(String groupId, int members, ShareGroupReport shareGroup) {
    ShareGroupDiagnosis diagnosis = new ShareGroupDiagnosis(groupId, shareGroup);
    diagnosis.paused(PauseReason.MEMORY_LIMIT, Severity.CRITICAL);
    diagnosis.paused(PauseReason.RANGE_LIMIT, Severity.CRITICAL);
    diagnosis.unwrittenDeadLetters();
    diagnosis.blockedKeys();
    diagnosis.paused(PauseReason.LOCK_LIMIT, Severity.NOTE);
    diagnosis.paused(PauseReason.ORDER_CHANGE, Severity.NOTE);
    if (members == 0) {
      diagnosis.noWorkers();
    }
    diagnosis.lostRecords();
    return List.copyOf(diagnosis.findings);
  }

  private void paused(PauseReason reason, Severity severity) {
    List<Partition> paused = matching(status -> status.pauseReason() == reason);
    if (!paused.isEmpty()) {
      add(severity, "is paused in " + names(paused), reason.description(), "");
    }
  }

  private void unwrittenDeadLetters() {
    List<Partition> affected = matching(status -> !status.deadLetterProblem().isEmpty());
    if (!affected.isEmpty()) {
      add(
          Severity.WARNING,
          "cannot write the dead letters of " + names(affected),
          Objects.requireNonNull(affected.getFirst().status()).deadLetterProblem(),
          "Fix the dead-letter topic, or change `errors.deadletterqueue.topic.name`. Until then,"
              + " failed jobs stay incomplete.");
    }
  }

  private void blockedKeys() {
    List<Partition> affected = matching(status -> status.counts().blockingKeys() > 0);
    if (!affected.isEmpty()) {
      add(
          Severity.WARNING,
          "has blocked keys in " + names(affected),
          "The group has `share.order.on.failure=block`, and is waiting for a decision about %s."
              .formatted(Finding.count(shareGroup.counts().blockingKeys(), "failed job")),
          "Run `bin/milena groups unblock %s` to list the keys.".formatted(groupId));
    }
  }

  private void noWorkers() {
    long available = shareGroup.counts().available();
    if (available > 0) {
      add(
          Severity.NOTE,
          "has no members",
          "No member is taking its %s%s."
              .formatted(
                  shareGroup.unexamined() > 0 ? "up to " : "",
                  Finding.count(available, "ready job")),
          "Start its workers, or delete the group if it is no longer needed.");
    }
  }

  private void lostRecords() {
    List<Partition> affected = matching(status -> status.skipped().lost() > 0);
    if (!affected.isEmpty()) {
      add(
          Severity.NOTE,
          "has lost jobs of " + names(affected),
          ("Retention, compaction or DeleteRecords has removed up to %s since the group's offsets"
                  + " were last reset.")
              .formatted(Finding.count(shareGroup.skipped().lost(), "unprocessed job")),
          "Raise the topic's `retention.ms`, use `cleanup.policy=delete`, or add workers.");
    }
  }

  private List<Partition> matching(Predicate<SharePartitionStatus> condition) {
    return shareGroup.partitions().stream()
        .filter(each -> each.status() != null && condition.test(each.status()))
        .toList();
  }

  private static String names(List<Partition> partitions) {
    return partitions.getFirst().topicPartition() + GroupDiagnosis.andMore(partitions.size());
  }

  private void add(Severity severity, String title, String cause, String remedy) {
    findings.add(
        new Finding(
            severity,
            Subject.GROUP,
            List.of(groupId),
            "Group " + groupId + " " + title,
            cause,
            remedy,
            null));
  }
}

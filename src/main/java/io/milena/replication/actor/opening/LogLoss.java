package io.milena.replication.actor.opening;

import io.milena.metadata.placement.LogSummary;
import io.milena.metadata.placement.LogSummary.Condition;
import io.milena.metadata.placement.LogSummary.Position;
import io.milena.storage.Checkpoint;
import io.milena.storage.PartitionLog;
import io.milena.storage.recovery.RecoveryReport;
import io.milena.storage.recovery.RecoveryTable.Verdict;
import io.milena.storage.segment.LogView;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The records that a log turns out to have lost when it is opened. A loss that a node cannot see in
 * its own files is found by the other replicas, when an election compares their logs.
 *
 * @param firstLostOffset the first missing offset, or {@code Long.MAX_VALUE} if the log only has
 *     corrupt ranges, which can be repaired in place
 * @param summary what is left of the log. It ends before any damage that is known to affect
 *     uncommitted records only, because no follower could copy past that.
 */
record LogLoss(Verdict verdict, String description, long firstLostOffset, LogSummary summary) {

  /**
   * Compares a recovered log with its checkpoints, and returns null if nothing is lost.
   *
   * @param mayHaveLostUnflushed whether the machine has crashed. That explains the loss of
   *     unflushed records, and the node's registration reports it.
   * @param isAlone whether the partition has no other replica
   */
  static @Nullable LogLoss of(
      PartitionLog.Opened opened,
      Checkpoint.Entry known,
      boolean mayHaveLostUnflushed,
      boolean isAlone) {
    LogView log = opened.log().view();
    OptionalLong missing = opened.report().firstMissingOffset();
    List<RecoveryReport.CorruptRange> ranges = opened.report().corruptRanges();
    Position committed = new Position(known.highWatermark(), known.highWatermarkEpoch());
    long retained = LossHandling.highWatermark(log, known);
    if (mayHaveLostUnflushed
        && known.recoveryPoint() < committed.offset()
        && retained < committed.offset()) {
      committed =
          retained >= known.recoveryPoint()
              ? Position.of(log, retained)
              : new Position(known.recoveryPoint(), LogSummary.UNKNOWN_EPOCH);
    }
    Condition condition =
        missing.isPresent() || !ranges.isEmpty() ? Condition.CORRUPT : Condition.VALID;
    // Readers take records that are missing there for deleted or compacted ones.
    boolean isHidden =
        missing.orElse(Long.MAX_VALUE)
            < Math.max(log.logStartOffset(), log.compaction().compactedOffset());
    LogSummary summary = LogSummary.of(log, committed, isHidden ? Condition.INCOMPLETE : condition);
    long firstCorrupt =
        Math.min(
            missing.orElse(Long.MAX_VALUE),
            ranges.isEmpty() ? Long.MAX_VALUE : ranges.getFirst().firstOffset());
    if (summary.condition() == Condition.CORRUPT
        && firstCorrupt >= Math.max(committed.offset(), log.compaction().compactedOffset())
        && firstCorrupt <= log.logEndOffset()
        && !isAlone) {
      summary = summary.validUpTo(firstCorrupt);
    }
    if (missing.isPresent()) {
      String faults = String.join("; ", opened.report().faults());
      return new LogLoss(
          opened.report().isManifestRebuilt() ? Verdict.LOST_MANIFEST : Verdict.MISSING,
          opened.report().isManifestRebuilt()
              ? faults
              : "records are missing at offset %d (%s)".formatted(missing.getAsLong(), faults),
          missing.getAsLong(),
          summary);
    }
    if (!ranges.isEmpty()) {
      return new LogLoss(Verdict.CORRUPT, ranges.getFirst().toString(), Long.MAX_VALUE, summary);
    }
    long end = Math.max(known.recoveryPoint(), committed.offset());
    if (log.logEndOffset() < end) {
      return new LogLoss(
          Verdict.MISSING,
          "it ends at offset " + log.logEndOffset() + ", but had records up to " + end,
          log.logEndOffset(),
          summary);
    }
    return summary.contains(committed)
        ? null
        : new LogLoss(
            Verdict.REPLACED,
            "it has other records before offset " + committed.offset() + " than it had",
            log.logEndOffset(),
            summary);
  }
}

package io.milena.replication.actor.scrub;

import io.milena.common.Clock;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.replication.RemoteLogs;
import io.milena.storage.LogDirectory;
import io.milena.storage.LogMove;
import io.milena.storage.PartitionLog;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.recovery.RecoveryReport.CorruptRange;
import io.milena.storage.segment.LogView;
import java.io.IOException;
import java.nio.file.Files;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Recovers the records that the only replica of a partition has lost from its backup in the bucket.
 * Otherwise the backup, which follows the log, would lose them too. A tiered log needs this only
 * for the records from an open transaction on, which are in a restore point.
 *
 * <p>A lost end is appended in place. After any other loss, a new log is built from the backup and
 * the later local records, and the old one is quarantined. A compacted log always needs all of the
 * backup, because a part of it could have values whose tombstones the log has purged.
 *
 * <p>A repair adds no marker. If it ends before the log did, the remaining offsets are a loss, and
 * the transactions that are open there stay undecided.
 *
 * @param log a log that has just been opened, and is not in service
 * @param records the part of the backup to download
 */
public record BackupRepair(PartitionLog log, TierPointer.Seed records, boolean isInPlace) {

  /** Returns whether a log has lost records that its backup or a restore point may have. */
  public static boolean mayBeNeeded(
      PartitionLog.Opened opened, OpenState expected, TierPointer backup) {
    return backup.manifest() != null
        && (opened.report().firstMissingOffset().isPresent()
            || opened.report().corruptRanges().stream().anyMatch(BackupRepair::endsItsFile)
            || opened.log().logEndOffset()
                < Math.max(expected.recoveryPoint(), backup.endOffset()));
  }

  /**
   * Returns the repair of a log, or null if the bucket has nothing that it has lost.
   *
   * @param extended the result of {@link RemoteLogs#withUnstableRecords} for the backup
   */
  public static @Nullable BackupRepair of(
      PartitionLog.Opened opened, TierPointer backup, TierPointer extended) {
    BackupRepair repair =
        extended.equals(backup)
            ? null
            : of(opened, extended.startingAt(backup.tieredEndOffset()).withTiered(false));
    return repair != null ? repair : of(opened, backup);
  }

  private static @Nullable BackupRepair of(PartitionLog.Opened opened, TierPointer backup) {
    LogView log = opened.log().view();

    long firstLost =
        Math.min(log.logEndOffset(), opened.report().firstMissingOffset().orElse(Long.MAX_VALUE));
    for (CorruptRange range : opened.report().corruptRanges()) {
      if (range.nextOffset() <= backup.endOffset() && endsItsFile(range)) {
        firstLost = Math.min(firstLost, Math.max(log.logStartOffset(), range.firstOffset()));
      }
    }
    // The records below both the log start offset and the loss were deleted on purpose.
    long start = Math.max(backup.startOffset(), Math.min(log.logStartOffset(), firstLost));
    boolean hasSameHistory =
        log.logEndOffset() < backup.endOffset()
            ? log.latestLeaderEpoch() <= backup.lastEpoch()
            : backup.isContinuedBy(log);
    if (backup.tiered()
        || backup.manifest() == null
        || backup.seed() != null
        || Math.max(start, firstLost) >= backup.endOffset()
        || log.compaction().purgedOffset() > backup.endOffset()
        || !hasSameHistory) {
      return null;
    }
    boolean isInPlace =
        firstLost == log.logEndOffset()
            && firstLost > Math.max(start, log.logStartOffset())
            && opened.report().corruptRanges().isEmpty()
            && !opened.log().config().compact();
    return new BackupRepair(
        opened.log(),
        new TierPointer.Seed(isInPlace ? firstLost : start, backup.endOffset(), backup.manifest()),
        isInPlace);
  }

  /**
   * Such a file may be truncated, in which case the lost batches cannot be overwritten in place.
   */
  private static boolean endsItsFile(CorruptRange range) {
    try {
      return Files.size(range.file()) <= range.position() + range.sizeBytes();
    } catch (IOException unreadable) {
      return true;
    }
  }

  /**
   * Runs the repair and closes the log, which the caller must open again.
   *
   * @return completes with false if the later local records are unreadable, so that the log is
   *     unchanged, and fails if the repair should be retried
   */
  public CompletionStage<Boolean> run(
      RemoteLogs remote, LogDirectory directory, Uuid topicId, Clock clock) {
    if (isInPlace) {
      log.acceptLoss().run();
      return remote.append(records, log).whenComplete((_, _) -> log.close()).thenApply(_ -> true);
    }
    var _ = log.holdLosses(); // The new log reproduces its later gaps.
    LogMove copy = new LogMove(log, topicId, directory, clock);
    PartitionLog rebuilt = copy.begin();
    return remote
        .download(records, rebuilt, false)
        .thenApply(_ -> copy.replaceSource())
        .whenComplete((_, _) -> {
          copy.abandon();
          log.discard();
        });
  }
}

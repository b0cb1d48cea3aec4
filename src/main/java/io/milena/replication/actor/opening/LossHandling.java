package io.milena.replication.actor.opening;

import io.milena.metadata.placement.LogSummary;
import io.milena.metadata.placement.LogSummary.Position;
import io.milena.metadata.placement.RepairSource;
import io.milena.replication.actor.replica.Damage;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.replication.actor.replica.ReplicaLifecycle;
import io.milena.replication.actor.scrub.BackupRepair;
import io.milena.storage.Checkpoint;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.journal.Replayed;
import io.milena.storage.manifest.ReplayedManifest;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.recovery.RecoveryReport;
import io.milena.storage.recovery.RecoveryTable;
import io.milena.storage.scrub.OfflineRepair;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.LostRange;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what happens to the records that a log turns out to have lost, during one attempt to open
 * it. A replica that is being repaired from the leader truncates its log and catches up. Corrupt
 * batches or missing files alone are no reason to truncate, because the log may have the only valid
 * copy of a later batch: an {@link OfflineRepair} decides that. A replica that is alone, or has won
 * an election, continues with what it has. Its losses then remain as {@link LostRange}s, which no
 * reader passes, and their offsets are not reused.
 */
final class LossHandling {

  private static final Logger LOG = LoggerFactory.getLogger(LossHandling.class);

  private final ReplicaHandle handle;

  /** The repair of lost records that is in progress, or null if there is none. */
  private final ReplicaLifecycle.@Nullable Repairing repair;

  private final boolean isFileMissing;

  /** The offset from which the log is copied again, or {@code Long.MAX_VALUE} if none is known. */
  private long firstLostOffset = Long.MAX_VALUE;

  private boolean hasEndedOffline;

  /**
   * Whether a repair from the bucket has replaced the end of the log, which may have been later.
   */
  private boolean isEndFromBackup;

  /** The end of the records that the manifest listed as flushed before the log was opened. */
  private long listedEndOffset = Long.MAX_VALUE;

  /** The end of the records that the journal has shown to be flushed. */
  private long journaledEndOffset;

  /** The faults that were found before the log was opened again to restore its start. */
  private List<String> earlierFaults = List.of();

  LossHandling(ReplicaHandle handle, ReplicaLifecycle state) {
    this.handle = handle;
    if (state instanceof ReplicaLifecycle.Repairing repairing
        && repairing.damage() instanceof Damage.LostRecords lost) {
      this.repair = repairing;
      this.isFileMissing = lost.isFileMissing();
      this.firstLostOffset = lost.firstLostOffset();
    } else {
      this.repair = null;
      this.isFileMissing = false;
    }
  }

  private long truncationOffset(PartitionLog.Opened opened) {
    return Math.min(firstLostOffset, opened.report().firstMissingOffset().orElse(Long.MAX_VALUE));
  }

  /**
   * Returns the state to open a log with. A log under repair is validated from its corruption on.
   */
  OpenState openState(StartCheckpoints atStart, Replayed replayed) {
    journaledEndOffset = Math.max(journaledEndOffset, replayed.flushedOffset());
    Checkpoint.Entry last = expectedOffsets(atStart);
    // The checkpoint describes the end of the last run, and not a log that was opened or added
    // since.
    boolean isFirstOpen = repair == null && !handle.hasHadLog();
    return new OpenState(
            Math.min(last.recoveryPoint(), firstLostOffset),
            last.manifestNumber(),
            isFirstOpen && atStart.cleanShutdown() && atStart.lists(handle),
            isFirstOpen && atStart.mayHaveLostUnflushed(),
            handle.maxUnrecordedEpoch())
        .after(replayed);
  }

  /**
   * Returns the offsets that an undamaged log must have. A follower truncates uncommitted records
   * before it lowers the checkpoint, so after a crash its recovery point holds only up to the high
   * watermark.
   */
  private Checkpoint.Entry expectedOffsets(StartCheckpoints atStart) {
    Checkpoint.Entry last = handle.offsets();
    if (atStart.cleanShutdown() || handle.hasHadLog() || !handle.hasOthers()) {
      return last;
    }
    return new Checkpoint.Entry(
        Math.min(last.recoveryPoint(), last.highWatermark()),
        last.manifestNumber(),
        last.highWatermark(),
        last.highWatermarkEpoch());
  }

  /**
   * Returns the end of the records in a log that are committed according to its last high
   * watermark. The offset alone would also match the uncommitted end of an old copy of the log.
   */
  static long highWatermark(LogView log, Checkpoint.Entry last) {
    long offset = Math.clamp(last.highWatermark(), log.logStartOffset(), log.logEndOffset());
    int epoch = last.highWatermarkEpoch();
    return epoch == LogSummary.UNKNOWN_EPOCH || Position.of(log, offset).epoch() == epoch
        ? offset
        : log.logStartOffset();
  }

  /**
   * Returns the repair that a log that has just been opened needs first, or null if it needs none.
   */
  @Nullable OfflineRepair offlineRepair(PartitionLog.Opened opened) {

    if (repair == null || repair.source() != RepairSource.LEADER || hasEndedOffline) {
      return null;
    }
    PartitionLog log = opened.log();
    long offset = truncationOffset(opened);
    boolean lacksFiles =
        isFileMissing
            || opened.report().firstMissingOffset().orElse(Long.MAX_VALUE) <= log.logStartOffset()
            || offset < log.logStartOffset();
    if (lacksFiles && log.logStartOffset() < log.logEndOffset()) {
      return OfflineRepair.ofMissingFiles(log, offset);
    }
    List<RecoveryReport.CorruptRange> ranges = rangesBefore(firstLostOffset, opened);
    if (opened.report().firstMissingOffset().orElse(Long.MAX_VALUE) < log.logEndOffset()) {
      return OfflineRepair.ofRangesBeforeGap(log, ranges, offset);
    }
    return ranges.isEmpty() ? null : OfflineRepair.ofRanges(log, ranges);
  }

  /** Records the result of an {@link #offlineRepair}. The caller must then reopen the log. */
  void onOfflineRepair(OfflineRepair ended) {
    firstLostOffset = Math.min(firstLostOffset, ended.truncationOffset());
    hasEndedOffline = true;
  }

  /** Must be called before the log is opened, which lists all of its remaining records. */
  void onReplayed(ReplayedManifest manifest) {
    listedEndOffset = manifest.state().listedEndOffset();
  }

  /** Records that a repair from the bucket is about to run. */
  void onBackupRepair(BackupRepair backup, StartCheckpoints atStart) {
    long end = backup.log().logEndOffset();
    boolean isExplainedByCrash =
        atStart.mayHaveLostUnflushed()
            && end >= handle.offsets().recoveryPoint()
            && backup.log().config().durability() != LogConfig.Durability.FSYNC;
    isEndFromBackup |= end < backup.records().endOffset() && !isExplainedByCrash;
  }

  /**
   * Quarantines and truncates the log of a sole replica at a hole that a machine crash has left
   * among unflushed records. No flush has covered the later records either, so nothing is lost that
   * anyone could rely on, and no reader has to wait for an operator.
   *
   * @return whether the caller must reopen the log
   */
  boolean truncateAtHole(PartitionLog.Opened opened, StartCheckpoints atStart) {
    RecoveryReport report = opened.report();
    if (handle.hasOthers()
        || handle.hasHadLog()
        || !atStart.mayHaveLostUnflushed()
        || report.isManifestRebuilt()) {
      return false;
    }
    long flushedEnd =
        Math.max(Math.max(listedEndOffset, journaledEndOffset), handle.offsets().recoveryPoint());
    long hole =
        LongStream.concat(
                report.firstMissingOffset().stream(),
                report.corruptRanges().stream()
                    .filter(RecoveryReport.CorruptRange::mayBeUnwritten)
                    .mapToLong(RecoveryReport.CorruptRange::firstOffset))
            .filter(offset -> offset >= flushedEnd && offset < opened.log().logEndOffset())
            .min()
            .orElse(-1);
    if (hole >= 0) {
      var _ = opened.log().quarantineAndTruncate(hole).run();
    }
    return hole >= 0;
  }

  /**
   * Makes the lost first segments of a sole replica a gap, because readers would take them for
   * deleted records. With other replicas, they are repaired or cost an unclean election.
   *
   * @return whether the caller must reopen the log
   */
  boolean restoreLostStart(PartitionLog.Opened opened) {
    PartitionLog log = opened.log();
    RecoveryReport report = opened.report();
    // Without its manifest, only a log that deletes nothing knows where it started.
    boolean isLost =
        report.firstMissingOffset().orElse(Long.MAX_VALUE) < log.logStartOffset()
            && !(report.isManifestRebuilt() && log.config().delete())
            && handle.tierPointer().tieredEndOffset() < log.logStartOffset();
    if (handle.hasOthers() || !isLost || !earlierFaults.isEmpty()) {
      return false;
    }
    earlierFaults = report.faults();
    return log.restoreLostStart().run();
  }

  /** Returns the corrupt ranges that begin before an offset. */
  static List<RecoveryReport.CorruptRange> rangesBefore(long offset, PartitionLog.Opened opened) {
    return opened.report().corruptRanges().stream()
        .filter(range -> range.firstOffset() < offset)
        .toList();
  }

  /**
   * Handles any lost records in a log that has just been opened, and needs no {@link
   * #offlineRepair}.
   *
   * @return the loss if another replica may have the records, so that this one must go offline, or
   *     null if the log can be served
   */
  @Nullable LogLoss settle(PartitionLog.Opened opened, StartCheckpoints atStart) {

    if (repair != null && repair.source() == RepairSource.LEADER) {
      prepareCopy(opened, repair.possibleLossEpoch());
      var _ = opened.log().holdLosses();
      return null;
    }
    LogLoss loss =
        LogLoss.of(
            opened, expectedOffsets(atStart), atStart.mayHaveLostUnflushed(), !handle.hasOthers());

    // A repair that does not copy from the leader has found that no other replica has more.
    boolean mayRepair = handle.hasOthers() && repair == null;
    if (loss != null
        && RecoveryTable.action(loss.verdict(), mayRepair) == RecoveryTable.Action.REPAIR) {
      return loss;
    }
    PartitionLog log = opened.log();
    if (loss != null) {
      accept(opened, loss);
    }
    if (!handle.hasOthers() && (loss != null || isEndFromBackup)) {
      skipLostEnd(opened, atStart);
      log.sealCorruptSegment().run();
    }
    if (loss != null && !needsRecord(opened, loss, atStart)) {
      log.acceptLoss().run();
    }
    for (LostRange range : log.holdLosses()) {
      LOG.error(
          "Partition {} stays online without offsets {} to {}. Consumers get CORRUPT_MESSAGE there,"
              + " and coordinators, compaction and uploads wait. {}",
          handle.partition(),
          range.firstOffset(),
          range.nextOffset() - 1,
          LostRange.remedy(handle.partition()));
    }
    return null;
  }

  /**
   * Returns whether only the manifest's record of a loss shows it, so that the record must stay.
   * That applies to gaps among those of compaction, and to valid batches that are suspect.
   */
  private boolean needsRecord(PartitionLog.Opened opened, LogLoss loss, StartCheckpoints atStart) {
    // An incomplete log leads only after an unclean election, which has accepted its loss. A
    // machine crash can undo a truncation on all replicas, which loses nothing.
    if (handle.hasOthers()
        && (loss.summary().condition() == LogSummary.Condition.INCOMPLETE
            || atStart.mayHaveLostUnflushed())) {
      return false;
    }
    long compactedOffset = opened.log().view().compaction().compactedOffset();
    return opened.log().holdLosses().stream()
        .anyMatch(range ->
            switch (range.kind()) {
              case CORRUPT -> false;
              case MISSING -> range.nextOffset() <= compactedOffset;
              case SUSPECT -> !opened.report().isManifestRebuilt();
            });
  }

  private void accept(PartitionLog.Opened opened, LogLoss loss) {
    PartitionLog log = opened.log();
    if (loss.summary().logEndOffset() < log.logEndOffset()) {
      var _ = log.quarantineAndTruncate(loss.summary().logEndOffset()).run();
    }
    long tieredEnd = handle.tierPointer().tieredEndOffset();
    rangesBefore(log.logEndOffset(), opened).stream()
        .filter(range -> range.nextOffset() > tieredEnd)
        .forEach(range -> logCorruption(range, handle.partition()));
    String description =
        earlierFaults.isEmpty()
            ? loss.description()
            : "records are missing at offset %d (%s)"
                .formatted(loss.firstLostOffset(), String.join("; ", earlierFaults));
    // A loss under repair has been reported, and corrupt ranges are reported once the log is open.
    if (repair == null && loss.firstLostOffset() != Long.MAX_VALUE) {
      handle.onLoss(description);
    }
    if (loss.firstLostOffset() < tieredEnd) {
      LOG.error(
          "The local log of {} has lost records: {}. Offsets below {} are served from the bucket,"
              + " but any later ones that are missing are lost. Check the disk",
          handle.partition(),
          description,
          tieredEnd);
      if (handle.tierPointer().isContinuedBy(log.view())) {
        log.advanceLogStartOffset(tieredEnd).run();
      }
    } else if (loss.verdict() == RecoveryTable.Verdict.LOST_MANIFEST) {
      LOG.error(
          "Rebuilt the manifest of {} from its segments, because it was missing, corrupt or"
              + " outdated. The log start offset is {}, and the log end offset is {}. Unless you"
              + " have deleted the manifest, check the disk",
          handle.partition(),
          log.logStartOffset(),
          log.logEndOffset());
    } else if (loss.firstLostOffset() != Long.MAX_VALUE) {
      LOG.error(
          "Partition {} has lost records: {}. Its files were deleted, or the disk lost them. To"
              + " restore them from a backup, see docs/operations/recovery.md",
          handle.partition(),
          description);
    }
  }

  /**
   * Makes a lost end a gap. Consumers that have read its offsets would otherwise miss new records,
   * and a producer's next marker would decide a transaction whose own marker is lost.
   */
  private void skipLostEnd(PartitionLog.Opened opened, StartCheckpoints atStart) {
    PartitionLog log = opened.log();
    Checkpoint.Entry known = handle.offsets();
    long knownEnd =
        Math.max(Math.max(known.recoveryPoint(), journaledEndOffset), known.highWatermark());
    long end = log.logEndOffset();
    long missing = opened.report().firstMissingOffset().orElse(-1);
    boolean hasLostFiles =
        isEndFromBackup
            || end < known.recoveryPoint()
            || (missing >= end && !opened.report().isManifestRebuilt());
    if (!hasLostFiles && (end >= knownEnd || atStart.mayHaveLostUnflushed())) {
      // Only unflushed records can be lost, which their topic or producer allows.
      if (end < knownEnd && end == log.logStartOffset()) {
        log.truncateFullyAndStartAt(knownEnd).run();
      }
      return;
    }
    long tieredEnd = handle.tierPointer().tieredEndOffset();
    if (end < tieredEnd) {
      log.truncateFullyAndStartAt(tieredEnd).run();
      log.advanceLogStartOffset(tieredEnd).run();
    }
    long next = Math.max(knownEnd, log.logEndOffset() + unknownOffsets(log, atStart));
    if (next > log.logEndOffset()) {
      log.skipTo(next).run();
    }
  }

  /**
   * Returns the offsets to reserve for records that no checkpoint shows. After a crash, it is a few
   * seconds old. If it is missing, the operator has accepted the loss of the disk, but not an
   * outcome for each open transaction, whose marker needs an offset.
   */
  private long unknownOffsets(PartitionLog log, StartCheckpoints atStart) {
    boolean isCheckpointed = handle.offsets().manifestNumber() != OpenState.NOT_CHECKPOINTED;
    if (isCheckpointed && atStart.cleanShutdown() && !handle.hasHadLog()) {
      return 0;
    }
    long open =
        log.activeProducers().stream()
            .filter(each -> each.openTransactionFirstOffset() >= 0)
            .count();
    return Math.max(open, isCheckpointed ? 1 : 0);
  }

  private void prepareCopy(PartitionLog.Opened opened, int possibleLossEpoch) {
    PartitionLog log = opened.log();
    long offset = truncationOffset(opened);
    if (possibleLossEpoch > log.view().latestLeaderEpoch()) {
      log.quarantineFrom(offset); // The leader may lack these records.
    }
    log.truncateOrRestartAt(offset).run();
    long end = log.logEndOffset();
    rangesBefore(end, opened).forEach(range -> logCorruption(range, log.partition()));
    LOG.info("Repairing {} by copying its lost records from offset {} on", log.partition(), end);
  }

  private static void logCorruption(
      RecoveryReport.CorruptRange corruption, TopicPartition partition) {
    LOG.error("Partition {} has lost records: {}", partition, corruption);
  }
}

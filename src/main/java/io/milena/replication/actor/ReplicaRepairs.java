package io.milena.replication.actor;

import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.placement.LogSummary;
import io.milena.metadata.placement.LogSummary.Condition;
import io.milena.metadata.placement.LogSummary.Position;
import io.milena.metadata.placement.RepairSource;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.replication.actor.comparison.LogSummaries;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.Checkpoint;
import io.milena.storage.PartitionLog;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.recovery.RecoveryReport;
import io.milena.storage.scrub.OfflineRepair;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogView;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the replicas of this node that have lost records, and repairs them without a restart. A
 * log may only be truncated at the corruption while its replica is offline (see {@link
 * OfflineReports}), because nothing relies on the replica then. The log is reopened and reported as
 * usable, and the replica catches up. Corrupt batches or missing files alone are no reason to
 * truncate, because the log may have the only valid copy of a later batch: an {@link OfflineRepair}
 * decides that.
 *
 * <p>While the partition has no leader, the replica takes part in the election with a summary of
 * what it has left. It continues with that only if it wins. This class is thread-safe.
 */
final class ReplicaRepairs {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaRepairs.class);

  /**
   * The repair of a replica that has lost records.
   *
   * @param summary what is left of the log
   * @param firstLostOffset the offset from which the log is copied again, or {@code Long.MAX_VALUE}
   *     if there is none so far
   * @param isFileMissing whether a segment file disappeared while the log was open
   * @param source where the lost records come from, or null until that is known
   * @param possibleLossEpoch the latest leader epoch whose leader may have lacked committed records
   *     (see {@link ReplicaSetImage#lossAcceptedEpoch} and {@link
   *     ReplicaSetImage#unconfirmedEpoch})
   * @param hasEndedOffline whether an {@link OfflineRepair} has ended
   */
  private record Repair(
      LogSummary summary,
      long firstLostOffset,
      boolean isFileMissing,
      @Nullable RepairSource source,
      int possibleLossEpoch,
      boolean hasEndedOffline) {

    Repair(LogSummary summary, long firstLostOffset, boolean isFileMissing) {
      this(summary, firstLostOffset, isFileMissing, null, ReplicaSetImage.NO_EPOCH, false);
    }

    /** Returns the offset at which a log is truncated if the leader is the source. */
    long truncationOffset(PartitionLog.Opened opened) {
      return Math.min(firstLostOffset, opened.report().firstMissingOffset().orElse(Long.MAX_VALUE));
    }
  }

  private final int nodeId;
  private final Map<ReplicaHandle, Repair> repairs = new ConcurrentHashMap<>();

  ReplicaRepairs(int nodeId) {
    this.nodeId = nodeId;
  }

  /**
   * Registers a repair for an offline replica if possible. The failure is empty if its log did not
   * fail.
   */
  void onFailure(ReplicaHandle handle, Optional<LogFailedException> failure) {
    if (failure.isEmpty() || !handle.isRepairable(failure.get())) {
      end(handle);
      return;
    }
    LogFailedException cause = failure.get();
    Repair known = repairs.get(handle);
    LogSummary summary =
        known != null
            ? known.summary()
            : handle.lastSummary(cause.isFileMissing() ? Condition.INCOMPLETE : Condition.CORRUPT);
    repairs.put(handle, new Repair(summary, cause.firstLostOffset(), cause.isFileMissing()));
  }

  /** Registers a repair for an offline replica that may replace its lost log by an empty one. */
  void onLogLost(ReplicaHandle handle) {
    repairs.put(handle, new Repair(LogSummary.ofLostLog(), 0, false));
  }

  /**
   * Returns a replica's state for an election.
   *
   * @throws IOException if its log may still change, or is being opened
   */
  LogSummaries.Response summarize(ReplicaHandle handle, int leaderEpoch) throws IOException {
    Repair repair = repairs.get(handle);
    ReplicaView view = handle.view();
    if (repair != null && repair.source() != RepairSource.LEADER) {
      return new LogSummaries.Response(repair.summary());
    }
    if (repair == null && view.role() == ReplicaRole.OFFLINE) {
      return new LogSummaries.Response(null);
    }
    if (repair != null || view.role() != ReplicaRole.IDLE || view.leaderEpoch() < leaderEpoch) {
      throw new IOException("the replica of " + handle.partition() + " is not idle yet");
    }
    Condition condition = handle.hasUnrepairedCorruption() ? Condition.CORRUPT : Condition.VALID;
    return new LogSummaries.Response(
        LogSummary.of(view.log(), Position.of(view.log(), view.highWatermark()), condition));
  }

  /**
   * Starts a repair if a replica's log can be reopened now.
   *
   * @param set the replica set, which lists the replica as offline
   * @return true if the caller must reopen the log, which happens once per failure
   */
  boolean begin(ReplicaHandle handle, ReplicaSetImage set) {
    Repair repair = repairs.get(handle);
    if (repair == null || repair.source() != null) {
      return false;
    }
    RepairSource source = RepairSource.of(set, nodeId);
    return source != RepairSource.AWAITED
        && repairs.replace(
            handle,
            repair,
            new Repair(
                repair.summary(),
                repair.firstLostOffset(),
                repair.isFileMissing(),
                source,
                Math.max(set.lossAcceptedEpoch(), set.unconfirmedEpoch()),
                false));
  }

  /**
   * Returns the state to open a log with. A log under repair is validated from its corruption on.
   */
  OpenState openState(ReplicaHandle handle, StartCheckpoints atStart) {
    Repair repair = repairs.get(handle);
    Checkpoint.Entry last = expectedOffsets(handle, atStart);
    // The checkpoint describes the end of the last run, and not a log that was opened or added
    // since.
    boolean isFirstOpen = repair == null && !handle.hasHadLog();
    return new OpenState(
        Math.min(last.recoveryPoint(), repair == null ? Long.MAX_VALUE : repair.firstLostOffset()),
        last.manifestNumber(),
        isFirstOpen && atStart.cleanShutdown() && atStart.lists(handle),
        isFirstOpen && atStart.mayHaveLostUnflushed(),
        handle.maxUnrecordedEpoch());
  }

  /**
   * Returns the offsets that an undamaged log must have. A follower truncates uncommitted records
   * before it lowers the checkpoint, so after a crash its recovery point holds only up to the high
   * watermark.
   */
  private static Checkpoint.Entry expectedOffsets(ReplicaHandle handle, StartCheckpoints atStart) {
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
  @Nullable OfflineRepair offlineRepair(ReplicaHandle handle, PartitionLog.Opened opened) {
    Repair repair = repairs.get(handle);
    if (repair == null || repair.source() != RepairSource.LEADER || repair.hasEndedOffline()) {
      return null;
    }
    PartitionLog log = opened.log();
    long offset = repair.truncationOffset(opened);
    boolean lacksFiles =
        repair.isFileMissing()
            || opened.report().firstMissingOffset().orElse(Long.MAX_VALUE) <= log.logStartOffset()
            || offset < log.logStartOffset();
    if (lacksFiles && log.logStartOffset() < log.logEndOffset()) {
      return OfflineRepair.ofMissingFiles(log, offset);
    }
    List<RecoveryReport.CorruptRange> ranges = rangesBefore(repair.firstLostOffset(), opened);
    return ranges.isEmpty() ? null : OfflineRepair.ofRanges(log, ranges);
  }

  /** Records the result of an {@link #offlineRepair}. The caller must then reopen the log. */
  void onOfflineRepair(ReplicaHandle handle, OfflineRepair ended) {
    repairs.computeIfPresent(
        handle,
        (_, repair) ->
            new Repair(
                repair.summary(),
                Math.min(repair.firstLostOffset(), ended.truncationOffset()),
                repair.isFileMissing(),
                repair.source(),
                repair.possibleLossEpoch(),
                true));
  }

  /** Makes a replica wait for a source again, because its partition has lost its leader. */
  void onSourceLost(ReplicaHandle handle) {
    repairs.computeIfPresent(
        handle,
        (_, repair) ->
            new Repair(repair.summary(), repair.firstLostOffset(), repair.isFileMissing()));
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
   * @throws LogFailedException if another replica may have the lost records; this replica then
   *     stays offline until the source of the repair is known
   */
  void settle(ReplicaHandle handle, PartitionLog.Opened opened, StartCheckpoints atStart) {
    PartitionLog log = opened.log();
    Repair repair = repairs.get(handle);
    if (repair != null && repair.source() == RepairSource.LEADER) {
      prepareCopy(log, repair, opened);
      return;
    }
    LogLoss loss =
        LogLoss.of(
            opened,
            expectedOffsets(handle, atStart),
            atStart.mayHaveLostUnflushed(),
            !handle.hasOthers());
    if (loss == null) {
      return;
    }

    if (handle.hasOthers() && repair == null) {
      repairs.put(handle, new Repair(loss.summary(), loss.firstLostOffset(), false));
      throw LogFailedException.lostRecords(
          log.directory(), loss.description(), loss.firstLostOffset());
    }
    if (loss.summary().logEndOffset() < log.logEndOffset()) {
      var _ = log.quarantineAndTruncate(loss.summary().logEndOffset());
    }
    long tieredEnd = handle.tierPointer().tieredEndOffset();
    rangesBefore(log.logEndOffset(), opened).stream()
        .filter(range -> range.nextOffset() > tieredEnd)
        .forEach(range -> logCorruption(range, handle.partition()));
    log.acceptLoss();
    if (loss.firstLostOffset() < tieredEnd) {
      LOG.error(
          "The local log of {} has lost records: {}. Offsets below {} are served from the bucket,"
              + " but any later ones that are missing are lost. Check the disk",
          handle.partition(),
          loss.description(),
          tieredEnd);
      if (handle.tierPointer().isContinuedBy(log.view())) {
        log.advanceLogStartOffset(tieredEnd);
      }
    } else if (loss.firstLostOffset() != Long.MAX_VALUE) {
      LOG.error(
          "Partition {} has lost records: {}. Its files were deleted, or the disk lost them. If you"
              + " have a backup, restore it while the node is stopped",
          handle.partition(),
          loss.description());
    }
    long end = Math.max(handle.offsets().recoveryPoint(), handle.offsets().highWatermark());
    if (!handle.hasOthers()
        && log.logStartOffset() == log.logEndOffset()
        && log.logEndOffset() < end) {
      // Do not reuse offsets, or consumers that have read up to there would miss new records.
      log.truncateFullyAndStartAt(end);
    }
  }

  private static void prepareCopy(PartitionLog log, Repair repair, PartitionLog.Opened opened) {
    long offset = repair.truncationOffset(opened);
    if (repair.possibleLossEpoch() > log.view().latestLeaderEpoch()) {
      log.quarantineFrom(offset); // The leader may lack these records.
    }
    truncate(log, offset);
    long end = log.logEndOffset();
    rangesBefore(end, opened).forEach(range -> logCorruption(range, log.partition()));
    LOG.info("Repairing {} by copying its lost records from offset {} on", log.partition(), end);
  }

  /** The first segment may begin before the log start offset, and be damaged there too. */
  private static void truncate(PartitionLog log, long offset) {
    if (offset <= log.logStartOffset()) {
      log.truncateFullyAndStartAt(offset);
    } else {
      log.truncateTo(offset);
    }
  }

  private static void logCorruption(
      RecoveryReport.CorruptRange corruption, TopicPartition partition) {
    LOG.error(
        "Partition {} stays online without some of its records: {}. Consumers get CORRUPT_MESSAGE"
            + " there until they seek to offset {}. If you have a backup of the file, restore it"
            + " while the node is stopped",
        partition,
        corruption,
        corruption.nextOffset());
  }

  /** Returns whether a replica has lost records and its log has not been reopened yet. */
  boolean has(ReplicaHandle handle) {
    return repairs.containsKey(handle);
  }

  /** Ends the repair of a replica. Returns false if it was not being repaired. */
  boolean end(ReplicaHandle handle) {
    return repairs.remove(handle) != null;
  }
}

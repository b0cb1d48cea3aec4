package io.milena.replication.actor;

import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.placement.RepairSource;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.PartitionLog;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.recovery.RecoveryReport;
import io.milena.storage.scrub.OfflineRepair;
import io.milena.storage.segment.LogFailedException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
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
 * <p>If no other replica can be elected, the replica normally continues with what it has. It stays
 * offline instead if it would make the other replicas discard records that it is known to have
 * lost. This class is thread-safe.
 */
final class ReplicaRepairs {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaRepairs.class);

  /**
   * The repair of a replica that has lost records.
   *
   * @param firstLostOffset the offset from which the log is copied again, or {@code Long.MAX_VALUE}
   *     if there is none so far
   * @param source where the lost records come from, or null until that is known
   * @param isFileMissing whether a segment file disappeared while the log was open
   * @param hasEndedOffline whether an {@link OfflineRepair} has ended
   */
  private record Repair(
      long firstLostOffset,
      @Nullable RepairSource source,
      boolean isFileMissing,
      boolean hasEndedOffline) {

    Repair from(RepairSource newSource) {
      return new Repair(firstLostOffset, newSource, isFileMissing, false);
    }

    /** Returns the offset at which a log is truncated if the leader is the source. */
    long truncationOffset(PartitionLog.Opened opened) {
      return Math.min(firstLostOffset, opened.report().firstMissingOffset().orElse(Long.MAX_VALUE));
    }
  }

  private final int nodeId;
  private final Map<ReplicaHandle, Repair> repairs = new ConcurrentHashMap<>();

  /**
   * The replicas under repair that may lack the start or the end of their log for another reason
   * than a machine crash. Followers adopt both bounds from their leader, so these must not lead.
   */
  private final Set<ReplicaHandle> incomplete = ConcurrentHashMap.newKeySet();

  /** The incomplete replicas for which the error about the missing leader has been logged. */
  private final Set<ReplicaHandle> explained = ConcurrentHashMap.newKeySet();

  ReplicaRepairs(int nodeId) {
    this.nodeId = nodeId;
  }

  /**
   * Registers a repair for an offline replica if possible. The failure is empty if its log did not
   * fail.
   */
  void onFailure(ReplicaHandle handle, Optional<LogFailedException> failure) {
    if (failure.isPresent() && handle.isRepairable(failure.get())) {
      LogFailedException cause = failure.get();
      if (cause.isFileMissing()) {
        incomplete.add(handle);
      }
      repairs.put(handle, new Repair(cause.firstLostOffset(), null, cause.isFileMissing(), false));
    } else {
      end(handle);
    }
  }

  /** Registers a repair for an offline replica that may replace its lost log by an empty one. */
  void onLogLost(ReplicaHandle handle) {
    repairs.put(handle, new Repair(0, null, false, false));
  }

  /**
   * Starts a repair if a replica's log can be reopened now.
   *
   * @param set the replica set, which lists the replica as offline
   * @return true if the caller must reopen the log, which happens once per failure
   */
  boolean begin(ReplicaHandle handle, ReplicaSetImage set, ReplicaConfig config) {
    Repair repair = repairs.get(handle);
    RepairSource source = RepairSource.of(set, nodeId);
    if (source == RepairSource.NONE
        && incomplete.contains(handle)
        && !RepairSource.isLossAccepted(set, nodeId, config.allowsUncleanElection())) {
      if (explained.add(handle)) {
        logMissingLeader(handle.partition(), set);
      }
      return false;
    }
    return repair != null
        && repair.source() == null
        && source != RepairSource.AWAITED
        && repairs.replace(handle, repair, repair.from(source));
  }

  /**
   * Returns the state to open a log with. A log under repair is validated from its corruption on.
   */
  OpenState openState(ReplicaHandle handle, StartCheckpoints atStart) {
    Repair repair = repairs.get(handle);
    ReplicaHandle.Offsets last = handle.offsets();
    if (repair == null) {
      return new OpenState(
          last.recoveryPoint(),
          last.logStartOffset(),
          // The clean shutdown marker does not cover a log that was added since the shutdown.
          atStart.cleanShutdown() && atStart.knows(handle.partition()) && !handle.hasHadLog());
    }
    return new OpenState(
        Math.min(last.recoveryPoint(), repair.firstLostOffset()), last.logStartOffset(), false);
  }

  /** Returns the high watermark from when the log was last open. */
  long highWatermark(ReplicaHandle handle, StartCheckpoints atStart) {
    return repairs.containsKey(handle)
        ? handle.offsets().highWatermark()
        : atStart.highWatermark(handle.partition());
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
    boolean lacksFiles = repair.isFileMissing() || offset < log.logStartOffset();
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
                Math.min(repair.firstLostOffset(), ended.truncationOffset()),
                ended.lacksSource() ? RepairSource.NONE : repair.source(),
                repair.isFileMissing(),
                true));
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
    List<RecoveryReport.CorruptRange> corruptions = opened.report().corruptRanges();
    Repair repair = repairs.get(handle);
    OptionalLong missing = opened.report().firstMissingOffset();
    if (repair != null && repair.source() == RepairSource.LEADER) {
      long end = log.truncateTo(repair.truncationOffset(opened));
      rangesBefore(end, opened).forEach(range -> logCorruption(range, handle.partition()));
      LOG.info(
          "Repairing {} by copying its lost records from offset {} on", handle.partition(), end);
      return;
    }
    boolean mayBeElsewhere = handle.hasOthers() && repair == null;
    ReplicaHandle.Offsets known = handle.offsets();
    long end = Math.max(known.recoveryPoint(), known.highWatermark());
    // A machine crash explains the loss of unflushed records, and the node's registration reports
    // it.
    boolean lacksEnd =
        log.logEndOffset() < (atStart.mayHaveLostUnflushed() ? known.recoveryPoint() : end);
    boolean lacksStart = missing.orElse(Long.MAX_VALUE) < log.logStartOffset();
    if (mayBeElsewhere && (lacksStart || lacksEnd)) {
      incomplete.add(handle);
    }
    if (mayBeElsewhere && !corruptions.isEmpty()) {
      // The repair must find these ranges again, even if it is started for a later gap.
      OfflineRepair.requireRescan(log, corruptions.getFirst());
    }
    if (missing.isPresent()) {
      long from = missing.getAsLong();
      String loss = "records are missing at offset " + from;
      if (mayBeElsewhere) {
        throw LogFailedException.lostRecords(log.directory(), loss, from);
      }
      logLoss(handle.partition(), loss);
    }
    if (mayBeElsewhere && !corruptions.isEmpty()) {
      throw LogFailedException.lostRecords(
          log.directory(), corruptions.getFirst().toString(), Long.MAX_VALUE);
    }
    corruptions.forEach(corruption -> logCorruption(corruption, handle.partition()));
    boolean isEmpty = log.logStartOffset() == log.logEndOffset();
    if (log.logEndOffset() >= end) {
      return;
    }
    String description =
        "it ends at offset " + log.logEndOffset() + ", but had records up to " + end;
    if (mayBeElsewhere) {
      if (isEmpty || lacksEnd) {
        throw LogFailedException.lostRecords(log.directory(), description, log.logEndOffset());
      }
      return;
    }
    logLoss(handle.partition(), description);
    if (isEmpty) {
      // Do not reuse offsets, or consumers that have read up to there would miss new records.
      log.truncateFullyAndStartAt(end);
    }
  }

  private void logMissingLeader(TopicPartition partition, ReplicaSetImage set) {
    LOG.error(
        "Replica {} stays offline, because it has lost records that nodes {} may still have. Start"
            + " those nodes. If the partition then has no leader, run 'bin/milena topics alter {}"
            + " --config unclean.leader.election.enable=true' to elect one of them, which loses any"
            + " records that were written after it left the ISR. See"
            + " docs/operations/scrubbing.md",
        partition,
        set.replicas().stream().filter(node -> node != nodeId).toList(),
        partition.topic());
  }

  private static void logLoss(TopicPartition partition, String description) {
    LOG.error(
        "Partition {} has lost records: {}. Its files were deleted, or the disk lost them. If you"
            + " have a backup, restore it while the node is stopped",
        partition,
        description);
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
    incomplete.remove(handle);
    explained.remove(handle);
    return repairs.remove(handle) != null;
  }
}

package io.milena.replication.actor;

import io.milena.log.PartitionLog;
import io.milena.log.recovery.OpenState;
import io.milena.log.recovery.RecoveryReport;
import io.milena.log.segment.LogFailedException;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.placement.RepairSource;
import io.milena.replication.actor.replica.ReplicaHandle;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Which replicas of this node have lost records, and how they come back without a restart. While
 * one is offline (see {@link OfflineReports}) nobody counts on it, so that only then its log may be
 * cut before the damage. It is opened once more, reported as usable, and catches up. Any thread.
 */
final class ReplicaRepairs {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaRepairs.class);

  /**
   * A replica that has lost records.
   *
   * @param firstLostOffset the maximum when only opening the log will tell
   * @param source of what it lacks; null until that is known
   */
  private record Repair(long firstLostOffset, @Nullable RepairSource source) {}

  private final int nodeId;
  private final Map<ReplicaHandle, Repair> repairs = new ConcurrentHashMap<>();

  ReplicaRepairs(int nodeId) {
    this.nodeId = nodeId;
  }

  /** A replica is offline; empty when its log did not fail. */
  void onFailure(ReplicaHandle handle, Optional<LogFailedException> failure) {
    if (failure.isPresent() && handle.isRepairable(failure.get())) {
      repairs.put(handle, new Repair(failure.get().firstLostOffset(), null));
    } else {
      repairs.remove(handle);
    }
  }

  /**
   * Looks whether the log of a replica can be opened once more.
   *
   * @param set in which the replica is offline
   * @return true once for each failure: then it is to be done
   */
  boolean begin(ReplicaHandle handle, ReplicaSetImage set) {
    Repair repair = repairs.get(handle);
    RepairSource source = RepairSource.of(set, nodeId);
    return repair != null
        && repair.source() == null
        && source != RepairSource.AWAITED
        && repairs.replace(handle, repair, new Repair(repair.firstLostOffset(), source));
  }

  /** What to open a log with; one that is being repaired is checked from its damage on. */
  OpenState openState(ReplicaHandle handle, StartCheckpoints atStart) {
    Repair repair = repairs.get(handle);
    ReplicaHandle.Offsets last = handle.offsets();
    if (repair == null) {
      return new OpenState(
          last.recoveryPoint(),
          last.logStartOffset(),
          // Of a log that somebody has put there since, the mark of a clean stop says nothing.
          atStart.cleanShutdown() && atStart.knows(handle.partition()) && !handle.hasHadLog());
    }
    return new OpenState(
        Math.min(last.recoveryPoint(), repair.firstLostOffset()), last.logStartOffset(), false);
  }

  /** The high watermark of the log when it was last open. */
  long highWatermark(ReplicaHandle handle, StartCheckpoints atStart) {
    return repairs.containsKey(handle)
        ? handle.offsets().highWatermark()
        : atStart.highWatermark(handle.partition());
  }

  /**
   * Decides what becomes of a log that has been opened and may lack records.
   *
   * @throws LogFailedException where another replica may have what it lacks: it is offline until it
   *     is known who has
   */
  void settle(ReplicaHandle handle, PartitionLog.Opened opened) {
    PartitionLog log = opened.log();
    List<RecoveryReport.Damage> damages = opened.report().damages();
    Repair repair = repairs.get(handle);
    if (repair != null && repair.source() == RepairSource.LEADER) {
      long lost = damages.isEmpty() ? Long.MAX_VALUE : damages.getFirst().firstOffset();
      long end = log.truncateTo(Math.min(lost, repair.firstLostOffset()));
      LOG.info("{} copies what it has lost, from offset {} on", handle.partition(), end);
      return;
    }
    boolean mayBeElsewhere = handle.hasOthers() && repair == null;
    if (mayBeElsewhere && !damages.isEmpty()) {
      throw LogFailedException.lostRecords(
          log.directory(), damages.getFirst().toString(), damages.getFirst().firstOffset());
    }
    damages.forEach(damage -> tellOf(damage, handle.partition()));
    ReplicaHandle.Offsets known = handle.offsets();
    long end = Math.max(known.recoveryPoint(), known.highWatermark());
    boolean isEmpty = log.logStartOffset() == log.logEndOffset();
    if (log.logEndOffset() >= end) {
      return;
    }
    String what = "it ends at offset " + log.logEndOffset() + " and had records up to " + end;
    if (mayBeElsewhere) {
      if (isEmpty || log.logEndOffset() < known.recoveryPoint()) {
        throw LogFailedException.lostRecords(log.directory(), what, log.logEndOffset());
      }
      return; // Never flushed: the machine has crashed, which the node's registration tells.
    }
    LOG.error(
        "{} has lost records: {}. Its files were removed, or the disk lost them; if you have a"
            + " copy, put it back while the node is stopped",
        handle.partition(),
        what);
    if (isEmpty) {
      // Who has read up to there must not miss what comes now.
      log.truncateFullyAndStartAt(end);
    }
  }

  private static void tellOf(RecoveryReport.Damage damage, TopicPartition partition) {
    LOG.error(
        "{} goes on without some of its records: {}. Who reads there gets CORRUPT_MESSAGE until it"
            + " goes on at offset {}. If you have a copy of the file, put it back while the node is"
            + " stopped",
        partition,
        damage,
        damage.nextOffset());
  }

  /** Whether a replica has lost records, and its log is not open again. */
  boolean has(ReplicaHandle handle) {
    return repairs.containsKey(handle);
  }

  /** The log is open again; false when it was not being repaired. */
  boolean end(ReplicaHandle handle) {
    return repairs.remove(handle) != null;
  }
}

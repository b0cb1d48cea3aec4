package io.milena.log.scrub;

import io.milena.log.PartitionLog;
import io.milena.log.recovery.RecoveryReport.CorruptRange;
import io.milena.log.segment.LogFailedException;
import io.milena.log.segment.LogFiles;
import io.milena.log.segment.RepairOutcome;
import java.io.IOException;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Repairs the corrupt ranges that recovery has found, before the log is put into service.
 *
 * <p>Recovery has built the producer state and the indexes without these ranges. The log must
 * therefore be discarded and opened again afterwards, which scans the repaired segments again. In
 * return, transactional batches can be restored too. One thread at a time may use an instance, and
 * no other thread may use the log.
 */
public final class OfflineRepair {

  private final PartitionLog log;
  private final List<CorruptRange> ranges;
  private @Nullable LogFailedException failure;

  /**
   * Prepares a repair.
   *
   * @param ranges the ranges to repair, in offset order; must not be empty
   * @throws LogFailedException if the log cannot be marked for a rescan
   */
  public OfflineRepair(PartitionLog log, List<CorruptRange> ranges) {
    this.log = log;
    this.ranges = ranges;
    requireRescan(log, ranges.getFirst());
  }

  /**
   * Makes recovery scan a corrupt range and everything after it when the log is next opened, even
   * if the node crashes first.
   *
   * @throws LogFailedException if the marker file cannot be written
   */
  public static void requireRescan(PartitionLog log, CorruptRange range) {
    try {
      LogFiles.requireRescan(
          log.directory(), LogFiles.offsetOf(range.file().getFileName().toString()));
    } catch (IOException e) {
      throw LogFailedException.of(log.directory(), "marking a segment for a rescan", e);
    }
  }

  /**
   * Overwrites the ranges for which another replica has the batches. Blocks on the disk and on the
   * other replicas.
   *
   * @param listener is notified of each corruption, and of the attempt to repair it
   * @return false if an in-sync replica did not respond, and the attempt should be repeated
   * @throws LogFailedException if the log cannot be read or written
   */
  public boolean attempt(RepairSources sources, BiConsumer<Corruption, RepairOutcome> listener)
      throws InterruptedException {
    LogScrub scrub = new LogScrub(this::run, sources, listener, true);
    for (CorruptRange range : ranges) {
      RepairOutcome outcome;
      try {
        outcome = scrub.repairAt(range.nextOffset() - 1);
      } catch (IOException e) {
        throw LogFailedException.of(log.directory(), "repairing " + range.file(), e);
      }
      if (outcome == RepairOutcome.RECOPYING) {
        return true;
      }
      if (failure != null) {
        throw failure;
      }
      if (outcome == RepairOutcome.POSTPONED) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns the offset at which the log must be truncated, or {@code Long.MAX_VALUE} if there is
   * none. The leader has verified its copy of everything from that offset on.
   */
  public long truncationOffset() {
    return failure == null ? Long.MAX_VALUE : failure.firstLostOffset();
  }

  private void run(Consumer<PartitionLog> change) throws IOException {
    try {
      change.accept(log);
    } catch (LogFailedException e) {
      failure = e;
      throw new IOException(e);
    }
  }
}

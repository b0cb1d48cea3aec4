package io.milena.storage.scrub;

import io.milena.storage.LogCommand;
import io.milena.storage.PartitionLog;
import io.milena.storage.SegmentSnapshot;
import io.milena.storage.recovery.RecoveryReport.CorruptRange;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LostRange;
import io.milena.storage.segment.RepairOutcome;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Repairs the corrupt ranges that recovery has found, or decides whether a log that has lost
 * segment files may be copied again, before the log is put into service.
 *
 * <p>Recovery has built the producer state and the indexes without these ranges. The log must
 * therefore be discarded and opened again afterwards, which scans the repaired segments again. In
 * return, transactional batches can be restored too. One thread at a time may use an instance, and
 * other threads may read the log only through {@link #snapshot}.
 */
public final class OfflineRepair {

  private final PartitionLog log;
  private final SegmentSnapshot snapshot;
  private final List<CorruptRange> ranges;

  /** The offset from which the whole log must be copied again, or empty to repair the ranges. */
  private final OptionalLong recopyOffset;

  /** The offset of a gap at which the log is to be truncated, or {@code Long.MAX_VALUE}. */
  private final long gapOffset;

  private @Nullable LogFailedException failure;

  private OfflineRepair(
      PartitionLog log, List<CorruptRange> ranges, OptionalLong recopyOffset, long gapOffset) {
    this.gapOffset = gapOffset;
    this.log = log;
    this.snapshot = new SegmentSnapshot(log);
    this.ranges = ranges;
    this.recopyOffset = recopyOffset;
  }

  /**
   * Prepares the repair of corrupt ranges.
   *
   * @param ranges the ranges to repair, in offset order; must not be empty
   */
  public static OfflineRepair ofRanges(PartitionLog log, List<CorruptRange> ranges) {
    return ofRangesBeforeGap(log, ranges, Long.MAX_VALUE);
  }

  /**
   * Like {@link #ofRanges}, for a log that is to be truncated at a gap. The repair ends only when
   * the leader has verified the records after the gap, of which this log may have the last copy.
   *
   * @param ranges may be empty
   */
  public static OfflineRepair ofRangesBeforeGap(
      PartitionLog log, List<CorruptRange> ranges, long gapOffset) {
    return new OfflineRepair(log, ranges, OptionalLong.empty(), gapOffset);
  }

  /**
   * Prepares the repair of a log that has lost segment files, and must be copied again in full.
   *
   * @param firstLostOffset the first offset that may be lost; at most the log start offset
   */
  public static OfflineRepair ofMissingFiles(PartitionLog log, long firstLostOffset) {
    return new OfflineRepair(log, List.of(), OptionalLong.of(firstLostOffset), Long.MAX_VALUE);
  }

  /**
   * Overwrites the ranges for which another replica has the batches, or has another replica verify
   * its log. Blocks on the disk and on the other replicas.
   *
   * @param listener is notified of each corruption, and of the attempt to repair it
   * @return an {@linkplain RepairOutcome#isUnresolved unresolved} outcome if the log must stay
   *     offline, and the attempt should be repeated. A corrupt range that no replica can provide is
   *     no reason for that, because readers cannot skip it.
   * @throws LogFailedException if the log cannot be read or written
   */
  public RepairOutcome attempt(
      RepairSources sources, BiConsumer<Corruption, RepairOutcome> listener)
      throws InterruptedException {
    try {
      if (recopyOffset.isPresent()) {
        return new SegmentRepair(snapshot, 0, this::execute, sources, listener, true)
            .recopyLog(recopyOffset.getAsLong());
      }
      RepairOutcome outcome = repairRanges(new LogScrub(this::execute, sources, listener, true));
      return outcome == RepairOutcome.REPAIRED && gapOffset < log.logEndOffset()
          ? verifyAfterGap(sources)
          : outcome;
    } catch (IOException e) {
      throw LogFailedException.of(log.directory(), "repairing it", e);
    }
  }

  /** The leader may lack only what this log lacks too. */
  private RepairOutcome verifyAfterGap(RepairSources sources) {
    RepairSources.Source leader =
        sources.list().stream().filter(RepairSources.Source::allowsRecopy).findFirst().orElse(null);
    if (leader == null) {
      return RepairOutcome.POSTPONED;
    }
    List<LostRange> own = log.holdLosses();
    for (long offset = gapOffset; offset < log.logEndOffset(); ) {
      long from = offset;
      LostRange lost = own.stream().filter(each -> each.contains(from)).findAny().orElse(null);
      if (lost != null) {
        offset = lost.nextOffset();
        continue;
      }
      VerifiedBatches verified;
      try {
        verified = sources.read(leader.nodeId(), offset, false);
      } catch (IOException unavailable) {
        return RepairOutcome.POSTPONED;
      }
      if (offset >= verified.logEndOffset()) {
        break;
      }
      if (verified.nextOffset() <= offset) {
        return verified.corrupt() ? RepairOutcome.UNREPAIRABLE : RepairOutcome.POSTPONED;
      }
      offset = verified.nextOffset();
    }
    return RepairOutcome.RECOPYING;
  }

  private RepairOutcome repairRanges(LogScrub scrub) throws IOException, InterruptedException {
    for (CorruptRange range : ranges) {
      RepairOutcome outcome = scrub.repairAt(range.nextOffset() - 1);
      if (outcome == RepairOutcome.RECOPYING) {
        return outcome;
      }
      if (failure != null) {
        throw failure;
      }
      if (outcome == RepairOutcome.POSTPONED) {
        return outcome;
      }
    }
    return RepairOutcome.REPAIRED;
  }

  /**
   * Returns the segments of the log, from which other replicas can repair their own corruption in
   * the meantime. Any thread may read them.
   */
  public SegmentSnapshot snapshot() {
    return snapshot;
  }

  /**
   * Returns the offset at which the log must be truncated, or {@code Long.MAX_VALUE} if there is
   * none. The leader has verified its copy of everything from that offset on.
   */
  public long truncationOffset() {
    return failure == null ? Long.MAX_VALUE : failure.firstLostOffset();
  }

  private <R> R execute(LogCommand<R> command) throws IOException {
    try {
      return command.run(log);
    } catch (LogFailedException e) {
      failure = e;
      throw new LogCommand.UnavailableException(e);
    }
  }
}

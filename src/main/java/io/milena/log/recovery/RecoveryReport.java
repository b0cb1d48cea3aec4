package io.milena.log.recovery;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.TopicPartition;

/**
 * What opening a log had to do.
 *
 * @param partition whose log it is
 * @param segments how many segments it has now
 * @param scannedSegments segments read and checked from end to end
 * @param scannedBytes bytes read and checked
 * @param cutBytes bytes of a torn or damaged tail that were cut off
 * @param deletedSegments segments after the damage, which were deleted with all they held
 * @param rebuiltIndexes segments whose indexes were missing or damaged
 * @param durationNanos how long opening took
 * @param faults what was wrong where and has been dealt with, one sentence each
 * @param damages records that are lost though they were written; the log goes on behind them
 */
public record RecoveryReport(
    TopicPartition partition,
    int segments,
    int scannedSegments,
    long scannedBytes,
    long cutBytes,
    int deletedSegments,
    int rebuiltIndexes,
    long durationNanos,
    List<String> faults,
    List<Damage> damages) {

  public RecoveryReport {
    faults = List.copyOf(faults);
    damages = List.copyOf(damages);
  }

  /**
   * A stretch of a log file that every reader refuses.
   *
   * @param position of its first byte
   * @param firstOffset that is lost
   * @param nextOffset the first behind it
   * @param fault what is wrong
   */
  public record Damage(
      Path file, long position, int sizeBytes, long firstOffset, long nextOffset, String fault) {
    @Override
    public String toString() {
      return file
          + " is damaged from byte "
          + position
          + " to "
          + (position + sizeBytes)
          + ", offsets "
          + firstOffset
          + " to "
          + (nextOffset - 1)
          + " are lost ("
          + fault
          + ")";
    }
  }

  /** True when nothing was read, cut or rebuilt. */
  public boolean untouched() {
    return scannedSegments == 0 && cutBytes == 0 && deletedSegments == 0 && rebuiltIndexes == 0;
  }

  /** The whole in one sentence, for the node's log. */
  public String summary() {
    if (untouched()) {
      return partition + ": opened " + segments + " segment(s), nothing to recover";
    }
    StringBuilder text = new StringBuilder(partition.toString()).append(": recovered in ");
    text.append(durationNanos / 1_000_000).append(" ms: checked ").append(scannedBytes);
    text.append(" bytes in ").append(scannedSegments).append(" segment(s)");
    if (cutBytes > 0 || deletedSegments > 0) {
      text.append(", cut ").append(cutBytes).append(" bytes of an incomplete end");
      if (deletedSegments > 0) {
        text.append(" and deleted ").append(deletedSegments).append(" segment(s) behind it");
      }
    }
    if (rebuiltIndexes > 0) {
      text.append(", rebuilt the indexes of ").append(rebuiltIndexes).append(" segment(s)");
    }
    if (!faults.isEmpty()) {
      text.append(" (").append(String.join("; ", faults)).append(')');
    }
    return text.toString();
  }

  /** Counts while a log is being opened. */
  public static final class Builder {
    public int scannedSegments;
    public long scannedBytes;
    public boolean foundSyncRequired;
    public long cutBytes;
    public int deletedSegments;
    public int rebuiltIndexes;
    public final List<String> faults = new ArrayList<>();
    public final List<Damage> damages = new ArrayList<>();

    public RecoveryReport build(TopicPartition partition, int segments, long durationNanos) {
      return new RecoveryReport(
          partition,
          segments,
          scannedSegments,
          scannedBytes,
          cutBytes,
          deletedSegments,
          rebuiltIndexes,
          durationNanos,
          faults,
          damages);
    }
  }
}

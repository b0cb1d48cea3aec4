package io.milena.storage.recovery;

import io.milena.storage.batch.BatchLayout;
import io.milena.storage.segment.SegmentReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.apache.kafka.common.TopicPartition;

/**
 * The recovery work that was done when a log was opened.
 *
 * @param partition the log's partition
 * @param segments the number of segments after recovery
 * @param scannedSegments the number of segments that were validated
 * @param scannedBytes the number of bytes that were validated
 * @param truncatedBytes the number of bytes truncated from an incomplete or corrupt tail
 * @param deletedSegments the number of segments deleted after the truncation point
 * @param rebuiltIndexes the number of segments whose indexes were missing or corrupt
 * @param durationNanos how long it took to open the log
 * @param faults one sentence for each problem that was found and resolved
 * @param corruptRanges the ranges whose records were written but are lost; the log continues after
 *     them
 * @param firstMissingOffset the first offset from which records are missing or cannot be trusted,
 *     apart from the corrupt ranges. It is below the log start offset if the first segments are
 *     lost, and can be at or after the log end offset if the last ones are. Like the corrupt
 *     ranges, it is reported each time the log is opened, until the log is truncated at or below it
 *     or the loss is accepted.
 * @param isManifestRebuilt whether the manifest was lost, so that it is unknown which records the
 *     log should have
 */
public record RecoveryReport(
    TopicPartition partition,
    int segments,
    int scannedSegments,
    long scannedBytes,
    long truncatedBytes,
    int deletedSegments,
    int rebuiltIndexes,
    long durationNanos,
    List<String> faults,
    List<CorruptRange> corruptRanges,
    OptionalLong firstMissingOffset,
    boolean isManifestRebuilt) {

  public RecoveryReport {
    faults = List.copyOf(faults);
    corruptRanges = List.copyOf(corruptRanges);
  }

  /**
   * A corrupt range of a log file, which every reader rejects.
   *
   * @param position the position of its first byte
   * @param firstOffset the first lost offset
   * @param nextOffset the first offset after the range
   * @param fault a description of the corruption
   */
  public record CorruptRange(
      Path file, long position, int sizeBytes, long firstOffset, long nextOffset, String fault) {

    /**
     * Returns whether the range looks like a write that never reached the disk: its file ends
     * within its first batch, or it has zeros up to the end of a sector. This reads the file, and
     * returns false if that fails.
     */
    public boolean mayBeUnwritten() {
      try (FileChannel channel = FileChannel.open(file)) {
        long end = position + sizeBytes;
        if (end == channel.size()
            && (sizeBytes < BatchLayout.HEADER_BYTES
                || BatchLayout.sizeBytes(
                        SegmentReader.readFully(channel, position, BatchLayout.HEADER_BYTES), 0)
                    > sizeBytes)) {
          return true;
        }
        for (long from = position, to; from < end; from = to) {
          to =
              Math.min(
                  end,
                  (from / BatchBoundarySearch.SECTOR_BYTES + 1) * BatchBoundarySearch.SECTOR_BYTES);
          int bytes = (int) (to - from);
          // Fewer zeros are normal at the start and at the end of a batch.
          if (bytes >= Long.BYTES
              && SegmentReader.readFully(channel, from, bytes).equals(ByteBuffer.allocate(bytes))) {
            return true;
          }
        }
        return false;
      } catch (IOException unreadable) {
        return false;
      }
    }

    @Override
    public String toString() {
      return file
          + " is corrupt from byte "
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

  /** Returns whether nothing was scanned, truncated or rebuilt. */
  public boolean untouched() {
    return scannedSegments == 0
        && truncatedBytes == 0
        && deletedSegments == 0
        && rebuiltIndexes == 0
        && faults.isEmpty();
  }

  /** Returns a one-line summary for the node's log. */
  public String summary() {
    if (untouched()) {
      return partition + ": opened " + segments + " segment(s), nothing to recover";
    }
    StringBuilder text = new StringBuilder(partition.toString()).append(": recovered in ");
    text.append(durationNanos / 1_000_000).append(" ms: checked ").append(scannedBytes);
    text.append(" bytes in ").append(scannedSegments).append(" segment(s)");
    if (truncatedBytes > 0 || deletedSegments > 0) {
      text.append(", truncated ").append(truncatedBytes).append(" bytes of an incomplete tail");
      if (deletedSegments > 0) {
        text.append(" and deleted ").append(deletedSegments).append(" later segment(s)");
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

  /** Collects the statistics while a log is being opened. */
  public static final class Builder {
    public int scannedSegments;
    public long scannedBytes;
    public boolean foundSyncRequired;
    public boolean isManifestRebuilt;
    public long truncatedBytes;
    public int deletedSegments;
    public int rebuiltIndexes;
    public final List<String> faults = new ArrayList<>();
    public final List<CorruptRange> corruptRanges = new ArrayList<>();
    public OptionalLong firstMissingOffset = OptionalLong.empty();

    /** Records that the log has lost records, or has wrong ones, from an offset on. */
    public void onLoss(long firstOffset, String fault) {
      if (firstOffset < firstMissingOffset.orElse(Long.MAX_VALUE)) {
        firstMissingOffset = OptionalLong.of(firstOffset);
        faults.add(fault);
      }
    }

    public RecoveryReport build(TopicPartition partition, int segments, long durationNanos) {
      return new RecoveryReport(
          partition,
          segments,
          scannedSegments,
          scannedBytes,
          truncatedBytes,
          deletedSegments,
          rebuiltIndexes,
          durationNanos,
          faults,
          corruptRanges,
          firstMissingOffset,
          isManifestRebuilt);
    }
  }
}

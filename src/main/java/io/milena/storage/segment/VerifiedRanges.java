package io.milena.storage.segment;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks what has been verified in a segment since its log was opened, so that most reads verify at
 * most one batch. Any thread may use it. A range that is forgotten is verified again.
 */
final class VerifiedRanges {

  /** Readers at this many distant positions do not make each other verify the same bytes again. */
  private static final int RANGES_MAX = 8;

  private record Range(int from, int to) {}

  /** The ranges of valid batches, with the most recently extended one last. */
  private volatile List<Range> known = List.of();

  private record Prefix(int sizeBytes, long checksum) {}

  /**
   * The header checksum that was computed last. It includes the size, because a reader may still
   * use the size from before a concurrent truncation.
   */
  private volatile @Nullable Prefix checked;

  /** Held while the checksum is computed, which must not block {@link #add}. */
  private final Object checksumLock = new Object();

  /** Returns whether a range of bytes has been verified. */
  boolean contains(int from, int to) {
    for (Range range : known) {
      if (range.from <= from && to <= range.to) {
        return true;
      }
    }
    return false;
  }

  /** Returns the number of consecutive verified bytes that begin at a position. */
  int bytesFrom(int position) {
    for (Range range : known) {
      if (range.from <= position && position < range.to) {
        return range.to - position;
      }
    }
    return 0;
  }

  /** Forgets all ranges. */
  synchronized void expire() {
    known = List.of();
  }

  /** Records that a range of whole batches is valid. */
  synchronized void add(int from, int to) {
    if (from >= to) {
      return;
    }
    List<Range> ranges = new ArrayList<>();
    Range merged = new Range(from, to);
    for (Range range : known) {
      if (from <= range.to && range.from <= to) {
        merged = new Range(Math.min(merged.from, range.from), Math.max(merged.to, range.to));
      } else {
        ranges.add(range);
      }
    }
    ranges.add(merged);
    known = List.copyOf(ranges.subList(Math.max(0, ranges.size() - RANGES_MAX), ranges.size()));
  }

  /**
   * Returns whether the start of a file has a header checksum. Only the first call for a size reads
   * it, and concurrent calls wait for that result.
   */
  boolean hasChecksum(FileChannel channel, int sizeBytes, long checksum) throws IOException {
    Prefix prefix = checked;
    if (prefix == null || prefix.sizeBytes != sizeBytes) {
      synchronized (checksumLock) {
        prefix = checked;
        if (prefix == null || prefix.sizeBytes != sizeBytes) {
          prefix = new Prefix(sizeBytes, SegmentSummary.checksumOf(channel, 0, sizeBytes));
          checked = prefix;
        }
      }
    }
    return prefix.checksum == checksum;
  }
}

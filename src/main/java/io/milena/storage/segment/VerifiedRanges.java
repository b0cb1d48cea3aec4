package io.milena.storage.segment;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks what has been verified in a segment since its log was opened, so that most reads verify at
 * most one batch. Any thread may use it. A range that is forgotten is verified again.
 */
final class VerifiedRanges {

  /** Readers at this many distant positions do not make each other verify the same bytes again. */
  private static final int RANGES_MAX = 8;

  /**
   * How long a batch is trusted after its append, which has verified it. The kernel normally has
   * not even written it to the disk by then.
   */
  static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(5);

  /**
   * A range of bytes that consists of whole batches.
   *
   * @param nextOffset the offset after its last batch
   */
  record Range(int from, int to, long nextOffset) {}

  /** States that the bytes from a position on were appended after a monotonic time. */
  private record Mark(int position, long nanos) {
    boolean provesFresh(int from, long nowNanos) {
      return position <= from && nowNanos - nanos < FRESH_NANOS;
    }
  }

  // Readers set the marks, so that appends pay nothing. A mark lost to a race costs a verification.
  private volatile @Nullable Mark olderMark;
  private volatile @Nullable Mark newerMark;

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

  /** Returns the verified range that contains a position, or null. */
  @Nullable Range at(int position) {
    for (Range range : known) {
      if (range.from <= position && position < range.to) {
        return range;
      }
    }
    return null;
  }

  /** Records that a reader has seen the segment's size at or after a monotonic time. */
  void onSize(int sizeBytes, long nowNanos) {
    Mark newer = newerMark;
    if (newer == null || nowNanos - newer.nanos >= FRESH_NANOS / 2) {
      olderMark = newer;
      newerMark = new Mark(sizeBytes, nowNanos);
    }
  }

  /**
   * Returns whether the bytes from a position on are known to be at most {@link #FRESH_NANOS} old.
   */
  boolean isFresh(int from, long nowNanos) {
    Mark older = olderMark;
    Mark newer = newerMark;
    return (older != null && older.provesFresh(from, nowNanos))
        || (newer != null && newer.provesFresh(from, nowNanos));
  }

  /** Forgets all ranges. */
  synchronized void expire() {
    known = List.of();
  }

  /** Records that a range of whole batches is valid. */
  synchronized void add(Range added) {
    if (added.from >= added.to) {
      return;
    }
    List<Range> ranges = new ArrayList<>();
    Range merged = added;
    for (Range range : known) {
      if (added.from <= range.to && range.from <= added.to) {
        Range last = range.to > merged.to ? range : merged;
        merged = new Range(Math.min(merged.from, range.from), last.to, last.nextOffset);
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

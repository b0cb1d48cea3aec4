package io.milena.storage;

import io.milena.storage.segment.LogView;
import io.milena.storage.segment.LostRange;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentReader;
import io.milena.storage.segment.SegmentSummary.DamagedRange;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The segments of a log at one point in time. The snapshot is taken on the log's owner thread, and
 * any other thread may then read the files. Segments are addressed by their index, with the active
 * segment last.
 */
public final class SegmentSnapshot {

  private final PartitionLog log;
  private final PublishedView view;
  private final Path directory;
  private final int truncations;
  private final long recoveryPoint;
  private final boolean isCompacted;
  private final int indexIntervalBytes;

  /** Takes a snapshot. Must be called on the log's owner thread. */
  public SegmentSnapshot(PartitionLog log) {
    this.log = log;
    this.directory = log.directory();
    this.view = (PublishedView) log.view();
    this.truncations = log.truncations();
    this.recoveryPoint = log.recoveryPoint();
    this.isCompacted = log.config().compact() || view.compaction().compactedOffset() > 0;
    this.indexIntervalBytes = log.config().indexIntervalBytes();
  }

  public LogView view() {
    return view;
  }

  /** Returns the offset below which all records were flushed. */
  public long recoveryPoint() {
    return recoveryPoint;
  }

  /** Returns whether the topic is compacted, or was compacted in the past. */
  public boolean isCompacted() {
    return isCompacted;
  }

  /** Returns the value of {@code index.interval.bytes}. */
  public int indexIntervalBytes() {
    return indexIntervalBytes;
  }

  /** Returns the index of the segment that contains an offset, or of the nearest segment. */
  public int indexOf(long offset) {
    return view.floor(offset);
  }

  public boolean isActive(int index) {
    return index == view.segments().length - 1;
  }

  public Segment segment(int index) {
    return view.segments()[index];
  }

  public SegmentReader reader(int index) throws IOException {
    return view.reader(index);
  }

  /** Returns whether recovery has found a corrupt range that begins at a position of a segment. */
  public boolean isRecordedDamage(int index, int position) {
    DamagedRange known = segment(index).damageAfter(position);
    return known != null && known.position() == position;
  }

  /** Returns the directory of the log. */
  public Path directory() {
    return directory;
  }

  /** Returns the exclusive end offset of a segment. */
  public long endOffset(int index) {
    return isActive(index) ? view.logEndOffset() : segment(index + 1).baseOffset();
  }

  /**
   * Returns whether records are missing between the last batch of a segment and the next segment.
   * Compaction explains a gap only if it has reached the end of the gap, and no loss was reported.
   *
   * @param nextOffset the offset after the segment's last batch
   */
  public boolean isMissingRecordsAfter(int index, long nextOffset) {
    return nextOffset < endOffset(index) && !view.mayEndWithGap(index);
  }

  /** Returns the {@linkplain LostRange.Kind#SUSPECT suspect} part of a segment, or null. */
  public @Nullable LostRange suspectPart(int index) {
    return view.losses().stream()
        .filter(loss -> loss.kind() == LostRange.Kind.SUSPECT)
        .filter(loss -> indexOf(loss.firstOffset()) == index)
        .findFirst()
        .orElse(null);
  }

  /**
   * Returns whether a segment is still part of the log and has not been truncated, so that its
   * batches are where this snapshot expects them. Must be called on the log's owner thread.
   */
  boolean isCurrent(PartitionLog owned, int index) {
    return owned == log
        && owned.truncations() == truncations
        && Arrays.asList(((PublishedView) owned.view()).segments()).contains(segment(index));
  }
}

package io.milena.storage.segment;

import io.milena.storage.batch.BatchHeader;
import io.milena.storage.segment.SegmentIndex.Entry;
import io.milena.storage.segment.SegmentIndex.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Builds the offset index and the time index of a segment from its batches, and moves the entries
 * to the index files as it goes.
 *
 * <p>Each offset entry is accompanied by a time entry, unless the largest timestamp is unchanged.
 * The largest timestamp of the segment is therefore in the last time entry, or in a batch from the
 * last offset entry on.
 *
 * <p>One thread adds batches. Any thread may read the indexes or call {@link #write}.
 */
public final class IndexWriter {

  /** The bytes that are not indexed after a full disk has prevented a write to an index file. */
  private static final int UNINDEXED_BYTES = 256 * 1024;

  private final long baseOffset;
  private final Function<Kind, Path> files;

  // Written under the lock of this object:
  private volatile SegmentIndex offsets;
  private volatile SegmentIndex times;
  private volatile boolean isDirty;

  // Confined to the thread that adds batches:
  private int bytesSinceEntry;
  private long maxTimestampMs = Long.MIN_VALUE;
  private long offsetOfMaxTimestamp;

  /**
   * Creates a writer with empty indexes, which overwrites any existing files.
   *
   * @param files returns the current path of an index file
   */
  public IndexWriter(long baseOffset, Function<Kind, Path> files) {
    this(baseOffset, files, SegmentIndex.empty(Kind.OFFSET), SegmentIndex.empty(Kind.TIME));
    isDirty = true;
  }

  private IndexWriter(
      long baseOffset, Function<Kind, Path> files, SegmentIndex offsets, SegmentIndex times) {
    this.baseOffset = baseOffset;
    this.files = files;
    this.offsets = offsets;
    this.times = times;
    Entry newest = times.last();
    if (newest != null) {
      onTimestamp(newest.value(), baseOffset + newest.relativeOffset());
    }
  }

  /**
   * Returns a writer that continues existing indexes, without their entries at and after an offset.
   * The caller must add the batches from {@link #lastPosition} on.
   *
   * @return null if an index file does not have the entries that are needed from it
   */
  static @Nullable IndexWriter continuing(
      long baseOffset,
      Function<Kind, Path> files,
      Function<Kind, SegmentIndex> existing,
      long endOffset)
      throws IOException {
    Path offsetsFile = files.apply(Kind.OFFSET);
    Path timesFile = files.apply(Kind.TIME);
    SegmentIndex offsets =
        existing.apply(Kind.OFFSET).truncated(offsetsFile, endOffset - baseOffset);
    SegmentIndex times = existing.apply(Kind.TIME).truncated(timesFile, endOffset - baseOffset);
    if (offsets == null || times == null) {
      return null;
    }
    IndexWriter writer = new IndexWriter(baseOffset, files, offsets, times);
    writer.isDirty =
        SegmentIndex.countIn(Kind.OFFSET, offsetsFile) != offsets.count()
            || SegmentIndex.countIn(Kind.TIME, timesFile) != times.count();
    return writer;
  }

  /** Returns the entries so far. */
  public SegmentIndex index(Kind kind) {
    return kind == Kind.OFFSET ? offsets : times;
  }

  /** Returns the position of the last indexed batch, or 0 if there is none. */
  int lastPosition() {
    Entry last = offsets.last();
    return last == null ? 0 : last.position();
  }

  /** Returns the largest timestamp so far, or {@code Long.MIN_VALUE} if there is no batch. */
  long maxTimestampMs() {
    return maxTimestampMs;
  }

  /**
   * Adds the next batch. A full disk does not make this fail, but leaves a gap in the indexes.
   *
   * @param intervalBytes the value of {@code index.interval.bytes}
   */
  public void add(BatchHeader batch, int position, int intervalBytes) throws IOException {
    onTimestamp(batch.maxTimestamp(), batch.lastOffset());
    if (bytesSinceEntry > intervalBytes) {
      bytesSinceEntry = addEntries(batch.lastOffset(), position) ? 0 : -UNINDEXED_BYTES;
    }
    bytesSinceEntry += batch.sizeBytes();
  }

  /** Records the timestamp of the batch that ends at an offset. */
  void onTimestamp(long timestampMs, long lastOffset) {
    if (timestampMs > maxTimestampMs) {
      maxTimestampMs = timestampMs;
      offsetOfMaxTimestamp = Math.max(offsetOfMaxTimestamp, lastOffset);
    }
  }

  private synchronized boolean addEntries(long lastOffset, int position) throws IOException {
    if (offsets.isFull() && !LogFailedException.unlessShortage(() -> spill(Kind.OFFSET))) {
      return false;
    }
    if (times.isFull() && !LogFailedException.unlessShortage(() -> spill(Kind.TIME))) {
      return false;
    }
    offsets = offsets.with(new Entry((int) (lastOffset - baseOffset), position));
    isDirty = true;
    addTimeEntry();
    return true;
  }

  /** Indexes the largest timestamp so far, unless it is already indexed. Entries only increase. */
  public synchronized void addTimeEntry() {
    Entry last = times.last();
    if (maxTimestampMs >= 0 && (last == null || maxTimestampMs > last.value())) {
      times = times.with(new Entry((int) (offsetOfMaxTimestamp - baseOffset), maxTimestampMs));
      isDirty = true;
    }
  }

  /** Returns the heap that {@link #shrink} can free. */
  int extraHeapBytes() {
    return offsets.extraHeapBytes() + times.extraHeapBytes();
  }

  /** Moves all but a few entries to the files. Returns whether that has freed memory. */
  synchronized boolean shrink() throws IOException {
    boolean hasShrunk = false;
    for (Kind kind : Kind.values()) {
      if (index(kind).canShrink()) {
        hasShrunk |= LogFailedException.unlessShortage(() -> spill(kind));
      }
    }
    return hasShrunk;
  }

  private void spill(Kind kind) throws IOException {
    SegmentIndex spilled = index(kind).spilled(files.apply(kind));
    if (kind == Kind.OFFSET) {
      offsets = spilled;
    } else {
      times = spilled;
    }
  }

  /** Returns whether {@link #write} must be called to complete the files. */
  boolean isDirty() {
    return isDirty;
  }

  void markDirty() {
    isDirty = true;
  }

  /** Completes both files, and syncs them if {@code force} is true. */
  public synchronized void write(boolean force) throws IOException {
    offsets.writeTo(files.apply(Kind.OFFSET), force);
    times.writeTo(files.apply(Kind.TIME), force);
    isDirty = false;
  }
}

package io.milena.share.partition;

import io.milena.share.state.PackedRanges;
import io.milena.share.state.ShareState;
import io.milena.share.state.StateRange;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The next offset to read from the log, and the stored ranges from there on. It skips the records
 * that were completed under earlier leaders.
 */
final class Cursor {

  private static final PackedRanges NONE = PackedRanges.of(List.of());

  private final long storedBytes;

  /** The highest offset that is stored as retried or failed, or -1. */
  private final long lastStartedOffset;

  private PackedRanges stored;
  private Iterator<StateRange> ahead;

  /** The first stored range that the cursor has not passed. */
  private @Nullable StateRange next;

  private long offset;

  Cursor(ShareState state) {
    stored = PackedRanges.of(state.ranges());
    storedBytes = stored.memoryBytes();
    lastStartedOffset =
        stored.stream()
            .filter(range -> !range.state().isComplete())
            .mapToLong(StateRange::lastOffset)
            .max()
            .orElse(-1);
    ahead = stored.iterator();
    passRange();
    moveTo(state.startOffset());
  }

  long offset() {
    return offset;
  }

  /** Moves forward to the first offset, at or after the given one, that is not complete. */
  void moveTo(long target) {
    offset = target;
    for (StateRange range = storedRange(); range != null; range = storedRange()) {
      if (range.state().isComplete()) {
        offset = Math.max(offset, range.lastOffset() + 1);
      } else if (range.lastOffset() >= offset) {
        return;
      }
      passRange();
    }
  }

  private void passRange() {
    next = ahead.hasNext() ? ahead.next() : null;
    if (next == null) {
      stored = NONE;
      ahead = Collections.emptyIterator();
    }
  }

  /** Returns the stored range of the record at the cursor, or null if it was never delivered. */
  @Nullable StateRange storedRange() {
    return next != null && next.firstOffset() <= offset ? next : null;
  }

  /** Returns whether the cursor has not yet passed everything that earlier leaders stored. */
  boolean isRestoring() {
    return next != null;
  }

  /** Returns whether the cursor has yet to reach a record that is being retried or has failed. */
  boolean precedesStartedRecord() {
    return offset <= lastStartedOffset;
  }

  /** Returns the number of incomplete offsets from the cursor to an exclusive end. */
  long incompleteBefore(long endOffset) {
    long count = Math.max(0, endOffset - offset);
    return count == 0 || next == null || endOffset <= next.firstOffset()
        ? count
        : count - (stored.completeBelow(endOffset) - stored.completeBelow(offset));
  }

  long memoryBytes() {
    return isRestoring() ? storedBytes : 0;
  }
}

package io.milena.share.partition;

import io.milena.share.state.ShareState;
import io.milena.share.state.StateRange;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * The next offset to read from the log, and the stored ranges from there on. It skips the records
 * that were completed under earlier leaders.
 */
final class Cursor {

  private static final int RANGE_BYTES = 56;

  private final ArrayDeque<StateRange> ahead;
  private long offset;

  Cursor(ShareState state) {
    ahead = new ArrayDeque<>(state.ranges());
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
      ahead.removeFirst();
    }
  }

  /** Returns the stored range of the record at the cursor, or null if it was never delivered. */
  @Nullable StateRange storedRange() {
    StateRange range = ahead.peekFirst();
    return range != null && range.firstOffset() <= offset ? range : null;
  }

  /** Returns whether the cursor has not yet passed everything that earlier leaders stored. */
  boolean isRestoring() {
    return !ahead.isEmpty();
  }

  /** Returns the number of incomplete offsets from the cursor to an exclusive end. */
  long incompleteBefore(long endOffset) {
    long count = Math.max(0, endOffset - offset);
    for (StateRange range : ahead) {
      if (range.firstOffset() >= endOffset) {
        break;
      }
      if (range.state().isComplete()) {
        count -= Math.min(range.lastOffset() + 1, endOffset) - range.firstOffset();
      }
    }
    return count;
  }

  long memoryBytes() {
    return (long) ahead.size() * RANGE_BYTES;
  }
}

package io.milena.share.partition;

import io.milena.share.state.DeliveryState;
import io.milena.share.state.StateRange;
import java.util.ArrayList;
import java.util.List;

/** Collects the changes for the next write, and merges those of consecutive offsets. */
final class StateChanges {

  private final List<StateRange> ranges = new ArrayList<>();

  /** The completed offsets that follow {@link #ranges}; the end is exclusive. */
  private long completedFrom;

  private long completedTo;

  /** Adds completed offsets. How they ended is not stored, so that all such ranges can merge. */
  void complete(long firstOffset, long endOffset) {
    if (firstOffset != completedTo) {
      flush();
      completedFrom = firstOffset;
    }
    completedTo = endOffset;
  }

  void update(long offset, DeliveryState state, int deliveryCount, long dueAtMs) {
    flush();
    long firstOffset = offset;
    if (!ranges.isEmpty()) {
      StateRange last = ranges.getLast();
      if (last.lastOffset() == offset - 1
          && last.state() == state
          && last.deliveryCount() == deliveryCount
          && last.dueAtMs() == dueAtMs) {
        firstOffset = ranges.removeLast().firstOffset();
      }
    }
    ranges.add(new StateRange(firstOffset, offset, state, deliveryCount, dueAtMs));
  }

  private void flush() {
    if (completedFrom < completedTo) {
      ranges.add(new StateRange(completedFrom, completedTo - 1, DeliveryState.ACKNOWLEDGED, 0, 0));
    }
    completedFrom = completedTo;
  }

  boolean isEmpty() {
    return ranges.isEmpty() && completedFrom == completedTo;
  }

  /** Removes all changes, and returns them without those that the start offset implies. */
  StateWrite drain(long startOffset) {
    flush();
    ranges.removeIf(range -> range.lastOffset() < startOffset);
    StateWrite write = new StateWrite(startOffset, List.copyOf(ranges));
    ranges.clear();
    return write;
  }
}

package io.milena.share.state;

import java.util.ArrayList;
import java.util.List;

/** The start offset of a share-partition, and the sorted, disjoint ranges at or above it. */
final class StateRanges {

  private final List<StateRange> ranges = new ArrayList<>(1);
  private long startOffset;

  StateRanges(long startOffset) {
    this.startOffset = startOffset;
  }

  StateRanges copy() {
    StateRanges copy = new StateRanges(startOffset);
    copy.ranges.addAll(ranges);
    return copy;
  }

  /** Returns a copy in which no offset from the given one on has been delivered. */
  StateRanges below(long endOffset) {
    StateRanges copy = copy();
    copy.startOffset = Math.min(startOffset, endOffset);
    copy.ranges.subList(copy.splitAt(endOffset), copy.ranges.size()).clear();
    return copy;
  }

  long startOffset() {
    return startOffset;
  }

  int size() {
    return ranges.size();
  }

  List<StateRange> toList() {
    return List.copyOf(ranges);
  }

  /** Raises the start offset if the given one is higher, and overwrites the ranges in order. */
  void apply(long newStartOffset, List<StateRange> changes) {
    if (newStartOffset > startOffset) {
      startOffset = newStartOffset;
      ranges.subList(0, splitAt(startOffset)).clear();
    }
    for (StateRange change : changes) {
      if (change.firstOffset() >= startOffset) {
        put(change);
      } else if (change.lastOffset() >= startOffset) {
        put(change.withOffsets(startOffset, change.lastOffset()));
      }
    }
  }

  private void put(StateRange range) {
    int from = splitAt(range.firstOffset());
    int to = splitAt(range.lastOffset() + 1);
    ranges.subList(from, to).clear();
    ranges.add(from, range);
    mergeWithNext(from);
    mergeWithNext(from - 1);
  }

  /** Ensures that no range spans an offset, and returns the number of ranges below it. */
  private int splitAt(long offset) {
    int low = 0;
    int high = ranges.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (ranges.get(middle).lastOffset() < offset) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    if (low == ranges.size() || ranges.get(low).firstOffset() >= offset) {
      return low;
    }
    StateRange spanning = ranges.get(low);
    ranges.set(low, spanning.withOffsets(spanning.firstOffset(), offset - 1));
    ranges.add(low + 1, spanning.withOffsets(offset, spanning.lastOffset()));
    return low + 1;
  }

  private void mergeWithNext(int index) {
    if (index >= 0
        && index + 1 < ranges.size()
        && ranges.get(index).mergesWith(ranges.get(index + 1))) {
      StateRange first = ranges.get(index);
      StateRange next = ranges.remove(index + 1);
      ranges.set(index, first.withOffsets(first.firstOffset(), next.lastOffset()));
    }
  }

  /** Returns the number of completed offsets. */
  long completeCount() {
    return ranges.stream()
        .filter(range -> range.state().isComplete())
        .mapToLong(range -> range.lastOffset() - range.firstOffset() + 1)
        .sum();
  }
}

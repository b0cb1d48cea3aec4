package io.milena.share.state;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The start offset of a share-partition, and the sorted, disjoint ranges at or above it. A small
 * state is a plain list. A large one is packed, except for the part that was changed last.
 */
final class StateRanges {

  /** The size of a range in Kafka's format, without a due time. */
  static final int PLAIN_RANGE_BYTES = 20;

  private static final int PLAIN_RANGES_MAX = 4096;

  /** The heap of a plain range, of a block without its bytes, or of the map entry of a block. */
  private static final long OBJECT_BYTES = 56;

  /** The ranges that are not packed. No block is between two of them. */
  private final List<StateRange> ranges = new ArrayList<>(1);

  /** The other ranges, by the first offset of each block. */
  private final TreeMap<Long, RangeBlock> blocks = new TreeMap<>();

  private long packedBytes;
  private long startOffset;

  StateRanges(long startOffset) {
    this.startOffset = startOffset;
  }

  /** Restores the result of {@link #toList}. */
  static StateRanges of(long startOffset, List<StateRange> ranges) {
    StateRanges state = new StateRanges(startOffset);
    if (ranges instanceof PackedRanges packed) {
      packed.blocks().forEach(state::add);
    } else {
      state.apply(startOffset, ranges);
    }
    return state;
  }

  StateRanges copy() {
    StateRanges copy = new StateRanges(startOffset);
    copy.ranges.addAll(ranges);
    copy.blocks.putAll(blocks);
    copy.packedBytes = packedBytes;
    return copy;
  }

  /** Returns a copy in which no offset from the given one on has been delivered. */
  StateRanges below(long endOffset) {
    StateRanges copy = copy();
    copy.startOffset = Math.min(startOffset, endOffset);
    copy.prepareToReplace(endOffset, Long.MAX_VALUE);
    copy.ranges.subList(copy.splitAt(endOffset), copy.ranges.size()).clear();
    return copy;
  }

  long startOffset() {
    return startOffset;
  }

  /** Returns the estimated heap of the ranges. */
  long heapBytes() {
    return packedBytes + OBJECT_BYTES * (ranges.size() + 2L * blocks.size());
  }

  /** Returns the approximate size of the ranges in a snapshot. */
  long sizeBytes() {
    return packedBytes + (long) PLAIN_RANGE_BYTES * ranges.size();
  }

  /** Returns an immutable list, which is a {@link PackedRanges} if the state is large. */
  List<StateRange> toList() {
    if (blocks.isEmpty()) {
      return List.copyOf(ranges);
    }
    pack();
    return new PackedRanges(blocks.values());
  }

  /** Raises the start offset if the given one is higher, and overwrites the ranges in order. */
  void apply(long newStartOffset, List<StateRange> changes) {
    if (newStartOffset > startOffset) {
      startOffset = newStartOffset;
      prepareToReplace(0, startOffset);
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
    prepareToReplace(range.firstOffset(), range.lastOffset() + 1);
    int from = splitAt(range.firstOffset());
    int to = splitAt(range.lastOffset() + 1);
    ranges.subList(from, to).clear();
    ranges.add(from, range);
    mergeWithNext(from);
    mergeWithNext(from - 1);
    if (ranges.size() > PLAIN_RANGES_MAX) {
      pack();
    }
  }

  /**
   * Unpacks the blocks at both ends of some offsets, and discards those in between.
   *
   * @param endOffset the exclusive end of the offsets
   */
  private void prepareToReplace(long firstOffset, long endOffset) {
    if (blocks.isEmpty() || isAtPlainRanges(firstOffset, endOffset)) {
      return;
    }
    pack();
    long from = Objects.requireNonNullElse(blocks.lowerKey(firstOffset), firstOffset);
    Collection<RangeBlock> affected = blocks.subMap(from, true, endOffset, true).values();
    for (RangeBlock block : affected) {
      packedBytes -= block.bytes.length;
      if (block.firstOffset < firstOffset || block.lastOffset >= endOffset) {
        ranges.addAll(block.unpack());
      }
    }
    affected.clear();
  }

  /** Returns whether no block touches the offsets or separates them from the plain ranges. */
  private boolean isAtPlainRanges(long firstOffset, long endOffset) {
    if (ranges.isEmpty()) {
      return false;
    }
    long plainOffset = ranges.getFirst().firstOffset();
    Map.Entry<Long, RangeBlock> below = blocks.floorEntry(Math.max(endOffset, plainOffset));
    return below == null || below.getValue().lastOffset < Math.min(firstOffset - 1, plainOffset);
  }

  private void pack() {
    RangeBlock.pack(ranges).forEach(this::add);
    ranges.clear();
  }

  private void add(RangeBlock block) {
    blocks.put(block.firstOffset, block);
    packedBytes += block.bytes.length;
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
    return StateRange.completeCount(ranges)
        + blocks.values().stream().mapToLong(block -> block.completeCount).sum();
  }
}

package io.milena.share.state;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import java.util.AbstractList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;

/**
 * An immutable list of sorted, disjoint ranges that takes a few bytes for each. Iteration decodes
 * one {@link RangeBlock} at a time. Access by index is slow.
 */
public final class PackedRanges extends AbstractList<StateRange> {

  private final List<RangeBlock> blocks;
  private final int size;

  PackedRanges(Collection<RangeBlock> blocks) {
    this.blocks = List.copyOf(blocks);
    this.size = blocks.stream().mapToInt(block -> block.size).sum();
  }

  /** Packs sorted, disjoint ranges, unless they are packed already. */
  public static PackedRanges of(List<StateRange> ranges) {
    return ranges instanceof PackedRanges packed
        ? packed
        : new PackedRanges(RangeBlock.pack(ranges));
  }

  /** Reads the output of {@link #toBytes}. */
  public static PackedRanges read(byte[] bytes) {
    BytesReader in = new BytesReader(bytes, "The packed share state");
    return new PackedRanges(in.list(() -> RangeBlock.of(in.bytes())));
  }

  /** Serializes the ranges. */
  public byte[] toBytes() {
    BytesWriter out = new BytesWriter();
    out.list(blocks, block -> out.bytes(block.bytes));
    return out.toByteArray();
  }

  List<RangeBlock> blocks() {
    return blocks;
  }

  /** Returns the number of completed offsets below an exclusive end. */
  public long completeBelow(long endOffset) {
    long count = 0;
    for (RangeBlock block : blocks) {
      if (block.lastOffset >= endOffset) {
        for (StateRange range : block.unpack()) {
          if (range.state().isComplete() && range.firstOffset() < endOffset) {
            count += Math.min(range.lastOffset() + 1, endOffset) - range.firstOffset();
          }
        }
        break;
      }
      count += block.completeCount;
    }
    return count;
  }

  /** Returns the estimated heap size. */
  public long memoryBytes() {
    return blocks.stream().mapToLong(block -> 64L + block.bytes.length).sum();
  }

  @Override
  public Iterator<StateRange> iterator() {
    return blocks.stream().flatMap(block -> block.unpack().stream()).iterator();
  }

  @Override
  public StateRange get(int index) {
    int left = index;
    for (RangeBlock block : blocks) {
      if (left < block.size) {
        return block.unpack().get(left);
      }
      left -= block.size;
    }
    throw new IndexOutOfBoundsException(index);
  }

  @Override
  public int size() {
    return size;
  }
}

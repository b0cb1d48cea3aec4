package io.milena.share.state;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * Some sorted, disjoint ranges in a compact encoding, which is also stored and sent between nodes.
 * Completed offsets between two waiting records take 2 to 4 bytes. This class is immutable.
 *
 * <pre>
 * block: first offset | range...
 * range: (distance from the previous range) * 8 + flags | [length - 1]
 *        | [delivery count * 8 + state] | [due time - previous due time]
 * </pre>
 *
 * All fields are Kafka's varlongs. The flags specify which of the optional ones are present.
 */
final class RangeBlock {

  /** The maximum number of ranges, all of which are decoded to change one of them. */
  static final int RANGES_MAX = 64;

  private static final int HAS_LENGTH = 1;
  private static final int HAS_STATE = 2;
  private static final int HAS_DUE_TIME = 4;
  private static final int RANGE_BYTES_MAX = 40;

  final byte[] bytes;
  final int size;
  final long firstOffset;
  final long lastOffset;
  final long completeCount;

  private RangeBlock(byte[] bytes, List<StateRange> ranges) {
    this.bytes = bytes;
    this.size = ranges.size();
    this.firstOffset = ranges.getFirst().firstOffset();
    this.lastOffset = ranges.getLast().lastOffset();
    this.completeCount = StateRange.completeCount(ranges);
  }

  /** Wraps the encoding of at least one range. */
  static RangeBlock of(byte[] bytes) {
    return new RangeBlock(bytes, decode(bytes));
  }

  /** Divides ranges evenly among as few blocks as possible. */
  static List<RangeBlock> pack(List<StateRange> ranges) {
    List<RangeBlock> blocks = new ArrayList<>();
    int from = 0;
    for (int left = Math.ceilDiv(ranges.size(), RANGES_MAX); left > 0; left--) {
      List<StateRange> part = ranges.subList(from, from + (ranges.size() - from) / left);
      blocks.add(new RangeBlock(encode(part), part));
      from += part.size();
    }
    return blocks;
  }

  List<StateRange> unpack() {
    return decode(bytes);
  }

  private static byte[] encode(List<StateRange> ranges) {
    ByteBuffer out = ByteBuffer.allocate(ranges.size() * RANGE_BYTES_MAX);
    long end = ranges.getFirst().firstOffset();
    ByteUtils.writeVarlong(end, out);
    long dueAtMs = 0;
    for (StateRange range : ranges) {
      boolean hasLength = range.lastOffset() > range.firstOffset();
      boolean hasState = range.state() != DeliveryState.ACKNOWLEDGED || range.deliveryCount() > 0;
      int flags =
          (hasLength ? HAS_LENGTH : 0)
              | (hasState ? HAS_STATE : 0)
              | (range.dueAtMs() != 0 ? HAS_DUE_TIME : 0);
      ByteUtils.writeVarlong((range.firstOffset() - end) * 8 + flags, out);
      if (hasLength) {
        ByteUtils.writeVarlong(range.lastOffset() - range.firstOffset(), out);
      }
      if (hasState) {
        ByteUtils.writeVarlong(range.deliveryCount() * 8L + range.state().id(), out);
      }
      if (range.dueAtMs() != 0) {
        ByteUtils.writeVarlong(range.dueAtMs() - dueAtMs, out);
        dueAtMs = range.dueAtMs();
      }
      end = range.lastOffset() + 1;
    }
    return Arrays.copyOf(out.array(), out.position());
  }

  private static List<StateRange> decode(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    List<StateRange> ranges = new ArrayList<>(RANGES_MAX);
    long end = ByteUtils.readVarlong(in);
    long dueAtMs = 0;
    while (in.hasRemaining()) {
      long head = ByteUtils.readVarlong(in);
      long first = end + head / 8;
      end = first + 1 + ((head & HAS_LENGTH) == 0 ? 0 : ByteUtils.readVarlong(in));
      int state =
          (head & HAS_STATE) == 0
              ? DeliveryState.ACKNOWLEDGED.id()
              : (int) ByteUtils.readVarlong(in);
      boolean hasDueTime = (head & HAS_DUE_TIME) != 0;
      dueAtMs += hasDueTime ? ByteUtils.readVarlong(in) : 0;
      ranges.add(
          new StateRange(
              first, end - 1, DeliveryState.forId(state % 8), state / 8, hasDueTime ? dueAtMs : 0));
    }
    return ranges;
  }
}

package io.milena.metadata.image;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.common.UnreadableBytesException;
import java.util.List;
import org.apache.kafka.common.Uuid;

/** Serializes a {@link BalanceRecord} as its type (u8), followed by its fields in their order. */
final class BalanceRecordCodec {

  private static final int MODE_CHANGED = 1;
  private static final int PLACEMENT_MARKED = 2;
  private static final int DIRECTORY_RETIRED = 3;
  private static final int REBALANCE_CHANGED = 4;
  private static final int GROWTH_CHANGED = 5;

  /** A mode is stored as its index in this list. */
  private static final List<NodeMode> MODES =
      List.of(NodeMode.ACTIVE, NodeMode.MAINTENANCE, NodeMode.DECOMMISSIONING);

  /** A mark is stored as its index in this list. */
  private static final List<PlacementMark> MARKS =
      List.of(PlacementMark.AUTOMATIC, PlacementMark.MANUAL, PlacementMark.ADJUSTED);

  private BalanceRecordCodec() {}

  static void write(BytesWriter out, BalanceRecord record) {
    switch (record) {
      case BalanceRecord.ModeChanged(int nodeId, NodeMode mode) -> {
        out.u8(MODE_CHANGED);
        out.number(nodeId);
        out.u8(MODES.indexOf(mode));
      }
      case BalanceRecord.PlacementMarked marked -> {
        out.u8(PLACEMENT_MARKED);
        out.uuid(marked.topicId());
        out.ints(marked.partitions());
        out.u8(MARKS.indexOf(marked.mark()));
      }
      case BalanceRecord.DirectoryRetired(Uuid directoryId) -> {
        out.u8(DIRECTORY_RETIRED);
        out.uuid(directoryId);
      }
      case BalanceRecord.RebalanceChanged(int requests, List<Integer> awaitedNodes) -> {
        out.u8(REBALANCE_CHANGED);
        out.number(requests);
        out.ints(awaitedNodes);
      }
      case BalanceRecord.GrowthChanged(Uuid topicId, boolean grows) -> {
        out.u8(GROWTH_CHANGED);
        out.uuid(topicId);
        out.bool(grows);
      }
    }
  }

  static BalanceRecord read(BytesReader in) {
    int type = in.u8();
    return switch (type) {
      case MODE_CHANGED ->
          new BalanceRecord.ModeChanged(in.int32(), readOneOf(in, MODES, "node mode"));
      case PLACEMENT_MARKED ->
          new BalanceRecord.PlacementMarked(
              in.uuid(), in.ints(), readOneOf(in, MARKS, "placement mark"));
      case DIRECTORY_RETIRED -> new BalanceRecord.DirectoryRetired(in.uuid());
      case REBALANCE_CHANGED -> new BalanceRecord.RebalanceChanged(in.int32(), in.ints());
      case GROWTH_CHANGED -> new BalanceRecord.GrowthChanged(in.uuid(), in.bool());
      default -> throw new UnreadableBytesException("unknown balance record type " + type);
    };
  }

  private static <T> T readOneOf(BytesReader in, List<T> values, String description) {
    int index = in.u8();
    if (index >= values.size()) {
      throw new UnreadableBytesException("unknown " + description + " " + index);
    }
    return values.get(index);
  }
}

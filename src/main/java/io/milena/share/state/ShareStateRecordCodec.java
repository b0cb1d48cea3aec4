package io.milena.share.state;

import io.milena.broker.coordinator.RecordWriter;
import io.milena.broker.monitor.share.SkipCounts;
import io.milena.share.SharePartitionKey;
import io.milena.share.state.ShareStateRecord.Header;
import io.milena.share.state.ShareStateRecord.Snapshot;
import io.milena.share.state.ShareStateRecord.Tombstone;
import io.milena.share.state.ShareStateRecord.Update;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.jspecify.annotations.Nullable;

/**
 * Serializes Kafka's ShareSnapshot and ShareUpdate records. Milena's additions are in a tagged
 * field of the value and of each range, and in four bytes after the key of an update.
 */
final class ShareStateRecordCodec {

  private static final int SNAPSHOT = 0;
  private static final int UPDATE = 1;
  private static final int VERSION = 0;

  /** Kafka numbers its own tagged fields from 0, so this tag does not collide with them. */
  private static final int TAG = 10_000;

  /** An empty field of a snapshot that is present if {@link Header#isInLog} is true. */
  private static final int IN_LOG_TAG = 10_001;

  /** The field of a snapshot that has {@link PackedRanges} instead of Kafka's list of ranges. */
  private static final int PACKED_TAG = 10_002;

  private static final int SNAPSHOT_TAG_BYTES = Long.BYTES + Integer.BYTES + Long.BYTES;

  private ShareStateRecordCodec() {}

  static ByteBuffer encodeKey(ShareStateRecord record) {
    SharePartitionKey key = record.partition();
    boolean isSnapshot = record.slot() == ShareStateRecord.SNAPSHOT_SLOT;
    RecordWriter out =
        new RecordWriter()
            .int16(isSnapshot ? SNAPSHOT : UPDATE)
            .string(key.groupId())
            .int64(key.topicId().getMostSignificantBits())
            .int64(key.topicId().getLeastSignificantBits())
            .int32(key.partition());
    return (isSnapshot ? out : out.int32(record.slot())).toBuffer();
  }

  static @Nullable ByteBuffer encodeValue(ShareStateRecord record) {
    RecordWriter out = new RecordWriter().int16(VERSION);
    return switch (record) {
      case Snapshot snapshot -> {
        Header header = snapshot.header();
        out.int32(snapshot.snapshotEpoch()).int32(header.stateEpoch()).int32(header.leaderEpoch());
        out.int64(snapshot.startOffset()).int64(header.createdAtMs()).int64(snapshot.writtenAtMs());
        boolean isPacked = snapshot.ranges() instanceof PackedRanges;
        writeRanges(out, isPacked ? List.of() : snapshot.ranges());
        out.varint(1 + (header.isInLog() ? 1 : 0) + (isPacked ? 1 : 0)).varint(TAG);
        out.varint(SNAPSHOT_TAG_BYTES + sizeOf(snapshot.skipped())).int64(snapshot.sequence());
        out.int32(header.writerEpoch()).int64(header.metadataIndex());
        write(out, snapshot.skipped());
        if (header.isInLog()) {
          out.varint(IN_LOG_TAG).varint(0);
        }
        yield isPacked ? endWithPacked(out, PackedRanges.of(snapshot.ranges())) : out.toBuffer();
      }
      case Update update -> {
        out.int32(update.snapshotEpoch()).int32(update.leaderEpoch()).int64(update.startOffset());
        writeRanges(out, update.ranges());
        beginTag(out, Long.BYTES + sizeOf(update.skipped())).int64(update.sequence());
        yield write(out, update.skipped()).toBuffer();
      }
      case Tombstone _ -> null;
    };
  }

  private static ByteBuffer endWithPacked(RecordWriter out, PackedRanges ranges) {
    byte[] bytes = ranges.toBytes();
    ByteBuffer start = out.varint(PACKED_TAG).varint(bytes.length).toBuffer();
    return ByteBuffer.allocate(start.remaining() + bytes.length).put(start).put(bytes).flip();
  }

  private static void writeRanges(RecordWriter out, List<StateRange> ranges) {
    out.varint(ranges.size() + 1);
    for (StateRange range : ranges) {
      out.int64(range.firstOffset()).int64(range.lastOffset());
      out.int8(range.state().id()).int16(range.deliveryCount());
      if (range.dueAtMs() == 0) {
        out.varint(0);
      } else {
        beginTag(out, Long.BYTES).int64(range.dueAtMs());
      }
    }
  }

  private static int sizeOf(SkipCounts skipped) {
    return skipped.equals(SkipCounts.NONE) ? 0 : 4 * Long.BYTES;
  }

  /** Writes the optional end of the tagged field. */
  private static RecordWriter write(RecordWriter out, SkipCounts skipped) {
    return sizeOf(skipped) == 0
        ? out
        : out.int64(skipped.deadLettered())
            .int64(skipped.filtered())
            .int64(skipped.lost())
            .int64(skipped.discarded());
  }

  /** Release 0.5.0 neither writes nor reads the last count. */
  private static SkipCounts readSkipped(ByteBuffer tag) {
    return tag.hasRemaining()
        ? new SkipCounts(
            tag.getLong(), tag.getLong(), tag.getLong(), tag.hasRemaining() ? tag.getLong() : 0)
        : SkipCounts.NONE;
  }

  private static RecordWriter beginTag(RecordWriter out, int bytes) {
    return out.varint(1).varint(TAG).varint(bytes);
  }

  /**
   * Deserializes a record.
   *
   * @throws RuntimeException if it is malformed, or has an unknown type or version. Skipping it
   *     could lose acknowledgements.
   */
  static ShareStateRecord decode(ByteBuffer keyBytes, @Nullable ByteBuffer value) {
    ByteBufferAccessor keyIn = new ByteBufferAccessor(keyBytes.duplicate());
    int type = keyIn.readShort();
    if (type != SNAPSHOT && type != UPDATE) {
      throw new IllegalArgumentException("Unknown share state record type " + type);
    }
    SharePartitionKey key =
        new SharePartitionKey(
            keyIn.readString(keyIn.readShort()), keyIn.readUuid(), keyIn.readInt());
    int slot = ShareStateRecord.SNAPSHOT_SLOT;
    if (type == UPDATE) {
      slot = keyIn.remaining() > 0 ? keyIn.readInt() : 0;
    }
    if (value == null) {
      return new Tombstone(key, slot);
    }
    ByteBufferAccessor in = new ByteBufferAccessor(value.duplicate());
    int version = in.readShort();
    if (version != VERSION) {
      throw new IllegalArgumentException("Unknown share state record version " + version);
    }
    return type == SNAPSHOT ? readSnapshot(key, in) : readUpdate(key, slot, in);
  }

  private static Snapshot readSnapshot(SharePartitionKey key, ByteBufferAccessor in) {
    int snapshotEpoch = in.readInt();
    int stateEpoch = in.readInt();
    int leaderEpoch = in.readInt();
    long startOffset = in.readLong();
    long createdAtMs = in.readLong();
    long writtenAtMs = in.readLong();
    List<StateRange> ranges = readRanges(in);
    Map<Integer, byte[]> tags = readTags(in);
    byte[] packed = tags.get(PACKED_TAG);
    if (packed != null) {
      ranges = PackedRanges.read(packed);
    }
    ByteBuffer tag = ownTag(tags, SNAPSHOT_TAG_BYTES);
    long sequence = tag.getLong();
    Header header =
        new Header(
            stateEpoch,
            leaderEpoch,
            tag.getInt(),
            tag.getLong(),
            createdAtMs,
            tags.containsKey(IN_LOG_TAG));
    return new Snapshot(
        key, snapshotEpoch, header, sequence, writtenAtMs, startOffset, ranges, readSkipped(tag));
  }

  private static Update readUpdate(SharePartitionKey key, int slot, ByteBufferAccessor in) {
    int snapshotEpoch = in.readInt();
    int leaderEpoch = in.readInt();
    long startOffset = in.readLong();
    List<StateRange> ranges = readRanges(in);
    ByteBuffer tag = ownTag(readTags(in), Long.BYTES);
    return new Update(
        key,
        slot,
        snapshotEpoch,
        leaderEpoch,
        tag.getLong(),
        startOffset,
        ranges,
        readSkipped(tag));
  }

  private static List<StateRange> readRanges(ByteBufferAccessor in) {
    List<StateRange> ranges = new ArrayList<>();
    for (int left = in.readUnsignedVarint() - 1; left > 0; left--) {
      ranges.add(
          new StateRange(
              in.readLong(),
              in.readLong(),
              DeliveryState.forId(in.readByte()),
              in.readShort(),
              ownTag(readTags(in), Long.BYTES).getLong()));
    }
    return ranges;
  }

  private static Map<Integer, byte[]> readTags(ByteBufferAccessor in) {
    Map<Integer, byte[]> tags = new HashMap<>();
    for (int left = in.readUnsignedVarint(); left > 0; left--) {
      tags.put(in.readUnsignedVarint(), in.readArray(in.readUnsignedVarint()));
    }
    return tags;
  }

  /** Returns Milena's tagged field, or that many zero bytes if it is missing. */
  private static ByteBuffer ownTag(Map<Integer, byte[]> tags, int bytes) {
    return ByteBuffer.wrap(tags.getOrDefault(TAG, new byte[bytes]));
  }
}

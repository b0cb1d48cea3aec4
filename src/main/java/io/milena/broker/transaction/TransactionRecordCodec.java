package io.milena.broker.transaction;

import io.milena.broker.coordinator.RecordWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Readable;
import org.jspecify.annotations.Nullable;

/**
 * Serializes the records of {@code __transaction_state} in Kafka's formats. It writes version 1 and
 * reads all earlier versions too.
 *
 * <pre>
 * key    int16 type 0, transactional id string
 * value  int16 version, producer id int64, producer epoch int16, timeout int32, state int8,
 *        partitions nullable array of (topic string, array of int32), update timestamp int64,
 *        start timestamp int64
 *        1: compact strings and arrays, and tagged fields (0: previous producer id int64, 1: next
 *           producer id int64, 2: transaction version int16)
 * </pre>
 */
public final class TransactionRecordCodec {

  private static final short KEY_TYPE = 0;
  private static final short VALUE_VERSION = 1;
  private static final int PREVIOUS_ID_TAG = 0;
  private static final int NEXT_ID_TAG = 1;
  private static final int VERSION_TAG = 2;

  private TransactionRecordCodec() {}

  /** Serializes the key of a record. */
  public static ByteBuffer encodeKey(TransactionRecord record) {
    return new RecordWriter().int16(KEY_TYPE).string(record.transactionalId()).toBuffer();
  }

  /** Serializes the value of a record, or returns null for a tombstone. */
  public static @Nullable ByteBuffer encodeValue(TransactionRecord record) {
    return switch (record) {
      case TransactionRecord.Stored stored -> value(stored.metadata());
      case TransactionRecord.Tombstone _ -> null;
      case TransactionRecord.Unknown unknown ->
          throw new IllegalArgumentException(
              "cannot write a record of an unknown type: " + unknown);
    };
  }

  private static ByteBuffer value(TransactionMetadata it) {
    RecordWriter out =
        new RecordWriter()
            .int16(VALUE_VERSION)
            .int64(it.producerId())
            .int16(it.producerEpoch())
            .int32(it.timeoutMs())
            .int8(it.state().id());
    if (it.state() == TransactionState.EMPTY) {
      out.varint(0);
    } else {
      partitions(out, it.partitions());
    }
    out.int64(it.updateTimestampMs()).int64(it.startTimestampMs());
    return tags(out, it).toBuffer();
  }

  private static void partitions(RecordWriter out, Set<TopicPartition> partitions) {
    Map<String, List<Integer>> byTopic = new LinkedHashMap<>();
    for (TopicPartition each : partitions) {
      byTopic.computeIfAbsent(each.topic(), _ -> new ArrayList<>()).add(each.partition());
    }
    out.varint(byTopic.size() + 1);
    byTopic.forEach((topic, indexes) -> {
      out.compactString(topic).varint(indexes.size() + 1);
      indexes.forEach(out::int32);
      out.varint(0);
    });
  }

  /** Writes the tagged fields that differ from their defaults, in tag order. */
  private static RecordWriter tags(RecordWriter out, TransactionMetadata it) {
    boolean hasPrevious = it.previousProducerId() != TransactionMetadata.NO_PRODUCER_ID;
    boolean hasNext = it.nextProducerId() != TransactionMetadata.NO_PRODUCER_ID;
    boolean hasVersion = it.version() != 0;
    out.varint((hasPrevious ? 1 : 0) + (hasNext ? 1 : 0) + (hasVersion ? 1 : 0));
    if (hasPrevious) {
      out.varint(PREVIOUS_ID_TAG).varint(Long.BYTES).int64(it.previousProducerId());
    }
    if (hasNext) {
      out.varint(NEXT_ID_TAG).varint(Long.BYTES).int64(it.nextProducerId());
    }
    if (hasVersion) {
      out.varint(VERSION_TAG).varint(Short.BYTES).int16(it.version());
    }
    return out;
  }

  /**
   * Deserializes a record.
   *
   * @param value the value, or null for a tombstone
   * @throws RuntimeException if the bytes do not match the format of their version
   */
  public static TransactionRecord decode(ByteBuffer key, @Nullable ByteBuffer value) {
    Readable keyIn = new ByteBufferAccessor(key.duplicate());
    short type = keyIn.readShort();
    if (type != KEY_TYPE) {
      return new TransactionRecord.Unknown("", type, (short) -1);
    }
    String transactionalId = keyIn.readString(keyIn.readShort());
    if (value == null) {
      return new TransactionRecord.Tombstone(transactionalId);
    }
    Readable in = new ByteBufferAccessor(value.duplicate());
    short version = in.readShort();
    return version < 0 || version > VALUE_VERSION
        ? new TransactionRecord.Unknown(transactionalId, type, version)
        : new TransactionRecord.Stored(transactionalId, read(in, version >= 1));
  }

  private static TransactionMetadata read(Readable in, boolean flexible) {
    long producerId = in.readLong();
    short epoch = in.readShort();
    int timeoutMs = in.readInt();
    TransactionState state = TransactionState.ofId(in.readByte());
    Set<TopicPartition> partitions = readPartitions(in, flexible);
    long updateTimestampMs = in.readLong();
    long startTimestampMs = in.readLong();
    long previousId = TransactionMetadata.NO_PRODUCER_ID;
    long nextId = TransactionMetadata.NO_PRODUCER_ID;
    short version = 0;
    if (flexible) {
      for (int left = in.readUnsignedVarint(); left > 0; left--) {
        int tag = in.readUnsignedVarint();
        int sizeBytes = in.readUnsignedVarint();
        switch (tag) {
          case PREVIOUS_ID_TAG -> previousId = in.readLong();
          case NEXT_ID_TAG -> nextId = in.readLong();
          case VERSION_TAG -> version = in.readShort();
          default -> in.readArray(sizeBytes);
        }
      }
    }
    return new TransactionMetadata(
        producerId,
        previousId,
        nextId,
        epoch,
        TransactionMetadata.NO_EPOCH,
        timeoutMs,
        state,
        partitions,
        startTimestampMs,
        updateTimestampMs,
        version);
  }

  private static Set<TopicPartition> readPartitions(Readable in, boolean flexible) {
    Set<TopicPartition> partitions = new LinkedHashSet<>();
    int topics = readCount(in, flexible);
    for (int i = 0; i < topics; i++) {
      String topic = in.readString(flexible ? in.readUnsignedVarint() - 1 : in.readShort());
      int indexes = readCount(in, flexible);
      for (int j = 0; j < indexes; j++) {
        partitions.add(new TopicPartition(topic, in.readInt()));
      }
      if (flexible) {
        for (int left = in.readUnsignedVarint(); left > 0; left--) {
          in.readUnsignedVarint();
          in.readArray(in.readUnsignedVarint());
        }
      }
    }
    return partitions;
  }

  private static int readCount(Readable in, boolean flexible) {
    int count = flexible ? in.readUnsignedVarint() - 1 : in.readInt();
    if (count > in.remaining()) {
      throw new IllegalArgumentException(
          "invalid partition count in transaction metadata: " + count);
    }
    return count;
  }
}

package io.milena.broker.group;

import io.milena.broker.coordinator.RecordReader;
import io.milena.broker.coordinator.RecordWriter;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Serializes the records of {@code __consumer_offsets} in Kafka's formats. It writes the latest
 * versions of Kafka 4.4 and reads all earlier versions too. The values of membership records are
 * defined by their {@link RecordType}.
 *
 * <pre>
 * key    int16 type, group string, then
 *        0, 1 (offset commit): topic string, partition int32
 *        membership records: a string such as the member ID, if the type is named
 * value  int16 version, then for an offset commit
 *        0, 2: offset int64, metadata string, commit timestamp int64
 *        1:    as 0, then expire timestamp int64
 *        3:    offset int64, leader epoch int32, metadata string, commit timestamp int64
 *        4:    as 3 with a compact string and tagged fields (0: topic ID, 10000: expire timestamp)
 * </pre>
 */
public final class GroupRecordCodec {

  private static final short OFFSET_KEY_0 = 0;
  private static final short OFFSET_KEY = 1;

  private static final short OFFSET_VALUE_WITH_EXPIRY = 1;
  private static final short OFFSET_VALUE = 4;
  private static final int TOPIC_ID_TAG = 0;

  /**
   * Kafka ignores this tag. It writes an offset that has an expiration time in version 1, which
   * lacks the topic ID.
   */
  private static final int EXPIRY_TAG = 10_000;

  private final Map<Integer, RecordType> types;

  /** Creates a codec that reads offsets and the given types of membership records. */
  public GroupRecordCodec(List<RecordType> types) {
    this.types = types.stream().collect(Collectors.toUnmodifiableMap(RecordType::id, it -> it));
  }

  /** Serializes the key of a record in the latest version. */
  public static ByteBuffer encodeKey(GroupRecord record) {
    return switch (record) {
      case GroupRecord.OffsetStored it -> offsetKey(it.groupId(), it.partition());
      case GroupRecord.OffsetTombstone it -> offsetKey(it.groupId(), it.partition());
      case GroupRecord.Stored it -> membershipKey(it.groupId(), it.recordKey());
      case GroupRecord.Tombstone it -> membershipKey(it.groupId(), it.recordKey());
      case GroupRecord.Unknown it -> throw cannotWrite(it);
    };
  }

  /**
   * Serializes the value of a record in the version that Kafka 4.4 writes, or returns null for a
   * tombstone.
   */
  public static @Nullable ByteBuffer encodeValue(GroupRecord record) {
    return switch (record) {
      case GroupRecord.OffsetStored it -> offsetValue(it.offset());
      case GroupRecord.Stored it -> {
        RecordWriter out = new RecordWriter().int16(it.value().version());
        it.value().write(out);
        yield out.toBuffer();
      }
      case GroupRecord.OffsetTombstone _, GroupRecord.Tombstone _ -> null;
      case GroupRecord.Unknown it -> throw cannotWrite(it);
    };
  }

  /** Returns the serialized size of a record's key and value. */
  public static int sizeBytes(GroupRecord record) {
    ByteBuffer value = encodeValue(record);
    return encodeKey(record).remaining() + (value == null ? 0 : value.remaining());
  }

  private static IllegalArgumentException cannotWrite(GroupRecord.Unknown record) {
    return new IllegalArgumentException("cannot write a record of an unknown type: " + record);
  }

  /**
   * Deserializes a record.
   *
   * @param value the value, or null for a tombstone
   * @throws RuntimeException if the bytes do not match the format of their version
   */
  public GroupRecord decode(ByteBuffer key, @Nullable ByteBuffer value) {
    RecordReader keyIn = new RecordReader(key);
    short typeId = keyIn.int16();
    if (typeId == OFFSET_KEY_0 || typeId == OFFSET_KEY) {
      return decodeOffset(typeId, keyIn, value);
    }
    RecordType type = types.get((int) typeId);
    if (type == null) {
      return new GroupRecord.Unknown(
          "",
          typeId,
          value == null || value.remaining() < 2 ? -1 : value.getShort(value.position()));
    }
    String groupId = keyIn.string();
    RecordKey recordKey = type.isNamed() ? type.key(keyIn.string()) : type.key();
    if (value == null) {
      return new GroupRecord.Tombstone(groupId, recordKey);
    }
    RecordReader in = new RecordReader(value);
    short version = in.int16();
    return version < 0 || version > type.versionMax()
        ? new GroupRecord.Unknown(groupId, typeId, version)
        : new GroupRecord.Stored(groupId, recordKey, type.decoder().read(in, version));
  }

  private static GroupRecord decodeOffset(
      short typeId, RecordReader key, @Nullable ByteBuffer value) {
    String groupId = key.string();
    TopicPartition partition = new TopicPartition(key.string(), key.int32());
    if (value == null) {
      return new GroupRecord.OffsetTombstone(groupId, partition);
    }
    RecordReader in = new RecordReader(value);
    short version = in.int16();
    return version < 0 || version > OFFSET_VALUE
        ? new GroupRecord.Unknown(groupId, typeId, version)
        : new GroupRecord.OffsetStored(groupId, partition, readOffset(in, version));
  }

  private static ByteBuffer offsetKey(String groupId, TopicPartition partition) {
    return new RecordWriter()
        .int16(OFFSET_KEY)
        .string(groupId)
        .string(partition.topic())
        .int32(partition.partition())
        .toBuffer();
  }

  private static ByteBuffer membershipKey(String groupId, RecordKey key) {
    RecordWriter out = new RecordWriter().int16(key.type().id()).string(groupId);
    return (key.type().isNamed() ? out.string(key.name()) : out).toBuffer();
  }

  private static ByteBuffer offsetValue(CommittedOffset committed) {
    RecordWriter out =
        new RecordWriter()
            .int16(OFFSET_VALUE)
            .int64(committed.offset())
            .int32(committed.leaderEpoch())
            .compactString(committed.metadata())
            .int64(committed.commitTimestampMs());
    // This is the most frequent record, and the sizes of its tagged fields are constant.
    boolean hasTopicId = !committed.topicId().equals(Uuid.ZERO_UUID);
    OptionalLong expiryMs = committed.expireTimestampMs();
    out.varint((hasTopicId ? 1 : 0) + (expiryMs.isPresent() ? 1 : 0));
    if (hasTopicId) {
      out.varint(TOPIC_ID_TAG).varint(2 * Long.BYTES).uuid(committed.topicId());
    }
    if (expiryMs.isPresent()) {
      out.varint(EXPIRY_TAG).varint(Long.BYTES).int64(expiryMs.getAsLong());
    }
    return out.toBuffer();
  }

  private static CommittedOffset readOffset(RecordReader in, short version) {
    boolean flexible = version >= 4;
    long offset = in.int64();
    int leaderEpoch = version >= 3 ? in.int32() : -1;
    String metadata = flexible ? in.compactString() : in.string();
    long commitTimestampMs = in.int64();
    Map<Integer, RecordReader> tagged = flexible ? in.taggedFields() : Map.of();
    RecordReader expiry = version == OFFSET_VALUE_WITH_EXPIRY ? in : tagged.get(EXPIRY_TAG);
    long expireMs = expiry == null ? -1 : expiry.int64();
    RecordReader topicId = tagged.get(TOPIC_ID_TAG);
    return new CommittedOffset(
        offset,
        leaderEpoch,
        metadata,
        commitTimestampMs,
        expireMs < 0 ? OptionalLong.empty() : OptionalLong.of(expireMs),
        topicId == null ? Uuid.ZERO_UUID : topicId.uuid());
  }
}

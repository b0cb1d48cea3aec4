package io.milena.broker.coordinator;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/** Writes the primitive types of Kafka's protocol into a growing buffer. */
public final class RecordWriter {

  private static final int SMALL_RECORD_BYTES = 64;

  private ByteBuffer out = ByteBuffer.allocate(SMALL_RECORD_BYTES);

  public RecordWriter int8(int value) {
    reserve(Byte.BYTES).put((byte) value);
    return this;
  }

  public RecordWriter int16(int value) {
    reserve(Short.BYTES).putShort((short) value);
    return this;
  }

  public RecordWriter int32(int value) {
    reserve(Integer.BYTES).putInt(value);
    return this;
  }

  public RecordWriter int64(long value) {
    reserve(Long.BYTES).putLong(value);
    return this;
  }

  /** Writes an unsigned varint: seven bits per byte, least significant first. */
  public RecordWriter varint(int value) {
    ByteUtils.writeUnsignedVarint(value, reserve(ByteUtils.sizeOfUnsignedVarint(value)));
    return this;
  }

  /** Writes the length as an int16, followed by the UTF-8 bytes. */
  public RecordWriter string(String value) {
    byte[] utf8 = value.getBytes(StandardCharsets.UTF_8);
    if (utf8.length > Short.MAX_VALUE) {
      throw new IllegalArgumentException(
          "A string of " + utf8.length + " bytes is too long for an int16 length");
    }
    int16(utf8.length);
    reserve(utf8.length).put(utf8);
    return this;
  }

  /** Writes a string like {@link #string}, or the length -1 for null. */
  public RecordWriter nullableString(@Nullable String value) {
    return value == null ? int16(-1) : string(value);
  }

  /** Writes the length plus one as a varint, followed by the UTF-8 bytes. */
  public RecordWriter compactString(String value) {
    byte[] utf8 = value.getBytes(StandardCharsets.UTF_8);
    varint(utf8.length + 1);
    reserve(utf8.length).put(utf8);
    return this;
  }

  /** Writes the length as an int32, followed by the bytes. */
  public RecordWriter bytes(byte[] value) {
    int32(value.length);
    reserve(value.length).put(value);
    return this;
  }

  /** Writes a string like {@link #compactString}, or the length 0 for null. */
  public RecordWriter compactNullableString(@Nullable String value) {
    return value == null ? varint(0) : compactString(value);
  }

  /** Writes the length plus one as a varint, followed by the bytes. */
  public RecordWriter compactBytes(byte[] value) {
    varint(value.length + 1);
    reserve(value.length).put(value);
    return this;
  }

  public RecordWriter uuid(Uuid value) {
    return int64(value.getMostSignificantBits()).int64(value.getLeastSignificantBits());
  }

  /** Writes the number of elements plus one as a varint, followed by the elements. */
  public <T> RecordWriter compactArray(Collection<T> elements, Consumer<T> element) {
    varint(elements.size() + 1);
    elements.forEach(element);
    return this;
  }

  /** Ends a structure of a flexible version that has no tagged fields (KIP-482). */
  public RecordWriter noTaggedFields() {
    return varint(0);
  }

  /**
   * Ends a structure of a flexible version with one tagged field. A field that has its default
   * value must be omitted instead.
   */
  public RecordWriter taggedField(int tag, Consumer<RecordWriter> field) {
    return taggedFields(Map.of(tag, field));
  }

  /** Ends a structure of a flexible version with the given fields, by tag. */
  public RecordWriter taggedFields(Map<Integer, Consumer<RecordWriter>> fields) {
    varint(fields.size());
    new TreeMap<>(fields)
        .forEach((tag, field) -> {
          RecordWriter content = new RecordWriter();
          field.accept(content);
          ByteBuffer bytes = content.toBuffer();
          varint(tag).varint(bytes.remaining()).reserve(bytes.remaining()).put(bytes);
        });
    return this;
  }

  /** Ends a structure whose only tagged field is an int64 with tag 0 and the default 0. */
  public RecordWriter taggedInt64(long value) {
    return value == 0 ? noTaggedFields() : taggedField(0, field -> field.int64(value));
  }

  /** Returns the written bytes, without copying them. The writer must not be used afterwards. */
  public ByteBuffer toBuffer() {
    return out.flip();
  }

  /** Returns the buffer, after enlarging it if it has no room for a number of bytes. */
  private ByteBuffer reserve(int bytes) {
    if (out.remaining() < bytes) {
      out =
          ByteBuffer.allocate(Math.max(2 * out.capacity(), out.position() + bytes)).put(out.flip());
    }
    return out;
  }
}

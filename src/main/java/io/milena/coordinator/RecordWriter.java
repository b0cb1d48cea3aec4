package io.milena.coordinator;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** Writes the primitive types of Kafka's protocol into a growing buffer. */
public final class RecordWriter {

  private static final int SMALL_RECORD_BYTES = 128;

  private final ByteArrayOutputStream out = new ByteArrayOutputStream(SMALL_RECORD_BYTES);

  public RecordWriter int8(int value) {
    out.write(value);
    return this;
  }

  public RecordWriter int16(int value) {
    out.write(value >>> 8);
    out.write(value);
    return this;
  }

  public RecordWriter int32(int value) {
    return int16(value >>> 16).int16(value);
  }

  public RecordWriter int64(long value) {
    return int32((int) (value >>> 32)).int32((int) value);
  }

  /** Writes an unsigned varint: seven bits per byte, least significant first. */
  public RecordWriter varint(int value) {
    int rest = value;
    while ((rest & ~0x7f) != 0) {
      out.write((rest & 0x7f) | 0x80);
      rest >>>= 7;
    }
    out.write(rest);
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
    out.writeBytes(utf8);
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
    out.writeBytes(utf8);
    return this;
  }

  /** Writes the length as an int32, followed by the bytes. */
  public RecordWriter bytes(byte[] value) {
    int32(value.length);
    out.writeBytes(value);
    return this;
  }

  /** Writes a string like {@link #compactString}, or the length 0 for null. */
  public RecordWriter compactNullableString(@Nullable String value) {
    return value == null ? varint(0) : compactString(value);
  }

  /** Writes the length plus one as a varint, followed by the bytes. */
  public RecordWriter compactBytes(byte[] value) {
    varint(value.length + 1);
    out.writeBytes(value);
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
          varint(tag).varint(content.out.size());
          out.writeBytes(content.out.toByteArray());
        });
    return this;
  }

  /** Ends a structure whose only tagged field is an int64 with tag 0 and the default 0. */
  public RecordWriter taggedInt64(long value) {
    return value == 0 ? noTaggedFields() : taggedField(0, field -> field.int64(value));
  }

  public ByteBuffer toBuffer() {
    return ByteBuffer.wrap(out.toByteArray());
  }
}

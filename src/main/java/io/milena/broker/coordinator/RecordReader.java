package io.milena.broker.coordinator;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.jspecify.annotations.Nullable;

/**
 * Reads what {@link RecordWriter} writes. Every method throws a {@link RuntimeException} if the
 * bytes end early or contain an invalid length.
 */
public final class RecordReader {

  private final ByteBufferAccessor in;

  /** Creates a reader that does not change the buffer's position. */
  public RecordReader(ByteBuffer bytes) {
    in = new ByteBufferAccessor(bytes.duplicate());
  }

  public byte int8() {
    return in.readByte();
  }

  public short int16() {
    return in.readShort();
  }

  public int int32() {
    return in.readInt();
  }

  public long int64() {
    return in.readLong();
  }

  public Uuid uuid() {
    return in.readUuid();
  }

  public String string() {
    return in.readString(in.readShort());
  }

  public @Nullable String nullableString() {
    return stringOrNull(in.readShort());
  }

  public String compactString() {
    return in.readString(compactLength());
  }

  public @Nullable String compactNullableString() {
    return stringOrNull(compactLength());
  }

  private @Nullable String stringOrNull(int lengthBytes) {
    return lengthBytes < 0 ? null : in.readString(lengthBytes);
  }

  public byte[] bytes() {
    return in.readArray(in.readInt());
  }

  public byte[] compactBytes() {
    return in.readArray(compactLength());
  }

  /** Reads an int32 count and that many elements. A null array is read as empty. */
  public <T> List<T> array(Supplier<T> element) {
    return elements(in.readInt(), element);
  }

  /** Reads a compact array. A null array is read as empty. */
  public <T> List<T> compactArray(Supplier<T> element) {
    return elements(compactLength(), element);
  }

  private <T> List<T> elements(int count, Supplier<T> element) {
    if (count > in.remaining()) {
      throw new IllegalArgumentException(
          "An array has " + count + " elements, but only " + in.remaining() + " bytes remain");
    }
    List<T> elements = new ArrayList<>(Math.max(0, count));
    for (int i = 0; i < count; i++) {
      elements.add(element.get());
    }
    return elements;
  }

  /** Reads tagged fields, and returns the int64 with tag 0, whose default is 0. */
  public long taggedInt64() {
    RecordReader field = taggedFields().get(0);
    return field == null ? 0 : field.int64();
  }

  /**
   * Reads the tagged fields that end every structure of a flexible version (KIP-482).
   *
   * @return a reader for each field, by tag
   */
  public Map<Integer, RecordReader> taggedFields() {
    int count = in.readUnsignedVarint();
    if (count == 0) {
      return Map.of();
    }
    Map<Integer, RecordReader> fields = new HashMap<>();
    for (int i = 0; i < count; i++) {
      int tag = in.readUnsignedVarint();
      fields.put(tag, new RecordReader(ByteBuffer.wrap(in.readArray(in.readUnsignedVarint()))));
    }
    return Collections.unmodifiableMap(fields);
  }

  private int compactLength() {
    return in.readUnsignedVarint() - 1;
  }
}

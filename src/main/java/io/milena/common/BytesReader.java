package io.milena.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;

/**
 * Reads the encoding of {@link BytesWriter}. Malformed input causes an {@link
 * UnreadableBytesException}.
 */
public final class BytesReader {

  private final ByteBuffer bytes;
  private final String description;

  /**
   * @param description a description of the input for error messages
   */
  public BytesReader(byte[] bytes, String description) {
    this.bytes = ByteBuffer.wrap(bytes);
    this.description = description;
  }

  /** Runs a reader that must consume exactly the remaining bytes, and returns its result. */
  public <T> T readFully(Supplier<T> reader) {
    T result;
    try {
      result = reader.get();
    } catch (BufferUnderflowException e) {
      throw corrupt("ends too early");
    } catch (IllegalStateException | IllegalArgumentException e) {
      throw corrupt("is inconsistent: " + e.getMessage());
    }
    if (bytes.hasRemaining()) {
      throw corrupt("has " + bytes.remaining() + " trailing bytes");
    }
    return result;
  }

  public int u8() {
    return bytes.get() & 0xFF;
  }

  public boolean bool() {
    int value = u8();
    if (value > 1) {
      throw corrupt("has " + value + " where 0 or 1 is expected");
    }
    return value == 1;
  }

  public long number() {
    long raw = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      int next = u8();
      raw |= (long) (next & 0x7F) << shift;
      if ((next & 0x80) == 0) {
        return (raw >>> 1) ^ -(raw & 1);
      }
    }
    throw corrupt("has a number of more than ten bytes");
  }

  public int int32() {
    long value = number();
    if (value != (int) value) {
      throw corrupt("has " + value + " where a 32-bit number is expected");
    }
    return (int) value;
  }

  /**
   * Reads the number of items that follow. Each item takes at least one byte, so a corrupt count
   * cannot cause a large allocation.
   */
  public int count() {
    return checkCount(int32());
  }

  /** Checks a number of items that was read in another encoding, like {@link #count}. */
  public int checkCount(int count) {
    if (count < 0 || count > bytes.remaining()) {
      throw corrupt("declares " + count + " items in " + bytes.remaining() + " bytes");
    }
    return count;
  }

  public byte[] bytes() {
    return raw(count());
  }

  /** Reads bytes whose length is known. */
  public byte[] raw(int length) {
    byte[] value = new byte[length];
    bytes.get(value);
    return value;
  }

  /** Reads an unsigned number of {@code width} bytes, most significant first. */
  public long fixed(int width) {
    long value = 0;
    for (int i = 0; i < width; i++) {
      value = (value << 8) | u8();
    }
    return value;
  }

  public int remaining() {
    return bytes.remaining();
  }

  public String string() {
    return new String(bytes(), UTF_8);
  }

  public Optional<String> optional() {
    return bool() ? Optional.of(string()) : Optional.empty();
  }

  public Uuid uuid() {
    return new Uuid(bytes.getLong(), bytes.getLong());
  }

  public List<Integer> ints() {
    return list(this::int32);
  }

  public <T> List<T> list(Supplier<T> item) {
    int count = count();
    List<T> items = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      items.add(item.get());
    }
    return items;
  }

  /** Returns an exception that reports corruption at the current position. */
  public UnreadableBytesException corrupt(String how) {
    return new UnreadableBytesException(
        description + " is corrupt at byte " + bytes.position() + ": it " + how);
  }
}

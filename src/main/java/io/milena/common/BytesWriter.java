package io.milena.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.util.Collection;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;

/**
 * Writes values in a compact binary encoding, which {@link BytesReader} reads. Numbers are zigzag
 * varints (LEB128), strings are length-prefixed UTF-8, and UUIDs take 16 bytes. A list is prefixed
 * with its size, and an optional value with a byte of 0 or 1.
 */
public final class BytesWriter {

  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

  /** Returns the bytes written so far. */
  public byte[] toByteArray() {
    return bytes.toByteArray();
  }

  /** Writes an unsigned byte (0 to 255). */
  public void u8(int value) {
    bytes.write(value);
  }

  public void bool(boolean value) {
    u8(value ? 1 : 0);
  }

  /** Writes a zigzag varint: seven bits per byte, least significant first. */
  public void number(long value) {
    long rest = (value << 1) ^ (value >> 63);
    while ((rest & ~0x7FL) != 0) {
      u8((int) (rest & 0x7F) | 0x80);
      rest >>>= 7;
    }
    u8((int) rest);
  }

  /** Writes a length-prefixed byte array. */
  public void bytes(byte[] value) {
    number(value.length);
    bytes.writeBytes(value);
  }

  public void string(String value) {
    bytes(value.getBytes(UTF_8));
  }

  public void optional(Optional<String> value) {
    bool(value.isPresent());
    value.ifPresent(this::string);
  }

  public void uuid(Uuid value) {
    fixed(value.getMostSignificantBits(), Long.BYTES);
    fixed(value.getLeastSignificantBits(), Long.BYTES);
  }

  public void ints(Collection<Integer> values) {
    number(values.size());
    for (int value : values) {
      number(value);
    }
  }

  /** Writes the number of items, then calls {@code item} to write each. */
  public <T> void list(Collection<T> items, Consumer<T> item) {
    number(items.size());
    items.forEach(item);
  }

  /** Writes the low {@code width} bytes of a number, most significant first. */
  public void fixed(long value, int width) {
    for (int shift = 8 * (width - 1); shift >= 0; shift -= 8) {
      u8((int) (value >>> shift));
    }
  }

  /** Writes bytes without their length. */
  public void raw(byte[] value) {
    bytes.writeBytes(value);
  }
}

package io.milena.network;

import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/**
 * Reads a request and fails if it has too many fields. A field of one byte, such as an empty string
 * in a list, is decoded into objects of tens of bytes, so a request within {@code
 * socket.request.max.bytes} could otherwise exhaust the heap. The contents of strings and record
 * batches do not count.
 */
final class BoundedReader extends ByteBufferAccessor {

  /** The limit for one request: about two million fields with a heap of 512 MiB. */
  static final int FIELDS_MAX = Math.clamp(Runtime.getRuntime().maxMemory() / 256, 0, 1 << 24);

  private final int fieldsMax;
  private int fields;

  private BoundedReader(ByteBuffer frame, int fieldsMax) {
    super(frame);
    this.fieldsMax = fieldsMax;
  }

  /** Returns a reader for the frame. It does not count if the frame is too small to need it. */
  static ByteBufferAccessor of(ByteBuffer frame, int fieldsMax) {
    return frame.remaining() <= fieldsMax
        ? new ByteBufferAccessor(frame)
        : new BoundedReader(frame, fieldsMax);
  }

  /** Kafka's decoders compare the length of a list with this value before they allocate it. */
  @Override
  public int remaining() {
    return Math.min(super.remaining(), fieldsMax - fields);
  }

  @Override
  public byte readByte() {
    count();
    return super.readByte();
  }

  @Override
  public short readShort() {
    count();
    return super.readShort();
  }

  @Override
  public int readInt() {
    count();
    return super.readInt();
  }

  @Override
  public long readLong() {
    count();
    return super.readLong();
  }

  @Override
  public int readUnsignedVarint() {
    count();
    return super.readUnsignedVarint();
  }

  private void count() {
    if (++fields > fieldsMax) {
      throw new IllegalArgumentException(
          "it has more than %d fields, the limit for this node's heap: send smaller requests"
              .formatted(fieldsMax));
    }
  }
}

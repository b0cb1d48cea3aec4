package io.milena.network.transport;

import java.nio.ByteBuffer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Scratch buffers that the TLS connections of one thread share. They hold no data between calls.
 */
public final class TlsBuffers {
  /**
   * The plaintext size of one JDK record with TLS 1.3, which is slightly less than with TLS 1.2.
   * Any excess would need a separate record.
   */
  static final int RECORD_BYTES = 16 * 1024 - 17;

  /** An upper bound for the size of an encrypted record, including its overhead. */
  static final int PACKET_BYTES_MAX = 17 * 1024;

  /** The number of records that are encrypted for one write or read at once. */
  private static final int RECORDS = 8;

  /** The ciphertext buffers for both directions. */
  record Packets(ByteBuffer received, ByteBuffer toSend) {}

  private final IntFunction<ByteBuffer> allocator;
  private final int plainBytes;
  private final int packetsBytes;
  private @Nullable ByteBuffer plain;
  private @Nullable Packets onHeap;
  private @Nullable Packets direct;

  public TlsBuffers() {
    this(RECORDS, ByteBuffer::allocateDirect);
  }

  /**
   * Creates the buffers, which are allocated on first use.
   *
   * @param records the number of records that are encrypted for one write. A connection whose peer
   *     stops reading retains this much.
   * @param allocator returns a direct buffer with exactly the given capacity
   */
  public TlsBuffers(int records, IntFunction<ByteBuffer> allocator) {
    this.allocator = allocator;
    packetsBytes = records * PACKET_BYTES_MAX;
    plainBytes = records * RECORD_BYTES;
  }

  /** Returns the buffer for plaintext that is about to be encrypted. */
  ByteBuffer plain() {
    if (plain == null) {
      plain = allocator.apply(plainBytes);
    }
    return plain;
  }

  /**
   * Returns heap buffers for the JDK engine, whose AES implementation works on arrays and copies
   * other buffers in chunks.
   */
  Packets onHeap() {
    if (onHeap == null) {
      onHeap = new Packets(ByteBuffer.allocate(packetsBytes), ByteBuffer.allocate(packetsBytes));
    }
    return onHeap;
  }

  /** Returns direct buffers for BoringSSL, which cannot access the heap. */
  Packets direct() {
    if (direct == null) {
      direct = new Packets(allocator.apply(packetsBytes), allocator.apply(packetsBytes));
    }
    return direct;
  }
}

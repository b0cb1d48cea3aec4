package io.milena.wire.transport;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Memory that the encrypted connections of a thread share: nothing is left in it between two calls.
 */
public final class TlsBuffers {
  /**
   * What the JDK puts into a record with TLS 1.3, some bytes less than with 1.2: a few too many
   * would be a record of their own.
   */
  static final int RECORD_BYTES = 16 * 1024 - 17;

  /** Enough for a record with all that goes around it. */
  static final int PACKET_BYTES_MAX = 17 * 1024;

  /** Records that are encrypted for one write, or read at once. */
  private static final int RECORDS = 8;

  /** What is encrypted, in each direction. */
  record Packets(ByteBuffer received, ByteBuffer toSend) {}

  /** What is about to be encrypted. */
  final ByteBuffer plain;

  private final int packetsBytes;
  private @Nullable Packets onHeap;
  private @Nullable Packets direct;

  public TlsBuffers() {
    this(RECORDS);
  }

  /**
   * @param records that are encrypted for one write: so much a connection holds whose peer stops
   *     reading
   */
  public TlsBuffers(int records) {
    packetsBytes = records * PACKET_BYTES_MAX;
    plain = ByteBuffer.allocateDirect(records * RECORD_BYTES);
  }

  /** For the JDK, whose AES works on arrays and copies anything else piece by piece. */
  Packets onHeap() {
    if (onHeap == null) {
      onHeap = new Packets(ByteBuffer.allocate(packetsBytes), ByteBuffer.allocate(packetsBytes));
    }
    return onHeap;
  }

  /** For BoringSSL, which does not reach into the heap. */
  Packets direct() {
    if (direct == null) {
      direct =
          new Packets(
              ByteBuffer.allocateDirect(packetsBytes), ByteBuffer.allocateDirect(packetsBytes));
    }
    return direct;
  }
}

package io.milena.network.transport;

import java.nio.ByteBuffer;
import org.apache.kafka.common.record.internal.TransferableRecords;
import org.jspecify.annotations.Nullable;

/** A piece of a connection's pending output, which tracks how much of it remains to be written. */
public sealed interface OutputPart {

  /**
   * Bytes in memory.
   *
   * @param bytes the remaining bytes, from position to limit
   * @param owner the buffer to release once they are written, or null for bytes on the heap or in
   *     the event loop's buffer
   * @param ofLoop whether the bytes are in the event loop's write buffer, and must be copied if the
   *     socket does not accept them
   */
  record Bytes(ByteBuffer bytes, @Nullable PooledBuffer owner, boolean ofLoop)
      implements OutputPart {}

  /** A region of a file. */
  final class Region implements OutputPart {
    final TransferableRecords records;
    final int sizeBytes;
    int writtenBytes;

    public Region(TransferableRecords records) {
      this.records = records;
      this.sizeBytes = records.sizeInBytes();
    }
  }
}

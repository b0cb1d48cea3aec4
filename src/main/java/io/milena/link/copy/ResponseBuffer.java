package io.milena.link.copy;

import java.nio.ByteBuffer;
import org.apache.kafka.common.memory.MemoryPool;

/**
 * Reuses one direct buffer for large responses, so that records pass from the socket to the log
 * without a copy. Such a response is valid only until the next one arrives.
 */
final class ResponseBuffer implements MemoryPool {

  private static final int UNIT_BYTES = 256 * 1024;

  private ByteBuffer buffer = ByteBuffer.allocate(0);

  @Override
  public ByteBuffer tryAllocate(int sizeBytes) {
    if (sizeBytes < UNIT_BYTES) {
      return ByteBuffer.allocate(sizeBytes);
    }
    if (sizeBytes > buffer.capacity()) {
      buffer = ByteBuffer.allocateDirect(sizeBytes + UNIT_BYTES);
    }
    return buffer.slice(0, sizeBytes);
  }

  /** Gives up the current buffer, because an append may still be reading it. */
  void abandon() {
    buffer = ByteBuffer.allocate(0);
  }

  @Override
  public void release(ByteBuffer released) {}

  @Override
  public long size() {
    return Long.MAX_VALUE;
  }

  @Override
  public long availableMemory() {
    return Long.MAX_VALUE;
  }

  @Override
  public boolean isOutOfMemory() {
    return false;
  }
}

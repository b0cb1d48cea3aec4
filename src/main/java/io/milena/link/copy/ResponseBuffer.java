package io.milena.link.copy;

import io.milena.network.transport.BufferPool;
import io.milena.network.transport.PooledBuffer;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.memory.MemoryPool;
import org.jspecify.annotations.Nullable;

/**
 * Reuses one direct buffer for large responses, so that records pass from the socket to the log
 * without a copy. Such a response is valid only until the next one arrives.
 */
final class ResponseBuffer implements MemoryPool {

  private static final int UNIT_BYTES = 256 * 1024;

  /** It has no budget, because each fetcher holds one response of a limited size. */
  private static final BufferPool POOL = new BufferPool(Long.MAX_VALUE);

  private @Nullable PooledBuffer buffer;

  @Override
  public ByteBuffer tryAllocate(int sizeBytes) {
    if (sizeBytes < UNIT_BYTES) {
      return ByteBuffer.allocate(sizeBytes);
    }
    if (buffer == null || sizeBytes > buffer.bytes.capacity()) {
      free();
      buffer = POOL.acquire(sizeBytes + UNIT_BYTES);
    }
    return buffer.bytes.slice(0, sizeBytes);
  }

  /** Gives up the current buffer, and frees it when the appends that may read it have ended. */
  void freeAfter(CompletableFuture<?> appends) {
    PooledBuffer held = buffer;
    buffer = null;
    if (held != null) {
      var _ = appends.whenComplete((_, _) -> held.release());
    }
  }

  /** Frees the current buffer, which no append may be reading. */
  void free() {
    freeAfter(CompletableFuture.allOf());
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

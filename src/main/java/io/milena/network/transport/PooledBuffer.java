package io.milena.network.transport;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A reference-counted off-heap buffer that returns to its pool on the last release. It starts with
 * one reference. {@link #retain} and {@link #release} are thread-safe, but the bytes may be
 * accessed only on the network thread.
 */
public final class PooledBuffer implements ReceivedBytes {

  /** Has no remaining bytes after the last release, because the memory then has another owner. */
  public final ByteBuffer bytes;

  final NativeMemory.Block block;

  /** Whether it counts against the pool's budget. */
  boolean isCharged;

  /**
   * The tenant whose requests it holds, or null. It must not change while the buffer is charged.
   */
  public @Nullable String tenant;

  private final BufferPool pool;
  private final AtomicInteger holders = new AtomicInteger(1);

  PooledBuffer(BufferPool pool, NativeMemory.Block block) {
    this.pool = pool;
    this.block = block;
    this.bytes = block.view();
  }

  @Override
  public PooledBuffer retain() {
    if (holders.getAndUpdate(count -> count > 0 ? count + 1 : count) <= 0) {
      throw new IllegalStateException("Cannot retain a buffer that has already been released");
    }
    return this;
  }

  @Override
  public void release() {
    int left = holders.decrementAndGet();
    if (left == 0) {
      bytes.limit(0);
      pool.recycle(this);
    } else if (left < 0) {
      throw new IllegalStateException("Released more often than retained");
    }
  }

  public boolean isShared() {
    return holders.get() > 1;
  }
}

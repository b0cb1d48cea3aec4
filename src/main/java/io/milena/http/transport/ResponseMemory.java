package io.milena.http.transport;

import io.milena.common.RecordLimits;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One holder's share of the memory for records on their way to HTTP clients. All holders of this
 * process together may have a sixth of the heap. This class is thread-safe.
 *
 * <p>The size of a record's text is known only afterwards, so a reader checks {@link #hasRoomFor}
 * before each record, and then adds what it has produced.
 */
public final class ResponseMemory {

  private static final long BYTES_MAX = RecordLimits.HEAP_BYTES / 6;
  private static final long SMALL_BYTES = 256 * 1024;
  private static final AtomicLong USED = new AtomicLong();

  private long bytes;

  /**
   * Returns whether a reader may continue with data of this size. Large data may use only half of
   * the memory, so that the clients that do not read it cannot stop all others.
   */
  public static boolean hasRoomFor(long sizeBytes) {
    return USED.get() < (sizeBytes > SMALL_BYTES ? BYTES_MAX / 2 : BYTES_MAX);
  }

  /** Increases this share. */
  public synchronized void add(long more) {
    resize(bytes + more);
  }

  /** Sets the size of this share, which must end at 0. */
  public synchronized void resize(long sizeBytes) {
    if (sizeBytes != bytes) {
      USED.addAndGet(sizeBytes - bytes);
      bytes = sizeBytes;
    }
  }
}

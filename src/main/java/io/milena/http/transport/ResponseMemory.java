package io.milena.http.transport;

import io.milena.common.RecordLimits;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One holder's share of the memory for records on their way to HTTP clients. This class is
 * thread-safe.
 *
 * <p>The size of a record's text is known only afterwards, so a reader checks {@link
 * #hasCapacityFor} before each record, and then adds what it has produced.
 */
public final class ResponseMemory {

  /** The memory that a kind of holder shares in this process: an eighth of the heap for each. */
  public enum Budget {
    /** Takes, searches, replies and the polls of REST consumers. */
    REQUESTS,
    /** Streams, whose clients often stop reading for a long time. */
    STREAMS;

    @SuppressWarnings("ImmutableEnumChecker") // The heap belongs to the whole process.
    private final AtomicLong used = new AtomicLong();

    /** Returns whether a new holder would have no room for large data. */
    public boolean isShort() {
      return used.get() >= BYTES_MAX / 2;
    }
  }

  private static final long BYTES_MAX = RecordLimits.HEAP_BYTES / 8;
  private static final long SMALL_BYTES = 256 * 1024;

  private final Budget budget;
  private long bytes;

  public ResponseMemory(Budget budget) {
    this.budget = budget;
  }

  /**
   * Returns whether this holder may continue with data of this size. Large data may use only half
   * of the budget, so that the clients that do not read it cannot stop all others. The holder's own
   * share does not count, because no retry would free it, so the holder must limit that share.
   */
  public synchronized boolean hasCapacityFor(long sizeBytes) {
    return budget.used.get() - bytes < (sizeBytes > SMALL_BYTES ? BYTES_MAX / 2 : BYTES_MAX);
  }

  /** Increases this share. */
  public synchronized void add(long more) {
    resize(bytes + more);
  }

  /** Sets the size of this share, which must end at 0. */
  public synchronized void resize(long sizeBytes) {
    if (sizeBytes != bytes) {
      budget.used.addAndGet(sizeBytes - bytes);
      bytes = sizeBytes;
    }
  }
}

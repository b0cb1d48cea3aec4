package io.milena.sql.flink;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The rows that a job has produced and its client has not taken yet. The job is backpressured when
 * their estimated size reaches a limit. This class is thread-safe.
 */
public final class ResultBuffer {

  /** A row that is larger than this is buffered alone. */
  private static final int BYTES_MAX = 1 << 20;

  private static final int VALUE_OVERHEAD_BYTES = 32;

  /** A row of a query's result, or the deletion of the row with its key. */
  public record Change(List<@Nullable Object> row, boolean isDeletion) {}

  private record Entry(@Nullable Change change, int bytes) {}

  private final BlockingQueue<Entry> entries = new LinkedBlockingQueue<>();
  private final Semaphore capacity = new Semaphore(BYTES_MAX);

  void put(Change change) throws InterruptedException {
    int bytes = (int) Math.min(BYTES_MAX, size(change.row()));
    capacity.acquire(bytes);
    entries.add(new Entry(change, bytes));
  }

  private static long size(@Nullable Object value) {
    long bytes = VALUE_OVERHEAD_BYTES;
    switch (value) {
      case String text -> bytes += text.length();
      case ByteBuffer buffer -> bytes += buffer.capacity();
      case Map<?, ?> map -> bytes += size(map.keySet()) + size(map.values());
      case Collection<?> elements -> {
        for (Object element : elements) {
          bytes += size(element);
        }
      }
      case null, default -> {}
    }
    return bytes;
  }

  /** Returns the next row, or null after the timeout or after {@link #wakeUp}. */
  public @Nullable Change poll(Duration timeout) throws InterruptedException {
    Entry entry = entries.poll(timeout.toNanos(), TimeUnit.NANOSECONDS);
    if (entry == null) {
      return null;
    }
    capacity.release(entry.bytes());
    return entry.change();
  }

  /** Makes {@link #poll} return null once, after the rows so far. */
  public void wakeUp() {
    entries.add(new Entry(null, 0));
  }

  public boolean isEmpty() {
    return entries.isEmpty();
  }
}

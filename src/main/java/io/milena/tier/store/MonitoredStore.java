package io.milena.tier.store;

import io.milena.common.Clock;
import io.milena.storage.compaction.ByteRateCompactionThrottle;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Counts and throttles the requests to a store. After several failures in a row, it lets only one
 * request through at a time and fails the others at once, so that a store that hangs does not
 * occupy every thread.
 */
public final class MonitoredStore implements ObjectStore {
  private static final int FAILURES_TOLERATED = 3;

  /** The totals of one kind of request since the node started. */
  public record Counters(LongAdder requests, LongAdder errors, LongAdder bytes) {
    Counters() {
      this(new LongAdder(), new LongAdder(), new LongAdder());
    }
  }

  /** The counters that all stores of a node share. */
  public record Totals(Counters puts, Counters gets, Counters lists, Counters deletes) {
    public Totals() {
      this(new Counters(), new Counters(), new Counters(), new Counters());
    }
  }

  private interface Call {
    void run() throws IOException;
  }

  private final ObjectStore store;
  private final ByteRateCompactionThrottle throttle;
  private final Totals totals;
  private final Counters throttled;
  private final AtomicInteger failures = new AtomicInteger();
  private final Semaphore probe = new Semaphore(1);
  private volatile String lastFailure = "";
  private volatile boolean isClosed;

  /** Creates a store whose {@link #limit} applies to the {@code throttled} part of the totals. */
  public MonitoredStore(ObjectStore store, Totals totals, Counters throttled, Clock clock) {
    this.totals = totals;
    this.throttled = throttled;
    this.store = store;
    this.throttle = new ByteRateCompactionThrottle(clock, Double.MAX_VALUE);
  }

  /** Limits the average rate of the transfers. */
  public void limit(long bytesPerSecond) {
    throttle.bytesPerSecond((double) bytesPerSecond);
  }

  @Override
  public void put(String key, Content content) throws IOException {
    call(totals.puts(), content.sizeBytes(), () -> store.put(key, content));
  }

  @Override
  public void get(String key, long position, long length, OutputStream target) throws IOException {
    call(totals.gets(), Math.max(0, length), () -> store.get(key, position, length, target));
  }

  @Override
  public long storedMs(String key) throws IOException {
    List<Long> response = new ArrayList<>();
    call(totals.gets(), 0, () -> response.add(store.storedMs(key)));
    return response.getFirst();
  }

  @Override
  public Page list(String directory, boolean isRecursive, @Nullable String token)
      throws IOException {
    List<Page> response = new ArrayList<>();
    call(totals.lists(), 0, () -> response.add(store.list(directory, isRecursive, token)));
    return response.getFirst();
  }

  @Override
  public boolean isMounted(String directory) {
    return store.isMounted(directory);
  }

  @Override
  public void deleteAll(List<String> keys) throws IOException {
    call(totals.deletes(), 0, () -> store.deleteAll(keys));
  }

  @Override
  public void delete(String key) throws IOException {
    call(totals.deletes(), 0, () -> store.delete(key));
  }

  private void call(Counters counters, long bytes, Call call) throws IOException {
    boolean isProbe = failures.get() >= FAILURES_TOLERATED;
    if (isClosed || (isProbe && !probe.tryAcquire())) {
      throw new StoreUnavailableException(isClosed ? "the node is stopping" : lastFailure, null);
    }
    counters.requests().increment();
    try {
      call.run();
      failures.set(0);
    } catch (IOException failure) {
      // The store works in these cases. The audits report such objects.
      if (!(failure instanceof NoSuchFileException
          || failure instanceof EOFException
          || failure instanceof ArchivedObjectException)) {
        counters.errors().increment();
        lastFailure = StoreFailures.describe(failure);
        failures.incrementAndGet();
      }
      throw failure;
    } finally {
      if (isProbe) {
        probe.release();
      }
    }
    counters.bytes().add(bytes);
    if (bytes > 0 && counters.equals(throttled)) {
      synchronized (throttle) {
        var _ = throttle.proceed(bytes);
      }
    }
  }

  /** Fails all further requests. The underlying store stays open. */
  @Override
  public void close() {
    isClosed = true;
    throttle.stop();
  }
}

package io.milena.tier.store;

import io.milena.common.Clock;
import io.milena.storage.compaction.ByteRateCompactionThrottle;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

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

  private interface Call {
    void run() throws IOException;
  }

  private final ObjectStore store;
  private final ByteRateCompactionThrottle throttle;
  private final Counters puts = new Counters();
  private final Counters gets = new Counters();
  private final Counters deletes = new Counters();
  private final AtomicInteger failures = new AtomicInteger();
  private final Semaphore probe = new Semaphore(1);
  private volatile String lastFailure = "";
  private volatile boolean isClosed;

  public MonitoredStore(ObjectStore store, Clock clock) {
    this.store = store;
    this.throttle = new ByteRateCompactionThrottle(clock, Double.MAX_VALUE);
  }

  /** Limits the average rate of the transfers. */
  public void limit(long bytesPerSecond) {
    throttle.bytesPerSecond((double) bytesPerSecond);
  }

  public Counters puts() {
    return puts;
  }

  public Counters gets() {
    return gets;
  }

  public Counters deletes() {
    return deletes;
  }

  @Override
  public void put(String key, Content content) throws IOException {
    call(puts, content.sizeBytes(), () -> store.put(key, content));
  }

  @Override
  public void get(String key, long position, long length, OutputStream target) throws IOException {
    call(gets, Math.max(0, length), () -> store.get(key, position, length, target));
  }

  @Override
  public List<String> list(String directory) throws IOException {
    List<String> names = new ArrayList<>();
    call(gets, 0, () -> names.addAll(store.list(directory)));
    return names;
  }

  @Override
  public void delete(String key) throws IOException {
    call(deletes, 0, () -> store.delete(key));
  }

  private void call(Counters counters, long bytes, Call call) throws IOException {
    boolean isProbe = failures.get() >= FAILURES_TOLERATED;
    if (isClosed || (isProbe && !probe.tryAcquire())) {
      throw new IOException(isClosed ? "the node is stopping" : lastFailure);
    }
    counters.requests().increment();
    try {
      call.run();
      failures.set(0);
    } catch (IOException failure) {
      counters.errors().increment();
      if (!(failure instanceof NoSuchFileException)) {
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
    if (bytes > 0) {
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

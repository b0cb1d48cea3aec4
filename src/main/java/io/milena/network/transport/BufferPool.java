package io.milena.network.transport;

import io.milena.common.budget.SharedBudget;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * A pool of off-heap buffers with one budget for the node. The buffers hold request bytes that
 * outlive a read, and response bytes that a socket did not accept immediately. This class is
 * thread-safe, and takes its lock only while the budget is used up.
 *
 * <p>Sizes up to {@link #POOLED_BYTES_MAX} are rounded up to a power of two, starting at 1 KiB. The
 * common path does not use the pool, but the buffers that each event loop owns. As in Kafka, the
 * budget is a threshold: a buffer of any size is granted while usage is below the budget, so that
 * even the largest frame can eventually be read. Above it, a tenant still gets buffers for requests
 * up to its fair share, so that another tenant's incomplete frames cannot stop it.
 */
public final class BufferPool {

  /** The size of the largest pooled buffer. Larger buffers are rare, and are freed on release. */
  public static final int POOLED_BYTES_MAX = 2 * 1024 * 1024;

  private final NativeMemory memory;
  private final long budgetBytes;

  /** The charged buffers that have a tenant. */
  private final SharedBudget requestBytes;

  private final AtomicLong usedBytes = new AtomicLong();
  private final LongAdder outstanding = new LongAdder();

  /** Guarded by this pool. */
  private final Map<String, Waiters> waiters = new LinkedHashMap<>();

  private volatile boolean mayHaveWaiters;

  /** The tasks of one tenant that wait for memory. */
  private static final class Waiters {
    final List<Runnable> tasks = new ArrayList<>();
    int smallestBytes = Integer.MAX_VALUE;
  }

  public BufferPool(long budgetBytes) {
    this(budgetBytes, NativeMemory.OF_PROCESS);
  }

  BufferPool(long budgetBytes, NativeMemory memory) {
    this.memory = memory;
    this.requestBytes = new SharedBudget(budgetBytes, "bytes for requests in memory");
    this.budgetBytes = budgetBytes;
  }

  /** Returns whether the budget is used up, in which case requests that need memory must wait. */
  public boolean isExhausted() {
    return usedBytes() >= budgetBytes;
  }

  public long usedBytes() {
    return usedBytes.get();
  }

  /** Returns the number of unreleased buffers, whether or not they count against the budget. */
  public int outstanding() {
    return outstanding.intValue();
  }

  /** Returns whether a tenant may have a further buffer for requests. */
  public boolean admits(String tenant, int sizeBytes) {
    return !isExhausted() || requestBytes.isWithinShare(tenant, sizeBytes, 100);
  }

  /** Acquires a buffer for a tenant's requests, or returns null if the tenant must wait. */
  public @Nullable PooledBuffer tryAcquire(int sizeBytes, String tenant) {
    int capacity = NativeMemory.capacityFor(sizeBytes);
    if (!tryReserve(sizeBytes, capacity, tenant)) {
      return null;
    }
    PooledBuffer buffer;
    try {
      buffer = acquireUncharged(sizeBytes);
    } catch (OutOfMemoryError failure) {
      refund(tenant, capacity);
      throw failure;
    }
    buffer.tenant = tenant;
    buffer.isCharged = true;
    return buffer;
  }

  /** Checks and charges in one step, or every event loop could overdraw the budget by a frame. */
  private boolean tryReserve(int sizeBytes, int capacity, String tenant) {
    for (long used = usedBytes(); used < budgetBytes; used = usedBytes()) {
      if (usedBytes.compareAndSet(used, used + capacity)) {
        requestBytes.add(tenant, capacity);
        return true;
      }
    }
    synchronized (this) {
      boolean isAdmitted = admits(tenant, sizeBytes);
      if (isAdmitted) {
        account(tenant, capacity);
      }
      return isAdmitted;
    }
  }

  /**
   * Acquires a buffer even if the budget is used up, for bytes that were already read or must be
   * sent.
   */
  public PooledBuffer acquire(int sizeBytes) {
    return acquire(sizeBytes, null);
  }

  /** Like {@link #acquire(int)}, and counts the buffer for a tenant unless that is null. */
  public PooledBuffer acquire(int sizeBytes, @Nullable String tenant) {
    PooledBuffer buffer = acquireUncharged(sizeBytes);
    buffer.tenant = tenant;
    charge(buffer);
    return buffer;
  }

  /**
   * Acquires a buffer that does not count against the budget. This is for an event loop's own
   * buffers, and for one read's worth of bytes on a connection that is waiting for memory.
   */
  public PooledBuffer acquireUncharged(int sizeBytes) {
    PooledBuffer buffer = new PooledBuffer(this, memory.take(sizeBytes));
    outstanding.increment();
    return buffer;
  }

  /**
   * Starts counting an uncharged buffer against the budget, when its event loop hands it over to
   * requests that still need it. Only that loop may call this, before it releases the buffer.
   */
  public void charge(PooledBuffer buffer) {
    if (!buffer.isCharged) {
      buffer.isCharged = true;
      account(buffer.tenant, buffer.bytes.capacity());
    }
  }

  /**
   * Runs a task once when a tenant may get a buffer of this size, or immediately if it may now.
   * Each connection has at most one waiting task.
   */
  public void awaitSpace(String tenant, int sizeBytes, Runnable task) {
    synchronized (this) {
      // Set before the check, so that a concurrent release is either seen here or sees the flag.
      mayHaveWaiters = true;
      if (!admits(tenant, sizeBytes)) {
        Waiters ofTenant = waiters.computeIfAbsent(tenant, _ -> new Waiters());
        ofTenant.tasks.add(task);
        ofTenant.smallestBytes = Math.min(ofTenant.smallestBytes, sizeBytes);
        requestBytes.reportFull();
        return;
      }
    }
    task.run();
  }

  void recycle(PooledBuffer buffer) {
    outstanding.decrement();
    try {
      // The memory returns first, so that the request that gets its budget can reuse it.
      memory.release(buffer.block);
    } finally {
      if (buffer.isCharged) {
        refund(buffer.tenant, buffer.bytes.capacity());
      }
    }
  }

  private void refund(@Nullable String tenant, int bytes) {
    account(tenant, -bytes);
    if (mayHaveWaiters) {
      removeAdmittedWaiters().forEach(Runnable::run);
    }
  }

  private synchronized List<Runnable> removeAdmittedWaiters() {
    List<Runnable> ready = new ArrayList<>();
    for (var each = waiters.entrySet().iterator(); each.hasNext(); ) {
      Map.Entry<String, Waiters> entry = each.next();
      if (admits(entry.getKey(), entry.getValue().smallestBytes)) {
        ready.addAll(entry.getValue().tasks);
        each.remove();
      }
    }
    mayHaveWaiters = !waiters.isEmpty();
    return ready;
  }

  private void account(@Nullable String tenant, long bytes) {
    usedBytes.addAndGet(bytes);
    if (tenant != null) {
      requestBytes.add(tenant, bytes);
    }
  }
}

package io.milena.common.budget;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;

/**
 * Limits the memory that concurrent computations of one kind use together. A thread waits until its
 * estimate fits, and an estimate above the capacity runs alone. A thread that has a reservation
 * must not wait for a client or make a second one from the same instance. This class is
 * thread-safe.
 */
public final class WorkingMemory {

  /** Smaller estimates are not counted, because the number of threads limits their total. */
  private static final int UNIT_BYTES = 128 * 1024;

  /** Memory that is in use until it is closed, which must happen exactly once. */
  public interface Reservation extends AutoCloseable {
    /** A reservation of nothing. */
    Reservation NONE = () -> {};

    @Override
    void close();
  }

  private static final Map<HeapPart, WorkingMemory> OF_PROCESS = new ConcurrentHashMap<>();

  private final int capacity;
  private final Semaphore free;

  /**
   * Returns the memory of a fixed part of the heap. It belongs to the process, because the codecs
   * that use it also run without a node.
   */
  public static WorkingMemory of(HeapPart part) {
    return OF_PROCESS.computeIfAbsent(
        part, _ -> new WorkingMemory(MemoryPlan.ofProcess().guaranteedBytes(part)));
  }

  private WorkingMemory(long capacityBytes) {
    capacity = Math.clamp(capacityBytes / UNIT_BYTES, 1, Integer.MAX_VALUE);
    free = new Semaphore(capacity, true);
  }

  /** Waits until an estimated number of bytes is free, and reserves it. */
  public Reservation reserve(long bytes) {
    if (bytes <= UNIT_BYTES) {
      return Reservation.NONE;
    }
    int units = (int) Math.min(capacity, Math.ceilDiv(bytes, UNIT_BYTES));
    free.acquireUninterruptibly(units);
    return () -> free.release(units);
  }
}

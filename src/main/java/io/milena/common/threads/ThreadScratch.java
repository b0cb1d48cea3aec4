package io.milena.common.threads;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives each thread its own scratch memory, and passes it on to a new thread after its owner has
 * ended. With a {@link ThreadLocal} alone, a pool that grows and shrinks would leave direct buffers
 * to the garbage collector, which may not run for days. The memory is therefore bounded by the
 * number of threads that were alive at the same time. This class is thread-safe.
 *
 * @param <T> the type of the memory, which must hold nothing of value between its uses
 */
public final class ThreadScratch<T> implements Supplier<T> {

  private final Supplier<T> factory;
  private final Map<Thread, T> byOwner = new HashMap<>();

  @SuppressWarnings("ThreadLocalUsage") // Instances are held in static fields.
  private final ThreadLocal<T> own = ThreadLocal.withInitial(this::claim);

  public ThreadScratch(Supplier<T> factory) {
    this.factory = factory;
  }

  /** Returns the memory of the calling thread, which no other thread may use. */
  @Override
  public T get() {
    return own.get();
  }

  private T claim() {
    T abandoned = takeAbandoned();
    T scratch = abandoned != null ? abandoned : factory.get();
    synchronized (this) {
      byOwner.put(Thread.currentThread(), scratch);
    }
    return scratch;
  }

  private synchronized @Nullable T takeAbandoned() {
    for (Thread owner : byOwner.keySet()) {
      if (!owner.isAlive()) {
        return byOwner.remove(owner);
      }
    }
    return null;
  }
}

package io.milena.tier.read;

import io.milena.common.Clock;
import io.milena.replication.Replica;
import io.milena.storage.segment.RemoteReadException;
import io.milena.tier.store.StoreFailures;
import java.io.IOException;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A bounded cache whose lookups never wait. A miss reserves space, starts a download and throws a
 * {@link RemoteReadException}. The download continues whether or not its reader is still waiting.
 * This class is thread-safe.
 *
 * @param <K> identifies an immutable value
 */
final class DownloadCache<K, V> {
  private static final Logger LOG = LoggerFactory.getLogger(DownloadCache.class);

  /**
   * How long a failure is remembered, so that readers do not overload a store that has problems.
   */
  private static final long FAILURE_MS = 1_000;

  /** The pause after which a read that found no space is repeated. */
  private static final long FULL_MS = 100;

  private static final int READ_AHEAD_MAX = 8;

  /** The eviction rules of the values. */
  interface Eviction<V> {
    /**
     * Returns how long a value is kept after its last use. Without this, many readers would evict
     * each other's downloads before using them.
     */
    long protectedMs(V value);

    /** Returns the weight of a value, for which a weight was reserved before its download. */
    default long weight(V value, long reserved) {
      return reserved;
    }

    /** Releases an evicted value. It may block. */
    default void release(V value) throws IOException {}
  }

  /** The readers that wait for one event. */
  private record Waiters(CompletableFuture<Void> retry, Set<Replica> replicas) {
    Waiters() {
      this(new CompletableFuture<>(), new LinkedHashSet<>());
    }

    RemoteReadException add(Replica replica, String message, boolean isPending) {
      replicas.add(replica);
      return new RemoteReadException(message, isPending, retry);
    }

    void wake() {
      retry.complete(null);
      replicas.forEach(Replica::wakeReaders);
    }
  }

  private final class Slot {
    long weight;
    Waiters waiters = new Waiters();
    @Nullable V value;
    @Nullable String failure;
    long usedNanos;
    int readAhead;
    boolean wasAwaited;

    Slot(long weight) {
      this.weight = weight;
    }
  }

  private final long capacity;
  private final Eviction<V> eviction;
  private final Executor executor;
  private final Clock clock;
  private final Consumer<String> onFailure;

  // Guarded by this. The least recently used slot is first.
  private final Map<K, Slot> slots = new LinkedHashMap<>(16, 0.75f, true);
  private long used;
  private @Nullable Waiters awaitingSpace;

  DownloadCache(
      long capacity,
      Eviction<V> eviction,
      Executor executor,
      Clock clock,
      Consumer<String> onFailure) {
    this.capacity = capacity;
    this.eviction = eviction;
    this.executor = executor;
    this.clock = clock;
    this.onFailure = onFailure;
  }

  /** Returns a value, or else has the replica wake its readers when they should try again. */
  synchronized V get(K key, long weight, StoreFailures.Blocking<V> download, Replica replica)
      throws RemoteReadException {
    Slot slot = slotOf(key, weight, download, capacity);
    if (slot == null) {
      throw later(replica, "the cache of tiered storage is full");
    }
    if (slot.value == null) {
      slot.wasAwaited = true;
      throw slot.waiters.add(
          replica,
          Objects.requireNonNullElse(slot.failure, "the records are being downloaded"),
          slot.failure == null);
    }
    slot.usedNanos = clock.monotonicNanos();
    return slot.value;
  }

  /**
   * Starts a download if that leaves a quarter of the cache to the readers that are waiting.
   *
   * @param readAhead the {@link #readAhead} of the value that the reader is using
   */
  synchronized void prefetch(
      K key, long weight, StoreFailures.Blocking<V> download, int readAhead) {
    Slot slot = slotOf(key, weight, download, capacity - capacity / 4);
    if (slot != null) {
      slot.readAhead = Math.max(slot.readAhead, readAhead);
    }
  }

  /**
   * Returns how many values to prefetch after this one. The number starts at 1, and doubles
   * whenever the reader has had to wait, so that slow readers cause no burst of downloads.
   */
  synchronized int readAhead(K key) {
    Slot slot = slots.get(key);
    return slot == null
        ? 1
        : Math.clamp(slot.wasAwaited ? 2L * slot.readAhead : slot.readAhead, 1, READ_AHEAD_MAX);
  }

  /** Returns an exception that makes a reader try again shortly. */
  synchronized RemoteReadException later(Replica replica, String reason) {
    if (awaitingSpace == null) {
      Waiters waiters = new Waiters();
      awaitingSpace = waiters;
      clock
          .delayed(FULL_MS, Runnable::run)
          .execute(() -> {
            synchronized (this) {
              awaitingSpace = null;
            }
            waiters.wake();
          });
    }
    return awaitingSpace.add(replica, reason, true);
  }

  private @Nullable Slot slotOf(
      K key, long weight, StoreFailures.Blocking<V> download, long limit) {
    Slot present = slots.get(key);
    if (present != null) {
      return present;
    }
    evictUntil(limit - weight);
    if (used > 0 && used + weight > limit) {
      return null;
    }
    Slot slot = new Slot(weight);
    slots.put(key, slot);
    used += weight;
    executor.execute(() -> load(key, slot, download));
    return slot;
  }

  private void load(K key, Slot slot, StoreFailures.Blocking<V> download) {
    try {
      complete(slot, download.run(), null).wake();
    } catch (IOException | RuntimeException failure) {
      String reason = StoreFailures.describe(failure);
      onFailure.accept(reason);
      complete(slot, null, reason).wake();
      clock.delayed(FAILURE_MS, Runnable::run).execute(() -> remove(key, slot).wake());
    }
  }

  private synchronized Waiters complete(Slot slot, @Nullable V value, @Nullable String failure) {
    Waiters waiting = slot.waiters;
    slot.waiters = new Waiters();
    slot.value = value;
    if (value != null) {
      long reserved = slot.weight;
      slot.weight = eviction.weight(value, reserved);
      used += slot.weight - reserved;
    }
    slot.failure = failure;
    slot.usedNanos = clock.monotonicNanos();
    return waiting;
  }

  private synchronized Waiters remove(K key, Slot slot) {
    if (slots.remove(key, slot)) {
      release(slot);
    }
    return slot.waiters;
  }

  /** Returns the keys of the values and of the downloads in progress. */
  synchronized List<K> keys() {
    return List.copyOf(slots.keySet());
  }

  /** Returns a value, or null without starting a download. */
  synchronized @Nullable V getIfPresent(K key) {
    Slot slot = slots.get(key);
    return slot == null ? null : slot.value;
  }

  /** Removes a value that has turned out to be unusable. */
  synchronized void invalidate(K key, V value) {
    Slot slot = slots.get(key);
    if (slot != null && value.equals(slot.value)) {
      var _ = remove(key, slot);
    }
  }

  /** Evicts the values that have not been used for some time. */
  synchronized void evictIdle(long idleMs) {
    evictWhile(() -> true, _ -> idleMs);
  }

  private void evictUntil(long limit) {
    evictWhile(() -> used > limit, eviction::protectedMs);
  }

  private void evictWhile(BooleanSupplier isNeeded, ToLongFunction<V> protectedMs) {
    long nowNanos = clock.monotonicNanos();
    for (Iterator<Slot> each = slots.values().iterator();
        each.hasNext() && isNeeded.getAsBoolean(); ) {
      Slot slot = each.next();
      if (slot.value != null
          && TimeUnit.NANOSECONDS.toMillis(nowNanos - slot.usedNanos)
              >= protectedMs.applyAsLong(slot.value)) {
        each.remove();
        release(slot);
      }
    }
  }

  private void release(Slot slot) {
    used -= slot.weight;
    V value = slot.value;
    if (value != null) {
      executor.execute(() -> {
        try {
          eviction.release(value);
        } catch (IOException failure) {
          LOG.warn("Cannot delete a cached download: {}", failure.toString());
        }
      });
    }
  }

  /** Returns the total weight of the values and of the downloads in progress. */
  synchronized long used() {
    return used;
  }
}

package io.milena.broker.records;

import io.milena.common.Clock;
import io.milena.common.budget.SharedBudget;
import java.util.Iterator;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The node's cache of incremental fetch sessions, which is limited in sessions and in the bytes of
 * their partitions. If the cache is full, a session that has been idle for two minutes is evicted.
 * If there is none, a client whose tenant has its fair share falls back to full fetch requests, as
 * KIP-227 specifies.
 */
public final class FetchSessions {

  /** Kafka's {@code max.incremental.fetch.session.cache.slots}. */
  public static final int DEFAULT_SLOTS = 1_000;

  /** Kafka's {@code min.incremental.fetch.session.eviction.ms}. */
  private static final long EVICTION_NANOS = TimeUnit.MINUTES.toNanos(2);

  private final SharedBudget slots;
  private final SharedBudget bytes;
  private final int capacity;

  private final Clock clock;
  private final RandomGenerator random;

  /** Modified under the lock of this object, which most Fetch requests do not need. */
  private final Map<Integer, FetchSession> sessions = new ConcurrentHashMap<>();

  private long evictions;

  /**
   * Creates an empty cache.
   *
   * @param bytes the heap for the partitions of the sessions
   */
  public FetchSessions(int slots, SharedBudget bytes, Clock clock, RandomGenerator random) {
    this.slots = new SharedBudget(slots, "incremental fetch sessions");
    this.bytes = bytes;
    this.capacity = slots;
    this.clock = clock;
    this.random = random;
  }

  /** Creates a session with these partitions, or returns null if the tenant holds too much. */
  synchronized @Nullable FetchSession create(
      String tenant,
      boolean usesTopicIds,
      SequencedMap<FetchPartitionState.Key, FetchPartitionState> partitions) {
    evictIdleWhile(() -> sessions.size() >= capacity);
    if (!slots.tryAcquire(tenant, 1)) {
      return null;
    }
    int id;
    do {
      id = random.nextInt(1, Integer.MAX_VALUE);
    } while (sessions.containsKey(id));
    FetchSession session =
        new FetchSession(id, tenant, usesTopicIds, partitions, clock.monotonicNanos());
    sessions.put(id, session);
    return resize(session, session.measureBytes()) ? session : null;
  }

  /**
   * Charges the tenant for a session's new size, or removes the session if it holds too much.
   *
   * @return whether the session is still in the cache
   */
  synchronized boolean resize(FetchSession session, long sizeBytes) {
    long growth = sizeBytes - session.chargedBytes;
    evictIdleWhile(() -> growth > 0 && bytes.total() + growth > bytes.capacity());
    if (!session.equals(sessions.get(session.id))) {
      return false;
    }
    if (!bytes.tryAcquire(session.tenant, growth)) {
      remove(session.id);
      return false;
    }
    session.chargedBytes = sizeBytes;
    return true;
  }

  private void evictIdleWhile(BooleanSupplier isFull) {
    long now = clock.monotonicNanos();
    Iterator<FetchSession> each = sessions.values().iterator();
    while (isFull.getAsBoolean() && each.hasNext()) {
      FetchSession session = each.next();
      if (now - session.lastUsedNanos > EVICTION_NANOS) {
        each.remove();
        release(session);
        evictions++;
      }
    }
  }

  private void release(FetchSession session) {
    session.watch.close();
    slots.release(session.tenant, 1);
    bytes.release(session.tenant, session.chargedBytes);
  }

  /** Returns the session with this ID, or null. */
  @Nullable FetchSession find(int id) {
    FetchSession session = sessions.get(id);
    if (session != null) {
      session.lastUsedNanos = clock.monotonicNanos();
    }
    return session;
  }

  /** Removes a session if it exists. */
  synchronized void remove(int id) {
    FetchSession session = sessions.remove(id);
    if (session != null) {
      release(session);
    }
  }

  /** Returns the number of sessions that were evicted to make space for new ones. */
  public synchronized long evictions() {
    return evictions;
  }

  /** Returns the number of sessions. */
  public int size() {
    return sessions.size();
  }
}

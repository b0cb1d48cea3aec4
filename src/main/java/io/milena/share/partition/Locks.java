package io.milena.share.partition;

import io.milena.broker.coordinator.Moment;
import io.milena.share.LockOwner;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** The locks of a share-partition, in the order of their deadlines. */
final class Locks {

  private final RecordTable table;
  private final TreeSet<Lock> byDeadline = new TreeSet<>();
  private long nextId;

  Locks(RecordTable table) {
    this.table = table;
  }

  /** Returns a lock without records. It is tracked once it has one. */
  Lock create(LockOwner owner, long acquiredAtMs, Moment now, int durationMs) {
    return new Lock(nextId++, owner, acquiredAtMs, now.monotonicMs() + durationMs);
  }

  void lock(int index, Lock lock) {
    if (lock.held++ == 0) {
      byDeadline.add(lock);
    }
    lock.offsets.add(table.offset(index));
    table.setLock(index, lock);
    table.setState(index, RecordState.LOCKED);
  }

  /** Takes a record out of its lock, and returns that lock. The caller sets the record's state. */
  Lock unlock(int index) {
    Lock lock = Objects.requireNonNull(table.lock(index));
    table.setLock(index, null);
    if (--lock.held == 0) {
      byDeadline.remove(lock);
    }
    return lock;
  }

  boolean isHeldBy(String ownerId, long offset) {
    int index = table.indexOf(offset);
    Lock lock = index < 0 ? null : table.lock(index);
    return lock != null && lock.owner.id().equals(ownerId);
  }

  /** Passes the index of each record that is still under a lock to an action. */
  void forEachRecord(Lock lock, IntConsumer action) {
    for (long offset : lock.offsets.toArray()) {
      int index = table.indexOf(offset);
      if (index >= 0 && lock.equals(table.lock(index))) {
        action.accept(index);
      }
    }
  }

  List<Lock> of(String ownerId) {
    return byDeadline.stream().filter(lock -> lock.owner.id().equals(ownerId)).toList();
  }

  boolean hasOwner(String idPrefix) {
    return byDeadline.stream().anyMatch(lock -> lock.owner.id().startsWith(idPrefix));
  }

  /** Returns the lock that expires first, or null if there is none. */
  @Nullable Lock first() {
    return byDeadline.isEmpty() ? null : byDeadline.first();
  }

  boolean hasAcquiredBefore(long monotonicMs) {
    return byDeadline.stream().anyMatch(lock -> lock.acquiredAtMs < monotonicMs);
  }
}

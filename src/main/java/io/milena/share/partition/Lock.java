package io.milena.share.partition;

import io.milena.share.LockOwner;

/** The lock on the records that one consumer acquired or renewed at the same time. */
final class Lock implements Comparable<Lock> {

  private final long id;
  final LockOwner owner;

  /** The monotonic times at which the records were acquired, and at which the lock expires. */
  final long acquiredAtMs;

  final long deadlineMs;

  /** Every offset that was ever under this lock. The table says which of them still are. */
  final OffsetQueue offsets = new OffsetQueue();

  /** The number of records that are still under this lock. */
  int held;

  Lock(long id, LockOwner owner, long acquiredAtMs, long deadlineMs) {
    this.id = id;
    this.owner = owner;
    this.acquiredAtMs = acquiredAtMs;
    this.deadlineMs = deadlineMs;
  }

  @Override
  public int compareTo(Lock other) {
    return deadlineMs != other.deadlineMs
        ? Long.compare(deadlineMs, other.deadlineMs)
        : Long.compare(id, other.id);
  }
}

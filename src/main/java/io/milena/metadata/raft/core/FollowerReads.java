package io.milena.metadata.raft.core;

import io.milena.metadata.raft.ReadOutcome;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;

/**
 * The read requests that a follower has forwarded to the leader. On the wire they carry keys that
 * no earlier incarnation of this process used, so a delayed response to an old request is never
 * mistaken for the response to a new one.
 */
final class FollowerReads {
  private static final long UNKNOWN = -1;

  private record PendingRead(long readId, long deadlineTick, long index) {}

  private final LinkedHashMap<Long, PendingRead> pending = new LinkedHashMap<>();
  private long nextKey;

  FollowerReads(long firstKey) {
    nextKey = firstKey;
  }

  int size() {
    return pending.size();
  }

  long add(long readId, long deadlineTick) {
    long key = nextKey++;
    pending.put(key, new PendingRead(readId, deadlineTick, UNKNOWN));
    return key;
  }

  void setIndex(long key, long index) {
    pending.computeIfPresent(
        key, (_, read) -> new PendingRead(read.readId(), read.deadlineTick(), index));
  }

  /**
   * Removes a rejected request and returns its read ID, or an empty list if it was no longer
   * pending.
   */
  List<Long> removeRejected(long key) {
    PendingRead read = pending.remove(key);
    return read == null ? List.of() : List.of(read.readId());
  }

  /** Removes and returns the reads whose index is committed. */
  List<ReadOutcome> takeReady(long commitIndex) {
    var ready = new ArrayList<ReadOutcome>();
    pending
        .values()
        .removeIf(read -> {
          boolean isReady = read.index() != UNKNOWN && read.index() <= commitIndex;
          if (isReady) {
            ready.add(new ReadOutcome.Ready(read.readId(), read.index()));
          }
          return isReady;
        });
    return ready;
  }

  /** Removes the reads that have timed out and returns their IDs. */
  List<Long> takeExpired(long nowTick) {
    var expired = new ArrayList<Long>();
    pending
        .values()
        .removeIf(read -> {
          boolean isExpired = read.deadlineTick() <= nowTick;
          if (isExpired) {
            expired.add(read.readId());
          }
          return isExpired;
        });
    return expired;
  }
}

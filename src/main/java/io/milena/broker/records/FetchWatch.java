package io.milena.broker.records;

import io.milena.replication.Replica;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which partitions of a fetch session or a waiting request may have something to report, so
 * that the others cost nothing. This class is thread-safe.
 *
 * <p>Invariant: a partition is <em>pending</em>, is being read, or has a listener on its replica
 * that makes it pending. A reader must therefore call {@link #watch} before it reads a replica's
 * view.
 */
final class FetchWatch {

  /** The pending partitions, in the order in which they are served. */
  private final SequencedSet<FetchPartitionState> pending = new LinkedHashSet<>();

  private final Map<FetchPartitionState, Listener> listeners = new HashMap<>();
  private @Nullable Runnable waiter;
  private boolean isClosed;

  private final class Listener implements Runnable {
    final FetchPartitionState state;
    final Replica replica;

    Listener(FetchPartitionState state, Replica replica) {
      this.state = state;
      this.replica = replica;
    }

    @Override
    public void run() {
      Runnable waiting = onChanged(state);
      if (waiting != null) {
        waiting.run();
      }
    }
  }

  private synchronized @Nullable Runnable onChanged(FetchPartitionState state) {
    markPending(state);
    if (waiter == null) {
      unwatch(state); // Otherwise each abandoned session would slow down every append.
    }
    return waiter;
  }

  /** Makes the next change of a replica mark its partition as pending. */
  synchronized void watch(FetchPartitionState state, Replica replica) {
    Listener present = listeners.get(state);
    if (isClosed
        || state.isForgotten
        || (present != null && Objects.equals(present.replica, replica))) {
      return;
    }
    unwatch(state);
    Listener listener = new Listener(state, replica);
    listeners.put(state, listener);
    replica.addListener(listener);
  }

  private void unwatch(FetchPartitionState state) {
    Listener listener = listeners.remove(state);
    if (listener != null) {
      listener.replica.removeListener(listener);
    }
  }

  synchronized void markPending(FetchPartitionState state) {
    if (!state.isForgotten) {
      pending.add(state);
    }
  }

  /** Returns a copy of the pending partitions. */
  synchronized List<FetchPartitionState> pending() {
    return new ArrayList<>(pending);
  }

  /** Removes and returns the pending partitions, which the caller then reads. */
  synchronized List<FetchPartitionState> takePending() {
    List<FetchPartitionState> taken = pending();
    taken.forEach(pending::remove); // clear() would visit the whole table, which never shrinks.
    return taken;
  }

  /**
   * Makes partitions pending again after a read, in an order in which full responses starve none.
   *
   * @param unserved the partitions that still have something to report, and returned no records
   * @param served the partitions that returned records
   */
  synchronized void requeue(
      List<FetchPartitionState> unserved, Collection<FetchPartitionState> served) {
    for (FetchPartitionState state : unserved.reversed()) {
      if (!state.isForgotten) {
        pending.addFirst(state);
      }
    }
    for (FetchPartitionState state : served) {
      pending.remove(state);
      markPending(state);
    }
  }

  /** Stops tracking a partition that has left the session. */
  synchronized void forget(FetchPartitionState state) {
    state.isForgotten = true;
    pending.remove(state);
    unwatch(state);
  }

  /** Sets the action that runs after every change, on the replica's thread. It must not block. */
  synchronized void startWaiting(Runnable action) {
    waiter = action;
  }

  /** Removes an action, unless a later request of the session has replaced it. */
  synchronized void stopWaiting(Runnable action) {
    if (action.equals(waiter)) {
      waiter = null;
    }
  }

  /** Removes all listeners. A request that still waits then responds at its timeout. */
  synchronized void close() {
    isClosed = true;
    listeners.values().forEach(listener -> listener.replica.removeListener(listener));
    listeners.clear();
  }
}

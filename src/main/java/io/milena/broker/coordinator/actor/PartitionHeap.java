package io.milena.broker.coordinator.actor;

import io.milena.broker.coordinator.CoordinatorStateMachine;
import io.milena.common.budget.StateAccount;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CancellationException;

/**
 * Counts the heap of the entities in one partition of a coordinator's topic. Only the current owner
 * of an entity may count it. This class is thread-safe.
 */
final class PartitionHeap {

  /** The heap of an entity's actor, with its timers and its route. */
  static final int ACTOR_BYTES = 3072;

  /** Thrown if the node has no room for the state that is being loaded. */
  static final class FullException extends RuntimeException {

    /** The room that was not enough. */
    final long insufficientBytes;

    private FullException(long insufficientBytes) {
      super(null, null, false, false);
      this.insufficientBytes = insufficientBytes;
    }
  }

  private final StateAccount account;

  // Guarded by this.
  private final Map<String, Long> bytesByKey = new HashMap<>();
  private long totalBytes;
  private boolean isClosed;

  PartitionHeap(StateAccount account) {
    this.account = account;
  }

  /** Counts the current size of an entity. */
  void count(CoordinatorStateMachine entity, boolean hasActor) {
    var _ = put(entity, hasActor);
  }

  /**
   * Like {@link #count}, for an entity that is being loaded.
   *
   * @throws FullException if it has grown and the node has no room for that
   */
  synchronized void countLoaded(CoordinatorStateMachine entity, boolean needsActor) {
    if (isClosed) {
      throw new CancellationException("this node is no longer the coordinator");
    }
    if (put(entity, needsActor) > 0 && account.loadableBytes() < 0) {
      throw new FullException(totalBytes - 1);
    }
  }

  /** Returns the growth of the entity. */
  private synchronized long put(CoordinatorStateMachine entity, boolean hasActor) {
    if (isClosed) {
      return 0;
    }
    String key = entity.key();
    long bytes = entity.retainedBytes() + 2L * key.length() + (hasActor ? ACTOR_BYTES : 0);
    Long previous = bytesByKey.put(key, bytes);
    long growth = previous == null ? bytes : bytes - previous;
    add(growth);
    return growth;
  }

  /** Stops counting an entity. */
  synchronized void remove(String key) {
    Long previous = bytesByKey.remove(key);
    if (previous != null) {
      add(-previous);
    }
  }

  /** Stops counting all entities. */
  synchronized void clear() {
    bytesByKey.clear();
    add(-totalBytes);
  }

  /** Stops counting all entities, and ends a load that is still running. */
  synchronized void close() {
    clear();
    isClosed = true;
  }

  private void add(long bytes) {
    totalBytes += bytes;
    account.add(bytes);
  }
}

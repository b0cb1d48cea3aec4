package io.milena.sql.flink;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.apache.flink.runtime.state.KeyedStateBackend;
import org.apache.flink.util.FlinkRuntimeException;

/**
 * The states of one operator that are kept as objects on the heap, and written to their backend
 * only before a checkpoint or when they may have grown too large.
 *
 * <p>The size of the objects is unknown. It cannot exceed what the task has allocated since the
 * cache was last emptied, so that amount is what has a limit. Only the task's thread may use this
 * class.
 *
 * @param <K> the key of the operator
 */
final class StateCache<K> {
  private final KeyedStateBackend<K> backend;
  private final LongSupplier allocatedBytes;
  private final LongSupplier bytesMax;
  private final List<CachedState<K, ?, ?, ?>> states = new ArrayList<>();
  private long emptiedAtBytes;

  /**
   * @param allocatedBytes returns the total that the calling thread has allocated
   */
  StateCache(KeyedStateBackend<K> backend, LongSupplier allocatedBytes, LongSupplier bytesMax) {
    this.backend = backend;
    this.allocatedBytes = allocatedBytes;
    this.bytesMax = bytesMax;
  }

  <S extends CachedState<K, ?, ?, ?>> S add(S state) {
    states.add(state);
    return state;
  }

  /** Must be called before the backend gets another key. */
  void beforeKey() {
    if (allocatedBytes.getAsLong() - emptiedAtBytes > bytesMax.getAsLong()) {
      empty();
    }
    for (CachedState<K, ?, ?, ?> state : states) {
      state.forgetCurrent();
    }
  }

  /** Writes all changes to the backend, and forgets all values, including the deleted ones. */
  void empty() {
    K key = backend.getCurrentKey();
    try {
      for (CachedState<K, ?, ?, ?> state : states) {
        state.empty();
      }
    } catch (Exception failure) {
      throw new FlinkRuntimeException("The state cannot be written", failure);
    }
    if (key != null) {
      backend.setCurrentKey(key);
    }
    emptiedAtBytes = allocatedBytes.getAsLong();
  }
}

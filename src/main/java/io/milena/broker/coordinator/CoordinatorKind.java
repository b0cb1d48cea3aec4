package io.milena.broker.coordinator;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A type of coordinator, which defines the entities that it coordinates and the format of their
 * records. Implementations are thread-safe.
 */
public interface CoordinatorKind {

  CoordinatorSettings settings();

  /** Creates the state machine of an entity that has no state yet. */
  CoordinatorStateMachine create(String key);

  /** Serializes the key of a record. */
  ByteBuffer encodeKey(CoordinatorRecord record);

  /** Serializes the value of a record, or returns null for a tombstone. */
  @Nullable ByteBuffer encodeValue(CoordinatorRecord record);

  /**
   * Deserializes a record.
   *
   * @param value the value, or null for a tombstone
   * @throws RuntimeException if the bytes do not match the format of their version
   */
  CoordinatorRecord decode(ByteBuffer key, @Nullable ByteBuffer value);

  /**
   * Starts a task and retries it until it succeeds or the future is cancelled.
   *
   * @param coordinatorEpoch the leader epoch of the coordinator topic's partition in which the task
   *     was requested
   * @return the result for the state machine, which may be null
   */
  default CompletableFuture<?> run(CoordinatorTask task, int coordinatorEpoch) {
    throw new IllegalArgumentException(settings().topic() + " does not support the task " + task);
  }
}

package io.milena.broker.coordinator;

import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one coordinated entity, such as a consumer group or a transactional ID. It
 * is deterministic and uses no I/O, clock or threads. Implementations are not thread-safe.
 *
 * <p>The caller first passes each stored record to {@link #replay} in log order, then calls {@link
 * #resume} once, and then calls {@link #handle}, {@link #onTimer}, {@link #appended} and the other
 * event methods, each of which returns {@link Effects}. The durable state changes only by replaying
 * records; {@link #appended} replays the records that the state machine itself has written. All
 * other state is lost when the coordinator moves.
 */
public interface CoordinatorStateMachine {

  /** The most partitions or records that a {@linkplain #isShort short} step may process. */
  int SHORT_STEP_ITEMS_MAX = 1_000;

  /** Returns the key of the entity, such as a group ID or a transactional ID. */
  String key();

  /** Returns false if the entity has no stored or in-memory state, so that it can be discarded. */
  boolean exists();

  /**
   * Returns whether the loaded state needs timers or tasks as soon as {@link #resume} is called.
   */
  boolean needsActorOnResume();

  /**
   * Returns true if nothing is pending and no timer or task can change the state, so that the
   * entity needs no actor.
   */
  boolean isDormant();

  /**
   * Returns the monotonic time at which to call {@link #onTimer}, or {@link Long#MAX_VALUE} for
   * never.
   */
  long wakeAtMs();

  /** Returns the number of appends in flight. */
  int appendsInFlight();

  /**
   * Returns the estimated heap of the entity and of its listing entry, without its key and its
   * actor. This takes constant time.
   */
  long retainedBytes();

  /**
   * Returns an estimate of what a request adds to {@link #retainedBytes}. It is positive for every
   * request that can add state, and 0 for routine ones, which are then served even if the heap is
   * nearly full.
   */
  default long growthBytes(CoordinatorRequest<?> request) {
    return 0;
  }

  /**
   * Returns the state that {@link #listingEntry} depends on, or null if the entity is not listed.
   * The listing entry is refreshed whenever this value changes.
   */
  @Nullable Object listedState();

  /** Returns the immutable entry for this entity in a listing, or empty if it is not listed. */
  Optional<?> listingEntry();

  /**
   * Returns whether {@link #handle} would take little time in the current state. A short step may
   * run on a network loop, so it must not compute an assignment or scan a large state.
   */
  boolean isShort(CoordinatorRequest<?> request);

  /** Like {@link #isShort}, for {@link #appended} with an append of few records. */
  boolean isAppendCompletionShort();

  /** Like {@link #isShort}, for {@link #onTaskCompleted}. */
  default boolean isTaskCompletionShort() {
    return false;
  }

  /** Applies a record from the log. */
  void replay(CoordinatorRecord record);

  /**
   * Applies a record that was written in a transaction. It takes effect when the transaction
   * commits; see {@link CoordinatorEvent.TransactionEnded}.
   */
  default void replay(CoordinatorRecord record, long producerId) {
    throw new IllegalStateException(key() + " does not support transactional records");
  }

  /** Starts coordinating. Called after the last stored record has been replayed. */
  Effects resume(Moment now);

  /**
   * Handles a request.
   *
   * @param requestId identifies the request in {@link Effects#replies()}. It is non-negative and
   *     unique among the pending requests.
   */
  Effects handle(long requestId, CoordinatorRequest<?> request, Moment now);

  /**
   * Handles the outcome of an append.
   *
   * @param error NONE, or the reason why the append failed
   */
  Effects appended(long appendId, Errors error, Moment now);

  /** Handles the completion of a task, with the result from {@link CoordinatorKind#run}. */
  default Effects onTaskCompleted(CoordinatorTask task, @Nullable Object result, Moment now) {
    throw new IllegalStateException(key() + " did not start the task " + task);
  }

  /** Handles the deadlines that have passed. It is safe to call this method early. */
  Effects onTimer(Moment now);

  /** Removes state whose retention period has passed. */
  Effects expire(Moment now);

  /** Returns whether {@link #expire} would have any effect. */
  boolean hasSomethingToExpire(Moment now);

  /** Handles a cluster event. */
  Effects onEvent(CoordinatorEvent event, Moment now);

  /** Returns whether {@link #onEvent} would have any effect for this event. */
  boolean isAffectedBy(CoordinatorEvent event);

  /**
   * Stops coordinating because this node is no longer the coordinator. Requests with appends in
   * flight get their responses from {@link #appended}.
   */
  Effects stop();
}

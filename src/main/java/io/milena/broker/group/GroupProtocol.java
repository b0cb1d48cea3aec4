package io.milena.broker.group;

import io.milena.broker.coordinator.CoordinatorTask;
import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.group.GroupRequest.CommitOffsets;
import io.milena.broker.group.GroupRequest.FetchOffsets;
import java.util.List;
import java.util.OptionalLong;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The membership rules of one type of group. {@link Group} creates an instance, passes the stored
 * records to {@link #replay} and calls {@link #resume}. It replaces the instance when the group
 * changes its type, is deleted, or a write is rolled back.
 */
public interface GroupProtocol {

  /** Describes a type of group and creates its instances. Implementations are thread-safe. */
  interface Factory {

    GroupType type();

    /**
     * Returns the types of the records that this type of group stores, in the order in which Kafka
     * requires their tombstones.
     */
    List<RecordType> recordTypes();

    /** Returns an instance without members. */
    GroupProtocol create(GroupContext context);

    /**
     * Converts a group of another type that has members, by calling {@link GroupContext#convert}.
     *
     * @return null if the group was converted, and otherwise the reason for the client
     */
    default @Nullable String migrate(
        GroupProtocol from, GroupContext context, Moment now, Effects out) {
      return context.wrongTypeMessage(type());
    }
  }

  GroupType type();

  GroupState state();

  /** Returns the group epoch, which a classic group calls its generation. */
  int epoch();

  // ---- lifecycle

  /**
   * Applies a record, either while loading or because the protocol has just written it. A load
   * passes only the latest value of each key, so any related record may come later or be missing.
   *
   * @param value the value, or null for a tombstone
   */
  void replay(RecordKey key, @Nullable RecordValue value);

  /** Starts timers and tasks after a load. A dormant group must not write records here. */
  void resume(Moment now, Effects out);

  /** Fails pending requests because this instance is being discarded. */
  default void stop(Errors error, Effects out) {}

  /** Returns true if the group has no members. */
  boolean isEmpty();

  /** Returns true if no timer or task is pending. This is also called before {@link #resume}. */
  default boolean isDormant() {
    return isEmpty();
  }

  /** Returns true if the group is worth keeping although it has no stored records. */
  default boolean hasUnstoredState() {
    return false;
  }

  /** Returns the estimated heap of the state that is in no stored record, in constant time. */
  default long unstoredBytes() {
    return 0;
  }

  /**
   * Returns whether the empty group can be deleted now. An implementation that must first remove
   * state elsewhere starts to do so and returns false. It is asked again whenever a write or task
   * completes.
   */
  default boolean prepareDeletion(Moment now, Effects out) {
    return true;
  }

  /** Returns whether the group is deleted automatically once it has no members and no offsets. */
  default boolean expiresWhenEmpty() {
    return true;
  }

  // ---- requests, timers and tasks

  /** Returns whether {@link #handle} serves this request. */
  default boolean accepts(ProtocolRequest<?> request) {
    return request.type() == type();
  }

  /**
   * Returns whether a request of any type is a heartbeat that would only renew a session. The time
   * to handle it must not depend on the size of the group.
   */
  default boolean isRoutine(ProtocolRequest<?> request) {
    return false;
  }

  void handle(long requestId, ProtocolRequest<?> request, Moment now, Effects out);

  /** Returns the monotonic time at which to call {@link #onTimer}, or {@link Long#MAX_VALUE}. */
  long wakeAtMs();

  /** Handles the deadlines that have passed. An early call is harmless. */
  void onTimer(Moment now, Effects out);

  /** Handles the completion of a task, which an earlier instance may have started. */
  default void onTaskCompleted(
      CoordinatorTask task, @Nullable Object result, Moment now, Effects out) {}

  // ---- offsets

  /** Returns NONE if the sender may commit these offsets, and otherwise the error. */
  Errors validateCommit(CommitOffsets request, Moment now);

  /** Returns NONE if the sender may fetch offsets, and otherwise the error. */
  default Errors validateFetch(FetchOffsets request) {
    return Errors.NONE;
  }

  /** Returns NONE if offsets of topics that are not subscribed may be deleted. */
  default Errors validateOffsetDeletion() {
    return Errors.NONE;
  }

  /** Returns whether a member may be consuming the topic, so that its offsets must be kept. */
  boolean isSubscribed(String topic);

  /** Returns whether a member is known to read the topic from the group's committed offsets. */
  default boolean consumesByOffsets(String topic) {
    return isSubscribed(topic);
  }

  /**
   * Returns the wall-clock time from which the retention of an offset of a topic that is not
   * subscribed is counted, or empty if offsets cannot expire at present (KIP-211).
   */
  OptionalLong retainedSinceMs(CommittedOffset offset);

  // ---- listing

  /** Returns a value that changes whenever {@link #status} changes, apart from its offsets. */
  Object statusVersion();

  /** Returns the immutable status, with the offsets from {@link GroupContext#offsets}. */
  GroupStatus status();

  /** Throws {@link IllegalStateException} if an internal invariant is violated. For tests. */
  default void checkInvariants() {}
}

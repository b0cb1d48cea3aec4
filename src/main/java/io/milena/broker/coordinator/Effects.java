package io.milena.broker.coordinator;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The actions that a state machine requests in a step. The caller writes the {@link #appends} in
 * order and reports the outcome of each to {@link CoordinatorStateMachine#appended}, sends the
 * {@link #replies} immediately, and starts the {@link #tasks}. A response that depends on an append
 * is emitted only after that append has been reported as complete.
 */
public final class Effects {

  /** The request ID that indicates that no client is waiting for a response. */
  public static final long NO_REQUEST = -1;

  private final List<Append> appends = new ArrayList<>(1);
  private final List<Reply> replies = new ArrayList<>(1);
  private final List<CoordinatorTask> tasks = new ArrayList<>(0);

  /**
   * A batch of records to append.
   *
   * @param appendId the ID to report the outcome with
   * @param records the records to write atomically
   * @param producer the producer in whose transaction the records are written, or null
   * @param requiresSync whether every in-sync replica must flush the records before the append
   *     completes
   */
  public record Append(
      long appendId,
      List<CoordinatorRecord> records,
      @Nullable Producer producer,
      boolean requiresSync) {}

  /**
   * The ID and epoch of a transactional producer.
   *
   * @param verification identifies the transaction if all of the producer's transactions share one
   *     epoch; otherwise 0
   * @param isDurable whether its transaction must survive a power failure
   */
  public record Producer(long id, short epoch, long verification, boolean isDurable) {}

  /**
   * A response to send.
   *
   * @param requestId the ID of the request
   * @param response the response body
   */
  public record Reply(long requestId, Object response) {}

  /** Returns the appends to write, in order. */
  public List<Append> appends() {
    return appends;
  }

  /** Returns the responses to send, in order. */
  public List<Reply> replies() {
    return replies;
  }

  /** Returns the tasks to start. */
  public List<CoordinatorTask> tasks() {
    return tasks;
  }

  /** Appends records. */
  public void append(long appendId, List<? extends CoordinatorRecord> records) {
    append(appendId, records, null);
  }

  /** Appends records, within the producer's transaction if {@code producer} is not null. */
  public void append(
      long appendId, List<? extends CoordinatorRecord> records, @Nullable Producer producer) {
    appends.add(
        new Append(
            appendId, List.copyOf(records), producer, producer != null && producer.isDurable()));
  }

  /** Appends a record, which every in-sync replica also flushes if {@code requiresSync} is true. */
  public void append(long appendId, CoordinatorRecord record, boolean requiresSync) {
    appends.add(new Append(appendId, List.of(record), null, requiresSync));
  }

  /** Responds to a request. Does nothing if the request ID is {@link #NO_REQUEST}. */
  public void reply(long requestId, Object response) {
    if (requestId != NO_REQUEST) {
      replies.add(new Reply(requestId, response));
    }
  }

  /** Requests that a task be started. */
  public void startTask(CoordinatorTask task) {
    tasks.add(task);
  }
}

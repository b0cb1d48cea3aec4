package io.milena.coordinator;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Message;
import org.jspecify.annotations.Nullable;

/**
 * What a coordinated thing wants done after a step: write {@code appends} in their order and report
 * each with {@link Coordinated#appended}; send {@code replies}, which wait for nothing further; run
 * {@code errands}. A reply that depends on a write is not here before that write is reported done.
 */
public final class Effects {

  /** In place of a request: nobody waits for an answer. */
  public static final long NOBODY = -1;

  private final List<Append> appends = new ArrayList<>(1);
  private final List<Reply> replies = new ArrayList<>(1);
  private final List<Errand> errands = new ArrayList<>(0);

  /**
   * @param appendId to report the outcome with
   * @param records to be written together, all or none
   * @param producer within whose transaction they are written, if in one
   * @param requiresSync whether every in-sync replica must flush the records before the append
   *     completes
   */
  public record Append(
      long appendId,
      List<CoordinatorRecord> records,
      @Nullable Producer producer,
      boolean requiresSync) {}

  /**
   * A transactional producer in one of its epochs.
   *
   * @param verification says which of its transactions, where all have the same epoch; else 0
   * @param isDurable whether its transaction must survive a power failure
   */
  public record Producer(long id, short epoch, long verification, boolean isDurable) {}

  /**
   * @param requestId of the request that is answered
   * @param response its response body
   */
  public record Reply(long requestId, Message response) {}

  /** To be written, in this order. */
  public List<Append> appends() {
    return appends;
  }

  /** To be sent, in this order. */
  public List<Reply> replies() {
    return replies;
  }

  /** To be begun. */
  public List<Errand> errands() {
    return errands;
  }

  /** Has records written. */
  public void append(long appendId, List<? extends CoordinatorRecord> records) {
    append(appendId, records, null);
  }

  /** Has records written within a producer's transaction, if there is one. */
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

  /** Answers a request, unless it is {@link #NOBODY}'s. */
  public void reply(long requestId, Message response) {
    if (requestId != NOBODY) {
      replies.add(new Reply(requestId, response));
    }
  }

  /** Has something done elsewhere. */
  public void send(Errand errand) {
    errands.add(errand);
  }
}

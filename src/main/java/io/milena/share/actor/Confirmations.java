package io.milena.share.actor;

import io.milena.broker.coordinator.Moment;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.protocol.Errors;

/** The acknowledgements that wait for the replication of a write. Confined to its actor. */
final class Confirmations {

  /**
   * Shorter than a client's {@code request.timeout.ms}, so that it keeps its connection and locks.
   */
  private static final long TIMEOUT_MS = 15_000;

  private record Pending(CompletableFuture<Void> result, long deadlineMs) {}

  private final ArrayDeque<Pending> pending = new ArrayDeque<>();

  /** The number of the first pending acknowledgements that are part of the write in flight. */
  private int inFlight;

  void add(CompletableFuture<Void> result, Moment now) {
    pending.add(new Pending(result, now.monotonicMs() + TIMEOUT_MS));
  }

  /** Assigns all acknowledgements so far to the write that is starting. */
  void onWriteStarted() {
    inFlight = pending.size();
  }

  void onWritten() {
    for (; inFlight > 0; inFlight--) {
      pending.remove().result().complete(null);
    }
  }

  void expire(Moment now) {
    while (!pending.isEmpty() && pending.element().deadlineMs() <= now.monotonicMs()) {
      inFlight = Math.max(0, inFlight - 1);
      pending
          .remove()
          .result()
          .completeExceptionally(
              new TimeoutException(
                  "The acknowledgements were not replicated in time, but may still take effect."));
    }
  }

  void failAll(Errors error) {
    pending.forEach(each -> each.result().completeExceptionally(error.exception()));
    pending.clear();
    inFlight = 0;
  }
}

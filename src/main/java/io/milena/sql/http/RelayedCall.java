package io.milena.sql.http;

import io.milena.sql.http.RelayMessage.Chunk;
import io.milena.sql.http.RelayMessage.Signal;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Passes the response to one request from a SQL server to the client. It holds at most one chunk,
 * and acknowledges a chunk only when the client takes it, so a slow client slows its query down.
 * This class is thread-safe, and completes futures outside its lock.
 */
final class RelayedCall {

  /** A chunk, and the future that completes when the client takes it. */
  private record Delivery(Chunk chunk, CompletableFuture<Signal> acknowledgement) {}

  private final Handoff<CompletableFuture<Delivery>> deliveries = new Handoff<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private @Nullable Delivery latest;
  private boolean isAborted;

  /** Accepts the next chunk from the server, or the previous one again. */
  CompletableFuture<Signal> offer(Chunk chunk) {
    Delivery delivery = new Delivery(chunk, new CompletableFuture<>());
    synchronized (this) {
      if (latest != null && latest.chunk().sequence() == chunk.sequence()) {
        return latest.acknowledgement().copy();
      }
      boolean isNext =
          latest == null
              ? chunk.sequence() == 0
              : chunk.sequence() == latest.chunk().sequence() + 1
                  && latest.acknowledgement().isDone();
      if (isAborted || !isNext) {
        return CompletableFuture.completedFuture(Signal.CANCELLED);
      }
      latest = delivery;
    }
    deliveries.put(CompletableFuture.completedFuture(delivery));
    return delivery.acknowledgement().copy();
  }

  /** Returns the next chunk for the client. It fails if the call has been aborted. */
  CompletableFuture<Chunk> next() {
    return deliveries
        .take()
        .thenCompose(delivery -> delivery)
        .thenApply(delivery -> {
          if (delivery.chunk().isLast()) {
            ended.complete(null);
          }
          delivery.acknowledgement().complete(Signal.ACCEPTED);
          return delivery.chunk();
        });
  }

  /** Ends the call, unless it has ended. The client gets the failure after the pending chunk. */
  void abort(RuntimeException failure) {
    Delivery pending;
    synchronized (this) {
      if (isAborted) {
        return;
      }
      isAborted = true;
      pending = latest;
    }
    if (pending != null) {
      pending.acknowledgement().complete(Signal.CANCELLED);
    }
    deliveries.put(CompletableFuture.failedFuture(failure));
    ended.complete(null);
  }

  /** Returns a future that completes when the client has the last chunk or the call is aborted. */
  CompletableFuture<Void> ended() {
    return ended;
  }
}

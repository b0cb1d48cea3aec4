package io.milena.broker.coordinator.actor;

import io.milena.replication.Replica;
import java.util.concurrent.CompletableFuture;

/** Waits for a replica's high watermark. */
final class HighWatermark {

  private HighWatermark() {}

  /**
   * Returns a future that completes once all records below {@code offset} are replicated, which may
   * never happen. A listener stays registered with the replica until the future completes or is
   * cancelled.
   */
  static CompletableFuture<Void> reaches(Replica replica, long offset) {
    CompletableFuture<Void> reached = new CompletableFuture<>();
    Runnable check =
        () -> {
          if (replica.view().highWatermark() >= offset) {
            reached.complete(null);
          }
        };
    replica.addListener(check);
    reached.whenComplete((_, _) -> replica.removeListener(check));
    check.run();
    return reached;
  }
}

package io.milena.broker.transaction.actor;

import io.milena.common.Clock;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Delays the commits that this node coordinates while a restore point reads the offsets of all
 * partitions. No transaction is then committed in only some of its partitions. A pause ends by
 * itself, so its user must check afterwards that {@link #commits} has not changed. This class is
 * thread-safe.
 */
public final class CommitPause {
  private final Clock clock;
  private final AtomicLong started = new AtomicLong();
  private final AtomicLong completed = new AtomicLong();
  private final AtomicInteger requests = new AtomicInteger();
  private volatile CompletableFuture<Void> pause = CompletableFuture.completedFuture(null);

  public CommitPause(Clock clock) {
    this.clock = clock;
  }

  /** Delays further commit requests until {@link #end}, or for at most the given time. */
  public void begin(long durationMs) {
    CompletableFuture<Void> next = new CompletableFuture<>();
    pause = next;
    clock.delayed(durationMs, Runnable::run).execute(() -> next.complete(null));
  }

  /** Lets the delayed requests continue. */
  public void end() {
    pause.complete(null);
  }

  /** Runs a commit request now, or after the current pause. */
  public <T> CompletionStage<T> admit(Supplier<CompletionStage<T>> request) {
    return pause.thenCompose(_ -> {
      requests.incrementAndGet();
      return request.get().whenComplete((_, _) -> requests.decrementAndGet());
    });
  }

  /** Counts and runs the writing of a transaction's commit markers. */
  public <T> CompletableFuture<T> writeMarkers(Supplier<CompletableFuture<T>> write) {
    started.incrementAndGet();
    CompletableFuture<T> written = write.get();
    var _ = written.whenComplete((_, _) -> completed.incrementAndGet());
    return written;
  }

  /** Returns the number of commits so far, or empty while one is in progress. */
  public OptionalLong commits() {
    long count = completed.get();
    return requests.get() == 0 && started.get() == count
        ? OptionalLong.of(count)
        : OptionalLong.empty();
  }
}

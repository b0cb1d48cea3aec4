package io.milena.broker.transaction.actor;

import io.milena.common.Clock;
import io.milena.common.Durations;
import java.util.LinkedHashMap;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Delays the commits that this node coordinates while a restore point reads the offsets of all
 * partitions. No transaction is then committed in only some of its partitions. A pause ends by
 * itself, so its user must check afterwards that {@link #commits} has not changed. This class is
 * thread-safe.
 */
public final class CommitPause {
  /**
   * After this time, a commit only waits for an unavailable partition, and no longer counts as in
   * progress.
   */
  public static final long STUCK_MS = 10_000;

  private final Clock clock;

  private final AtomicInteger requests = new AtomicInteger();
  private volatile CompletableFuture<Void> pause = CompletableFuture.completedFuture(null);

  // Guarded by this.
  private long started;

  /** When each commit that is writing its markers began, by its number. */
  private final SequencedMap<Long, Long> writingSinceNanos = new LinkedHashMap<>();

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
    long number = onStarted();
    CompletableFuture<T> written = write.get();
    var _ = written.whenComplete((_, _) -> onCompleted(number));
    return written;
  }

  /** Returns the number of commits so far, or empty while one is in progress. */
  public synchronized OptionalLong commits() {
    boolean isWriting =
        !writingSinceNanos.isEmpty()
            && clock.monotonicNanos() - writingSinceNanos.lastEntry().getValue()
                < Durations.toNanos(STUCK_MS);
    return requests.get() == 0 && !isWriting ? OptionalLong.of(started) : OptionalLong.empty();
  }

  /** Returns whether any commit, however old, is writing its markers. */
  public synchronized boolean isWritingMarkers() {
    return !writingSinceNanos.isEmpty();
  }

  private synchronized long onStarted() {
    writingSinceNanos.put(++started, clock.monotonicNanos());
    return started;
  }

  private synchronized void onCompleted(long number) {
    writingSinceNanos.remove(number);
  }
}

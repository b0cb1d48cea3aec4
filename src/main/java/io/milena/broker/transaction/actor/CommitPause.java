package io.milena.broker.transaction.actor;

import io.milena.common.Clock;
import io.milena.common.Durations;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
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
  /**
   * After this time, a commit only waits for an unavailable partition, and no longer counts as in
   * progress.
   */
  public static final long STUCK_MS = 10_000;

  private final Clock clock;

  private final AtomicInteger requests = new AtomicInteger();
  private volatile CompletableFuture<Void> pause = CompletableFuture.completedFuture(null);

  private final AtomicLong numbers = new AtomicLong();

  /** Counts a commit only after it has been added to {@link #writingSinceNanos}. */
  private final AtomicLong started = new AtomicLong();

  /** When each commit that is writing its markers began, by its number. */
  private final SequencedMap<Long, Long> writingSinceNanos = new ConcurrentSkipListMap<>();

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
    long number = numbers.incrementAndGet();
    writingSinceNanos.put(number, clock.monotonicNanos());
    started.incrementAndGet();
    CompletableFuture<T> written = write.get();
    var _ = written.whenComplete((_, _) -> writingSinceNanos.remove(number));
    return written;
  }

  /** Returns the number of commits so far, or empty while one is in progress. */
  public OptionalLong commits() {
    // It is read first, so that each commit that it includes is seen below unless it has completed.
    long count = started.get();
    if (requests.get() > 0) {
      return OptionalLong.empty();
    }
    Map.Entry<Long, Long> newest = writingSinceNanos.lastEntry();
    boolean isWriting =
        newest != null && clock.monotonicNanos() - newest.getValue() < Durations.toNanos(STUCK_MS);
    return isWriting || started.get() != count ? OptionalLong.empty() : OptionalLong.of(count);
  }

  /** Returns whether any commit, however old, is writing its markers. */
  public boolean isWritingMarkers() {
    return !writingSinceNanos.isEmpty();
  }
}

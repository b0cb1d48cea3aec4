package io.milena.common;

import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The clock of a node, which expires only what has expired by every known clock unless the other
 * nodes confirm it (see {@link ClockAgreement}). If a majority contradicts the machine's clock, the
 * node uses their time, because they would otherwise expire its timestamps too early or too late.
 * Any thread may read this clock.
 */
public final class ClusterClock implements Clock {

  private final Clock machine;
  private volatile ClockAgreement agreement = ClockAgreement.UNKNOWN;

  /** The origin of the last clock that other nodes have confirmed, which may be their own. */
  private volatile OptionalLong confirmedOrigin = OptionalLong.empty();

  public ClusterClock(Clock machine) {
    this.machine = machine;
  }

  /** Returns the uncorrected time in milliseconds since the epoch, which other nodes compare. */
  public long machineTimeMs() {
    return machine.wallClockMs();
  }

  /** Returns the origin of a clock that shows the given time now. */
  public long originOf(long timeMs) {
    return timeMs - monotonicMs();
  }

  /**
   * Applies a comparison with the other nodes. Only one thread at a time may call this method.
   *
   * @param peers the IDs of all other registered nodes
   * @param readings the {@linkplain #originOf origins} of those that have responded
   */
  public void onCompared(Set<Integer> peers, Map<Integer, Long> readings) {
    long origin = originOf(machineTimeMs());
    ClockAgreement next = agreement.next(origin, peers, readings);
    agreement = next;
    if (next.correction().isPresent()) {
      confirmedOrigin = next.correction();
    } else if (next.confirms(origin)) {
      confirmedOrigin = peers.isEmpty() ? OptionalLong.empty() : OptionalLong.of(origin);
    }
  }

  /** Returns how far the machine's clock is ahead of the others, or empty if none is known. */
  public OptionalLong offsetMs() {
    return agreement.offsetMs(originOf(machineTimeMs()));
  }

  @Override
  public long expiryTimeMs() {
    long nowMs = machineTimeMs();
    OptionalLong doubtMs = agreement.doubtMs(originOf(nowMs));
    return doubtMs.isPresent() ? Math.max(NO_EXPIRY, nowMs - doubtMs.getAsLong()) : NO_EXPIRY;
  }

  @Override
  public long confirmedTimeMs() {
    long nowMs = machineTimeMs();
    return agreement.confirms(originOf(nowMs)) ? nowMs : NO_EXPIRY;
  }

  @Override
  public long wallClockMs() {
    // A jump is ignored until it is confirmed. Timestamps in the past would expire early, and one
    // in the future would stop the retention of its partition.
    long nowMs = machineTimeMs();
    OptionalLong confirmed = confirmedOrigin;
    long expectedMs = confirmed.isPresent() ? confirmed.getAsLong() + monotonicMs() : nowMs;
    return Math.abs(expectedMs - nowMs) > ClockAgreement.TOLERANCE_MS ? expectedMs : nowMs;
  }

  private long monotonicMs() {
    return TimeUnit.NANOSECONDS.toMillis(monotonicNanos());
  }

  @Override
  public long monotonicNanos() {
    return machine.monotonicNanos();
  }

  @Override
  public int slowdown() {
    return machine.slowdown();
  }

  @Override
  public Executor delayed(long delayMs, Executor executor) {
    return machine.delayed(delayMs, executor);
  }

  @Override
  public Executor delayed(long delayMs) {
    return machine.delayed(delayMs);
  }

  @Override
  public <T> T await(Future<T> future) throws InterruptedException, ExecutionException {
    return machine.await(future);
  }

  @Override
  public <T> CompletableFuture<T> completeOnTimeout(
      CompletableFuture<T> future, @Nullable T value, Duration timeout) {
    return machine.completeOnTimeout(future, value, timeout);
  }

  @Override
  public <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, Duration timeout) {
    return machine.orTimeout(future, timeout);
  }
}

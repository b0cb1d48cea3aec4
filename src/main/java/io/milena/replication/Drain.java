package io.milena.replication;

import io.milena.common.Durations;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The preparation of a planned leader change, which the affected replicas of a leader share. Each
 * stops the appends that it would acknowledge before they are committed, and reports when the
 * successor has copied the earlier ones. Appends with {@code acks=all} continue, because they
 * cannot be lost. This class is thread-safe.
 */
public final class Drain {

  /** The time that the successor has to catch up. */
  public static final int TIMEOUT_MS = 1_000;

  /**
   * A leader that has not been replaced by then resumes, because the quorum may have failed. Until
   * its next leader epoch, it must then acknowledge only committed records.
   */
  public static final int PAUSE_MS_MAX = 5_000;

  final int leaderEpoch;
  final int successor;
  private final long untilNanos;
  private final AtomicInteger pending;
  private final CompletableFuture<Boolean> result = new CompletableFuture<>();

  /**
   * Starts a drain.
   *
   * @param leaderEpoch the epoch in which this node leads, which it may not have learned yet
   * @param successor the node ID of the next leader
   * @param partitions the number of affected partitions
   */
  public Drain(int leaderEpoch, int successor, int partitions, long nowNanos) {
    this.leaderEpoch = leaderEpoch;
    this.successor = successor;
    this.untilNanos = nowNanos + Durations.toNanos(PAUSE_MS_MAX);
    this.pending = new AtomicInteger(partitions);
    if (partitions == 0) {
      result.complete(true);
    }
  }

  /**
   * Completes with true once no partition has acknowledged records that the successor lacks.
   * Completing it with false cancels the drain.
   */
  public CompletableFuture<Boolean> result() {
    return result;
  }

  /** Reports that one partition is drained. Each partition calls this at most once. */
  public void onDrained() {
    if (pending.decrementAndGet() == 0) {
      result.complete(true);
    }
  }

  /** Returns how long the appends remain paused, which is not positive if they may resume. */
  long pauseNanos(long nowNanos) {
    return result.getNow(true) ? untilNanos - nowNanos : 0;
  }
}

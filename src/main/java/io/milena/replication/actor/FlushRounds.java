package io.milena.replication.actor;

import io.milena.common.Clock;
import io.milena.common.Watchdog;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Runs the flushes of fsync mode in rounds. All flushes that wait when a round begins run in
 * parallel, and later ones wait for the next round. A journaling file system then needs one commit
 * for a round, regardless of the number of files, and each flush covers everything that was
 * appended during the round before.
 *
 * <p>A slow disk must not delay the others, so the next round waits for at most about {@link
 * #SLOW_MS}. A replica whose last flush took longer than that flushes outside the rounds.
 */
public final class FlushRounds {

  static final long SLOW_MS = 100;

  private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(SLOW_MS);

  private final Executor threads;
  private final Clock clock;
  private final Watchdog watchdog = new Watchdog(SLOW_MS / 2, this::endRoundIfSlow);

  /** Guarded by this, like the following fields. At most one flush of a partition waits. */
  private List<Runnable> next = new ArrayList<>();

  private long round;
  private long roundStartNanos;
  private int running;

  /**
   * Creates a scheduler.
   *
   * @param threads the executor that runs the flushes
   */
  public FlushRounds(Executor threads, Clock clock) {
    this.threads = threads;
    this.clock = clock;
  }

  /** Returns the executor for the flushes of one replica, which submits one at a time. */
  public Executor forReplica() {
    return new Member();
  }

  private final class Member implements Executor {
    private volatile boolean wasSlow;

    @Override
    public void execute(Runnable flush) {
      Runnable timed =
          () -> {
            long startNanos = clock.monotonicNanos();
            try {
              flush.run();
            } finally {
              wasSlow = clock.monotonicNanos() - startNanos >= SLOW_NANOS;
            }
          };
      if (wasSlow) {
        start(timed);
      } else {
        add(timed);
      }
    }
  }

  private void add(Runnable flush) {
    boolean mustWait;
    synchronized (this) {
      next.add(flush);
      mustWait = running > 0;
    }
    if (mustWait) {
      watchdog.arm();
    } else {
      beginRoundIfDue();
    }
  }

  private void beginRoundIfDue() {
    List<Runnable> flushes;
    long startedAt;
    synchronized (this) {
      if (running > 0 || next.isEmpty()) {
        return;
      }
      flushes = next;
      next = new ArrayList<>();
      running = flushes.size();
      startedAt = ++round;
      roundStartNanos = clock.monotonicNanos();
    }
    for (Runnable flush : flushes) {
      start(() -> {
        try {
          flush.run();
        } finally {
          onFlushEnded(startedAt);
        }
      });
    }
  }

  private void start(Runnable task) {
    try {
      threads.execute(task);
    } catch (RejectedExecutionException stopping) {
      // The node is stopping. The flush runs here, so that its replica does not wait forever.
      task.run();
    }
  }

  private void onFlushEnded(long ofRound) {
    synchronized (this) {
      if (ofRound != round || --running > 0) {
        return;
      }
    }
    beginRoundIfDue();
  }

  private boolean endRoundIfSlow() {
    synchronized (this) {
      if (next.isEmpty()) {
        return false;
      }
      if (clock.monotonicNanos() - roundStartNanos < SLOW_NANOS) {
        return true;
      }
      round++;
      running = 0;
    }
    beginRoundIfDue();
    return false;
  }
}

package io.milena.cluster.runtime;

import akka.actor.AbstractScheduler;
import akka.actor.Cancellable;
import akka.actor.Scheduler.TaskRunOnClose;
import akka.actor.SchedulerException;
import akka.event.LoggingAdapter;
import com.typesafe.config.Config;
import java.io.Closeable;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContext;
import scala.concurrent.duration.FiniteDuration;

/**
 * The timers of the actor system, on a thread that wakes up when one is due. Akka's own looks for
 * them at every tick, thirty times a second and more, which was a tenth of what an idle node cost,
 * and has them fire up to two ticks late.
 *
 * <p>Periodic tasks come together: those with a second or more between two runs drift, a little
 * each time, until they run at the same moment, once a second. What wakes up costs, not what runs.
 */
public final class DueTimeScheduler extends AbstractScheduler implements Closeable {

  /** The shortest interval that makes sense is a millisecond. */
  private static final double FREQUENCY_MAX = 1_000;

  private static final long MEETING_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** What has met runs so much later than the moment, at most, and meets again the next time. */
  private static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** The part of an interval that a task may be later than it should. */
  private static final int DRIFT_PART = 8;

  private final ScheduledThreadPoolExecutor timer;

  /** What waits and has to be done in any case. */
  private final Set<Runnable> owed = ConcurrentHashMap.newKeySet();

  private record Timer(ScheduledFuture<?> future) implements Cancellable {
    @Override
    public boolean cancel() {
      return future.cancel(false);
    }

    @Override
    public boolean isCancelled() {
      return future.isCancelled();
    }
  }

  /** As Akka makes it: {@code akka.scheduler.implementation}. */
  public DueTimeScheduler(Config config, LoggingAdapter log, ThreadFactory threads) {
    timer = new ScheduledThreadPoolExecutor(1, threads);
    timer.setRemoveOnCancelPolicy(true);
    timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  @Override
  public Cancellable scheduleOnce(FiniteDuration delay, Runnable task, ExecutionContext executor) {
    if (task instanceof TaskRunOnClose) {
      owed.add(task);
    }
    return schedule(() ->
        new Timer(
            timer.schedule(
                () -> {
                  owed.remove(task);
                  executor.execute(task);
                },
                delay.toNanos(),
                TimeUnit.NANOSECONDS)));
  }

  /**
   * Never runs a task while it still runs, nor after it has failed. The timer sets itself anew:
   * whoever set it would wake the thread each time.
   */
  @Override
  public Cancellable scheduleWithFixedDelay(
      FiniteDuration initialDelay, FiniteDuration delay, Runnable task, ExecutionContext executor) {
    Delayed delayed = new Delayed(new Repeated(task, executor), delay.toNanos());
    return schedule(() -> {
      delayed.set(initialDelay.toNanos());
      return delayed;
    });
  }

  /**
   * After how many nanoseconds a task runs again whose last run begins now.
   *
   * @param delayNanos after which it should
   */
  static long untilNext(long nowNanos, long delayNanos) {
    if (delayNanos < MEETING_NANOS) {
      return delayNanos;
    }
    long afterMeeting = Math.floorMod(nowNanos + delayNanos, MEETING_NANOS);
    return afterMeeting <= LATE_NANOS
        ? delayNanos - afterMeeting
        : delayNanos + Math.min(MEETING_NANOS - afterMeeting, delayNanos / DRIFT_PART);
  }

  /** A task with a delay between two runs. */
  private final class Delayed implements Runnable, Cancellable {
    private final Repeated repeated;
    private final long delayNanos;
    private @Nullable ScheduledFuture<?> next;
    private boolean isCancelled;

    Delayed(Repeated repeated, long delayNanos) {
      this.repeated = repeated;
      this.delayNanos = delayNanos;
    }

    @Override
    public void run() {
      repeated.run();
      set(untilNext(System.nanoTime(), delayNanos));
    }

    synchronized void set(long nanos) {
      if (!isCancelled) {
        next = timer.schedule(this, nanos, TimeUnit.NANOSECONDS);
      }
    }

    @Override
    public synchronized boolean cancel() {
      if (isCancelled || next == null || next.isDone()) {
        return false;
      }
      next.cancel(false);
      isCancelled = true;
      return true;
    }

    @Override
    public synchronized boolean isCancelled() {
      return isCancelled;
    }
  }

  @Override
  @SuppressWarnings("deprecation") // To be called; whoever makes a scheduler has to have it.
  public Cancellable schedule(
      FiniteDuration initialDelay,
      FiniteDuration interval,
      Runnable task,
      ExecutionContext executor) {
    Repeated repeated = new Repeated(task, executor);
    return schedule(() ->
        new Timer(
            timer.scheduleAtFixedRate(
                repeated, initialDelay.toNanos(), interval.toNanos(), TimeUnit.NANOSECONDS)));
  }

  /** Each time that its timer is due. */
  private static final class Repeated implements Runnable {
    private enum State {
      WAITING,
      RUNNING,
      FAILED
    }

    private final Runnable task;
    private final ExecutionContext executor;
    private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);

    Repeated(Runnable task, ExecutionContext executor) {
      this.task = task;
      this.executor = executor;
    }

    @Override
    public void run() {
      if (state.get() == State.FAILED) {
        throw new CancellationException("an exception ends a timer");
      }
      if (state.compareAndSet(State.WAITING, State.RUNNING)) {
        executor.execute(this::runTask);
      }
    }

    private void runTask() {
      State next = State.FAILED;
      try {
        task.run();
        next = State.WAITING;
      } catch (SchedulerException receiverIsGone) {
        // Which ends the timer, and is how Akka says it.
      } finally {
        state.set(next);
      }
    }
  }

  private static Cancellable schedule(Supplier<Cancellable> timer) {
    try {
      return timer.get();
    } catch (RejectedExecutionException closed) {
      throw new IllegalStateException("the actor system has stopped its timers", closed);
    }
  }

  @Override
  public double maxFrequency() {
    return FREQUENCY_MAX;
  }

  @Override
  public void close() {
    timer.shutdown();
    owed.forEach(Runnable::run);
    owed.clear();
  }
}

package io.milena.cluster.runtime;

import akka.actor.AbstractScheduler;
import akka.actor.Cancellable;
import akka.actor.Scheduler.TaskRunOnClose;
import akka.actor.SchedulerException;
import akka.event.LoggingAdapter;
import com.typesafe.config.Config;
import io.milena.common.Starvation;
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
 * An Akka scheduler whose thread wakes up only when a timer is due. Akka's default scheduler polls
 * thirty or more times per second, which accounted for a tenth of an idle node's CPU time, and
 * fires timers up to two ticks late.
 *
 * <p>Periodic tasks with a delay of at least one second are shifted a little on each run until they
 * are aligned on the same one-second boundary, because waking up costs more than running them.
 */
public final class DueTimeScheduler extends AbstractScheduler implements Closeable {

  /** The maximum frequency in hertz, which corresponds to an interval of one millisecond. */
  private static final double FREQUENCY_MAX = 1_000;

  private static final long ALIGNMENT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How late after the boundary an aligned task may run and still be aligned for its next run. */
  private static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** Alignment may delay a task by at most its interval divided by this number. */
  private static final int DRIFT_PART = 8;

  private final ScheduledThreadPoolExecutor timer;

  /** The pending tasks that must run even if the scheduler is closed. */
  private final Set<Runnable> runOnClose = ConcurrentHashMap.newKeySet();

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

  /** Called by Akka through {@code akka.scheduler.implementation}. */
  public DueTimeScheduler(Config config, LoggingAdapter log, ThreadFactory threads) {
    timer = new ScheduledThreadPoolExecutor(1, threads);
    timer.setRemoveOnCancelPolicy(true);
    timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  @Override
  public Cancellable scheduleOnce(FiniteDuration delay, Runnable task, ExecutionContext executor) {
    if (task instanceof TaskRunOnClose) {
      runOnClose.add(task);
    }
    Runnable submit =
        () -> {
          runOnClose.remove(task);
          executor.execute(task);
        };
    return schedule(() -> new Timer(runAfter(delay.toNanos(), submit)));
  }

  private ScheduledFuture<?> runAfter(long delayNanos, Runnable task) {
    long dueNanos = System.nanoTime() + Math.max(0, delayNanos);
    return timer.schedule(
        () -> {
          Starvation.ofProcess().onTimer(dueNanos, System.nanoTime());
          task.run();
        },
        delayNanos,
        TimeUnit.NANOSECONDS);
  }

  /**
   * Schedules a task that never overlaps itself and stops after a failure. The timer thread
   * reschedules the task itself, because rescheduling from another thread would wake it up each
   * time.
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
   * Returns the nanoseconds until the next run of a task that is starting now, adjusted for
   * alignment.
   *
   * @param delayNanos the requested delay
   */
  static long untilNext(long nowNanos, long delayNanos) {
    if (delayNanos < ALIGNMENT_NANOS) {
      return delayNanos;
    }
    long afterMeeting = Math.floorMod(nowNanos + delayNanos, ALIGNMENT_NANOS);
    return afterMeeting <= LATE_NANOS
        ? delayNanos - afterMeeting
        : delayNanos + Math.min(ALIGNMENT_NANOS - afterMeeting, delayNanos / DRIFT_PART);
  }

  /** A task that repeats with a fixed delay. */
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
        next = runAfter(nanos, this);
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
  @SuppressWarnings("deprecation") // Callers should avoid it, but a scheduler must implement it.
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

  /** Submits a periodic task to its executor each time that its timer fires. */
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
        throw new CancellationException("The timer is cancelled because its task failed");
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
      } catch (SchedulerException receiverStopped) {
        // Akka throws this to cancel the timer of a terminated receiver.
      } finally {
        state.set(next);
      }
    }
  }

  private static Cancellable schedule(Supplier<Cancellable> timer) {
    try {
      return timer.get();
    } catch (RejectedExecutionException closed) {
      throw new IllegalStateException("The actor system's scheduler has been shut down", closed);
    }
  }

  @Override
  public double maxFrequency() {
    return FREQUENCY_MAX;
  }

  @Override
  public void close() {
    timer.shutdown();
    runOnClose.forEach(Runnable::run);
    runOnClose.clear();
  }
}

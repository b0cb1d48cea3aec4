package io.milena.replication.actor.replica;

import akka.actor.typed.ActorRef;
import akka.actor.typed.javadsl.TimerScheduler;
import io.milena.common.Durations;
import io.milena.storage.DiskProgress;
import io.milena.storage.LogDirectory;
import io.milena.storage.PartitionLog;
import io.milena.storage.PendingFlush;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.segment.LogFailedException;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Schedules the flushes of a {@link ReplicaActor}. At most one flush runs at a time, and the
 * requests that arrive during it share the next one (group commit).
 */
final class ReplicaFlushes {

  /** The delay before retrying a flush that failed because the disk was full. */
  private static final Duration RETRY = Duration.ofSeconds(1);

  private final PartitionLog log;
  private final ActorRef<ReplicaCommand> self;
  private final TimerScheduler<ReplicaCommand> timers;
  private final ReplicaHandle handle;
  private final Executor flushThreads;
  private final Executor background;
  private boolean running;
  private boolean wanted;

  /** Written under the lock of this object. */
  private volatile boolean isEnded;

  /**
   * Creates a scheduler.
   *
   * @param flushThreads runs the flushes for which acknowledgements wait
   * @param background runs the other flushes
   */
  ReplicaFlushes(
      PartitionLog log,
      ReplicaHandle handle,
      ActorRef<ReplicaCommand> self,
      TimerScheduler<ReplicaCommand> timers,
      Executor flushThreads,
      Executor background) {
    this.log = log;
    this.handle = handle;
    this.self = self;
    this.timers = timers;
    this.flushThreads = flushThreads;
    this.background = background;
  }

  boolean isRunning() {
    return running;
  }

  /** Returns whether another flush was requested while one was running. */
  boolean isWanted() {
    return wanted;
  }

  /**
   * Flushes the records below an offset. If a flush is running, this only requests another one
   * after it. The actor receives {@link ReplicaCommand.Flushed} or {@link
   * ReplicaCommand.FlushFailed}.
   *
   * @param isAwaited whether acknowledgements wait for it
   */
  void want(long upToOffset, boolean isAwaited) {
    if (running) {
      wanted = true;
      return;
    }
    running = true;
    wanted = false;
    if (!isAwaited) {
      PendingFlush flush = log.prepareFlush(upToOffset);
      background.execute(() -> report(run(flush)));
      return;
    }
    LogDirectory directory = handle.directory();
    DiskProgress.Work work =
        (directory == null ? new DiskProgress() : directory.progress()).flushes();
    Consumer<ReplicaCommand> onResult =
        result -> {
          work.end(true);
          report(result);
        };
    handle.markFlush(true);
    work.begin();
    if (!log.flushWithJournal(flush -> onResult.accept(new ReplicaCommand.Flushed(flush)))) {
      PendingFlush flush = log.prepareFlush(upToOffset);
      flushThreads.execute(() -> onResult.accept(run(flush)));
    }
  }

  private ReplicaCommand run(PendingFlush flush) {
    try {
      if (!isEnded) { // The log may have been closed, abandoned or deleted while the flush waited.
        flush.run();
      }
      return new ReplicaCommand.Flushed(flush);
    } catch (RuntimeException | Error failure) {
      return new ReplicaCommand.FlushFailed(failure);
    }
  }

  private synchronized void report(ReplicaCommand result) {
    if (!isEnded) {
      self.tell(result);
    }
  }

  /** Discards the result of a running flush, because the actor may have another log by then. */
  synchronized void end() {
    handle.markFlush(false);
    isEnded = true;
  }

  /**
   * Flushes sealed segments in the background, as Kafka does. Recovery then only has to scan the
   * active segment, and the sealed segments' indexes can leave the heap.
   */
  void wantSealed(boolean isAwaited) {
    if (!running
        && log.recoveryPoint() < log.activeBaseOffset()
        && !timers.isTimerActive(ReplicaCommand.RetryFlush.class)) {
      want(log.activeBaseOffset(), isAwaited);
    }
  }

  LogStep<Void> onFlushed(PendingFlush flush) {
    handle.markFlush(false);
    running = false;
    return log.completeFlush(flush);
  }

  /**
   * Schedules a retry if the flush failed because of a resource shortage.
   *
   * @throws RuntimeException for any other failure; after a failed fsync, the kernel may have
   *     dropped the pages, and the state on disk is unknown
   */
  void onFailed(Throwable cause) {
    handle.markFlush(false);
    running = false;
    if (cause instanceof LogFailedException failure) {
      retryLater(failure);
    } else {
      throw cause instanceof RuntimeException failure ? failure : new IllegalStateException(cause);
    }
  }

  /**
   * Schedules a retry after an index could not be written to a full disk. The records' own fsync
   * has not failed, so pending appends keep waiting until their timeouts.
   */
  private void retryLater(LogFailedException failure) {
    failure.requireShortage();
    timers.startSingleTimer(
        ReplicaCommand.RetryFlush.class, new ReplicaCommand.RetryFlush(), RETRY);
  }

  /** Schedules periodic flushes according to {@code flush.ms}. */
  void schedule(long flushMs) {
    if (flushMs >= Durations.MAX_MS) {
      timers.cancel(ReplicaCommand.FlushDue.class);
    } else {
      timers.startTimerWithFixedDelay(
          ReplicaCommand.FlushDue.class,
          new ReplicaCommand.FlushDue(),
          Durations.ofMillis(Math.max(1, flushMs)));
    }
  }
}

package io.milena.replication.actor.replica;

import static io.milena.storage.manifest.LogStep.done;

import akka.actor.typed.ActorRef;
import akka.actor.typed.javadsl.TimerScheduler;
import io.milena.common.EventLog;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.ReplicaCore;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.segment.LogFailedException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * The open log of a {@link ServingReplica} with its replication state, and the steps that follow a
 * change in every role: flushing it, publishing it, and handling a full disk. It is confined to the
 * replica's actor.
 *
 * <p>In fsync mode, the high watermark and the acknowledgements wait for a flush that covers an
 * append, and all appends that arrive during one flush share the next (group commit).
 */
final class ServedLog {

  final ActorRef<ReplicaCommand> self;
  final ReplicaHandle handle;
  final PartitionLog log;
  final ReplicaActor.Environment environment;
  final TimerScheduler<ReplicaCommand> timers;
  final ReplicaCore core;
  final ReplicaFlushes flushes;
  final LogHeap heap;

  /** Runs the background flushes and the file deletions. */
  final Executor io = this::runPaced;

  private boolean hasReportedShortage;

  /** Whether recovered data is being flushed, so that another crash does not rescan it. */
  private boolean settling;

  ServedLog(
      ActorRef<ReplicaCommand> self,
      ReplicaHandle handle,
      PartitionLog log,
      ReplicaConfig config,
      long highWatermark,
      ReplicaActor.Environment environment,
      TimerScheduler<ReplicaCommand> timers) {
    this.self = self;
    this.handle = handle;
    this.log = log;
    this.environment = environment;
    this.timers = timers;
    this.core =
        new ReplicaCore(
            environment.nodeId(),
            handle.partition(),
            log,
            config,
            highWatermark,
            environment.inSync().apply(handle));
    this.heap = new LogHeap(environment.producers());
    this.flushes = new ReplicaFlushes(log, handle, self, timers, environment.flushers().get(), io);
  }

  /** Publishes the first view, and starts to flush what recovery has scanned. */
  void start() {
    publish();
    limitIndexHeap();
    flushes.schedule(core.config().log().flushMs());
    if (log.recoveryPoint() < log.logEndOffset()) {
      settling = true;
      onFlushDue();
    }
  }

  private void runPaced(Runnable task) {
    environment.pacedIo().apply(handle).execute(task);
  }

  TopicPartition partition() {
    return handle.partition();
  }

  /** Returns the monotonic time. */
  long nowNanos() {
    return environment.clock().monotonicNanos();
  }

  /** Returns the wall-clock time. */
  long nowMs() {
    return environment.clock().wallClockMs();
  }

  /** Makes the current state visible to readers. This must precede any acknowledgement of it. */
  void publish() {
    heap.count(log);
    handle.publish(core.view());
  }

  /** Flushes and publishes the records that have been appended or truncated. */
  void onWritten() {
    onSpace();
    flush();
    publish();
  }

  /** Publishes a new high watermark, and acknowledges the appends that have waited for it. */
  void onCommitted() {
    publish();
    core.acknowledge();
  }

  /** While the node has no heap for index entries, they are written to their files sooner. */
  void limitIndexHeap() {
    if (heap.mustShrinkIndexes()) {
      log.shrinkIndexes();
      publish();
    }
  }

  // ---- flushing

  /** Starts the flush that the topic's configuration requires after an append. */
  private void flush() {
    if (core.isFsync() || core.awaitsFlush()) {
      flushIfAwaited();
    } else {
      flushes.wantSealed(false);
    }
  }

  /** Starts a flush if acknowledgements, here or on the leader, are waiting for one. */
  void flushIfAwaited() {
    if (core.awaitsFlush()) {
      flushes.want(log.logEndOffset(), true);
    }
  }

  LogStep<Void> execute(ReplicaCommand.Flushing command) {
    switch (command) {
      case ReplicaCommand.Flushed flushed -> {
        return onFlushed(flushed);
      }
      case ReplicaCommand.FlushFailed failed -> flushes.onFailed(failed.failure());
      case ReplicaCommand.FlushDue _, ReplicaCommand.RetryFlush _ -> onFlushDue();
    }
    return done();
  }

  private LogStep<Void> onFlushed(ReplicaCommand.Flushed flushed) {
    boolean wanted = flushes.isWanted();
    boolean wasAwaited = core.isFsync() || core.durableEndOffset() < log.logEndOffset();
    return flushes.onFlushed(flushed.flush()).thenRun(() -> afterFlush(wanted, wasAwaited));
  }

  private void afterFlush(boolean wanted, boolean wasAwaited) {
    if (settling) {
      settling = false;
      environment.checkpoints().writeSoon();
    }
    if (wasAwaited) {
      core.onLogEnd();
      onCommitted();
      // This also covers a segment that was rolled during the flush.
      flushIfAwaited();
    }
    if (wanted && !core.isFsync() && !flushes.isRunning()) {
      onFlushDue();
    }
  }

  void onFlushDue() {
    if (log.recoveryPoint() < log.logEndOffset()) {
      flushes.want(log.logEndOffset(), core.isFsync());
    }
  }

  // ---- disk space

  /**
   * Handles a full disk. The log has truncated the partial write, so reads continue, and writes
   * resume once space is available.
   *
   * @return the rejection of the append
   * @throws LogFailedException if the failure is not a resource shortage
   */
  AppendOutcome.Rejected onNoSpace(LogFailedException failure) {
    failure.requireShortage();
    handle.diskFull(true);
    if (!hasReportedShortage) {
      hasReportedShortage = true;
      environment.diskSpace().onFull(String.valueOf(failure.getMessage()));
    }
    environment.diskSpace().leaveInSync();
    return new AppendOutcome.Rejected(
        Errors.KAFKA_STORAGE_ERROR, String.valueOf(failure.getMessage()));
  }

  void onSpace() {
    if (hasReportedShortage) {
      hasReportedShortage = false;
      handle.diskFull(false);
      environment.diskSpace().onSpace();
    }
  }

  /** Reports a shortage to the thread that fetches. Some of its batches may have been appended. */
  LogStep<Void> rejectCopy(CompletableFuture<Void> reply, LogFailedException failure) {
    AppendOutcome.Rejected rejection = onNoSpace(failure);
    publish();
    reply.completeExceptionally(rejection.error().exception(rejection.message()));
    return done();
  }

  // ---- deletions

  /** Runs a deletion that the next retention check repeats if a shortage prevents it. */
  <T> LogStep<Void> tryDeletion(LogStep.Part<LogStep<T>> deletion) {
    return LogStep.catching(
            LogFailedException.class,
            () -> deletion.run().then(LogStep::done),
            failure -> done().thenRun(failure::requireShortage))
        .thenRun(this::publish);
  }

  /**
   * Logs the deletions that this replica has copied since its log had the given offsets.
   *
   * @param origin the "leader" or the "source"
   */
  void logCopiedDeletion(long oldStart, long oldEnd, String origin) {
    long end = Math.min(log.logStartOffset(), oldEnd);
    if (end > oldStart) {
      EventLog.log(
          "replicated deletions",
          "Deleted offsets %d to %d of %s because its %s has deleted them"
              .formatted(oldStart, end - 1, handle.partition(), origin));
    }
  }
}

package io.milena.replication.actor;

import io.milena.common.Clock;
import io.milena.metadata.placement.LogSummary;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.LogDirectory;
import io.milena.storage.segment.LogFailedException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the offset checkpoints of a node. If a checkpoint cannot be written, for example on a full
 * disk, this is logged once and retried when the checkpoint is next due. A crash in the meantime
 * only makes the next recovery scan more data.
 */
final class ReplicaCheckpoints {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaCheckpoints.class);

  /**
   * The fraction of time to spend on background checkpoints, each of which covers all partitions.
   */
  private static final double SHARE = 0.1;

  private static final long PAUSE_MAX_MS = 10_000;

  private final LogDirectories directories;
  private final Supplier<Collection<ReplicaHandle>> replicas;
  private final Clock clock;
  private final Executor io;
  private final AtomicReference<@Nullable CompletableFuture<Boolean>> nextWrite =
      new AtomicReference<>();
  private final Set<LogDirectory> failing = new HashSet<>();
  private final Map<LogDirectory, Map<String, Uuid>> writtenTopicIds = new HashMap<>();

  /** The partitions without a replica at startup that the files may still list. */
  private final Set<TopicPartition> obsolete = ConcurrentHashMap.newKeySet();

  private volatile long lastNanos;
  private boolean isStopped;

  ReplicaCheckpoints(
      LogDirectories directories,
      Supplier<Collection<ReplicaHandle>> replicas,
      Clock clock,
      Executor io) {
    this.directories = directories;
    this.replicas = replicas;
    this.clock = clock;
    this.io = io;
  }

  /** Finds the entries of the replicas that were removed before this start. */
  synchronized void findObsoleteEntries(Predicate<TopicPartition> isUnassigned) {
    for (LogDirectory directory : directories.usable()) {
      directories.checkpoints(directory).partitions().filter(isUnassigned).forEach(obsolete::add);
    }
  }

  /**
   * Must be called before a log is created, because after a crash it would inherit the entries of
   * an earlier log with its name. {@link ReplicaRemoval} does the same for the replicas that are
   * removed while the node runs.
   *
   * @return false if such entries remain, because a checkpoint cannot be written
   */
  boolean removeObsoleteEntries(TopicPartition partition) {
    if (!obsolete.contains(partition)) {
      return true;
    }
    synchronized (this) {
      if (obsolete.contains(partition) && writeHighWatermarks() && writeRecoveryPoints()) {
        obsolete.clear();
      }
      return !obsolete.contains(partition);
    }
  }

  /** Writes {@code replication-offset-checkpoint} in every directory. Returns false on failure. */
  synchronized boolean writeHighWatermarks() {
    return everywhere(this::writeHighWatermarks);
  }

  private void writeHighWatermarks(LogDirectory directory) {
    var committed = new LogDirectory.HighWatermarks(new LinkedHashMap<>(), new LinkedHashMap<>());
    LogDirectories.offsetsIn(directory, replicas.get(), offsets -> offsets)
        .forEach((partition, offsets) -> {
          committed.offsets().put(partition, offsets.highWatermark());
          if (offsets.highWatermarkEpoch() != LogSummary.UNKNOWN_EPOCH) {
            committed.epochs().put(partition, offsets.highWatermarkEpoch());
          }
        });
    directory.writeHighWatermarks(committed);
  }

  /**
   * Writes {@code recovery-point-offset-checkpoint} and {@code log-start-offset-checkpoint} in
   * every directory. Returns false on failure.
   */
  synchronized boolean writeRecoveryPoints() {
    long startedAt = clock.monotonicNanos();
    boolean written = everywhere(this::writeRecoveryPoints);
    lastNanos = clock.monotonicNanos() - startedAt;
    return written;
  }

  /** Returns how long to delay a checkpoint, so that one write serves several requests. */
  long pauseMs() {
    return Math.min(PAUSE_MAX_MS, (long) (lastNanos / 1e6 / SHARE));
  }

  private void writeRecoveryPoints(LogDirectory directory) {
    directory.writeRecoveryPoints(offsets(directory, ReplicaHandle.Offsets::recoveryPoint));
    writeLogStartOffsets(directory);
  }

  private void writeLogStartOffsets(LogDirectory directory) {
    List<ReplicaHandle> handles = List.copyOf(replicas.get());
    directory.writeLogStartOffsets(
        LogDirectories.offsetsIn(directory, handles, ReplicaHandle.Offsets::logStartOffset));
    Map<String, Uuid> ids = new HashMap<>();
    handles.forEach(handle -> ids.put(handle.partition().topic(), handle.topicId()));
    if (!ids.equals(writtenTopicIds.get(directory))) {
      directory.writeCheckpointedTopicIds(ids);
      writtenTopicIds.put(directory, ids);
    }
  }

  /**
   * Writes the checkpoints that a moving log needs in its destination. Returns false on failure.
   */
  synchronized boolean writeAll(LogDirectory directory) {
    return attempt(
        directory,
        to -> {
          writeHighWatermarks(to);
          writeLogStartOffsets(to);
        });
  }

  /**
   * Schedules a checkpoint of all offsets, so that the next crash neither repeats a completed
   * recovery nor restores deleted records. Calls that are made while a write is scheduled share
   * that write.
   *
   * @return completes after the write, with false if it failed
   */
  CompletionStage<Boolean> writeRecoveryPointsSoon() {
    CompletableFuture<Boolean> written = new CompletableFuture<>();
    CompletableFuture<Boolean> scheduled = nextWrite.compareAndExchange(null, written);
    if (scheduled != null) {
      return scheduled;
    }
    return written.completeAsync(
        () -> {
          nextWrite.set(null);
          // After a truncation, the old high watermark would look like a loss of records.
          boolean hasHighWatermarks = writeHighWatermarks();
          return writeRecoveryPoints() && hasHighWatermarks;
        },
        clock.delayed(pauseMs(), io));
  }

  private Map<TopicPartition, Long> offsets(
      LogDirectory directory, Function<ReplicaHandle.Offsets, Long> offsetOf) {
    return LogDirectories.offsetsIn(directory, replicas.get(), offsetOf);
  }

  private boolean everywhere(Consumer<LogDirectory> write) {
    boolean written = true;
    for (LogDirectory directory : directories.usable()) {
      written &= attempt(directory, write);
    }
    return written;
  }

  /** Fails all later writes, such as a delayed one, because the node releases its directories. */
  synchronized void stop() {
    isStopped = true;
  }

  private boolean attempt(LogDirectory directory, Consumer<LogDirectory> write) {
    if (isStopped) {
      return false;
    }
    try {
      write.accept(directory);
      if (failing.remove(directory)) {
        LOG.info("Checkpoints can be written again in {}", directory.path());
      }
      return true;
    } catch (LogFailedException failure) {
      if (directories.check(directory) && failing.add(directory)) {
        LOG.warn("Failed to write a checkpoint, will retry: {}", failure.getMessage());
      }
      return false;
    }
  }
}

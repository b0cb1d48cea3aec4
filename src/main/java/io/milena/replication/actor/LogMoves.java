package io.milena.replication.actor;

import io.milena.common.Clock;
import io.milena.common.threads.Threads;
import io.milena.replication.ReplicaRole;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.LogDirectory;
import io.milena.storage.LogMove;
import io.milena.storage.OldFiles;
import io.milena.storage.compaction.ByteRateCompactionThrottle;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.LogView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves logs between the directories of a node (AlterReplicaLogDirs, KIP-113). Moves run
 * sequentially on a dedicated thread, which exits when none remain. A log stays readable and
 * writable during its move. If a move fails, the error is logged, the log stays where it is, and
 * any corruption that caused the failure is repaired. This corresponds to Kafka's
 * ReplicaAlterLogDirsThread. This class is thread-safe.
 */
public final class LogMoves {

  private static final Logger LOG = LoggerFactory.getLogger(LogMoves.class);

  /** The maximum attempts to copy a log that is truncated or grows too fast during the copy. */
  private static final int ATTEMPTS_MAX = 100;

  /** How long shutdown waits for the thread. A copy reacts within 0.1 s. */
  private static final long STOP_TIMEOUT_MS = 5_000;

  private final AssignedReplicas replicas;
  private final LogDirectories directories;
  private final ReplicaCheckpoints checkpoints;
  private final Clock clock;
  private final Executor io;

  /** Guarded by this, like the following fields. */
  private long bytesPerSecond;

  /** The moves in request order. */
  private final Map<TopicPartition, Move> moves = new LinkedHashMap<>();

  /** The partitions whose last move has failed. Removing a replica cancels its move. */
  private final Set<TopicPartition> failedMoves = new HashSet<>();

  /** The move that the thread has taken last, which may have been cancelled since. */
  private @Nullable Move current;

  private @Nullable Thread thread;
  private boolean stopped;

  /** A running or queued move. */
  private static final class Move {
    final ReplicaHandle handle;
    final LogDirectory target;
    final ByteRateCompactionThrottle pace;
    volatile @Nullable LogMove running;
    volatile boolean cancelled;

    /** The limit of this move alone, guarded by the {@link LogMoves}. */
    long bytesPerSecondMax;

    Move(ReplicaHandle handle, LogDirectory target, ByteRateCompactionThrottle pace) {
      this.handle = handle;
      this.target = target;
      this.pace = pace;
    }
  }

  /**
   * The progress of a move.
   *
   * @param target the destination directory
   * @param copiedBytes the bytes copied so far
   * @param offsetLag the number of offsets by which the copy lags behind the log
   */
  public record Moving(
      TopicPartition partition, LogDirectory target, long copiedBytes, long offsetLag) {}

  /**
   * Creates a mover.
   *
   * @param io the executor that deletes the old files
   * @param bytesPerSecond {@code replica.alter.log.dirs.io.max.bytes.per.second}
   */
  LogMoves(
      AssignedReplicas replicas,
      LogDirectories directories,
      ReplicaCheckpoints checkpoints,
      Clock clock,
      Executor io,
      long bytesPerSecond) {
    this.replicas = replicas;
    this.directories = directories;
    this.checkpoints = checkpoints;
    this.clock = clock;
    this.io = io;
    this.bytesPerSecond = bytesPerSecond;
  }

  /** Sets the rate limit for current and future moves. */
  public synchronized void bytesPerSecond(long newest) {
    bytesPerSecond = newest;
    moves.values().forEach(move -> limit(move, move.bytesPerSecondMax));
  }

  private void limit(Move move, long bytesPerSecondMax) {
    move.bytesPerSecondMax = bytesPerSecondMax;
    move.pace.bytesPerSecond((double) Math.min(bytesPerSecond, bytesPerSecondMax));
  }

  /**
   * Starts moving a partition's log to another directory of this node (KIP-113). If the node has no
   * replica of the partition, the directory is remembered for a future one. Specifying the log's
   * current directory cancels a move in progress.
   *
   * @param path the destination, which must be one of {@link LogDirectories#paths}
   * @param bytesPerSecondMax a positive limit that applies in addition to that of the node
   * @return NONE if the move was started, otherwise the error
   */
  public Errors request(TopicPartition partition, String path, long bytesPerSecondMax) {
    if (!LogFiles.isMovable(partition)) {
      return Errors.INVALID_TOPIC_EXCEPTION;
    }
    if (directories.paths().stream().noneMatch(known -> known.toString().equals(path))) {
      return Errors.LOG_DIR_NOT_FOUND;
    }
    LogDirectory target = directories.at(path);
    if (target == null) {
      return Errors.KAFKA_STORAGE_ERROR;
    }
    if (directories.isCordoned(target.path())) {
      return Errors.INVALID_REPLICA_ASSIGNMENT;
    }
    ReplicaHandle handle = replicas.find(partition);
    if (handle == null) {
      directories.prefer(partition, target);
      return Errors.REPLICA_NOT_AVAILABLE;
    }
    if (handle.view().role() == ReplicaRole.OFFLINE) {
      return Errors.KAFKA_STORAGE_ERROR;
    }
    move(handle, target, bytesPerSecondMax);
    return Errors.NONE;
  }

  /**
   * Queues a move without blocking. It replaces a move of the same log to another directory.
   *
   * @param bytesPerSecondMax a limit for this move that applies in addition to the general one
   */
  synchronized void move(ReplicaHandle handle, LogDirectory target, long bytesPerSecondMax) {
    Move present = moves.get(handle.partition());
    if (present != null && present.handle == handle && present.target.equals(target)) {
      limit(present, bytesPerSecondMax);
      return;
    }
    cancel(handle.partition());
    // A cancelled move can still complete, and must then be undone.
    boolean mayStillMove = current != null && current.handle == handle;
    if (stopped || (target.equals(handle.directory()) && !mayStillMove)) {
      return;
    }
    Move move =
        new Move(handle, target, new ByteRateCompactionThrottle(clock, (double) bytesPerSecond));
    limit(move, bytesPerSecondMax);
    moves.put(handle.partition(), move);
    if (thread == null) {
      thread = Threads.platform("log-mover").start(this::work);
    }
  }

  /** Restarts the moves that the last shutdown or crash interrupted. This method blocks on I/O. */
  void resume() {
    for (LogDirectory directory : directories.usable()) {
      try {
        for (TopicPartition partition :
            directory.removeFutures(each -> isOnline(replicas.find(each)))) {
          ReplicaHandle handle = replicas.find(partition);
          if (handle != null) {
            move(handle, directory, Long.MAX_VALUE);
          }
        }
      } catch (LogFailedException failure) {
        LOG.warn("Failed to resume moving a log: {}", failure.getMessage());
        directories.check(directory);
      }
    }
  }

  private static boolean isOnline(@Nullable ReplicaHandle handle) {
    return handle != null && handle.view().role() != ReplicaRole.OFFLINE;
  }

  /** Cancels the move of a partition's log, if there is one. */
  synchronized void cancel(TopicPartition partition) {
    failedMoves.remove(partition);
    Move move = moves.remove(partition);
    if (move != null) {
      move.cancelled = true;
      move.pace.stop();
    }
  }

  /** Returns whether the last move of a partition's log has failed. */
  public synchronized boolean hasFailed(TopicPartition partition) {
    return failedMoves.contains(partition);
  }

  /** Returns false for a cancelled move, which fails if its topic has been deleted. */
  private synchronized boolean onFailure(Move move) {
    if (!move.cancelled) {
      failedMoves.add(move.handle.partition());
    }
    return !move.cancelled;
  }

  /** Returns the progress of all running and queued moves. */
  public synchronized Collection<Moving> moving() {
    List<Moving> all = new ArrayList<>();
    for (Move move : moves.values()) {
      if (move.target.equals(move.handle.directory())) {
        continue;
      }
      LogMove running = move.running;
      long end = move.handle.view().log().logEndOffset();
      all.add(
          running == null
              ? new Moving(move.handle.partition(), move.target, 0, end)
              : new Moving(
                  move.handle.partition(),
                  move.target,
                  running.copiedBytes(),
                  Math.max(0, end - running.copiedToOffset())));
    }
    return all;
  }

  /** Stops all moves, and marks the unfinished ones so that the next startup restarts them. */
  void stop() {
    Thread running;
    List<Move> interrupted;
    synchronized (this) {
      stopped = true;
      interrupted = List.copyOf(moves.values());
      moves.values().forEach(move -> move.pace.stop());
      running = thread;
    }
    if (running != null) {
      try {
        running.join(STOP_TIMEOUT_MS);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }
    for (Move move : interrupted) {
      try {
        if (!move.target.equals(move.handle.directory())) {
          move.target.markPendingMove(move.handle.partition());
        }
      } catch (LogFailedException failure) {
        LOG.warn(
            "The move of {} will not resume after the restart: {}",
            move.handle.partition(),
            failure.getMessage());
      }
    }
  }

  private void work() {
    for (Move move = next(); move != null; move = next()) {
      try {
        run(move);
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      } catch (IOException | RuntimeException failure) {
        if (!onFailure(move)) {
          continue;
        }
        LOG.error(
            "Failed to move {} from {} to {}; the log stays where it is: {}",
            move.handle.partition(),
            pathOf(move.handle.directory()),
            move.target.path(),
            failure.getMessage(),
            failure instanceof LogFailedException || failure instanceof IOException
                ? null
                : failure);
      } finally {
        ReplicaAssignment.of(move.handle).announceMove(null);
        synchronized (this) {
          moves.remove(move.handle.partition(), move);
        }
      }
    }
  }

  /** Returns the next move, or null if the thread should exit. */
  private synchronized @Nullable Move next() {
    current = stopped || moves.isEmpty() ? null : moves.values().iterator().next();
    if (current == null) {
      thread = null;
    }
    return current;
  }

  private synchronized boolean isActive(Move move) {
    return !stopped && !move.cancelled;
  }

  private void run(Move move) throws IOException, InterruptedException {
    ReplicaHandle handle = move.handle;
    if (move.target.equals(handle.directory())) {
      return;
    }
    LogMove running =
        handle.ask(new ReplicaCommand.BeginMove(move.target, new CompletableFuture<>()));
    move.running = running;
    boolean moved = false;
    try {
      for (int attempt = 0; !moved && isActive(move); attempt++) {
        if (attempt == ATTEMPTS_MAX) {
          throw new IOException("it grows faster than it can be copied");
        }
        moved = running.copy(move.pace) && isActive(move) && finish(move, running);
      }
    } catch (IOException failure) {
      // The copy ends before the first batch that could not be read. The repair verifies that
      // batch, and changes nothing if the failure had another cause.
      LogView log = handle.view().log();
      long offset = Math.max(running.copiedToOffset(), log.logStartOffset());
      if (offset < log.logEndOffset()) {
        var _ = handle.onCorruptRead(offset);
      }
      throw failure;
    } finally {
      if (!moved) {
        running.abandon();
      }
    }
  }

  private boolean finish(Move move, LogMove running) throws IOException, InterruptedException {
    ReplicaHandle handle = move.handle;
    LogDirectory from = handle.directory();
    // Write the checkpoint before the rename. Otherwise a crash could lose the high watermark.
    ReplicaAssignment assignment = ReplicaAssignment.of(handle);
    assignment.announceMove(move.target);
    if (!checkpoints.write(move.target)) {
      throw new IOException("its checkpoints cannot be written");
    }
    Optional<OldFiles> left =
        handle.ask(
            new ReplicaCommand.FinishMove(
                running, () -> assignment.placeIn(move.target), new CompletableFuture<>()));
    if (left.isEmpty()) {
      return false;
    }
    checkpoints.write();
    LOG.info("Moved {} from {} to {}", handle.partition(), pathOf(from), move.target.path());
    remove(left.get(), move);
    return true;
  }

  private static String pathOf(@Nullable LogDirectory directory) {
    return directory == null ? "its directory" : directory.path().toString();
  }

  private void remove(OldFiles left, Move move) {
    try {
      left.markForDeletion();
      move.target.completeMove(move.handle.partition());
    } catch (LogFailedException failure) {
      LOG.warn(
          "Failed to rename a moved log's old directory; the next startup removes it: {}",
          failure.getMessage());
    }
    clock
        .delayed(left.delayMs(), io)
        .execute(() -> {
          try {
            left.delete();
          } catch (LogFailedException failure) {
            LOG.warn(
                "Failed to delete a moved log's old directory; the next startup removes it: {}",
                failure.getMessage());
          }
        });
  }
}

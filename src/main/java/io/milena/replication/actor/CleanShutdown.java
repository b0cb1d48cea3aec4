package io.milena.replication.actor;

import io.milena.common.Clock;
import io.milena.replication.ReplicaRole;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.LogDirectory;
import io.milena.storage.segment.LogFailedException;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes the logs at shutdown, and records a clean shutdown in each directory whose logs all closed
 * successfully, so that the next startup skips recovery there. An instance is used once, and blocks
 * the calling thread.
 */
final class CleanShutdown {

  private static final Logger LOG = LoggerFactory.getLogger(CleanShutdown.class);

  private final Collection<ReplicaHandle> replicas;
  private final LogDirectories directories;
  private final ReplicaCheckpoints checkpoints;
  private final Clock clock;

  /** The directories with a log that needs recovery at the next startup. */
  private final Set<LogDirectory> unclean = new HashSet<>();

  CleanShutdown(
      Collection<ReplicaHandle> replicas,
      LogDirectories directories,
      ReplicaCheckpoints checkpoints,
      Clock clock) {
    this.clock = clock;
    this.replicas = replicas;
    this.directories = directories;
    this.checkpoints = checkpoints;
  }

  /**
   * Closes all logs and writes the checkpoints.
   *
   * @param onProgress receives the number of closed logs and the total
   */
  void run(BiConsumer<Integer, Integer> onProgress) {
    checkpoints.write(); // The process may be killed before it has closed all logs.
    await(beginToClose(), onProgress);
    if (checkpoints.write()) {
      markDirectories();
    }
  }

  private Map<ReplicaHandle, CompletableFuture<Void>> beginToClose() {
    Map<ReplicaHandle, CompletableFuture<Void>> closing = new LinkedHashMap<>();
    for (ReplicaHandle handle : replicas) {
      CompletableFuture<Void> done = new CompletableFuture<>();
      if (handle.tell(new ReplicaCommand.Close(done))) {
        closing.put(handle, done);
      } else {
        // The log could not be opened, so it may still need recovery.
        noteUnclean(handle);
      }
    }
    return closing;
  }

  private void await(
      Map<ReplicaHandle, CompletableFuture<Void>> closing,
      BiConsumer<Integer, Integer> onProgress) {
    int closed = 0;
    for (Map.Entry<ReplicaHandle, CompletableFuture<Void>> entry : closing.entrySet()) {
      try {
        clock.await(entry.getValue());
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        noteUnclean(entry.getKey());
      } catch (ExecutionException failure) {
        noteUnclean(entry.getKey());
        if (entry.getKey().view().role() != ReplicaRole.OFFLINE) {
          LOG.error("Failed to close a log cleanly: {}", failure.getMessage());
        }
      }
      onProgress.accept(++closed, closing.size());
    }
  }

  private void noteUnclean(ReplicaHandle handle) {
    LogDirectory directory = handle.directory();
    if (directory != null) {
      unclean.add(directory);
    }
  }

  private void markDirectories() {
    for (LogDirectory directory : directories.usable()) {
      if (!unclean.contains(directory)) {
        try {
          directory.markCleanShutdown();
        } catch (LogFailedException failure) {
          LOG.warn(
              "Failed to mark the shutdown as clean; the next startup recovers the logs: {}",
              failure.getMessage());
        }
      }
    }
  }
}

package io.milena.replication.actor;

import io.milena.storage.LogDirectory;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Paces background tasks: only a few of each log directory are in progress at once, and the others
 * wait in order. The pace therefore follows the speed of each disk, and a stalled disk delays only
 * its own tasks. Callers must limit the number of waiting tasks per replica. Thread-safe.
 */
final class DirectoryQueues {

  /** A task that may continue on another thread. */
  interface Task {
    /**
     * Starts the task without blocking or throwing.
     *
     * @param onEnded must be called exactly once, on any thread
     */
    void start(Runnable onEnded);
  }

  private final int inProgressMax;

  /** Guarded by this. */
  private final Map<@Nullable LogDirectory, DirectoryQueue> queues = new HashMap<>();

  /**
   * @param inProgressMax the number of tasks of one directory that may be in progress at once
   */
  DirectoryQueues(int inProgressMax) {
    this.inProgressMax = inProgressMax;
  }

  /** Starts a task now, or when earlier tasks of its directory have ended. */
  void submit(@Nullable LogDirectory directory, Task task) {
    DirectoryQueue queue;
    synchronized (this) {
      queue = queues.computeIfAbsent(directory, _ -> new DirectoryQueue());
    }
    queue.add(task);
  }

  /** Returns an executor that passes the tasks of a directory to a pool. */
  Executor executor(@Nullable LogDirectory directory, Executor pool) {
    return work ->
        submit(
            directory,
            onEnded -> {
              try {
                pool.execute(() -> {
                  try {
                    work.run();
                  } finally {
                    onEnded.run();
                  }
                });
              } catch (RejectedExecutionException stopping) {
                onEnded.run(); // The logs are closed before the pool shuts down.
              }
            });
  }

  private final class DirectoryQueue {
    private final ArrayDeque<Task> waiting = new ArrayDeque<>();
    private int inProgress;

    /** Prevents a recursion when many tasks end within their start. */
    private boolean isStarting;

    void add(Task task) {
      synchronized (this) {
        waiting.add(task);
      }
      startTasks();
    }

    private void onEnded() {
      synchronized (this) {
        inProgress--;
      }
      startTasks();
    }

    private void startTasks() {
      for (Task task = next(false); task != null; task = next(true)) {
        task.start(this::onEnded);
      }
    }

    private synchronized @Nullable Task next(boolean isCallerStarting) {
      if (isStarting && !isCallerStarting) {
        return null;
      }
      Task task = inProgress < inProgressMax ? waiting.poll() : null;
      isStarting = task != null;
      if (isStarting) {
        inProgress++;
      }
      return task;
    }
  }
}

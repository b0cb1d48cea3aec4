package io.milena.node;

import io.milena.common.CarrierThread;
import io.milena.common.threads.OnDemandExecutor;
import io.milena.common.threads.PoolSize;
import io.milena.node.disks.LogLoaders;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The thread pools for the disk operations of one incarnation of a node. Threads start on demand,
 * and excess tasks are queued. The queues hold at most a few tasks per partition, because a
 * partition never has two pending tasks of the same kind.
 *
 * @param io runs background work: checkpoints, flushes and file deletion
 * @param openers opens and recovers logs
 * @param flushers flushes logs in fsync mode
 */
record NodeThreads(ExecutorService io, LogLoaders openers, ExecutorService flushers) {

  /**
   * @param openers the number of logs to open concurrently
   */
  static NodeThreads of(int openers) {
    OnDemandExecutor flushing =
        new OnDemandExecutor(PoolSize.FLUSHES.threads(), CarrierThread.factory("milena-flush"));
    flushing.setElastic(true);
    return new NodeThreads(
        new OnDemandExecutor(PoolSize.IO.threads(), CarrierThread.factory("milena-io")),
        new LogLoaders(openers),
        flushing);
  }

  /** Changes the number of logs that are opened concurrently. */
  void resizeOpeners(int threads) {
    openers.resize(threads);
  }

  /**
   * Shuts the pools down after their queued tasks. After a failed startup, it interrupts the tasks
   * instead, and waits for them, because the recovery of logs may still be writing files.
   */
  void stop(ShutdownStack.Reason reason) throws InterruptedException, TimeoutException {
    List<ExecutorService> pools = List.of(io, flushers, openers);
    if (reason != ShutdownStack.Reason.FAILED_STARTUP) {
      pools.forEach(ExecutorService::shutdown);
      return;
    }
    pools.forEach(ExecutorService::shutdownNow);
    for (ExecutorService pool : pools) {
      if (!pool.awaitTermination(ShutdownStack.TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        throw new TimeoutException();
      }
    }
  }
}

package io.milena.replication.actor;

import io.milena.common.CarrierThread;
import io.milena.common.Clock;
import io.milena.common.threads.OnDemandExecutor;
import io.milena.common.threads.PoolSize;
import io.milena.common.threads.Threads;
import io.milena.storage.journal.JournalThreads;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * The executors for the blocking work of a node's replicas. A simulation replaces them with its
 * event queue.
 *
 * @param openers opens and recovers logs, one per thread
 * @param io runs background flushes, checkpoints and file deletions
 * @param flushers returns the executor for the flushes of one replica in fsync mode
 * @param journals does the work of the log directories' journals
 * @param repairs runs repairs and verifications, which can wait long for other nodes
 * @param elections runs the elections that compare logs, which also wait for other nodes
 */
public record ReplicaThreads(
    Executor openers,
    Executor io,
    Supplier<Executor> flushers,
    JournalThreads journals,
    Executor repairs,
    Executor elections) {

  /**
   * The background flushes and deletions of one directory that may occupy {@code io} threads. A
   * stalled disk leaves threads for the others.
   */
  static final int IO_TASKS_PER_DIRECTORY = PoolSize.IO.threads() / 2;

  /** More than one, so that a slow response of one node does not delay all other work. */
  private static final int POOL_THREADS = PoolSize.REPAIRS.threads();

  /**
   * Returns the executors of a real node. The threads for journals, repairs and elections exist
   * only while they have work, and are never interrupted, because that would close log files.
   *
   * @param flusher runs the flushes of fsync mode; see {@link FlushRounds}
   */
  public static ReplicaThreads of(Executor openers, Executor io, Executor flusher, Clock clock) {
    // A group must not queue behind the syncs of segments.
    OnDemandExecutor groups =
        new OnDemandExecutor(PoolSize.FLUSHES.threads(), CarrierThread.factory("milena-journal"));
    groups.setElastic(true);
    return new ReplicaThreads(
        openers,
        io,
        new FlushRounds(flusher, clock)::forReplica,
        new JournalThreads(groups, flusher, clock),
        Threads.pool("repair", POOL_THREADS),
        Threads.pool("election", POOL_THREADS));
  }
}

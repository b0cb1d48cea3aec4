package io.milena.node.disks;

import io.milena.common.CarrierThread;
import io.milena.common.ElasticExecutor;
import java.lang.management.ManagementFactory;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The threads that open and recover logs. During the startup, {@code
 * num.recovery.threads.per.data.dir} is a strict limit, because recovery is expected to be slow. A
 * thread also runs the actor to which it hands a log, which costs less than waking another one.
 */
public final class LogLoaders extends ElasticExecutor {

  /** The CPU time that counts as work. A blocked thread may use a little, to retry its request. */
  private static final long WORK_NANOS = 20_000_000;

  private final Set<Thread> busy = ConcurrentHashMap.newKeySet();

  /** Creates a pool that opens this many logs at a time. */
  public LogLoaders(int threads) {
    super(threads, CarrierThread.factory("milena-log-loader"));
    setElastic(false);
  }

  @Override
  protected void beforeExecute(Thread thread, Runnable task) {
    busy.add(thread);
  }

  @Override
  protected void afterExecute(Runnable task, @Nullable Throwable failure) {
    busy.remove(Thread.currentThread());
    super.afterExecute(task, failure);
  }

  /** Returns a number that stays the same only while no thread gets any work done. */
  long work() {
    long work = getCompletedTaskCount();
    for (Thread thread : busy) {
      work += ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.threadId()) / WORK_NANOS;
    }
    return work;
  }
}

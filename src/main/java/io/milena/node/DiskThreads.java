package io.milena.node;

import io.milena.common.ElasticExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Up to so many threads, which end when they have had nothing to do for a while; more tasks wait.
 * Where the process gets no further thread those that are there do the work, and where there is
 * none whoever asks for it: a log that is never closed would hold up a node's stop for ever.
 */
final class DiskThreads extends ElasticExecutor {

  private static final Logger LOG = LoggerFactory.getLogger(DiskThreads.class);

  private final AtomicBoolean isShort = new AtomicBoolean();

  DiskThreads(int threads, ThreadFactory factory) {
    super(threads, factory);
    setElastic(false);
    allowCoreThreadTimeOut(true);
  }

  @Override
  public void execute(Runnable task) {
    try {
      super.execute(task);
    } catch (
        OutOfMemoryError withoutThread) { // Java's word for it; the heap's own ends the process.
      if (!isShort.getAndSet(true)) {
        LOG.warn(
            "no more threads can be had, so that work with the disks takes longer: raise the limit"
                + " of threads (ulimit -u, TasksMax, pids.max) and restart the node");
      }
      if (getPoolSize() == 0 || !getQueue().offer(task)) {
        task.run();
      }
    }
  }
}

package io.milena.common.threads;

import io.milena.common.ElasticExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A bounded thread pool whose idle threads time out, and which queues excess tasks. If the process
 * cannot create another thread, the existing threads do the work, and if there are none, the caller
 * does. Otherwise a log that is never closed would block the node's shutdown forever.
 */
public final class OnDemandExecutor extends ElasticExecutor {

  private static final Logger LOG = LoggerFactory.getLogger(OnDemandExecutor.class);

  private final AtomicBoolean isShortageLogged = new AtomicBoolean();

  /** Creates a pool that adds no threads while its tasks block; see {@link #setElastic}. */
  public OnDemandExecutor(int threads, ThreadFactory factory) {
    super(threads, factory);
    setElastic(false);
    allowCoreThreadTimeOut(true);
  }

  @Override
  public void execute(Runnable task) {
    try {
      super.execute(task);
    } catch (OutOfMemoryError withoutThread) { // A thread limit; a full heap ends the process.
      if (!isShortageLogged.getAndSet(true)) {
        LOG.warn(
            "Cannot create more threads, so disk operations will be slower: raise the limit"
                + " of threads (ulimit -u, TasksMax, pids.max) and restart the node");
      }
      if (getPoolSize() == 0 || !getQueue().offer(task)) {
        task.run();
      }
    }
  }
}

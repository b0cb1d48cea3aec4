package io.milena.replication.actor;

import akka.dispatch.DispatcherPrerequisites;
import akka.dispatch.ExecutorServiceConfigurator;
import akka.dispatch.ExecutorServiceFactory;
import com.typesafe.config.Config;
import io.milena.common.CarrierThread;
import io.milena.common.ElasticExecutor;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * Configures the executor of the replica and share dispatchers. A mailbox that is scheduled by a
 * {@link CarrierThread} (a network event loop) runs on that thread, and one that is scheduled by
 * any other thread runs on a small pool. If the actor is already running elsewhere, the message is
 * only enqueued, so an actor still runs on one thread at a time.
 *
 * <p>The {@code threads} setting is the size of the pool while no actor is blocked. With {@code
 * only-loops}, other carrier threads use the pool too, so an actor never runs within a call of
 * {@code tell}.
 */
public final class CarrierExecutorConfigurator extends ExecutorServiceConfigurator {

  private final int threads;
  private final boolean isOnlyOnLoops;

  public CarrierExecutorConfigurator(Config config, DispatcherPrerequisites prerequisites) {
    super(config, prerequisites);
    this.threads = config.getInt("threads");
    this.isOnlyOnLoops = config.getBoolean("only-loops");
  }

  @Override
  public ExecutorServiceFactory createExecutorServiceFactory(
      String id, ThreadFactory threadFactory) {
    return () -> new CarrierExecutor(new ElasticExecutor(threads, threadFactory), isOnlyOnLoops);
  }

  private static final class CarrierExecutor extends AbstractExecutorService {
    private final ExecutorService pool;
    private final boolean isOnlyOnLoops;

    CarrierExecutor(ExecutorService pool, boolean isOnlyOnLoops) {
      this.pool = pool;
      this.isOnlyOnLoops = isOnlyOnLoops;
    }

    @Override
    public void execute(Runnable task) {
      if (!(Thread.currentThread() instanceof CarrierThread carrier
          && (carrier.isLoop() || !isOnlyOnLoops)
          && carrier.carry(task))) {
        pool.execute(task);
      }
    }

    @Override
    public void shutdown() {
      pool.shutdown();
    }

    @Override
    public List<Runnable> shutdownNow() {
      return pool.shutdownNow();
    }

    @Override
    public boolean isShutdown() {
      return pool.isShutdown();
    }

    @Override
    public boolean isTerminated() {
      return pool.isTerminated();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
      return pool.awaitTermination(timeout, unit);
    }
  }
}

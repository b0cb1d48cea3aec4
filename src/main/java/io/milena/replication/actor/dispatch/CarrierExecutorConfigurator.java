package io.milena.replication.actor.dispatch;

import akka.dispatch.DispatcherPrerequisites;
import akka.dispatch.ExecutorServiceConfigurator;
import akka.dispatch.ExecutorServiceFactory;
import com.typesafe.config.Config;
import io.milena.common.CarrierThread;
import io.milena.common.threads.OnDemandExecutor;
import io.milena.common.threads.PoolSize;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Configures the executor of the replica and coordinator dispatchers. A mailbox that is scheduled
 * by a {@link CarrierThread} (a network event loop) runs on that thread, and one that is scheduled
 * by any other thread runs on a pool. If the actor is already running elsewhere, the message is
 * only enqueued, so an actor still runs on one thread at a time.
 *
 * <p>With the setting {@code only-loops}, other carrier threads use the pool too, so an actor never
 * runs within a call of {@code tell}.
 *
 * <p>An actor that has a slow message runs on a second pool, whose threads exist only while they
 * have work; see {@link CarrierMailbox}. With {@code background-blocks}, that pool adds threads
 * while its actors wait for a disk. Otherwise its size limits the CPU that slow messages can use.
 */
public final class CarrierExecutorConfigurator extends ExecutorServiceConfigurator {

  private final boolean isOnlyOnLoops;
  private final boolean blocksInBackground;

  public CarrierExecutorConfigurator(Config config, DispatcherPrerequisites prerequisites) {
    super(config, prerequisites);
    this.isOnlyOnLoops = config.getBoolean("only-loops");
    this.blocksInBackground = config.getBoolean("background-blocks");
  }

  @Override
  public ExecutorServiceFactory createExecutorServiceFactory(
      String id, ThreadFactory threadFactory) {
    return () ->
        new CarrierExecutor(
            foregroundPool(threadFactory), backgroundPool(id, threadFactory), isOnlyOnLoops);
  }

  /** It keeps its threads, so that actors still run if the process can create no more. */
  private static ExecutorService foregroundPool(ThreadFactory threadFactory) {
    OnDemandExecutor pool = new OnDemandExecutor(PoolSize.ACTORS.threads(), threadFactory);
    pool.allowCoreThreadTimeOut(false);
    pool.setElastic(true);
    return pool;
  }

  private ExecutorService backgroundPool(String id, ThreadFactory threadFactory) {
    PoolSize size =
        blocksInBackground ? PoolSize.BLOCKING_BACKGROUND : PoolSize.COMPUTING_BACKGROUND;
    AtomicInteger number = new AtomicInteger();
    OnDemandExecutor pool =
        new OnDemandExecutor(
            size.threads(),
            task -> {
              Thread thread = threadFactory.newThread(task);
              thread.setName(id + "-background-" + number.incrementAndGet());
              return thread;
            });
    pool.setElastic(blocksInBackground);
    return pool;
  }

  private static final class CarrierExecutor extends AbstractExecutorService {
    private final ExecutorService pool;
    private final ExecutorService background;
    private final boolean isOnlyOnLoops;

    CarrierExecutor(ExecutorService pool, ExecutorService background, boolean isOnlyOnLoops) {
      this.background = background;
      this.pool = pool;
      this.isOnlyOnLoops = isOnlyOnLoops;
    }

    @Override
    public void execute(Runnable task) {
      if (CarrierMailbox.schedule(task)) {
        background.execute(task);
      } else if (!(Thread.currentThread() instanceof CarrierThread carrier
          && (carrier.isLoop() || !isOnlyOnLoops)
          && carrier.carry(task))) {
        pool.execute(task);
      }
    }

    @Override
    public void shutdown() {
      pool.shutdown();
      background.shutdown();
    }

    @Override
    public List<Runnable> shutdownNow() {
      return Stream.concat(pool.shutdownNow().stream(), background.shutdownNow().stream()).toList();
    }

    @Override
    public boolean isShutdown() {
      return pool.isShutdown();
    }

    @Override
    public boolean isTerminated() {
      return pool.isTerminated() && background.isTerminated();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
      return pool.awaitTermination(timeout / 2, unit)
          && background.awaitTermination(timeout / 2, unit);
    }
  }
}

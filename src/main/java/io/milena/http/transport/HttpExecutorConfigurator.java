package io.milena.http.transport;

import akka.dispatch.DispatcherPrerequisites;
import akka.dispatch.ExecutorServiceConfigurator;
import akka.dispatch.ExecutorServiceFactory;
import com.typesafe.config.Config;
import io.milena.common.CarrierThread;
import io.milena.common.ElasticExecutor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The executor of the HTTP dispatcher. What one of its threads hands over while it has nothing else
 * to do afterwards is done by the same thread next, so that a request goes from its bytes to its
 * answer without waking another thread; and the threads carry the replica actors they talk to, as
 * network loops do. Everything else goes through one queue, unbounded like the mailboxes that it
 * holds: each of them is in it once. The pool grows while its threads block on a slow disk.
 *
 * <p>Configuration: {@code threads-min}, and {@code threads-per-core} where that is more.
 */
public final class HttpExecutorConfigurator extends ExecutorServiceConfigurator {

  /** So often a thread takes what it has handed to itself before it looks at the queue again. */
  private static final int STRAIGHT_MAX = 64;

  /** Deep enough for Akka HTTP to parse all the requests of one piece: see {@link SocketStage}. */
  private static final long STACK_BYTES = 4 << 20;

  private final int threads;

  public HttpExecutorConfigurator(Config config, DispatcherPrerequisites prerequisites) {
    super(config, prerequisites);
    this.threads =
        Math.max(
            config.getInt("threads-min"),
            config.getInt("threads-per-core") * Runtime.getRuntime().availableProcessors());
  }

  @Override
  public ExecutorServiceFactory createExecutorServiceFactory(
      String id, ThreadFactory threadFactory) {
    return () -> executor(threads);
  }

  static ExecutorService executor(int threads) {
    return new Pool(threads);
  }

  private static final class Worker extends CarrierThread {
    private final Pool pool;
    private @Nullable Runnable next;

    Worker(Pool pool, Runnable task, String name) {
      super(task, name, STACK_BYTES);
      this.pool = pool;
      setDaemon(true);
    }

    @Override
    public boolean carry(Runnable task) {
      // The replica may block on its disk, and the task that was to follow must not wait for that.
      Runnable following = next;
      if (following != null && !pool.isShutdown()) {
        next = null;
        pool.enqueue(following);
      }
      return super.carry(task);
    }
  }

  private static final class Pool extends ElasticExecutor {

    private static final AtomicInteger NUMBER = new AtomicInteger();

    Pool(int threads) {
      super(threads, Thread::new);
      setThreadFactory(
          task -> new Worker(this, task, "milena-http-worker-" + NUMBER.incrementAndGet()));
    }

    @Override
    public void execute(Runnable task) {
      if (Thread.currentThread() instanceof Worker worker
          && worker.pool == this
          && worker.next == null) {
        worker.next = task;
      } else {
        enqueue(task);
      }
    }

    void enqueue(Runnable task) {
      super.execute(task);
    }

    @Override
    protected void afterExecute(Runnable done, @Nullable Throwable thrown) {
      Worker worker = (Worker) Thread.currentThread();
      Runnable task = worker.next;
      for (int straight = 0; task != null; straight++) {
        worker.next = null;
        if (straight == STRAIGHT_MAX && !isShutdown()) {
          enqueue(task);
        } else {
          run(task);
        }
        task = worker.next;
      }
      super.afterExecute(done, thrown);
    }

    /** A failure is that task's own, and goes where one of any other thread goes. */
    private static void run(Runnable task) {
      try {
        task.run();
      } catch (RuntimeException | Error failure) {
        Thread thread = Thread.currentThread();
        thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
      }
    }
  }
}

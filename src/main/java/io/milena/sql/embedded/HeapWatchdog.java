package io.milena.sql.embedded;

import com.sun.management.ThreadMXBean;
import io.milena.sql.kafka.StatementException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import javax.management.NotificationEmitter;
import org.jspecify.annotations.Nullable;

/**
 * Fails a job before it exhausts the heap, because an {@link OutOfMemoryError} could then occur in
 * any thread. The JVM does not attribute live objects to threads, so the watchdog selects the job
 * that allocates the most while the heap is nearly full. It prefers a client's query, whose
 * operators can hold all of their input in memory, to a persistent one, whose state is on disk.
 */
final class HeapWatchdog {

  /** The share of the old generation that may be in use after a collection. */
  private static final double USAGE_MAX = 0.9;

  private static final Duration SAMPLE_TIME = Duration.ofMillis(100);

  /** A job that allocates less than this during a sample is idle. */
  private static final long ACTIVE_BYTES_MIN = 256 << 10;

  private static final Duration CANCEL_TIMEOUT = Duration.ofSeconds(30);

  private final Collection<LocalJob> jobs;
  private final Semaphore alarms = new Semaphore(0);

  /** Only the pool of long-lived objects supports a usage threshold. */
  private final List<MemoryPoolMXBean> pools =
      ManagementFactory.getMemoryPoolMXBeans().stream()
          .filter(pool -> pool.getType() == MemoryType.HEAP && pool.isUsageThresholdSupported())
          .filter(
              pool -> pool.isCollectionUsageThresholdSupported() && pool.getUsage().getMax() > 0)
          .toList();

  private HeapWatchdog(Collection<LocalJob> jobs) {
    this.jobs = jobs;
  }

  /** Watches a thread-safe collection of jobs until the process exits. */
  static void start(Collection<LocalJob> jobs) {
    Thread.ofPlatform()
        .name("sql-heap-watchdog")
        .daemon()
        .start(() -> new HeapWatchdog(jobs).run());
  }

  private void run() {
    pools.forEach(
        pool -> pool.setCollectionUsageThreshold((long) (pool.getUsage().getMax() * USAGE_MAX)));
    ((NotificationEmitter) ManagementFactory.getMemoryMXBean())
        .addNotificationListener((_, _) -> alarms.release(), null, null);
    while (true) {
      try {
        alarms.acquire();
        relieve();
      } catch (OutOfMemoryError _) {
        // The next collection raises another alarm.
      } catch (InterruptedException _) {
        return;
      }
    }
  }

  private void relieve() throws InterruptedException {
    LocalJob culprit = mostActive();
    if (culprit != null && remainsFull()) {
      culprit.abort(new StatementException(StatementException.OUT_OF_MEMORY));
      var _ =
          culprit
              .end()
              .handle((_, _) -> true)
              .completeOnTimeout(false, CANCEL_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
              .join();
    }
    // The alarms so far were caused by the same job.
    var _ = alarms.drainPermits();
  }

  /**
   * Returns whether the heap is nearly full even without the jobs that have ended. Flink's tasks
   * have finalizers, so their data survives one collection and can raise an alarm.
   */
  @SuppressWarnings("removal") // No other method waits for finalizers.
  private boolean remainsFull() {
    System.gc();
    System.runFinalization();
    System.gc();
    return pools.stream()
        .anyMatch(pool -> pool.getUsage().getUsed() >= pool.getCollectionUsageThreshold());
  }

  private @Nullable LocalJob mostActive() throws InterruptedException {
    Map<LocalJob, Long> allocated = new HashMap<>();
    jobs.forEach(job -> allocated.put(job, allocatedBytes(job)));
    Thread.sleep(SAMPLE_TIME);
    allocated.replaceAll((job, before) -> allocatedBytes(job) - before);
    return allocated.entrySet().stream()
        .filter(job -> job.getValue() >= ACTIVE_BYTES_MIN)
        .max(
            Comparator.<Map.Entry<LocalJob, Long>, Boolean>comparing(
                    job -> !job.getKey().context().isPersistent())
                .thenComparing(Map.Entry::getValue))
        .map(Map.Entry::getKey)
        .orElse(null);
  }

  private static long allocatedBytes(LocalJob job) {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    return job.context().threadIds().stream()
        .mapToLong(id -> Math.max(0, threads.getThreadAllocatedBytes(id)))
        .sum();
  }
}

package io.milena.common;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

class ElasticExecutorTest {

  private final Semaphore disk = new Semaphore(0);

  @Test
  void blockedTasksDoNotKeepOthersFromRunning() {
    try (ElasticExecutor pool = new ElasticExecutor(2, Thread::new)) {
      try {
        for (int i = 0; i < 100; i++) {
          pool.execute(disk::acquireUninterruptibly);
        }
        assertThat(pool.submit(() -> "done")).succeedsWithin(Duration.ofSeconds(30));
      } finally {
        disk.release(100);
      }
    }
  }

  @Test
  void thePoolStopsGrowingAtItsLimitAndThenQueuesTasks() throws Exception {
    int tasks = ElasticExecutor.THREADS_MAX + 10;
    ElasticExecutor pool = new ElasticExecutor(2, Thread::new);
    try (pool) {
      try {
        for (int i = 0; i < tasks; i++) {
          pool.execute(disk::acquireUninterruptibly);
        }
        Await.until(() -> disk.getQueueLength() >= ElasticExecutor.THREADS_MAX, "the pool grows");
      } finally {
        disk.release(tasks);
      }
    }
    assertThat(pool.getLargestPoolSize()).isEqualTo(ElasticExecutor.THREADS_MAX);
    assertThat(pool.getCompletedTaskCount()).isEqualTo(tasks);
  }
}

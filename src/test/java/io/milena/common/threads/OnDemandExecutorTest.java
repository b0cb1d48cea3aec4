package io.milena.common.threads;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class OnDemandExecutorTest {

  /**
   * Returns a factory whose threads fail to start beyond the limit, as when a process reaches its
   * thread limit.
   */
  private static ThreadFactory atMost(int threads) {
    AtomicInteger started = new AtomicInteger();
    return task ->
        new Thread(task) {
          @Override
          public void start() {
            if (started.incrementAndGet() > threads) {
              throw new OutOfMemoryError("unable to create native thread");
            }
            super.start();
          }
        };
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 3})
  void runsAllTasksWhenThreadCreationFails(int threads) throws Exception {
    CountDownLatch left = new CountDownLatch(100);
    try (OnDemandExecutor pool = new OnDemandExecutor(16, atMost(threads))) {
      for (int i = 0; i < 100; i++) {
        pool.execute(left::countDown);
      }
      assertThat(left.await(30, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void tasksWaitForThreads() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    CountDownLatch left = new CountDownLatch(10);
    try (OnDemandExecutor pool = new OnDemandExecutor(2, Thread::new)) {
      for (int i = 0; i < 10; i++) {
        pool.execute(() -> {
          try {
            gate.await();
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
          left.countDown();
        });
      }
      assertThat(pool.getPoolSize()).isEqualTo(2);
      gate.countDown();
      left.await();
    }
  }
}

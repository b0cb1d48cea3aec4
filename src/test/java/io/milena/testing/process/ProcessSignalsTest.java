package io.milena.testing.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("occupies the common pool")
class ProcessSignalsTest {

  /** On two cores, one producer in {@code CompletableFuture.runAsync} occupies the whole pool. */
  @Test
  void signalsReturnWhileTheCommonPoolIsBusy() throws Exception {
    CountDownLatch done = new CountDownLatch(1);
    Process process = new ProcessBuilder("sleep", "600").start();
    try {
      ForkJoinPool pool = ForkJoinPool.commonPool();
      CountDownLatch busy = new CountDownLatch(pool.getParallelism());
      for (int i = 0; i < pool.getParallelism(); i++) {
        pool.submit(() -> {
          busy.countDown();
          done.await();
          return null;
        });
      }
      busy.await();

      assertTimeoutPreemptively(
          Duration.ofSeconds(30),
          () -> {
            NodeProcess.signal(process, "STOP");
            NodeProcess.kill(process);
          });

      assertThat(process.isAlive()).isFalse();
    } finally {
      done.countDown();
      process.destroyForcibly();
    }
  }

  @Test
  void killWaitsDespiteAnInterruptAndPreservesIt() throws Exception {
    Process process = new ProcessBuilder("sleep", "600").start();
    Thread.currentThread().interrupt();

    NodeProcess.kill(process);

    assertThat(Thread.interrupted()).isTrue();
    assertThat(process.isAlive()).isFalse();
  }
}

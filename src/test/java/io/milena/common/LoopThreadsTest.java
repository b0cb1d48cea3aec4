package io.milena.common;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.network.ManualClock;
import io.milena.node.Await;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LoopThreadsTest {

  private final ManualClock clock = new ManualClock();
  private final DiskTasks diskTasks = new DiskTasks(clock);
  private final BlockingQueue<Runnable> steps = new LinkedBlockingQueue<>();
  private final LoopThreads threads = new LoopThreads("loop", this::run, steps::add, diskTasks);
  private final Semaphore disk = new Semaphore(0);
  private boolean isStopped;

  private void run() throws LoopThreads.ReplacedException {
    try {
      threads.runDiskTasks();
      while (!isStopped) {
        Runnable step = steps.take();
        threads.beginRound();
        step.run();
        threads.runDiskTasks();
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @BeforeEach
  void start() {
    threads.start();
  }

  @AfterEach
  void stop() {
    disk.release(10);
    steps.add(() -> isStopped = true);
  }

  private <T> T onLoop(Supplier<T> step) throws Exception {
    return CompletableFuture.supplyAsync(step, steps::add).get(30, TimeUnit.SECONDS);
  }

  private <T> T inDiskTask(Supplier<T> task) throws Exception {
    return onLoop(() -> DiskTasks.supply(task)).get(30, TimeUnit.SECONDS);
  }

  @Test
  void aDiskTaskRunsAfterItsStepOnTheLoopsThreadButNotAsTheLoop() throws Exception {
    assertThat(onLoop(() -> DiskTasks.supply(() -> 1).isDone())).isFalse();
    assertThat(onLoop(threads::isCurrent)).isTrue();
    assertThat(inDiskTask(threads::isCurrent)).isFalse();
    assertThat(inDiskTask(() -> Thread.currentThread().getName())).isEqualTo("loop");
  }

  @Test
  void onlyBackgroundTasksRunInThePoolWhileTheDisksAreFast() throws Exception {
    CompletableFuture<String> background = new CompletableFuture<>();
    CompletableFuture<String> earlier =
        onLoop(() -> {
          CompletableFuture<String> name = DiskTasks.supply(() -> Thread.currentThread().getName());
          DiskTasks.inBackground(
              () -> DiskTasks.run(() -> background.complete(Thread.currentThread().getName())));
          return name;
        });

    assertThat(earlier.get(30, TimeUnit.SECONDS)).isEqualTo("loop");
    assertThat(background.get(30, TimeUnit.SECONDS)).startsWith("milena-disk-");
  }

  @Test
  void anotherThreadTakesOverABlockedLoopAndThePoolRunsDiskTasksUntilTheDiskRecovers()
      throws Exception {
    Thread blocked = onLoop(Thread::currentThread);
    CompletableFuture<Thread> behind =
        onLoop(() -> {
          DiskTasks.run(disk::acquireUninterruptibly);
          return DiskTasks.supply(Thread::currentThread);
        });

    awaitIdlePoolThread(behind.get(30, TimeUnit.SECONDS));
    assertThat(onLoop(Thread::currentThread)).isNotSameAs(blocked);
    assertThat(onLoop(threads::isCurrent)).isTrue();

    clock.advanceMs(3_000);
    disk.release();
    Await.until(() -> !blocked.isAlive(), "the replaced thread ends");
    clock.advanceMs(59_000);
    awaitIdlePoolThread(inDiskTask(Thread::currentThread));
    clock.advanceMs(2_000);
    assertThat(inDiskTask(() -> Thread.currentThread().getName())).isEqualTo("loop");
  }

  @Test
  void aTaskOfAStarvedProcessMustTakeLongerToShowThatADiskIsSlow() throws Exception {
    clock.setSlowdown(8);
    runInPoolFor(700);
    assertThat(diskTasks.isDiskSlow()).isFalse();
    runInPoolFor(800);
    assertThat(diskTasks.isDiskSlow()).isTrue();
  }

  private void runInPoolFor(long durationMs) throws Exception {
    CompletableFuture<Thread> thread = new CompletableFuture<>();
    diskTasks.runInPool(() -> {
      clock.advanceMs(durationMs);
      thread.complete(Thread.currentThread());
    });
    awaitIdlePoolThread(thread.get(30, TimeUnit.SECONDS));
  }

  /** If the clock advanced before a task's duration is measured, the task would count as slow. */
  private static void awaitIdlePoolThread(Thread thread) {
    assertThat(thread.getName()).startsWith("milena-disk-");
    Await.until(
        () -> thread.getState() == Thread.State.TIMED_WAITING || !thread.isAlive(),
        "the task ends");
  }
}

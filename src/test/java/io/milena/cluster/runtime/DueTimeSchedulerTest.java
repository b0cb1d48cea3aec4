package io.milena.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.actor.Cancellable;
import akka.actor.Scheduler.TaskRunOnClose;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.event.NoLogging;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import scala.concurrent.ExecutionContext;

class DueTimeSchedulerTest {

  private static final Duration SHORT = Duration.ofMillis(20);
  private static final Duration LONG = Duration.ofHours(1);

  private final DueTimeScheduler scheduler =
      new DueTimeScheduler(ConfigFactory.empty(), NoLogging.getInstance(), Thread::new);
  private final ExecutionContext here = ExecutionContext.fromExecutor(Runnable::run);
  private final BlockingQueue<String> done = new LinkedBlockingQueue<>();

  @AfterEach
  void close() {
    scheduler.close();
  }

  @Test
  void tasksRunWhenTheyAreDueAndNotOnceTheyAreCancelled() throws Exception {
    // This task occupies the timer's thread, so that no other one runs before it is cancelled.
    CompletableFuture<Void> release = new CompletableFuture<>();
    scheduler.scheduleOnce(Duration.ZERO, release::join, here);
    long startedAt = System.nanoTime();
    Cancellable cancelled = scheduler.scheduleOnce(SHORT, () -> done.add("cancelled"), here);
    assertThat(cancelled.cancel()).isTrue();
    assertThat(cancelled.isCancelled()).isTrue();
    assertThat(cancelled.cancel()).isFalse();
    scheduler.scheduleOnce(LONG, () -> done.add("not due"), here);
    scheduler.scheduleOnce(SHORT, () -> done.add("1"), here);
    Cancellable second = scheduler.scheduleOnce(SHORT.multipliedBy(2), () -> done.add("2"), here);
    release.complete(null);

    assertThat(done.poll(10, TimeUnit.SECONDS)).isEqualTo("1");
    assertThat(done.poll(10, TimeUnit.SECONDS)).isEqualTo("2");
    assertThat(System.nanoTime() - startedAt).isGreaterThanOrEqualTo(SHORT.toNanos() * 2);
    // Tasks run on one thread, so the previous task has finished when this one starts.
    scheduler.scheduleOnce(SHORT, () -> done.add("3"), here);
    assertThat(done.poll(10, TimeUnit.SECONDS)).isEqualTo("3");
    assertThat(second.cancel()).isFalse();
    assertThat(done).isEmpty();
  }

  @Test
  void periodicTasksRepeatUntilCancelled() throws Exception {
    Cancellable atRate = scheduler.scheduleAtFixedRate(SHORT, SHORT, () -> done.add("rate"), here);
    for (int i = 0; i < 3; i++) {
      assertThat(done.poll(10, TimeUnit.SECONDS)).isEqualTo("rate");
    }
    assertThat(atRate.cancel()).isTrue();
    // A run that had started before the cancellation ends before this task starts.
    CompletableFuture<Void> cleared = new CompletableFuture<>();
    scheduler.scheduleOnce(
        Duration.ZERO,
        () -> {
          done.clear();
          cleared.complete(null);
        },
        here);
    cleared.get(10, TimeUnit.SECONDS);
    Cancellable delayed =
        scheduler.scheduleWithFixedDelay(SHORT, SHORT, () -> done.add("delay"), here);
    for (int i = 0; i < 3; i++) {
      assertThat(done.poll(10, TimeUnit.SECONDS)).isEqualTo("delay");
    }
    assertThat(delayed.cancel()).isTrue();
  }

  @Test
  void alignsPeriodicTasksWithLongIntervals() {
    long second = 1_000_000_000;
    for (long delay : List.of(second, 3 * second, 5 * second)) {
      long now = -second * 7 / 3;
      long late = 1_000_000;
      for (int i = 0; i < 8; i++) {
        long next = DueTimeScheduler.untilNext(now, delay);
        assertThat(next).isBetween(delay - 20_000_000, delay + delay / 8);
        now += next + late;
      }
      assertThat(Math.floorMod(now, second)).as("with a delay of %d ns", delay).isEqualTo(late);
    }
    assertThat(DueTimeScheduler.untilNext(0, second - 1)).isEqualTo(second - 1);
  }

  @Test
  void anExceptionEndsAPeriodicTask() throws Exception {
    CompletableFuture<Runnable> first = new CompletableFuture<>();
    AtomicInteger given = new AtomicInteger();
    ExecutionContext executor =
        ExecutionContext.fromExecutor(task -> {
          given.incrementAndGet();
          first.complete(task);
        });
    Cancellable failing =
        scheduler.scheduleWithFixedDelay(
            SHORT,
            SHORT,
            () -> {
              throw new IllegalStateException("its actor has stopped");
            },
            executor);
    assertThatThrownBy(first.get(10, TimeUnit.SECONDS)::run).hasMessage("its actor has stopped");
    // A task that is due several intervals later runs after the periodic task's next run would
    // have.
    scheduler.scheduleOnce(SHORT.multipliedBy(5), () -> done.add("later"), here);
    assertThat(done.poll(10, TimeUnit.SECONDS)).isEqualTo("later");
    assertThat(given).hasValue(1);
    assertThat(failing.cancel()).isFalse();
  }

  @Test
  void closeRunsOutstandingTasksAndRejectsNewOnes() {
    AtomicInteger owed = new AtomicInteger();
    scheduler.scheduleOnce(LONG, (TaskRunOnClose) owed::incrementAndGet, here);
    scheduler.scheduleOnce(LONG, () -> done.add("never"), here);
    scheduler.close();
    assertThat(owed).hasValue(1);
    assertThat(done).isEmpty();
    assertThatThrownBy(() -> scheduler.scheduleOnce(SHORT, () -> {}, here))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("scheduler has been shut down");
  }

  @Test
  void worksAsActorSystemScheduler() {
    ActorTestKit testKit =
        ActorTestKit.create(
            ConfigFactory.parseString(
                    "akka.scheduler.implementation = \"%s\""
                        .formatted(DueTimeScheduler.class.getName()))
                .withFallback(ConfigFactory.load()));
    try {
      var probe = testKit.createTestProbe(String.class);
      testKit
          .scheduler()
          .scheduleOnce(SHORT, () -> probe.ref().tell("due"), testKit.system().executionContext());
      probe.expectMessage("due");
    } finally {
      testKit.shutdownTestKit();
    }
  }
}

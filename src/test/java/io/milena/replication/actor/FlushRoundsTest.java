package io.milena.replication.actor;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.network.ManualClock;
import io.milena.node.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

class FlushRoundsTest {

  private final Queue<Runnable> threads = new ConcurrentLinkedQueue<>();
  private final ManualClock clock = new ManualClock();
  private final FlushRounds rounds = new FlushRounds(threads::add, clock);
  private final List<String> flushed = new ArrayList<>();

  private void flush(String name) {
    rounds.forReplica().execute(() -> flushed.add(name));
  }

  @Test
  void flushesRequestedDuringRoundShareNextRound() {
    flush("a");
    flush("b");
    flush("c");
    assertThat(threads).hasSize(1);
    threads.remove().run();
    assertThat(flushed).containsExactly("a");
    assertThat(threads).hasSize(2);
    threads.remove().run();
    flush("d");
    assertThat(threads).as("the round is not over").hasSize(1);
    threads.remove().run();
    assertThat(threads).hasSize(1);
    threads.remove().run();
    assertThat(flushed).containsExactly("a", "b", "c", "d");
    assertThat(threads).isEmpty();
  }

  @Test
  void aSlowFlushDelaysOneRoundBrieflyAndLaterRoundsNotAtAll() throws Exception {
    Executor slow = rounds.forReplica();
    slow.execute(() -> clock.advanceMs(FlushRounds.SLOW_MS));
    Runnable blocked = threads.remove();
    flush("a");
    assertThat(threads).isEmpty();

    clock.advanceMs(FlushRounds.SLOW_MS);
    Await.until(() -> !threads.isEmpty(), "the next round begins without the slow flush");
    Runnable a = threads.remove();
    flush("b");
    // The end of the abandoned flush must not end the round of "a".
    clock.advanceMs(-FlushRounds.SLOW_MS);
    blocked.run();
    assertThat(threads).isEmpty();
    a.run();
    threads.remove().run();

    slow.execute(() -> {});
    flush("c");
    assertThat(threads).as("the slow replica is not part of the round").hasSize(2);
  }

  @Test
  void failedFlushCompletesItsPartOfTheRound() {
    rounds
        .forReplica()
        .execute(() -> {
          throw new IllegalStateException("expected");
        });
    flush("after");
    Runnable failing = threads.remove();
    try {
      failing.run();
    } catch (IllegalStateException expected) {
      flushed.add("failed");
    }
    threads.remove().run();
    assertThat(flushed).containsExactly("failed", "after");
  }
}

package io.milena.common.threads;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ThreadScratchTest {

  @Test
  void newThreadGetsTheMemoryOfAnEndedThreadButNotOfALiveOne() throws Exception {
    ThreadScratch<Integer> scratch = new ThreadScratch<>(new AtomicInteger()::incrementAndGet);
    assertThat(scratch.get()).isEqualTo(1);

    for (int i = 0; i < 3; i++) {
      AtomicInteger received = new AtomicInteger();
      Thread.ofPlatform().start(() -> received.set(scratch.get())).join();
      assertThat(received).hasValue(2);
    }
    assertThat(scratch.get()).isEqualTo(1);
  }
}

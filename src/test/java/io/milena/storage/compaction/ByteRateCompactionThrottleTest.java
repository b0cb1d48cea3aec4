package io.milena.storage.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.Clock;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ByteRateCompactionThrottleTest {

  /** A clock that advances by 50 µs on every read. */
  private static final class SteppingClock implements Clock {
    private long nanos;

    @Override
    public long wallClockMs() {
      return 0;
    }

    @Override
    public long monotonicNanos() {
      return nanos += TimeUnit.MICROSECONDS.toNanos(50);
    }
  }

  @Test
  void delaysInProportionToBytes() {
    SteppingClock clock = new SteppingClock();
    ByteRateCompactionThrottle pace = new ByteRateCompactionThrottle(clock, 1_000_000);
    long startedAt = clock.monotonicNanos();
    assertThat(pace.proceed(500)).isTrue();
    assertThat(pace.proceed(500)).isTrue();
    assertThat(clock.monotonicNanos() - startedAt)
        .isBetween(TimeUnit.MICROSECONDS.toNanos(900), TimeUnit.MICROSECONDS.toNanos(1_300));
  }

  @Test
  void changedLimitAppliesToWaitingThread() throws InterruptedException {
    // Uses a real clock. At 1 byte/s the first run would take 30 years, but it must end promptly.
    ByteRateCompactionThrottle pace = new ByteRateCompactionThrottle(Clock.system(), 1);
    CountDownLatch started = new CountDownLatch(1);
    Thread waiting =
        Thread.ofPlatform()
            .start(() -> {
              started.countDown();
              pace.proceed(1_000_000_000L);
            });
    started.await();
    pace.bytesPerSecond(1e18);
    waiting.join(60_000);
    assertThat(waiting.isAlive()).isFalse();
  }

  @Test
  void stopEndsTheRun() {
    ByteRateCompactionThrottle pace = new ByteRateCompactionThrottle(new SteppingClock(), 1);
    pace.stop();
    assertThat(pace.proceed(1_000_000_000L)).isFalse();
  }
}

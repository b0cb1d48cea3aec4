package io.milena.broker.monitor.jmx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.milena.network.NetworkMetrics;
import io.milena.network.NetworkMetrics.Latency;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** Tests the rates and percentiles that are derived from samples. */
class RatesTest {

  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  private static double read(MetricBean bean, String attribute) throws Exception {
    return ((Number) bean.getAttribute(attribute)).doubleValue();
  }

  @Test
  void ratesFollowTheCounterAndDecayOverTheirWindows() throws Exception {
    AtomicLong count = new AtomicLong(1_000);
    MetricBean bean = new Meter(count::get, TimeUnit.SECONDS, 0).bean();
    long seconds = 0;
    while (seconds < 7_200) {
      count.addAndGet(500);
      seconds += 5;
      bean.sample(seconds * SECOND);
      assertThat(read(bean, "FifteenMinuteRate")).isCloseTo(100, within(1e-6));
    }

    bean.sample((seconds + 60) * SECOND);

    assertThat(read(bean, "Count")).isEqualTo(721_000);
    assertThat(read(bean, "MeanRate")).isCloseTo(720_000.0 / 7_260, within(1e-6));
    assertThat(read(bean, "OneMinuteRate")).isCloseTo(100 / Math.E, within(0.01));
    assertThat(read(bean, "FiveMinuteRate")).isCloseTo(100 * Math.exp(-0.2), within(0.01));
  }

  @Test
  void idleRatioIsTheShareOfElapsedTime() throws Exception {
    AtomicLong idleNanos = new AtomicLong();
    MetricBean bean = new Meter(idleNanos::get, TimeUnit.NANOSECONDS, 0).ratioBean();
    idleNanos.set(4 * SECOND);
    bean.sample(5 * SECOND);

    assertThat(read(bean, "Value")).isCloseTo(0.8, within(1e-9));
  }

  @Test
  void percentilesFavorRecentRequests() throws Exception {
    AtomicReference<Latency> latency = new AtomicReference<>(histogram(0, 1_000));
    MetricBean bean = RecentLatencies.bean(latency::get, 0);
    assertThat(read(bean, "50thPercentile")).isCloseTo(3_500, within(1e-6));

    latency.set(histogram(1_000, 1_000));
    bean.sample(600 * SECOND);

    assertThat(read(bean, "99thPercentile")).isBetween(1.0, 2.0);
    assertThat(read(bean, "Count")).isEqualTo(2_000);
    assertThat(read(bean, "Mean")).isCloseTo(1_501, within(1e-6));
  }

  /** Returns a histogram of requests that took 2 ms and 3 s. */
  private static Latency histogram(long fast, long slow) {
    List<Long> counts = new ArrayList<>(Latency.NONE.counts());
    counts.set(NetworkMetrics.LATENCY_BOUNDS_SECONDS.indexOf(0.002), fast);
    counts.set(NetworkMetrics.LATENCY_BOUNDS_SECONDS.indexOf(5.0), slow);
    return new Latency(counts, fast * 0.002 + slow * 3.0);
  }
}

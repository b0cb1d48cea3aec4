package io.milena.broker.monitor.jmx;

import io.milena.broker.monitor.jmx.MetricBean.Shape;
import io.milena.network.NetworkMetrics;
import io.milena.network.NetworkMetrics.Latency;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;

/**
 * Estimates the percentiles of a Kafka histogram, in milliseconds, from samples of a cumulative
 * latency histogram. As in Kafka, {@code Count} and {@code Mean} cover all requests, and the
 * percentiles favor those of the last five minutes. This class is thread-safe.
 */
final class RecentLatencies {

  /** The rate at which the weight of a request decays. It is that of Kafka's histograms. */
  private static final double DECAY_PER_SECOND = 0.015;

  private static final List<Double> BOUNDS = NetworkMetrics.LATENCY_BOUNDS_SECONDS;

  private static final Shape<RecentLatencies> SHAPE =
      new Shape<RecentLatencies>()
          .with("Count", Long.class, recent -> recent.source.get().count())
          .with("Mean", Double.class, RecentLatencies::meanMs)
          .with("50thPercentile", Double.class, recent -> recent.quantileMs(0.5))
          .with("75thPercentile", Double.class, recent -> recent.quantileMs(0.75))
          .with("95thPercentile", Double.class, recent -> recent.quantileMs(0.95))
          .with("98thPercentile", Double.class, recent -> recent.quantileMs(0.98))
          .with("99thPercentile", Double.class, recent -> recent.quantileMs(0.99))
          .with("999thPercentile", Double.class, recent -> recent.quantileMs(0.999));

  private final Supplier<Latency> source;
  private final double[] weights = new double[BOUNDS.size() + 1];
  private Latency last = Latency.NONE;
  private long lastNanos;

  private RecentLatencies(Supplier<Latency> source, long nowNanos) {
    this.source = source;
    this.lastNanos = nowNanos;
  }

  static MetricBean bean(Supplier<Latency> source, long nowNanos) {
    RecentLatencies recent = new RecentLatencies(source, nowNanos);
    recent.sample(nowNanos);
    return SHAPE.bean(recent, recent::sample);
  }

  private synchronized void sample(long nowNanos) {
    Latency now = source.get();
    double decay = Math.exp(-DECAY_PER_SECOND * (nowNanos - lastNanos) / 1e9);
    for (int i = 0; i < weights.length; i++) {
      weights[i] = weights[i] * decay + (double) (now.counts().get(i) - last.counts().get(i));
    }
    last = now;
    lastNanos = nowNanos;
  }

  private double meanMs() {
    Latency now = source.get();
    return now.sumSeconds() * 1e3 / Math.max(1, now.count());
  }

  /** Interpolates within a bucket. Latencies above the highest bound are reported as that bound. */
  private synchronized double quantileMs(double quantile) {
    double rank = quantile * Arrays.stream(weights).sum();
    if (rank == 0) {
      return 0;
    }
    for (int i = 0; i < BOUNDS.size(); i++) {
      if (rank <= weights[i]) {
        double lower = i == 0 ? 0 : BOUNDS.get(i - 1);
        return (lower + (BOUNDS.get(i) - lower) * rank / weights[i]) * 1e3;
      }
      rank -= weights[i];
    }
    return BOUNDS.getLast() * 1e3;
  }
}

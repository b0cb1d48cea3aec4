package io.milena.http.metrics;

import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.util.ArrayList;
import java.util.List;

/** The samples of one metric during a scrape. It omits those that exceed the scrape's memory. */
public final class Samples {

  private final String name;
  private final String help;
  private final List<Sample> samples = new ArrayList<>();

  private long heapBytes;

  private record Sample(Labels labels, double value) {}

  /** Creates a metric. The name is in snake case, without the {@code _total} suffix of counters. */
  public Samples(String name, String help) {
    this.name = name;
    this.help = help;
  }

  public Samples add(double value, Labels labels) {
    heapBytes += ScrapeBudget.bytesOf(name, labels);
    if (!ScrapeBudget.CURRENT.isBound() || ScrapeBudget.CURRENT.get().admits(heapBytes)) {
      samples.add(new Sample(labels, value));
    }
    return this;
  }

  public Samples add(long value, Labels labels) {
    return add((double) value, labels);
  }

  public Samples add(long value) {
    return add(value, Labels.EMPTY);
  }

  public Samples add(boolean value, Labels labels) {
    return add(value ? 1 : 0, labels);
  }

  /** Returns the samples as a gauge. */
  public MetricSnapshot gauge() {
    GaugeSnapshot.Builder builder = GaugeSnapshot.builder().name(name).help(help);
    for (Sample sample : samples) {
      builder.dataPoint(
          GaugeSnapshot.GaugeDataPointSnapshot.builder()
              .labels(sample.labels())
              .value(sample.value())
              .build());
    }
    return builder.build();
  }

  /** Returns a histogram with the given bucket bounds. */
  static MetricSnapshot histogram(
      String name, String help, List<Double> bounds, List<Observations> observations) {
    double[] all = new double[bounds.size() + 1];
    for (int i = 0; i < bounds.size(); i++) {
      all[i] = bounds.get(i);
    }
    all[bounds.size()] = Double.POSITIVE_INFINITY;
    HistogramSnapshot.Builder builder = HistogramSnapshot.builder().name(name).help(help);
    for (Observations each : observations) {
      builder.dataPoint(
          HistogramSnapshot.HistogramDataPointSnapshot.builder()
              .labels(each.labels())
              .classicHistogramBuckets(
                  ClassicHistogramBuckets.of(
                      all, each.counts().stream().mapToLong(count -> count).toArray()))
              .sum(each.sum())
              .build());
    }
    return builder.build();
  }

  /** One histogram series. {@code counts} has an entry for each bucket and one for overflow. */
  record Observations(Labels labels, List<Long> counts, double sum) {}

  /** Returns the samples as a counter. */
  public MetricSnapshot counter() {
    CounterSnapshot.Builder builder = CounterSnapshot.builder().name(name).help(help);
    for (Sample sample : samples) {
      builder.dataPoint(
          CounterSnapshot.CounterDataPointSnapshot.builder()
              .labels(sample.labels())
              .value(sample.value())
              .build());
    }
    return builder.build();
  }
}

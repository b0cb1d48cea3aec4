package io.milena.http.metrics;

import io.prometheus.metrics.model.snapshots.Labels;

/**
 * Limits the heap that one scrape uses. The number of series follows the number of partitions,
 * topics and groups, so each metric may use only a part of the available memory, and omits its
 * further series. A budget is confined to the thread of its scrape.
 */
final class ScrapeBudget {

  /** The budget of the scrape that the current thread runs. The collectors' API has no context. */
  static final ScopedValue<ScrapeBudget> CURRENT = ScopedValue.newInstance();

  /** About this many metrics have a series for each partition or topic. */
  private static final int LARGE_METRICS = 16;

  /** This is enough for the metrics that have a series for each node, API or disk. */
  private static final long METRIC_BYTES_MIN = 64 << 10;

  /** The objects that represent a series until its text has been written. */
  private static final int SERIES_BYTES = 150;

  /** The text exists in a buffer that doubles its size, and then in the response. */
  private static final int TEXT_COPIES = 3;

  private static final int VALUE_CHARACTERS = 12;

  private final long metricBytesMax;
  private long omittedSeries;

  /**
   * @param availableBytes the heap that the scrape may use
   */
  ScrapeBudget(long availableBytes) {
    metricBytesMax = Math.max(METRIC_BYTES_MIN, availableBytes / LARGE_METRICS);
  }

  /** Returns the estimated heap of one series during a scrape. */
  static long bytesOf(String metric, Labels labels) {
    int characters = metric.length() + VALUE_CHARACTERS;
    for (int i = 0; i < labels.size(); i++) {
      characters += labels.getName(i).length() + labels.getValue(i).length() + "=\"\",".length();
    }
    return SERIES_BYTES + (long) TEXT_COPIES * characters;
  }

  /** Returns whether a metric may have this size. If not, its last series counts as omitted. */
  boolean admits(long metricBytes) {
    boolean fits = metricBytes <= metricBytesMax;
    omittedSeries += fits ? 0 : 1;
    return fits;
  }

  long omittedSeries() {
    return omittedSeries;
  }
}

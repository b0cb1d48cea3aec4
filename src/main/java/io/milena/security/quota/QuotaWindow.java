package io.milena.security.quota;

import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.metrics.MetricConfig;
import org.apache.kafka.common.metrics.Quota;

/**
 * The time window over which a rate is measured.
 *
 * @param samples {@code quota.window.num}, at least 1
 * @param sampleSeconds {@code quota.window.size.seconds}, at least 1
 */
public record QuotaWindow(int samples, int sampleSeconds) {

  /** Kafka's defaults. */
  public static final QuotaWindow DEFAULT = new QuotaWindow(11, 1);

  MetricConfig with(double limit) {
    return new MetricConfig()
        .samples(samples)
        .timeWindow(sampleSeconds, TimeUnit.SECONDS)
        .quota(Quota.upperBound(limit));
  }
}

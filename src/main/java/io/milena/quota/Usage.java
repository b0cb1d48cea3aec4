package io.milena.quota;

import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.metrics.MeasurableStat;
import org.apache.kafka.common.metrics.MetricConfig;
import org.apache.kafka.common.metrics.stats.Rate;
import org.apache.kafka.common.metrics.stats.TokenBucket;

/**
 * What has been used of one quota lately, counted by Kafka's own code: as the rate over some
 * samples, or for mutations as a bucket of tokens, which holds what these samples allow together.
 * Time is monotonic, in milliseconds. Any thread.
 */
final class Usage {

  private final QuotaType type;
  private final QuotaWindow window;
  private final MeasurableStat stat;
  private MetricConfig config;

  /**
   * When all that was borrowed is paid for, at the limit's rate: samples forget a large amount
   * before.
   */
  private double paidAtMs = Double.NEGATIVE_INFINITY;

  /** The same, or later for what others have recorded. */
  private long inDebtUntilMs = Long.MIN_VALUE;

  Usage(QuotaType type, QuotaWindow window, double limit, long nowMs) {
    this.type = type;
    this.window = window;
    this.config = window.with(limit);
    if (type == QuotaType.CONTROLLER_MUTATION_RATE) {
      stat = new TokenBucket();
      stat.record(config, -Double.MAX_VALUE, nowMs); // It begins full.
    } else {
      stat = new Rate();
    }
  }

  /** Another limit from now on; what was used counts. */
  synchronized void limit(double limit) {
    if (limit != config.quota().bound()) {
      config = window.with(limit);
      paidAtMs = Double.NEGATIVE_INFINITY;
      inDebtUntilMs = Long.MIN_VALUE;
    }
  }

  /**
   * @param amount below 0 for what was not used after all
   */
  synchronized void record(double amount, long nowMs) {
    stat.record(config, amount, nowMs);
  }

  /** For how long nothing may be used until the limit is kept; 0 while it is. */
  synchronized int throttleMs(long nowMs) {
    double limit = config.quota().bound();
    double measured = stat.measure(config, nowMs);
    double excessMs =
        stat instanceof Rate rate
            ? (measured - limit) / limit * rate.windowSize(config, nowMs)
            : -measured / limit * TimeUnit.SECONDS.toMillis(1);
    // As Kafka: a share of time is soon there again, and bytes are not.
    long most =
        type == QuotaType.REQUEST_PERCENTAGE
            ? TimeUnit.SECONDS.toMillis(window.sampleSeconds())
            : Integer.MAX_VALUE;
    return (int) Math.clamp(Math.round(excessMs), 0, most);
  }

  /**
   * Records, and keeps in mind for how many milliseconds its user has to wait, which it returns.
   */
  synchronized int borrow(double amount, long nowMs) {
    record(amount, nowMs);
    long savedMsMax = TimeUnit.SECONDS.toMillis((window.samples() - 1L) * window.sampleSeconds());
    paidAtMs =
        Math.max(paidAtMs, (double) (nowMs - savedMsMax))
            + amount / config.quota().bound() * TimeUnit.SECONDS.toMillis(1);
    inDebtUntilMs = Math.max((long) paidAtMs, nowMs + throttleMs(nowMs));
    return (int) Math.min(debtMs(nowMs), Integer.MAX_VALUE);
  }

  synchronized long debtMs(long nowMs) {
    return nowMs < inDebtUntilMs ? inDebtUntilMs - nowMs : 0;
  }

  /** How much of what is allowed has been used: 1 at the limit. */
  synchronized double ratio(long nowMs) {
    double limit = config.quota().bound();
    double measured = stat.measure(config, nowMs);
    return stat instanceof Rate
        ? measured / limit
        : 1 - measured / (limit * window.samples() * window.sampleSeconds());
  }

  /** What the limit is for one sample. */
  synchronized double ofSample() {
    return config.quota().bound() * window.sampleSeconds();
  }

  /** Whether it is as if it had never been used. */
  synchronized boolean isIdle(long nowMs) {
    return ratio(nowMs) <= 0 && debtMs(nowMs) == 0;
  }
}

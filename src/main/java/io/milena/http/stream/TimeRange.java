package io.milena.http.stream;

import io.milena.common.notation.StartOffset;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import java.util.OptionalLong;

/**
 * The timestamps that a reader selects, in milliseconds since the epoch. Producers choose them, so
 * the matching records can be anywhere in a partition.
 *
 * @param sinceMs the earliest timestamp, inclusive
 * @param untilMs the end, exclusive
 */
public record TimeRange(OptionalLong sinceMs, OptionalLong untilMs) {

  /**
   * Creates a range.
   *
   * @throws HttpFailure 400 if it is empty
   */
  public TimeRange {
    if (sinceMs.isPresent() && untilMs.isPresent() && sinceMs.getAsLong() >= untilMs.getAsLong()) {
      throw HttpFailure.badRequest("until must be later than the start of the search");
    }
  }

  static TimeRange of(Exchange exchange, long nowMs) {
    return new TimeRange(time(exchange, "since", nowMs), time(exchange, "until", nowMs));
  }

  private static OptionalLong time(Exchange exchange, String name, long nowMs) {
    String text = exchange.query(name).orElse("");
    if (text.isEmpty()) {
      return OptionalLong.empty();
    }
    if (StartOffset.find(text, nowMs).orElse(null)
        instanceof StartOffset.AtTime(long timestampMs)) {
      return OptionalLong.of(timestampMs);
    }
    throw HttpFailure.badRequest(
        name + " must be a time, such as -15m, 2026-01-31T12:00:00Z or timestamp:1769860800000");
  }

  /** Returns the part of this range that is not before a time. */
  public TimeRange from(long timestampMs) {
    return new TimeRange(
        OptionalLong.of(Math.max(timestampMs, sinceMs.orElse(timestampMs))), untilMs);
  }

  /** Returns where a stream of this range starts by default. */
  StartOffset start() {
    if (sinceMs.isPresent()) {
      return new StartOffset.AtTime(sinceMs.getAsLong());
    }
    return untilMs.isPresent() ? new StartOffset.Earliest() : new StartOffset.Latest();
  }

  public boolean contains(long timestampMs) {
    return timestampMs >= sinceMs.orElse(Long.MIN_VALUE)
        && (untilMs.isEmpty() || timestampMs < untilMs.getAsLong());
  }
}

package io.milena.share;

import io.milena.common.Durations;
import io.milena.common.notation.TimeText;
import io.milena.metadata.config.group.ShareGroupConfig;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Derives the delivery terms of a record from its key and headers. A header has no effect unless
 * the group enables its feature. If a header occurs several times, the last one applies.
 *
 * <p>The headers that made a record fail have no effect on its dead letter. Otherwise no group
 * could process the letter, and it would circulate between groups that consume each other's dead
 * letters.
 */
public final class DeliveryHeaders {

  /** The earliest delivery time, in epoch milliseconds or as an ISO 8601 time (by default UTC). */
  public static final String DELIVER_AT = "deliver-at";

  /** The delay in milliseconds from the record's timestamp. */
  public static final String DELIVER_AFTER_MS = "deliver-after-ms";

  /** The time from which the record is dead-lettered, in the format of {@link #DELIVER_AT}. */
  public static final String EXPIRES_AT = "expires-at";

  private static final Set<String> NAMES = Set.of(DELIVER_AT, DELIVER_AFTER_MS, EXPIRES_AT);

  private static final String TIME_FORMAT =
      "epoch milliseconds, or a time such as 2030-01-31T12:00:00Z";

  private DeliveryHeaders() {}

  /**
   * Returns the terms of a record. A record with an invalid header keeps its key.
   *
   * @param timestampMs the record's timestamp, from which {@link #DELIVER_AFTER_MS} is measured
   * @param retentionMs how long the topic keeps records, or -1 if there is no time limit
   * @param nowMs the wall-clock time from which the delay until {@link #DELIVER_AT} is measured
   */
  public static DeliveryTerms termsOf(
      ShareGroupConfig config,
      @Nullable ByteBuffer key,
      Header[] headers,
      long timestampMs,
      long retentionMs,
      long nowMs) {
    long hash = config.isOrderedByKey() && key != null ? hash(key) : 0;
    try {
      return new DeliveryTerms(
          hash,
          config.isDelayEnabled() ? dueAtMs(config, headers, timestampMs, retentionMs, nowMs) : 0,
          config.isExpiryEnabled() ? timeMs(headers, EXPIRES_AT) : 0,
          "");
    } catch (IllegalArgumentException invalid) {
      return new DeliveryTerms(hash, 0, 0, String.valueOf(invalid.getMessage()));
    }
  }

  private static long dueAtMs(
      ShareGroupConfig config, Header[] headers, long timestampMs, long retentionMs, long nowMs) {
    long dueAtMs = timeMs(headers, DELIVER_AT);
    // The timestamp may be the time of an old event, so it does not show how long the job waits.
    long delayMs = dueAtMs - Math.max(timestampMs, nowMs);
    String delay = last(headers, DELIVER_AFTER_MS);
    if (delay != null) {
      if (!isNumber(delay)) {
        throw invalid(DELIVER_AFTER_MS, "a number of milliseconds");
      }
      if (timestampMs < 0) {
        throw new IllegalArgumentException(
            "The record has no timestamp from which to measure %s. Use %s instead."
                .formatted(DELIVER_AFTER_MS, DELIVER_AT));
      }
      dueAtMs = Math.max(dueAtMs, Durations.deadlineMs(timestampMs, Long.parseLong(delay)));
      delayMs = Math.max(delayMs, Long.parseLong(delay));
    }
    if (delayMs > config.delayMaxMs()) {
      throw tooLate(delayMs, "the group's share.delay.max.ms");
    }
    if (RetentionRule.endsDuringWait(retentionMs, timestampMs, timestampMs, delayMs)) {
      throw tooLate(delayMs, "the topic's retention.ms");
    }
    // If a record has already outlived its retention, its timestamp does not predict its deletion.
    if (timestampMs <= nowMs
        && nowMs - timestampMs < retentionMs
        && RetentionRule.endsDuringWait(retentionMs, timestampMs, nowMs, dueAtMs - nowMs)) {
      throw new IllegalArgumentException(
          "Retention could delete the record before it is due. Give it a newer timestamp, shorten"
              + " the delay, or raise the topic's retention.ms.");
    }
    return dueAtMs;
  }

  /**
   * Returns the headers of a record without those that describe an earlier failure. The times that
   * this failure has disabled are removed too, because they would otherwise apply again.
   */
  public static List<Header> withoutEarlierFailure(Header[] headers) {
    List<Header> kept = new ArrayList<>();
    boolean isDisabled = false;
    for (Header header : Arrays.asList(headers).reversed()) {
      isDisabled |= endsEarlierHeaders(header);
      if (!header.key().startsWith(ShareDeadLetter.HEADER_PREFIX)
          && !(isDisabled && NAMES.contains(header.key()))) {
        kept.add(header);
      }
    }
    return kept.reversed();
  }

  /** Returns a positive time, or 0 if the header is missing. */
  static long timeMs(Header[] headers, String name) {
    String text = last(headers, name);
    if (text == null) {
      return 0;
    }
    long ms;
    try {
      ms = isDigits(text) ? Long.parseLong(text) : instant(text).toEpochMilli();
    } catch (IllegalArgumentException | ArithmeticException _) {
      throw invalid(name, TIME_FORMAT);
    }
    if (isDigits(text) && TimeText.looksLikeSeconds(ms)) {
      throw invalid(name, "epoch milliseconds, but seems to be in seconds");
    }
    return Math.max(1, ms);
  }

  private static Instant instant(String text) {
    try {
      return ZonedDateTime.parse(text).toInstant();
    } catch (DateTimeException _) {
      return TimeText.instant(text);
    }
  }

  /** Accepts at most 18 digits, so that adding a timestamp cannot overflow. */
  static boolean isNumber(String text) {
    return text.length() <= 18 && isDigits(text);
  }

  private static boolean isDigits(String text) {
    return !text.isEmpty() && text.chars().allMatch(c -> c >= '0' && c <= '9');
  }

  static @Nullable String last(Header[] headers, String name) {
    for (int i = headers.length - 1; i >= 0 && !endsEarlierHeaders(headers[i]); i--) {
      if (headers[i].key().equals(name)) {
        byte[] value = headers[i].value();
        return value == null ? "" : new String(value, StandardCharsets.UTF_8).strip();
      }
    }
    return null;
  }

  private static boolean endsEarlierHeaders(Header header) {
    return ShareDeadLetter.isCause(header, FailureCause.EXPIRED)
        || ShareDeadLetter.isCause(header, FailureCause.INVALID_HEADER);
  }

  private static IllegalArgumentException invalid(String name, String format) {
    return new IllegalArgumentException(
        "The header %s is invalid. It must be text that contains %s.".formatted(name, format));
  }

  private static IllegalArgumentException tooLate(long delayMs, String limit) {
    return new IllegalArgumentException(
        "The record is delayed by %d ms. Shorten the delay, or raise %s."
            .formatted(delayMs, limit));
  }

  /** Returns the 64-bit FNV-1a hash of a key, but never 0, which stands for no key. */
  public static long hash(ByteBuffer key) {
    long hash = 0xCBF29CE484222325L;
    for (int i = key.position(); i < key.limit(); i++) {
      hash = (hash ^ (key.get(i) & 0xFF)) * 0x100000001B3L;
    }
    return hash == 0 ? 1 : hash;
  }
}

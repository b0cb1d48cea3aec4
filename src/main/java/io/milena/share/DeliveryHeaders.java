package io.milena.share;

import io.milena.metadata.config.group.ShareGroupConfig;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.OffsetDateTime;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Derives the delivery terms of a record from its key and headers. A header has no effect unless
 * the group enables its feature. If a header occurs several times, the last one applies.
 */
public final class DeliveryHeaders {

  /** The earliest delivery time, in epoch milliseconds or as an ISO 8601 time with a zone. */
  public static final String DELIVER_AT = "deliver-at";

  /** The delay in milliseconds from the record's timestamp. */
  public static final String DELIVER_AFTER_MS = "deliver-after-ms";

  /** The time from which the record is dead-lettered, in the format of {@link #DELIVER_AT}. */
  public static final String EXPIRES_AT = "expires-at";

  private static final String TIME_FORMAT =
      "epoch milliseconds, or a time such as 2030-01-31T12:00:00Z";

  private DeliveryHeaders() {}

  /**
   * Returns the terms of a record. They do not depend on the current time, so every leader derives
   * the same ones.
   *
   * @param timestampMs the record's timestamp, from which delays are measured
   * @param retentionMs how long the topic keeps records, or -1 if there is no time limit
   */
  public static DeliveryTerms termsOf(
      ShareGroupConfig config,
      @Nullable ByteBuffer key,
      Header[] headers,
      long timestampMs,
      long retentionMs) {
    try {
      return new DeliveryTerms(
          config.isOrderedByKey() && key != null ? hash(key) : 0,
          config.isDelayEnabled() ? dueAtMs(config, headers, timestampMs, retentionMs) : 0,
          config.isExpiryEnabled() ? timeMs(headers, EXPIRES_AT) : 0,
          "");
    } catch (IllegalArgumentException invalid) {
      return new DeliveryTerms(0, 0, 0, String.valueOf(invalid.getMessage()));
    }
  }

  private static long dueAtMs(
      ShareGroupConfig config, Header[] headers, long timestampMs, long retentionMs) {
    long dueAtMs = timeMs(headers, DELIVER_AT);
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
      dueAtMs = Math.max(dueAtMs, timestampMs + Long.parseLong(delay));
    }
    long delayMs = dueAtMs == 0 ? 0 : dueAtMs - timestampMs;
    if (delayMs > config.delayMaxMs()) {
      throw tooLate(delayMs, "the group's share.delay.max.ms");
    }
    if (retentionMs >= 0 && delayMs > retentionMs) {
      throw tooLate(delayMs, "the topic's retention.ms");
    }
    return dueAtMs;
  }

  /** Returns a positive time, or 0 if the header is missing. */
  static long timeMs(Header[] headers, String name) {
    String text = last(headers, name);
    if (text == null) {
      return 0;
    }
    try {
      return Math.max(
          1,
          isNumber(text)
              ? Long.parseLong(text)
              : OffsetDateTime.parse(text).toInstant().toEpochMilli());
    } catch (DateTimeException | ArithmeticException _) {
      throw invalid(name, TIME_FORMAT);
    }
  }

  /** Accepts at most 18 digits, so that adding a timestamp cannot overflow. */
  static boolean isNumber(String text) {
    return !text.isEmpty()
        && text.length() <= 18
        && text.chars().allMatch(c -> c >= '0' && c <= '9');
  }

  static @Nullable String last(Header[] headers, String name) {
    for (int i = headers.length - 1; i >= 0; i--) {
      if (headers[i].key().equals(name)) {
        byte[] value = headers[i].value();
        return value == null ? "" : new String(value, StandardCharsets.UTF_8).strip();
      }
    }
    return null;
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

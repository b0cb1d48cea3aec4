package io.milena.common.notation;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses user-specified points in time. */
public final class TimeText {

  /**
   * Matches ISO 8601 and common variants: a space instead of the T, and a zone offset without
   * minutes. A space is also accepted as the plus sign of the offset, because URL decoding turns a
   * plus into a space.
   */
  private static final Pattern ABSOLUTE =
      Pattern.compile(
          "(\\d{4}-\\d\\d-\\d\\d)(?:[T ](\\d\\d:\\d\\d(?::\\d\\d(?:\\.\\d{1,9})?)?))?"
              + "(?: ?(?:Z|UTC)|(?: ?(?:UTC)?([+ -])(\\d\\d)(?::?(\\d\\d))?))?");

  /** A capital M may mean months. */
  private static final Pattern MONTHS = Pattern.compile("M(?![A-Za-z])");

  /** As milliseconds, this is in January 1970. As seconds, it is in 2001. */
  public static final long SECONDS_MIN = 1_000_000_000L;

  /** As milliseconds, this is in 1973. As seconds, it is beyond the year 5000. */
  private static final long MILLISECONDS_MIN = 100_000_000_000L;

  private static final long MICROSECONDS_MIN = 1_000 * MILLISECONDS_MIN;

  private TimeText() {}

  /** Returns whether a time in epoch milliseconds is much more likely to be in seconds. */
  public static boolean looksLikeSeconds(long timestamp) {
    return timestamp >= SECONDS_MIN && timestamp < MILLISECONDS_MIN;
  }

  /** Returns the milliseconds that a number of seconds or of a smaller unit probably means. */
  static long probableMs(long timestamp) {
    long ms = looksLikeSeconds(timestamp) ? timestamp * 1_000 : timestamp;
    while (ms >= MICROSECONDS_MIN) {
      ms /= 1_000;
    }
    return ms;
  }

  /**
   * Parses an absolute or relative time.
   *
   * @param isMarked whether a bare number is accepted as epoch milliseconds
   * @return the time in epoch milliseconds, or 0 for a time before 1970
   * @throws IllegalArgumentException if the text is not a time
   * @throws InputException if it is ambiguous
   */
  static long parse(String text, long nowMs, boolean isMarked) {
    if (text.startsWith("-")) {
      return Math.max(0, nowMs - durationMs(text));
    }
    if (isMarked && text.matches("\\d+")) {
      long ms = Long.parseLong(text);
      if (probableMs(ms) != ms) {
        throw new InputException(
            "timestamp:%d is in milliseconds, and would mean %s: for %s, specify that time or timestamp:%d"
                .formatted(
                    ms,
                    Instant.ofEpochMilli(ms),
                    Instant.ofEpochMilli(probableMs(ms)),
                    probableMs(ms)));
      }
      return ms;
    }
    return Math.max(0, instant(text).toEpochMilli());
  }

  private static long durationMs(String text) {
    long ms;
    try {
      ms = DurationText.parseMs(text.substring(1).toLowerCase(Locale.ROOT));
    } catch (InputException invalid) {
      throw new IllegalArgumentException(text, invalid);
    }
    if (MONTHS.matcher(text).find()) {
      throw new InputException(
          "'%s' is ambiguous, because M may mean months: use m for minutes, or d for days"
              .formatted(Excerpts.of(text)));
    }
    return ms;
  }

  /**
   * Parses a date, or a date and time. Without a zone it is in UTC.
   *
   * @throws IllegalArgumentException if the text is neither
   */
  public static Instant instant(String text) {
    Matcher absolute = ABSOLUTE.matcher(text.toUpperCase(Locale.ROOT));
    if (!absolute.matches()) {
      throw new IllegalArgumentException(text);
    }
    try {
      LocalTime time =
          absolute.group(2) == null ? LocalTime.MIDNIGHT : LocalTime.parse(absolute.group(2));
      return LocalDateTime.of(LocalDate.parse(absolute.group(1)), time).toInstant(zone(absolute));
    } catch (DateTimeException impossible) {
      throw new IllegalArgumentException(text, impossible);
    }
  }

  private static ZoneOffset zone(Matcher absolute) {
    if (absolute.group(3) == null) {
      return ZoneOffset.UTC;
    }
    int sign = absolute.group(3).equals("-") ? -1 : 1;
    int minutes = absolute.group(5) == null ? 0 : Integer.parseInt(absolute.group(5));
    return ZoneOffset.ofHoursMinutes(sign * Integer.parseInt(absolute.group(4)), sign * minutes);
  }
}

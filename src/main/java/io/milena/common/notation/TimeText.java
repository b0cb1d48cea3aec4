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

  private TimeText() {}

  /**
   * Parses an absolute or relative time.
   *
   * @param isMarked whether a bare number is accepted as epoch milliseconds
   * @return the time in epoch milliseconds, or 0 for a time before 1970
   * @throws IllegalArgumentException if the text is not a time
   */
  static long parse(String text, long nowMs, boolean isMarked) {
    if (text.startsWith("-")) {
      return Math.max(0, nowMs - DurationText.parseMs(text.substring(1)));
    }
    if (isMarked && text.matches("\\d+")) {
      return Long.parseLong(text);
    }
    return Math.max(0, instant(text).toEpochMilli());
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

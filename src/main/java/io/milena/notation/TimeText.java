package io.milena.notation;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Points in time as a person writes them. */
public final class TimeText {

  /**
   * ISO 8601, and what people make of it: a space for the T, hours without minutes in the zone. In
   * a URL a plus sign means a space, so that before a zone one may stand for the other.
   */
  private static final Pattern ABSOLUTE =
      Pattern.compile(
          "(\\d{4}-\\d\\d-\\d\\d)(?:[T ](\\d\\d:\\d\\d(?::\\d\\d(?:\\.\\d{1,9})?)?))?"
              + "(?: ?(?:Z|UTC)|(?: ?(?:UTC)?([+ -])(\\d\\d)(?::?(\\d\\d))?))?");

  private TimeText() {}

  /**
   * Reads a time.
   *
   * @param isMarked whether a number alone is one, in milliseconds since 1970
   * @return milliseconds since 1970, UTC; 0 for what was before
   * @throws IllegalArgumentException when it is none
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

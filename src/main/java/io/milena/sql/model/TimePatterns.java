package io.milena.sql.model;

import java.text.ParsePosition;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.ChronoField;
import java.time.temporal.IsoFields;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalField;
import java.time.temporal.TemporalQueries;
import java.time.temporal.WeekFields;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Formats and parses times with the patterns of {@link DateTimeFormatter}, in English. */
public final class TimePatterns {
  /** The cache is cleared at this size, because patterns can come from the data. */
  private static final int MAX_CACHED = 1000;

  private static final Map<String, DateTimeFormatter> CACHE = new ConcurrentHashMap<>();

  private static final TemporalField WEEK_BASED_YEAR = WeekFields.of(Locale.US).weekBasedYear();
  private static final List<ChronoField> PARTIAL_FIELDS =
      List.of(
          ChronoField.YEAR,
          ChronoField.MONTH_OF_YEAR,
          ChronoField.DAY_OF_MONTH,
          ChronoField.DAY_OF_YEAR,
          ChronoField.AMPM_OF_DAY,
          ChronoField.HOUR_OF_AMPM,
          ChronoField.MINUTE_OF_HOUR,
          ChronoField.SECOND_OF_MINUTE,
          ChronoField.NANO_OF_SECOND);

  /** ISO 8601 in UTC without the zone, and with three to nine digits after the seconds. */
  public static final DateTimeFormatter TIMESTAMP =
      new DateTimeFormatterBuilder()
          .appendPattern("uuuu-MM-dd'T'HH:mm:ss")
          .appendFraction(ChronoField.NANO_OF_SECOND, 3, 9, true)
          .toFormatter(Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private TimePatterns() {}

  /**
   * Returns the formatter for a pattern.
   *
   * @throws IllegalArgumentException if the pattern is invalid
   */
  public static DateTimeFormatter formatter(String pattern) {
    DateTimeFormatter cached = CACHE.get(pattern);
    if (cached != null) {
      return cached;
    } else if (CACHE.size() >= MAX_CACHED) {
      CACHE.clear();
    }
    return CACHE.computeIfAbsent(
        pattern,
        _ ->
            new DateTimeFormatterBuilder()
                .parseCaseInsensitive()
                .appendPattern(pattern)
                .toFormatter(Locale.US));
  }

  /**
   * Parses a time. Fields that the pattern lacks are those of 1970-01-01T00:00.
   *
   * @param zone the time zone, unless the text has one
   * @throws java.time.DateTimeException if the text does not match the pattern
   */
  public static ZonedDateTime parse(String text, String pattern, ZoneId zone) {
    TemporalAccessor parsed = formatter(pattern).parse(text);
    LocalDate date = parsed.query(TemporalQueries.localDate());
    if (date != null && date.getDayOfMonth() == date.lengthOfMonth()) {
      requireExistingDay(text, pattern, date);
    }
    LocalTime time = parsed.query(TemporalQueries.localTime());
    var local =
        (date == null ? LocalDate.EPOCH : date).atTime(time == null ? LocalTime.MIDNIGHT : time);
    if (date == null && parsed.isSupported(WEEK_BASED_YEAR)) {
      // Without a week, YYYY is a common mistake for yyyy, and must not result in 1970.
      local = local.withYear(Math.toIntExact(parsed.getLong(WEEK_BASED_YEAR)));
    }
    for (ChronoField field : PARTIAL_FIELDS) {
      boolean isResolved = field.isDateBased() ? date != null : time != null;
      if (!isResolved && parsed.isSupported(field)) {
        local = local.with(field, parsed.getLong(field));
      }
    }
    if (date == null && !parsed.isSupported(ChronoField.MONTH_OF_YEAR)) {
      local = atStartOfPeriod(local, parsed);
    }
    ZoneId parsedZone = parsed.query(TemporalQueries.zone());
    return local.atZone(parsedZone == null ? zone : parsedZone);
  }

  /** Applies a quarter or a week, which the resolver ignores unless the pattern also has a day. */
  private static LocalDateTime atStartOfPeriod(LocalDateTime time, TemporalAccessor parsed) {
    WeekFields weeks = WeekFields.of(Locale.US);
    if (parsed.isSupported(weeks.weekOfWeekBasedYear())) {
      LocalDateTime inWeek =
          time.with(weeks.weekOfWeekBasedYear(), parsed.getLong(weeks.weekOfWeekBasedYear()));
      return inWeek.with(
          weeks.dayOfWeek(),
          parsed.isSupported(weeks.dayOfWeek()) ? parsed.getLong(weeks.dayOfWeek()) : 1);
    }
    return parsed.isSupported(IsoFields.QUARTER_OF_YEAR)
        ? time.with(IsoFields.QUARTER_OF_YEAR, parsed.getLong(IsoFields.QUARTER_OF_YEAR))
        : time;
  }

  /**
   * The default resolver reads 30 February as the 28th, and the strict one needs an era for yyyy.
   */
  private static void requireExistingDay(String text, String pattern, LocalDate date) {
    TemporalAccessor fields = formatter(pattern).parseUnresolved(text, new ParsePosition(0));
    if (fields.isSupported(ChronoField.DAY_OF_MONTH)
        && fields.getLong(ChronoField.DAY_OF_MONTH) > date.lengthOfMonth()) {
      throw new DateTimeException("The day of '" + text + "' does not exist");
    }
  }
}

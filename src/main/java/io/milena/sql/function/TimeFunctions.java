package io.milena.sql.function;

import static java.util.Objects.requireNonNull;

import io.milena.sql.expression.Arguments;
import io.milena.sql.expression.InvalidCallException;
import io.milena.sql.expression.Term;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.TimePatterns;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoField;
import java.time.temporal.ChronoUnit;
import java.time.temporal.IsoFields;
import java.time.temporal.TemporalAccessor;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** The functions on dates and times. The time zone is UTC unless a call specifies one. */
final class TimeFunctions {
  private static final ZoneId UTC = ZoneId.of("UTC");

  private TimeFunctions() {}

  static List<SqlFunction> all() {
    Section s = new Section(SqlFunction.Category.TIME);
    conversions(s);
    formatting(s);
    parsing(s);
    truncation(s);
    arithmetic(s, "ADD", "Adds", 1);
    arithmetic(s, "SUB", "Subtracts", -1);
    return s.functions();
  }

  private static void conversions(Section s) {
    s.changing(
        "UNIX_TIMESTAMP() BIGINT",
        "Returns the current time, in milliseconds since the epoch.",
        _ -> System.currentTimeMillis());
    s.strict(
        "UNIX_TIMESTAMP(timestamp TIMESTAMP) BIGINT",
        "Converts to milliseconds since the epoch.",
        a -> instant(a, 0).toEpochMilli());
    s.strict(
        "FROM_UNIXTIME(milliseconds BIGINT) TIMESTAMP",
        "Converts from milliseconds since the epoch.",
        a -> Instant.ofEpochMilli(a.bigint(0)));
    s.changing(
        "UNIX_DATE() INTEGER",
        "Returns the current date, in days since the epoch.",
        _ -> days(LocalDate.now(ZoneOffset.UTC)));
    s.strict(
        "UNIX_DATE(date DATE) INTEGER",
        "Converts to days since the epoch.",
        a -> days((LocalDate) a.get(0)));
    s.strict(
        "FROM_DAYS(days INTEGER) DATE",
        "Converts from days since the epoch.",
        a -> LocalDate.ofEpochDay(a.integer(0)));
    s.strict(
        "CONVERT_TZ(timestamp TIMESTAMP, fromZone STRING, toZone STRING) TIMESTAMP",
        "Converts a wall-clock time in one time zone to the wall-clock time in another.",
        a ->
            instant(a, 0)
                .atZone(ZoneOffset.UTC)
                .withZoneSameLocal(zone(a.string(1)))
                .withZoneSameInstant(zone(a.string(2)))
                .toLocalDateTime()
                .toInstant(ZoneOffset.UTC));
  }

  private static void formatting(Section s) {
    s.strict(
        "FORMAT_TIMESTAMP(timestamp TIMESTAMP, format STRING, [zone STRING]) STRING",
        "Formats with a pattern of Java's `DateTimeFormatter`, such as `'yyyy-MM-dd HH:mm:ss'`.",
        a -> format(a, instant(a, 0).atZone(zone(a.string(2, "UTC")))));
    s.strict(
        "TIMESTAMPTOSTRING(milliseconds BIGINT, format STRING, [zone STRING]) STRING",
        "Formats milliseconds since the epoch.",
        a -> format(a, Instant.ofEpochMilli(a.bigint(0)).atZone(zone(a.string(2, "UTC")))));
    partialFormat(
        s,
        LocalDate.EPOCH,
        "FORMAT_DATE(date DATE, format STRING) STRING",
        "Formats a date.",
        a -> format(a, (LocalDate) a.get(0)));
    partialFormat(
        s,
        LocalTime.NOON,
        "FORMAT_TIME(time TIME, format STRING) STRING",
        "Formats a time.",
        a -> format(a, (LocalTime) a.get(0)));
    partialFormat(
        s,
        LocalDate.EPOCH,
        "DATETOSTRING(days INTEGER, format STRING) STRING",
        "Formats days since the epoch.",
        a -> format(a, LocalDate.ofEpochDay(a.integer(0))));
  }

  /** Adds a function that rejects a constant pattern with a field that the sample's type lacks. */
  private static void partialFormat(
      Section s, TemporalAccessor sample, String signature, String description, Term.Body body) {
    s.custom(
        signature,
        description,
        (_, terms, type) -> {
          var _ =
              Term.strict(
                      "SAMPLE",
                      type,
                      List.of(terms.get(1)),
                      a -> TimePatterns.formatter(a.string(0)).format(sample))
                  .validated();
          return Term.strict(signature, type, terms, body);
        });
  }

  private static void parsing(Section s) {
    s.strict(
        "PARSE_TIMESTAMP(text STRING, format STRING, [zone STRING]) TIMESTAMP",
        "Parses with a pattern of FORMAT_TIMESTAMP. A time zone in the text takes precedence.",
        a -> parse(a).toInstant());
    s.strict(
        "STRINGTOTIMESTAMP(text STRING, format STRING, [zone STRING]) BIGINT",
        "Parses to milliseconds since the epoch.",
        a -> parse(a).toInstant().toEpochMilli());
    s.strict(
        "PARSE_DATE(text STRING, format STRING) DATE",
        "Parses a date.",
        a -> parse(a).toLocalDate());
    s.custom(
        "PARSE_TIME(text STRING, format STRING) TIME",
        "Parses a time.",
        (_, terms, type) -> {
          if (terms.get(1).constant() instanceof String format) {
            requireTimeOfDay(format);
          }
          return Term.strict("PARSE_TIME", type, terms, a -> parse(a).toLocalTime());
        });
    s.strict(
        "STRINGTODATE(text STRING, format STRING) INTEGER",
        "Parses to days since the epoch.",
        a -> days(parse(a).toLocalDate()));
  }

  /** Rejects a pattern with which every text would be parsed as midnight. */
  private static void requireTimeOfDay(String format) {
    ZonedDateTime midnight = Instant.EPOCH.atZone(ZoneOffset.UTC);
    DateTimeFormatter formatter = TimePatterns.formatter(format);
    if (formatter.format(midnight).equals(formatter.format(midnight.with(LocalTime.MAX)))) {
      throw new InvalidCallException(
          "The format '" + format + "' has no time of day.", "Use a format such as 'HH:mm:ss'.");
    }
  }

  private static void arithmetic(Section s, String suffix, String verb, int sign) {
    String parameters = suffix + "(unit UNIT, amount BIGINT, ";
    String signature = "TIMESTAMP" + parameters + "timestamp TIMESTAMP) TIMESTAMP";
    s.custom(
        signature,
        verb + " MILLISECONDS, SECONDS, MINUTES, HOURS or DAYS.",
        (call, terms, type) -> {
          SqlType given = requireNonNull(call.argument(2)).type();
          return Term.strict(
              signature,
              given.isTimestamp() ? given : type,
              terms,
              a ->
                  Instant.ofEpochMilli(Math.addExact(instant(a, 2).toEpochMilli(), millis(a, sign)))
                      .plusNanos(instant(a, 2).get(ChronoField.NANO_OF_SECOND) % 1_000_000));
        });
    s.strict(
        "DATE" + parameters + "date DATE) DATE",
        verb + " the whole days of a duration.",
        a ->
            LocalDate.ofEpochDay(
                days(
                    ((LocalDate) a.get(2))
                        .plusDays(TimeUnit.MILLISECONDS.toDays(millis(a, sign))))));
    s.strict(
        "TIME" + parameters + "time TIME) TIME",
        verb + " a duration, wrapping around at midnight.",
        a -> ((LocalTime) a.get(2)).plus(Duration.ofMillis(millis(a, sign))));
  }

  private static void truncation(Section s) {
    s.custom(
        "DATE_TRUNC(period STRING, timestamp TIMESTAMP, [zone STRING]) TIMESTAMP",
        "Returns the start of the `'year'`, `'quarter'`, `'month'`, `'week'`, `'day'`, `'hour'`,"
            + " `'minute'`, `'second'`, `'millisecond'` or `'microsecond'`. A week starts on"
            + " Monday.",
        (call, terms, type) -> {
          SqlType given = requireNonNull(call.argument(1)).type();
          return Term.strict(
              "DATE_TRUNC",
              given.isTimestamp() ? given : type,
              terms,
              a ->
                  period(a.string(0))
                      .apply(instant(a, 1).atZone(zone(a.string(2, "UTC"))))
                      .toInstant());
        });
  }

  /** Returns the function that finds the start of a period with this name. */
  static UnaryOperator<ZonedDateTime> period(String name) {
    return switch (name.toLowerCase(Locale.ROOT)) {
      case "year" -> firstDay(date -> date.withDayOfYear(1));
      case "quarter" -> firstDay(date -> date.with(IsoFields.DAY_OF_QUARTER, 1));
      case "month" -> firstDay(date -> date.withDayOfMonth(1));
      case "week" -> firstDay(date -> date.with(DayOfWeek.MONDAY));
      case "day" -> firstDay(date -> date);
      case "hour" -> time -> time.truncatedTo(ChronoUnit.HOURS);
      case "minute" -> time -> time.truncatedTo(ChronoUnit.MINUTES);
      case "second" -> time -> time.truncatedTo(ChronoUnit.SECONDS);
      case "millisecond", "milliseconds" -> time -> time.truncatedTo(ChronoUnit.MILLIS);
      case "microsecond", "microseconds" -> time -> time.truncatedTo(ChronoUnit.MICROS);
      default -> throw new IllegalArgumentException("'" + name + "' is not a period such as 'day'");
    };
  }

  private static UnaryOperator<ZonedDateTime> firstDay(UnaryOperator<LocalDate> day) {
    return time -> day.apply(time.toLocalDate()).atStartOfDay(time.getZone());
  }

  static TimeUnit unit(String name) {
    return TimeUnit.valueOf(name.endsWith("S") ? name : name + "S");
  }

  static ZoneId zone(String name) {
    return name.equals("UTC") ? UTC : ZoneId.of(name, ZoneId.SHORT_IDS);
  }

  private static long millis(Arguments a, int sign) {
    return Duration.of(a.bigint(1), unit(a.string(0)).toChronoUnit()).multipliedBy(sign).toMillis();
  }

  private static Instant instant(Arguments a, int index) {
    return (Instant) a.get(index);
  }

  private static int days(LocalDate date) {
    return Math.toIntExact(date.toEpochDay());
  }

  private static String format(Arguments a, TemporalAccessor time) {
    return TimePatterns.formatter(a.string(1)).format(time);
  }

  private static ZonedDateTime parse(Arguments a) {
    return TimePatterns.parse(a.string(0), a.string(1), zone(a.string(2, "UTC")));
  }
}

package io.milena.schema.data;

import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.payload.InvalidPayloadException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;

/**
 * A date, time or duration. It is stored as a count of units since the epoch or since midnight, or
 * as one of Google's Protobuf messages.
 *
 * @param unit the precision: days for a date, and otherwise milliseconds or less
 */
public record Temporal(Kind kind, ChronoUnit unit) implements Logical {
  /** The meaning of the count, which determines the Java class of a value. */
  public enum Kind {
    /** A {@code LocalDate}. */
    DATE,
    /** A {@code Duration} since midnight. MySQL's times can be negative or exceed a day. */
    TIME,
    /** An {@code Instant}. */
    INSTANT,
    /** A date and time without a zone, as the {@code Instant} that it would be in UTC. */
    LOCAL,
    /** A {@code Duration}. */
    DURATION
  }

  public static final Temporal DATE = new Temporal(Kind.DATE, ChronoUnit.DAYS);

  private static final long NANOS_PER_SECOND = 1_000_000_000;

  /** Protobuf's dates and timestamps are limited to these years. */
  private static final int YEAR_MIN = 1;

  private static final int YEAR_MAX = 9_999;

  @Override
  public Shape usualShape() {
    return kind == Kind.DATE || (kind == Kind.TIME && unit == ChronoUnit.MILLIS)
        ? Primitive.INT32
        : Primitive.INT64;
  }

  /** Returns whether a value has the Java class of this type. */
  public boolean isInstance(Object value) {
    return switch (kind) {
      case DATE -> value instanceof LocalDate;
      case TIME, DURATION -> value instanceof Duration;
      case INSTANT, LOCAL -> value instanceof Instant;
    };
  }

  @Override
  public Object fromStored(Object stored, Shape shape) {
    try {
      if (stored instanceof List<?> parts) {
        return fromMessage(parts);
      }
      long count = (long) Numbers.convert((Number) stored, Primitive.INT64);
      return switch (kind) {
        case DATE -> LocalDate.ofEpochDay(count);
        case TIME, DURATION -> Duration.of(count, unit);
        case INSTANT, LOCAL -> Instant.EPOCH.plus(count, unit);
      };
    } catch (DateTimeException | ArithmeticException invalid) {
      throw new InvalidPayloadException("it is not " + this + ": " + invalid.getMessage());
    }
  }

  private Object fromMessage(List<?> parts) {
    long[] at =
        parts.stream().mapToLong(part -> part == null ? 0 : ((Number) part).longValue()).toArray();
    return switch (kind) {
      case DATE -> LocalDate.of((int) at[0], (int) at[1], (int) at[2]);
      case TIME, DURATION ->
          Duration.ofHours(at[0]).plusMinutes(at[1]).plusSeconds(at[2]).plusNanos(at[3]);
      case INSTANT, LOCAL -> Instant.ofEpochSecond(at[0], at[1]);
    };
  }

  @Override
  public Object toStored(Object value, Shape shape) {
    try {
      return shape instanceof Primitive integer
          ? Numbers.convert(count(value), integer)
          : toMessage(value);
    } catch (ArithmeticException | DateTimeException _) {
      throw new InvalidPayloadException("%s is out of range for %s".formatted(value, this));
    }
  }

  private List<Object> toMessage(Object value) {
    return switch (value) {
      case LocalDate date -> List.of(year(date), date.getMonthValue(), date.getDayOfMonth());
      case Instant time -> {
        var _ = year(LocalDate.ofInstant(time, ZoneOffset.UTC));
        var _ = fraction(time, time.getNano());
        yield List.of(time.getEpochSecond(), time.getNano());
      }
      default -> {
        Duration time = (Duration) value;
        var _ = fraction(time, time.toNanosPart());
        if (time.isNegative() || time.compareTo(Duration.ofDays(1)) > 0) {
          throw new DateTimeException("not a time of day");
        }
        yield List.of(
            (int) time.toHours(), time.toMinutesPart(), time.toSecondsPart(), time.toNanosPart());
      }
    };
  }

  private static int year(LocalDate date) {
    if (date.getYear() < YEAR_MIN || date.getYear() > YEAR_MAX) {
      throw new InvalidPayloadException(
          "%s is outside the years %d to %d that Protobuf supports"
              .formatted(date, YEAR_MIN, YEAR_MAX));
    }
    return date.getYear();
  }

  private long count(Object value) {
    if (value instanceof LocalDate date) {
      return date.toEpochDay();
    }
    Duration elapsed =
        value instanceof Instant time
            ? Duration.ofSeconds(time.getEpochSecond(), time.getNano())
            : (Duration) value;
    long seconds = elapsed.toSeconds();
    long fraction = fraction(value, elapsed.toNanosPart());
    long perSecond = NANOS_PER_SECOND / unit.getDuration().toNanos();
    // The whole seconds of the smallest counts would overflow on their own.
    int borrowed = seconds < 0 ? 1 : 0;
    return Math.addExact(
        Math.multiplyExact(seconds + borrowed, perSecond), fraction - borrowed * perSecond);
  }

  private long fraction(Object value, int nanos) {
    if (nanos % unit.getDuration().toNanos() != 0) {
      throw new InvalidPayloadException("%s is more precise than %s".formatted(value, this));
    }
    return nanos / unit.getDuration().toNanos();
  }

  @Override
  public String toString() {
    String units = " in " + unit.toString().toLowerCase(Locale.ROOT);
    return switch (kind) {
      case DATE -> "a date";
      case TIME -> "a time of day" + units;
      case INSTANT -> "a timestamp" + units;
      case LOCAL -> "a local timestamp" + units;
      case DURATION -> "a duration" + units;
    };
  }
}

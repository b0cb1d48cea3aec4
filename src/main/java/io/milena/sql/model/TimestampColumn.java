package io.milena.sql.model;

import java.io.Serializable;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import org.jspecify.annotations.Nullable;

/**
 * The column that holds the event time of a row.
 *
 * @param name the exact name of a BIGINT, TIMESTAMP or STRING column
 * @param format the {@link TimePatterns pattern} of a STRING column
 */
public record TimestampColumn(String name, @Nullable String format) implements Serializable {

  /**
   * Returns the ROWTIME for a value of this column, in milliseconds since the epoch.
   *
   * @throws DateTimeException if the value is null, negative or does not match the format, in which
   *     case the record cannot be processed
   */
  public long rowtime(@Nullable Object value) {
    long millis =
        switch (value) {
          case Long number -> number;
          case Instant instant -> instant.toEpochMilli();
          case String text when format != null ->
              TimePatterns.parse(text, format, ZoneOffset.UTC).toInstant().toEpochMilli();
          case null, default -> -1;
        };
    if (millis < 0) {
      throw new DateTimeException(
          "The timestamp column " + name + " has the invalid value " + value);
    }
    return millis;
  }
}

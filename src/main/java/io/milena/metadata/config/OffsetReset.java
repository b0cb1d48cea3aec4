package io.milena.metadata.config;

import java.time.Duration;
import java.time.format.DateTimeParseException;
import org.apache.kafka.common.config.ConfigException;

/** A value of {@code share.auto.offset.reset}: where a share group starts in a new topic. */
public sealed interface OffsetReset {

  /** The accepted values, for messages. */
  String SYNTAX = "latest, earliest, or by_duration: and an ISO 8601 duration (by_duration:PT2H)";

  /** The group starts at the end of each partition. */
  record Latest() implements OffsetReset {}

  /** The group starts at the oldest record. */
  record Earliest() implements OffsetReset {}

  /** The group starts at the first record that is at most this old (KIP-1106). */
  record ByDuration(long ageMs) implements OffsetReset {}

  /**
   * Parses a value.
   *
   * @throws ConfigException if the value is invalid
   */
  static OffsetReset parse(String value) {
    String prefix = "by_duration:";
    if (value.equals("latest")) {
      return new Latest();
    }
    if (value.equals("earliest")) {
      return new Earliest();
    }
    try {
      if (value.startsWith(prefix)) {
        Duration age = Duration.parse(value.substring(prefix.length()));
        if (!age.isNegative()) {
          return new ByDuration(age.toMillis());
        }
      }
    } catch (DateTimeParseException | ArithmeticException _) {
      // The message below shows the syntax.
    }
    throw new ConfigException("share.auto.offset.reset", value, "Value must be " + SYNTAX);
  }
}

package io.milena.cli;

import io.milena.common.notation.DurationText;
import io.milena.common.notation.InputException;
import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converts an option such as {@code 2m} to a duration. A number without a unit is in seconds. */
public final class DurationConverter implements ITypeConverter<Duration> {

  @Override
  public Duration convert(String value) {
    try {
      return Duration.ofMillis(
          DurationText.parseMs(value.matches("[\\d.]+") ? value + "s" : value));
    } catch (InputException e) {
      throw new TypeConversionException(String.valueOf(e.getMessage()));
    }
  }
}

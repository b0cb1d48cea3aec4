package io.milena.cli;

import io.milena.common.notation.DurationText;
import io.milena.common.notation.InputException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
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

  /** Converts the values with units among Kafka settings, such as {@code retention.ms=3d}. */
  public static Map<String, String> inMilliseconds(Map<String, String> settings) {
    Map<String, String> converted = new LinkedHashMap<>();
    settings.forEach((name, value) -> {
      try {
        converted.put(name, DurationText.settingValue(name, value));
      } catch (InputException e) {
        throw CliException.usage(name + ": " + e.getMessage());
      }
    });
    return converted;
  }
}

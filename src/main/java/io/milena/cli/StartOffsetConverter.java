package io.milena.cli;

import io.milena.common.notation.InputException;
import io.milena.common.notation.StartOffset;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Converts an option to a {@link StartOffset}. Relative times are measured from the current time.
 */
public final class StartOffsetConverter implements ITypeConverter<StartOffset> {

  @Override
  public StartOffset convert(String value) {
    try {
      return StartOffset.parse(value, System.currentTimeMillis());
    } catch (InputException e) {
      throw new TypeConversionException(String.valueOf(e.getMessage()));
    }
  }
}

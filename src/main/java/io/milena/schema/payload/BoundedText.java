package io.milena.schema.payload;

import io.milena.common.budget.RecordLimits;
import java.io.Writer;

/** Collects the JSON of a payload up to a limit. Unlike a {@link Budget}, it counts escapes too. */
final class BoundedText extends Writer {

  private final StringBuilder text = new StringBuilder();

  @Override
  public void write(char[] characters, int offset, int length) {
    if (length > RecordLimits.TEXT_BYTES_MAX - text.length()) {
      throw new InvalidPayloadException("the payload is too large when decoded");
    }
    text.append(characters, offset, length);
  }

  @Override
  public void flush() {}

  @Override
  public void close() {}

  @Override
  public String toString() {
    return text.toString();
  }
}

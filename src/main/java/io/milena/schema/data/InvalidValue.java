package io.milena.schema.data;

import io.milena.schema.payload.InvalidPayloadException;
import org.jspecify.annotations.Nullable;

/**
 * Takes the place of a decoded value that its type cannot hold, such as the 31st of February. The
 * rest of the record remains readable, and a reader that needs this value rejects the record.
 */
public record InvalidValue(String reason) {
  /** Returns the value, and throws {@link InvalidPayloadException} if it is invalid. */
  public static <T extends @Nullable Object> T check(T value) {
    if (value instanceof InvalidValue(String reason)) {
      throw new InvalidPayloadException(reason);
    }
    return value;
  }
}

package io.milena.connect.converters;

import io.milena.schema.payload.InvalidPayloadException;
import java.util.Map;

/** Names the converter's setting that resolves a failure of the model, which knows no settings. */
final class Remedies {
  private static final Map<String, String> BY_REASON =
      Map.of(
          "the schema has no field",
          "add it, or set latest.compatibility.strict (or id.compatibility.strict) = false to drop"
              + " it",
          "not valid in Avro and Protobuf",
          "set the converter's scrub.invalid.names = true to rename it",
          "must be a struct or a primitive",
          "wrap it with the HoistField transform",
          "is more precise than",
          "if Protobuf is read, set the converter's time.precision = micros or nanos",
          "the value is null",
          "declare the field optional. Protobuf has no null array or map: set the converter's"
              + " empty.for.null.collections = true to write it empty");

  private Remedies() {}

  /** Returns the text to append to the failure's message, which may be empty. */
  static String of(InvalidPayloadException failure) {
    return BY_REASON.entrySet().stream()
        .filter(remedy -> failure.getMessage().contains(remedy.getKey()))
        .map(remedy -> "; " + remedy.getValue())
        .findFirst()
        .orElse("");
  }
}

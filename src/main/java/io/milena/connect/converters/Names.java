package io.milena.connect.converters;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.connect.errors.DataException;

/** Turns Connect's names, which may be any text, into Avro and Protobuf identifiers. */
final class Names {

  private static final Pattern VALID = Pattern.compile("[A-Za-z_]\\w*");

  private Names() {}

  /** Replaces invalid characters, as {@code scrub.invalid.names} does. */
  static String scrubbed(String name) {
    if (VALID.matcher(name).matches()) {
      return name;
    }
    String encoded = URLEncoder.encode(name, UTF_8).replaceAll("\\W", "_");
    return name.matches("(?s)[A-Za-z_].*") ? encoded : "x" + encoded;
  }

  /** Scrubs each part of a type name, unless the schema type is JSON, which allows any title. */
  static String qualified(String name, String schemaType) {
    return name.isEmpty() || schemaType.equals("JSON")
        ? name
        : Stream.of(name.split("\\.", -1)).map(Names::scrubbed).collect(Collectors.joining("."));
  }

  /** Returns a field's name. Readers see a renamed field, so renaming must be enabled. */
  static String field(String name, ConverterSettings settings) {
    String valid = scrubbed(name);
    if (!valid.equals(name) && !settings.is(ConverterSettings.SCRUB_NAMES)) {
      throw new DataException(
          "'%s' is not a valid field name in this format: set the converter's scrub.invalid.names = true to write it as '%s'"
              .formatted(name, valid));
    }
    return valid;
  }

  /** Returns a name that is not in {@code taken}, by appending a number if needed, and adds it. */
  static String unique(String name, Set<String> taken) {
    String candidate = name;
    for (int number = 2; !taken.add(candidate); number++) {
      candidate = name + number;
    }
    return candidate;
  }

  /** Returns the part of a qualified name after the last dot. */
  static String simple(String name) {
    return name.substring(name.lastIndexOf('.') + 1);
  }
}

package io.milena.schema.mapping;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.schema.payload.InvalidPayloadException;
import java.net.URLEncoder;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Turns names, which may be any text, into Avro and Protobuf identifiers. */
public final class Identifiers {
  private static final Pattern VALID = Pattern.compile("[A-Za-z_]\\w*");

  private Identifiers() {}

  /** Replaces invalid characters, as {@code scrub.invalid.names} of Confluent's converters does. */
  public static String scrubbed(String name) {
    if (VALID.matcher(name).matches()) {
      return name;
    }
    String encoded = URLEncoder.encode(name, UTF_8).replaceAll("\\W", "_");
    return name.matches("(?s)[A-Za-z_].*") ? encoded : "x" + encoded;
  }

  /** Scrubs each part of a type name. */
  public static String qualified(String name) {
    return name.isEmpty()
        ? name
        : Stream.of(name.split("\\.", -1))
            .map(Identifiers::scrubbed)
            .collect(Collectors.joining("."));
  }

  /** Returns the part of a qualified name after the last dot. */
  public static String simple(String name) {
    return name.substring(name.lastIndexOf('.') + 1);
  }

  /** Returns the part of a qualified name before the last dot. */
  static String scope(String name) {
    return name.substring(0, Math.max(0, name.lastIndexOf('.')));
  }

  /** Returns a field's name. Readers would see a renamed field, so an invalid name is an error. */
  static String field(String name) {
    if (!VALID.matcher(name).matches()) {
      throw new InvalidPayloadException(
          "the name '%s' is not valid in Avro and Protobuf, which allow only letters, digits and underscores"
              .formatted(name));
    }
    return name;
  }

  /** Returns a name that is not in {@code taken}, by appending a number if needed, and adds it. */
  static String unique(String name, Set<String> taken) {
    String candidate = name;
    for (int number = 2; !taken.add(candidate); number++) {
      candidate = name + number;
    }
    return candidate;
  }
}

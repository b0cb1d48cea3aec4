package io.milena.connect.converters;

import static java.util.Objects.requireNonNullElse;

import io.milena.schema.data.Field;
import io.milena.schema.data.Shape;
import io.milena.schema.data.Shape.Enumeration;
import io.milena.schema.data.Shape.Fixed;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.mapping.Identifiers;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * How one converter presents types in Connect, which has no unions, enums or field numbers. The
 * names are those of Confluent's converters.
 *
 * @param format AVRO, PROTOBUF or JSON, or an empty string for none of them
 * @param flags returns the value of one of the converter's boolean settings
 * @param timeUnit the precision of Protobuf's timestamps and times in Connect
 */
record Dialect(String format, Predicate<String> flags, ChronoUnit timeUnit) {
  /** Connect's types as they are. */
  static final Dialect PLAIN = new Dialect("", _ -> false, ChronoUnit.MILLIS);

  /** The parameter with the name of an Avro enum, and the prefix of those with its symbols. */
  static final String AVRO_ENUM = "io.confluent.connect.avro.Enum";

  static final String PROTOBUF_ENUM = "io.confluent.connect.protobuf.Enum";
  static final String FIELD_NUMBER = "io.confluent.connect.protobuf.Tag";

  /** The prefix of the name of a struct that holds the members of a Protobuf oneof. */
  static final String ONEOF = "io.confluent.connect.protobuf.Union.";

  boolean is(String setting) {
    return flags.test(setting);
  }

  boolean isProtobuf() {
    return format.equals("PROTOBUF");
  }

  /** Returns the name of the structs that have an optional field for each branch of a union. */
  String unionName() {
    return format.equals("AVRO")
        ? "io.confluent.connect.avro.Union"
        : "io.confluent.connect.json.OneOf";
  }

  boolean isUnion(@Nullable String name) {
    return (format.equals("AVRO") || format.equals("JSON")) && unionName().equals(name);
  }

  boolean isOneof(@Nullable String name) {
    return isProtobuf() && name != null && name.startsWith(ONEOF);
  }

  String branchName(Field branch) {
    if (format.equals("JSON")) {
      return unionName() + ".field." + branch.name();
    }
    String qualified = is(AvroConverter.ENHANCED) ? typeName(branch.type().shape()) : null;
    return requireNonNullElse(qualified, branch.name());
  }

  /** Returns the name of the Connect schema for a shape whose annotations have none. */
  @Nullable String typeName(Shape shape) {
    return switch (shape) {
      case Struct struct when struct.name().isEmpty() -> null;
      // Debezium's transforms and sink recognize a change event by a name that ends in ".Envelope".
      case Struct struct
          when isProtobuf()
              && !is(ProtobufConverter.ENHANCED)
              && !struct.name().endsWith(".Envelope") ->
          Identifiers.simple(struct.name());
      case Struct struct -> struct.name();
      case Enumeration enumeration when !isProtobuf() -> enumeration.name();
      case Fixed fixed -> fixed.name();
      default -> null;
    };
  }

  /** Returns the parameters that describe an enum. */
  Map<String, String> parameters(Enumeration enumeration) {
    if (isProtobuf()) {
      return Map.of(PROTOBUF_ENUM, Identifiers.simple(enumeration.name()));
    }
    Map<String, String> parameters = new LinkedHashMap<>(Map.of(AVRO_ENUM, enumeration.name()));
    enumeration.symbols().forEach(symbol -> parameters.put(AVRO_ENUM + "." + symbol, symbol));
    return Collections.unmodifiableMap(parameters);
  }

  /** Returns the shape of a string with the given parameters. */
  Shape string(Map<String, String> parameters) {
    String name = is(AvroConverter.ENHANCED) ? parameters.get(AVRO_ENUM) : null;
    return name == null
        ? Primitive.STRING
        : new Enumeration(
            name,
            parameters.entrySet().stream()
                .filter(each -> each.getKey().startsWith(AVRO_ENUM + "."))
                .map(Map.Entry::getValue)
                .toList(),
            null);
  }
}

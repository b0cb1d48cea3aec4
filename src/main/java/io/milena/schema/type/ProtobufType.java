package io.milena.schema.type;

import java.util.Map;
import java.util.Optional;

/**
 * The type of a field.
 *
 * @param name of a message; else what the file has
 */
record ProtobufType(Kind kind, String name) {

  /** Types whose values can be read as each other's. */
  enum Kind {
    INTEGER,
    ZIGZAG,
    BYTES,
    FIXED32,
    FIXED64,
    FLOAT,
    DOUBLE,
    MESSAGE,
    MAP,
    UNKNOWN
  }

  private static final Map<String, Kind> SCALARS =
      Map.ofEntries(
          Map.entry("int32", Kind.INTEGER),
          Map.entry("int64", Kind.INTEGER),
          Map.entry("uint32", Kind.INTEGER),
          Map.entry("uint64", Kind.INTEGER),
          Map.entry("bool", Kind.INTEGER),
          Map.entry("sint32", Kind.ZIGZAG),
          Map.entry("sint64", Kind.ZIGZAG),
          Map.entry("string", Kind.BYTES),
          Map.entry("bytes", Kind.BYTES),
          Map.entry("fixed32", Kind.FIXED32),
          Map.entry("sfixed32", Kind.FIXED32),
          Map.entry("fixed64", Kind.FIXED64),
          Map.entry("sfixed64", Kind.FIXED64),
          Map.entry("float", Kind.FLOAT),
          Map.entry("double", Kind.DOUBLE));

  /**
   * @param scope full name of the message that has the field
   */
  static ProtobufType of(String type, String scope, ProtobufSchema schema) {
    Kind scalar = SCALARS.get(type);
    if (scalar != null) {
      return new ProtobufType(scalar, type);
    }
    if (type.startsWith("map<")) {
      ProtobufType key = of(key(type), scope, schema);
      ProtobufType value = of(value(type), scope, schema);
      boolean isKnown = key.kind != Kind.UNKNOWN && value.kind != Kind.UNKNOWN;
      return new ProtobufType(
          isKnown ? Kind.MAP : Kind.UNKNOWN,
          "%s %s %s".formatted(key.kind, value.kind, value.kind == Kind.MESSAGE ? value.name : ""));
    }
    Optional<String> name = schema.resolve(type, scope);
    return name.map(
            full -> new ProtobufType(schema.isEnum(full) ? Kind.INTEGER : Kind.MESSAGE, full))
        .orElse(new ProtobufType(Kind.UNKNOWN, type));
  }

  static boolean isScalar(String type) {
    return SCALARS.containsKey(type);
  }

  /** Type of the keys of a map. */
  static String key(String map) {
    return map.substring(map.indexOf('<') + 1, map.indexOf(',')).strip();
  }

  /** Type of the values of a map. */
  static String value(String map) {
    return map.substring(map.indexOf(',') + 1, map.lastIndexOf('>')).strip();
  }

  boolean reads(ProtobufType writer) {
    return kind == writer.kind
        && (name.equals(writer.name) || (kind != Kind.MESSAGE && kind != Kind.MAP));
  }
}

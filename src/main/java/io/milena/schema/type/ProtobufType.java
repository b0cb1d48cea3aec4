package io.milena.schema.type;

import java.util.List;
import java.util.Set;

/** Reads the type of a field as it is written in a Protobuf file. */
final class ProtobufType {

  private static final Set<String> SCALARS =
      Set.of(
          "int32",
          "int64",
          "uint32",
          "uint64",
          "bool",
          "sint32",
          "sint64",
          "string",
          "bytes",
          "fixed32",
          "sfixed32",
          "fixed64",
          "sfixed64",
          "float",
          "double");

  private ProtobufType() {}

  static boolean isScalar(String type) {
    return SCALARS.contains(type);
  }

  static boolean isMap(String type) {
    return type.startsWith("map<");
  }

  /** Returns the key and value types of a map, or else the type itself. */
  static List<String> parts(String type) {
    return isMap(type)
        ? List.of(
            type.substring(type.indexOf('<') + 1, type.indexOf(',')).strip(),
            type.substring(type.indexOf(',') + 1, type.lastIndexOf('>')).strip())
        : List.of(type);
  }
}

package io.milena.schema.type;

import java.util.List;

/** A parsed schema together with the schemas that it references. Implementations are immutable. */
public sealed interface ParsedSchema permits AvroSchema, JsonSchema, ProtobufSchema {

  /** The supported schema types. */
  List<String> TYPES = List.of("JSON", "PROTOBUF", "AVRO");

  /**
   * Parses a schema.
   *
   * @param type one of {@link #TYPES}
   * @param referred the referenced schemas, each after its own references
   * @param isNew whether to apply the strict checks; existing schemas may have been registered
   *     without them
   */
  static ParsedSchema of(String type, String text, List<ReferencedSchema> referred, boolean isNew)
      throws InvalidSchemaException {
    try {
      return switch (type) {
        case "AVRO" -> AvroSchema.parse(text, referred, isNew);
        case "PROTOBUF" -> ProtobufSchema.parse(text, referred, isNew);
        case "JSON" -> JsonSchema.parse(text, referred, isNew);
        default ->
            throw new InvalidSchemaException(
                "the supported schema types are " + String.join(", ", TYPES));
      };
    } catch (StackOverflowError _) {
      throw new InvalidSchemaException("the schema is nested too deeply");
    } catch (RuntimeException wrong) {
      // The libraries throw arbitrary runtime exceptions on untrusted input.
      throw new InvalidSchemaException(String.valueOf(wrong.getMessage()));
    }
  }

  /** Returns the canonical text, without the referenced schemas. */
  String text();

  /**
   * Returns the text in another format.
   *
   * @param format {@code resolved} for Avro with its references inlined, {@code serialized} for a
   *     Base64-encoded Protobuf descriptor, or {@code ignore_extensions} for Protobuf without
   *     extensions and custom options. Any other value returns the canonical text
   */
  default String text(String format) {
    return text();
  }

  /** Returns the text with all parts whose order is insignificant in a fixed order. */
  String normalized();

  /**
   * Returns a text that is equal for two schemas of the same type that differ only in where or how
   * their parts are written.
   */
  String whole();

  /**
   * Returns the reasons why this schema cannot read data written with another schema of the same
   * type; empty if it can.
   */
  List<String> incompatibilities(ParsedSchema writer);

  /**
   * Returns the incompatibilities under the assumption that data written with an open JSON Schema
   * has no undeclared properties.
   */
  default List<String> lenientIncompatibilities(ParsedSchema writer) {
    return incompatibilities(writer);
  }
}

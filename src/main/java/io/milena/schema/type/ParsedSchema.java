package io.milena.schema.type;

import java.util.List;

/** A schema that was read, with those that it refers to. Immutable. */
public sealed interface ParsedSchema permits AvroSchema, JsonSchema, ProtobufSchema {

  /** What can be read. */
  List<String> TYPES = List.of("JSON", "PROTOBUF", "AVRO");

  /**
   * Reads a schema.
   *
   * @param type one of {@link #TYPES}
   * @param referred each behind those that it refers to itself
   * @param isNew whether everything in it has to be right: older schemas may come from times when
   *     nobody looked
   */
  static ParsedSchema of(String type, String text, List<Referred> referred, boolean isNew)
      throws InvalidSchemaException {
    try {
      return switch (type) {
        case "AVRO" -> AvroSchema.parse(text, referred, isNew);
        case "PROTOBUF" -> ProtobufSchema.parse(text, referred, isNew);
        case "JSON" -> JsonSchema.parse(text, referred, isNew);
        default -> throw new InvalidSchemaException("this node takes " + String.join(", ", TYPES));
      };
    } catch (StackOverflowError _) {
      throw new InvalidSchemaException("it is nested too deeply");
    } catch (RuntimeException wrong) {
      // The libraries have no exception of their own for all that a stranger's text can be.
      throw new InvalidSchemaException(String.valueOf(wrong.getMessage()));
    }
  }

  /** In the one way to write it, without the schemas that it refers to. */
  String text();

  /**
   * In another way to write it.
   *
   * @param format {@code resolved}: Avro with what it refers to put in; {@code serialized}:
   *     Protobuf as a descriptor in Base64; {@code ignore_extensions}: Protobuf without extensions
   *     and custom options. Whatever else is asked for, the text
   */
  default String text(String format) {
    return text();
  }

  /** Its text with all in one order whose order means nothing. */
  String normalized();

  /** The same for two schemas of a type that differ only in where, or how, their parts stand. */
  String whole();

  /**
   * Why readers with this schema do not understand what was written with another of its type; empty
   * if they do.
   */
  List<String> incompatibilities(ParsedSchema writer);

  /**
   * The same, taking it that open JSON Schemas were not used for properties that they did not name.
   */
  default List<String> lenientIncompatibilities(ParsedSchema writer) {
    return incompatibilities(writer);
  }
}

package io.milena.schema.payload;

import io.milena.common.Clock;
import io.milena.schema.data.ReadableForm;
import io.milena.schema.mapping.ReadableJson;
import io.milena.schema.type.AvroSchema;
import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.JsonSchema;
import io.milena.schema.type.JsonValidator;
import io.milena.schema.type.ParsedSchema;
import io.milena.schema.type.ProtobufSchema;
import java.util.List;

/**
 * Reads and writes the payloads of one schema or, for Protobuf, of one message type. A payload that
 * does not match the schema causes an {@link InvalidPayloadException}. Implementations are
 * thread-safe.
 */
public sealed interface Codec permits AvroCodec, JsonCodec, ProtobufCodec {

  /**
   * Returns the codec for a schema. For Protobuf, it is the codec of the first message in the file.
   *
   * @param clock the clock for validation timeouts
   */
  static Codec of(ParsedSchema schema, Clock clock) {
    try {
      return switch (schema) {
        case AvroSchema avro -> AvroCodec.of(avro.schema());
        case JsonSchema json ->
            new JsonCodec(
                json.root(), new JsonValidator(json), clock, ReadableJson.typeOf(json), false);
        case ProtobufSchema protobuf -> ProtobufCodec.of(protobuf);
      };
    } catch (InvalidSchemaException wrong) {
      throw new InvalidPayloadException("its schema cannot be used: " + wrong.getMessage());
    } catch (StackOverflowError _) {
      throw new InvalidPayloadException("its schema is nested too deeply");
    }
  }

  /**
   * Returns the name that subject name strategies use: the full name of the record or message, or
   * the title of a JSON Schema.
   */
  String name();

  /**
   * Converts a payload to one line of JSON, using the mapping in the Avro or Protobuf
   * specification.
   */
  String toJson(byte[] payload);

  /** Converts JSON to a payload. A number that a floating-point field would round is rejected. */
  byte[] fromJson(String json);

  /**
   * Returns the codec whose JSON is meant for people. Logical types have their {@link
   * ReadableForm}, and an Avro union has no wrapper unless its value would be ambiguous without
   * one.
   */
  Codec readable();

  /**
   * Returns the codec whose JSON has the field names of the schema. Protobuf's mapping converts
   * them to camel case by default.
   */
  default Codec withDeclaredNames() {
    return this;
  }

  /**
   * Returns the other spellings that a path of fields can have in the JSON. A Protobuf field has
   * both a declared name and a JSON name.
   *
   * @param path names, map keys and indexes, separated by dots
   */
  default List<String> otherSpellings(String path) {
    return List.of();
  }

  /** Returns whether two valid payloads differ only in ways that no reader can see. */
  default boolean hasSameValue(byte[] one, byte[] other) {
    return toJson(one).equals(toJson(other));
  }

  /** Validates a payload against the schema, and throws if it does not match. */
  void validate(byte[] payload);

  /**
   * Returns the codec for another message of the same Protobuf file, given its name with or without
   * the package.
   */
  default Codec message(String name) {
    throw new InvalidPayloadException("only Protobuf schemas have messages to choose from");
  }

  /** Estimates the most heap, in bytes, that converting a payload of this size to JSON can take. */
  static long workingBytes(int payloadBytes) {
    // A character takes up to two bytes, in a growing buffer and in the result.
    return 6 * Budget.forSize(payloadBytes);
  }
}

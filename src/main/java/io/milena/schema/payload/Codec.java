package io.milena.schema.payload;

import io.milena.common.Clock;
import io.milena.schema.type.AvroSchema;
import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.JsonSchema;
import io.milena.schema.type.JsonValidator;
import io.milena.schema.type.ParsedSchema;
import io.milena.schema.type.ProtobufSchema;

/**
 * Reads and writes payloads of one schema; of a Protobuf file, those of one message. What does not
 * go with it is an {@link InvalidPayloadException}. Any thread.
 */
public sealed interface Codec permits AvroCodec, JsonCodec, ProtobufCodec {

  /**
   * For a schema; of a Protobuf file, for its first message.
   *
   * @param clock by which validation gives up
   */
  static Codec of(ParsedSchema schema, Clock clock) {
    try {
      return switch (schema) {
        case AvroSchema avro -> new AvroCodec(avro.schema(), false);
        case JsonSchema json ->
            new JsonCodec(json.root().path("title").asText(), new JsonValidator(json), clock);
        case ProtobufSchema protobuf -> ProtobufCodec.of(protobuf.descriptor());
      };
    } catch (InvalidSchemaException wrong) {
      throw new InvalidPayloadException("its schema cannot be used: " + wrong.getMessage());
    } catch (StackOverflowError _) {
      throw new InvalidPayloadException("its schema is nested too deeply");
    }
  }

  /**
   * What subjects may be named after: the full name of the record or message, or the title of a
   * JSON Schema.
   */
  String name();

  /** A payload as one line of JSON, as Avro's and Protobuf's specifications map it. */
  String toJson(byte[] payload);

  /** The payload that JSON stands for. */
  byte[] fromJson(String json);

  /**
   * Returns the codec whose JSON is meant for people. For Avro, logical types are numbers, dates,
   * times and UUIDs, and a union has no wrapper unless its value would be ambiguous without one.
   * For Protobuf, the common decimal, date and time messages are converted.
   */
  default Codec readable() {
    return this;
  }

  /** Returns if a payload goes with the schema. */
  void validate(byte[] payload);

  /** For another message of the same Protobuf file, by its name with or without the package. */
  default Codec message(String name) {
    throw new InvalidPayloadException("only Protobuf schemas have messages to choose from");
  }
}

package io.milena.schema.mapping;

import io.milena.schema.data.Conversion;
import io.milena.schema.data.DataType;
import io.milena.schema.data.InvalidValue;
import io.milena.schema.data.OpenRow;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.AvroSchema;
import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.JsonSchema;
import io.milena.schema.type.ParsedSchema;
import io.milena.schema.type.ProtobufSchema;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Converts between the payloads of one schema, or of one Protobuf message, and the values of its
 * type. A payload is what follows the {@link Envelope}. Implementations are thread-safe.
 */
public sealed interface ValueCodec permits AvroValues, ProtobufValues, JsonValues {
  /**
   * Maps a schema. That takes time in proportion to its size, so callers keep the result.
   *
   * @param codec the schema's codec, which selects the Protobuf message, as in {@link
   *     Envelope#open}
   * @throws InvalidPayloadException if the schema cannot be used
   */
  static ValueCodec of(ParsedSchema schema, Codec codec, Set<Convention> conventions) {
    try {
      return switch (schema) {
        case AvroSchema avro -> new AvroValues(avro.schema(), AvroTypes.of(avro.schema()));
        case ProtobufSchema protobuf -> ProtobufValues.of(protobuf, codec, conventions);
        case JsonSchema json -> JsonValues.of(json, codec, conventions);
      };
    } catch (InvalidSchemaException invalid) {
      throw new InvalidPayloadException("the schema cannot be used: " + invalid.getMessage());
    } catch (StackOverflowError _) {
      throw new InvalidPayloadException("the schema is nested too deeply");
    }
  }

  DataType type();

  /**
   * Returns the value of a payload, in which any part may be an {@link InvalidValue}. Fields that
   * the schema does not declare are in an {@link OpenRow}.
   *
   * @throws InvalidPayloadException if the payload is malformed or exceeds the limits
   */
  @Nullable Object decode(byte[] payload);

  /**
   * Returns the payload for a value of {@link #type}, as a {@link Conversion} to it returns them.
   *
   * @throws InvalidPayloadException if the format cannot store the value
   */
  byte[] encode(@Nullable Object value);
}

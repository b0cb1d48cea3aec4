package io.milena.schema.client;

import io.milena.common.Clock;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.ParsedSchema;
import io.milena.schema.type.ReferencedSchema;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * A schema that has been parsed together with the schemas that it references.
 *
 * @param id its ID, or -1 if that is not known
 * @param type AVRO, PROTOBUF or JSON
 */
public record LoadedSchema(int id, String type, ParsedSchema schema, Codec codec) {

  /**
   * Parses a schema.
   *
   * @throws InvalidPayloadException if the schema cannot be used
   */
  public static LoadedSchema parse(
      int id, String type, String text, List<ReferencedSchema> referred) {
    try {
      ParsedSchema schema = ParsedSchema.of(type, text, referred, false);
      return new LoadedSchema(id, type, schema, Codec.of(schema, Clock.system()));
    } catch (InvalidSchemaException invalid) {
      throw new InvalidPayloadException("the schema cannot be used: " + invalid.getMessage());
    }
  }

  /** Returns a copy with a variant of the codec, such as {@link Codec#readable}. */
  public LoadedSchema with(UnaryOperator<Codec> variant) {
    return new LoadedSchema(id, type, schema, variant.apply(codec));
  }
}

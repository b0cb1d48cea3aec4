package io.milena.schema.mapping;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.schema.data.DataType;
import io.milena.schema.payload.Codec;
import io.milena.schema.type.JsonSchema;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The payloads of a JSON Schema.
 *
 * @param validator checks the constraints of each encoded payload
 */
record JsonValues(DataType type, JsonReader reader, @Nullable Codec validator)
    implements ValueCodec {
  static JsonValues of(JsonSchema schema, Codec codec, Set<Convention> conventions) {
    JsonTypes types = new JsonTypes(conventions);
    return new JsonValues(
        types.of(schema),
        types.reader(),
        conventions.contains(Convention.UNVALIDATED) ? null : codec);
  }

  @Override
  public @Nullable Object decode(byte[] payload) {
    return reader.read(JsonReader.parse(payload), type.optional());
  }

  @Override
  public byte[] encode(@Nullable Object value) {
    byte[] payload = JsonWriter.stored(value, type).getBytes(UTF_8);
    if (validator != null) {
      validator.validate(payload);
    }
    return payload;
  }
}

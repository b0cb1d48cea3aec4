package io.milena.schema.mapping;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.schema.data.DataType;
import io.milena.schema.payload.Codec;
import io.milena.schema.type.JsonSchema;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The payloads of a JSON Schema. */
record JsonValues(DataType type, JsonReader reader, Codec codec, Set<Convention> conventions)
    implements ValueCodec {
  static JsonValues of(JsonSchema schema, Codec codec, Set<Convention> conventions) {
    JsonTypes types = new JsonTypes(conventions);
    return new JsonValues(types.of(schema), types.reader(), codec, conventions);
  }

  @Override
  public @Nullable Object decode(byte[] payload) {
    return reader.read(JsonReader.parse(payload), type.optional());
  }

  @Override
  public byte[] encode(@Nullable Object value) {
    byte[] payload = JsonWriter.text(value, type, false, conventions).getBytes(UTF_8);
    if (!conventions.contains(Convention.UNVALIDATED)) {
      codec.validate(payload);
    }
    return payload;
  }
}

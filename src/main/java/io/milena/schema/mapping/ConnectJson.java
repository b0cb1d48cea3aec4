package io.milena.schema.mapping;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.schema.data.Annotations;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Field;
import io.milena.schema.data.InvalidValue;
import io.milena.schema.data.Shape;
import io.milena.schema.data.Shape.ArrayOf;
import io.milena.schema.data.Shape.MapOf;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.data.Typed;
import io.milena.schema.payload.InvalidPayloadException;
import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.regex.Pattern;
import org.apache.kafka.common.cache.LRUCache;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Reads the envelope of Connect's JsonConverter, which has a {@code schema} next to the {@code
 * payload}. An instance remembers the latest schemas, and is not thread-safe.
 */
public final class ConnectJson {
  private static final JsonReader READER = new JsonReader(false, (_, _) -> -1);
  private static final Pattern START = Pattern.compile("\\s*\\{\\s*\"(schema|payload)\"");
  private static final int START_BYTES = 32;
  private static final Pattern SCHEMA_TYPE =
      Pattern.compile("struct|array|map|string|bytes|boolean|int(8|16|32|64)|float|double");

  private static final int CACHED_MAX = 16;

  private final LRUCache<JsonNode, DataType> types = new LRUCache<>(CACHED_MAX);

  /** Returns the parsed envelope, or null if the data is anything else, which is quickly seen. */
  public static @Nullable JsonNode envelope(ByteBuffer data) {
    if (!START.matcher(Utils.utf8(data, Math.min(data.remaining(), START_BYTES))).lookingAt()) {
      return null;
    }
    JsonNode root;
    try {
      root = JsonReader.parse(Utils.toArray(data));
    } catch (InvalidPayloadException _) {
      return null;
    }
    return isEnvelope(root) ? root : null;
  }

  /** Returns whether JSON has only a payload and a schema, which may be null. */
  public static boolean isEnvelope(JsonNode root) {
    JsonNode schema = root.path("schema");
    return root.size() == 2
        && root.has("payload")
        && (schema.isNull() || SCHEMA_TYPE.matcher(schema.path("type").asText()).matches());
  }

  /**
   * Returns the payload of an {@link #envelope} with its type, or null if the data is anything
   * else. Any part of the value may be an {@link InvalidValue}.
   *
   * @throws InvalidPayloadException if the schema has two fields with one name
   */
  public @Nullable Typed read(byte[] data) {
    JsonNode root = envelope(ByteBuffer.wrap(data));
    return root == null ? null : read(root.path("schema"), root.path("payload"));
  }

  /** Like {@link #read(byte[])}, for the two parts of an envelope. */
  public Typed read(JsonNode schema, JsonNode payload) {
    DataType type = types.get(schema);
    if (type == null) {
      type = type(schema);
      types.put(schema, type);
    }
    return new Typed(type, READER.read(payload, type.optional()));
  }

  /** Returns the type that the {@code schema} of an envelope describes. */
  public static DataType type(JsonNode schema) {
    String name = schema.path("type").asText();
    Shape shape =
        switch (name) {
          case "boolean", "int8", "int16", "int32", "int64", "string", "bytes" ->
              Primitive.valueOf(name.toUpperCase(Locale.ROOT));
          case "float" -> Primitive.FLOAT32;
          case "double" -> Primitive.FLOAT64;
          case "array" -> new ArrayOf(type(schema.path("items")));
          case "map" -> new MapOf(type(schema.path("keys")), type(schema.path("values")));
          case "struct" ->
              Struct.of(
                  schema.path("name").asText(),
                  schema
                      .path("fields")
                      .valueStream()
                      .map(field -> new Field(field.path("field").asText(), type(field)))
                      .toList());
          default -> Primitive.ANY;
        };
    Annotations annotations =
        Annotations.of(
            schema.path("name"),
            schema.path("doc"),
            schema.path("version"),
            schema.path("parameters"));
    DataType type =
        DataType.of(shape, annotations)
            .withOptional(shape == Primitive.ANY || schema.path("optional").asBoolean());
    return schema.has("default")
        ? type.withDefault(READER.read(schema.path("default"), type))
        : type;
  }
}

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
import java.util.Arrays;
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

  private static final Pattern START = Pattern.compile("\\s*\\{\\s*\"(schema|payload)\"");
  private static final int START_BYTES = 32;
  private static final Pattern SCHEMA_TYPE =
      Pattern.compile("struct|array|map|string|bytes|boolean|int(8|16|32|64)|float|double");

  private static final int CACHED_MAX = 16;

  private final LRUCache<JsonNode, DataType> types = new LRUCache<>(CACHED_MAX);

  /** The text before the payload of the last envelope. Comparing it is much faster than parsing. */
  private byte[] lastStart = Utils.utf8("{\"schema\":null,\"payload\":");

  private DataType lastType = DataType.ANY;

  /** Returns the parsed envelope, or null if the data is anything else, which is quickly seen. */
  public static @Nullable JsonNode envelope(ByteBuffer data) {
    if (!mayBeEnvelope(data)) {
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

  private static boolean mayBeEnvelope(ByteBuffer data) {
    // This runs for every record that is displayed, and most differ in the first name's first
    // letter.
    int at = data.position();
    if (data.remaining() > 2 && data.get(at + 1) == '"' && "sp".indexOf(data.get(at + 2)) < 0) {
      return false;
    }
    return START.matcher(Utils.utf8(data, Math.min(data.remaining(), START_BYTES))).lookingAt();
  }

  /** Returns whether JSON has only a payload and a schema, which may be null. */
  private static boolean isEnvelope(JsonNode root) {
    JsonNode schema = root.path("schema");
    return root.size() == 2
        && root.has("payload")
        && (schema.isNull() || SCHEMA_TYPE.matcher(schema.path("type").asText()).matches());
  }

  /**
   * Returns the payload of an {@link #envelope} with its type, or null if the data is anything
   * else. Any part of the value may be an {@link InvalidValue}.
   *
   * @throws InvalidPayloadException if it begins like an envelope, but is malformed or exceeds the
   *     limits
   */
  public @Nullable Typed read(byte[] data) {
    if (startsWithLastSchema(data) && data[data.length - 1] == '}') {
      try {
        return read(
            lastType,
            JsonReader.parse(Arrays.copyOfRange(data, lastStart.length, data.length - 1)));
      } catch (InvalidPayloadException _) {
        // Further fields may follow the payload.
      }
    }
    JsonNode root = mayBeEnvelope(ByteBuffer.wrap(data)) ? JsonReader.parse(data) : null;
    if (root == null || !isEnvelope(root)) {
      return null;
    }
    Typed typed = read(root.path("schema"), root.path("payload"));
    if (!typed.type().equals(lastType)) {
      lastType = typed.type();
      lastStart = Utils.utf8("{\"schema\":" + root.path("schema") + ",\"payload\":");
    }
    return typed;
  }

  private boolean startsWithLastSchema(byte[] data) {
    return data.length > lastStart.length
        && Arrays.equals(data, 0, lastStart.length, lastStart, 0, lastStart.length);
  }

  /** Like {@link #read(byte[])}, for the two parts of an envelope. */
  public Typed read(JsonNode schema, JsonNode payload) {
    DataType type = types.get(schema);
    if (type == null) {
      type = type(schema);
      types.put(schema, type);
    }
    return read(type, payload);
  }

  private static Typed read(DataType type, JsonNode payload) {
    return new Typed(type, JsonReader.PLAIN.read(payload, type.optional()));
  }

  /**
   * Returns the payload of an {@link #envelope} as {@link ReadableJson}, or null if the data is
   * anything else.
   *
   * @throws InvalidPayloadException if the result is too large
   */
  public static @Nullable String readable(ByteBuffer data) {
    JsonNode root = envelope(data);
    return root == null
        ? null
        : ReadableJson.show(root.path("payload").toString(), type(root.path("schema")));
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
        ? type.withDefault(JsonReader.PLAIN.read(schema.path("default"), type))
        : type;
  }
}

package io.milena.schema.mapping;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.milena.common.notation.Excerpts;
import io.milena.common.notation.Utf8;
import io.milena.schema.data.Choice;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Decimal;
import io.milena.schema.data.Field;
import io.milena.schema.data.InvalidValue;
import io.milena.schema.data.Numbers;
import io.milena.schema.data.OpenRow;
import io.milena.schema.data.Shape;
import io.milena.schema.data.Shape.ArrayOf;
import io.milena.schema.data.Shape.Enumeration;
import io.milena.schema.data.Shape.Fixed;
import io.milena.schema.data.Shape.MapOf;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.data.Shape.Union;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.payload.JsonPayload;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntBiFunction;
import org.jspecify.annotations.Nullable;

/** Reads the JSON in which values are stored: times are counts, and bytes are in Base64. */
public final class JsonReader {
  private static final Set<String> NOT_FINITE = Set.of("NaN", "Infinity", "-Infinity");

  /** The reader for types without unions. */
  static final JsonReader PLAIN = new JsonReader(false, (_, _) -> -1);

  private final boolean hasRawBytes;
  private final ToIntBiFunction<Union, JsonNode> branches;

  /**
   * @param hasRawBytes whether a string has one character for each byte, as in Avro
   * @param branches returns the branch of a union that a value belongs to, or -1
   */
  JsonReader(boolean hasRawBytes, ToIntBiFunction<Union, JsonNode> branches) {
    this.hasRawBytes = hasRawBytes;
    this.branches = branches;
  }

  /**
   * Parses UTF-8 JSON with all digits of its numbers.
   *
   * @throws InvalidPayloadException if it is malformed or exceeds the limits
   */
  public static JsonNode parse(byte[] json) {
    String text = Utf8.decode(ByteBuffer.wrap(json));
    if (text == null) {
      throw new InvalidPayloadException("it is not valid UTF-8");
    }
    return JsonPayload.tree(text);
  }

  /** Returns JSON as a value of {@link DataType#ANY}. */
  public static @Nullable Object schemaless(JsonNode json) {
    return switch (json.getNodeType()) {
      case OBJECT -> {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        json.forEachEntry((name, value) -> map.put(name, schemaless(value)));
        yield map;
      }
      case ARRAY -> {
        List<@Nullable Object> list = new ArrayList<>(json.size());
        json.forEach(item -> list.add(schemaless(item)));
        yield list;
      }
      case NUMBER ->
          Numbers.convert(
              json.numberValue(), json.isIntegralNumber() ? Primitive.INTEGER : Primitive.NUMBER);
      case BOOLEAN -> json.booleanValue();
      default -> json.textValue();
    };
  }

  /** Returns the value, in which each part that lacks its type is an {@link InvalidValue}. */
  @Nullable Object read(JsonNode json, DataType type) {
    if (json.isNull()) {
      return type.isOptional()
          ? null
          : new InvalidValue("the value is null, which the schema does not allow");
    }
    // Writers differ in whether a decimal is a number, whatever its schema declares.
    if (type.logical() instanceof Decimal && json.isNumber()) {
      return type.fromStored(json.numberValue());
    }
    boolean isEncoded = type.logical() instanceof Decimal(_, Integer scale) && scale != null;
    Object stored = stored(json, isEncoded ? Primitive.BYTES : type.shape());
    return stored == null ? mismatch(json, type) : type.fromStored(stored);
  }

  private @Nullable Object stored(JsonNode json, Shape shape) {
    return switch (shape) {
      case Primitive.ANY -> schemaless(json);
      case Primitive.BOOLEAN -> json.isBoolean() ? json.booleanValue() : null;
      case Primitive.STRING -> json.textValue();
      case Enumeration(_, List<String> symbols, _) ->
          symbols.contains(json.asText()) ? json.textValue() : null;
      case Primitive.BYTES -> bytes(json);
      case Fixed(_, int size) -> {
        ByteBuffer bytes = bytes(json);
        yield bytes != null && bytes.remaining() == size ? bytes : null;
      }
      case Primitive number when number.isNumber() && json.isNumber() ->
          Numbers.convertOrInvalid(json.numberValue(), number);
      case Primitive number when number.isNumber() && NOT_FINITE.contains(json.asText()) ->
          Numbers.convertOrInvalid(Double.valueOf(json.asText()), number);
      case ArrayOf(DataType element) when json.isArray() -> {
        List<@Nullable Object> list = new ArrayList<>(json.size());
        json.forEach(item -> list.add(read(item, element)));
        yield list;
      }
      case MapOf map when json.isContainerNode() -> map(json, map);
      case Struct struct when json.isObject() -> row(json, struct);
      case Union union -> {
        int index = branches.applyAsInt(union, json);
        Object value = index < 0 ? null : read(json, union.fields().get(index).type());
        yield value == null || value instanceof InvalidValue ? value : new Choice(index, value);
      }
      default -> null;
    };
  }

  private @Nullable ByteBuffer bytes(JsonNode json) {
    try {
      return json.isTextual()
          ? ByteBuffer.wrap(
              hasRawBytes
                  ? json.asText().getBytes(ISO_8859_1)
                  : Base64.getDecoder().decode(json.asText()))
          : null;
    } catch (IllegalArgumentException _) {
      return null;
    }
  }

  /**
   * A list has objects with a key and a value, or the pairs that Connect's JsonConverter writes.
   */
  private @Nullable Object map(JsonNode json, MapOf type) {
    MapBuilder map = new MapBuilder();
    if (json.isObject()) {
      json.forEachEntry((key, value) ->
          map.put(read(TextNode.valueOf(key), type.key()), read(value, type.value())));
      return map.build();
    }
    for (JsonNode entry : json) {
      JsonNode key = entry.isArray() ? entry.get(0) : entry.get("key");
      JsonNode value = entry.isArray() ? entry.get(1) : entry.get("value");
      if (!entry.isContainerNode()
          || entry.size() > (key == null ? 0 : 1) + (value == null ? 0 : 1)) {
        return null;
      }
      map.put(member(key, type.key()), member(value, type.value()));
    }
    return map.build();
  }

  private List<?> row(JsonNode json, Struct struct) {
    @Nullable Object[] values = new Object[struct.fields().size()];
    int found = 0;
    for (int i = 0; i < values.length; i++) {
      Field field = struct.fields().get(i);
      JsonNode value = json.get(field.name());
      found += value == null ? 0 : 1;
      values[i] = member(value, field.type());
    }
    if (found == json.size()) {
      return Arrays.asList(values);
    }
    Map<String, @Nullable Object> undeclared = new LinkedHashMap<>();
    json.forEachEntry((name, value) -> {
      if (struct.indexOf(name) < 0) {
        undeclared.put(name, schemaless(value));
      }
    });
    return new OpenRow(Arrays.asList(values), undeclared, new BitSet());
  }

  private @Nullable Object member(@Nullable JsonNode json, DataType type) {
    if (json != null) {
      return read(json, type);
    }
    return type.isOptional() || type.defaultValue() != null
        ? type.defaultValue()
        : new InvalidValue("it is missing, and has no default");
  }

  private static InvalidValue mismatch(JsonNode json, DataType type) {
    return new InvalidValue(
        "the schema requires %s, but the value is %s"
            .formatted(
                type.describe(),
                json.isObject()
                    ? "an object"
                    : json.isArray() ? "an array" : Excerpts.of(json.toString())));
  }
}

package io.milena.sql.format;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.model.SqlType;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts SQL values to JSON. */
public final class JsonValues {

  private static final JsonMapper JSON =
      JsonMapper.builder().enable(StreamWriteFeature.WRITE_BIGDECIMAL_AS_PLAIN).build();

  private JsonValues() {}

  /** Returns the JSON of a value. A struct is an object with the field names of its type. */
  public static JsonNode toJson(@Nullable Object value, SqlType type, JsonStyle style) {
    if (value == null) {
      return NullNode.instance;
    }
    return switch (type) {
      case SqlType.Struct struct -> struct((List<?>) value, struct, style);
      case SqlType.MapOf map -> map((Map<?, ?>) value, map, style);
      case SqlType.ArrayOf array -> {
        ArrayNode elements = JSON.createArrayNode();
        ((List<?>) value).forEach(each -> elements.add(toJson(each, array.element(), style)));
        yield elements;
      }
      // A reader that infers its types from the first record must not take the column for an
      // integer.
      case SqlType.Primitive.DECIMAL ->
          Scalars.toJson(
              style == JsonStyle.RECORD && ((BigDecimal) value).scale() == 0
                  ? ((BigDecimal) value).setScale(1)
                  : value,
              style);
      default -> Scalars.toJson(value, style);
    };
  }

  /** Returns JSON as one line, in which decimals have no exponent. */
  public static String toText(JsonNode json) {
    try {
      return JSON.writeValueAsString(json);
    } catch (JsonProcessingException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  /**
   * Converts JSON in the style of a query's result to a value.
   *
   * @throws io.milena.schema.payload.InvalidPayloadException if it does not have the type
   */
  public static @Nullable Object fromJson(JsonNode json, SqlType type) {
    return new JsonReader(type, -1).read(toText(json).getBytes(StandardCharsets.UTF_8), 0);
  }

  private static JsonNode struct(List<?> values, SqlType.Struct type, JsonStyle style) {
    ObjectNode object = JSON.createObjectNode();
    for (int i = 0; i < values.size(); i++) {
      SqlType.Field field = type.fields().get(i);
      object.set(field.name(), toJson(values.get(i), field.type(), style));
    }
    return object;
  }

  private static JsonNode map(Map<?, ?> entries, SqlType.MapOf type, JsonStyle style) {
    SqlType keyType = style == JsonStyle.RESULT ? SqlType.Primitive.STRING : type.key();
    ObjectNode object = JSON.createObjectNode();
    entries.forEach((key, value) ->
        object.set(keyText(key, keyType, style), toJson(value, type.value(), style)));
    return object;
  }

  /** Returns the key of a map as the name of a field. */
  static String keyText(@Nullable Object key, SqlType type, JsonStyle style) {
    if (key == null && type != SqlType.Primitive.STRING) {
      throw new InvalidPayloadException("a map has a NULL key, which could not be read as " + type);
    }
    return key == null ? "null" : Scalars.toText(key, style);
  }
}

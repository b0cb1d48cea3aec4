package io.milena.sql.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.milena.schema.payload.ConnectRows;
import io.milena.schema.payload.ConnectType;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.ExactJson;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.util.function.UnaryOperator;

/**
 * The envelope of Connect's JsonConverter, which has a {@code schema} next to the {@code payload}.
 * Only the schema shows that a string is a decimal in Base64, or that a number counts microseconds.
 */
final class ConnectJson {
  private ConnectJson() {}

  /** Returns the type that a schema describes. */
  static SqlType type(JsonNode schema) {
    String name = schema.path("name").asText();
    JsonNode parameters = schema.path("parameters");
    return switch (ConnectType.named(name)) {
      case DATE -> Primitive.DATE;
      case TIME, MICRO_TIME, NANO_TIME -> Primitive.TIME;
      case INSTANT, TIMESTAMP, MICRO_TIMESTAMP, NANO_TIMESTAMP -> Primitive.TIMESTAMP;
      case DECIMAL, VARIABLE_DECIMAL ->
          SchemaTypes.decimal(
              parameters.path("connect.decimal.precision").asText(),
              parameters.path("scale").asText());
      case null, default ->
          name.equals("io.debezium.time.ZonedTimestamp")
              ? Primitive.TIMESTAMP
              : encodedType(schema);
    };
  }

  private static SqlType encodedType(JsonNode schema) {
    return switch (schema.path("type").asText()) {
      case "boolean" -> Primitive.BOOLEAN;
      case "int8", "int16", "int32" -> Primitive.INTEGER;
      case "int64" -> Primitive.BIGINT;
      case "float", "double" -> Primitive.DOUBLE;
      case "bytes" -> Primitive.BYTES;
      case "array" -> MapEntries.asMap(new SqlType.ArrayOf(type(schema.path("items"))));
      case "map" -> map(type(schema.path("keys")), type(schema.path("values")));
      case "struct" ->
          SchemaTypes.struct(
              schema
                  .path("fields")
                  .valueStream()
                  .map(field -> new SqlType.Field(field.path("field").asText(), type(field))));
      default -> Primitive.STRING;
    };
  }

  private static SqlType map(SqlType key, SqlType value) {
    return key.isOrdered() ? new SqlType.MapOf(key, value) : Primitive.STRING;
  }

  /**
   * Returns an envelope whose payload has the {@link JsonStyle#RECORD} style. Each record is
   * converted with its own schema, because the scale of a decimal can change.
   */
  static byte[] decode(byte[] envelope) {
    try {
      JsonNode root = ExactJson.read(PrimitiveCodec.text(envelope));
      if (!root.has("payload")) {
        throw new InvalidPayloadException("it has no field 'payload'");
      }
      return ("{\"payload\":" + ConnectRows.payload(root, ConnectJson::convert) + "}")
          .getBytes(UTF_8);
    } catch (JsonProcessingException malformed) {
      throw new InvalidPayloadException(
          "it cannot be read as JSON: " + malformed.getOriginalMessage());
    }
  }

  private static JsonNode convert(
      ConnectType type, JsonNode value, UnaryOperator<String> parameters) {
    return switch (type) {
      case DECIMAL, VARIABLE_DECIMAL ->
          JsonNodeFactory.instance.rawValueNode(new RawValue(type.digits(value, parameters)));
      case MICRO_TIME, MICRO_TIMESTAMP -> inMilliseconds(value, 1_000);
      case NANO_TIME, NANO_TIMESTAMP -> inMilliseconds(value, 1_000_000);
      default -> value;
    };
  }

  private static JsonNode inMilliseconds(JsonNode count, long unitsPerMs) {
    return count.isIntegralNumber() && count.canConvertToLong()
        ? new LongNode(Math.floorDiv(count.longValue(), unitsPerMs))
        : count;
  }
}

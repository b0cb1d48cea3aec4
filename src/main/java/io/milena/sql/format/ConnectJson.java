package io.milena.sql.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.ExactJson;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;

/**
 * The envelope of Connect's JsonConverter, which has a {@code schema} next to the {@code payload}.
 * Only the schema shows that a string is a decimal in Base64, or that a number counts microseconds.
 */
final class ConnectJson {
  private static final String CONNECT = "org.apache.kafka.connect.data.";
  private static final String DEBEZIUM = "io.debezium.time.";
  private static final String DECIMAL = CONNECT + "Decimal";
  private static final String VARIABLE_DECIMAL = "io.debezium.data.VariableScaleDecimal";
  private static final int DECIMAL_CHARACTERS_MAX = 200;

  /** A temporal type, and the number of its units in one day of a date or in one millisecond. */
  private record Temporal(SqlType type, long divisor) {}

  private static final Map<String, Temporal> TEMPORALS =
      Map.ofEntries(
          Map.entry(CONNECT + "Date", new Temporal(Primitive.DATE, 1)),
          Map.entry(CONNECT + "Time", new Temporal(Primitive.TIME, 1)),
          Map.entry(CONNECT + "Timestamp", new Temporal(Primitive.TIMESTAMP, 1)),
          Map.entry(DEBEZIUM + "Date", new Temporal(Primitive.DATE, 1)),
          Map.entry(DEBEZIUM + "Time", new Temporal(Primitive.TIME, 1)),
          Map.entry(DEBEZIUM + "MicroTime", new Temporal(Primitive.TIME, 1_000)),
          Map.entry(DEBEZIUM + "NanoTime", new Temporal(Primitive.TIME, 1_000_000)),
          Map.entry(DEBEZIUM + "Timestamp", new Temporal(Primitive.TIMESTAMP, 1)),
          Map.entry(DEBEZIUM + "MicroTimestamp", new Temporal(Primitive.TIMESTAMP, 1_000)),
          Map.entry(DEBEZIUM + "NanoTimestamp", new Temporal(Primitive.TIMESTAMP, 1_000_000)),
          Map.entry(DEBEZIUM + "ZonedTimestamp", new Temporal(Primitive.TIMESTAMP, 1)));

  private ConnectJson() {}

  /** Returns the type that a schema describes. */
  static SqlType type(JsonNode schema) {
    String name = schema.path("name").asText();
    Temporal temporal = TEMPORALS.get(name);
    if (temporal != null) {
      return temporal.type();
    } else if (name.equals(DECIMAL) || name.equals(VARIABLE_DECIMAL)) {
      JsonNode parameters = schema.path("parameters");
      return SchemaTypes.decimal(
          parameters.path("connect.decimal.precision").asText(), parameters.path("scale").asText());
    }
    return switch (schema.path("type").asText()) {
      case "boolean" -> Primitive.BOOLEAN;
      case "int8", "int16", "int32" -> Primitive.INTEGER;
      case "int64" -> Primitive.BIGINT;
      case "float", "double" -> Primitive.DOUBLE;
      case "bytes" -> Primitive.BYTES;
      case "array" -> new SqlType.ArrayOf(type(schema.path("items")));
      case "map" ->
          hasStringKeys(schema)
              ? new SqlType.MapOf(Primitive.STRING, type(schema.path("values")))
              : Primitive.STRING;
      case "struct" ->
          SchemaTypes.struct(
              schema
                  .path("fields")
                  .valueStream()
                  .map(field -> new SqlType.Field(field.path("field").asText(), type(field))));
      default -> Primitive.STRING;
    };
  }

  private static boolean hasStringKeys(JsonNode map) {
    return map.path("keys").path("type").asText().equals("string");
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
      JsonNode payload = decode(root.path("schema"), root.path("payload"));
      return JsonNodeFactory.instance
          .objectNode()
          .set("payload", payload)
          .toString()
          .getBytes(UTF_8);
    } catch (JsonProcessingException malformed) {
      throw new InvalidPayloadException(
          "it cannot be read as JSON: " + malformed.getOriginalMessage());
    }
  }

  private static JsonNode decode(JsonNode schema, JsonNode value) {
    String name = schema.path("name").asText();
    Temporal temporal = TEMPORALS.get(name);
    if (temporal != null && value.isIntegralNumber() && value.canConvertToLong()) {
      return new LongNode(Math.floorDiv(value.longValue(), temporal.divisor()));
    } else if (name.equals(DECIMAL) && value.isTextual()) {
      return decimal(value, schema.path("parameters").path("scale"));
    } else if (name.equals(VARIABLE_DECIMAL) && value.isObject()) {
      return decimal(value.path("value"), value.path("scale"));
    } else if (value instanceof ArrayNode array) {
      for (int i = 0; i < array.size(); i++) {
        array.set(i, decode(schema.path("items"), array.get(i)));
      }
    } else if (value instanceof ObjectNode object) {
      Map<String, JsonNode> fields = new HashMap<>();
      schema.path("fields").forEach(field -> fields.put(field.path("field").asText(), field));
      object
          .properties()
          .forEach(entry ->
              entry.setValue(
                  decode(
                      fields.getOrDefault(entry.getKey(), schema.path("values")),
                      entry.getValue())));
    }
    return value;
  }

  private static JsonNode decimal(JsonNode unscaled, JsonNode scale) {
    try {
      if (unscaled.asText().length() > DECIMAL_CHARACTERS_MAX) {
        throw new NumberFormatException("too many digits");
      }
      return new DecimalNode(
          new BigDecimal(
              new BigInteger(Base64.getDecoder().decode(unscaled.asText())),
              Integer.parseInt(scale.asText())));
    } catch (IllegalArgumentException invalid) {
      throw new InvalidPayloadException("a decimal is invalid: " + invalid.getMessage());
    }
  }
}

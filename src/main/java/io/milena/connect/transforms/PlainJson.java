package io.milena.connect.transforms;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.milena.schema.payload.ConnectType;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.json.JsonConverter;
import org.jspecify.annotations.Nullable;

/**
 * Converts Connect data to plain JSON: without a schema, with decimals as numbers, and with nulls
 * preserved.
 */
public final class PlainJson {

  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  private final JsonConverter converter = new JsonConverter();

  public PlainJson() {
    converter.configure(
        Map.of(
            "schemas.enable",
            "false",
            "decimal.format",
            "NUMERIC",
            "replace.null.with.default",
            "false"),
        false);
  }

  /**
   * Returns the data as one line of JSON.
   *
   * @throws DataException if the data does not match the schema
   */
  public String of(@Nullable Schema schema, @Nullable Object data) {
    return data == null ? "null" : new String(converter.fromConnectData("", schema, data), UTF_8);
  }

  /**
   * Works like {@link #of}, but writes {@linkplain ConnectType logical types} as a database shows
   * them.
   */
  public String readable(@Nullable Schema schema, @Nullable Object data) {
    return schema == null ? of(null, data) : node(schema, data).toString();
  }

  private JsonNode node(Schema schema, @Nullable Object data) {
    if (data == null) {
      return NODES.nullNode();
    }
    ConnectType type = ConnectType.named(schema.name());
    JsonNode encoded =
        switch (data) {
          case Struct struct -> {
            ObjectNode object = NODES.objectNode();
            for (Field field : struct.schema().fields()) {
              object.set(
                  field.name(),
                  node(
                      field.schema(),
                      field.schema().isOptional()
                          ? struct.getWithoutDefault(field.name())
                          : struct.get(field)));
            }
            yield object;
          }
          case List<?> list ->
              NODES
                  .arrayNode()
                  .addAll(list.stream().map(item -> node(schema.valueSchema(), item)).toList());
          case Map<?, ?> map -> map(schema, map);
          case String text -> NODES.textNode(text);
          case BigDecimal number -> DecimalNode.valueOf(number);
          case Integer number -> NODES.numberNode(number);
          case Long number -> NODES.numberNode(number);
          case byte[] bytes -> NODES.textNode(Base64.getEncoder().encodeToString(bytes));
          case ByteBuffer bytes ->
              NODES.textNode(Base64.getEncoder().encodeToString(Utils.toArray(bytes)));
          case java.util.Date _ -> NODES.numberNode(Long.parseLong(of(schema, data)));
          default -> NODES.rawValueNode(new RawValue(of(schema, data)));
        };
    return type == null
        ? encoded
        : type.toReadable(
            encoded,
            name -> schema.parameters() == null ? "" : schema.parameters().getOrDefault(name, ""));
  }

  private JsonNode map(Schema schema, Map<?, ?> map) {
    if (schema.keySchema().type() == Schema.Type.STRING) {
      ObjectNode object = NODES.objectNode();
      map.forEach(
          (key, value) -> object.set(String.valueOf(key), node(schema.valueSchema(), value)));
      return object;
    }
    ArrayNode pairs = NODES.arrayNode();
    map.forEach((key, value) ->
        pairs.addArray().add(node(schema.keySchema(), key)).add(node(schema.valueSchema(), value)));
    return pairs;
  }
}

package io.milena.connect.copy;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.TextNode;
import io.milena.connect.transforms.PlainJson;
import java.math.BigDecimal;
import java.util.Base64;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.storage.Converter;
import org.jspecify.annotations.Nullable;

/**
 * Writes Connect data as text that is equal for equal values, whatever their format, the width of
 * their type or the scale of their decimals.
 */
public final class RowText {

  private static final ObjectMapper JSON =
      JsonMapper.builder()
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS)
          .build();

  static {
    JSON.getFactory()
        .setStreamReadConstraints(
            StreamReadConstraints.builder()
                .maxNumberLength(Integer.MAX_VALUE)
                .maxStringLength(Integer.MAX_VALUE)
                .build());
  }

  private final PlainJson json = new PlainJson();

  /** Returns the data as JSON, with logical types as a database shows them. */
  public JsonNode tree(@Nullable Schema schema, @Nullable Object data) {
    return parse(json.readable(schema, data));
  }

  /** Returns the row after a change event, or the value itself if it is not one. */
  public static JsonNode rowOf(JsonNode value) {
    return value.has("op") && value.has("source") ? value.path("after") : value;
  }

  /** Returns false for the fields that Debezium's transform adds, as for the operation's time. */
  public static boolean isColumn(String field) {
    return !field.startsWith("__");
  }

  /** Parses JSON without rounding its numbers. Anything else is returned as a string. */
  public static JsonNode parse(String text) {
    try {
      return JSON.readTree(text);
    } catch (JsonProcessingException _) {
      return TextNode.valueOf(text);
    }
  }

  /** Returns JSON with sorted fields, and with numbers that have no trailing zeros. */
  public static String of(JsonNode node) {
    if (node.isObject()) {
      return node.propertyStream()
          .sorted(Map.Entry.comparingByKey())
          .map(field -> quoted(field.getKey()) + ":" + of(field.getValue()))
          .collect(Collectors.joining(",", "{", "}"));
    }
    if (node.isArray()) {
      return node.valueStream().map(RowText::of).collect(Collectors.joining(",", "[", "]"));
    }
    if (node.isTextual()) {
      return quoted(node.textValue());
    }
    if (node.isInt() || node.isLong() || node.isBoolean() || node.isNull()) {
      return node.asText();
    }
    return node.isBigDecimal() || node.isIntegralNumber()
        ? of(node.decimalValue())
        : node.toString();
  }

  /** Returns a JSON string. A node's {@code toString} would create a serializer for each. */
  public static String quoted(String text) {
    StringBuilder json = new StringBuilder(text.length() + 2).append('"');
    JsonStringEncoder.getInstance().quoteAsString(text, json);
    return json.append('"').toString();
  }

  /** Returns a number without trailing zeros, and without an exponent unless it is huge or tiny. */
  public static String of(BigDecimal number) {
    BigDecimal bare = number.stripTrailingZeros();
    return Math.abs(bare.scale()) < 100 ? bare.toPlainString() : bare.toString();
  }

  /** Returns the text of a record's key. A key that cannot be decoded is written in Base64. */
  public String key(Converter reader, ConsumerRecord<byte[], byte[]> record) {
    try {
      SchemaAndValue key = reader.toConnectData(record.topic(), record.headers(), record.key());
      return of(tree(key.schema(), key.value()));
    } catch (DataException _) {
      return Base64.getEncoder().encodeToString(record.key());
    }
  }
}

package io.milena.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ContainerNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.NumericNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A self-contained draft 2020-12 schema that accepts the same values as a registered schema.
 *
 * <ul>
 *   <li>It has no annotations, identifiers or dynamic references.
 *   <li>Every {@code $ref} points into {@code definitions}, unless it could not be resolved.
 *   <li>{@code $ref}, {@code anyOf}, {@code oneOf}, {@code not} and {@code if} (with {@code then}
 *       and {@code else}) are the only keyword of their subschema.
 *   <li>{@code const} is written as {@code enum}, and dependencies are written as {@code if}.
 * </ul>
 *
 * @param root the main schema; must not be modified
 * @param definitions the targets of references; must not be modified
 */
public record CanonicalSchema(JsonNode root, ObjectNode definitions) {

  static final String REFERENCE_PREFIX = "#/$defs/";

  /** Lists the required properties that have a default. The validator ignores it. */
  static final String DEFAULTED = "requiredWithDefault";

  /**
   * Translates a schema.
   *
   * @throws IllegalArgumentException if a keyword is malformed or the result would be too large
   */
  public static CanonicalSchema of(SchemaResources resources) {
    return new SchemaTranslator(resources).translate();
  }

  /** Returns the value or a copy, in which equal numbers, such as 1 and 1.0, are equal nodes. */
  static JsonNode value(JsonNode value) {
    return isCanonical(value) ? value : canonicalCopy(value);
  }

  private static boolean isCanonical(JsonNode value) {
    if (value instanceof ContainerNode<?>) {
      for (JsonNode each : value) {
        if (!isCanonical(each)) {
          return false;
        }
      }
    }
    // A test of the class is faster than a call with this many implementations.
    return !(value instanceof NumericNode)
        || value instanceof IntNode
        || (value instanceof DecimalNode && !isInt(value));
  }

  private static boolean isInt(JsonNode number) {
    return number.canConvertToInt() && number.canConvertToExactIntegral();
  }

  private static JsonNode canonicalCopy(JsonNode value) {
    if (value.isObject()) {
      ObjectNode copy = JsonNodeFactory.instance.objectNode();
      for (Map.Entry<String, JsonNode> each : value.properties()) {
        copy.set(each.getKey(), canonicalCopy(each.getValue()));
      }
      return copy;
    }
    if (value.isArray()) {
      ArrayNode copy = JsonNodeFactory.instance.arrayNode(value.size());
      value.forEach(each -> copy.add(canonicalCopy(each)));
      return copy;
    }
    if (!value.isNumber() || value.isInt()) {
      return value;
    }
    // The library converts a long to a double for multipleOf, but computes exactly with decimals.
    BigDecimal number = value.decimalValue();
    return isInt(value) ? IntNode.valueOf(number.intValue()) : DecimalNode.valueOf(number);
  }

  /**
   * Returns a text that is equal for equal values, for use in a hash table. Nodes are not
   * comparable, so a table of nodes takes quadratic time if a client chooses equal hash codes.
   */
  static String key(JsonNode value) {
    StringBuilder key = new StringBuilder();
    appendKey(value, key);
    return key.toString();
  }

  private static void appendKey(JsonNode value, StringBuilder key) {
    switch (value.getNodeType()) {
      case OBJECT -> {
        key.append('{');
        List<Map.Entry<String, JsonNode>> properties = new ArrayList<>(value.properties());
        properties.sort(Map.Entry.comparingByKey());
        for (Map.Entry<String, JsonNode> each : properties) {
          key.append(each.getKey().length()).append(':').append(each.getKey());
          appendKey(each.getValue(), key);
        }
      }
      case ARRAY -> {
        key.append('[');
        for (JsonNode each : value) {
          appendKey(each, key);
        }
      }
      case STRING -> key.append(value.asText().length()).append(':').append(value.asText());
      case NUMBER -> key.append(value.decimalValue().stripTrailingZeros());
      default -> key.append(value.asText());
    }
    key.append(';');
  }
}

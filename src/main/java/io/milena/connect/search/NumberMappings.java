package io.milena.connect.search;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.schema.data.LogicalTypes;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import org.apache.kafka.connect.data.Schema;
import org.jspecify.annotations.Nullable;

/**
 * The dynamic templates with which an index finds numbers by their exact values. The engine would
 * infer a 32-bit {@code float} for a fraction, and a {@code long} that drops the fraction of later
 * values. Unlike properties, dynamic templates do not override the mappings of an index template.
 */
final class NumberMappings {

  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /** A schema can be recursive. */
  private static final int FIELDS_MAX = 2_000;

  private static final int DOUBLE_DIGITS = 15;
  private static final int LONG_DIGITS = 18;

  private static final String PREFIX = "milena:";
  private static final String FRACTIONS = "milena-fractions";
  private static final String INTEGERS = "milena-integers";

  private record Nested(String path, Schema schema) {}

  private NumberMappings() {}

  /**
   * Returns the templates of an index that stores documents with this schema.
   *
   * @param existing its current templates, which keep their precedence, or a missing node
   */
  static ArrayNode templates(JsonNode existing, Schema schema) {
    Map<String, JsonNode> byName = new LinkedHashMap<>();
    existing.forEach(each -> each.forEachEntry(byName::put));
    // The first matching template applies, so these two must stay last.
    byName.keySet().removeAll(List.of(FRACTIONS, INTEGERS));
    boolean isFromDebezium = String.valueOf(schema.name()).matches("(.*\\.)?(Value|Envelope)");
    Queue<Nested> pending = new ArrayDeque<>(List.of(new Nested("", schema)));
    for (int seen = 0; !pending.isEmpty() && seen + pending.size() <= FIELDS_MAX; seen++) {
      Nested next = pending.remove();
      ObjectNode mapping = mappingOf(next.schema, isFromDebezium);
      if (mapping != null) {
        byName.put(PREFIX + next.path, template("path_match", next.path, mapping));
      } else if (next.schema.type() == Schema.Type.ARRAY) {
        pending.add(new Nested(next.path, next.schema.valueSchema()));
      } else if (next.schema.type() == Schema.Type.STRUCT) {
        String prefix = next.path.isEmpty() ? "" : next.path + ".";
        next.schema
            .fields()
            .forEach(field -> pending.add(new Nested(prefix + field.name(), field.schema())));
      }
    }
    byName.put(FRACTIONS, template("match_mapping_type", "double", type("double")));
    byName.put(INTEGERS, template("match_mapping_type", "long", type("long").put("coerce", false)));
    ArrayNode templates = NODES.arrayNode();
    byName.forEach((name, template) -> templates.addObject().set(name, template));
    return templates;
  }

  /** Returns null for a field whose values the two general templates keep exact. */
  private static @Nullable ObjectNode mappingOf(Schema schema, boolean isFromDebezium) {
    if (!LogicalTypes.DECIMAL.equals(schema.name())) {
      return LogicalTypes.VARIABLE_DECIMAL.equals(schema.name()) ? longDecimal() : null;
    }
    boolean isInteger = "0".equals(schema.parameters().get("scale"));
    String precision = schema.parameters().getOrDefault("connect.decimal.precision", "");
    if (!precision.matches("\\d{1,9}")) {
      // Debezium declares a precision for every decimal except BIGINT UNSIGNED.
      return isInteger && isFromDebezium ? type("unsigned_long") : longDecimal();
    }
    int digitsMax = isInteger ? LONG_DIGITS : DOUBLE_DIGITS;
    return Integer.parseInt(precision) <= digitsMax ? null : longDecimal();
  }

  /** No numeric type has enough digits, so the subfield {@code exact} indexes the number's text. */
  private static ObjectNode longDecimal() {
    ObjectNode mapping = type("double");
    mapping.putObject("fields").set("exact", type("keyword"));
    return mapping;
  }

  private static ObjectNode template(String condition, String value, ObjectNode mapping) {
    return NODES.objectNode().put(condition, value).set("mapping", mapping);
  }

  private static ObjectNode type(String name) {
    return NODES.objectNode().put("type", name);
  }
}

package io.milena.connect.search;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.schema.payload.ConnectType;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.apache.kafka.common.cache.LRUCache;
import org.apache.kafka.connect.data.Schema;
import org.jspecify.annotations.Nullable;

/**
 * Creates a missing index with mappings for the numbers that the engine would wrongly infer as
 * {@code long}. That type rejects the upper half of BIGINT UNSIGNED, and ignores the fraction of a
 * NUMERIC whose first value happened to have none.
 */
final class NumberMappings {
  private static final int INDEXES_MAX = 1_000;

  /** A schema can be recursive. */
  private static final int FIELDS_MAX = 2_000;

  private record Nested(String path, Schema schema) {}

  private final SearchEngine engine;
  private final LRUCache<String, Boolean> prepared = new LRUCache<>(INDEXES_MAX);

  NumberMappings(SearchEngine engine) {
    this.engine = engine;
  }

  /** Must be called before a document with this schema is written. */
  void prepare(String index, Schema schema) {
    if (prepared.get(index) != null) {
      return;
    }
    ObjectNode request = JsonNodeFactory.instance.objectNode();
    // Unlike properties, dynamic templates do not override the properties of an index template.
    ArrayNode templates = request.putObject("mappings").putArray("dynamic_templates");
    boolean isFromDebezium = String.valueOf(schema.name()).matches("(.*\\.)?(Value|Envelope)");
    Queue<Nested> pending = new ArrayDeque<>(List.of(new Nested("", schema)));
    for (int seen = 0; !pending.isEmpty() && seen + pending.size() <= FIELDS_MAX; seen++) {
      Nested next = pending.remove();
      String type = typeOf(next.schema, isFromDebezium);
      if (type != null) {
        templates
            .addObject()
            .putObject(next.path)
            .put("path_match", next.path)
            .putObject("mapping")
            .put("type", type);
      } else if (next.schema.type() == Schema.Type.ARRAY) {
        pending.add(new Nested(next.path, next.schema.valueSchema()));
      } else if (next.schema.type() == Schema.Type.STRUCT) {
        String prefix = next.path.isEmpty() ? "" : next.path + ".";
        next.schema
            .fields()
            .forEach(field -> pending.add(new Nested(prefix + field.name(), field.schema())));
      }
    }
    if (!templates.isEmpty()) {
      engine.createIfPossible(index, request);
    }
    prepared.put(index, true);
  }

  private static @Nullable String typeOf(Schema schema, boolean isFromDebezium) {
    ConnectType type = ConnectType.named(schema.name());
    if (type != ConnectType.DECIMAL || !"0".equals(schema.parameters().get("scale"))) {
      return type == ConnectType.VARIABLE_DECIMAL ? "double" : null;
    }
    // Debezium declares a precision for every decimal except BIGINT UNSIGNED.
    String precision = schema.parameters().get("connect.decimal.precision");
    if (precision == null) {
      return isFromDebezium ? "unsigned_long" : null;
    }
    boolean fitsLong = precision.matches("\\d|1[0-8]");
    return fitsLong ? null : "double";
  }
}

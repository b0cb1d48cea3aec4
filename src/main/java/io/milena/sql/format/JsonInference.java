package io.milena.sql.format;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Infers the narrowest type that can hold some JSON values without loss. */
final class JsonInference {

  /** An object with more distinct field names is probably keyed by data, so it becomes a map. */
  private static final int STRUCT_FIELDS_MAX = 500;

  private static final int DEPTH_MAX = 20;

  private JsonInference() {}

  /** Returns the common type. It is STRING if the values have different kinds or are all null. */
  static SqlType typeOf(List<JsonNode> values) {
    return typeOf(values, 0);
  }

  private static SqlType typeOf(List<JsonNode> all, int depth) {
    List<JsonNode> values = all.stream().filter(value -> !value.isNull()).toList();
    if (depth == DEPTH_MAX || values.stream().map(JsonNode::getNodeType).distinct().count() != 1) {
      return Primitive.STRING;
    }
    return switch (values.getFirst().getNodeType()) {
      case BOOLEAN -> Primitive.BOOLEAN;
      case NUMBER -> numberType(values);
      case ARRAY -> arrayType(values, depth);
      case OBJECT -> objectType(values, depth);
      default -> Primitive.STRING;
    };
  }

  private static SqlType arrayType(List<JsonNode> arrays, int depth) {
    SqlType list = new SqlType.ArrayOf(typeOf(children(arrays), depth + 1));
    return arrays.stream().allMatch(JsonInference::hasDistinctKeys) ? MapEntries.asMap(list) : list;
  }

  private static boolean hasDistinctKeys(JsonNode array) {
    return array
            .valueStream()
            .map(entry -> entry.path(MapEntries.KEY))
            .filter(key -> key.isTextual() || key.isIntegralNumber())
            .map(JsonNode::asText)
            .distinct()
            .count()
        == array.size();
  }

  private static SqlType numberType(List<JsonNode> numbers) {
    return numbers.stream()
            .allMatch(number -> number.isIntegralNumber() && number.canConvertToLong())
        ? Primitive.BIGINT
        : Primitive.DECIMAL;
  }

  private static SqlType objectType(List<JsonNode> objects, int depth) {
    Map<String, List<JsonNode>> fields = new LinkedHashMap<>();
    objects.forEach(object ->
        object.forEachEntry(
            (name, value) -> fields.computeIfAbsent(name, _ -> new ArrayList<>()).add(value)));
    if (fields.isEmpty() || fields.size() > STRUCT_FIELDS_MAX || fields.containsKey("")) {
      return new SqlType.MapOf(Primitive.STRING, typeOf(children(objects), depth + 1));
    }
    return new SqlType.Struct(
        fields.entrySet().stream()
            .map(field -> new SqlType.Field(field.getKey(), typeOf(field.getValue(), depth + 1)))
            .toList());
  }

  private static List<JsonNode> children(List<JsonNode> containers) {
    return containers.stream().flatMap(JsonNode::valueStream).toList();
  }
}

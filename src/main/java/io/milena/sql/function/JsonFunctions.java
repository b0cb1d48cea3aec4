package io.milena.sql.function;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.sql.expression.Casts;
import io.milena.sql.expression.Term;
import io.milena.sql.expression.Values;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.time.LocalTime;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The functions on strings that contain JSON. */
final class JsonFunctions {
  private static final JsonMapper JSON =
      JsonMapper.builder()
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .build();

  private static final ObjectReader WHOLE_TEXT = JSON.reader();

  /** As in ksqlDB, EXTRACTJSONFIELD ignores any text after the first value. */
  private static final ObjectReader FIRST_VALUE =
      WHOLE_TEXT.without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  /** One step of a path: {@code .name}, {@code [0]}, {@code ["name"]} or {@code ['name']}. */
  private static final Pattern STEP =
      Pattern.compile("\\.([^.\\[*]+)|\\.?\\[(\\d+)]|\\.?\\[([\"'])(.*?)\\3]");

  private JsonFunctions() {}

  static List<SqlFunction> all() {
    Section s = new Section(SqlFunction.Category.JSON);
    s.strict(
        "EXTRACTJSONFIELD(json STRING, path STRING) STRING",
        "Returns the value at a path such as `'$.items[0].name'`. Wildcards are not supported.",
        a -> text(read(FIRST_VALUE, a.string(0)).at(pointer(a.string(1)))));
    s.lenient(
        "IS_JSON_STRING(text STRING) BOOLEAN",
        "Returns whether the text is valid JSON. NULL is not.",
        a -> !tryParse(a.nullable(0)).isMissingNode());
    s.strict(
        "JSON_ARRAY_LENGTH(json STRING) INTEGER",
        "Returns the length of a JSON array.",
        a -> parse(a.string(0)) instanceof ArrayNode array ? array.size() : null);
    s.lenient(
        "JSON_ARRAY_CONTAINS(json STRING, value C) BOOLEAN",
        "Returns whether a JSON array contains a string, a number, a Boolean value or NULL. A NULL"
            + " array contains nothing.",
        a -> tryParse(a.nullable(0)) instanceof ArrayNode array && contains(array, a.nullable(1)));
    s.strict(
        "JSON_ITEMS(json STRING) ARRAY<STRING>",
        "Returns the elements of a JSON array, each as JSON.",
        a ->
            parse(a.string(0)) instanceof ArrayNode array
                ? array.valueStream().map(JsonNode::toString).toList()
                : null);
    s.strict(
        "JSON_KEYS(json STRING) ARRAY<STRING>",
        "Returns the keys of a JSON object.",
        a ->
            parse(a.string(0)) instanceof ObjectNode object
                ? List.copyOf(records(object).keySet())
                : null);
    s.strict(
        "JSON_RECORDS(json STRING) MAP<STRING,STRING>",
        "Returns the keys of a JSON object with their values: a string without quotes, or else"
            + " JSON.",
        a -> parse(a.string(0)) instanceof ObjectNode object ? records(object) : null);
    s.strict(
        "JSON_CONCAT(json STRING...) STRING",
        "Merges JSON objects. If any argument is not an object, it concatenates them as arrays.",
        a -> concatenate(a.all().stream().map(JsonFunctions::parse).toList()));
    s.custom(
        "TO_JSON_STRING(value T) STRING",
        "Returns any value as JSON. NULL becomes the text `null`.",
        (_, terms, result) -> {
          SqlType type = terms.getFirst().type();
          return Term.lenient(
              "TO_JSON_STRING", result, terms, a -> node(type, a.nullable(0)).toString());
        });
    return s.functions();
  }

  static JsonPointer pointer(String path) {
    JsonPointer pointer = JsonPointer.empty();
    Matcher step = STEP.matcher(path);
    for (int offset = 1; !path.startsWith("$") || offset < path.length(); offset = step.end()) {
      if (!path.startsWith("$") || !step.region(offset, path.length()).lookingAt()) {
        throw new IllegalArgumentException("Expected a path such as $.items[0].name");
      }
      pointer =
          pointer.appendProperty(
              step.group(step.group(1) != null ? 1 : step.group(2) != null ? 2 : 4));
    }
    return pointer;
  }

  private static JsonNode parse(@Nullable Object text) {
    return read(WHOLE_TEXT, (String) requireNonNull(text));
  }

  private static JsonNode read(ObjectReader reader, String text) {
    try {
      return reader.readTree(text);
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException("The text is not JSON: " + e.getOriginalMessage(), e);
    }
  }

  /** Returns the missing node for NULL and for invalid JSON. */
  private static JsonNode tryParse(@Nullable Object text) {
    try {
      return text == null ? MissingNode.getInstance() : JSON.readTree((String) text);
    } catch (JsonProcessingException e) {
      return MissingNode.getInstance();
    }
  }

  private static @Nullable String text(JsonNode node) {
    if (node.isMissingNode() || node.isNull()) {
      return null;
    }
    return node.isTextual() ? node.textValue() : node.toString();
  }

  private static boolean contains(ArrayNode array, @Nullable Object value) {
    return array
        .valueStream()
        .anyMatch(element ->
            (value instanceof Number number && element.isNumber())
                ? element.decimalValue().compareTo(Casts.toDecimal(number)) == 0
                : element.equals(node(Primitive.STRING, value)));
  }

  private static Map<String, String> records(ObjectNode object) {
    Map<String, String> records = new LinkedHashMap<>();
    object.forEachEntry(
        (key, value) -> records.put(key, value.isTextual() ? value.textValue() : value.toString()));
    return records;
  }

  private static @Nullable String concatenate(List<JsonNode> nodes) {
    if (nodes.stream().anyMatch(JsonNode::isMissingNode)) {
      return null;
    } else if (nodes.stream().allMatch(JsonNode::isObject)) {
      ObjectNode merged = JSON.createObjectNode();
      nodes.forEach(node -> merged.setAll((ObjectNode) node));
      return merged.toString();
    }
    ArrayNode all = JSON.createArrayNode();
    nodes.forEach(node -> all.addAll(node.isArray() ? node.valueStream().toList() : List.of(node)));
    return all.toString();
  }

  private static JsonNode node(SqlType type, @Nullable Object value) {
    ObjectNode object = JSON.createObjectNode();
    return switch (value) {
      case null -> JSON.nullNode();
      case Number _, Boolean _ -> JSON.valueToTree(value);
      case LocalTime time -> object.textNode(time.toString());
      case List<?> values when type instanceof SqlType.Struct struct -> {
        for (int i = 0; i < values.size(); i++) {
          SqlType.Field field = struct.fields().get(i);
          object.set(field.name(), node(field.type(), values.get(i)));
        }
        yield object;
      }
      case List<?> elements ->
          object
              .arrayNode()
              .addAll(elements.stream().map(e -> node(type.components().getFirst(), e)).toList());
      case Map<?, ?> map -> {
        map.forEach((k, v) ->
            object.set(Values.text(Primitive.STRING, k), node(type.components().getLast(), v)));
        yield object;
      }
      default -> object.textNode(Values.text(type, value));
    };
  }
}

package io.milena.schema.mapping;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.schema.data.Annotations;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Field;
import io.milena.schema.data.Shape;
import io.milena.schema.data.Shape.ArrayOf;
import io.milena.schema.data.Shape.MapOf;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.data.Shape.Union;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.JsonSchema;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Derives the type of a JSON Schema, and selects the branches of its unions. */
final class JsonTypes {
  /** Only structs and unions can be recursive, so deeper arrays and maps have no schema. */
  private static final int CONTAINER_DEPTH_MAX = 16;

  /** References can repeat a container exponentially often. */
  private static final int TYPES_MAX = 200_000;

  private final Set<Convention> conventions;
  private final Map<JsonShape, Shape> composites = new HashMap<>();
  private final Map<Union, JsonShape> unions = new HashMap<>();
  private final JsonReader reader = new JsonReader(false, this::branch);
  private int count;

  JsonTypes(Set<Convention> conventions) {
    this.conventions = conventions;
  }

  /** Returns the reader for the types that {@link #of} has returned. */
  JsonReader reader() {
    return reader;
  }

  DataType of(JsonSchema schema) {
    return type(JsonShape.of(schema), 0);
  }

  private static boolean isFreeForm(JsonShape shape) {
    return switch (shape.type) {
      case "", "null" -> shape.branches.isEmpty();
      case "object" ->
          shape.properties.isEmpty()
              && !shape.node.has("properties")
              && shape.otherProperties() == null;
      default -> false;
    };
  }

  private DataType type(@Nullable JsonShape declared, int depth) {
    if (++count > TYPES_MAX) {
      throw new InvalidPayloadException("the schema has more than " + TYPES_MAX + " nested types");
    }
    if (declared == null || isFreeForm(declared.withoutNull()) || depth > CONTAINER_DEPTH_MAX) {
      return DataType.ANY;
    }
    JsonShape shape = declared.withoutNull();
    JsonNode node = shape.node;
    Annotations annotations =
        Annotations.of(
            node.path("title"),
            node.path("description"),
            node.path("connect.version"),
            node.path("connect.parameters"));
    return DataType.of(shape(shape, depth), annotations).withOptional(declared.allowsNull());
  }

  private Shape shape(JsonShape shape, int depth) {
    JsonShape items = shape.items();
    String connectType = shape.node.path("connect.type").asText();
    return switch (shape.type) {
      case "" ->
          composites.containsKey(shape) ? requireNonNull(composites.get(shape)) : union(shape);
      case "array" ->
          items != null && connectType.equals("map")
              ? new MapOf(
                  field(items, "key", depth + 1).type(), field(items, "value", depth + 1).type())
              : new ArrayOf(type(items, depth + 1));
      case "object" -> {
        if (shape.properties.isEmpty() && shape.otherProperties() != null) {
          yield new MapOf(DataType.of(Primitive.STRING), type(shape.otherProperties(), depth + 1));
        }
        yield composites.containsKey(shape) ? requireNonNull(composites.get(shape)) : struct(shape);
      }
      case "integer", "number" ->
          switch (connectType) {
            case "int8", "int16", "int32", "int64", "float32", "float64" ->
                Primitive.valueOf(connectType.toUpperCase(Locale.ROOT));
            default -> shape.type.equals("integer") ? Primitive.INTEGER : Primitive.NUMBER;
          };
      case "boolean" -> Primitive.BOOLEAN;
      default -> connectType.equals("bytes") ? Primitive.BYTES : Primitive.STRING;
    };
  }

  private Struct struct(JsonShape shape) {
    Struct struct = new Struct(shape.node.path("title").asText(), true);
    composites.put(shape, struct);
    struct.define(
        shape.properties.keySet().stream()
            .sorted(
                Comparator.comparing(name -> shape.indexes.getOrDefault(name, Integer.MAX_VALUE)))
            .map(name -> field(shape, name, 0))
            .toList());
    return struct;
  }

  private Field field(JsonShape object, String name, int depth) {
    // A schema derived from Connect's has no 'required' list, and marks optional fields as
    // nullable.
    boolean isDerived =
        object.indexes.containsKey(name)
            && !object.node.has("required")
            && !conventions.contains(Convention.REQUIRED_LIST);
    JsonShape shape = object.property(name);
    DataType type = type(shape, depth);
    if (!isDerived && !object.required.contains(name)) {
      type = type.optional();
    }
    JsonNode preset =
        shape == null
            ? null
            : (shape.node.has("default") ? shape : shape.withoutNull()).node.get("default");
    return new Field(
        name,
        preset == null ? type : type.withDefault(reader.read(preset, type)),
        0,
        Set.of(),
        null,
        shape != null && !shape.allowsNull());
  }

  private Union union(JsonShape shape) {
    Union union = new Union();
    composites.put(shape, union);
    union.define(
        IntStream.range(0, shape.branches.size())
            .mapToObj(
                index -> new Field(Integer.toString(index), type(shape.branches.get(index), 0)))
            .toList());
    unions.put(union, shape);
    return union;
  }

  /** Returns the matching branch that declares most of the value's properties, or -1. */
  private int branch(Union union, JsonNode json) {
    JsonShape shape = unions.get(union);
    int best = -1;
    long bestCount = -1;
    for (int i = 0; shape != null && i < shape.branches.size(); i++) {
      JsonShape branch = shape.branches.get(i);
      long declared = branch.properties.keySet().stream().filter(json::has).count();
      if (declared > bestCount && matches(branch, json)) {
        best = i;
        bestCount = declared;
      }
    }
    return best;
  }

  private static boolean matches(JsonShape shape, JsonNode json) {
    return (shape.branches.isEmpty()
            || shape.branches.stream().anyMatch(each -> matches(each, json)))
        && allows(shape, json)
        && shape.required.stream().allMatch(json::has)
        && shape.properties.entrySet().stream()
            .filter(each -> json.hasNonNull(each.getKey()))
            .allMatch(each -> allows(each.getValue(), json.get(each.getKey())));
  }

  private static boolean allows(JsonShape shape, JsonNode json) {
    return (!shape.node.has("const") || shape.node.get("const").equals(json))
        && (!shape.node.has("enum") || shape.node.get("enum").valueStream().anyMatch(json::equals))
        && switch (shape.type) {
          case "object" -> json.isObject();
          case "array" -> json.isArray();
          case "string" -> json.isTextual();
          case "boolean" -> json.isBoolean();
          case "integer" -> json.isNumber() && json.canConvertToExactIntegral();
          case "number" -> json.isNumber();
          default -> true;
        };
  }
}

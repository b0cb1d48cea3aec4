package io.milena.connect.converters;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.connect.converters.Mapping.Member;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Maps the {@link JsonShape} of one JSON Schema, and JSON values, to Connect's types. */
final class JsonReader {

  private static final Logger LOG = LoggerFactory.getLogger(JsonReader.class);

  /** The logical type for JSON text. Debezium's JDBC sink stores it in a JSON column. */
  private static final String JSON_TEXT = "io.debezium.data.Json";

  /** Only structs can be recursive in Connect, so deeper arrays and maps become JSON text. */
  private static final int CONTAINER_DEPTH_MAX = 16;

  private final ConverterSettings settings;
  private final Mapping.Structs structs = new Mapping.Structs();
  private @Nullable JsonShape root;
  private @Nullable Integer version;

  JsonReader(ConverterSettings settings) {
    this.settings = settings;
  }

  /** Returns the mapping of a root schema. One that declares no structure has schemaless values. */
  Mapping mapping(JsonShape shape, @Nullable Integer rootVersion) {
    root = shape.withoutNull();
    version = rootVersion;
    return isFreeForm(root)
        ? new Mapping(null, (_, json) -> schemaless((JsonNode) json))
        : of(shape, false, 0);
  }

  static @Nullable JsonNode orNull(JsonNode json) {
    return json.isNull() || json.isMissingNode() ? null : json;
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

  private Mapping of(@Nullable JsonShape declared, boolean mayBeAbsent, int depth) {
    if (declared == null || isFreeForm(declared.withoutNull()) || depth > CONTAINER_DEPTH_MAX) {
      return Mapping.scalar(SchemaBuilder.string().name(JSON_TEXT).optional(), Object::toString);
    }
    boolean isOptional = mayBeAbsent || declared.allowsNull();
    JsonShape shape = declared.withoutNull();
    Function<SchemaBuilder, SchemaBuilder> details =
        builder ->
            Mapping.annotate(
                builder
                    .name(shape.node.path("title").textValue())
                    .doc(shape.node.path("description").textValue()),
                shape.node,
                isOptional);
    if (shape.type.isEmpty()) {
      return union(shape, isOptional);
    }
    Mapping mapping =
        switch (shape.type) {
          case "array" -> array(shape, details, depth);
          case "object" -> object(shape, details, depth);
          default -> scalar(shape, details);
        };
    return mapping.after(json -> {
      // Confluent's converter declares a decimal as a number even if it writes Base64 text.
      if (!hasType(shape, (JsonNode) json) && !shape.node.has("connect.parameters")) {
        throw new DataException(
            "The schema requires type %s, but the value has type %s"
                .formatted(shape.type, ((JsonNode) json).getNodeType()));
      }
      return json;
    });
  }

  private Mapping array(
      JsonShape shape, Function<SchemaBuilder, SchemaBuilder> details, int depth) {
    JsonShape items = shape.items();
    if (items != null && shape.node.path("connect.type").asText().equals("map")) {
      Member key = member(items, "key", depth + 1);
      Member value = member(items, "value", depth + 1);
      return Mapping.map(
          details, key.mapping().after(key.getter()), value.mapping().after(value.getter()));
    }
    return Mapping.array(
        details, of(items, false, depth + 1).after(item -> orNull((JsonNode) item)));
  }

  private Mapping object(
      JsonShape shape, Function<SchemaBuilder, SchemaBuilder> details, int depth) {
    if (shape.properties.isEmpty() && shape.otherProperties() != null) {
      return Mapping.map(
              details,
              Mapping.stringKeys(),
              of(shape.otherProperties(), false, depth + 1)
                  .after(entry -> orNull((JsonNode) ((Map.Entry<?, ?>) entry).getValue())))
          .after(json -> ((JsonNode) json).properties());
    }
    SchemaBuilder builder = details.apply(SchemaBuilder.struct());
    if (shape.equals(root) && builder.version() == null) {
      builder.version(version);
    }
    AtomicBoolean hasWarned = new AtomicBoolean();
    return structs
        .of(
            shape,
            builder,
            () ->
                shape.properties.keySet().stream()
                    .sorted(
                        Comparator.comparing(
                            name -> shape.indexes.getOrDefault(name, Integer.MAX_VALUE)))
                    .map(name -> member(shape, name, 0))
                    .toList())
        .after(json -> {
          for (Map.Entry<String, JsonNode> each : ((JsonNode) json).properties()) {
            if (!shape.properties.containsKey(each.getKey()) && !hasWarned.getAndSet(true)) {
              LOG.warn(
                  "Property '{}' is dropped because the record's JSON Schema does not declare it",
                  each.getKey());
            }
          }
          return json;
        });
  }

  private Member member(JsonShape object, String name, int depth) {
    // A schema derived from Connect's has no 'required' list, and marks optional fields as
    // nullable.
    boolean isDerived =
        object.indexes.containsKey(name)
            && !object.node.has("required")
            && !settings.is(JsonSchemaConverter.USE_REQUIRED);
    JsonShape shape = object.property(name);
    Mapping mapping = of(shape, !isDerived && !object.required.contains(name), depth);
    JsonNode preset = shape == null ? null : defaultOf(shape);
    return new Member(
        name,
        preset == null ? mapping : mapping.withDefault(() -> preset),
        json -> ((JsonNode) json).has(name) ? orNull(((JsonNode) json).get(name)) : preset);
  }

  private static @Nullable JsonNode defaultOf(JsonShape shape) {
    return orNull((shape.node.has("default") ? shape : shape.withoutNull()).node.path("default"));
  }

  /** A union of several shapes is a struct with one optional field for each. */
  private Mapping union(JsonShape shape, boolean isOptional) {
    SchemaBuilder builder = SchemaBuilder.struct().name(JsonSchemaConverter.UNION);
    return structs.of(
        shape,
        isOptional ? builder.optional() : builder,
        () ->
            IntStream.range(0, shape.branches.size())
                .mapToObj(index ->
                    new Member(
                        JsonSchemaConverter.UNION + ".field." + index,
                        of(shape.branches.get(index), true, 0),
                        json -> branch(shape, (JsonNode) json) == index ? json : null))
                .toList());
  }

  /** Returns the matching branch that declares most of the value's properties. */
  private static int branch(JsonShape union, JsonNode json) {
    int best = -1;
    long bestCount = -1;
    for (int i = 0; i < union.branches.size(); i++) {
      JsonShape branch = union.branches.get(i);
      long count = branch.properties.keySet().stream().filter(json::has).count();
      if (count > bestCount && matches(branch, json)) {
        best = i;
        bestCount = count;
      }
    }
    if (best < 0) {
      throw new DataException("The value matches no alternative of the schema");
    }
    return best;
  }

  private static boolean matches(JsonShape shape, JsonNode json) {
    return (shape.branches.isEmpty()
            || shape.branches.stream().anyMatch(each -> matches(each, json)))
        && hasType(shape, json)
        && isListed(shape, json)
        && shape.required.stream().allMatch(json::has)
        && shape.properties.entrySet().stream()
            .filter(each -> json.hasNonNull(each.getKey()))
            .allMatch(each ->
                hasType(each.getValue(), json.get(each.getKey()))
                    && isListed(each.getValue(), json.get(each.getKey())));
  }

  private static boolean isListed(JsonShape shape, JsonNode json) {
    return (!shape.node.has("const") || shape.node.get("const").equals(json))
        && (!shape.node.has("enum") || shape.node.get("enum").valueStream().anyMatch(json::equals));
  }

  private static boolean hasType(JsonShape shape, JsonNode json) {
    return switch (shape.type) {
      case "object" -> json.isObject();
      case "array" -> json.isArray();
      case "string" -> json.isTextual();
      case "boolean" -> json.isBoolean();
      case "integer" -> json.isNumber() && json.canConvertToExactIntegral();
      case "number" -> json.isNumber();
      default -> true;
    };
  }

  private static Mapping scalar(JsonShape shape, Function<SchemaBuilder, SchemaBuilder> details) {
    SchemaBuilder builder =
        details.apply(
            switch (shape.node.path("connect.type").asText(shape.type)) {
              case "int8" -> SchemaBuilder.int8();
              case "int16" -> SchemaBuilder.int16();
              case "int32" -> SchemaBuilder.int32();
              case "int64", "integer" -> SchemaBuilder.int64();
              case "float32" -> SchemaBuilder.float32();
              case "float64", "number" -> SchemaBuilder.float64();
              case "boolean" -> SchemaBuilder.bool();
              case "bytes" -> SchemaBuilder.bytes();
              default -> SchemaBuilder.string();
            });
    return Mapping.scalar(builder, json -> raw(builder, (JsonNode) json));
  }

  private static Object raw(Schema schema, JsonNode json) {
    Object value = json.isNumber() ? json.decimalValue() : schemaless(json);
    return switch (schema.type()) {
      case INT8, INT16, INT32, INT64 ->
          PlainValues.as(BigDecimal.class, value, "an integer").longValueExact();
      case FLOAT32, FLOAT64 -> PlainValues.as(BigDecimal.class, value, "a number");
      case BOOLEAN -> PlainValues.as(Boolean.class, value, "a boolean");
      case BYTES ->
          json.isNumber() && Decimal.LOGICAL_NAME.equals(schema.name())
              ? json.decimalValue()
              : Base64.getDecoder().decode(PlainValues.as(String.class, value, "Base64 text"));
      default -> PlainValues.as(String.class, value, "a string");
    };
  }

  /** Converts JSON to maps, lists and primitives, as JsonConverter does without schemas. */
  private static @Nullable Object schemaless(JsonNode json) {
    return switch (json.getNodeType()) {
      case OBJECT -> {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        json.properties().forEach(each -> map.put(each.getKey(), schemaless(each.getValue())));
        yield map;
      }
      case ARRAY -> {
        List<@Nullable Object> list = new ArrayList<>();
        json.forEach(item -> list.add(schemaless(item)));
        yield list;
      }
      case NUMBER ->
          json.isIntegralNumber() && json.canConvertToLong()
              ? (Object) json.longValue()
              : (Object) json.doubleValue();
      case BOOLEAN -> json.booleanValue();
      default -> json.textValue();
    };
  }
}

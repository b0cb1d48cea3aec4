package io.milena.schema.mapping;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.JsonSchema;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The structure that a JSON Schema gives its values, with references resolved and constraints left
 * out. There is one instance for each subschema, so a recursive schema is a cyclic graph.
 */
final class JsonShape {

  private static final int REFERENCE_CHAIN_MAX = 100;
  private static final List<String> ALTERNATIVES = List.of("oneOf", "anyOf");

  /** The subschema itself, for its annotations. */
  final JsonNode node;

  /** A JSON type, or an empty string for a union or a value of any type. */
  final String type;

  /** The alternatives of a union, other than null. */
  final List<JsonShape> branches = new ArrayList<>();

  /** The declared properties, including those of {@code allOf} parts and of variants. */
  final Map<String, JsonShape> properties = new LinkedHashMap<>();

  /** The {@code connect.index} of each property that has one. */
  final Map<String, Integer> indexes = new HashMap<>();

  final Set<String> required = new HashSet<>();

  private boolean allowsNull;
  private @Nullable JsonShape items;
  private @Nullable JsonShape otherProperties;

  private JsonShape(JsonNode node, String type) {
    this.node = node;
    this.type = type;
  }

  static JsonShape of(JsonSchema schema) {
    return new Builder(schema.referenceResolver()).shape(schema.root());
  }

  boolean allowsNull() {
    return allowsNull;
  }

  /** Returns the shape of an array's items, or null if they have no single declared shape. */
  @Nullable JsonShape items() {
    return items;
  }

  /** Returns the shape of undeclared properties, or null if the schema gives them none. */
  @Nullable JsonShape otherProperties() {
    return otherProperties;
  }

  @Nullable JsonShape property(String name) {
    return properties.getOrDefault(name, otherProperties);
  }

  /** Returns the only branch of a union with null, and any other shape as it is. */
  JsonShape withoutNull() {
    return branches.size() == 1 ? branches.getFirst().withoutNull() : this;
  }

  private static final class Builder {
    private final Function<JsonNode, Optional<JsonNode>> resolver;

    /** Equal subschemas can differ in meaning, because references are relative to their place. */
    private final IdentityHashMap<JsonNode, JsonShape> known = new IdentityHashMap<>();

    Builder(Function<JsonNode, Optional<JsonNode>> resolver) {
      this.resolver = resolver;
    }

    JsonShape shape(JsonNode reference) {
      JsonNode node = resolved(reference);
      JsonShape shape = known.get(node);
      if (shape != null) {
        return shape;
      }
      shape = new JsonShape(node, type(node));
      known.put(node, shape);
      switch (shape.type) {
        case "object" -> {
          addProperties(shape, node, true, Collections.newSetFromMap(new IdentityHashMap<>()));
          shape.otherProperties = optional(node.path("additionalProperties"));
        }
        case "array" -> shape.items = node.has("prefixItems") ? null : optional(node.path("items"));
        case "" -> addBranches(shape);
        default -> shape.allowsNull = shape.type.equals("null");
      }
      return shape;
    }

    private @Nullable JsonShape optional(JsonNode node) {
      return node.isObject() ? shape(node) : null;
    }

    private static String type(JsonNode node) {
      if (node.has("type")) {
        return node.path("type").asText();
      }
      if (node.has("properties") || node.has("allOf") || node.has("additionalProperties")) {
        return "object";
      }
      JsonNode symbols = node.path("enum");
      return node.path("const").isTextual()
              || (!symbols.isEmpty() && symbols.valueStream().allMatch(JsonNode::isTextual))
          ? "string"
          : "";
    }

    private void addBranches(JsonShape union) {
      List<JsonNode> alternatives = new ArrayList<>();
      for (JsonNode type : union.node.path("type")) {
        ObjectNode single = JsonNodeFactory.instance.objectNode().setAll((ObjectNode) union.node);
        alternatives.add(single.set("type", type));
      }
      if (alternatives.isEmpty()) {
        ALTERNATIVES.forEach(keyword -> union.node.path(keyword).forEach(alternatives::add));
      }
      union.allowsNull = alternatives.isEmpty();
      for (JsonNode alternative : alternatives) {
        JsonShape branch = shape(alternative);
        union.allowsNull |= branch.allowsNull;
        if (!branch.type.equals("null")) {
          union.branches.add(branch);
        }
      }
    }

    private void addProperties(
        JsonShape object, JsonNode node, boolean isCertain, Set<JsonNode> seen) {
      if (!seen.add(node)) {
        return;
      }
      for (Map.Entry<String, JsonNode> each : node.path("properties").properties()) {
        JsonShape property = shape(each.getValue());
        // A part that only constrains a property must not hide the part that declares its type.
        object.properties.merge(
            each.getKey(),
            property,
            (first, _) -> first.type.isEmpty() && first.branches.isEmpty() ? property : first);
        if (each.getValue().path("connect.index").isInt()) {
          object.indexes.put(each.getKey(), each.getValue().path("connect.index").asInt());
        }
      }
      if (isCertain) {
        node.path("required").forEach(name -> object.required.add(name.asText()));
      }
      if (node.has("$ref")) {
        addProperties(object, target(node), isCertain, seen);
      }
      node.path("allOf").forEach(each -> addProperties(object, each, isCertain, seen));
      List<JsonNode> variants = new ArrayList<>(List.of(node.path("then"), node.path("else")));
      ALTERNATIVES.forEach(keyword -> node.path(keyword).forEach(variants::add));
      variants.forEach(each -> addProperties(object, each, false, seen));
    }

    /** Follows {@code $ref}, and {@code allOf} with one part, unless there are own properties. */
    private JsonNode resolved(JsonNode start) {
      JsonNode node = start;
      for (int i = 0; i < REFERENCE_CHAIN_MAX; i++) {
        if (node.has("properties")) {
          return node;
        } else if (node.has("$ref")) {
          node = target(node);
        } else if (node.path("allOf").size() == 1 && !node.has("type")) {
          node = node.path("allOf").get(0);
        } else {
          return node;
        }
      }
      throw new InvalidPayloadException("the schema has a cycle of references");
    }

    private JsonNode target(JsonNode node) {
      return resolver
          .apply(node)
          .orElseThrow(() ->
              new InvalidPayloadException("the schema cannot resolve $ref " + node.get("$ref")));
    }
  }
}

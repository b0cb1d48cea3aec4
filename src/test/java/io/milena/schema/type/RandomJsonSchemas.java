package io.milena.schema.type;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.schema.json.Draft;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Generates JSON Schemas, small changes to them, and values. All draw from the same few names and
 * numbers, so that random values often lie on the boundary between two schemas.
 */
final class RandomJsonSchemas {

  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  private static final List<String> NAMES = List.of("a", "b", "ab");
  private static final List<String> STRINGS = List.of("", "a", "b", "ab", "ba", "c", "e30=", "{}");
  private static final List<String> PATTERNS = List.of("^a", "^b", "b$", "^(?!a$)", "^ab?");
  private static final List<String> NUMBERS = List.of("-1", "0", "0.5", "1", "1.5", "2", "3", "4");
  private static final List<String> TYPES =
      List.of("null", "boolean", "integer", "number", "string", "array", "object");

  private static final Set<String> MAPS =
      Set.of("properties", "patternProperties", "dependencies", "dependentSchemas", "definitions");
  private static final Set<String> DATA = Set.of("enum", "const", "dependentRequired");
  private static final Set<String> UNORDERED =
      Set.of("enum", "type", "required", "allOf", "anyOf", "oneOf");

  private static final String COMBINATIONS =
      "type enum const allOf anyOf oneOf not if then else $ref ";

  /** A schema concentrates on one kind of value, so that its keywords interact. */
  private static final List<String> VOCABULARIES =
      List.of(
          "minimum maximum exclusiveMinimum exclusiveMaximum multipleOf minLength maxLength pattern"
              + " contentEncoding contentMediaType",
          "items items prefixItems additionalItems unevaluatedItems contains contains minContains"
              + " maxContains minItems maxItems uniqueItems",
          "properties properties patternProperties additionalProperties unevaluatedProperties"
              + " required required propertyNames dependencies dependentRequired dependentSchemas"
              + " minProperties maxProperties");

  private final Random random;
  private final int kind;
  private final List<String> keywords;
  private final Draft draft;

  RandomJsonSchemas(long seed) {
    // Consecutive seeds would otherwise start with nearly the same numbers.
    random = new Random(new Random(seed).nextLong() * 0x9E3779B97F4A7C15L);
    kind = random.nextInt(VOCABULARIES.size());
    keywords = List.of((COMBINATIONS + VOCABULARIES.get(kind)).split(" "));
    draft =
        pick(
            List.of(
                Draft.V4,
                Draft.V6,
                Draft.V7,
                Draft.V2019,
                Draft.V2020,
                Draft.V2020,
                Draft.UNDECLARED));
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  ObjectNode document() {
    ObjectNode root = object(3, false);
    root.putObject("definitions").set("d", object(2, false).without("$ref"));
    withoutLoops(root.get("definitions").get("d"));
    if (draft == Draft.V2019) {
      root.put("$recursiveAnchor", true);
    } else if (draft == Draft.V2020) {
      root.put("$dynamicAnchor", "root");
    }
    return draft == Draft.UNDECLARED
        ? root
        : root.put("$schema", draft.metaSchema() + (draft.compareTo(Draft.V2019) < 0 ? "#" : ""));
  }

  /** A definition that referred to itself for the same value would never be evaluated. */
  private static void withoutLoops(JsonNode schema) {
    if (schema instanceof ObjectNode object) {
      object.remove(List.of("$ref", "$recursiveRef", "$dynamicRef"));
    }
    schema.forEach(RandomJsonSchemas::withoutLoops);
  }

  /** Returns a copy in which one keyword was added, removed, replaced or renamed. */
  ObjectNode changed(ObjectNode document) {
    ObjectNode copy = document.deepCopy();
    ObjectNode target = pick(subschemas(copy).toList());
    List<String> present =
        target.propertyStream().map(Map.Entry::getKey).filter(keywords::contains).toList();
    int change = present.isEmpty() ? 0 : random.nextInt(6);
    if (change == 0) {
      put(target, pick(keywords), 1, false);
    } else if (change == 1) {
      target.remove(pick(present));
    } else if (change == 2 && target.has("anyOf") != target.has("oneOf")) {
      String from = target.has("anyOf") ? "anyOf" : "oneOf";
      target.set(from.equals("anyOf") ? "oneOf" : "anyOf", target.remove(from));
    } else if (change == 3 && target.has("oneOf")) {
      target.withArray("oneOf").add(schema(1, false));
    } else if (change == 4 && copy.has("$schema") && random.nextInt(4) == 0) {
      copy.put("$schema", pick(List.of(Draft.values())).metaSchema());
    } else {
      put(target, pick(present), 1, false);
    }
    withoutLoops(copy.get("definitions"));
    return copy;
  }

  /**
   * Returns a copy with the same meaning: reordered, annotated, wrapped and moved to definitions.
   */
  ObjectNode respelled(ObjectNode document) {
    ObjectNode copy = document.deepCopy();
    for (ObjectNode each : subschemas(copy).toList()) {
      each.put("title", "t" + random.nextInt());
      each.forEachEntry((keyword, value) -> {
        if (UNORDERED.contains(keyword) && value instanceof ArrayNode array) {
          List<JsonNode> shuffled = new ArrayList<>(array.valueStream().toList());
          Collections.shuffle(shuffled, random);
          array.removeAll().addAll(shuffled);
        }
      });
      if (each.has("const") && !each.has("enum") && draft != Draft.V4) {
        each.set("enum", JSON.arrayNode().add(each.remove("const")));
      }
    }
    for (ObjectNode each : subschemas(copy).skip(1).toList().reversed()) {
      ObjectNode content = JSON.objectNode().setAll(each);
      int change = random.nextInt(4);
      if (change == 0) {
        each.removeAll().putArray("allOf").add(content);
      } else if (change == 1) {
        String name = "moved" + copy.get("definitions").size();
        copy.withObjectProperty("definitions").set(name, content);
        each.removeAll().put("$ref", "#/definitions/" + name);
      }
    }
    return copy;
  }

  private static Stream<ObjectNode> subschemas(JsonNode schema) {
    if (!(schema instanceof ObjectNode object)) {
      return schema.valueStream().flatMap(RandomJsonSchemas::subschemas);
    }
    return Stream.concat(
        Stream.of(object),
        object
            .propertyStream()
            .filter(each -> !DATA.contains(each.getKey()))
            .flatMap(each ->
                MAPS.contains(each.getKey())
                    ? each.getValue().valueStream()
                    : Stream.of(each.getValue()))
            .flatMap(RandomJsonSchemas::subschemas));
  }

  private JsonNode schema(int depth, boolean isMember) {
    return draft != Draft.V4 && random.nextInt(isMember ? 4 : 12) == 0
        ? JSON.booleanNode(random.nextInt(3) == 0)
        : object(depth, isMember);
  }

  private ObjectNode object(int depth, boolean isMember) {
    ObjectNode schema = JSON.objectNode();
    for (int left = 1 + random.nextInt(Math.max(1, depth + 1)); left > 0; left--) {
      boolean isLeaf = depth <= 0 || (isMember && random.nextBoolean());
      put(
          schema,
          isLeaf
              ? pick(
                  List.of(
                      "type",
                      "type",
                      "const",
                      "$ref",
                      keywords.getLast(),
                      kind == 2 ? "required" : "minimum"))
              : pick(keywords),
          depth - 1,
          isMember);
    }
    return schema;
  }

  private void put(ObjectNode schema, String keyword, int depth, boolean isMember) {
    Supplier<JsonNode> inPlace = () -> schema(depth, isMember);
    Supplier<JsonNode> member = () -> schema(depth, true);
    Supplier<JsonNode> names = () -> list(() -> JSON.textNode(pick(NAMES)), 2);
    Supplier<JsonNode> type = () -> JSON.textNode(pick(TYPES));
    if (keyword.equals("$ref")) {
      boolean isRecursive = isMember && random.nextBoolean();
      if (isRecursive && draft == Draft.V2019) {
        schema.put("$recursiveRef", "#");
      } else if (isRecursive && draft == Draft.V2020) {
        schema.put("$dynamicRef", "#root");
      } else {
        schema.put("$ref", isRecursive ? "#" : "#/definitions/d");
      }
      return;
    }
    schema.set(
        keyword,
        switch (keyword) {
          case "type" -> random.nextBoolean() ? type.get() : list(type, 4);
          case "enum" -> list(() -> value(1), 4);
          case "const" -> value(random.nextInt(2));
          case "allOf", "anyOf", "oneOf" -> list(inPlace, 3);
          case "not", "if", "then", "else" -> inPlace.get();
          case "minimum", "maximum" -> number();
          case "exclusiveMinimum", "exclusiveMaximum" ->
              draft == Draft.V4 ? JSON.booleanNode(random.nextBoolean()) : number();
          case "multipleOf" ->
              JSON.numberNode(new BigDecimal(pick(List.of("0.5", "1", "1.5", "2"))));
          case "pattern" -> JSON.textNode(pick(PATTERNS));
          case "contentEncoding" -> JSON.textNode("base64");
          case "contentMediaType" -> JSON.textNode("application/json");
          case "uniqueItems" -> JSON.booleanNode(random.nextBoolean());
          case "required" -> names.get();
          case "items" ->
              draft != Draft.V2020 && !schema.has("prefixItems") && random.nextBoolean()
                  ? list(member, 2)
                  : member.get();
          case "prefixItems" -> list(member, 2);
          case "properties" -> map(NAMES, member);
          case "patternProperties" -> map(PATTERNS, member);
          case "propertyNames" ->
              random.nextBoolean()
                  ? JSON.objectNode().put("pattern", pick(PATTERNS))
                  : JSON.objectNode().put("maxLength", random.nextInt(3));
          case "dependencies" -> map(NAMES, random.nextBoolean() ? names : inPlace);
          case "dependentRequired" -> map(NAMES, names);
          case "dependentSchemas" -> map(NAMES, inPlace);
          default ->
              keyword.startsWith("min") || keyword.startsWith("max")
                  ? JSON.numberNode(random.nextInt(4))
                  : member.get();
        });
    if (keyword.equals("if")) {
      schema.set(pick(List.of("then", "then", "else")), inPlace.get());
    }
  }

  private ArrayNode list(Supplier<JsonNode> element, int sizeMax) {
    return JSON.arrayNode()
        .addAll(Stream.generate(element).limit(1 + random.nextInt(sizeMax)).distinct().toList());
  }

  private ObjectNode map(List<String> keys, Supplier<JsonNode> value) {
    ObjectNode map = JSON.objectNode();
    for (int left = 1 + random.nextInt(2); left > 0; left--) {
      map.set(pick(keys), value.get());
    }
    return map;
  }

  private JsonNode number() {
    String number = pick(NUMBERS);
    return number.contains(".")
        ? JSON.numberNode(new BigDecimal(number))
        : JSON.numberNode(Integer.parseInt(number));
  }

  JsonNode value(int depth) {
    int shape = depth == 0 ? 0 : random.nextInt(3) == 0 ? random.nextInt(3) : kind;
    if (shape == 0) {
      return pick(
          List.of(
              JSON.nullNode(),
              JSON.booleanNode(random.nextBoolean()),
              number(),
              number(),
              JSON.textNode(pick(STRINGS))));
    }
    ArrayNode array = JSON.arrayNode();
    ObjectNode object = JSON.objectNode();
    for (int left = random.nextInt(5); left > 0; left--) {
      JsonNode member = value(random.nextInt(depth));
      array.add(member);
      object.set(pick(random.nextInt(3) == 0 ? STRINGS : NAMES), member);
    }
    return shape == 1 ? array : object;
  }
}

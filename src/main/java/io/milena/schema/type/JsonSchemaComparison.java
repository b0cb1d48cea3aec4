package io.milena.schema.type;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.JsonSchemaException;
import io.milena.schema.type.JsonSchema.Part;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Whether everything that one JSON Schema lets pass is let pass by another. What cannot be told is
 * taken to be a difference.
 *
 * <p>A schema is a list of demands: its own keywords, those of {@code allOf} and of what it refers
 * to, and choices ({@code anyOf}, {@code oneOf}). The reader's demands are met if each follows from
 * one of the writer's.
 */
final class JsonSchemaComparison {

  /**
   * Pairs of demands that are looked at, and differences: some can be built for which it would
   * never end.
   */
  private static final int STEPS_MAX = 50_000;

  private static final int DIFFERENCES_MAX = 50;

  /** Of a path, and of what is said about it. */
  private static final int TEXT_MAX = 200;

  private static final String TOO_INTRICATE = "the schemas are too intricate to be compared";

  private static final JsonNode ANYTHING = BooleanNode.TRUE;
  private static final Set<String> NUMBERS = Set.of("number", "integer");
  private static final List<String> ALL_TYPES =
      List.of("string", "number", "object", "array", "boolean", "null");

  /** Demands that either stay as they are, or go. */
  private static final List<String> ALIKE =
      List.of(
          "pattern",
          "contains",
          "minContains",
          "maxContains",
          "propertyNames",
          "if",
          "then",
          "else",
          "dependencies",
          "dependentRequired",
          "dependentSchemas",
          "unevaluatedItems",
          "unevaluatedProperties");

  private final JsonSchema writer;
  private final JsonSchema reader;
  private final boolean isLenient;
  private final LinearPatterns expressions = new LinearPatterns();

  /**
   * What was found for a pair; nothing while it is looked at, as schemas may contain themselves.
   */
  private final Map<Pair, List<String>> known = new HashMap<>();

  private int steps;

  /** The same the other way round, for what is forbidden. */
  private @Nullable JsonSchemaComparison reversed;

  /** By identity: equal schemas may stand in different documents. */
  private record Pair(Part writer, Part reader) {
    @Override
    public boolean equals(Object other) {
      return other instanceof Pair pair
          && isSame(pair.writer, writer)
          && isSame(pair.reader, reader);
    }

    @SuppressWarnings("ReferenceEquality")
    private static boolean isSame(Part one, Part other) {
      return one.schema() == other.schema();
    }

    @Override
    public int hashCode() {
      return 31 * System.identityHashCode(writer.schema())
          + System.identityHashCode(reader.schema());
    }
  }

  /** One of these has to hold: a single one is a schema's own keywords. */
  private record Demand(List<Part> choices, boolean isChoice) {}

  JsonSchemaComparison(JsonSchema writer, JsonSchema reader, boolean isLenient) {
    this.isLenient = isLenient;
    this.writer = writer;
    this.reader = reader;
  }

  /** Why not; empty if so. */
  List<String> differences() {
    try {
      return compare(writer.start(), reader.start(), "#");
    } catch (StackOverflowError | JsonSchemaException _) {
      return List.of(TOO_INTRICATE);
    }
  }

  private JsonSchemaComparison reversed() {
    JsonSchemaComparison other = reversed;
    if (other == null) {
      other = new JsonSchemaComparison(reader, writer, isLenient);
      other.reversed = this;
      reversed = other;
    }
    return other;
  }

  private List<String> compare(Part from, Part to, String path) {
    if (isTrue(to.schema()) || isFalse(from.schema())) {
      return List.of();
    }
    if (isFalse(to.schema())) {
      return List.of(shortened(path) + ": nothing is allowed there any more");
    }
    Pair pair = new Pair(from, to);
    List<String> before = known.putIfAbsent(pair, List.of());
    if (before != null) {
      return before;
    }
    List<Demand> given = demands(from, writer);
    List<String> differences = new ArrayList<>();
    for (Demand demand : demands(to, reader)) {
      differences.addAll(follows(given, demand, shortened(path)));
    }
    // Parts that are used twice would double them at each level.
    List<String> first = differences.stream().limit(DIFFERENCES_MAX).toList();
    known.put(pair, first);
    return first;
  }

  private static String shortened(String text) {
    return text.length() <= TEXT_MAX ? text : "…" + text.substring(text.length() - TEXT_MAX);
  }

  private void step() {
    if (++steps > STEPS_MAX) {
      throw new JsonSchemaException(TOO_INTRICATE);
    }
  }

  private static boolean isTrue(JsonNode schema) {
    return schema.isBoolean() ? schema.booleanValue() : schema.isEmpty();
  }

  private static boolean isFalse(JsonNode schema) {
    return schema.isBoolean() && !schema.booleanValue();
  }

  private static List<Demand> demands(Part part, JsonSchema schema) {
    List<Demand> demands = new ArrayList<>();
    collect(part, schema, demands, new LinkedHashSet<>());
    return demands;
  }

  private static void collect(
      Part part, JsonSchema schema, List<Demand> demands, Set<String> followed) {
    JsonNode node = part.schema();
    demands.add(new Demand(List.of(part), false));
    String reference = node.path("$ref").asText();
    if (!reference.isEmpty() && followed.add(part.document().name() + " " + reference)) {
      schema
          .resolve(reference, part.document())
          .ifPresent(target -> collect(target, schema, demands, followed));
    }
    for (JsonNode each : node.path("allOf")) {
      collect(new Part(each, part.document()), schema, demands, followed);
    }
    for (String choice : List.of("anyOf", "oneOf")) {
      if (node.has(choice)) {
        List<Part> choices = new ArrayList<>();
        node.path(choice).forEach(each -> choices.add(new Part(each, part.document())));
        demands.add(new Demand(choices, true));
      }
    }
  }

  /** Differences to the demand that comes closest. */
  private List<String> follows(List<Demand> given, Demand demand, String path) {
    List<String> least = null;
    // Choices stand behind a schema's own keywords, and most likely follow from choices.
    for (Demand each : demand.isChoice() ? given.reversed() : given) {
      List<String> differences = follows(each, given, demand, path);
      if (differences.isEmpty()) {
        return differences;
      }
      least = least == null || differences.size() < least.size() ? differences : least;
    }
    return least == null ? List.of() : least;
  }

  private List<String> follows(Demand given, List<Demand> all, Demand demand, String path) {
    step();
    if (given.isChoice()) {
      List<String> differences = new ArrayList<>();
      for (Part each : given.choices()) {
        differences.addAll(
            demand.isChoice()
                ? oneOf(each, demand.choices(), path)
                : follows(demands(each, writer), demand, path));
      }
      return differences;
    }
    Part own = given.choices().getFirst();
    return demand.isChoice()
        ? oneOf(own, demand.choices(), path)
        : new Keywords(own, all, demand.choices().getFirst(), path).differences();
  }

  private List<String> oneOf(Part from, List<Part> choices, String path) {
    if (fits(from, choices, path)) {
      return List.of();
    }
    List<Part> cases = cases(from);
    return !cases.isEmpty() && cases.stream().allMatch(each -> fits(each, choices, path))
        ? List.of()
        : List.of(path + ": what was one of several choices is none any more");
  }

  /** An equal choice is tried first: most stay as they are, and there may be hundreds. */
  private boolean fits(Part from, List<Part> choices, String path) {
    return Stream.concat(
            choices.stream().filter(each -> each.schema().equals(from.schema())), choices.stream())
        .anyMatch(each -> compare(from, each, path).isEmpty());
  }

  /** A schema for each of its values, or else of its types; none where it has just one. */
  private List<Part> cases(Part part) {
    String keyword = part.schema().path("enum").size() > 1 ? "enum" : "type";
    List<Part> cases = new ArrayList<>();
    if (part.schema() instanceof ObjectNode whole && whole.path(keyword).size() > 1) {
      for (JsonNode each : whole.path(keyword)) {
        steps += whole.size();
        step();
        ObjectNode one = whole.objectNode().setAll(whole);
        one.putArray(keyword).add(each);
        cases.add(new Part(one, part.document()));
      }
    }
    return cases;
  }

  /** A schema's own keywords, without choices and references. */
  private final class Keywords {

    private final Part from;
    private final List<Demand> beside;
    private final Part to;
    private final JsonNode given;
    private final JsonNode demanded;
    private final String path;
    private final List<String> differences = new ArrayList<>();

    Keywords(Part from, List<Demand> beside, Part to, String path) {
      this.beside = beside;
      this.from = from;
      this.to = to;
      this.given = from.schema();
      this.demanded = to.schema();
      this.path = path;
    }

    private void differ(String keyword, String what) {
      step();
      differences.add("%s/%s: %s".formatted(path, shortened(keyword), shortened(what)));
    }

    List<String> differences() {
      Set<String> types = types(given);
      types();
      values();
      if (types.contains("number") || types.contains("integer")) {
        numbers();
      }
      if (types.contains("string")) {
        atMost("maxLength");
        atLeast("minLength");
      }
      if (types.contains("array")) {
        atMost("maxItems");
        atLeast("minItems");
        if (demanded.path("uniqueItems").asBoolean() && !given.path("uniqueItems").asBoolean()) {
          differ("uniqueItems", "it was not demanded");
        }
        items();
      }
      if (types.contains("object")) {
        atMost("maxProperties");
        atLeast("minProperties");
        required();
        properties();
      }
      if (demanded.has("not")
          && (!given.has("not")
              || !reversed().compare(part(to, "not"), part(from, "not"), path).isEmpty())) {
        differ("not", "it forbids more");
      }
      for (String keyword : ALIKE) {
        if (demanded.has(keyword) && !demanded.get(keyword).equals(given.get(keyword))) {
          differ(keyword, given.has(keyword) ? "it has changed" : "it was not demanded");
        }
      }
      referredByAlike();
      return differences;
    }

    /** The same words may refer to what has changed. */
    private void referredByAlike() {
      for (String keyword : List.of("contains", "propertyNames", "then", "else")) {
        if (demanded.has(keyword) && demanded.get(keyword).equals(given.get(keyword))) {
          differences.addAll(compare(part(from, keyword), part(to, keyword), path + "/" + keyword));
        }
      }
    }

    private static Set<String> types(JsonNode schema) {
      Set<String> types = new TreeSet<>();
      JsonNode said = schema.path("type");
      if (said.isArray()) {
        said.forEach(each -> types.add(each.asText()));
      } else if (said.isTextual()) {
        types.add(said.asText());
      } else if (schema.has("enum") || schema.has("const")) {
        values(schema).forEach(each -> types.add(typeOf(each)));
      } else {
        types.addAll(ALL_TYPES);
      }
      return types;
    }

    private static String typeOf(JsonNode value) {
      return switch (value.getNodeType()) {
        case NUMBER -> value.isIntegralNumber() ? "integer" : "number";
        case STRING -> "string";
        case ARRAY -> "array";
        case BOOLEAN -> "boolean";
        case OBJECT -> "object";
        default -> "null";
      };
    }

    private void types() {
      if (!demanded.has("type")) {
        return;
      }
      Set<String> allowed = types(demanded);
      Set<String> missing = types(given);
      missing.removeIf(
          each -> allowed.contains(each) || (NUMBERS.contains(each) && allowed.contains("number")));
      if (!missing.isEmpty()) {
        differ(
            "type",
            "%s may have been written, and only %s can be read".formatted(missing, allowed));
      }
    }

    private static List<JsonNode> values(JsonNode schema) {
      List<JsonNode> values = new ArrayList<>();
      schema.path("enum").forEach(values::add);
      if (schema.has("const")) {
        values.add(schema.get("const"));
      }
      return values;
    }

    private void values() {
      if (!demanded.has("enum") && !demanded.has("const")) {
        return;
      }
      List<JsonNode> missing = values(given);
      if (missing.isEmpty()) {
        differ("enum", "any value may have been written");
        return;
      }
      missing.removeAll(new HashSet<>(values(demanded)));
      if (!missing.isEmpty()) {
        differ("enum", missing + " may have been written");
      }
    }

    private void numbers() {
      bound("maximum", "exclusiveMaximum", 1);
      bound("minimum", "exclusiveMinimum", -1);
      JsonNode step = demanded.path("multipleOf");
      if (step.isNumber() && step.decimalValue().signum() > 0) {
        JsonNode before = given.path("multipleOf");
        if (!before.isNumber()
            || before.decimalValue().remainder(step.decimalValue()).signum() != 0) {
          differ("multipleOf", "other numbers may have been written");
        }
      }
    }

    /**
     * @param sign 1 for the largest value, -1 for the smallest
     */
    private void bound(String inclusive, String exclusive, int sign) {
      Optional<Bound> limit = Bound.of(demanded, inclusive, exclusive, sign);
      Optional<Bound> before = Bound.of(given, inclusive, exclusive, sign);
      if (limit.isPresent()
          && !before.map(each -> each.isWithin(limit.get(), sign)).orElse(false)) {
        differ(inclusive, "numbers beyond it may have been written");
      }
    }

    private void atMost(String keyword) {
      if (demanded.has(keyword)
          && (!given.has(keyword)
              || given.get(keyword).asLong() > demanded.get(keyword).asLong())) {
        differ(keyword, "more may have been written");
      }
    }

    private void atLeast(String keyword) {
      if (demanded.path(keyword).asLong() > given.path(keyword).asLong()) {
        differ(keyword, "less may have been written");
      }
    }

    // ---- arrays

    private void items() {
      int listed = Math.max(listed(given).size(), listed(demanded).size());
      for (int i = 0; i < listed; i++) {
        differences.addAll(compare(item(from, i), item(to, i), path + "/items/" + i));
      }
      differences.addAll(compare(item(from, listed), item(to, listed), path + "/items"));
    }

    private static JsonNode listed(JsonNode schema) {
      return schema.has("prefixItems")
          ? schema.path("prefixItems")
          : schema.path("items").isArray() ? schema.path("items") : schema.path("prefixItems");
    }

    private static Part item(Part array, int index) {
      JsonNode schema = array.schema();
      JsonNode listed = listed(schema);
      JsonNode item =
          index < listed.size()
              ? listed.get(index)
              : schema.path("items").isArray()
                  ? schema.path("additionalItems")
                  : schema.path("items");
      return new Part(item.isMissingNode() ? ANYTHING : item, array.document());
    }

    // ---- objects

    private void required() {
      Set<String> before = new TreeSet<>();
      given.path("required").forEach(each -> before.add(each.asText()));
      for (JsonNode each : demanded.path("required")) {
        String name = each.asText();
        if (!before.contains(name) && !demanded.path("properties").path(name).has("default")) {
          differ("required", name + " may be missing, and has no default");
        }
      }
    }

    private void properties() {
      Set<String> names = new TreeSet<>();
      given.path("properties").fieldNames().forEachRemaining(names::add);
      demanded.path("properties").fieldNames().forEachRemaining(names::add);
      for (String name : names) {
        property(name, property(from, name), property(to, name));
      }
      Set<String> patterns = new TreeSet<>();
      given.path("patternProperties").fieldNames().forEachRemaining(patterns::add);
      demanded.path("patternProperties").fieldNames().forEachRemaining(patterns::add);
      for (String pattern : patterns) {
        differences.addAll(
            compare(
                ofPattern(from, pattern),
                ofPattern(to, pattern),
                path + "/patternProperties/" + pattern));
      }
      differences.addAll(compare(others(from), others(to), path + "/additionalProperties"));
    }

    private void property(String name, Part before, Part now) {
      String place = path + "/properties/" + name;
      List<String> found = compare(before, now, place);
      if (found.isEmpty()) {
        return;
      }
      if (given.path("properties").has(name) || !isTrue(before.schema())) {
        differences.addAll(found);
      } else if (!isLenient || isNamedBeside(name)) {
        differ(
            "properties/" + name, "it is new, but any value may have been written under this name");
      }
    }

    /** Then it is not new, and has to go with what is said of it there. */
    private boolean isNamedBeside(String name) {
      return beside.stream()
          .flatMap(each -> each.choices().stream())
          .anyMatch(each -> each.schema().path("properties").has(name));
    }

    private Part property(Part object, String name) {
      JsonNode own = object.schema().path("properties").path(name);
      if (!own.isMissingNode()) {
        return new Part(own, object.document());
      }
      for (Map.Entry<String, JsonNode> each :
          object.schema().path("patternProperties").properties()) {
        if (expressions.getRegularExpression(each.getKey()).matches(name)) {
          return new Part(each.getValue(), object.document());
        }
      }
      return others(object);
    }

    private static Part ofPattern(Part object, String pattern) {
      JsonNode own = object.schema().path("patternProperties").path(pattern);
      return own.isMissingNode() ? others(object) : new Part(own, object.document());
    }

    private static Part others(Part object) {
      JsonNode others = object.schema().path("additionalProperties");
      return new Part(others.isMissingNode() ? ANYTHING : others, object.document());
    }

    private static Part part(Part whole, String keyword) {
      return new Part(whole.schema().get(keyword), whole.document());
    }
  }
}

package io.milena.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigDecimal;
import java.nio.IntBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Proves that every value that is valid under a writer's JSON Schema is valid under a reader's.
 * Whatever cannot be proved is reported as a difference.
 *
 * <p>A goal is a pair of {@link Facts} about a value and a {@link LinkedSchema} that the value must
 * satisfy. It is proved keyword by keyword, or by showing that no such value exists, or separately
 * for each case of a choice. For recursive schemas, a goal may be assumed for the members of the
 * value (induction on the size of the value).
 *
 * <p>As in Confluent's registry, the reader may require a new property if it has a default.
 */
public final class SchemaComparison {

  private static final int DIFFERENCES_MAX = 50;

  /** Limits the length of a path, and of the text about it. */
  private static final int TEXT_MAX = 200;

  /** The cost, in steps, of remembering one goal. */
  private static final int GOAL_STEPS = 10;

  private record Goal(IntBuffer facts, int subschema) {}

  /**
   * The position of a value within a record.
   *
   * @param depth the number of arrays and objects around it
   */
  record Path(String text, int depth) {
    Path member(String step) {
      return new Path(shortened(text + "/" + shortened(step)), depth + 1);
    }

    String difference(String keyword, String problem) {
      return text + (keyword.isEmpty() ? "" : "/" + shortened(keyword)) + ": " + shortened(problem);
    }

    private static String shortened(String text) {
      return text.length() <= TEXT_MAX ? text : "…" + text.substring(text.length() - TEXT_MAX);
    }
  }

  private final SchemaGraph graph;
  private final boolean isLenient;
  private final Map<Goal, List<String>> results = new HashMap<>();

  /** The goals that are being proved, with the depth of their value. */
  private final Map<Goal, Integer> inProgress = new HashMap<>();

  private final Set<Goal> assumed = new HashSet<>();

  /** Proved goals in order, to retract those that relied on an assumption that turns out false. */
  private final List<Goal> proved = new ArrayList<>();

  private SchemaComparison(SchemaGraph graph, boolean isLenient) {
    this.graph = graph;
    this.isLenient = isLenient;
  }

  /**
   * Returns the reasons why a value that is valid under {@code writer} may be invalid under {@code
   * reader}, or an empty list if there is no such value.
   *
   * @param isLenient whether to assume that writers omit the properties that their schema allows
   *     but does not mention
   * @throws UndecidedException if the comparison exceeds its limits
   */
  public static List<String> differences(
      CanonicalSchema writer, CanonicalSchema reader, boolean isLenient) {
    if (writer.equals(reader)) {
      return List.of();
    }
    SchemaGraph graph = new SchemaGraph(writer, reader);
    return new SchemaComparison(graph, isLenient)
        .check(new Facts(graph).and(graph.writer, true), graph.reader, new Path("#", 0));
  }

  boolean isLenient() {
    return isLenient;
  }

  boolean proves(Facts facts, LinkedSchema subschema, Path path) {
    return check(facts, subschema, path).isEmpty();
  }

  /** Returns true only if no value that the facts describe satisfies the subschema. */
  boolean excludes(Facts facts, LinkedSchema subschema, Path path) {
    return facts.violates(subschema) || isEmpty(facts.and(subschema, false), path);
  }

  /** Returns true only if the facts describe no value. */
  boolean isEmpty(Facts facts, Path path) {
    return proves(facts, graph.nothing, path);
  }

  /** Returns why a value that the facts describe may violate the subschema; empty if none can. */
  List<String> check(Facts facts, LinkedSchema subschema, Path path) {
    if (facts.isContradictory() || facts.satisfies(subschema)) {
      return List.of();
    }
    graph.spend(GOAL_STEPS);
    Goal goal = new Goal(facts.key(), subschema.id);
    List<String> known = results.get(goal);
    if (known != null) {
      return known;
    }
    Integer startedAt = inProgress.putIfAbsent(goal, path.depth());
    if (startedAt != null) {
      if (startedAt == path.depth()) {
        return List.of(path.difference("$ref", "the schema refers to itself in an endless loop"));
      }
      assumed.add(goal);
      return List.of();
    }
    int provedBefore = proved.size();
    List<String> differences =
        attempt(facts, subschema, path).stream().distinct().limit(DIFFERENCES_MAX).toList();
    inProgress.remove(goal);
    if (differences.isEmpty()) {
      proved.add(goal);
    } else if (assumed.contains(goal)) {
      while (proved.size() > provedBefore) {
        results.remove(proved.removeLast());
      }
    }
    results.put(goal, differences);
    return differences;
  }

  private List<String> attempt(Facts facts, LinkedSchema subschema, Path path) {
    Optional<List<JsonNode>> values = facts.values();
    if (values.isPresent()) {
      return values.get().stream()
          .filter(each ->
              (subschema.isFalse() || !graph.accepts(subschema, each)) && facts.includes(each))
          .limit(subschema.isFalse() ? 1 : DIFFERENCES_MAX)
          .map(each -> path.difference("", "the value " + each + " is no longer valid"))
          .toList();
    }
    List<String> differences = byKeywords(facts, subschema, path);
    if (differences.isEmpty()
        || (subschema.isFalse()
            ? isImpossible(facts, path)
            : isEmpty(facts.withoutSplitting(), path))) {
      return List.of();
    }
    return facts
        .cases(subschema)
        .map(cases ->
            cases
                .map(each -> check(each, subschema, path))
                .filter(Predicate.not(List::isEmpty))
                .findFirst()
                .orElse(List.of()))
        .orElse(differences);
  }

  private List<String> byKeywords(Facts facts, LinkedSchema subschema, Path path) {
    if (subschema.isFalse()) {
      return List.of(path.difference("", "no value is allowed here any more"));
    }
    if (subschema.has("$ref")) {
      return List.of(path.difference("$ref", "the reference cannot be resolved"));
    }
    if (subschema.has("not")) {
      return excludes(facts, subschema.list("not").getFirst(), path)
          ? List.of()
          : List.of(path.difference("not", "it may forbid values that were valid"));
    }
    if (subschema.has("anyOf") || subschema.has("oneOf")) {
      return choice(facts.withoutSplitting(), subschema, path);
    }
    List<String> differences = new ArrayList<>();
    subschema
        .child("if")
        .ifPresent(condition -> {
          subschema
              .child("then")
              .ifPresent(
                  each -> differences.addAll(check(facts.and(condition, false), each, path)));
          subschema
              .child("else")
              .ifPresent(each -> differences.addAll(check(facts.andNot(condition), each, path)));
        });
    scalars(facts, subschema, path, differences);
    if (facts.types().contains(ValueType.ARRAY)) {
      differences.addAll(new ArrayRules(this, facts, path).differences(subschema));
    }
    if (facts.types().contains(ValueType.OBJECT)) {
      differences.addAll(new ObjectRules(this, facts, path).differences(subschema));
    }
    // A failing goal costs far more than a proved one, so the first failure ends the list.
    for (LinkedSchema each : subschema.list("allOf")) {
      if (differences.isEmpty()) {
        differences.addAll(check(facts, each, path));
      }
    }
    return Collections.unmodifiableList(differences);
  }

  private List<String> choice(Facts facts, LinkedSchema subschema, Path path) {
    String keyword = subschema.has("oneOf") ? "oneOf" : "anyOf";
    graph.spend(subschema.branches().size());
    if (subschema.has("anyOf") && subschema.branches().stream().anyMatch(facts::satisfies)) {
      return List.of();
    }
    // Most branches are excluded by type or discriminator, which is cheaper with fewer facts.
    Facts fewer = facts.withoutViolated();
    List<LinkedSchema> candidates =
        subschema.branches().stream()
            .filter(each -> !facts.violates(each) && !excludes(fewer, each, path))
            .toList();
    if (subschema.has("oneOf") && candidates.size() > 1) {
      candidates =
          candidates.stream().filter(each -> !excludes(facts, each, path)).limit(2).toList();
      if (candidates.size() > 1) {
        return List.of(
            path.difference(
                keyword,
                "a value that was valid may match more than one branch; use anyOf, or give each"
                    + " branch a required property with its own const"));
      }
    }
    List<List<String>> failures = new ArrayList<>();
    for (LinkedSchema each : candidates) {
      failures.add(check(facts, each, path));
      if (failures.getLast().isEmpty()) {
        return List.of();
      }
    }
    return failures.stream()
        .min(Comparator.comparingInt(List::size))
        .orElseGet(() ->
            List.of(
                path.difference(
                    keyword,
                    "no branch accepts some values of type "
                        + facts.types()
                        + " that were valid")));
  }

  /**
   * Returns the subschemas that certainly apply to the value if it satisfies {@code root}. Only
   * these can be relied on to evaluate a member for {@code unevaluatedProperties} or {@code
   * unevaluatedItems}.
   */
  Set<LinkedSchema> certain(Facts facts, LinkedSchema root, Path path) {
    Facts exact = facts.withoutSplitting().exact();
    return facts.reachable(
        Stream.of(root),
        subschema -> {
          if (!subschema.has("if")) {
            return Stream.concat(
                subschema.list("allOf").stream(),
                subschema.branches().stream()
                    .filter(each -> !facts.violates(each) && proves(exact, each, path)));
          }
          LinkedSchema condition = subschema.list("if").getFirst();
          return proves(exact, condition, path)
              ? Stream.concat(Stream.of(condition), subschema.list("then").stream())
              : subschema.list("else").stream().filter(_ -> excludes(exact, condition, path));
        });
  }

  private static void scalars(
      Facts facts, LinkedSchema subschema, Path path, List<String> differences) {
    Set<ValueType> lost = EnumSet.copyOf(facts.types());
    lost.removeAll(subschema.types);
    if (!lost.isEmpty()) {
      differences.add(
          path.difference(
              "type",
              "%s may have been written, and only %s can be read"
                  .formatted(lost, subschema.types)));
    }
    if (subschema.has("enum")) {
      differences.add(path.difference("enum", "other values may have been written"));
    }
    if (facts.types().contains(ValueType.INTEGER) || facts.types().contains(ValueType.NUMBER)) {
      for (boolean isUpper : List.of(true, false)) {
        if (!Bound.of(subschema, isUpper)
            .allMatch(limit ->
                bound(facts, isUpper).filter(each -> each.compareTo(limit) <= 0).isPresent())) {
          differences.add(
              path.difference(
                  isUpper ? "maximum" : "minimum", "numbers beyond it may have been written"));
        }
      }
      if (subschema.has("multipleOf")
          && !isMultiple(facts, subschema.get("multipleOf").decimalValue())) {
        differences.add(path.difference("multipleOf", "other numbers may have been written"));
      }
    }
    if (facts.types().contains(ValueType.STRING)) {
      differences.addAll(
          sizes(
              subschema,
              "Length",
              facts.lowerLimit("minLength"),
              facts.upperLimit("maxLength"),
              path));
      for (String keyword : LinkedSchema.STRING_KEYWORDS) {
        if (subschema.has(keyword)
            && facts.satisfied().noneMatch(each -> hasSame(keyword, each, subschema))) {
          differences.add(path.difference(keyword, "it is new or has changed"));
        }
      }
    }
  }

  /** The media type applies to the decoded content, so its meaning depends on the encoding. */
  private static boolean hasSame(String keyword, LinkedSchema one, LinkedSchema other) {
    return one.get(keyword).equals(other.get(keyword))
        && (!keyword.equals("contentMediaType") || hasSame("contentEncoding", one, other));
  }

  /**
   * Compares the range of sizes that values have with the keywords {@code min*} and {@code max*}.
   */
  static List<String> sizes(
      LinkedSchema subschema, String suffix, int smallest, int largest, Path path) {
    List<String> differences = new ArrayList<>();
    if (subschema.get("min" + suffix).asInt() > smallest) {
      differences.add(path.difference("min" + suffix, "smaller values may have been written"));
    }
    if (subschema.get("max" + suffix).asInt(Integer.MAX_VALUE) < largest) {
      differences.add(path.difference("max" + suffix, "larger values may have been written"));
    }
    return differences;
  }

  private static Optional<Bound> bound(Facts facts, boolean isUpper) {
    return facts
        .satisfied()
        .flatMap(each -> Bound.of(each, isUpper))
        .min(Comparator.naturalOrder())
        .map(each -> facts.types().contains(ValueType.NUMBER) ? each : each.forIntegers());
  }

  private static boolean isMultiple(Facts facts, BigDecimal divisor) {
    return divisor.signum() != 0
        && Stream.concat(
                facts.satisfied().map(each -> each.get("multipleOf").decimalValue()),
                facts.types().contains(ValueType.NUMBER)
                    ? Stream.empty()
                    : Stream.of(BigDecimal.ONE))
            .anyMatch(each -> each.signum() != 0 && each.remainder(divisor).signum() == 0);
  }

  private boolean isImpossible(Facts facts, Path path) {
    if (facts.types().stream().allMatch(type -> isImpossible(facts, type, path))) {
      return true;
    }
    Facts exact = facts.withoutViolated().withoutSplitting().exact();
    return facts.violated().stream().anyMatch(each -> proves(exact, each, path));
  }

  private boolean isImpossible(Facts facts, ValueType type, Path path) {
    return switch (type) {
      case NULL, BOOLEAN -> false;
      case INTEGER, NUMBER ->
          bound(facts, true)
              .flatMap(upper -> bound(facts, false).filter(upper::isBelow))
              .isPresent();
      case STRING -> facts.lowerLimit("minLength") > facts.upperLimit("maxLength");
      case ARRAY -> new ArrayRules(this, facts, path).isImpossible();
      case OBJECT -> new ObjectRules(this, facts, path).isImpossible();
    };
  }
}

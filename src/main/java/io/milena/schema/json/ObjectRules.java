package io.milena.schema.json;

import com.fasterxml.jackson.databind.node.TextNode;
import io.milena.schema.json.SchemaComparison.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Compares the object keywords of a reader's term with the facts about written objects. */
final class ObjectRules {

  /**
   * One property name, or a class of the names that no schema lists.
   *
   * @param matches true for the patterns that certainly match
   * @param mismatches true for the patterns that certainly do not match
   */
  private record Key(
      @Nullable String name, Predicate<String> matches, Predicate<String> mismatches) {}

  private final SchemaComparison comparison;
  private final Facts facts;
  private final Path path;
  private final Set<String> required;

  /** The terms that may apply to a written object. Most goals do not need them. */
  private @Nullable Set<Term> possible;

  /** The same for each term with {@code unevaluatedProperties}, which only sees its subschemas. */
  private final Map<Term, Set<Term>> possibleBelow = new HashMap<>();

  ObjectRules(SchemaComparison comparison, Facts facts, Path path) {
    this.comparison = comparison;
    this.facts = facts;
    this.path = path;
    this.required =
        facts
            .satisfied()
            .flatMap(each -> each.strings("required"))
            .collect(Collectors.toCollection(TreeSet::new));
    facts.graph.spend(required.size());
  }

  private Set<Term> possible() {
    if (possible == null) {
      possible = facts.possible(facts.satisfied());
    }
    return possible;
  }

  boolean isImpossible() {
    return minProperties() > facts.upperLimit("maxProperties")
        || required.stream()
            .anyMatch(name ->
                isOmitted(name)
                    || comparison.isEmpty(value(named(name)), path.member("properties/" + name)));
  }

  List<String> differences(Term term) {
    List<String> differences = new ArrayList<>();
    if (term.has("minProperties") || term.has("maxProperties")) {
      int maxProperties =
          Math.min(
              facts.upperLimit("maxProperties"),
              allowedNames().map(List::size).orElse(Integer.MAX_VALUE));
      differences.addAll(
          SchemaComparison.sizes(term, "Properties", minProperties(), maxProperties, path));
    }
    Set<String> defaulted =
        facts.isExact()
            ? Set.of()
            : term.strings(CanonicalSchema.DEFAULTED).collect(Collectors.toSet());
    term.strings("required")
        .peek(_ -> facts.graph.spend(1))
        .filter(name -> !required.contains(name) && !defaulted.contains(name))
        .forEach(name ->
            differences.add(
                path.difference("required", name + " may be missing, and has no default")));
    term.child("propertyNames")
        .filter(Predicate.not(this::acceptsAllNames))
        .ifPresent(_ ->
            differences.add(path.difference("propertyNames", "other names may have been written")));
    if (facts.upperLimit("maxProperties") > 0) {
      properties(term, differences);
      if (term.has("unevaluatedProperties")) {
        unevaluated(term, differences);
      }
    }
    return differences;
  }

  private void properties(Term term, List<String> differences) {
    SortedSet<String> names = keys(List.of(term), Term::properties);
    if (term.has("additionalProperties") || term.has("patternProperties")) {
      names.addAll(keys(possible(), Term::properties));
    }
    for (String name : names) {
      schemas(term, named(name)).forEach(each -> differences.addAll(property(name, each)));
    }
    term.patterns()
        .forEach((pattern, schema) ->
            differences.addAll(check(matching(pattern), schema, "patternProperties/" + pattern)));
    term.child("additionalProperties")
        .ifPresent(schema ->
            differences.addAll(
                check(matchingNone(term.patterns().keySet()), schema, "additionalProperties")));
  }

  private void unevaluated(Term term, List<String> differences) {
    Term schema = term.list("unevaluatedProperties").getFirst();
    Set<Term> certain = comparison.certain(facts, term, path);
    if (evaluatesAll(certain, term)) {
      return;
    }
    Set<String> patterns = keys(certain, Term::patterns);
    SortedSet<String> names = keys(possible(), Term::properties);
    names.removeAll(keys(certain, Term::properties));
    names.stream()
        .filter(name -> patterns.stream().noneMatch(named(name).matches()))
        .forEach(name -> differences.addAll(property(name, schema)));
    differences.addAll(check(matchingNone(patterns), schema, "unevaluatedProperties"));
  }

  private List<String> property(String name, Term schema) {
    Facts value = value(named(name));
    List<String> differences = comparison.check(value, schema, path.member("properties/" + name));
    if (differences.isEmpty() || isOmitted(name)) {
      return List.of();
    }
    return value.satisfied().findAny().isPresent() || schema.isFalse() || isMentioned(name)
        ? differences
        : List.of(
            path.difference(
                "properties/" + name,
                "it is new, but any value may have been written under this name; set"
                    + " compatibilityPolicy to LENIENT if none was"));
  }

  private List<String> check(Stream<Key> keys, Term schema, String step) {
    return keys.flatMap(key -> comparison.check(value(key), schema, path.member(step)).stream())
        .toList();
  }

  /** Checks whether the lenient policy assumes that no written object has this property. */
  private boolean isOmitted(String name) {
    return comparison.isLenient() && !facts.isExact() && !isMentioned(name);
  }

  private boolean isMentioned(String name) {
    Key key = named(name);
    return facts.possible(facts.satisfied().filter(facts::isWritten)).stream()
        .anyMatch(each ->
            each.has("enum")
                || each.properties().containsKey(name)
                || each.strings("required").anyMatch(name::equals)
                || Stream.concat(schemas(each, key), each.list("unevaluatedProperties").stream())
                    .anyMatch(Predicate.not(Term::isTrue)));
  }

  private boolean acceptsAllNames(Term schema) {
    return facts.upperLimit("maxProperties") == 0
        || comparison.proves(
            facts.member(each -> each.list("propertyNames").stream()).ofType(ValueType.STRING),
            schema,
            path.member("propertyNames"))
        || allowedNames()
            .filter(names ->
                names.stream()
                    .allMatch(each -> facts.graph.accepts(schema, TextNode.valueOf(each))))
            .isPresent();
  }

  private int minProperties() {
    return Math.max(required.size(), facts.lowerLimit("minProperties"));
  }

  /** Returns the names that written objects can have, if the writer's schema is closed. */
  private Optional<List<String>> allowedNames() {
    return matchingNone(Set.of()).allMatch(each -> value(each).isContradictory())
        ? Optional.of(
            keys(possible(), Term::properties).stream()
                .filter(each -> !value(named(each)).isContradictory())
                .toList())
        : Optional.empty();
  }

  private Key named(String name) {
    Predicate<String> matches = pattern -> facts.graph.matches(pattern, name);
    return new Key(name, matches, matches.negate());
  }

  /** Covers the unlisted names that match a pattern. */
  private Stream<Key> matching(String pattern) {
    Set<String> written = keys(possible(), Term::patterns);
    Predicate<String> isDisjoint = other -> EcmaPattern.areDisjoint(pattern, other);
    if (written.contains(pattern)) {
      return Stream.of(new Key(null, pattern::equals, isDisjoint));
    }
    return Stream.concat(
        written.stream()
            .filter(isDisjoint.negate())
            .map(each -> new Key(null, each::equals, isDisjoint)),
        Stream.of(new Key(null, _ -> false, written::contains)));
  }

  /** Covers the unlisted names that match none of the patterns. */
  private Stream<Key> matchingNone(Set<String> patterns) {
    return Stream.concat(
        keys(possible(), Term::patterns).stream()
            .filter(each -> !patterns.contains(each))
            .map(each -> new Key(null, each::equals, patterns::contains)),
        Stream.of(new Key(null, _ -> false, _ -> true)));
  }

  /** Returns the facts about the value of a property, if it is present. */
  private Facts value(Key key) {
    return facts.member(term -> {
      String name = key.name();
      boolean isForbidden =
          name != null
              && term.child("propertyNames")
                  .filter(each -> !facts.graph.accepts(each, TextNode.valueOf(name)))
                  .isPresent();
      return isForbidden
          ? Stream.of(facts.graph.nothing)
          : Stream.concat(
              schemas(term, key),
              term.list("unevaluatedProperties").stream().filter(_ -> isUnevaluated(term, key)));
    });
  }

  /** Returns the subschemas of a term that certainly apply to a property. */
  private Stream<Term> schemas(Term term, Key key) {
    List<Term> schemas = new ArrayList<>();
    Optional.ofNullable(key.name()).map(term.properties()::get).ifPresent(schemas::add);
    term.patterns()
        .forEach((pattern, schema) -> {
          if (key.matches().test(pattern)) {
            schemas.add(schema);
          }
        });
    return isUnlisted(term, key) ? term.list("additionalProperties").stream() : schemas.stream();
  }

  private boolean isUnlisted(Term term, Key key) {
    facts.graph.spend(1 + term.patterns().size());
    return (key.name() == null || !term.properties().containsKey(key.name()))
        && term.patterns().keySet().stream().allMatch(key.mismatches());
  }

  private boolean isUnevaluated(Term root, Key key) {
    Set<Term> terms = possibleBelow.computeIfAbsent(root, _ -> facts.possible(Stream.of(root)));
    return terms.stream().allMatch(each -> isUnlisted(each, key)) && !evaluatesAll(terms, root);
  }

  private static boolean evaluatesAll(Set<Term> terms, Term root) {
    return terms.stream()
        .anyMatch(each ->
            each.has("additionalProperties")
                || (!each.equals(root) && each.has("unevaluatedProperties")));
  }

  private SortedSet<String> keys(
      Collection<Term> terms, Function<Term, Map<String, Term>> keyword) {
    SortedSet<String> keys = new TreeSet<>();
    for (Term each : terms) {
      facts.graph.spend(1 + keyword.apply(each).size());
      keys.addAll(keyword.apply(each).keySet());
    }
    return keys;
  }
}

package io.milena.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** A subschema of a {@link CanonicalSchema}, linked to its subschemas by {@link TermGraph}. */
final class Term {

  /** Keywords whose value is an object of subschemas. */
  static final List<String> SCHEMA_MAPS = List.of("properties", "patternProperties");

  /** Keywords whose value is an array of subschemas in which the order has no meaning. */
  static final List<String> COMBINATIONS = List.of("allOf", "anyOf", "oneOf");

  static final List<String> CONDITIONAL = List.of("if", "then", "else");

  /** Restrictions on strings that can only be compared for equality. */
  static final List<String> STRING_KEYWORDS =
      List.of("pattern", "contentEncoding", "contentMediaType");

  final CanonicalSchema schema;

  /** The types that the {@code type} keyword allows. */
  final Set<ValueType> types;

  final Map<String, List<Term>> lists = new LinkedHashMap<>();
  final Map<String, Map<String, Term>> maps = new HashMap<>();

  /** Terms with the same ID have the same structure, and therefore accept the same values. */
  int id;

  Term(CanonicalSchema schema) {
    this.schema = schema;
    this.types = ValueType.allowedBy(get("type"));
  }

  boolean isTrue() {
    return schema.root().equals(BooleanNode.TRUE);
  }

  boolean isFalse() {
    return schema.root().equals(BooleanNode.FALSE);
  }

  boolean has(String keyword) {
    return schema.root().has(keyword);
  }

  boolean hasOnly(String keyword) {
    return has(keyword) && schema.root().size() == 1;
  }

  JsonNode get(String keyword) {
    return schema.root().path(keyword);
  }

  Stream<String> strings(String keyword) {
    return get(keyword).valueStream().map(JsonNode::asText);
  }

  List<Term> list(String keyword) {
    return lists.getOrDefault(keyword, List.of());
  }

  Optional<Term> child(String keyword) {
    return list(keyword).stream().findFirst();
  }

  Map<String, Term> properties() {
    return maps.getOrDefault("properties", Map.of());
  }

  Map<String, Term> patterns() {
    return maps.getOrDefault("patternProperties", Map.of());
  }

  /** Returns the branches of {@code anyOf} or {@code oneOf}. */
  List<Term> branches() {
    return has("oneOf") ? list("oneOf") : list("anyOf");
  }

  boolean isChoice() {
    return has("anyOf") || has("oneOf") || has("if");
  }

  /** Returns the subschemas that apply to the same value and can evaluate its members. */
  Stream<Term> applicators() {
    return Stream.concat(COMBINATIONS.stream(), CONDITIONAL.stream())
        .flatMap(each -> list(each).stream());
  }

  /** Returns the schema for the array item at an index. */
  Optional<Term> item(int index) {
    List<Term> prefix = list("prefixItems");
    return index < prefix.size() ? Optional.of(prefix.get(index)) : child("items");
  }
}

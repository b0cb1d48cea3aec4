package io.milena.schema.type;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Limits the named types of an Avro schema before it is parsed. After each text, the parser visits
 * everything that each type refers to, so a chain of n records costs it n² steps.
 */
final class AvroChains {
  private static final int TYPES_MAX = 5_000;
  private static final int STEPS_MAX = 1_000_000;

  /** The names that each type uses. They have no namespaces, which can only add to the estimate. */
  private final Map<String, List<String>> uses = new HashMap<>();

  /** The same names, once for each type that has one of them. */
  private final List<String> defined = new ArrayList<>();

  private long steps;

  /** Accounts for the next text that the parser reads. */
  void add(JsonNode schema) throws InvalidSchemaException {
    collect(schema, new ArrayList<>());
    if (defined.size() > TYPES_MAX) {
      throw new InvalidSchemaException(
          "the schema has more than %d named types: split it into several schemas"
              .formatted(TYPES_MAX));
    }
    for (String name : defined) {
      visit(name);
    }
  }

  private void collect(JsonNode type, List<String> used) {
    if (type.isTextual()) {
      used.add(key(type.asText()));
    } else if (type.isArray()) {
      type.forEach(branch -> collect(branch, used));
    } else if (type.path("name").isTextual()
        && type.path("type").asText().matches("record|error|enum|fixed")) {
      String name = key(type.path("name").asText());
      used.add(name);
      defined.add(name);
      List<String> own = new ArrayList<>();
      type.path("fields").forEach(field -> collect(field.path("type"), own));
      uses.computeIfAbsent(name, _ -> new ArrayList<>()).addAll(own);
    } else if (type.isObject()) {
      Stream.of("type", "items", "values").forEach(part -> collect(type.path(part), used));
    }
  }

  private static String key(String name) {
    return name.substring(name.lastIndexOf('.') + 1);
  }

  private void visit(String start) throws InvalidSchemaException {
    Set<String> seen = new HashSet<>(Set.of(start));
    Deque<String> pending = new ArrayDeque<>(seen);
    while (!pending.isEmpty()) {
      List<String> used = uses.getOrDefault(pending.pop(), List.of());
      steps += 1 + used.size();
      if (steps > STEPS_MAX) {
        throw new InvalidSchemaException(
            "the named types refer to each other in chains that are too long: shorten them, or"
                + " split the schema");
      }
      used.stream().filter(uses::containsKey).filter(seen::add).forEach(pending::push);
    }
  }
}

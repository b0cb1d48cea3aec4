package io.milena.schema.type;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.net.URI;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The parts of JSON Schemas by the names that they give themselves. Each document is searched once,
 * and not for each {@code $ref}. Thread-safe.
 */
final class JsonNames {
  /** A longer one names nothing: it would be copied for each part that is named relative to it. */
  private static final int ID_MAX = 500;

  private final IdentityHashMap<JsonNode, Map<String, JsonNode>> definitions =
      new IdentityHashMap<>();
  private final IdentityHashMap<JsonNode, Map<String, JsonNode>> anchors = new IdentityHashMap<>();

  /** The {@code $id} of a schema; empty without one. */
  static String id(JsonNode schema) {
    String id = schema.path("$id").asText(schema.path("id").asText(""));
    if (id.length() > ID_MAX) {
      return "";
    }
    return id.endsWith("#") ? id.substring(0, id.length() - 1) : id;
  }

  static String absolute(String base, String address) {
    try {
      return URI.create(base).resolve(address).toString();
    } catch (IllegalArgumentException _) {
      return address;
    }
  }

  /** Of a document's definitions, the one with an absolute address. */
  synchronized Optional<JsonNode> definition(JsonNode root, String address) {
    return Optional.ofNullable(
        definitions.computeIfAbsent(root, JsonNames::definitionsOf).get(address));
  }

  /** The part of a document that has an anchor; a missing node where none has. */
  synchronized JsonNode anchored(JsonNode root, String anchor) {
    return anchors
        .computeIfAbsent(root, JsonNames::anchorsOf)
        .getOrDefault("#" + anchor, MissingNode.getInstance());
  }

  private static Map<String, JsonNode> definitionsOf(JsonNode root) {
    Map<String, JsonNode> found = new HashMap<>();
    for (String keyword : List.of("definitions", "$defs")) {
      root.path(keyword).forEach(each -> found.putIfAbsent(absolute(id(root), id(each)), each));
    }
    return found;
  }

  private static Map<String, JsonNode> anchorsOf(JsonNode root) {
    Map<String, JsonNode> found = new HashMap<>();
    root.findParents("$anchor")
        .forEach(each -> found.putIfAbsent("#" + each.path("$anchor").asText(), each));
    root.findParents("$id").forEach(each -> found.putIfAbsent(each.path("$id").asText(), each));
    return found;
  }
}

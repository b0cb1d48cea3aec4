package io.milena.schema.type;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * A JSON Schema of any draft. What it refers to is looked for in itself and among the schemas that
 * it was registered with, and never fetched.
 */
public record JsonSchema(
    JsonNode root, String text, List<JsonSchema.Document> referred, JsonNames names)
    implements ParsedSchema {

  private static final Set<String> TYPES =
      Set.of("string", "number", "integer", "object", "array", "boolean", "null");

  /** Keywords whose values have schemas as their fields. */
  private static final Set<String> MAPS =
      Set.of("properties", "patternProperties", "definitions", "$defs", "dependentSchemas");

  /** Keywords whose values are schemas, or lists of them. */
  private static final Set<String> SCHEMAS =
      Set.of(
          "items",
          "additionalItems",
          "prefixItems",
          "contains",
          "additionalProperties",
          "propertyNames",
          "not",
          "if",
          "then",
          "else",
          "allOf",
          "anyOf",
          "oneOf",
          "unevaluatedItems",
          "unevaluatedProperties");

  private static final String META_SCHEMAS = "json-schema.org/";

  /**
   * A schema that others refer to.
   *
   * @param name by which they call it
   */
  public record Document(String name, JsonNode root) {}

  /** A schema within a document, by which its own references are understood. */
  record Part(JsonNode schema, Document document) {}

  static JsonSchema parse(String text, List<Referred> referred, boolean isNew)
      throws InvalidSchemaException {
    List<Document> documents = new ArrayList<>();
    for (Referred each : referred) {
      documents.add(new Document(each.name(), read(each.text())));
    }
    JsonNode root = read(text);
    JsonSchema schema =
        new JsonSchema(root, root.toString(), List.copyOf(documents), new JsonNames());
    if (isNew) {
      schema.check(root, "#");
      MetaSchemas.check(root);
    }
    return schema;
  }

  private static JsonNode read(String text) throws InvalidSchemaException {
    try {
      JsonNode root = ExactJson.read(text);
      if (root.isObject() || root.isBoolean()) {
        return root;
      }
    } catch (JsonProcessingException wrong) {
      throw new InvalidSchemaException("it is no JSON: " + wrong.getOriginalMessage());
    }
    throw new InvalidSchemaException("it is neither an object nor a truth value");
  }

  /** How many instructions its patterns may come to, which its length does not tell. */
  public long patternInstructions() {
    return LinearPatterns.sizeIn(root)
        + referred.stream().map(Document::root).mapToLong(LinearPatterns::sizeIn).sum();
  }

  /** Returns a function from a subschema that has a {@code $ref} to the schema that it names. */
  public Function<JsonNode, Optional<JsonNode>> referenceResolver() {
    return node ->
        resolve(
                node.path("$ref").asText(),
                referred.stream()
                    .filter(each -> contains(each.root(), node))
                    .findFirst()
                    .orElse(start().document()))
            .map(Part::schema);
  }

  @SuppressWarnings("ReferenceEquality") // Equal subschemas may be in different documents.
  private static boolean contains(JsonNode tree, JsonNode node) {
    return tree == node || tree.valueStream().anyMatch(child -> contains(child, node));
  }

  Part start() {
    return new Part(root, new Document("", root));
  }

  /** Looks at what comparisons rely on. */
  private void check(JsonNode schema, String path) throws InvalidSchemaException {
    if (schema.isBoolean()) {
      return;
    }
    require(schema.isObject(), path, "it is neither an object nor a truth value");
    for (Map.Entry<String, JsonNode> field : schema.properties()) {
      String keyword = field.getKey();
      JsonNode value = field.getValue();
      String place = path + "/" + keyword;
      if (MAPS.contains(keyword)) {
        require(value.isObject(), place, "it is no object");
        for (Map.Entry<String, JsonNode> each : value.properties()) {
          check(each.getValue(), place + "/" + each.getKey());
        }
      } else if (SCHEMAS.contains(keyword)) {
        for (int i = 0; value.isArray() && i < value.size(); i++) {
          check(value.get(i), place + "/" + i);
        }
        if (!value.isArray()) {
          check(value, place);
        }
      } else {
        check(keyword, value, place);
      }
    }
  }

  private void check(String keyword, JsonNode value, String place) throws InvalidSchemaException {
    switch (keyword) {
      case "type" -> {
        for (JsonNode each : value.isArray() ? value : List.of(value)) {
          require(TYPES.contains(each.asText()), place, "there is no type " + each);
        }
      }
      case "enum" -> require(value.isArray(), place, "it is no list");
      case "pattern" -> require(value.isTextual(), place, "it is no text");
      case "maxLength", "minLength", "maxItems", "minItems", "maxProperties", "minProperties" ->
          require(value.isNumber() && value.asLong() >= 0, place, "it is no count");
      case "maximum", "minimum", "multipleOf" ->
          require(value.isNumber(), place, "it is no number");
      case "$ref" ->
          require(
              isMetaSchema(value.asText())
                  || resolve(value.asText(), start().document()).isPresent(),
              place,
              value
                  + " is neither in the schema nor among its references; nothing is fetched from"
                  + " elsewhere");
      default -> {
        // Whatever else there is means nothing, or is compared as it is.
      }
    }
  }

  private static void require(boolean holds, String place, String otherwise)
      throws InvalidSchemaException {
    if (!holds) {
      throw new InvalidSchemaException(place + ": " + otherwise);
    }
  }

  static boolean isMetaSchema(String reference) {
    return reference.contains(META_SCHEMAS);
  }

  /** What a {@code $ref} means in a document. */
  Optional<Part> resolve(String reference, Document from) {
    int hash = reference.indexOf('#');
    String address = hash < 0 ? reference : reference.substring(0, hash);
    String fragment =
        hash < 0
            ? ""
            : URLDecoder.decode(
                reference.substring(hash + 1).replace("+", "%2B"), StandardCharsets.UTF_8);
    return document(address, from)
        .flatMap(document -> {
          JsonNode found =
              fragment.isEmpty()
                  ? document.root()
                  : fragment.startsWith("/")
                      ? document.root().at(fragment)
                      : names.anchored(document.root(), fragment);
          return found.isMissingNode() ? Optional.empty() : Optional.of(new Part(found, document));
        });
  }

  private Optional<Document> document(String address, Document from) {
    String own = JsonNames.id(from.root());
    String whole = JsonNames.absolute(own, address);
    if (address.isEmpty() || whole.equals(own)) {
      return Optional.of(from);
    }
    for (Document each : referred) {
      if (each.name().equals(address)
          || each.name().equals(whole)
          || JsonNames.id(each.root()).equals(whole)) {
        return Optional.of(each);
      }
    }
    return names.definition(from.root(), whole).map(each -> new Document(whole, each));
  }

  @Override
  public String whole() {
    return normalized() + referred;
  }

  @Override
  public String normalized() {
    return ExactJson.sorted(text);
  }

  @Override
  public List<String> incompatibilities(ParsedSchema writer) {
    return new JsonSchemaComparison((JsonSchema) writer, this, false).differences();
  }

  @Override
  public List<String> lenientIncompatibilities(ParsedSchema writer) {
    return new JsonSchemaComparison((JsonSchema) writer, this, true).differences();
  }
}

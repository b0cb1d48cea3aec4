package io.milena.schema.type;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.milena.schema.json.BoundedPatterns;
import io.milena.schema.json.CanonicalSchema;
import io.milena.schema.json.SchemaComparison;
import io.milena.schema.json.SchemaResources;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * A parsed JSON Schema of any draft. References are resolved within the schema and the schemas that
 * it was registered with, and are never fetched.
 */
public record JsonSchema(JsonNode root, String text, List<JsonSchema.Document> referred)
    implements ParsedSchema {

  private static final Set<String> TYPES =
      Set.of("string", "number", "integer", "object", "array", "boolean", "null");

  /** The keywords whose values are maps of schemas. */
  private static final Set<String> MAPS =
      Set.of("properties", "patternProperties", "definitions", "$defs", "dependentSchemas");

  /**
   * A referenced schema.
   *
   * @param name the name by which it is referenced
   */
  public record Document(String name, JsonNode root) {}

  static JsonSchema parse(String text, List<ReferencedSchema> referred, boolean isNew)
      throws InvalidSchemaException {
    List<Document> documents = new ArrayList<>();
    for (ReferencedSchema each : referred) {
      documents.add(new Document(each.name(), read(each.text())));
    }
    JsonNode root = read(text);
    JsonSchema schema = new JsonSchema(root, root.toString(), List.copyOf(documents));
    if (isNew) {
      schema.check(root, "#");
      MetaSchemas.check(root);
      Optional<String> unresolved = schema.resources().unresolvedReference();
      if (unresolved.isPresent()) {
        throw new InvalidSchemaException(
            "$ref \"%s\" is neither in the schema nor among its references; remote references are not fetched"
                .formatted(unresolved.get()));
      }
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
      throw InvalidSchemaException.notJson(wrong);
    }
    throw new InvalidSchemaException("a schema must be an object or a boolean");
  }

  /**
   * Returns an upper bound on the instructions that the schema's patterns compile to, which the
   * length of its text does not indicate.
   */
  public long patternInstructions() {
    return BoundedPatterns.sizeIn(root)
        + referred.stream().map(Document::root).mapToLong(BoundedPatterns::sizeIn).sum();
  }

  /**
   * Returns a function from a subschema that has a {@code $ref} to the schema that it names. The
   * function is not thread-safe.
   */
  public Function<JsonNode, Optional<JsonNode>> referenceResolver() {
    return resources()::target;
  }

  private SchemaResources resources() {
    Map<String, JsonNode> byName = new LinkedHashMap<>();
    referred.forEach(each -> byName.put(each.name(), each.root()));
    return new SchemaResources(root, byName);
  }

  CanonicalSchema canonical() {
    return CanonicalSchema.of(resources());
  }

  /** Validates the keywords that compatibility checks rely on. */
  private void check(JsonNode schema, String path) throws InvalidSchemaException {
    if (schema.isBoolean()) {
      return;
    }
    require(schema.isObject(), path, "a schema must be an object or a boolean");
    for (Map.Entry<String, JsonNode> field : schema.properties()) {
      String keyword = field.getKey();
      JsonNode value = field.getValue();
      String location = path + "/" + keyword;
      if (MAPS.contains(keyword)) {
        require(value.isObject(), location, "must be an object");
        for (Map.Entry<String, JsonNode> each : value.properties()) {
          check(each.getValue(), location + "/" + each.getKey());
        }
      } else if (SchemaResources.SCHEMAS.contains(keyword)) {
        for (int i = 0; value.isArray() && i < value.size(); i++) {
          check(value.get(i), location + "/" + i);
        }
        if (!value.isArray()) {
          check(value, location);
        }
      } else {
        check(keyword, value, location);
      }
    }
  }

  private void check(String keyword, JsonNode value, String path) throws InvalidSchemaException {
    switch (keyword) {
      case "type" -> {
        for (JsonNode each : value.isArray() ? value : List.of(value)) {
          require(TYPES.contains(each.asText()), path, "unknown type " + each);
        }
      }
      case "enum" -> require(value.isArray(), path, "must be an array");
      case "pattern" -> require(value.isTextual(), path, "must be a string");
      case "maxLength", "minLength", "maxItems", "minItems", "maxProperties", "minProperties" ->
          require(value.isNumber() && value.asLong() >= 0, path, "must be a non-negative number");
      case "maximum", "minimum", "multipleOf" ->
          require(value.isNumber(), path, "must be a number");
      default -> {
        // The meta-schema covers the other keywords.
      }
    }
  }

  private static void require(boolean holds, String path, String otherwise)
      throws InvalidSchemaException {
    if (!holds) {
      throw new InvalidSchemaException(path + ": " + otherwise);
    }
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
    return differences((JsonSchema) writer, false);
  }

  @Override
  public List<String> lenientIncompatibilities(ParsedSchema writer) {
    return differences((JsonSchema) writer, true);
  }

  private List<String> differences(JsonSchema writer, boolean isLenient) {
    try {
      return SchemaComparison.differences(writer.canonical(), canonical(), isLenient);
    } catch (StackOverflowError _) {
      return List.of("the schemas cannot be compared: they are nested too deeply");
    } catch (RuntimeException undecided) {
      return List.of("the schemas cannot be compared: " + undecided.getMessage());
    }
  }
}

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
 * A JSON Schema of any draft. What it refers to is looked for in itself and among the schemas that
 * it was registered with, and never fetched.
 */
public record JsonSchema(JsonNode root, String text, List<JsonSchema.Document> referred)
    implements ParsedSchema {

  private static final Set<String> TYPES =
      Set.of("string", "number", "integer", "object", "array", "boolean", "null");

  /** Keywords whose values have schemas as their fields. */
  private static final Set<String> MAPS =
      Set.of("properties", "patternProperties", "definitions", "$defs", "dependentSchemas");

  /**
   * A schema that others refer to.
   *
   * @param name by which they call it
   */
  public record Document(String name, JsonNode root) {}

  static JsonSchema parse(String text, List<Referred> referred, boolean isNew)
      throws InvalidSchemaException {
    List<Document> documents = new ArrayList<>();
    for (Referred each : referred) {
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
            "$ref \"%s\" is neither in the schema nor among its references; nothing is fetched from elsewhere"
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
      throw new InvalidSchemaException("it is no JSON: " + wrong.getOriginalMessage());
    }
    throw new InvalidSchemaException("it is neither an object nor a truth value");
  }

  /** How many instructions its patterns may come to, which its length does not tell. */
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
      } else if (SchemaResources.SCHEMAS.contains(keyword)) {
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
      default -> {
        // The meta-schema covers the other keywords.
      }
    }
  }

  private static void require(boolean holds, String place, String otherwise)
      throws InvalidSchemaException {
    if (!holds) {
      throw new InvalidSchemaException(place + ": " + otherwise);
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

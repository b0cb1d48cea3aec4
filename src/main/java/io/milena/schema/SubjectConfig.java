package io.milena.schema;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a subject, as exposed by {@code /config}.
 *
 * @param json the settings; must not be modified
 */
public record SubjectConfig(ObjectNode json) {

  static final String LEVEL = "compatibilityLevel";

  private static final String POLICY = "compatibilityPolicy";
  private static final String VALIDATE_NEW = "validateNewSchemas";

  private static final Map<String, JsonNodeType> FIELDS =
      Map.ofEntries(
          Map.entry(LEVEL, JsonNodeType.STRING),
          Map.entry(POLICY, JsonNodeType.STRING),
          Map.entry("compatibilityGroup", JsonNodeType.STRING),
          Map.entry("alias", JsonNodeType.STRING),
          Map.entry("normalize", JsonNodeType.BOOLEAN),
          Map.entry(VALIDATE_NEW, JsonNodeType.BOOLEAN),
          Map.entry("defaultMetadata", JsonNodeType.OBJECT),
          Map.entry("overrideMetadata", JsonNodeType.OBJECT),
          Map.entry("defaultRuleSet", JsonNodeType.OBJECT),
          Map.entry("overrideRuleSet", JsonNodeType.OBJECT));

  /** Returns the subject-level settings, if there are any. */
  public static Optional<SubjectConfig> own(Registry registry, String subject) {
    return Optional.ofNullable(registry.configs().get(subject)).map(SubjectConfig::known);
  }

  /**
   * Returns the effective settings. Each comes from the subject, or else its context, or else the
   * global configuration.
   */
  public static SubjectConfig of(Registry registry, String subject) {
    ObjectNode all = RecordFormat.object().put(LEVEL, CompatibilityLevel.BACKWARD.name());
    for (String each : List.of(Subjects.GLOBAL, Subjects.allOfContext(subject), subject)) {
      own(registry, each).ifPresent(config -> all.setAll(config.json));
    }
    return new SubjectConfig(all);
  }

  /**
   * Parses the settings in a request body, where the level is named {@code compatibility}.
   *
   * @throws RegistryException if a value is invalid
   */
  public static SubjectConfig fromRequest(JsonNode body) {
    body.forEachEntry((name, value) -> {
      JsonNodeType type = FIELDS.get(name);
      if (type != null && !value.isNull() && value.getNodeType() != type) {
        throw new RegistryException(
            RegistryException.INVALID_COMPATIBILITY,
            "Invalid setting %s: its JSON type must be %s".formatted(name, type));
      }
    });
    if (body.path("validateFields").asBoolean()) {
      throw new RegistryException(
          RegistryException.INVALID_COMPATIBILITY,
          "validateFields is not supported: this registry does not check reserved field names;"
              + " remove the setting");
    }
    ObjectNode json = known(body).json.without(LEVEL);
    if (body.hasNonNull("compatibility") || json.isEmpty()) {
      String name = body.path("compatibility").asText();
      json.put(
          LEVEL,
          CompatibilityLevel.of(name)
              .orElseThrow(() -> invalid("level", name, List.of(CompatibilityLevel.values())))
              .name());
    }
    List<String> policies = List.of("STRICT", "LENIENT");
    if (json.has(POLICY) && !policies.contains(json.get(POLICY).asText())) {
      throw invalid("policy", json.get(POLICY).asText(), policies);
    }
    var _ = Subjects.normal(json.path("alias").asText());
    return new SubjectConfig(json);
  }

  /** Returns the settings in the format of a request body. */
  public ObjectNode toRequestJson() {
    ObjectNode sent = json.deepCopy();
    return json.has(LEVEL) ? sent.set("compatibility", sent.remove(LEVEL)) : sent;
  }

  private static RegistryException invalid(String description, String name, List<?> choices) {
    return new RegistryException(
        RegistryException.INVALID_COMPATIBILITY,
        "Invalid compatibility %s '%s': use one of %s".formatted(description, name, choices));
  }

  private static SubjectConfig known(JsonNode value) {
    ObjectNode json = RecordFormat.object();
    value
        .propertyStream()
        .filter(each -> FIELDS.get(each.getKey()) == each.getValue().getNodeType())
        .forEach(each -> json.set(each.getKey(), each.getValue()));
    return new SubjectConfig(json);
  }

  CompatibilityLevel level() {
    return CompatibilityLevel.of(json.path(LEVEL).asText()).orElse(CompatibilityLevel.BACKWARD);
  }

  boolean isLenient() {
    return json.path(POLICY).asText().equals("LENIENT");
  }

  boolean validatesNewSchemas() {
    return json.path(VALIDATE_NEW).asBoolean(true);
  }

  boolean normalizes() {
    return json.path("normalize").asBoolean();
  }

  /**
   * Returns the compatibility group of a schema. Only versions in the same group must be
   * compatible.
   */
  String group(SchemaContent content) {
    JsonNode metadata = content.metadata();
    return metadata == null
        ? ""
        : metadata.path("properties").path(json.path("compatibilityGroup").asText()).asText();
  }

  /**
   * Merges the default metadata, a schema's own metadata and the override, in increasing
   * precedence.
   */
  @Nullable JsonNode metadata(@Nullable JsonNode own) {
    return merged(merged(json.get("defaultMetadata"), own), json.get("overrideMetadata"));
  }

  /** Merges the default rules, a schema's own rules and the override, in increasing precedence. */
  @Nullable JsonNode ruleSet(@Nullable JsonNode own) {
    return merged(merged(json.get("defaultRuleSet"), own), json.get("overrideRuleSet"));
  }

  /**
   * Merges objects field by field and concatenates lists. A rule replaces an earlier rule of the
   * same name.
   */
  private static @Nullable JsonNode merged(@Nullable JsonNode under, @Nullable JsonNode over) {
    if (under instanceof ObjectNode lower && over instanceof ObjectNode upper) {
      ObjectNode both = lower.deepCopy();
      upper.forEachEntry((name, value) -> both.set(name, merged(lower.get(name), value)));
      return both;
    }
    if (under instanceof ArrayNode lower && over instanceof ArrayNode upper) {
      Map<String, JsonNode> both = new LinkedHashMap<>();
      Stream.concat(lower.valueStream(), upper.valueStream())
          .forEach(each -> both.put((each.has("name") ? each.get("name") : each).toString(), each));
      return lower.arrayNode().addAll(both.values());
    }
    return over == null || over.isNull() ? under : over;
  }
}

package io.milena.schema;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The keys and values of the {@code _schemas} topic, in the format of Confluent's Schema Registry.
 * The order of the fields in a key matters, because compaction compares bytes.
 */
final class RecordFormat {

  static final String SCHEMA = "SCHEMA";
  static final String CONFIG = "CONFIG";
  static final String MODE = "MODE";
  static final String DELETE_SUBJECT = "DELETE_SUBJECT";
  static final String CLEAR_SUBJECT = "CLEAR_SUBJECT";
  static final String CONTEXT = "CONTEXT";
  static final String NOOP = "NOOP";
  static final String HIGHEST_ID = "highestId";

  private static final ObjectMapper JSON = new ObjectMapper();

  private RecordFormat() {}

  static JsonNode parse(String json) throws JsonProcessingException {
    return JSON.readTree(json);
  }

  static String schemaKey(String subject, int version) {
    return text(
        object()
            .put("keytype", SCHEMA)
            .put("subject", subject)
            .put("version", version)
            .put("magic", 1));
  }

  /**
   * @param subject the subject, or {@link Subjects#ALL} for the whole default context
   */
  static String key(String type, String subject) {
    ObjectNode key = object().put("keytype", type);
    if (!subject.equals(Subjects.ALL)) {
      key.put("subject", subject);
    }
    return text(key.put("magic", 0));
  }

  static Change schema(SchemaVersion version) {
    SchemaContent content = version.content();
    ObjectNode value =
        object()
            .put("subject", version.subject())
            .put("version", version.version())
            .put("id", version.id());
    describe(content, value);
    value.put("schema", content.text()).put("deleted", version.isDeleted());
    return new Change(schemaKey(version.subject(), version.version()), text(value));
  }

  /** Writes all attributes of a schema except its text, omitting those that have default values. */
  static void describe(SchemaContent content, ObjectNode target) {
    if (!content.type().equals(SchemaContent.AVRO)) {
      target.put("schemaType", content.type());
    }
    if (!content.references().isEmpty()) {
      ArrayNode references = target.putArray("references");
      for (SchemaReference each : content.references()) {
        references
            .addObject()
            .put("name", each.name())
            .put("subject", each.subject())
            .put("version", each.version());
      }
    }
    if (content.metadata() != null) {
      target.set("metadata", content.metadata());
    }
    if (content.ruleSet() != null) {
      target.set("ruleSet", content.ruleSet());
    }
  }

  /** Returns the record that creates or deletes a context. */
  static Change context(String context, boolean isThere) {
    ObjectNode value = object().put("tenant", "default").put("context", context);
    ObjectNode key = object().put("keytype", CONTEXT).setAll(value);
    return new Change(text(key.put("magic", 0)), isThere ? text(value) : null);
  }

  /**
   * Returns a record that preserves the highest ID of a context after its schema is deleted. Other
   * registries ignore this record type.
   *
   * @param id the highest ID, or 0 if the context is deleted too
   */
  static Change highestId(String context, int id) {
    return new Change(
        key(NOOP, Subjects.within(context, "__" + HIGHEST_ID)),
        id == 0 ? null : text(object().put(HIGHEST_ID, id)));
  }

  /** Returns the record that stores settings, preserving the other fields of the previous value. */
  static Change setting(
      String type, String subject, ObjectNode settings, @Nullable ObjectNode previous) {
    ObjectNode value = object();
    if (!subject.equals(Subjects.ALL)) {
      value.put("subject", subject);
    }
    value.setAll(settings);
    if (previous != null) {
      previous.properties().forEach(each -> value.putIfAbsent(each.getKey(), each.getValue()));
    }
    return new Change(key(type, subject), text(value));
  }

  /**
   * Returns the record that soft-deletes or clears all versions of a subject up to the given one.
   */
  static Change upTo(String type, String subject, int version) {
    return new Change(
        key(type, subject), text(object().put("subject", subject).put("version", version)));
  }

  static SchemaContent content(JsonNode value) {
    List<SchemaReference> references = new ArrayList<>();
    for (JsonNode each : value.path("references")) {
      references.add(
          new SchemaReference(
              each.path("name").asText(),
              each.path("subject").asText(),
              each.path("version").asInt(-1)));
    }
    return new SchemaContent(
        value.path("schemaType").asText(SchemaContent.AVRO),
        value.path("schema").asText(),
        references,
        orNull(value.path("metadata")),
        orNull(value.path("ruleSet")));
  }

  private static @Nullable JsonNode orNull(JsonNode node) {
    return node.isObject() && !node.isEmpty() ? node : null;
  }

  static ObjectNode object() {
    return JSON.createObjectNode();
  }

  private static String text(JsonNode node) {
    try {
      return JSON.writeValueAsString(node);
    } catch (JsonProcessingException impossible) {
      throw new IllegalStateException(impossible);
    }
  }
}

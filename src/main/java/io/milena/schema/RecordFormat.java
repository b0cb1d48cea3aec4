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
 * Keys and values of the topic {@code _schemas}, as Confluent's registry writes them. The order of
 * a key's fields matters: compaction compares bytes.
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
   * @param subject {@link Subjects#ALL} for all of the default context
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

  /** Everything about a schema but its text, where it is not what its absence means. */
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

  /** Says that there is a context, or is none any more. */
  static Change context(String context, boolean isThere) {
    ObjectNode value = object().put("tenant", "default").put("context", context);
    ObjectNode key = object().put("keytype", CONTEXT).setAll(value);
    return new Change(text(key.put("magic", 0)), isThere ? text(value) : null);
  }

  /**
   * Keeps the highest id of a context when its schema is gone, in a kind of record that other
   * registries pass over.
   *
   * @param id 0 once the context is gone, too
   */
  static Change highestId(String context, int id) {
    return new Change(
        key(NOOP, Subjects.within(context, "__" + HIGHEST_ID)),
        id == 0 ? null : text(object().put(HIGHEST_ID, id)));
  }

  /** Settings, with whatever else was kept beside them. */
  static Change setting(
      String type, String subject, ObjectNode settings, @Nullable ObjectNode former) {
    ObjectNode value = object();
    if (!subject.equals(Subjects.ALL)) {
      value.put("subject", subject);
    }
    value.setAll(settings);
    if (former != null) {
      former.properties().forEach(each -> value.putIfAbsent(each.getKey(), each.getValue()));
    }
    return new Change(key(type, subject), text(value));
  }

  /** Says that all versions of a subject up to one are deleted, or forgotten. */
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

package io.milena.connect.search;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.apache.kafka.common.cache.LRUCache;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.errors.ConnectException;
import org.jspecify.annotations.Nullable;

/**
 * Prepares indexes for their documents. The metadata of an index names the topic whose keys are its
 * document IDs, so that no task of any pipeline overwrites them with the keys of another topic.
 */
final class Indexes {

  private static final String TOPIC = "milena_topic";
  private static final String META = "_meta";
  private static final String TEMPLATES = "dynamic_templates";
  private static final int CACHED_MAX = 1_000;

  /** An index can be deleted, and then be created again by a write. */
  private static final long RECHECK_MS = 60_000;

  private record Prepared(@Nullable String topic, @Nullable Schema schema, long atMs) {}

  private final SearchEngine engine;
  private final LongSupplier clockMs;
  private final LRUCache<String, Prepared> prepared = new LRUCache<>(CACHED_MAX);

  Indexes(SearchEngine engine, LongSupplier clockMs) {
    this.engine = engine;
    this.clockMs = clockMs;
  }

  /**
   * Must be called before a document is written or deleted. It does what the user's permissions in
   * the engine allow.
   *
   * @param topic the topic that needs the index for itself, or null if its IDs cannot collide
   * @param schema the schema whose numbers need mappings, or null
   * @throws ConnectException if the index belongs to another topic
   */
  void prepare(String index, @Nullable String topic, @Nullable Schema schema) {
    if (topic == null && schema == null) {
      return;
    }
    long nowMs = clockMs.getAsLong();
    Prepared last = prepared.get(index);
    if (last != null && topic != null && last.topic != null) {
      requireOwner(index, last.topic, topic);
    }
    if (last != null
        && nowMs - last.atMs < RECHECK_MS
        && (topic == null || topic.equals(last.topic))
        && (schema == null || Objects.equals(schema, last.schema))) {
      return;
    }
    update(index, topic, schema);
    prepared.put(
        index, new Prepared(topic == null && last != null ? last.topic : topic, schema, nowMs));
  }

  private void update(String index, @Nullable String topic, @Nullable Schema schema) {
    List<JsonNode> found = engine.mappings(index);
    if (found.isEmpty()) {
      engine.createIfPossible(index, changes(JsonNodeFactory.instance.objectNode(), topic, schema));
      found = engine.mappings(index); // Another task may have created it first.
    }
    if (topic != null) {
      found.forEach(each -> requireOwner(index, each.path(META).path(TOPIC).asText(topic), topic));
    }
    // An alias of several indexes has no single mapping to extend.
    if (found.size() == 1) {
      ObjectNode changes = changes(found.getFirst(), topic, schema);
      if (!changes.isEmpty()) {
        engine.updateMappingIfPossible(index, changes);
      }
    }
  }

  /** Returns the parts of a mapping that must change. The engine replaces each as a whole. */
  private static ObjectNode changes(
      JsonNode mapping, @Nullable String topic, @Nullable Schema schema) {
    ObjectNode changes = JsonNodeFactory.instance.objectNode();
    if (topic != null && !mapping.path(META).has(TOPIC)) {
      ObjectNode meta = changes.putObject(META);
      mapping.path(META).forEachEntry(meta::set);
      meta.put(TOPIC, topic);
    }
    if (schema != null) {
      JsonNode templates = NumberMappings.templates(mapping.path(TEMPLATES), schema);
      if (!templates.equals(mapping.path(TEMPLATES))) {
        changes.set(TEMPLATES, templates);
      }
    }
    return changes;
  }

  private static void requireOwner(String index, String owner, String topic) {
    if (!owner.equals(topic)) {
      throw new ConnectException(
          "index %s has the documents of topic %s, which equal keys of topic %s would overwrite: %s"
              .formatted(index, owner, topic, SearchSettings.SHARING_REMEDY));
    }
  }
}

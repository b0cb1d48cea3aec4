package io.milena.sql.kafka;

import io.milena.schema.payload.Envelope;
import io.milena.sql.format.SchemaLookup;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Remembers the schemas that records refer to. Each reader of a topic has its own cache, so this
 * class is not thread-safe.
 */
public final class SchemaCache implements SchemaLookup {

  /** The cache is cleared when it has this many schemas. */
  private static final int SCHEMAS_MAX = 1_000;

  private final SchemaLookup registry;
  private final Map<String, Entry> schemas = new HashMap<>();

  public SchemaCache(SchemaLookup registry) {
    this.registry = registry;
  }

  @Override
  public Entry of(String topic, Envelope envelope) {
    if (schemas.size() == SCHEMAS_MAX) {
      schemas.clear();
    }
    return schemas.computeIfAbsent(envelope.schema(), _ -> registry.of(topic, envelope));
  }

  @Override
  public Optional<Entry> latest(String topic, boolean isKey) {
    return registry.latest(topic, isKey);
  }

  @Override
  public List<Entry> versions(String topic, boolean isKey) {
    return registry.versions(topic, isKey);
  }

  @Override
  public Entry register(String topic, boolean isKey, String type, String text) {
    return registry.register(topic, isKey, type, text);
  }

  @Override
  public void check(String topic, boolean isKey, String type, String text) {
    registry.check(topic, isKey, type, text);
  }
}

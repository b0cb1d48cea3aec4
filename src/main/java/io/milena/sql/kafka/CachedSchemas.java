package io.milena.sql.kafka;

import io.milena.schema.client.LoadedSchema;
import io.milena.schema.client.SchemaCache;
import io.milena.schema.payload.Envelope;
import io.milena.sql.format.SchemaLookup;
import java.util.List;
import java.util.Optional;

/**
 * Remembers the schemas that records refer to. Each reader of a topic has its own cache, so this
 * class is not thread-safe.
 */
public final class CachedSchemas implements SchemaLookup {

  private final SchemaLookup registry;
  private final SchemaCache schemas = new SchemaCache();

  public CachedSchemas(SchemaLookup registry) {
    this.registry = registry;
  }

  @Override
  public LoadedSchema of(String topic, Envelope envelope) {
    return schemas.get(envelope, missing -> registry.of(topic, missing));
  }

  @Override
  public Optional<LoadedSchema> latest(String topic, boolean isKey) {
    return registry.latest(topic, isKey);
  }

  @Override
  public List<LoadedSchema> versions(String topic, boolean isKey) {
    return registry.versions(topic, isKey);
  }

  @Override
  public LoadedSchema register(String topic, boolean isKey, String type, String text) {
    return registry.register(topic, isKey, type, text);
  }

  @Override
  public void check(String topic, boolean isKey, String type, String text) {
    registry.check(topic, isKey, type, text);
  }
}

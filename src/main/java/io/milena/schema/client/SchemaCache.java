package io.milena.schema.client;

import io.milena.schema.payload.Envelope;
import java.util.function.Function;
import org.apache.kafka.common.cache.LRUCache;

/**
 * Remembers the schemas that the most recent records referred to. Each reader of a topic has its
 * own cache, so this class is not thread-safe.
 */
public final class SchemaCache {

  private static final int SCHEMAS_MAX = 1_000;

  private final LRUCache<String, LoadedSchema> schemas = new LRUCache<>(SCHEMAS_MAX);

  /** Returns the schema that a key or value refers to. A failure of the lookup is not cached. */
  public LoadedSchema get(Envelope envelope, Function<Envelope, LoadedSchema> lookup) {
    String key = envelope.schema();
    LoadedSchema schema = schemas.get(key);
    if (schema == null) {
      schema = lookup.apply(envelope);
      schemas.put(key, schema);
    }
    return schema;
  }
}

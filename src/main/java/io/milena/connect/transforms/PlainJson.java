package io.milena.connect.transforms;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.connect.converters.ExactJsonConverter;
import io.milena.connect.converters.FromConnect;
import io.milena.schema.data.ReadableForm;
import io.milena.schema.mapping.JsonWriter;
import io.milena.schema.payload.InvalidPayloadException;
import java.util.Map;
import org.apache.kafka.common.cache.LRUCache;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;

/**
 * Converts Connect data to plain JSON: without a schema, with decimals as numbers, and with nulls
 * preserved. This class is not thread-safe.
 */
public final class PlainJson {
  private static final int SCHEMAS_MAX = 64;

  private final ExactJsonConverter converter = new ExactJsonConverter();
  private final LRUCache<Schema, FromConnect> sources = new LRUCache<>(SCHEMAS_MAX);

  public PlainJson() {
    converter.configure(Map.of("schemas.enable", "false", "decimal.format", "NUMERIC"), false);
  }

  /**
   * Returns the data as one line of JSON.
   *
   * @throws DataException if the data does not match the schema
   */
  public String of(@Nullable Schema schema, @Nullable Object data) {
    byte[] json = converter.fromConnectData("", schema, data);
    return json == null ? "null" : new String(json, UTF_8);
  }

  /** Works like {@link #of}, but writes logical types in their {@link ReadableForm}. */
  public String readable(@Nullable Schema schema, @Nullable Object data) {
    if (schema == null || data == null) {
      return of(null, data);
    }
    try {
      FromConnect source = sources.get(schema);
      if (source == null) {
        source = new FromConnect(schema);
        sources.put(schema, source);
      }
      return JsonWriter.readable(source.value(data), source.type());
    } catch (InvalidPayloadException invalid) {
      throw new DataException("The record cannot be converted: " + invalid.getMessage());
    }
  }
}

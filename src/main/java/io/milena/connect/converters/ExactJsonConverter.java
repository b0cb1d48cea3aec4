package io.milena.connect.converters;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Typed;
import io.milena.schema.mapping.ConnectJson;
import io.milena.schema.mapping.JsonReader;
import io.milena.schema.mapping.JsonWriter;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.payload.JsonPayload;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.cache.LRUCache;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.json.JsonConverterConfig;
import org.jspecify.annotations.Nullable;

/**
 * Replaces Kafka's JsonConverter, whose settings and records it shares, but alters no value. Null
 * remains null, and becomes a tombstone even if it has a schema. A number that is too precise for a
 * long or a double is read as a {@code BigDecimal}, and one that its schema cannot hold is an
 * error.
 */
public final class ExactJsonConverter extends JsonConverter {
  private static final int CACHED_MAX = 100;

  private final ConnectJson envelopes = new ConnectJson();
  private final LRUCache<DataType, ToConnect> readers = new LRUCache<>(CACHED_MAX);
  private boolean hasSchemas;
  private boolean ignoresUndeclared;
  private @Nullable JsonNode givenSchema;
  private @Nullable DataType lastType;
  private @Nullable ToConnect lastReader;

  @Override
  public ConfigDef config() {
    ConfigDef all = new ConfigDef(super.config());
    ConverterSettings.flagUndeclared(all);
    return all;
  }

  @Override
  public void configure(Map<String, ?> settings) {
    Map<String, Object> all = new HashMap<>(settings);
    all.putIfAbsent(ConverterSettings.REPLACE_NULL, false);
    super.configure(all);
    Map<String, Object> parsed = config().parse(all);
    hasSchemas = Boolean.TRUE.equals(parsed.get(JsonConverterConfig.SCHEMAS_ENABLE_CONFIG));
    ignoresUndeclared = Boolean.TRUE.equals(parsed.get(ConverterSettings.IGNORE_UNDECLARED));
    givenSchema =
        parsed.get(JsonConverterConfig.SCHEMA_CONTENT_CONFIG) instanceof String text
                && !text.isEmpty()
            ? JsonPayload.tree(text)
            : null;
  }

  @Override
  public byte @Nullable [] fromConnectData(
      String topic, @Nullable Schema schema, @Nullable Object value) {
    if (value == null) {
      return null;
    } else if (schema != null || !hasDecimal(value)) {
      return super.fromConnectData(topic, schema, value);
    }
    String json =
        RegistryConverter.guarded(
            () -> JsonWriter.stored(new FromConnect(null).value(value), DataType.ANY));
    return Utils.utf8(hasSchemas ? "{\"schema\":null,\"payload\":" + json + "}" : json);
  }

  /** Kafka's converter rejects these values unless they have a schema. */
  private static boolean hasDecimal(@Nullable Object value) {
    return value instanceof BigDecimal
        || (value instanceof List<?> list && list.stream().anyMatch(ExactJsonConverter::hasDecimal))
        || (value instanceof Map<?, ?> map
            && map.values().stream().anyMatch(ExactJsonConverter::hasDecimal));
  }

  @Override
  public SchemaAndValue toConnectData(String topic, byte @Nullable [] bytes) {
    if (bytes == null || bytes.length == 0) {
      return super.toConnectData(topic, bytes);
    }
    return RegistryConverter.guarded(() -> {
      Typed data =
          hasSchemas && givenSchema == null
              ? envelopes.read(bytes)
              : envelopes.read(
                  hasSchemas ? requireNonNull(givenSchema) : JsonNodeFactory.instance.nullNode(),
                  parse(bytes));
      if (data != null) {
        return convert(data);
      }
      // Kafka's converter gives the usual explanations, but must not supply a value.
      var _ = super.toConnectData(topic, bytes);
      var _ = parse(bytes);
      throw new DataException(
          "The record is not an object with only the fields schema and payload");
    });
  }

  private static JsonNode parse(byte[] bytes) {
    try {
      return JsonReader.parse(bytes);
    } catch (InvalidPayloadException malformed) {
      throw new DataException(
          "Converting byte[] to Kafka Connect data failed: " + malformed.getMessage());
    }
  }

  @SuppressWarnings("ReferenceEquality") // Hashing a type visits all of its fields.
  private SchemaAndValue convert(Typed data) {
    ToConnect reader = data.type() == lastType ? lastReader : readers.get(data.type());
    if (reader == null) {
      reader = new ToConnect(data.type(), null, Dialect.PLAIN, ignoresUndeclared);
      readers.put(data.type(), reader);
    }
    lastType = data.type();
    lastReader = reader;
    return reader.convert(data.value());
  }
}

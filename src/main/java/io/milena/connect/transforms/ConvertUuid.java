package io.milena.connect.transforms;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.cache.LRUCache;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.components.Versioned;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.transforms.Transformation;
import org.apache.kafka.connect.transforms.util.SchemaUtil;
import org.jspecify.annotations.Nullable;

/**
 * Converts 16-byte UUIDs, as databases store them in {@code BINARY(16)}, to their standard text
 * form. It converts both the key and the value, so that a tombstone has the same key as the row
 * that it deletes.
 */
public final class ConvertUuid<R extends ConnectRecord<R>> implements Transformation<R>, Versioned {

  private static final String FIELDS = "fields";
  private static final int UUID_BYTES = 16;
  private static final int SCHEMAS_MAX = 64;

  private final LRUCache<Schema, Schema> schemas = new LRUCache<>(SCHEMAS_MAX);
  private Set<String> fields = Set.of();

  @Override
  public ConfigDef config() {
    return new ConfigDef()
        .define(
            FIELDS,
            ConfigDef.Type.LIST,
            ConfigDef.Importance.HIGH,
            "The fields that hold UUIDs, most significant byte first.");
  }

  @Override
  public void configure(Map<String, ?> settings) {
    fields = Set.copyOf(new AbstractConfig(config(), settings, false).getList(FIELDS));
  }

  @Override
  public R apply(R record) {
    SchemaAndValue key = convert(record.keySchema(), record.key());
    SchemaAndValue value = convert(record.valueSchema(), record.value());
    return record.newRecord(
        record.topic(),
        record.kafkaPartition(),
        key.schema(),
        key.value(),
        value.schema(),
        value.value(),
        record.timestamp());
  }

  private SchemaAndValue convert(@Nullable Schema schema, @Nullable Object data) {
    if (data instanceof Map) {
      throw new DataException(
          "ConvertUuid needs records with schemas: use it in the source, or leave schemas.enable"
              + " on");
    }
    if (!(data instanceof Struct row)) {
      return new SchemaAndValue(schema, data);
    }
    Struct converted = new Struct(withText(row.schema()));
    for (Field field : row.schema().fields()) {
      Object value =
          field.schema().isOptional() ? row.getWithoutDefault(field.name()) : row.get(field);
      converted.put(
          field.name(),
          value != null && fields.contains(field.name()) ? text(field, value) : value);
    }
    return new SchemaAndValue(converted.schema(), converted);
  }

  private Schema withText(Schema schema) {
    Schema known = schemas.get(schema);
    if (known == null) {
      SchemaBuilder builder = SchemaUtil.copySchemaBasics(schema);
      for (Field field : schema.fields()) {
        Schema text =
            field.schema().isOptional() ? Schema.OPTIONAL_STRING_SCHEMA : Schema.STRING_SCHEMA;
        builder.field(field.name(), fields.contains(field.name()) ? text : field.schema());
      }
      known = (schema.isOptional() ? builder.optional() : builder).build();
      schemas.put(schema, known);
    }
    return known;
  }

  private static String text(Field field, Object value) {
    ByteBuffer bytes =
        switch (value) {
          case byte[] array -> ByteBuffer.wrap(array);
          case ByteBuffer buffer -> buffer.duplicate();
          default ->
              throw new DataException(
                  "field %s is %s, not the 16 bytes of a UUID: leave it out of 'fields'"
                      .formatted(field.name(), field.schema().type().getName()));
        };
    if (bytes.remaining() != UUID_BYTES) {
      throw new DataException(
          "field %s has %d bytes, and a UUID has 16".formatted(field.name(), bytes.remaining()));
    }
    return new UUID(bytes.getLong(), bytes.getLong()).toString();
  }

  @Override
  public String version() {
    return "1";
  }

  @Override
  public void close() {}
}

package io.milena.connect.transforms;

import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.transforms.Flatten;
import org.jspecify.annotations.Nullable;

/**
 * Replaces Kafka's Flatten, whose settings and schemas it shares, but loses no value. Null remains
 * null in a field with a default, an empty map remains, and two fields with one name are an error.
 */
public abstract class ExactFlatten<R extends ConnectRecord<R>> extends Flatten<R> {
  private String delimiter = ".";

  @Override
  public void configure(Map<String, ?> settings) {
    super.configure(settings);
    delimiter = String.valueOf(config().parse(settings).get("delimiter"));
  }

  @Override
  public R apply(R record) {
    Object value = operatingValue(record);
    Map<String, @Nullable Object> leaves = new LinkedHashMap<>();
    if (value instanceof Map<?, ?> && operatingSchema(record) == null) {
      collect("", value, leaves);
      return newRecord(record, null, leaves);
    }
    R flattened = super.apply(record);
    if (!(value instanceof Struct)) {
      return flattened;
    }
    collect("", value, leaves);
    Struct row = new Struct(operatingSchema(flattened));
    for (Field field : row.schema().fields()) {
      Object leaf = leaves.get(field.name());
      row.put(
          field,
          leaf == null && !field.schema().isOptional() ? field.schema().defaultValue() : leaf);
    }
    return newRecord(record, row.schema(), row);
  }

  private void collect(String prefix, Object parent, Map<String, @Nullable Object> leaves) {
    if (parent instanceof Struct struct) {
      for (Field field : struct.schema().fields()) {
        add(
            prefix + field.name(),
            field.schema().isOptional()
                ? struct.getWithoutDefault(field.name())
                : struct.get(field),
            leaves);
      }
    } else {
      ((Map<?, ?>) parent).forEach((key, value) -> add(prefix + key, value, leaves));
    }
  }

  private void add(String name, @Nullable Object value, Map<String, @Nullable Object> leaves) {
    if (value instanceof Struct || (value instanceof Map<?, ?> map && !map.isEmpty())) {
      collect(name + delimiter, value, leaves);
    } else if (leaves.containsKey(name)) {
      throw new DataException(
          "Flatten gives two fields the name '%s': set another delimiter".formatted(name));
    } else {
      leaves.put(name, value);
    }
  }

  /** Flattens the key. */
  public static final class Key<R extends ConnectRecord<R>> extends ExactFlatten<R> {
    @Override
    protected @Nullable Schema operatingSchema(R record) {
      return record.keySchema();
    }

    @Override
    protected @Nullable Object operatingValue(R record) {
      return record.key();
    }

    @Override
    protected R newRecord(R record, @Nullable Schema schema, Object key) {
      return record.newRecord(
          record.topic(),
          record.kafkaPartition(),
          schema,
          key,
          record.valueSchema(),
          record.value(),
          record.timestamp());
    }
  }

  /** Flattens the value. */
  public static final class Value<R extends ConnectRecord<R>> extends ExactFlatten<R> {
    @Override
    protected @Nullable Schema operatingSchema(R record) {
      return record.valueSchema();
    }

    @Override
    protected @Nullable Object operatingValue(R record) {
      return record.value();
    }

    @Override
    protected R newRecord(R record, @Nullable Schema schema, Object value) {
      return record.newRecord(
          record.topic(),
          record.kafkaPartition(),
          record.keySchema(),
          record.key(),
          schema,
          value,
          record.timestamp());
    }
  }
}

package io.milena.connect.dryrun;

import io.milena.connect.pipeline.Pipeline;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.jspecify.annotations.Nullable;

/**
 * Derives the records of an UPDATE and a DELETE from a sample, because a snapshot contains neither.
 */
final class SimulatedChanges {
  private SimulatedChanges() {}

  /** Returns whether a record's value is a change event of Debezium that contains a row. */
  static boolean isChangeEvent(ConnectRecord<?> record) {
    return switch (record.value()) {
      case Struct event ->
          Stream.of("op", "before", "after").allMatch(name -> event.schema().field(name) != null)
              && event.get("after") != null;
      case Map<?, ?> event ->
          event.containsKey("op") && event.containsKey("before") && event.get("after") != null;
      case null, default -> false;
    };
  }

  /**
   * Returns the records by their labels. A sample that is not a change event yields at most a
   * tombstone.
   *
   * @param settings the connector's settings, which may turn some of the records off
   */
  static <R extends ConnectRecord<R>> Map<String, R> of(R sample, Map<String, String> settings) {
    List<String> skipped = Pipeline.items(settings, "skipped.operations");
    Map<String, R> changes = new LinkedHashMap<>();
    if (isChangeEvent(sample) && !skipped.contains("u")) {
      changes.put("update", withValue(sample, event(sample.value(), "u")));
    }
    if (skipped.contains("d")) {
      return changes;
    }
    if (isChangeEvent(sample)) {
      changes.put("delete", withValue(sample, event(sample.value(), "d")));
    }
    if (sample.key() != null && !"false".equalsIgnoreCase(settings.get("tombstones.on.delete"))) {
      changes.put("tombstone", withValue(sample, null));
    }
    return changes;
  }

  private static Object event(Object sample, String operation) {
    Map<Object, @Nullable Object> fields = new LinkedHashMap<>();
    if (sample instanceof Struct struct) {
      struct.schema().fields().forEach(field -> fields.put(field.name(), struct.get(field)));
    } else {
      fields.putAll((Map<?, ?>) sample);
    }
    fields.put("op", operation);
    fields.put("before", fields.get("after"));
    if (operation.equals("d")) {
      fields.put("after", null);
    }
    if (!(sample instanceof Struct struct)) {
      return fields;
    }
    Struct event = new Struct(struct.schema());
    for (Field field : struct.schema().fields()) {
      event.put(field, withSchema(field.schema(), fields.get(field.name())));
    }
    return event;
  }

  /**
   * The schemas of {@code before} and {@code after} can differ in a parameter, such as Protobuf's
   * field number.
   */
  private static @Nullable Object withSchema(Schema schema, @Nullable Object value) {
    if (!(value instanceof Struct row)) {
      return value;
    }
    Struct copy = new Struct(schema);
    schema
        .fields()
        .forEach(field ->
            copy.put(
                field,
                field.schema().isOptional()
                    ? row.getWithoutDefault(field.name())
                    : row.get(field.name())));
    return copy;
  }

  private static <R extends ConnectRecord<R>> R withValue(R sample, @Nullable Object value) {
    return sample.newRecord(
        sample.topic(),
        sample.kafkaPartition(),
        sample.keySchema(),
        sample.key(),
        value == null ? null : sample.valueSchema(),
        value,
        sample.timestamp());
  }
}

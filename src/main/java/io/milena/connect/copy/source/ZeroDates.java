package io.milena.connect.copy.source;

import static java.util.Objects.requireNonNullElse;

import io.milena.connect.pipeline.DebeziumSettings;
import io.milena.connect.pipeline.ExactCopy;
import io.milena.connect.pipeline.KnownConnector;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.transforms.util.SchemaUtil;
import org.jspecify.annotations.Nullable;

/**
 * Rejects the dates of MySQL and MariaDB that no calendar has, such as 0000-00-00.
 *
 * <p>Debezium replaces them with NULL or 1970-01-01, except in its {@code structured} mode. Its
 * task therefore runs in that mode, and this class restores the types of its default mode. Columns
 * of these types are optional, because the structured mode omits their defaults.
 */
public final class ZeroDates implements UnaryOperator<SourceRecord> {

  private static final String MODE = "time.precision.mode";
  private static final String PROPAGATED = "datatype.propagate.source.type";
  private static final String STRUCTURED = "io.debezium.time.Structured";
  private static final int SCHEMAS_MAX = 10_000;

  private final boolean keepsParameters;
  private final IdentityHashMap<Schema, Schema> schemas = new IdentityHashMap<>();

  private ZeroDates(Map<String, String> pipeline) {
    keepsParameters =
        pipeline.containsKey(PROPAGATED) || pipeline.containsKey("column.propagate.source.type");
  }

  private static boolean appliesTo(Map<String, String> pipeline) {
    return ExactCopy.copiesTables(pipeline)
        && !DebeziumSettings.isPostgresSource(pipeline)
        && !pipeline.containsKey(MODE)
        && !pipeline.containsKey("converters");
  }

  /** Returns the settings with which to start Debezium's task. */
  public static Map<String, String> settingsFor(Map<String, String> pipeline) {
    Map<String, String> settings = new HashMap<>(pipeline);
    if (appliesTo(pipeline)) {
      settings.put(MODE, "structured");
      // The precision of a column decides its type.
      settings.merge(PROPAGATED, ".+\\.DATETIME", (own, added) -> own + "," + added);
      // In this mode, a snapshot takes the text of a TIMESTAMP for UTC.
      settings.merge(
          "database.initial.statements",
          "SET time_zone = '+00:00'",
          (own, added) -> own + ";" + added);
    }
    return settings;
  }

  /**
   * Returns the function for the records of a task with {@link #settingsFor those settings}. It
   * throws {@link DataException} for a row with an invalid date.
   */
  public static UnaryOperator<SourceRecord> of(Map<String, String> pipeline) {
    return appliesTo(pipeline) ? new ZeroDates(pipeline) : UnaryOperator.identity();
  }

  /** Returns whether a column is in the structured mode, in which its default is unknown. */
  static boolean isStructured(Schema column) {
    return column.name() != null && column.name().startsWith(STRUCTURED);
  }

  @Override
  public SourceRecord apply(SourceRecord record) {
    try {
      return record.newRecord(
          record.topic(),
          record.kafkaPartition(),
          record.keySchema() == null ? null : restored(record.keySchema()),
          restored(record.key(), false),
          record.valueSchema() == null ? null : restored(record.valueSchema()),
          restored(record.value(), false),
          record.timestamp());
    } catch (DateTimeException invalid) {
      throw new DataException(
          "%s, which is not a valid date, in the row with key %s for %s"
              .formatted(invalid.getMessage(), record.key(), record.topic()));
    }
  }

  private Schema restored(Schema schema) {
    if (schema.type() != Schema.Type.STRUCT) {
      return schema;
    }
    Schema known = schemas.get(schema);
    if (known == null) {
      known = isStructured(schema) ? column(schema) : row(schema);
      if (schemas.size() >= SCHEMAS_MAX) {
        schemas.clear();
      }
      schemas.put(schema, known);
    }
    return known;
  }

  private Schema row(Schema schema) {
    if (schema.fields().stream()
        .allMatch(field -> restored(field.schema()).equals(field.schema()))) {
      return schema;
    }
    SchemaBuilder row = SchemaUtil.copySchemaBasics(schema);
    schema.fields().forEach(field -> row.field(field.name(), restored(field.schema())));
    return (schema.isOptional() ? row.optional() : row).build();
  }

  private Schema column(Schema structured) {
    Map<String, String> parameters = requireNonNullElse(structured.parameters(), Map.of());
    int precision =
        Integer.parseInt(parameters.getOrDefault("__debezium.source.column.length", "0"));
    SchemaBuilder column =
        switch (structured.name().substring(STRUCTURED.length())) {
          case "Date" -> SchemaBuilder.int32().name("io.debezium.time.Date");
          case "Duration", "Time" -> SchemaBuilder.int64().name("io.debezium.time.MicroTime");
          case "ZonedTimestamp" -> SchemaBuilder.string().name("io.debezium.time.ZonedTimestamp");
          default ->
              SchemaBuilder.int64()
                  .name("io.debezium.time." + (precision > 3 ? "MicroTimestamp" : "Timestamp"));
        };
    if (keepsParameters) {
      column.parameters(parameters);
    }
    return column.version(1).doc(structured.doc()).optional().build();
  }

  /**
   * @param isFormer whether the value is part of a row before its change, which may be the very
   *     correction of the date
   */
  private @Nullable Object restored(@Nullable Object value, boolean isFormer) {
    if (!(value instanceof Struct struct) || restored(struct.schema()).equals(struct.schema())) {
      return value;
    }
    Schema schema = restored(struct.schema());
    Struct row = new Struct(schema);
    for (Field field : schema.fields()) {
      Object column = struct.getWithoutDefault(field.name());
      if (column instanceof Struct parts && isStructured(parts.schema())) {
        try {
          row.put(field, temporal(parts, field.schema().name()));
        } catch (DateTimeException _) {
          if (!isFormer) {
            throw new DateTimeException(
                "column %s has %04d-%02d-%02d"
                    .formatted(
                        field.name(),
                        part(parts, "year"),
                        part(parts, "month"),
                        part(parts, "day")));
          }
        }
      } else if (column != null) {
        row.put(field, restored(column, isFormer || field.name().equals("before")));
      }
    }
    return row;
  }

  private static Object temporal(Struct parts, String type) {
    if (type.endsWith("MicroTime")) {
      return Duration.ofHours(part(parts, "hours") + part(parts, "hour"))
              .plusMinutes(part(parts, "minutes") + part(parts, "minute"))
              .plusSeconds(part(parts, "seconds") + part(parts, "second"))
              .plusNanos(part(parts, "nanos"))
              .toNanos()
          / 1_000;
    }
    LocalDate date = LocalDate.of(part(parts, "year"), part(parts, "month"), part(parts, "day"));
    Instant time =
        date.atTime(
                part(parts, "hour"),
                part(parts, "minute"),
                part(parts, "second"),
                part(parts, "nanos"))
            .toInstant(ZoneOffset.ofTotalSeconds(part(parts, "offsetSeconds")));
    return switch (KnownConnector.simpleName(type)) {
      case "Date" -> Integer.valueOf(Math.toIntExact(date.toEpochDay()));
      case "Timestamp" -> Long.valueOf(time.toEpochMilli());
      case "MicroTimestamp" -> Long.valueOf(ChronoUnit.MICROS.between(Instant.EPOCH, time));
      default ->
          new DateTimeFormatterBuilder()
              .appendInstant(Math.max(0, part(parts, "precision")))
              .toFormatter(Locale.ROOT)
              .format(time);
    };
  }

  private static int part(Struct parts, String name) {
    return parts.schema().field(name) != null && parts.get(name) instanceof Number number
        ? number.intValue()
        : 0;
  }
}

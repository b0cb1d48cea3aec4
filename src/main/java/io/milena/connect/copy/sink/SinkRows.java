package io.milena.connect.copy.sink;

import io.milena.connect.copy.ChangeEvent;
import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.transforms.PlainJson;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.connect.data.ConnectSchema;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.transforms.util.SchemaUtil;
import org.jspecify.annotations.Nullable;

/** Gives records the form of rows that Debezium's JDBC sink can write. */
public final class SinkRows {

  /** The column for a key that has no fields. */
  static final String KEY_COLUMN = "record_key";

  /** The type of an instant that is written as text in UTC. */
  static final Schema UTC_TEXT = SchemaBuilder.string().name("UtcTimestamp").optional().build();

  private static final Schema JSON =
      SchemaBuilder.string().name("io.debezium.data.Json").optional().build();
  private static final Schema NUMBER =
      SchemaBuilder.struct()
          .name("io.debezium.data.VariableScaleDecimal")
          .field("scale", Schema.INT32_SCHEMA)
          .field("value", Schema.BYTES_SCHEMA)
          .optional()
          .build();

  /** The type of a null in JSON without a schema, for which no column can be created. */
  private static final Schema UNKNOWN = SchemaBuilder.string().name("unknown").optional().build();

  private static final int SCHEMAS_MAX = 1_000;

  private final List<String> included;
  private final List<String> excluded;
  private final boolean needsUtcText;
  private final String keyMode;
  private final List<String> keyFields;
  private final PlainJson json = new PlainJson();
  private final IdentityHashMap<Schema, Schema> schemas = new IdentityHashMap<>();

  public SinkRows(Map<String, String> settings) {
    included = Pipeline.items(settings, "field.include.list");
    excluded = Pipeline.items(settings, "field.exclude.list");
    needsUtcText = new SinkDatabase(settings, getClass().getClassLoader()).needsUtcText();
    keyMode = settings.getOrDefault("primary.key.mode", "none").toLowerCase(Locale.ROOT);
    keyFields = Pipeline.items(settings, "primary.key.fields");
  }

  /**
   * Returns a record whose key and value are structs. Every column is optional, because a source
   * may add or drop a required one. Nested values become JSON.
   *
   * @param hasColumn whether the table has a column for a field
   * @throws DataException if the record is not a row
   */
  public SinkRecord of(SinkRecord record, Predicate<String> hasColumn) {
    Struct key = keyMode.equals("record_key") ? key(record) : null;
    ChangeEvent event = ChangeEvent.of(record.value());
    Struct value;
    if (event != null) {
      value = event(event, hasColumn);
    } else {
      value = record.value() == null ? null : row(record.value(), hasColumn);
    }
    return record.newRecord(
        record.topic(),
        record.kafkaPartition(),
        key == null ? record.keySchema() : key.schema(),
        key == null ? record.key() : key,
        value == null ? null : value.schema(),
        value,
        record.timestamp());
  }

  /** Returns the row of a record from {@link #of}, or null if it deletes one. */
  public static @Nullable Struct rowOf(SinkRecord record) {
    ChangeEvent event = ChangeEvent.of(record.value());
    return event == null ? (Struct) record.value() : event.row();
  }

  /** Returns the structs from which the sink takes the columns of a record from {@link #of}. */
  public List<Struct> partsOf(SinkRecord record) {
    return Stream.of(keyMode.equals("record_key") ? (Struct) record.key() : null, rowOf(record))
        .filter(Objects::nonNull)
        .toList();
  }

  /** Returns the fields of a record from {@link #of} that form the primary key, if it has them. */
  public List<String> keyFieldsOf(SinkRecord record) {
    return partsOf(record).stream()
        .limit(1)
        .flatMap(part -> part.schema().fields().stream())
        .map(Field::name)
        .filter(name -> keyFields.isEmpty() || keyFields.contains(name))
        .toList();
  }

  /**
   * Checks the primary key of a record from {@link #of}.
   *
   * @throws DataException if one of its fields is NULL
   */
  void requireCompleteKey(SinkRecord record) {
    if (!keyMode.startsWith("record_")) {
      return;
    }
    for (String field : keyFieldsOf(record)) {
      if (partsOf(record).getFirst().getWithoutDefault(field) == null) {
        throw new DataException(
            "the key column %s is NULL, which a primary key cannot be: replace it with COALESCE in a new query, or set errors.tolerance = all to keep such records as dead letters"
                .formatted(field));
      }
    }
  }

  /** Returns whether the sink writes a field, according to its lists of fields. */
  public boolean writes(String topic, String field) {
    Predicate<List<String>> names =
        list -> !list.isEmpty() && (list.contains(field) || list.contains(topic + ":" + field));
    return included.isEmpty() ? !names.test(excluded) : names.test(included);
  }

  private Struct key(SinkRecord record) {
    return switch (record.key()) {
      case Struct struct -> row(struct, _ -> true);
      case Map<?, ?> fields -> inferred(fields, _ -> true);
      case null ->
          throw new DataException(
              "The record has no key, which primary.key.mode = record_key requires");
      default -> {
        String name = keyFields.isEmpty() ? KEY_COLUMN : keyFields.getFirst();
        yield record.keySchema() == null
            ? inferred(Map.of(name, record.key()), _ -> true)
            : new Struct(SchemaBuilder.struct().field(name, record.keySchema()).build())
                .put(name, record.key());
      }
    };
  }

  private Struct event(ChangeEvent event, Predicate<String> hasColumn) {
    Struct after = event.row();
    if (after == null) {
      return event.envelope();
    }
    Map<String, @Nullable Object> values = new HashMap<>();
    Struct row = row(after, hasColumn);
    SchemaBuilder schema = SchemaUtil.copySchemaBasics(event.envelope().schema());
    for (Field field : event.envelope().schema().fields()) {
      boolean isRow = field.name().equals("after");
      schema.field(field.name(), isRow ? row.schema() : field.schema());
      values.put(field.name(), isRow ? row : event.envelope().get(field));
    }
    return struct(schema.build(), values::get);
  }

  private Struct row(Object value, Predicate<String> hasColumn) {
    if (value instanceof Map<?, ?> fields) {
      return inferred(fields, hasColumn);
    }
    if (!(value instanceof Struct row)) {
      throw new DataException(
          "The value is not a row: wrap it in a column with the transform HoistField$Value");
    }
    if (schemas.size() >= SCHEMAS_MAX) {
      schemas.clear();
    }
    // An upsert keeps the stored value of a column that the record omits.
    Predicate<Field> isUnavailable =
        field -> ChangeEvent.isUnavailable(row.getWithoutDefault(field.name()));
    Schema schema =
        row.schema().fields().stream().anyMatch(isUnavailable)
            ? columns(row.schema(), isUnavailable)
            : schemas.computeIfAbsent(row.schema(), each -> columns(each, _ -> false));
    return struct(
        schema,
        name -> {
          Schema type = row.schema().field(name).schema();
          Object column = type.isOptional() ? row.getWithoutDefault(name) : row.get(name);
          if (column instanceof String instant && isUtcText(type)) {
            return utcText(instant);
          }
          if (column != null && isNested(type)) {
            return json.readable(type, column);
          }
          return column instanceof Struct parts
              ? struct(schema.field(name).schema(), parts::get)
              : column;
        });
  }

  private Schema columns(Schema row, Predicate<Field> isOmitted) {
    SchemaBuilder schema = SchemaUtil.copySchemaBasics(row);
    row.fields().stream()
        .filter(isOmitted.negate())
        .forEach(
            field -> schema.field(field.name(), isNested(field.schema()) ? JSON : optional(field)));
    return schema.build();
  }

  /** Debezium would put a default into its DDL, unescaped for text and invalid for times. */
  private Schema optional(Field field) {
    Schema type = field.schema();
    if (isUtcText(type)) {
      return UTC_TEXT;
    }
    boolean isArray = type.type() == Schema.Type.ARRAY;
    boolean isMap = type.type() == Schema.Type.MAP;
    return new ConnectSchema(
        type.type(),
        true,
        null,
        type.name(),
        type.version(),
        type.doc(),
        type.parameters(),
        type.type() == Schema.Type.STRUCT ? type.fields() : null,
        isMap ? type.keySchema() : null,
        isMap || isArray ? type.valueSchema() : null);
  }

  private boolean isUtcText(Schema type) {
    return needsUtcText && "io.debezium.time.ZonedTimestamp".equals(type.name());
  }

  private static String utcText(String instant) {
    try {
      return DateTimeFormatter.ISO_LOCAL_DATE_TIME
          .format(OffsetDateTime.parse(instant).atZoneSameInstant(ZoneOffset.UTC))
          .replace('T', ' ');
    } catch (DateTimeException failure) {
      throw new DataException("The database cannot store the time " + instant, failure);
    }
  }

  /** Debezium writes its own structs, maps of strings, and arrays of simple values. */
  private static boolean isNested(Schema type) {
    return switch (type.type()) {
      case STRUCT -> !String.valueOf(type.name()).startsWith("io.debezium.");
      case MAP -> type.valueSchema().type() != Schema.Type.STRING;
      case ARRAY -> type.name() == null && !type.valueSchema().type().isPrimitive();
      default -> false;
    };
  }

  private Struct inferred(Map<?, ?> fields, Predicate<String> hasColumn) {
    SchemaBuilder schema = SchemaBuilder.struct();
    Map<String, @Nullable Object> values = new TreeMap<>();
    fields.forEach((name, value) -> values.put(String.valueOf(name), value));
    values
        .entrySet()
        .removeIf(field -> field.getValue() == null && !hasColumn.test(field.getKey()));
    values.replaceAll((name, value) -> {
      Schema type =
          switch (value) {
            case null -> UNKNOWN;
            case String _ -> Schema.OPTIONAL_STRING_SCHEMA;
            case Boolean _ -> Schema.OPTIONAL_BOOLEAN_SCHEMA;
            case Long _ -> Schema.OPTIONAL_INT64_SCHEMA;
            case Number _ -> NUMBER;
            default -> JSON;
          };
      schema.field(name, type);
      if (type.equals(NUMBER)) {
        BigDecimal number = new BigDecimal(String.valueOf(value));
        return new Struct(NUMBER)
            .put("scale", number.scale())
            .put("value", number.unscaledValue().toByteArray());
      }
      return type.equals(JSON) ? json.readable(null, value) : value;
    });
    return struct(schema.build(), values::get);
  }

  private static Struct struct(Schema schema, Function<String, @Nullable Object> values) {
    Struct struct = new Struct(schema);
    schema.fields().forEach(field -> struct.put(field, values.apply(field.name())));
    return struct;
  }
}

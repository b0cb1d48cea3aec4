package io.milena.connect.converters;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.ByteBuffer;
import java.time.LocalDate;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.data.Date;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.data.Time;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;

/**
 * Converts Connect values to values that need no Connect schema, so that writers can encode them
 * with any schema from the registry.
 *
 * <p>A plain value is null, a {@code Boolean}, {@code Number}, {@code String}, {@code byte[]},
 * {@code LocalDate}, {@code LocalTime}, {@code Instant}, {@code List} or {@link Row}. A map is a
 * row if its keys are strings, and otherwise a list of rows with the fields {@code key} and {@code
 * value}. A union is the value of its member.
 */
final class PlainValues {

  /**
   * A struct, or a map with string keys.
   *
   * @param name the name of the struct's schema, or an empty string
   */
  record Row(String name, Map<String, @Nullable Object> fields) {

    static Row entry(@Nullable Object key, @Nullable Object value) {
      Map<String, @Nullable Object> fields = new LinkedHashMap<>();
      fields.put("key", key);
      fields.put("value", value);
      return new Row("", fields);
    }

    /** Returns the fields as a list of rows with {@code key} and {@code value}. */
    List<Row> entries() {
      return fields.entrySet().stream().map(each -> entry(each.getKey(), each.getValue())).toList();
    }

    /** Throws if writing only the fields that a schema declares would lose a value. */
    void requireDeclared(Predicate<String> isDeclared) {
      fields.forEach((field, value) -> {
        if (value != null && !isDeclared.test(field)) {
          throw new DataException(
              "The registered schema has no field '%s': add it, or set latest.compatibility.strict (or id.compatibility.strict) = false to drop it"
                  .formatted(field));
        }
      });
    }
  }

  private final boolean replacesNull;
  private final boolean scrubsNames;
  private final String unionName;

  PlainValues(ConverterSettings settings, String unionName) {
    this.replacesNull = settings.replacesNull();
    this.scrubsNames = settings.is(ConverterSettings.SCRUB_NAMES);
    this.unionName = unionName;
  }

  @Nullable Object of(@Nullable Schema schema, @Nullable Object value) {
    if (value == null && schema != null && (replacesNull || !schema.isOptional())) {
      value = schema.defaultValue();
      if (value == null && !schema.isOptional()) {
        throw new DataException("A required value is null");
      }
    }
    return switch (value) {
      case null -> null;
      case Struct struct -> struct(struct);
      case Map<?, ?> map -> map(schema, map);
      case List<?> list -> {
        List<@Nullable Object> items = new ArrayList<>(list.size());
        list.forEach(item -> items.add(of(schema == null ? null : schema.valueSchema(), item)));
        yield items;
      }
      case ByteBuffer buffer -> Utils.toArray(buffer);
      case BigDecimal decimal when schema != null -> scaled(decimal, scale(schema));
      case java.util.Date date ->
          switch (schema == null ? "" : Objects.toString(schema.name(), "")) {
            case Date.LOGICAL_NAME -> LocalDate.ofEpochDay(Date.fromLogical(schema, date));
            case Time.LOGICAL_NAME ->
                LocalTime.ofNanoOfDay(
                    TimeUnit.MILLISECONDS.toNanos(Time.fromLogical(schema, date)));
            // java.sql.Date, which some sources use, does not support toInstant().
            default -> java.time.Instant.ofEpochMilli(millis(date));
          };
      default -> value;
    };
  }

  @SuppressWarnings("JavaUtilDate") // Connect represents its temporal types with this class.
  private static long millis(java.util.Date date) {
    return date.getTime();
  }

  private @Nullable Object struct(Struct struct) {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    for (Field field : struct.schema().fields()) {
      try {
        Object value = of(field.schema(), struct.getWithoutDefault(field.name()));
        if (!isOneof(field.schema(), unionName)) {
          fields.put(scrubsNames ? Names.scrubbed(field.name()) : field.name(), value);
        } else if (value instanceof Row members) {
          fields.putAll(members.fields);
        }
      } catch (DataException failure) {
        throw inField(field.name(), failure);
      }
    }
    String name = Objects.toString(struct.schema().name(), "");
    return name.equals(unionName)
        ? fields.values().stream().filter(Objects::nonNull).findFirst().orElse(null)
        : new Row(name, fields);
  }

  private Object map(@Nullable Schema schema, Map<?, ?> map) {
    Schema values = schema == null ? null : schema.valueSchema();
    if (schema == null || hasStringKeys(schema)) {
      Map<String, @Nullable Object> fields = new LinkedHashMap<>();
      map.forEach((key, value) -> fields.put(key.toString(), of(values, value)));
      return new Row("", fields);
    }
    return map.entrySet().stream()
        .map(each -> Row.entry(of(schema.keySchema(), each.getKey()), of(values, each.getValue())))
        .toList();
  }

  /** Checks for a Protobuf oneof, whose members are fields of the enclosing message. */
  static boolean isOneof(Schema schema, String unionName) {
    return schema.type() == Schema.Type.STRUCT
        && schema.name() != null
        && schema.name().startsWith(unionName + ".");
  }

  static boolean hasStringKeys(Schema map) {
    return map.keySchema().type() == Schema.Type.STRING && !map.keySchema().isOptional();
  }

  /** Returns a key that is equal for struct schemas that differ only in optionality and default. */
  static Object definition(Schema struct) {
    return Arrays.asList(struct.name(), struct.version(), struct.parameters(), struct.fields());
  }

  static Map<String, String> parameters(Schema schema) {
    return schema.parameters() == null ? Map.of() : schema.parameters();
  }

  static int scale(Schema decimal) {
    return Integer.parseInt(parameters(decimal).getOrDefault(Decimal.SCALE_FIELD, "0"));
  }

  /** Changes a decimal's scale, and throws if that would round it. */
  static BigDecimal scaled(BigDecimal decimal, int scale) {
    try {
      return decimal.setScale(scale, RoundingMode.UNNECESSARY);
    } catch (ArithmeticException _) {
      throw new DataException("The decimal has more than %d decimal places".formatted(scale));
    }
  }

  /** Returns an integer's value, and throws if it is not an integer within the given range. */
  static long integer(Object value, long min, long max) {
    if (!(value instanceof Long
        || value instanceof Integer
        || value instanceof Short
        || value instanceof Byte)) {
      throw mismatch(value, "an integer");
    }
    long number = ((Number) value).longValue();
    if (number < min || number > max) {
      throw new DataException("The integer is not between %d and %d".formatted(min, max));
    }
    return number;
  }

  /** Casts a value, and throws if it has another type than the schema requires. */
  static <T> T as(Class<T> type, @Nullable Object value, String expected) {
    if (value == null || !type.isInstance(value)) {
      throw mismatch(value, expected);
    }
    return type.cast(value);
  }

  static DataException mismatch(@Nullable Object value, String expected) {
    return new DataException(
        "The schema requires %s, but the value is %s"
            .formatted(
                expected, value == null ? "null" : "of type " + value.getClass().getSimpleName()));
  }

  /** Adds the field's name to a failure. It has no cause, because status shows the innermost. */
  static DataException inField(String name, RuntimeException failure) {
    return new DataException("Field '%s': %s".formatted(name, failure.getMessage()));
  }
}

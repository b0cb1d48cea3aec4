package io.milena.connect.converters;

import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.connect.data.ConnectSchema;
import org.apache.kafka.connect.data.Date;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.data.Time;
import org.apache.kafka.connect.data.Timestamp;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;

/**
 * The Connect schema for one type of a format, and the conversion of that type's decoded values.
 *
 * @param schema null for schemaless data
 */
record Mapping(@Nullable Schema schema, Conversion conversion) {

  /** Converts a decoded value, which is not null, to a value of the given Connect schema. */
  interface Conversion {
    @Nullable Object apply(Schema schema, Object decoded);
  }

  /** Selects a part of a decoded value. */
  interface Getter {
    @Nullable Object from(Object decoded);
  }

  /** A field of a struct. */
  record Member(String name, Mapping mapping, Getter getter) {}

  /** Builds each struct once, which makes recursive types possible. */
  static final class Structs {

    private final Map<Object, Mapping> known = new HashMap<>();

    /**
     * Returns the mapping of a struct. While {@code members} runs, a recursive call gets the
     * unfinished builder as the schema, which is how Connect represents a cycle.
     *
     * @param type identifies the format's type
     */
    Mapping of(Object type, SchemaBuilder builder, Supplier<List<Member>> members) {
      Object key = List.of(type, builder.isOptional(), Objects.toString(builder.name(), ""));
      Mapping mapping = known.get(key);
      if (mapping == null) {
        List<Member> fields = new ArrayList<>();
        Conversion conversion = (schema, decoded) -> struct(schema, fields, decoded);
        known.put(key, new Mapping(builder, conversion));
        fields.addAll(members.get());
        fields.forEach(field -> builder.field(field.name, field.mapping.schema));
        mapping = new Mapping(builder.build(), conversion);
        known.put(key, mapping);
      }
      return mapping;
    }

    private static Struct struct(Schema schema, List<Member> fields, Object decoded) {
      Struct struct = new Struct(schema);
      for (Member field : fields) {
        try {
          struct.put(field.name, field.mapping.read(field.getter.from(decoded)));
        } catch (DataException | ArithmeticException | IllegalArgumentException failure) {
          throw PlainValues.inField(field.name, failure);
        }
      }
      return struct;
    }
  }

  @SuppressWarnings("NullAway") // A conversion without a schema does not use that argument.
  @Nullable Object read(@Nullable Object decoded) {
    return decoded == null ? null : conversion.apply(schema, decoded);
  }

  /** Returns a mapping that applies {@code getter} first. */
  Mapping after(Getter getter) {
    return new Mapping(schema, (_, decoded) -> read(getter.from(decoded)));
  }

  /** Adds a default value to the schema, if it is a valid value of a primitive type. */
  Mapping withDefault(Supplier<@Nullable Object> decoded) {
    if (schema == null || !schema.type().isPrimitive()) {
      return this;
    }
    try {
      return new Mapping(
          new ConnectSchema(
              schema.type(),
              schema.isOptional(),
              read(decoded.get()),
              schema.name(),
              schema.version(),
              schema.doc(),
              schema.parameters(),
              null,
              null,
              null),
          conversion);
    } catch (RuntimeException _) {
      return this; // Old schemas have invalid defaults, and their records are still readable.
    }
  }

  /**
   * Maps a primitive or logical type.
   *
   * @param raw yields a {@code Boolean}, {@code Number}, {@code String} or {@code byte[]}
   */
  static Mapping scalar(SchemaBuilder builder, Function<Object, Object> raw) {
    return new Mapping(builder.build(), (schema, decoded) -> scalar(schema, raw.apply(decoded)));
  }

  private static Object scalar(Schema schema, Object raw) {
    String name = Objects.toString(schema.name(), "");
    return switch (schema.type()) {
      case INT8 -> (byte) PlainValues.integer(raw, Byte.MIN_VALUE, Byte.MAX_VALUE);
      case INT16 -> (short) PlainValues.integer(raw, Short.MIN_VALUE, Short.MAX_VALUE);
      case INT32 -> {
        int number = (int) PlainValues.integer(raw, Integer.MIN_VALUE, Integer.MAX_VALUE);
        yield switch (name) {
          case Date.LOGICAL_NAME -> Date.toLogical(schema, number);
          case Time.LOGICAL_NAME -> Time.toLogical(schema, number);
          default -> number;
        };
      }
      case INT64 -> {
        long number = PlainValues.integer(raw, Long.MIN_VALUE, Long.MAX_VALUE);
        yield name.equals(Timestamp.LOGICAL_NAME) ? Timestamp.toLogical(schema, number) : number;
      }
      case FLOAT32 -> PlainValues.as(Number.class, raw, "a number").floatValue();
      case FLOAT64 -> PlainValues.as(Number.class, raw, "a number").doubleValue();
      case BYTES ->
          !name.equals(Decimal.LOGICAL_NAME)
              ? raw
              : raw instanceof BigDecimal decimal
                  ? PlainValues.scaled(decimal, PlainValues.scale(schema))
                  : Decimal.toLogical(schema, (byte[]) raw);
      default -> raw;
    };
  }

  /** Maps an array whose decoded form is an {@link Iterable}. */
  static Mapping array(Function<SchemaBuilder, SchemaBuilder> details, Mapping items) {
    return new Mapping(
        details.apply(SchemaBuilder.array(items.schema)).build(),
        (_, decoded) -> {
          List<@Nullable Object> list = new ArrayList<>();
          ((Iterable<?>) decoded).forEach(item -> list.add(items.read(item)));
          return list;
        });
  }

  /** Maps a map whose decoded form is an {@link Iterable} of entries. */
  static Mapping map(Function<SchemaBuilder, SchemaBuilder> details, Mapping keys, Mapping values) {
    return new Mapping(
        details.apply(SchemaBuilder.map(keys.schema, values.schema)).build(),
        (_, decoded) -> {
          Map<@Nullable Object, @Nullable Object> map = new LinkedHashMap<>();
          ((Iterable<?>) decoded).forEach(entry -> map.put(keys.read(entry), values.read(entry)));
          return map;
        });
  }

  /** Maps the keys of {@link Map.Entry} objects to strings. */
  static Mapping stringKeys() {
    return scalar(SchemaBuilder.string(), entry -> ((Map.Entry<?, ?>) entry).getKey().toString());
  }

  /** Applies optionality and the {@code connect.*} properties of an Avro or JSON Schema type. */
  static SchemaBuilder annotate(SchemaBuilder builder, JsonNode properties, boolean isOptional) {
    if (properties.path("connect.version").isInt() && builder.version() == null) {
      builder.version(properties.path("connect.version").asInt());
    }
    properties
        .path("connect.parameters")
        .properties()
        .forEach(each -> builder.parameter(each.getKey(), each.getValue().asText()));
    return isOptional ? builder.optional() : builder;
  }
}

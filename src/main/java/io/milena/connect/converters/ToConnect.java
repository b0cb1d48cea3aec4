package io.milena.connect.converters;

import io.milena.common.notation.Excerpts;
import io.milena.schema.data.Annotations;
import io.milena.schema.data.Choice;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Decimal;
import io.milena.schema.data.Field;
import io.milena.schema.data.InvalidValue;
import io.milena.schema.data.Logical;
import io.milena.schema.data.Logical.Semantic;
import io.milena.schema.data.LogicalTypes;
import io.milena.schema.data.Numbers;
import io.milena.schema.data.OpenRow;
import io.milena.schema.data.Shape;
import io.milena.schema.data.Shape.ArrayOf;
import io.milena.schema.data.Shape.Enumeration;
import io.milena.schema.data.Shape.Fixed;
import io.milena.schema.data.Shape.MapOf;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Union;
import io.milena.schema.data.Temporal;
import io.milena.schema.mapping.JsonWriter;
import io.milena.schema.payload.InvalidPayloadException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.data.ConnectSchema;
import org.apache.kafka.connect.data.Date;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.data.Time;
import org.apache.kafka.connect.data.Timestamp;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;

/** Converts a type of the shared model and its values to a Connect schema and its values. */
final class ToConnect {
  /** The logical type for JSON text. Debezium's JDBC sink stores it in a JSON column. */
  private static final String JSON_TEXT = "io.debezium.data.Json";

  /** A Connect schema, and the conversion of the values that are not null. */
  private record Mapping(Schema schema, Function<Object, @Nullable Object> conversion) {
    @Nullable Object apply(@Nullable Object value) {
      return value == null ? null : conversion.apply(InvalidValue.check(value));
    }
  }

  /** A field of a Connect struct, and the function that takes its value from a row or a choice. */
  private record Member(String name, Mapping mapping, Function<Object, @Nullable Object> getter) {}

  private final Dialect dialect;
  private final boolean ignoresUndeclared;
  private final Shape rootShape;
  private final @Nullable Integer rootVersion;
  private final Map<List<?>, Mapping> structs = new HashMap<>();
  private final @Nullable Mapping root;

  /**
   * @param version the version of a struct that has none of its own
   * @param ignoresUndeclared whether fields that the type lacks are dropped, or are an error
   */
  ToConnect(DataType type, @Nullable Integer version, Dialect dialect, boolean ignoresUndeclared) {
    this.dialect = dialect;
    this.ignoresUndeclared = ignoresUndeclared;
    this.rootShape = type.shape();
    this.rootVersion = version;
    this.root = type.shape() == Primitive.ANY ? null : mapping(type, 0);
  }

  /**
   * Converts a value.
   *
   * @throws InvalidPayloadException if it is invalid, or Connect's type cannot hold it exactly
   */
  SchemaAndValue convert(@Nullable Object value) {
    return root == null
        ? new SchemaAndValue(null, schemaless(value))
        : new SchemaAndValue(root.schema, root.apply(value));
  }

  /** Returns a list that transforms may modify. */
  private static List<?> converted(List<?> list, UnaryOperator<@Nullable Object> conversion) {
    List<@Nullable Object> copy = new ArrayList<>(list);
    copy.replaceAll(conversion);
    return copy;
  }

  /** A number is a long or a double, as sinks expect, unless only a decimal can hold it. */
  private static @Nullable Object schemaless(@Nullable Object value) {
    return switch (value) {
      case BigDecimal number
          when number.scale() != 0 && Numbers.reproduces(number.doubleValue(), number) ->
          number.doubleValue();
      case List<?> list -> converted(list, ToConnect::schemaless);
      case Map<?, ?> map -> {
        Map<Object, @Nullable Object> copy = new LinkedHashMap<>();
        map.forEach((key, item) -> copy.put(key, schemaless(item)));
        yield copy;
      }
      case null, default -> value;
    };
  }

  /**
   * @param number the Protobuf field number, or 0. Such a field is optional, because any field can
   *     be added to a message or removed from it
   */
  private Mapping mapping(DataType given, int number) {
    DataType type = view(given).withOptional(given.isOptional() || number > 0);
    Function<SchemaBuilder, SchemaBuilder> annotate = builder -> annotated(builder, type, number);
    Mapping stored =
        switch (type.shape()) {
          case Shape.Struct struct ->
              struct(struct, annotate.apply(SchemaBuilder.struct()), () -> members(struct));
          case Union union ->
              struct(
                  union,
                  annotate.apply(SchemaBuilder.struct().name(dialect.unionName())),
                  () -> branches(union));
          case ArrayOf(DataType element) -> {
            Mapping items = withDefault(mapping(element, 0), element);
            yield new Mapping(
                annotate.apply(SchemaBuilder.array(items.schema)).build(),
                list -> converted((List<?>) list, items::apply));
          }
          case MapOf map -> map(map, annotate);
          default ->
              scalar(type, annotate.apply(new SchemaBuilder(connectType(type.shape()))).build());
        };
    boolean isConverted =
        type.logical() != null && !LogicalTypes.DECIMAL.equals(type.annotations().name());
    return isConverted
        ? new Mapping(stored.schema, value -> stored.apply(type.toStored(value)))
        : stored;
  }

  /**
   * Returns a type in the shape that its Connect name prescribes. A logical type without such a
   * name, such as Avro's timestamp-micros, remains as it is stored.
   */
  private DataType view(DataType type) {
    Annotations own = type.annotations();
    Logical logical = type.shape() == Primitive.UINT64 ? Decimal.UINT64 : type.logical();
    boolean isMessage = logical instanceof Temporal && type.shape() instanceof Shape.Struct;
    if (isMessage
        && own.name() == null
        && logical instanceof Temporal time
        && !time.equals(Temporal.DATE)) {
      logical = new Temporal(time.kind(), dialect.timeUnit());
    }
    if (logical == null) {
      return type;
    }
    Logical named = LogicalTypes.ofConnect(own, logical.usualShape());
    if (named instanceof Decimal(_, Integer scale)
        && scale == null
        && type.shape() instanceof Shape.Struct struct
        && struct.fields().size() == 2) {
      return type; // It is Debezium's struct already.
    }
    String name =
        named instanceof Temporal || named instanceof Semantic
            ? own.name()
            : LogicalTypes.connectName(DataType.of(logical));
    if (named == null
        && !isMessage
        && !LogicalTypes.isConnects(name)
        && !(logical instanceof Decimal && own.name() != null)) {
      return type;
    }
    Integer version =
        own.version() == null && LogicalTypes.isConnects(name) ? Integer.valueOf(1) : own.version();
    return DataType.of(
        logical.usualShape(),
        new Annotations(
            name, own.doc(), version, LogicalTypes.connectParameters(type.withLogical(logical))));
  }

  private SchemaBuilder annotated(SchemaBuilder builder, DataType type, int number) {
    Annotations own = type.annotations();
    if (builder.name() == null) {
      builder.name(
          type.shape() == Primitive.ANY
              ? JSON_TEXT
              : own.name() != null ? own.name() : dialect.typeName(type.shape()));
    }
    boolean isRoot = type.shape() instanceof Shape.Struct && type.shape().equals(rootShape);
    builder.doc(own.doc()).version(own.version() == null && isRoot ? rootVersion : own.version());
    if (type.shape() instanceof Enumeration enumeration) {
      builder.parameters(dialect.parameters(enumeration));
    }
    builder.parameters(own.parameters());
    if (number > 0) {
      builder.parameter(Dialect.FIELD_NUMBER, Integer.toString(number));
    }
    return type.isOptional() ? builder.optional() : builder;
  }

  private static Schema.Type connectType(Shape shape) {
    return switch (shape) {
      case Primitive.UINT32, Primitive.INTEGER -> Schema.Type.INT64;
      case Primitive.NUMBER -> Schema.Type.FLOAT64;
      case Primitive.NULL, Primitive.ANY -> Schema.Type.STRING;
      case Primitive same -> Schema.Type.valueOf(same.name());
      case Fixed _ -> Schema.Type.BYTES;
      default -> Schema.Type.STRING;
    };
  }

  private static Mapping scalar(DataType type, Schema schema) {
    String name = type.logical() == null ? "" : String.valueOf(schema.name());
    return new Mapping(
        schema,
        switch (name) {
          case LogicalTypes.DECIMAL -> value -> value;
          case Date.LOGICAL_NAME -> days -> Date.toLogical(schema, (int) days);
          case Time.LOGICAL_NAME -> millis -> Time.toLogical(schema, (int) millis);
          case Timestamp.LOGICAL_NAME -> millis -> Timestamp.toLogical(schema, (long) millis);
          default ->
              switch (type.shape()) {
                case Primitive.INT8 -> value -> ((Number) value).byteValue();
                case Primitive.INT16 -> value -> ((Number) value).shortValue();
                case Primitive.INTEGER -> value -> Numbers.convert((Number) value, Primitive.INT64);
                case Primitive.NUMBER ->
                    value -> Numbers.convert((Number) value, Primitive.FLOAT64);
                case Primitive.ANY -> value -> JsonWriter.stored(value, type);
                default ->
                    value -> value instanceof ByteBuffer bytes ? Utils.toArray(bytes) : value;
              };
        });
  }

  private Mapping map(MapOf type, Function<SchemaBuilder, SchemaBuilder> annotate) {
    // JSON has objects only for maps whose keys are required strings.
    Mapping keys =
        withDefault(
            mapping(type.key(), dialect.isProtobuf() && type.key().isOptional() ? 1 : 0),
            type.key());
    Mapping values = withDefault(mapping(type.value(), dialect.isProtobuf() ? 2 : 0), type.value());
    return new Mapping(
        annotate.apply(SchemaBuilder.map(keys.schema, values.schema)).build(),
        map -> {
          Map<@Nullable Object, @Nullable Object> copy = new LinkedHashMap<>();
          ((Map<?, ?>) map).forEach((key, value) -> copy.put(keys.apply(key), values.apply(value)));
          return copy;
        });
  }

  /**
   * A recursive call gets the unfinished builder as the schema, which is how Connect has cycles.
   */
  private Mapping struct(Object identity, SchemaBuilder builder, Supplier<List<Member>> members) {
    List<?> key =
        Arrays.asList(
            identity,
            builder.isOptional(),
            builder.name(),
            builder.parameters(),
            builder.version(),
            builder.doc());
    Mapping mapping = structs.get(key);
    if (mapping == null) {
      List<Member> fields = new ArrayList<>();
      structs.put(key, new Mapping(builder, value -> filled(builder, fields, value)));
      fields.addAll(members.get());
      fields.forEach(field -> builder.field(field.name, field.mapping.schema));
      Schema schema = builder.build();
      mapping = new Mapping(schema, value -> filled(schema, fields, value));
      structs.put(key, mapping);
    }
    return mapping;
  }

  private Struct filled(Schema schema, List<Member> members, Object value) {
    if (value instanceof OpenRow row && !ignoresUndeclared) {
      OpenRow.undeclared(row)
          .forEach((name, other) -> {
            if (other != null) {
              throw new InvalidPayloadException(
                  "the schema does not declare the field '%s': declare it, or set the converter's %s = true to drop it"
                      .formatted(Excerpts.of(name), ConverterSettings.IGNORE_UNDECLARED));
            }
          });
    }
    Struct struct = new Struct(schema);
    for (Member member : members) {
      try {
        struct.put(member.name, member.mapping.apply(member.getter.apply(value)));
      } catch (InvalidPayloadException failure) {
        throw failure.inField(member.name);
      }
    }
    return struct;
  }

  private List<Member> members(Shape.Struct struct) {
    List<Member> members = new ArrayList<>();
    Set<String> oneofs = new HashSet<>();
    for (Field field : struct.fields()) {
      String oneof = field.oneof();
      if (oneof == null || dialect.is(ProtobufConverter.FLATTEN_UNIONS)) {
        members.add(member(struct, field));
      } else if (oneofs.add(oneof)) {
        members.add(
            oneof(
                struct,
                oneof,
                dialect.is(ProtobufConverter.INDEX_UNIONS)
                    ? oneof + "_" + (oneofs.size() - 1)
                    : oneof));
      }
    }
    return members;
  }

  private Member member(Shape.Struct struct, Field field) {
    int index = struct.indexOf(field.name());
    Mapping mapping = mapping(field.type(), field.number());
    return new Member(
        field.name(), withDefault(mapping, field.type()), row -> ((List<?>) row).get(index));
  }

  private Member oneof(Shape.Struct struct, String oneof, String name) {
    List<Member> members =
        struct.fields().stream()
            .filter(field -> oneof.equals(field.oneof()))
            .map(field -> member(struct, field))
            .toList();
    return new Member(
        name,
        struct(
            List.of(struct, oneof),
            SchemaBuilder.struct().name(Dialect.ONEOF + name).optional(),
            () -> members),
        row -> members.stream().anyMatch(member -> member.getter.apply(row) != null) ? row : null);
  }

  private List<Member> branches(Union union) {
    return union.fields().stream()
        .map(branch -> {
          int index = union.indexOf(branch.name());
          return new Member(
              dialect.branchName(branch),
              mapping(branch.type().optional(), 0),
              value ->
                  value instanceof Choice choice && choice.index() == index
                      ? choice.value()
                      : null);
        })
        .toList();
  }

  /** Adds a default to the schema, if it is a valid value of a primitive type. */
  private Mapping withDefault(Mapping mapping, DataType type) {
    Object value = dialect.isProtobuf() ? null : type.defaultValue();
    Schema schema = mapping.schema;
    if (value == null || !schema.type().isPrimitive()) {
      return mapping;
    }
    try {
      return new Mapping(
          new ConnectSchema(
              schema.type(),
              schema.isOptional(),
              mapping.apply(value),
              schema.name(),
              schema.version(),
              schema.doc(),
              schema.parameters(),
              null,
              null,
              null),
          mapping.conversion);
    } catch (InvalidPayloadException | DataException _) {
      return mapping; // The records are still readable.
    }
  }
}

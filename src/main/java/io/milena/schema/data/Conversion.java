package io.milena.schema.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.milena.common.notation.Excerpts;
import io.milena.common.notation.InputException;
import io.milena.common.notation.Utf8;
import io.milena.schema.data.Logical.Semantic;
import io.milena.schema.data.Shape.ArrayOf;
import io.milena.schema.data.Shape.Enumeration;
import io.milena.schema.data.Shape.Fixed;
import io.milena.schema.data.Shape.MapOf;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.data.Shape.Union;
import io.milena.schema.payload.InvalidPayloadException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Converts values from one type to another. Fields are matched by name or alias, an absent field
 * gets its default, and numbers and times change their representation but never their value.
 *
 * @param dropsFields whether a field that the target lacks is dropped, as for a reader's schema;
 *     otherwise it is an error unless it is null
 * @param replacesNull whether null becomes the default of a type that is not optional
 */
public record Conversion(boolean dropsFields, boolean replacesNull) {
  /** The conversion that loses nothing. */
  public static final Conversion EXACT = new Conversion(false, false);

  /**
   * Returns the value that {@code to} has for a value of {@code from}.
   *
   * @throws InvalidPayloadException if there is none, or if the value contains an {@link
   *     InvalidValue}; the message names the field
   */
  public @Nullable Object apply(@Nullable Object value, DataType from, DataType to) {
    if (value == null) {
      if (!to.isOptional() && (!replacesNull || to.defaultValue() == null)) {
        throw new InvalidPayloadException("the value is null, which the schema does not allow");
      }
      return to.isOptional() ? null : to.defaultValue();
    }
    if (to.shape() instanceof Union union) {
      return choose(value, from, union);
    }
    if (InvalidValue.check(value) instanceof Choice choice && from.shape() instanceof Union union) {
      return apply(choice.value(), union.fields().get(choice.index()).type(), to);
    }
    if (value instanceof List<?> row
        && isWrapper(from)
        && !(to.shape() instanceof Struct || to.shape() == Primitive.ANY)) {
      return apply(row.getFirst(), ((Struct) from.shape()).fields().getFirst().type(), to);
    }
    if (to.logical() != null) {
      return logical(value, from, to);
    }
    if (from.logical() instanceof Temporal
        || (from.logical() != null && to.shape() instanceof Struct)) {
      // A schema without the logical type gets the value as its source stores it.
      return apply(from.toStored(value), from.withLogical(null), to);
    }
    return switch (to.shape()) {
      case Primitive.ANY -> schemaless(value, from);
      case Struct struct -> struct(value, from, struct);
      case MapOf map -> map(value, from, map);
      case ArrayOf(DataType element) -> array(value, from, element);
      default -> scalar(value, to.shape());
    };
  }

  /** Checks for one of Protobuf's wrappers that was read as a struct. */
  private static boolean isWrapper(DataType type) {
    return type.shape() instanceof Struct struct
        && struct.fields().size() == 1
        && struct.indexOf("value") == 0
        && struct.name().endsWith("Value");
  }

  private Object logical(Object value, DataType from, DataType to) {
    if (to.logical() instanceof Decimal decimal && value instanceof Number number) {
      // Databases such as Oracle exceed the precision that they declare, and a copy may do so too.
      BigDecimal digits = Numbers.decimal(number);
      return decimal.equals(from.logical()) ? decimal.scaled(digits) : decimal.fitted(digits);
    }
    if (to.logical() instanceof Temporal temporal && temporal.isInstance(value)) {
      var _ = to.toStored(value);
      return value;
    }
    if (to.logical() instanceof Semantic semantic
        && (from.logical() == null || from.logical() == semantic)
        && value instanceof String == (semantic.usualShape() == Primitive.STRING)) {
      return scalar(value, value instanceof String ? Primitive.STRING : to.shape());
    }
    if (from.logical() != null) {
      throw mismatch(value, to.describe());
    }
    Object stored = requireNonNull(apply(value, from, to.withLogical(null)));
    return InvalidValue.check(to.fromStored(stored));
  }

  private Object scalar(Object value, Shape shape) {
    return switch (value) {
      case Boolean _ when shape == Primitive.BOOLEAN -> value;
      case Number number when shape instanceof Primitive to && to.isNumber() ->
          Numbers.convert(number, to);
      case Instant time when shape instanceof Primitive to && to.isInteger() ->
          new Temporal(Temporal.Kind.INSTANT, ChronoUnit.MILLIS).toStored(time, to);
      case String text when shape == Primitive.STRING -> wellFormed(text);
      case String text when shape == Primitive.BYTES && dropsFields -> UTF_8.encode(text);
      case String text when shape instanceof Enumeration enumeration -> symbol(text, enumeration);
      case ByteBuffer _ when shape == Primitive.BYTES -> value;
      case ByteBuffer bytes when shape instanceof Fixed(_, int size) && bytes.remaining() == size ->
          value;
      case ByteBuffer bytes
          when shape == Primitive.STRING && dropsFields && Utf8.decode(bytes) != null ->
          Utils.utf8(bytes);
      default -> throw mismatch(value, DataType.of(shape).describe());
    };
  }

  private static String wellFormed(String text) {
    try {
      return Utf8.requireWellFormed(text);
    } catch (InputException invalid) {
      throw new InvalidPayloadException(String.valueOf(invalid.getMessage()));
    }
  }

  private String symbol(String text, Enumeration type) {
    if (type.symbols().contains(text)) {
      return text;
    }
    if (dropsFields && type.fallback() != null) {
      return type.fallback();
    }
    throw new InvalidPayloadException(
        "enum %s has no symbol '%s'".formatted(type.name(), Excerpts.of(text)));
  }

  private Object schemaless(Object value, DataType from) {
    return switch (from.shape()) {
      case ArrayOf _ -> array(value, from, DataType.ANY);
      case MapOf map when !map.hasStringKeys() -> array(value, from, DataType.ANY);
      case MapOf _, Struct _ ->
          map(value, from, new MapOf(DataType.of(Primitive.STRING), DataType.ANY));
      default -> value;
    };
  }

  private List<?> array(Object value, DataType from, DataType element) {
    List<@Nullable Object> items = new ArrayList<>();
    if (value instanceof Map<?, ?> map) {
      DataType entry = DataType.of(Struct.of("", entries(from).entryFields()));
      map.forEach((key, item) -> items.add(apply(Arrays.asList(key, item), entry, element)));
    } else if (value instanceof List<?> list && !(from.shape() instanceof Struct)) {
      list.forEach(item -> items.add(apply(item, elements(from), element)));
    } else {
      throw mismatch(value, "an array");
    }
    return items;
  }

  private static DataType elements(DataType list) {
    return list.shape() instanceof ArrayOf(DataType element) ? element : DataType.ANY;
  }

  private static MapOf entries(DataType map) {
    return map.shape() instanceof MapOf declared ? declared : new MapOf(DataType.ANY, DataType.ANY);
  }

  private Map<?, ?> map(Object value, DataType from, MapOf to) {
    Map<@Nullable Object, @Nullable Object> map = new LinkedHashMap<>();
    if (value instanceof List<?> && !(from.shape() instanceof Struct)) {
      for (Object entry : array(value, from, DataType.of(Struct.of("", to.entryFields())))) {
        putOnce(map, ((List<?>) entry).getFirst(), ((List<?>) entry).getLast());
      }
    } else if (value instanceof Map<?, ?> source && !to.hasStringKeys()) {
      MapOf types = entries(from);
      source.forEach((key, item) ->
          putOnce(map, apply(key, types.key(), to.key()), apply(item, types.value(), to.value())));
    } else {
      members(value, from)
          .forEach((name, member) ->
              putOnce(map, scalar(name, to.key().shape()), field(name, member, to.value())));
    }
    return map;
  }

  private static <K extends @Nullable Object, V extends @Nullable Object> void putOnce(
      Map<K, V> map, @Nullable K key, @Nullable V value) {
    if (map.containsKey(key)) {
      throw new InvalidPayloadException(
          "the map has the key " + Excerpts.of(String.valueOf(key)) + " twice");
    }
    map.put(key, value);
  }

  private static Map<String, Typed> members(Object value, DataType from) {
    Map<String, Typed> members = new LinkedHashMap<>();
    if (value instanceof List<?> row && from.shape() instanceof Struct struct) {
      for (int i = 0; i < row.size(); i++) {
        Field field = struct.fields().get(i);
        members.put(field.name(), new Typed(field.type(), row.get(i)));
      }
      OpenRow.undeclared(row)
          .forEach((name, other) -> members.put(name, new Typed(DataType.ANY, other)));
    } else if (value instanceof Map<?, ?> map) {
      DataType type = entries(from).value();
      map.forEach((key, item) -> {
        if (!(key instanceof String || key instanceof Number || key instanceof Boolean)) {
          throw new InvalidPayloadException("a key of the map is null or is not text");
        }
        putOnce(members, key.toString(), new Typed(type, item));
      });
    } else {
      throw mismatch(value, "a struct or a map");
    }
    return members;
  }

  private List<?> struct(Object value, DataType from, Struct to) {
    Map<String, Typed> members = members(value, from);
    List<@Nullable Object> row = new ArrayList<>(to.fields().size());
    BitSet absent = new BitSet();
    for (Field field : to.fields()) {
      Typed member = members.remove(field.name());
      for (String alias : field.aliases()) {
        member = member == null && to.indexOf(alias) < 0 ? members.remove(alias) : member;
      }
      if (member == null && field.type().defaultValue() == null && !field.type().isOptional()) {
        throw new InvalidPayloadException(
            "field '%s' is missing, and has no default".formatted(field.name()));
      }
      if (member != null
          && member.value() == null
          && field.omitsNull()
          && field.type().isOptional()
          && field.type().defaultValue() != null
          && !replacesNull) {
        throw new InvalidPayloadException("null would be read as the default")
            .inField(field.name());
      }
      absent.set(row.size(), member == null);
      row.add(
          member == null ? field.type().defaultValue() : field(field.name(), member, field.type()));
    }
    Map<String, @Nullable Object> undeclared = new LinkedHashMap<>();
    members.forEach((name, member) -> {
      if (to.isOpen()) {
        undeclared.put(name, field(name, member, DataType.ANY));
      } else if (!dropsFields && member.value() != null) {
        throw new InvalidPayloadException("the schema has no field '" + name + "'");
      }
    });
    return absent.isEmpty() && undeclared.isEmpty() ? row : new OpenRow(row, undeclared, absent);
  }

  private @Nullable Object field(String name, Typed member, DataType to) {
    try {
      return apply(member.value(), member.type(), to);
    } catch (InvalidPayloadException failure) {
      throw failure.inField(name);
    }
  }

  /** Converts to the branch that is most like the value's own type. */
  private Choice choose(Object value, DataType from, Union to) {
    Object inner = value;
    DataType type = from;
    int position = -1;
    if (value instanceof Choice choice && from.shape() instanceof Union union) {
      inner = choice.value();
      type = union.fields().get(choice.index()).type();
      position = choice.index();
    }
    int best = -1;
    int bestScore = 0;
    for (int i = 0; i < to.fields().size(); i++) {
      int score = likeness(InvalidValue.check(inner), type, to.fields().get(i).type());
      if (score > bestScore || (score > 0 && score == bestScore && i == position)) {
        best = i;
        bestScore = score;
      }
    }
    if (best < 0) {
      throw mismatch(inner, "one of " + to.fields().stream().map(Field::name).toList());
    }
    return new Choice(best, requireNonNull(apply(inner, type, to.fields().get(best).type())));
  }

  /**
   * Returns 3 for the value's own type, 2 for one of the same kind, 1 for another that can hold it,
   * and otherwise 0. Nested values are not tried, because that can take exponential time.
   */
  private int likeness(Object value, DataType from, DataType to) {
    boolean isList = value instanceof List && !(from.shape() instanceof Struct);
    boolean hasMembers = value instanceof Map || (value instanceof List && !isList);
    return switch (to.logical() == null ? to.shape() : Primitive.NULL) {
      case Struct struct
          when from.shape() instanceof Struct own
              && hasMembers
              && ((!own.name().isEmpty() && own.name().equals(struct.name()))
                  || (from.annotations().name() != null
                      && from.annotations().name().equals(to.annotations().name()))) ->
          3;
      case Struct struct when hasMembers ->
          members(value, from).keySet().stream().allMatch(name -> struct.indexOf(name) >= 0)
              ? 2
              : struct.isOpen() || dropsFields ? 1 : 0;
      case Struct _ -> 0;
      case MapOf _ -> value instanceof Map ? 3 : hasMembers ? 1 : 0;
      case ArrayOf _ -> isList ? 3 : 0;
      case Union _ -> 1;
      case Primitive.ANY -> 1;
      default -> {
        try {
          Object converted = hasMembers || isList ? null : apply(value, from, to);
          boolean isSame =
              to.shape().equals(from.shape()) && Objects.equals(to.logical(), from.logical());
          yield converted == null ? 0 : isSame ? 3 : value.equals(converted) ? 2 : 1;
        } catch (InvalidPayloadException _) {
          yield 0;
        }
      }
    };
  }

  private static InvalidPayloadException mismatch(Object value, String wanted) {
    String found =
        switch (value) {
          case ByteBuffer bytes -> bytes.remaining() + " bytes";
          case List<?> _ -> "an array or a struct";
          case Map<?, ?> _ -> "a map";
          default -> "'" + Excerpts.of(value.toString()) + "'";
        };
    return new InvalidPayloadException(
        "the schema requires %s, but the value is %s".formatted(wanted, found));
  }
}

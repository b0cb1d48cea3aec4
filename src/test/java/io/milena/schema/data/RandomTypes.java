package io.milena.schema.data;

import io.milena.schema.data.Logical.Semantic;
import io.milena.schema.data.Shape.ArrayOf;
import io.milena.schema.data.Shape.Enumeration;
import io.milena.schema.data.Shape.Fixed;
import io.milena.schema.data.Shape.MapOf;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.data.Shape.Union;
import io.milena.schema.data.Temporal.Kind;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.IntStream;

/** Generates types and values, with a preference for the extremes of each type. */
public final class RandomTypes {
  private static final List<String> TEXTS =
      List.of("", "a", "null", "1", "NaN", "ü\"\\\n\u0000", "😀\uFFFD", "map");
  private static final List<Double> DOUBLES =
      List.of(
          0.0,
          -0.0,
          0.1,
          1e23,
          Double.MIN_VALUE,
          -Double.MAX_VALUE,
          Double.NaN,
          Double.NEGATIVE_INFINITY);
  private static final List<Primitive> PRIMITIVES =
      List.of(
          Primitive.BOOLEAN,
          Primitive.INT8,
          Primitive.INT16,
          Primitive.INT32,
          Primitive.INT64,
          Primitive.UINT32,
          Primitive.UINT64,
          Primitive.FLOAT32,
          Primitive.FLOAT64,
          Primitive.STRING,
          Primitive.BYTES);

  private final Random random;
  private final boolean hasUnions;
  private int names;

  /**
   * @param hasUnions whether to generate unions, which SQL and Connect lack
   */
  public RandomTypes(long seed, boolean hasUnions) {
    this.random = new Random(new SplittableRandom(seed).nextLong());
    this.hasUnions = hasUnions;
  }

  /** Returns a required struct whose fields are nested at most {@code depth} levels deep. */
  public DataType struct(int depth) {
    List<Field> fields = new ArrayList<>();
    for (int i = random.nextInt(4); i >= 0; i--) {
      fields.add(new Field("field_" + fields.size(), type(depth)));
    }
    return DataType.of(Struct.of("test.T" + names++, fields));
  }

  private DataType type(int depth) {
    DataType type =
        switch (depth == 0 ? 9 : random.nextInt(12)) {
          case 0 -> struct(depth - 1);
          case 1 -> DataType.of(new ArrayOf(type(depth - 1)));
          case 2 ->
              DataType.of(
                  new MapOf(
                      DataType.of(pick(List.of(Primitive.STRING, Primitive.INT64))),
                      type(depth - 1)));
          case 3 -> hasUnions ? union(depth) : scalar();
          default -> scalar();
        };
    boolean hasDefault = !(type.shape() instanceof Shape.Composite) && random.nextInt(5) == 0;
    return type.withOptional(random.nextBoolean()).withDefault(hasDefault ? value(type) : null);
  }

  /** The branches differ in their JSON type, because JSON does not store which one was written. */
  private DataType union(int depth) {
    Union union = new Union();
    union.define(
        List.of(
            new Field(
                "a",
                DataType.of(pick(List.of(Primitive.INT32, Primitive.INT64, Primitive.FLOAT64)))),
            new Field("b", DataType.of(Primitive.STRING)),
            new Field("c", struct(depth - 1))));
    return DataType.of(union);
  }

  private DataType scalar() {
    ChronoUnit unit = pick(List.of(ChronoUnit.MILLIS, ChronoUnit.MICROS, ChronoUnit.NANOS));
    int scale = pick(List.of(0, 2, 18, 300));
    return switch (random.nextInt(20)) {
      case 0, 1 -> DataType.of(new Decimal(scale + 1 + random.nextInt(80), scale));
      case 2 -> DataType.of(Decimal.VARIABLE);
      case 3 -> DataType.of(Temporal.DATE);
      case 4, 5, 6 ->
          DataType.of(new Temporal(pick(List.of(Kind.TIME, Kind.INSTANT, Kind.LOCAL)), unit));
      case 7 -> DataType.of(new Temporal(Kind.DURATION, ChronoUnit.MICROS));
      case 8 -> DataType.of(Semantic.UUID);
      case 9 -> DataType.of(new Enumeration("test.E" + names++, List.of("A", "B"), null));
      case 10 -> DataType.of(new Fixed("test.F" + names++, 3));
      default -> DataType.of(pick(PRIMITIVES));
    };
  }

  /** Returns a value of a type. */
  public Object value(DataType type) {
    if (type.isOptional() && random.nextInt(4) == 0) {
      return null;
    }
    return switch (type.logical()) {
      case Decimal decimal -> decimal(decimal);
      case Temporal temporal -> time(temporal);
      case Semantic _ -> new UUID(random.nextLong(), random.nextLong()).toString();
      case null -> stored(type.shape());
    };
  }

  private BigDecimal decimal(Decimal type) {
    int digits = type.precision() > 0 ? type.precision() : pick(List.of(1, 20, 1_200));
    BigInteger limit = BigInteger.TEN.pow(digits).subtract(BigInteger.ONE);
    BigInteger unscaled =
        pick(
            List.of(
                BigInteger.ZERO,
                limit,
                limit.negate(),
                new BigInteger(limit.bitLength() - 1, random)));
    return new BigDecimal(
        unscaled, type.scale() != null ? type.scale() : pick(List.of(0, 3, 40, 16_383)));
  }

  private Object time(Temporal type) {
    long day = Duration.ofDays(1).dividedBy(type.unit().getDuration());
    long usual =
        type.kind() == Kind.TIME
            ? random.nextLong(day)
            : random.nextLong(-9_000 * day, 90_000 * day);
    long extreme = integer(type.usualShape() == Primitive.INT32 ? Integer.SIZE : Long.SIZE);
    return type.fromStored(random.nextInt(6) == 0 ? extreme : usual, Primitive.INT64);
  }

  private long integer(int bits) {
    return pick(List.of(0L, -1L, Long.MIN_VALUE, Long.MAX_VALUE, random.nextLong()))
        >> (Long.SIZE - bits);
  }

  private Object stored(Shape shape) {
    return switch (shape) {
      case Primitive.BOOLEAN -> random.nextBoolean();
      case Primitive.INT8 -> (Object) (int) integer(Byte.SIZE);
      case Primitive.INT16 -> (Object) (int) integer(Short.SIZE);
      case Primitive.INT32 -> (Object) (int) integer(Integer.SIZE);
      case Primitive.INT64 -> (Object) integer(Long.SIZE);
      case Primitive.UINT32 -> (Object) Integer.toUnsignedLong((int) integer(Integer.SIZE));
      case Primitive.UINT64 -> new BigDecimal(Long.toUnsignedString(integer(Long.SIZE)));
      case Primitive.FLOAT32 ->
          random.nextBoolean()
              ? (Object) pick(DOUBLES).floatValue()
              : (Object) (float) random.nextGaussian();
      case Primitive.FLOAT64 ->
          random.nextBoolean() ? pick(DOUBLES) : (Object) random.nextGaussian();
      case Primitive.BYTES -> bytes(random.nextInt(4));
      case Primitive _ -> pick(TEXTS);
      case Fixed fixed -> bytes(fixed.size());
      case Enumeration enumeration -> pick(enumeration.symbols());
      case ArrayOf(DataType element) ->
          IntStream.range(0, random.nextInt(3)).mapToObj(_ -> value(element)).toList();
      case MapOf(DataType key, DataType value) -> {
        Map<Object, Object> map = new LinkedHashMap<>();
        IntStream.range(0, random.nextInt(3)).forEach(_ -> map.put(value(key), value(value)));
        yield map;
      }
      case Struct struct -> struct.fields().stream().map(field -> value(field.type())).toList();
      case Union union -> {
        int index = random.nextInt(union.fields().size());
        yield new Choice(index, value(union.fields().get(index).type()));
      }
    };
  }

  private ByteBuffer bytes(int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return ByteBuffer.wrap(bytes);
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}

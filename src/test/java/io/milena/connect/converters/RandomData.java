package io.milena.connect.converters;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.connect.data.Date;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.data.Time;
import org.apache.kafka.connect.data.Timestamp;

/** Generates Connect schemas and values. */
public final class RandomData {

  private static final List<String> TEXTS = List.of("", "a", "null", "ü\"\\\n", "😀", "key");

  /** ksqlDB declares keys as optional, which makes a map a list of entries in every format. */
  private static final List<Schema> KEYS =
      List.of(Schema.STRING_SCHEMA, Schema.OPTIONAL_STRING_SCHEMA, Schema.INT32_SCHEMA);

  private final Random random;

  /** Protobuf has no nested or null collections, and no null items. */
  private final boolean isForProtobuf;

  public RandomData(long seed, boolean isForProtobuf) {
    this.random = new Random(seed);
    this.isForProtobuf = isForProtobuf;
  }

  public SchemaBuilder struct(int depth) {
    // Few names, so that different structs share one.
    SchemaBuilder struct =
        SchemaBuilder.struct().name(random.nextInt(4) == 0 ? null : "my-db.T" + random.nextInt(3));
    Schema previous = null;
    for (int i = random.nextInt(6); i >= 0; i--) {
      previous = previous != null && random.nextInt(5) == 0 ? previous : schema(depth, false);
      struct.field("f" + i, previous);
    }
    return struct;
  }

  private Schema schema(int depth, boolean isItem) {
    boolean isLimited = isItem && isForProtobuf;
    SchemaBuilder builder =
        switch (depth == 0 ? 9 : random.nextInt(10)) {
          case 0, 1 -> struct(depth - 1);
          case 2 -> isLimited ? scalar() : SchemaBuilder.array(schema(depth - 1, true));
          case 3 ->
              isLimited
                  ? scalar()
                  : SchemaBuilder.map(
                      KEYS.get(random.nextInt(KEYS.size())), schema(depth - 1, false));
          default -> scalar();
        };
    boolean isCollection = builder.valueSchema() != null;
    if (random.nextBoolean() && !isLimited && !(isCollection && isForProtobuf)) {
      builder.optional();
    }
    if (builder.type().isPrimitive() && random.nextInt(3) == 0) {
      builder.defaultValue(present(builder));
    }
    return builder.build();
  }

  private SchemaBuilder scalar() {
    return switch (random.nextInt(14)) {
      case 0 -> SchemaBuilder.int8();
      case 1 -> SchemaBuilder.int16();
      case 2 -> SchemaBuilder.int32();
      case 3 -> SchemaBuilder.int64();
      case 4 -> SchemaBuilder.float32();
      case 5 -> SchemaBuilder.float64();
      case 6 -> SchemaBuilder.bool();
      case 7 -> SchemaBuilder.bytes();
      case 8 -> Decimal.builder(random.nextInt(12));
      case 9 -> Date.builder();
      case 10 -> Time.builder();
      case 11 -> Timestamp.builder();
      case 12 -> SchemaBuilder.string().name("io.debezium.data.Enum").parameter("allowed", text());
      default -> SchemaBuilder.string();
    };
  }

  public Object value(Schema schema) {
    return schema.isOptional() && random.nextInt(3) == 0 ? null : present(schema);
  }

  private Object present(Schema schema) {
    return switch (String.valueOf(schema.name())) {
      case Decimal.LOGICAL_NAME ->
          new BigDecimal(
              new BigInteger(random.nextInt(120), random).subtract(BigInteger.valueOf(1000)),
              Integer.parseInt(schema.parameters().get(Decimal.SCALE_FIELD)));
      case Date.LOGICAL_NAME -> Date.toLogical(schema, random.nextInt(-700_000, 700_000));
      case Time.LOGICAL_NAME -> Time.toLogical(schema, random.nextInt(86_400_000));
      case Timestamp.LOGICAL_NAME -> Timestamp.toLogical(schema, random.nextLong() >> 19);
      default -> plain(schema);
    };
  }

  private Object plain(Schema schema) {
    long bits = random.nextInt(4) == 0 ? 0 : random.nextLong();
    return switch (schema.type()) {
      case INT8 -> (byte) bits;
      case INT16 -> (short) bits;
      case INT32 -> (int) bits;
      case INT64 -> bits;
      case FLOAT32 -> bits / 1e12f;
      case FLOAT64 -> bits / 1e12;
      case BOOLEAN -> bits > 0;
      case STRING -> text();
      case BYTES -> bits == 0 ? new byte[0] : BigInteger.valueOf(bits).toByteArray();
      case ARRAY -> {
        List<Object> list = new ArrayList<>();
        for (int i = random.nextInt(3); i > 0; i--) {
          list.add(value(schema.valueSchema()));
        }
        yield list;
      }
      case MAP -> {
        Map<Object, Object> map = new HashMap<>();
        for (int i = random.nextInt(3); i > 0; i--) {
          map.put(present(schema.keySchema()), value(schema.valueSchema()));
        }
        yield map;
      }
      case STRUCT -> {
        Struct struct = new Struct(schema);
        schema.fields().forEach(field -> struct.put(field, value(field.schema())));
        yield struct;
      }
    };
  }

  private String text() {
    return TEXTS.get(random.nextInt(TEXTS.size()));
  }

  /** Returns a value without its schemas, in a form that {@code equals} can compare. */
  public static Object comparable(Object value) {
    return switch (value) {
      case null -> "<null>";
      case byte[] bytes -> ByteBuffer.wrap(bytes);
      case List<?> list -> list.stream().map(RandomData::comparable).toList();
      case Map<?, ?> map -> {
        Map<Object, Object> copy = new HashMap<>();
        map.forEach((key, item) -> copy.put(key, comparable(item)));
        yield copy;
      }
      case Struct struct -> {
        List<Object> fields = new ArrayList<>();
        for (Field field : struct.schema().fields()) {
          fields.add(List.of(field.name(), comparable(struct.getWithoutDefault(field.name()))));
        }
        yield fields;
      }
      default -> value;
    };
  }
}

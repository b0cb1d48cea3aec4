package io.milena.connect.converters;

import static io.milena.connect.converters.ProtobufConverter.NAMESPACE;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Message;
import io.milena.connect.converters.Mapping.Member;
import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.ProtobufParameters;
import io.milena.schema.type.ProtobufSchema;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.kafka.connect.data.Date;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Time;
import org.apache.kafka.connect.data.Timestamp;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;

/**
 * Maps one Protobuf message type, and its decoded messages, to Connect's types. Every field is
 * optional, because any field can be added to a message or removed from it.
 */
final class ProtobufReader {

  /** Rescaling a decimal takes time and memory in proportion to the difference in scale. */
  private static final int SCALE_MAX = 20_000;

  private final ConverterSettings settings;
  private final Mapping.Structs structs = new Mapping.Structs();

  /** The {@code field_meta} parameters, by the full name of the field. */
  private final Map<String, Map<String, String>> params;

  ProtobufReader(ConverterSettings settings, ProtobufSchema schema) {
    this.settings = settings;
    try {
      params = ProtobufParameters.of(schema);
    } catch (InvalidSchemaException failure) {
      throw new DataException("The schema is invalid: " + failure.getMessage());
    }
  }

  Mapping mapping(Descriptor type, @Nullable Integer version) {
    return ProtobufConverter.isWrapper(type)
        ? unwrapped(type, Map.of(), builder -> builder)
        : struct(type, "", SchemaBuilder.struct().name(name(type)).version(version));
  }

  private @Nullable String name(Descriptor type) {
    if (type.getName().matches("ConnectDefault\\d*")) {
      return null;
    }
    // Debezium's transforms and sink recognize a change event by a name that ends in ".Envelope".
    return settings.is(ProtobufConverter.ENHANCED) || type.getName().equals("Envelope")
        ? type.getFullName()
        : type.getName();
  }

  private Mapping struct(Descriptor type, String usage, SchemaBuilder builder) {
    return structs.of(
        List.of(type.getFullName(), usage),
        builder,
        () -> {
          List<Member> members = new ArrayList<>();
          for (FieldDescriptor field : type.getFields()) {
            OneofDescriptor oneof = field.getRealContainingOneof();
            if (oneof == null || settings.is(ProtobufConverter.FLATTEN_UNIONS)) {
              members.add(member(field));
            } else if (oneof.getField(0).equals(field)) {
              members.add(member(oneof));
            }
          }
          return members;
        });
  }

  private Member member(OneofDescriptor oneof) {
    String name =
        oneof.getName()
            + (settings.is(ProtobufConverter.INDEX_UNIONS) ? "_" + oneof.getIndex() : "");
    return new Member(
        name,
        structs.of(
            oneof.getFullName(),
            SchemaBuilder.struct().name(ProtobufConverter.UNION + "." + name).optional(),
            () -> oneof.getFields().stream().map(this::member).toList()),
        message -> ((Message) message).hasOneof(oneof) ? message : null);
  }

  private Member member(FieldDescriptor field) {
    Function<SchemaBuilder, SchemaBuilder> details =
        builder -> builder.optional().parameter(ProtobufConverter.TAG, "" + field.getNumber());
    Mapping mapping;
    if (!field.isRepeated()) {
      mapping = single(field, details);
    } else if (isMap(field)) {
      Member key = member(field.getMessageType().findFieldByName("key"));
      Member value = member(field.getMessageType().findFieldByName("value"));
      FieldDescriptor keyField = field.getMessageType().findFieldByName("key");
      // JSON has objects only for maps whose keys are required strings.
      Mapping keys = keyField.hasPresence() ? key.mapping() : single(keyField, builder -> builder);
      mapping =
          Mapping.map(details, keys.after(key.getter()), value.mapping().after(value.getter()));
    } else {
      mapping = Mapping.array(details, single(field, builder -> builder));
    }
    // An absent proto2 field has its declared default, unlike an absent proto3 'optional' field.
    return new Member(
        field.getName(),
        mapping,
        message ->
            field.hasPresence() && !field.hasDefaultValue() && !((Message) message).hasField(field)
                ? null
                : ((Message) message).getField(field));
  }

  /** Checks for a map field, or for the repeated entries that converters generate for a map. */
  private static boolean isMap(FieldDescriptor field) {
    if (field.getJavaType() != FieldDescriptor.JavaType.MESSAGE) {
      return false;
    }
    Descriptor entry = field.getMessageType();
    String generated =
        "(?i)(ConnectDefault\\d*|%s)Entry\\d*".formatted(field.getName().replace("_", ""));
    return field.isMapField()
        || (entry.getName().replace("_", "").matches(generated)
            && entry.getFields().stream()
                .map(FieldDescriptor::getName)
                .toList()
                .equals(List.of("key", "value")));
  }

  private Mapping single(FieldDescriptor field, Function<SchemaBuilder, SchemaBuilder> details) {
    Map<String, String> meta = params.getOrDefault(field.getFullName(), Map.of());
    if (field.getJavaType() != FieldDescriptor.JavaType.MESSAGE) {
      return scalar(field, meta, details);
    }
    Descriptor type = field.getMessageType();
    String name = type.getFullName();
    // Without a declared scale, each value has its own, which only the plain message can express.
    if (name.equals(ProtobufConverter.DECIMAL) && meta.containsKey(Decimal.SCALE_FIELD)) {
      return Mapping.scalar(
          details.apply(annotate(Decimal.builder(0), meta)), each -> decimal((Message) each));
    } else if (name.equals(ProtobufConverter.DATE)) {
      return Mapping.scalar(details.apply(Date.builder()), each -> epochDay((Message) each));
    } else if (name.equals(ProtobufConverter.TIME)) {
      return Mapping.scalar(details.apply(Time.builder()), each -> milliOfDay((Message) each));
    } else if (name.equals(ProtobufConverter.TIMESTAMP)) {
      return Mapping.scalar(details.apply(Timestamp.builder()), each -> epochMilli((Message) each));
    } else if (ProtobufConverter.isWrapper(type) && settings.is(ProtobufConverter.WRAPPERS)) {
      return unwrapped(type, meta, details);
    }
    SchemaBuilder builder = details.apply(annotate(SchemaBuilder.struct(), meta));
    return struct(
        type,
        "" + (field.isRepeated() ? 0 : field.getNumber()),
        builder.name() == null ? builder.name(name(type)) : builder);
  }

  private static Mapping unwrapped(
      Descriptor wrapper,
      Map<String, String> meta,
      Function<SchemaBuilder, SchemaBuilder> details) {
    FieldDescriptor value = wrapper.findFieldByName("value");
    return scalar(value, meta, details).after(message -> ((Message) message).getField(value));
  }

  private static Mapping scalar(
      FieldDescriptor field,
      Map<String, String> meta,
      Function<SchemaBuilder, SchemaBuilder> details) {
    boolean isUnsigned =
        field.getType() == FieldDescriptor.Type.UINT32
            || field.getType() == FieldDescriptor.Type.FIXED32;
    SchemaBuilder builder =
        switch (field.getJavaType()) {
          case INT ->
              switch (meta.getOrDefault("connect.type", "")) {
                case "int8" -> SchemaBuilder.int8();
                case "int16" -> SchemaBuilder.int16();
                default -> isUnsigned ? SchemaBuilder.int64() : SchemaBuilder.int32();
              };
          case LONG -> SchemaBuilder.int64();
          case FLOAT -> SchemaBuilder.float32();
          case DOUBLE -> SchemaBuilder.float64();
          case BOOLEAN -> SchemaBuilder.bool();
          case BYTE_STRING -> SchemaBuilder.bytes();
          case ENUM ->
              SchemaBuilder.string().parameter(NAMESPACE + ".Enum", field.getEnumType().getName());
          case STRING, MESSAGE -> SchemaBuilder.string();
        };
    return Mapping.scalar(
        details.apply(annotate(builder, meta)),
        value ->
            switch (value) {
              case Integer bits when isUnsigned -> Integer.toUnsignedLong(bits);
              case ByteString bytes -> bytes.toByteArray();
              case EnumValueDescriptor symbol -> symbol.getName();
              default -> value;
            });
  }

  private static SchemaBuilder annotate(SchemaBuilder builder, Map<String, String> meta) {
    meta.forEach((name, value) -> {
      switch (name) {
        case "connect.type" -> {}
        case "connect.name" -> builder.name(value);
        case "precision" -> builder.parameter(AvroConverter.PRECISION, value);
        default -> builder.parameter(name, value);
      }
    });
    return builder;
  }

  private static BigDecimal decimal(Message message) {
    byte[] unscaled = ((ByteString) get(message, "value")).toByteArray();
    int scale = (int) PlainValues.integer(get(message, "scale"), -SCALE_MAX, SCALE_MAX);
    return new BigDecimal(unscaled.length == 0 ? BigInteger.ZERO : new BigInteger(unscaled), scale);
  }

  private static long epochDay(Message date) {
    return LocalDate.of((int) get(date, "year"), (int) get(date, "month"), (int) get(date, "day"))
        .toEpochDay();
  }

  private static long milliOfDay(Message time) {
    return TimeUnit.NANOSECONDS.toMillis(
        LocalTime.of(
                (int) get(time, "hours"),
                (int) get(time, "minutes"),
                (int) get(time, "seconds"),
                (int) get(time, "nanos"))
            .toNanoOfDay());
  }

  private static long epochMilli(Message timestamp) {
    return Instant.ofEpochSecond((long) get(timestamp, "seconds"), (int) get(timestamp, "nanos"))
        .toEpochMilli();
  }

  private static Object get(Message message, String field) {
    return message.getField(message.getDescriptorForType().findFieldByName(field));
  }
}

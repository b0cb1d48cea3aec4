package io.milena.schema.mapping;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.TypeRegistry;
import com.google.protobuf.util.JsonFormat;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Field;
import io.milena.schema.data.InvalidValue;
import io.milena.schema.data.Numbers;
import io.milena.schema.data.OpenRow;
import io.milena.schema.data.Shape;
import io.milena.schema.data.Shape.ArrayOf;
import io.milena.schema.data.Shape.MapOf;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.payload.UnknownAny;
import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.ProtobufSchema;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Protobuf's binary encoding.
 *
 * @param validator checks each payload first, because the library's memory use has no bound
 */
record ProtobufValues(
    Descriptor message, DataType type, TypeRegistry types, @Nullable Codec validator)
    implements ValueCodec {

  static ProtobufValues of(ProtobufSchema schema, Codec codec, Set<Convention> conventions)
      throws InvalidSchemaException {
    TypeRegistry types = UnknownAny.typesOf(schema.descriptor());
    Descriptor message = types.find(codec.name());
    if (message == null) {
      throw new InvalidPayloadException("the schema has no message " + codec.name());
    }
    return new ProtobufValues(
        message,
        new ProtobufTypes(schema, conventions).root(message),
        types,
        conventions.contains(Convention.UNVALIDATED) ? null : codec);
  }

  @Override
  public @Nullable Object decode(byte[] payload) {
    if (validator != null) {
      validator.validate(payload);
    }
    try {
      return read(DynamicMessage.parseFrom(message, payload), type);
    } catch (InvalidProtocolBufferException malformed) {
      throw new InvalidPayloadException(String.valueOf(malformed.getMessage()));
    }
  }

  private @Nullable Object read(Object value, DataType type) {
    if (!(value instanceof Message nested)) {
      return type.fromStored(scalar(value, type.shape()));
    }
    return switch (type.shape()) {
      case Struct struct -> type.fromStored(row(nested, struct.fields()));
      case Primitive.ANY -> json(nested);
      default -> read(nested.getField(nested.getDescriptorForType().getFields().getFirst()), type);
    };
  }

  /** Converts one of the library's values other than a message. */
  static Object scalar(Object value, Shape shape) {
    return switch (value) {
      case Integer bits when shape == Primitive.UINT32 -> Integer.toUnsignedLong(bits);
      case Integer number when shape != Primitive.INT32 ->
          Numbers.convertOrInvalid(number, (Primitive) shape);
      case Long bits when shape == Primitive.UINT64 -> new BigDecimal(Long.toUnsignedString(bits));
      case ByteString bytes -> ByteBuffer.wrap(bytes.toByteArray());
      case EnumValueDescriptor symbol ->
          symbol.getIndex() < 0 ? Integer.toString(symbol.getNumber()) : symbol.getName();
      default -> value;
    };
  }

  private List<?> row(Message from, List<Field> fields) {
    @Nullable Object[] values = new Object[fields.size()];
    for (FieldDescriptor field : from.getDescriptorForType().getFields()) {
      values[field.getIndex()] = field(from, field, fields.get(field.getIndex()).type());
    }
    if (from.getUnknownFields().isEmpty()) {
      return Arrays.asList(values);
    }
    Map<String, @Nullable Object> unknown = new LinkedHashMap<>();
    from.getUnknownFields()
        .asMap()
        .forEach((number, field) ->
            unknown.put("#" + number, field.toByteString(number).asReadOnlyByteBuffer()));
    return new OpenRow(Arrays.asList(values), unknown, new BitSet());
  }

  private @Nullable Object field(Message from, FieldDescriptor field, DataType type) {
    if (!field.isRepeated()) {
      return !field.hasPresence() || from.hasField(field)
          ? read(from.getField(field), type)
          : type.defaultValue();
    }
    List<?> items = (List<?>) from.getField(field);
    if (type.shape() instanceof MapOf entries) {
      // Protobuf specifies that the last entry for a key wins.
      Map<@Nullable Object, @Nullable Object> map = new LinkedHashMap<>();
      List<Field> fields = entries.entryFields();
      for (Object item : items) {
        List<?> pair = row((Message) item, fields);
        map.put(pair.getFirst(), pair.getLast());
      }
      return map;
    }
    List<@Nullable Object> list = new ArrayList<>(items.size());
    items.forEach(item -> list.add(read(item, ((ArrayOf) type.shape()).element())));
    return list;
  }

  private @Nullable Object json(Message wellKnown) {
    try {
      String json =
          new UnknownAny(types).print(JsonFormat.printer().preservingProtoFieldNames(), wellKnown);
      return JsonReader.schemaless(JsonReader.parse(json.getBytes(UTF_8)));
    } catch (InvalidProtocolBufferException | RuntimeException invalid) {
      return new InvalidValue(String.valueOf(invalid.getMessage()));
    }
  }

  @Override
  public byte[] encode(@Nullable Object value) {
    return message(message, type, requireNonNull(value)).toByteArray();
  }

  private DynamicMessage message(Descriptor descriptor, DataType type, Object value) {
    if (type.shape() instanceof Struct struct) {
      return fields(descriptor, struct.fields(), (List<?>) type.toStored(value));
    }
    DynamicMessage.Builder builder = DynamicMessage.newBuilder(descriptor);
    if (type.shape() != Primitive.ANY) {
      FieldDescriptor wrapped = descriptor.getFields().getFirst();
      return builder.setField(wrapped, single(wrapped, type, value)).build();
    }
    try {
      JsonFormat.parser().usingTypeRegistry(types).merge(JsonWriter.stored(value, type), builder);
      return builder.build();
    } catch (InvalidProtocolBufferException invalid) {
      throw new InvalidPayloadException(String.valueOf(invalid.getMessage()));
    }
  }

  private DynamicMessage fields(Descriptor descriptor, List<Field> fields, List<?> row) {
    DynamicMessage.Builder builder = DynamicMessage.newBuilder(descriptor);
    for (FieldDescriptor field : descriptor.getFields()) {
      Object value = row.get(field.getIndex());
      if (value != null && (field.isRequired() || !OpenRow.isAbsent(row, field.getIndex()))) {
        set(builder, field, fields.get(field.getIndex()).type(), value);
      }
    }
    return builder.build();
  }

  private void set(
      DynamicMessage.Builder builder, FieldDescriptor field, DataType type, Object value) {
    OneofDescriptor oneof = field.getRealContainingOneof();
    if (oneof != null && builder.hasOneof(oneof)) {
      throw new InvalidPayloadException(
          "two members of the oneof '" + oneof.getName() + "' have a value");
    }
    switch (type.shape()) {
      case MapOf map ->
          ((Map<?, ?>) value)
              .forEach((key, item) ->
                  builder.addRepeatedField(
                      field,
                      fields(field.getMessageType(), map.entryFields(), Arrays.asList(key, item))));
      case ArrayOf(DataType element) ->
          ((List<?>) value)
              .forEach(item -> builder.addRepeatedField(field, single(field, element, item)));
      default -> builder.setField(field, single(field, type, value));
    }
  }

  private Object single(FieldDescriptor field, DataType type, Object value) {
    if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
      return message(field.getMessageType(), type, value);
    }
    Object stored = type.toStored(value);
    return switch (field.getJavaType()) {
      case INT -> (Object) ((Number) stored).intValue();
      case LONG -> (Object) ((Number) stored).longValue();
      case BYTE_STRING -> ByteString.copyFrom(((ByteBuffer) stored).duplicate());
      case ENUM -> field.getEnumType().findValueByName((String) stored);
      default -> stored;
    };
  }
}

package io.milena.schema.payload;

import com.fasterxml.jackson.core.io.SerializedString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The facts about a Protobuf message type that the conversions to and from JSON use. A descriptor
 * derives them again at each call, which takes longer than the conversion of a field.
 *
 * @param fields the fields in the order of their declaration
 * @param inNumberOrder the fields in the order of Protobuf's JSON
 * @param cost what one message spends of a {@link Budget}, apart from its values
 * @param isWellKnown whether the type has a JSON form of its own, which is left to the library
 */
record MessageLayout(
    Descriptor type,
    List<Field> fields,
    List<Field> inNumberOrder,
    Map<String, Field> byName,
    Map<String, Field> byJsonName,
    long cost,
    boolean isWellKnown) {

  private static final Set<String> WELL_KNOWN =
      Set.of(
          "Any",
          "Timestamp",
          "Duration",
          "FieldMask",
          "Struct",
          "Value",
          "ListValue",
          "BoolValue",
          "Int32Value",
          "UInt32Value",
          "Int64Value",
          "UInt64Value",
          "FloatValue",
          "DoubleValue",
          "StringValue",
          "BytesValue");

  private static final String PACKAGE = "google.protobuf.";

  /**
   * A field.
   *
   * @param oneof the index of its oneof, or -1
   * @param holdsNull whether JSON's null is one of its values, instead of the absence of a value
   */
  record Field(
      FieldDescriptor descriptor,
      int index,
      WireFormat.FieldType type,
      SerializedString name,
      SerializedString jsonName,
      int oneof,
      boolean isRepeated,
      boolean isMap,
      boolean isRequired,
      boolean hasPresence,
      boolean holdsNull,
      boolean isPacked) {

    private static Field of(FieldDescriptor field) {
      return new Field(
          field,
          field.getIndex(),
          field.getLiteType(),
          new SerializedString(field.getName()),
          new SerializedString(field.getJsonName()),
          field.getRealContainingOneof() == null ? -1 : field.getRealContainingOneof().getIndex(),
          field.isRepeated(),
          field.isMapField(),
          field.isRequired(),
          field.hasPresence(),
          switch (field.getJavaType()) {
            case ENUM -> field.getEnumType().getFullName().equals(PACKAGE + "NullValue");
            case MESSAGE -> field.getMessageType().getFullName().equals(PACKAGE + "Value");
            default -> false;
          },
          field.isPacked());
    }

    SerializedString shownName(boolean isDeclared) {
      return isDeclared ? name : jsonName;
    }
  }

  /** Holds the layouts of one schema's types, each from its first use. Thread-safe. */
  static final class Cache {
    private final Map<Descriptor, MessageLayout> layouts = new ConcurrentHashMap<>();

    MessageLayout of(Descriptor type) {
      MessageLayout known = layouts.get(type);
      return known != null ? known : layouts.computeIfAbsent(type, MessageLayout::of);
    }
  }

  private static MessageLayout of(Descriptor type) {
    List<Field> fields = type.getFields().stream().map(Field::of).toList();
    Map<String, Field> byName = new HashMap<>();
    Map<String, Field> byJsonName = new HashMap<>();
    long cost = ProtobufCheck.MESSAGE;
    for (Field field : fields) {
      byName.put(field.name().getValue(), field);
      byJsonName.put(field.jsonName().getValue(), field);
      cost += Budget.VALUE + field.jsonName().charLength();
    }
    return new MessageLayout(
        type,
        fields,
        fields.stream()
            .sorted(Comparator.comparingInt(field -> field.descriptor().getNumber()))
            .toList(),
        byName,
        byJsonName,
        cost,
        isWellKnown(type));
  }

  static boolean isWellKnown(Descriptor type) {
    return type.getFullName().equals(PACKAGE + type.getName())
        && WELL_KNOWN.contains(type.getName());
  }

  /**
   * Returns the field with a name of either kind, or null.
   *
   * @param prefersDeclared which field wins if the JSON name of one is the declared name of another
   */
  @Nullable Field named(String name, boolean prefersDeclared) {
    Field preferred = (prefersDeclared ? byName : byJsonName).get(name);
    return preferred != null ? preferred : (prefersDeclared ? byJsonName : byName).get(name);
  }

  /** Returns the field "key" or "value" of a map's entry, which a schema can declare by hand. */
  Field ofEntry(String name) {
    Field field = byName.get(name);
    if (field == null || field.isRepeated()) {
      throw new InvalidPayloadException(type.getFullName() + " is not a valid map entry");
    }
    return field;
  }

  /** Returns the field with a number, or null if the schema has none. */
  @Nullable Field withNumber(int number) {
    // Most schemas number their fields from 1 without gaps.
    if (number <= inNumberOrder.size()
        && inNumberOrder.get(number - 1).descriptor().getNumber() == number) {
      return inNumberOrder.get(number - 1);
    }
    FieldDescriptor field = type.findFieldByNumber(number);
    return field == null ? null : fields.get(field.getIndex());
  }
}

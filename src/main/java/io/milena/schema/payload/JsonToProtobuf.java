package io.milena.schema.payload;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import io.milena.common.notation.Excerpts;
import io.milena.schema.data.Numbers;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.payload.MessageLayout.Field;
import io.milena.schema.type.ExactJson;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Base64;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Converts Protobuf's JSON mapping to its binary encoding, and rejects numbers that would be
 * rounded. The library takes three times as long, because the text must be parsed once for a {@link
 * ProtobufCheck} and once for it. It still converts the well-known types.
 */
final class JsonToProtobuf {

  private static final int PATH_LENGTH_MAX = 300;

  private final ProtobufCodec codec;
  private final boolean hasDeclaredNames;
  private final String json;
  private final JsonParser in;
  private final Budget budget;

  private JsonToProtobuf(ProtobufCodec codec, String json, JsonParser in) {
    this.codec = codec;
    this.hasDeclaredNames = codec.showsDeclaredNames();
    this.json = json;
    this.in = in;
    this.budget = new Budget(json.length());
  }

  static byte[] convert(ProtobufCodec codec, String json) {
    return JsonPayload.read(json, in -> new JsonToProtobuf(codec, json, in).message(codec.type()));
  }

  private byte[] message(Descriptor type) throws IOException {
    MessageLayout layout = codec.layouts().of(type);
    if (layout.isWellKnown()) {
      return wellKnown(type);
    }
    require(JsonToken.START_OBJECT, type.getFullName());
    budget.enter();
    budget.spend(layout.cost());
    List<Field> fields = layout.fields();
    @Nullable Object[] values = new Object[fields.size()];
    // The bits of the oneofs follow those of the fields.
    BitSet given = new BitSet();
    for (Field field = nextField(layout, 0);
        field != null;
        field = nextField(layout, field.index() + 1)) {
      String name = in.currentName();
      if (in.nextToken() == JsonToken.VALUE_NULL && (field.isRepeated() || !field.holdsNull())) {
        continue;
      }
      int bit = field.oneof() < 0 ? field.index() : fields.size() + field.oneof();
      if (given.get(bit)) {
        throw new InvalidPayloadException(
            field.oneof() < 0
                ? "field '%s' is given twice".formatted(name)
                : "field '%s' belongs to a oneof that already has a value".formatted(name));
      }
      given.set(bit);
      try {
        values[field.index()] = field(field);
      } catch (InvalidPayloadException invalid) {
        // A message is cut at its end, so a long path would displace the reason.
        throw String.valueOf(invalid.getMessage()).length() > PATH_LENGTH_MAX
            ? invalid
            : invalid.inField(name);
      }
    }
    for (Field field : fields) {
      if (field.isRequired() && !given.get(field.index())) {
        throw ProtobufCheck.missing(field.descriptor());
      }
    }
    budget.leave();
    return ProtobufWriter.message(layout, values);
  }

  /** Reads the next name and returns its field, or null at the end of the object. */
  private @Nullable Field nextField(MessageLayout layout, int expectedIndex) throws IOException {
    Field expected =
        expectedIndex < layout.fields().size() ? layout.fields().get(expectedIndex) : null;
    if (JsonPayload.isNextField(
        in, expected == null ? null : expected.shownName(hasDeclaredNames))) {
      return expected;
    }
    if (in.hasToken(JsonToken.END_OBJECT)) {
      return null;
    }
    Field field = layout.named(in.currentName(), hasDeclaredNames);
    if (field == null) {
      throw new InvalidPayloadException(
          layout.type().getFullName() + " has no field " + in.currentName());
    }
    return field;
  }

  private byte[] wellKnown(Descriptor type) throws IOException {
    int begin = (int) in.currentTokenLocation().getCharOffset();
    boolean isBare = !in.currentToken().isStructStart() && !in.hasToken(JsonToken.VALUE_STRING);
    in.skipChildren().finishToken();
    String text =
        isBare ? in.getText() : json.substring(begin, (int) in.currentLocation().getCharOffset());
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    try {
      JsonFormat.parser()
          .usingTypeRegistry(codec.types())
          .merge(new ProtobufCheck(codec.types(), budget).json(type, text), message);
    } catch (InvalidProtocolBufferException wrong) {
      throw type.getName().equals("Timestamp")
          ? ProtobufCheck.notATimestamp(text)
          : new InvalidPayloadException(String.valueOf(wrong.getMessage()));
    }
    return message.buildPartial().toByteArray();
  }

  private Object field(Field field) throws IOException {
    if (field.isMap()) {
      return map(field);
    }
    if (!field.isRepeated()) {
      return value(field);
    }
    require(JsonToken.START_ARRAY, "an array");
    List<Object> elements = new ArrayList<>();
    while (in.nextToken() != JsonToken.END_ARRAY) {
      elements.add(value(field));
    }
    return elements;
  }

  private List<byte[]> map(Field field) throws IOException {
    require(JsonToken.START_OBJECT, "an object");
    MessageLayout entry = codec.layouts().of(field.descriptor().getMessageType());
    Field key = entry.ofEntry("key");
    Field value = entry.ofEntry("value");
    budget.enter();
    Set<Object> keys = new HashSet<>();
    List<byte[]> entries = new ArrayList<>();
    while (in.nextToken() == JsonToken.FIELD_NAME) {
      budget.spend(ProtobufCheck.MESSAGE);
      Object parsed = value(key);
      if (!keys.add(parsed instanceof Long ? parsed : in.currentName())) {
        throw new InvalidPayloadException("the key %s is given twice".formatted(found()));
      }
      in.nextToken();
      entries.add(ProtobufWriter.entry(key, parsed, value, value(value)));
    }
    budget.leave();
    return entries;
  }

  /** Returns the current value, or the current name of a map, for a {@link ProtobufWriter}. */
  private Object value(Field field) throws IOException {
    budget.spend(ProtobufCheck.FIELD);
    if (in.hasToken(JsonToken.VALUE_NULL) && !field.holdsNull()) {
      throw new InvalidPayloadException("an element of a list or a map cannot be null");
    }
    return switch (field.type()) {
      case INT32, SINT32, SFIXED32 -> (Object) integer(Primitive.INT32).longValue();
      case UINT32, FIXED32 -> integer(Primitive.UINT32).longValue();
      case INT64, SINT64, SFIXED64 -> integer(Primitive.INT64).longValue();
      case UINT64, FIXED64 -> integer(Primitive.UINT64).longValue();
      case FLOAT -> (long) Float.floatToIntBits(floating(Primitive.FLOAT32).floatValue());
      case DOUBLE -> Double.doubleToLongBits(floating(Primitive.FLOAT64).doubleValue());
      case BOOL ->
          switch (in.getText()) {
            case "true" -> 1L;
            case "false" -> 0L;
            default -> throw mismatch("a boolean");
          };
      case STRING -> JsonPayload.utf8(scalar("a string"));
      case BYTES -> bytes();
      case ENUM -> (long) constant(field.descriptor().getEnumType()).getNumber();
      case MESSAGE, GROUP -> message(field.descriptor().getMessageType());
    };
  }

  private Number integer(Primitive shape) throws IOException {
    boolean isSmall =
        in.hasToken(JsonToken.VALUE_NUMBER_INT)
            && in.getNumberType() != JsonParser.NumberType.BIG_INTEGER;
    return Numbers.convert(isSmall ? (Number) in.getLongValue() : decimal(), shape);
  }

  private Number floating(Primitive shape) throws IOException {
    String text = in.getText();
    if (JsonCodec.NOT_FINITE.contains(text)) {
      return Double.valueOf(text);
    }
    BigDecimal number = decimal();
    return number.signum() == 0 && text.startsWith("-") ? -0.0 : Numbers.convert(number, shape);
  }

  /** Reads a number, which may be quoted. */
  private BigDecimal decimal() throws IOException {
    BigDecimal number = ExactJson.boundedNumber(in.getText());
    if (number == null) {
      throw mismatch("a number");
    }
    return number;
  }

  private byte[] bytes() throws IOException {
    String standard = scalar("Base64").replace('-', '+').replace('_', '/');
    try {
      return Base64.getDecoder().decode(standard);
    } catch (IllegalArgumentException _) {
      throw mismatch("Base64");
    }
  }

  private EnumValueDescriptor constant(EnumDescriptor type) throws IOException {
    @Nullable EnumValueDescriptor constant =
        in.hasToken(JsonToken.VALUE_NULL)
            ? type.findValueByNumber(0)
            : type.findValueByName(in.getText());
    if (constant == null && ExactJson.isBoundedNumber(in.getText())) {
      int number = integer(Primitive.INT32).intValue();
      constant =
          type.isClosed()
              ? type.findValueByNumber(number)
              : type.findValueByNumberCreatingIfUnknown(number);
    }
    if (constant == null) {
      throw mismatch("a constant of " + type.getFullName());
    }
    return constant;
  }

  /** Returns the text of a string. As in the library, a number or a boolean has its text too. */
  private String scalar(String expected) throws IOException {
    if (in.currentToken().isStructStart()) {
      throw mismatch(expected);
    }
    return in.getText();
  }

  private void require(JsonToken token, String expected) throws IOException {
    if (!in.hasToken(token)) {
      throw mismatch(expected);
    }
  }

  private InvalidPayloadException mismatch(String expected) throws IOException {
    return new InvalidPayloadException("%s expected, not %s".formatted(expected, found()));
  }

  private String found() throws IOException {
    return switch (in.currentToken()) {
      case START_OBJECT -> "an object";
      case START_ARRAY -> "an array";
      case VALUE_STRING -> Excerpts.quote(in.getText());
      default -> Excerpts.of(in.getText());
    };
  }
}

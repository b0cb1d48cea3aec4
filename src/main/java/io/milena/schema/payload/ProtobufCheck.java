package io.milena.schema.payload;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Any;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Timestamp;
import com.google.protobuf.TypeRegistry;
import com.google.protobuf.Value;
import com.google.protobuf.WireFormat;
import io.milena.common.notation.Excerpts;
import io.milena.schema.data.Numbers;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.type.ExactJson;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.BitSet;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Checks a message before the Protobuf library builds it. The library needs a hundred times the
 * encoded size for empty messages, and treats a field of the wrong type as an unknown field. Field
 * numbers that are not in the schema are accepted, as Protobuf requires.
 */
final class ProtobufCheck {

  /** The heap size of one of the library's message objects, in bytes. */
  static final int MESSAGE = 160;

  static final int FIELD = 32;

  /** The heap size of an escape sequence of six characters, in bytes. */
  private static final int ESCAPE = 12;

  private static final BigDecimal UNDERFLOW = new BigDecimal("-1e-400");
  private static final String ANY = "google.protobuf.Any";
  private static final Pattern WRAPPER =
      Pattern.compile("google\\.protobuf\\.(U?Int..|Float|Double)Value");

  private static final Set<String> TIMES =
      Set.of("google.protobuf.Timestamp", "google.protobuf.Duration");
  private static final Set<String> UNTYPED =
      Set.of("google.protobuf.Struct", "google.protobuf.Value", "google.protobuf.ListValue");
  private static final Pattern FINER_THAN_NANOS = Pattern.compile("\\.\\d{9}0*+[1-9]");

  private final TypeRegistry types;
  private final Budget budget;

  /** The JSON numbers of floating-point fields. */
  private final Set<JsonNode> floats = Collections.newSetFromMap(new IdentityHashMap<>(0));

  ProtobufCheck(TypeRegistry types, Budget budget) {
    this.types = types;
    this.budget = budget;
  }

  /** Reads a message up to the stream's limit. */
  void message(Descriptor type, CodedInputStream in) throws IOException {
    budget.enter();
    budget.spend(MESSAGE);
    BitSet seen = new BitSet();
    if (type.getFullName().equals(ANY)) {
      any(in);
    }
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      if (field == null) {
        int begin = in.getTotalBytesRead();
        skip(tag, in);
        boolean isGroup = WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_START_GROUP;
        budget.spend(MESSAGE * (isGroup ? (long) in.getTotalBytesRead() - begin : 1));
      } else {
        seen.set(field.getIndex());
        field(field, tag, in);
      }
    }
    for (FieldDescriptor each : type.getFields()) {
      budget.spend((long) Budget.VALUE + each.getJsonName().length());
      if (each.isRequired() && !seen.get(each.getIndex())) {
        throw missing(each);
      }
    }
    budget.leave();
  }

  static InvalidPayloadException missing(FieldDescriptor required) {
    return new InvalidPayloadException(required.getFullName() + " is required but missing");
  }

  private void any(CodedInputStream in) throws IOException {
    Any any = DiscardUnknownFieldsParser.wrap(Any.parser()).parseFrom(in);
    budget.spend(any.getValue().size());
    Descriptor held = held(any.getTypeUrl());
    if (held != null) {
      message(held, any.getValue().newCodedInput());
    }
  }

  private @Nullable Descriptor held(String url) {
    return types.find(url.substring(url.lastIndexOf('/') + 1));
  }

  /** Returns the cost of a string, which the library escapes as a whole and then copies. */
  private static long printedBytes(String text) {
    long cost = text.length();
    for (int i = 0; i < text.length(); i++) {
      char each = text.charAt(i);
      cost +=
          switch (each) {
            case '"', '\\', '<', '>', '&', '=', '\'' -> ESCAPE;
            default -> each < ' ' ? ESCAPE : 0;
          };
    }
    return cost;
  }

  static void skip(int tag, CodedInputStream in) throws IOException {
    if (!in.skipField(tag)) {
      throw new InvalidPayloadException("an end-group tag has no matching start-group tag");
    }
  }

  private void field(FieldDescriptor field, int tag, CodedInputStream in) throws IOException {
    if (WireFormat.getTagWireType(tag) == field.getLiteType().getWireType()) {
      value(field, in);
    } else {
      int outer = enterPacked(field, tag, in);
      while (!in.isAtEnd()) {
        value(field, in);
      }
      in.popLimit(outer);
    }
  }

  /**
   * Limits the stream to the values of a field whose tag does not have the field's own wire type.
   *
   * @return the limit to restore
   */
  static int enterPacked(FieldDescriptor field, int tag, CodedInputStream in) throws IOException {
    if (!field.isPackable()
        || WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_LENGTH_DELIMITED) {
      throw new InvalidPayloadException(
          "%s is not written as %s".formatted(field.getFullName(), field.getType()));
    }
    return in.pushLimit(in.readRawVarint32());
  }

  private void value(FieldDescriptor field, CodedInputStream in) throws IOException {
    budget.spend(FIELD);
    switch (field.getType()) {
      case MESSAGE -> {
        int outer = in.pushLimit(in.readRawVarint32());
        message(field.getMessageType(), in);
        in.popLimit(outer);
      }
      case STRING ->
          budget.spend(
              printedBytes(field.needsUtf8Check() ? in.readStringRequireUtf8() : in.readString()));
      case ENUM -> {
        var constant = field.getEnumType().findValueByNumber(in.readEnum());
        budget.spend(constant == null ? MESSAGE : constant.getName().length());
      }
      default -> skip(field.getNumber() << 3 | field.getLiteType().getWireType(), in);
    }
  }

  /**
   * Checks the JSON form of a message, and returns the text for the library's parser. Numbers may
   * be quoted there, in which case the JSON parser has not limited their size. The library would
   * also round a float, and drop the digits of a time after the ninth.
   */
  String json(Descriptor type, String text) {
    JsonNode value = JsonPayload.read(text, ExactJson::uniqueTree);
    if (text.contains("\\u")) {
      var _ = JsonPayload.utf8(value.toString()); // The library would replace half of a character.
    }
    json(type, value);
    return floats.stream().anyMatch(JsonNode::isDouble) ? withSignedZeros(value).toString() : text;
  }

  /** The library's parser drops the sign of -0.0, but keeps that of a number that underflows. */
  private JsonNode withSignedZeros(JsonNode value) {
    if (value instanceof ObjectNode object) {
      object.properties().forEach(each -> each.setValue(withSignedZeros(each.getValue())));
    } else if (value instanceof ArrayNode array) {
      for (int i = 0; i < array.size(); i++) {
        array.set(i, withSignedZeros(array.get(i)));
      }
    }
    return value.isDouble() && floats.contains(value)
        ? JsonNodeFactory.instance.numberNode(UNDERFLOW)
        : value;
  }

  private void json(Descriptor type, JsonNode value) {
    budget.enter();
    budget.spend(MESSAGE + (long) Budget.VALUE * type.getFields().size());
    Descriptor held = type.getFullName().equals(ANY) ? held(value.path("@type").asText()) : null;
    if (held != null) {
      json(held, MessageLayout.isWellKnown(held) ? value.path("value") : value);
    } else if (UNTYPED.contains(type.getFullName())) {
      if (value.isNumber()) {
        json(Value.getDescriptor().findFieldByNumber(Value.NUMBER_VALUE_FIELD_NUMBER), value);
      }
      value.forEach(each -> json(Value.getDescriptor(), each));
    } else if (isWrapper(type)) {
      type.getFields().forEach(each -> json(each, value));
    } else if (value.isTextual()
        && TIMES.contains(type.getFullName())
        && FINER_THAN_NANOS.matcher(value.asText()).find()) {
      throw new InvalidPayloadException(
          Excerpts.of(value.asText()) + " is more precise than a nanosecond");
    } else if (type.getFullName().equals(Timestamp.getDescriptor().getFullName())) {
      requireTimestamp(value);
    } else {
      for (FieldDescriptor each : type.getFields()) {
        json(each, value.path(each.getName()));
        if (!each.getJsonName().equals(each.getName())) {
          json(each, value.path(each.getJsonName()));
        }
      }
    }
    budget.leave();
  }

  /** The library would turn February 30 into March 2, and the month 31 into a later year. */
  private static void requireTimestamp(JsonNode value) {
    try {
      if (!value.isNull() && !value.isMissingNode()) {
        var _ = OffsetDateTime.parse(value.asText());
      }
    } catch (DateTimeParseException _) {
      throw notATimestamp(value.toString());
    }
  }

  static InvalidPayloadException notATimestamp(String json) {
    return new InvalidPayloadException(
        "a valid time with a zone such as \"2026-01-31T12:00:00Z\" expected, not "
            + Excerpts.of(json));
  }

  private static boolean isWrapper(Descriptor type) {
    return WRAPPER.matcher(type.getFullName()).matches();
  }

  private void json(FieldDescriptor field, JsonNode value) {
    if (value.isArray()) {
      value.forEach(each -> json(field, each));
    } else if (field.isMapField()) {
      for (Map.Entry<String, JsonNode> each : value.properties()) {
        json(
            field.getMessageType(),
            JsonNodeFactory.instance
                .objectNode()
                .put("key", each.getKey())
                .set("value", each.getValue()));
      }
    } else if (!value.isMissingNode()) {
      switch (field.getJavaType()) {
        case MESSAGE -> json(field.getMessageType(), value);
        case INT, LONG -> number(field, value, _ -> false);
        case FLOAT, DOUBLE -> {
          number(field, value, JsonCodec.NOT_FINITE::contains);
          if (value.isNumber()
              || (value.isTextual() && !JsonCodec.NOT_FINITE.contains(value.asText()))) {
            requireExact(field, value);
            floats.add(value);
          }
        }
        case ENUM ->
            number(field, value, name -> field.getEnumType().findValueByName(name) != null);
        case BOOLEAN, STRING, BYTE_STRING -> {}
      }
    }
  }

  private static void requireExact(FieldDescriptor field, JsonNode value) {
    try {
      var _ =
          Numbers.convert(
              value.isNumber() ? value.numberValue() : new BigDecimal(value.asText()),
              field.getType() == FieldDescriptor.Type.FLOAT
                  ? Primitive.FLOAT32
                  : Primitive.FLOAT64);
    } catch (InvalidPayloadException rounded) {
      throw rounded.inField(field.getName());
    }
  }

  private static void number(FieldDescriptor field, JsonNode value, Predicate<String> isName) {
    if ((value.isTextual() || value.isBigDecimal() || value.isBigInteger())
        && !isName.test(value.asText())
        && !ExactJson.isBoundedNumber(value.asText())) {
      throw new InvalidPayloadException(
          "field %s has the invalid value %s: expected %s"
              .formatted(
                  field.getFullName(),
                  value,
                  field.getType() == FieldDescriptor.Type.ENUM
                      ? "an enum name or number"
                      : "a number"));
    }
  }
}

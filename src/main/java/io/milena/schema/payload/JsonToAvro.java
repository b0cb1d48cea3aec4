package io.milena.schema.payload;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.avro.Schema;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.util.internal.Accessor;

/**
 * Hands JSON to Avro's encoder. Beside Avro's JSON encoding it takes what people write, which the
 * library's decoder does not: unions without the name of the branch, and records without the fields
 * that have defaults.
 */
final class JsonToAvro {

  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final BinaryEncoder out = EncoderFactory.get().directBinaryEncoder(bytes, null);
  private final Budget budget;

  private JsonToAvro(Budget budget) {
    this.budget = budget;
  }

  static byte[] convert(Schema schema, JsonNode value, Budget budget) {
    // Confluent's serializers write these without their length.
    return schema.getType() == Schema.Type.BYTES && fits(schema, value)
        ? value.asText().getBytes(StandardCharsets.ISO_8859_1)
        : new JsonToAvro(budget).whole(schema, value, "$");
  }

  private byte[] whole(Schema schema, JsonNode value, String place) {
    try {
      write(schema, value, place);
      return bytes.toByteArray();
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  /** Without a look at what is in it. */
  private static boolean fits(Schema schema, JsonNode value) {
    return switch (schema.getType()) {
      case NULL -> value.isNull();
      case BOOLEAN -> value.isBoolean();
      case INT -> value.canConvertToExactIntegral() && value.canConvertToInt();
      case LONG -> value.canConvertToExactIntegral() && value.canConvertToLong();
      case FLOAT, DOUBLE -> value.isNumber() || JsonCodec.NOT_FINITE.contains(value.asText());
      case STRING -> value.isTextual();
      case BYTES -> isBytes(value);
      case FIXED -> value.asText().length() == schema.getFixedSize() && isBytes(value);
      case ENUM -> value.isTextual() && schema.hasEnumSymbol(value.asText());
      case ARRAY -> value.isArray();
      case RECORD, MAP -> value.isObject();
      case UNION -> true;
    };
  }

  private static boolean isBytes(JsonNode value) {
    return value.isTextual() && value.asText().chars().allMatch(each -> each <= 0xff);
  }

  private void write(Schema schema, JsonNode value, String place) throws IOException {
    budget.spend(
        (long) Budget.VALUE + place.length() + (value.isTextual() ? value.asText().length() : 0));
    if (!fits(schema, value)) {
      throw unfit(value, place, schema.getFullName());
    }
    switch (schema.getType()) {
      case NULL -> out.writeNull();
      case BOOLEAN -> out.writeBoolean(value.asBoolean());
      case INT, LONG -> out.writeLong(value.asLong());
      case FLOAT -> out.writeFloat(Float.parseFloat(value.asText()));
      case DOUBLE -> out.writeDouble(Double.parseDouble(value.asText()));
      case STRING -> out.writeString(value.asText());
      case BYTES -> out.writeBytes(value.asText().getBytes(StandardCharsets.ISO_8859_1));
      case FIXED -> out.writeFixed(value.asText().getBytes(StandardCharsets.ISO_8859_1));
      case ENUM -> out.writeEnum(schema.getEnumOrdinal(value.asText()));
      case UNION -> union(schema, value, place);
      case RECORD, ARRAY, MAP -> nested(schema, value, place);
    }
  }

  private void nested(Schema schema, JsonNode value, String place) throws IOException {
    budget.enter();
    try {
      switch (schema.getType()) {
        case ARRAY -> array(schema.getElementType(), value, place);
        case MAP -> map(schema.getValueType(), value, place);
        default -> record(schema, value, place);
      }
    } finally {
      budget.leave();
    }
  }

  private void array(Schema elements, JsonNode value, String place) throws IOException {
    out.setItemCount(value.size());
    for (int i = 0; i < value.size(); i++) {
      write(elements, value.get(i), place + "[" + i + "]");
    }
    out.writeArrayEnd();
  }

  private void map(Schema values, JsonNode value, String place) throws IOException {
    out.setItemCount(value.size());
    for (Map.Entry<String, JsonNode> each : value.properties()) {
      out.writeString(each.getKey());
      write(values, each.getValue(), place + "." + each.getKey());
    }
    out.writeMapEnd();
  }

  private void record(Schema schema, JsonNode value, String place) throws IOException {
    budget.spend(value.size());
    for (Map.Entry<String, JsonNode> each : value.properties()) {
      if (schema.getField(each.getKey()) == null) {
        throw new InvalidPayloadException(
            "%s: %s has no field %s".formatted(place, schema.getFullName(), each.getKey()));
      }
    }
    for (Schema.Field each : schema.getFields()) {
      JsonNode given =
          value.has(each.name()) ? value.get(each.name()) : Accessor.defaultValue(each);
      if (given == null) {
        throw new InvalidPayloadException(
            "%s.%s is missing, and has no default".formatted(place, each.name()));
      }
      write(each.schema(), given, place + "." + each.name());
    }
  }

  /** The branch that is named, or else the first that takes the value. */
  private void union(Schema schema, JsonNode value, String place) throws IOException {
    List<Schema> branches = schema.getTypes();
    Integer named =
        value.isObject() && value.size() == 1
            ? schema.getIndexNamed(value.fieldNames().next())
            : null;
    if (named != null) {
      out.writeIndex(named);
      write(branches.get(named), value.elements().next(), place);
      return;
    }
    InvalidPayloadException refusal = null;
    budget.spend(branches.size());
    for (int i = 0; i < branches.size() && !budget.isSpent(); i++) {
      try {
        if (fits(branches.get(i), value)) {
          byte[] written = new JsonToAvro(budget).whole(branches.get(i), value, place);
          out.writeIndex(i);
          out.writeFixed(written);
          return;
        }
      } catch (InvalidPayloadException wrong) {
        refusal = wrong;
      }
    }
    throw refusal != null
        ? refusal
        : unfit(
            value,
            place,
            branches.stream().map(Schema::getFullName).collect(Collectors.joining(" or ")));
  }

  private static InvalidPayloadException unfit(JsonNode value, String place, String type) {
    String found = value.isObject() ? "an object" : value.isArray() ? "an array" : value.toString();
    return new InvalidPayloadException("%s: %s expected, not %s".formatted(place, type, found));
  }
}

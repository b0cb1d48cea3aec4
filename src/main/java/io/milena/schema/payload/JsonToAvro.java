package io.milena.schema.payload;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.SerializedString;
import com.fasterxml.jackson.core.util.ByteArrayBuilder;
import com.fasterxml.jackson.databind.JsonNode;
import io.milena.common.notation.Excerpts;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Numbers;
import io.milena.schema.data.ReadableForm;
import io.milena.schema.mapping.AvroLogicalTypes;
import io.milena.schema.type.ExactJson;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.avro.Schema;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.util.internal.Accessor;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Converts JSON to Avro's binary encoding. Besides Avro's JSON encoding, it accepts hand-written
 * forms that the library's decoder rejects: unions without the branch name, and records that omit
 * fields with defaults. In {@linkplain Codec#readable readable} JSON, logical types are converted
 * too.
 */
final class JsonToAvro {

  private static final int INITIAL_BYTES = 192;

  /**
   * The place of a value, whose text is built only for an error.
   *
   * @param step a field's name or an element's index
   * @param length about the length of that text
   */
  private record Location(@Nullable Location parent, Object step, long length) {
    static final Location ROOT = new Location(null, "$", 1);

    Location field(String name) {
      return new Location(this, name, length + name.length() + 1);
    }

    Location element(int index) {
      return new Location(this, index, length + Integer.BYTES);
    }

    @Override
    public String toString() {
      return parent == null
          ? "$"
          : parent + (step instanceof Integer ? "[" + step + "]" : "." + step);
    }
  }

  private final ByteArrayBuilder bytes = new ByteArrayBuilder(INITIAL_BYTES);
  private final BinaryEncoder out = EncoderFactory.get().directBinaryEncoder(bytes, null);
  private final Budget budget;

  private final AvroCodec codec;

  /**
   * Whether the value is a default of the schema, which means the nearest floating-point number.
   */
  private final boolean isDefault;

  private JsonToAvro(Budget budget, AvroCodec codec, boolean isDefault) {
    this.isDefault = isDefault;
    this.budget = budget;
    this.codec = codec;
  }

  /** Converts the value that begins at the current token of {@link JsonPayload#read}. */
  static byte[] convert(AvroCodec codec, JsonParser in, Budget budget) throws IOException {
    Schema schema = codec.schema();
    if (in.isExpectedStartObjectToken()
        && schema.getType() == Schema.Type.RECORD
        && codec.logicalType(schema) == null) {
      return new JsonToAvro(budget, codec, false).outermostRecord(schema, in);
    }
    JsonNode value = ExactJson.uniqueTree(in);
    if (schema.getType() != Schema.Type.BYTES) {
      return new JsonToAvro(budget, codec, false).whole(schema, value, Location.ROOT);
    }
    // Confluent's serializers write top-level bytes without their length.
    DataType type = codec.logicalType(schema);
    Object parsed = type == null ? null : logical(value, type, Location.ROOT);
    if (type != null && parsed != null) {
      return Utils.toArray((ByteBuffer) type.toStored(parsed));
    } else if (!isBytes(value)) {
      throw typeMismatch(value, Location.ROOT, schema.getFullName());
    }
    return value.asText().getBytes(StandardCharsets.ISO_8859_1);
  }

  private static @Nullable Object logical(JsonNode value, DataType type, Location path) {
    try {
      return ReadableForm.parse(value, type, true);
    } catch (InvalidPayloadException invalid) {
      throw new InvalidPayloadException(path + ": " + invalid.getMessage());
    }
  }

  /** Reads the fields directly, which saves a table and a string for each of their names. */
  private byte[] outermostRecord(Schema schema, JsonParser in) throws IOException {
    List<SerializedString> names = codec.fieldNames();
    @Nullable JsonNode[] values = new JsonNode[names.size()];
    for (int position = 0; ; position++) {
      if (!JsonPayload.isNextField(in, position < names.size() ? names.get(position) : null)) {
        if (in.hasToken(JsonToken.END_OBJECT)) {
          break;
        }
        position = positionOf(schema, in.currentName(), Location.ROOT);
      }
      if (values[position] != null) {
        throw new InvalidPayloadException("field '%s' is given twice".formatted(in.currentName()));
      }
      in.nextToken();
      values[position] = ExactJson.uniqueTree(in);
    }
    budget.enter();
    fields(schema, values, Location.ROOT);
    return bytes.toByteArray();
  }

  private byte[] whole(Schema schema, JsonNode value, Location path) {
    try {
      write(schema, value, path);
      return bytes.toByteArray();
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  /** Checks whether a value has the right type, without checking nested values. */
  private static boolean fits(Schema schema, JsonNode value) {
    return switch (schema.getType()) {
      case NULL -> value.isNull();
      case BOOLEAN -> value.isBoolean();
      case INT -> value.canConvertToExactIntegral() && value.canConvertToInt();
      case LONG -> value.canConvertToExactIntegral() && value.canConvertToLong();
      case FLOAT ->
          (value.isNumber() && Float.isFinite(value.floatValue()))
              || JsonCodec.NOT_FINITE.contains(value.asText());
      case DOUBLE ->
          (value.isNumber() && Double.isFinite(value.doubleValue()))
              || JsonCodec.NOT_FINITE.contains(value.asText());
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

  private void write(Schema schema, JsonNode value, Location path) throws IOException {
    budget.spend(
        (long) Budget.VALUE + path.length() + (value.isTextual() ? value.asText().length() : 0));
    DataType type = codec.logicalType(schema);
    Object parsed = type == null ? null : logical(value, type, path);
    if (type != null && parsed != null) {
      int before = bytes.size();
      AvroLogicalTypes.write(schema, type, parsed, out);
      budget.spend((long) bytes.size() - before);
      return;
    }
    if (!fits(schema, value)) {
      throw typeMismatch(value, path, schema.getFullName());
    }
    switch (schema.getType()) {
      case NULL -> out.writeNull();
      case BOOLEAN -> out.writeBoolean(value.asBoolean());
      case INT, LONG -> out.writeLong(value.asLong());
      case FLOAT -> out.writeFloat(floating(Float.valueOf(value.asText()), value, path));
      case DOUBLE -> {
        double nearest =
            value.isNumber() ? value.doubleValue() : Double.parseDouble(value.asText());
        out.writeDouble(floating(nearest, value, path));
      }
      case STRING -> string(value.asText(), path);
      case BYTES -> out.writeBytes(value.asText().getBytes(StandardCharsets.ISO_8859_1));
      case FIXED -> out.writeFixed(value.asText().getBytes(StandardCharsets.ISO_8859_1));
      case ENUM -> out.writeEnum(schema.getEnumOrdinal(value.asText()));
      case UNION -> union(schema, value, path);
      case RECORD, ARRAY, MAP -> nested(schema, value, path);
    }
  }

  /** The parser has checked only the names of fields for unpaired surrogates. */
  private void string(String text, Location path) throws IOException {
    try {
      out.writeBytes(JsonPayload.utf8(text));
    } catch (InvalidPayloadException invalid) {
      throw new InvalidPayloadException(path + ": " + invalid.getMessage());
    }
  }

  private <N extends Number> N floating(N nearest, JsonNode value, Location path) {
    if (!isDefault && value.isNumber() && !Numbers.reproduces(nearest, value.numberValue())) {
      throw new InvalidPayloadException(
          "%s: %s would be rounded to %s".formatted(path, Excerpts.of(value.asText()), nearest));
    }
    return nearest;
  }

  private void nested(Schema schema, JsonNode value, Location path) throws IOException {
    budget.enter();
    try {
      switch (schema.getType()) {
        case ARRAY -> array(schema.getElementType(), value, path);
        case MAP -> map(schema.getValueType(), value, path);
        default -> record(schema, value, path);
      }
    } finally {
      budget.leave();
    }
  }

  private void array(Schema elements, JsonNode value, Location path) throws IOException {
    out.setItemCount(value.size());
    for (int i = 0; i < value.size(); i++) {
      write(elements, value.get(i), path.element(i));
    }
    out.writeArrayEnd();
  }

  private void map(Schema values, JsonNode value, Location path) throws IOException {
    out.setItemCount(value.size());
    for (Map.Entry<String, JsonNode> each : value.properties()) {
      out.writeString(each.getKey());
      write(values, each.getValue(), path.field(each.getKey()));
    }
    out.writeMapEnd();
  }

  private void record(Schema schema, JsonNode value, Location path) throws IOException {
    @Nullable JsonNode[] values = new JsonNode[schema.getFields().size()];
    budget.spend(value.size());
    for (Map.Entry<String, JsonNode> each : value.properties()) {
      values[positionOf(schema, each.getKey(), path)] = each.getValue();
    }
    fields(schema, values, path);
  }

  private static int positionOf(Schema schema, String name, Location path) {
    Schema.Field field = schema.getField(name);
    if (field == null) {
      throw new InvalidPayloadException(
          "%s: %s has no field %s".formatted(path, schema.getFullName(), name));
    }
    return field.pos();
  }

  private void fields(Schema schema, @Nullable JsonNode[] values, Location path)
      throws IOException {
    budget.spend(values.length);
    for (Schema.Field each : schema.getFields()) {
      JsonNode own = values[each.pos()];
      JsonNode given = own != null ? own : Accessor.defaultValue(each);
      if (given == null) {
        throw new InvalidPayloadException(
            "%s.%s is missing, and has no default".formatted(path, each.name()));
      }
      Location field = path.field(each.name());
      if (own == null) {
        // A schema's defaults are always in Avro's encoding.
        out.writeFixed(
            new JsonToAvro(budget, codec.standard(), true).whole(each.schema(), given, field));
      } else {
        write(each.schema(), given, field);
      }
    }
  }

  /** Writes the branch that a wrapper names, or else the first branch that accepts the value. */
  private void union(Schema schema, JsonNode value, Location path) throws IOException {
    List<Schema> branches = schema.getTypes();
    Integer named =
        value.isObject() && value.size() == 1
            ? schema.getIndexNamed(value.fieldNames().next())
            : null;
    InvalidPayloadException failure = null;
    budget.spend(branches.size());
    // Where readable JSON has no wrapper, {"map": 1} is first of all a map with that key.
    boolean mayBeUnwrapped = named == null || (codec.isReadable() && codec.isUnambiguous(schema));
    for (int i = 0; mayBeUnwrapped && i < branches.size() && !budget.isSpent(); i++) {
      try {
        if (codec.logicalType(branches.get(i)) != null || fits(branches.get(i), value)) {
          byte[] written =
              new JsonToAvro(budget, codec, isDefault).whole(branches.get(i), value, path);
          out.writeIndex(i);
          out.writeFixed(written);
          return;
        }
      } catch (InvalidPayloadException wrong) {
        failure = wrong;
      }
    }
    if (named == null) {
      throw failure != null
          ? failure
          : typeMismatch(
              value,
              path,
              branches.stream().map(Schema::getFullName).collect(Collectors.joining(" or ")));
    }
    out.writeIndex(named);
    write(branches.get(named), value.elements().next(), path);
  }

  private static InvalidPayloadException typeMismatch(JsonNode value, Location path, String type) {
    String found = value.isObject() ? "an object" : value.isArray() ? "an array" : value.toString();
    return new InvalidPayloadException("%s: %s expected, not %s".formatted(path, type, found));
  }
}

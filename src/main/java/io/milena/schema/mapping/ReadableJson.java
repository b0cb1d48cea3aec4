package io.milena.schema.mapping;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Decimal;
import io.milena.schema.data.InvalidValue;
import io.milena.schema.data.ReadableForm;
import io.milena.schema.data.Shape;
import io.milena.schema.data.Shape.ArrayOf;
import io.milena.schema.data.Shape.MapOf;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.data.Temporal;
import io.milena.schema.payload.Budget;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.payload.JsonPayload;
import io.milena.schema.type.ExactJson;
import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.JsonSchema;
import io.milena.schema.type.ProtobufSchema;
import java.io.IOException;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the values of logical types in stored JSON, or in Protobuf's JSON mapping, with their
 * {@link ReadableForm}, and back. All other text is copied, as are values that have no such form.
 * The conversions throw {@link InvalidPayloadException} if the result is too large.
 */
public final class ReadableJson {
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(500)
                  .maxNumberLength(ExactJson.DATA_DIGITS_MAX)
                  .build())
          .build();

  /** A schema whose text has none of these names has no logical types. */
  private static final Pattern LOGICAL_NAME =
      Pattern.compile(
          "org\\.apache\\.kafka\\.connect\\.data\\.|io\\.debezium\\.|confluent/types?/decimal|google/type/");

  private final String json;
  private final boolean isParsing;
  private final Budget budget;
  private final StringBuilder out = new StringBuilder();

  /** The number of characters of the input that the output covers. */
  private int copied;

  private ReadableJson(String json, boolean isParsing) {
    this.json = json;
    this.isParsing = isParsing;
    this.budget = new Budget(json.length());
  }

  /**
   * Returns the type of a JSON Schema, or {@link DataType#ANY} if nothing in it needs converting.
   */
  public static DataType typeOf(JsonSchema schema) {
    try {
      return LOGICAL_NAME.matcher(schema.text() + schema.referred()).find()
          ? new JsonTypes(Set.of()).of(schema)
          : DataType.ANY;
    } catch (InvalidPayloadException | StackOverflowError _) {
      return DataType.ANY; // Its payloads are still shown as they are stored.
    }
  }

  /** Returns the types of a file's messages by full name, or none if nothing needs converting. */
  public static Map<String, DataType> typesOf(ProtobufSchema schema, FileDescriptor file)
      throws InvalidSchemaException {
    try {
      return LOGICAL_NAME.matcher(schema.text() + schema.referred()).find()
          ? ProtobufTypes.messages(schema, file)
          : Map.of();
    } catch (StackOverflowError _) {
      return Map.of();
    }
  }

  /** Returns the readable form of JSON. */
  public static String show(String stored, DataType type) {
    return new ReadableJson(stored, false).convert(type);
  }

  /**
   * Reverses {@link #show}. Stored values are accepted too.
   *
   * @throws InvalidPayloadException if a value is invalid or would have to be rounded
   */
  public static String parse(String readable, DataType type) {
    return new ReadableJson(readable, true).convert(type);
  }

  private String convert(DataType type) {
    if (type.shape() == Primitive.ANY) {
      return json;
    }
    try (JsonParser in = JSON.createParser(json)) {
      if (in.nextToken() != null) {
        visit(type, in);
      }
    } catch (IOException _) {
      return json; // The codec reports malformed input.
    }
    return copied == 0 ? json : out.append(json, copied, json.length()).toString();
  }

  private void visit(DataType type, JsonParser in) throws IOException {
    if (in.hasToken(JsonToken.VALUE_NULL)) {
      return;
    }
    switch (type.shape()) {
      case Shape _ when type.logical() != null -> replace(type, in);
      case ArrayOf(DataType element) -> visitParts(in, (_, _) -> element);
      case MapOf map when in.hasToken(JsonToken.START_ARRAY) -> {
        while (in.nextToken() != JsonToken.END_ARRAY) {
          visitParts(
              in,
              (index, name) ->
                  (name == null ? index == 0 : name.equals("key")) ? map.key() : map.value());
        }
      }
      case MapOf map -> visitParts(in, (_, _) -> map.value());
      case Struct struct -> visitParts(in, (_, name) -> field(struct, name));
      default -> in.skipChildren();
    }
  }

  /** Visits the parts of an array or object, whose types depend on their position or name. */
  private void visitParts(JsonParser in, BiFunction<Integer, @Nullable String, DataType> types)
      throws IOException {
    if (in.currentToken().isStructStart()) {
      boolean isObject = in.hasToken(JsonToken.START_OBJECT);
      for (int index = 0; !in.nextValue().isStructEnd(); index++) {
        visit(types.apply(index, isObject ? in.currentName() : null), in);
      }
    }
  }

  private static DataType field(Struct struct, @Nullable String name) {
    int index = name == null ? -1 : struct.indexOfAlias(name);
    return index < 0 ? DataType.ANY : struct.fields().get(index).type();
  }

  private void replace(DataType declared, JsonParser in) throws IOException {
    int start = (int) in.currentTokenLocation().getCharOffset();
    in.skipChildren().finishToken();
    int end = (int) in.currentLocation().getCharOffset();
    boolean isMessage = declared.shape() instanceof Struct;
    // A JSON number and Protobuf's JSON for a timestamp are readable already.
    if (!ReadableForm.differs(declared)
        || declared.shape() == Primitive.NUMBER
        || (isMessage
            && declared.logical() instanceof Temporal time
            && time.isInstance(Instant.EPOCH))) {
      return;
    }
    DataType type = lenient(declared);
    JsonNode value = JsonPayload.tree(json.substring(start, end));
    String converted = isParsing ? stored(value, type) : readable(value, type);
    if (converted != null) {
      budget.spend(converted.length());
      out.append(json, copied, start).append(converted);
      copied = end;
    }
  }

  /** A message has its own scale, and a count is shown even if it exceeds its declared size. */
  private DataType lenient(DataType type) {
    if (type.logical() instanceof Decimal && type.shape() instanceof Struct) {
      return type.withLogical(Decimal.VARIABLE);
    }
    return type.shape() == Primitive.INT32 && !isParsing
        ? DataType.of(Primitive.INT64, type.annotations())
        : type;
  }

  private static @Nullable String stored(JsonNode readable, DataType type) {
    Object value = ReadableForm.parse(readable, type, false);
    return value == null ? null : JsonWriter.stored(value, type);
  }

  private @Nullable String readable(JsonNode stored, DataType type) {
    // Protobuf's JSON mapping puts 64-bit integers in quotes.
    boolean isQuoted =
        type.logical() instanceof Temporal
            && stored.isTextual()
            && stored.asText().matches("-?\\d{1,19}");
    Object value =
        JsonReader.PLAIN.read(isQuoted ? JsonPayload.tree(stored.asText()) : stored, type);
    if (value == null || value instanceof InvalidValue) {
      return null;
    }
    budget.spendToPrint(value);
    return ReadableForm.of(value, type);
  }
}

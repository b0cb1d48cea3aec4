package io.milena.http.rest;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.milena.common.notation.DataFormat;
import io.milena.common.notation.Excerpts;
import io.milena.common.notation.InputException;
import io.milena.common.notation.JsonKey;
import io.milena.common.notation.NewRecord;
import io.milena.common.notation.StrictJson;
import io.milena.http.HttpFailure;
import io.milena.http.schema.RecordEncoder;
import io.milena.schema.store.SchemaChoice;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.jspecify.annotations.Nullable;

/**
 * Parses a record in the REST v3 format: {@code {"partition_id": ..., "headers": [...], "key":
 * {"type": ..., "data": ...}, "value": {...}, "timestamp": ...}}.
 */
final class RecordParserV3 {

  private static final String JSON = "JSON";

  private static final List<String> FIELDS =
      List.of("key", "value", "partition_id", "timestamp", "headers", "id");

  private static final List<String> PART_FIELDS =
      List.of(
          "type",
          "data",
          "serializer",
          "original",
          "schema",
          "schema_id",
          "schema_version",
          "subject",
          "subject_name_strategy");
  private static final Set<String> WITH_SCHEMA = Set.of("AVRO", "JSONSCHEMA", "PROTOBUF");
  private static final List<String> HEADER_FIELDS = List.of("name", "value");

  /** The maximum number of headers per record. */
  private static final int HEADERS_MAX = 10_000;

  private final JsonParser json;
  private final byte[] source;
  private final boolean inBatch;
  private String id = "";
  private @Nullable Integer partition;
  private @Nullable Long timestamp;
  private @Nullable Part key;
  private @Nullable Part value;
  private List<Header> headers = List.of();
  private int seen;

  /** A key or a value. */
  private record Part(ProduceRequestV3.Form form, @Nullable ByteBuffer bytes) {}

  private RecordParserV3(JsonParser json, byte[] source, boolean inBatch) {
    this.json = json;
    this.source = source;
    this.inBatch = inBatch;
  }

  /**
   * Parses one record. The parser must be at the start of its object.
   *
   * @param source the parser's input, which the returned record references
   * @throws IOException if the input is not valid JSON
   */
  static ProduceRequestV3 record(JsonParser json, byte[] source) throws IOException {
    return new RecordParserV3(json, source, false).read();
  }

  /** Parses a batch entry, which is a record with an additional ID. */
  static ProduceRequestV3 entry(JsonParser json, byte[] source) throws IOException {
    return new RecordParserV3(json, source, true).read();
  }

  private ProduceRequestV3 read() throws IOException {
    InputException rejected = StrictJson.fields(json, this::take);
    return rejected == null
        ? new ProduceRequestV3(
            id,
            new NewRecord(partition, timestamp, bytes(key), bytes(value), headers),
            key == null ? null : key.form(),
            value == null ? null : value.form(),
            null)
        : new ProduceRequestV3(id, null, null, null, HttpFailure.of(rejected));
  }

  private static @Nullable ByteBuffer bytes(@Nullable Part part) {
    return part == null ? null : part.bytes();
  }

  private void take(String field, JsonToken token) throws IOException {
    seen = StrictJson.once(seen, FIELDS, field);
    switch (field) {
      case "key" -> {
        Part sent = part(field, token);
        // Normalize the key, because partitioning and compaction depend on its bytes.
        key =
            sent != null && sent.bytes() != null && sent.form().type().equals(JSON)
                ? new Part(sent.form(), JsonKey.of(sent.bytes()))
                : sent;
      }
      case "value" -> value = part(field, token);
      case "partition_id" -> partition = RecordsBody.partition(json, field);
      case "timestamp" -> timestamp = timestamp(token);
      case "headers" -> headers = headers(token);
      case "id" -> {
        if (!inBatch) {
          throw StrictJson.unknown(field);
        }
        id = token == JsonToken.VALUE_STRING ? json.getText() : "";
      }
      default -> throw StrictJson.unknown(field);
    }
  }

  private @Nullable Long timestamp(JsonToken token) throws IOException {
    if (token != JsonToken.VALUE_STRING) {
      return StrictJson.timestampOrNull(json);
    }
    String text = json.getText();
    try {
      return StrictJson.timestamp(Instant.parse(text).toEpochMilli());
    } catch (DateTimeParseException | ArithmeticException _) {
      throw new InputException(
          "timestamp is '%s': write it as 2026-01-31T12:00:00Z".formatted(Excerpts.of(text)));
    }
  }

  private List<Header> headers(JsonToken token) throws IOException {
    if (token == JsonToken.VALUE_NULL) {
      return List.of();
    }
    if (token != JsonToken.START_ARRAY) {
      throw notHeaders();
    }
    List<Header> all = new ArrayList<>();
    while (json.nextToken() != JsonToken.END_ARRAY) {
      if (all.size() == HEADERS_MAX) {
        throw new InputException("a record can have at most " + HEADERS_MAX + " headers");
      }
      all.add(header());
    }
    return Collections.unmodifiableList(all);
  }

  private Header header() throws IOException {
    if (json.currentToken() != JsonToken.START_OBJECT) {
      throw notHeaders();
    }
    String name = null;
    String data = null;
    int given = 0;
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      String field = json.currentName();
      given = StrictJson.once(given, HEADER_FIELDS, field);
      JsonToken token = json.nextToken();
      boolean isText = token == JsonToken.VALUE_STRING;
      if (field.equals("name") && isText) {
        name = json.getText();
      } else if (field.equals("value") && (isText || token == JsonToken.VALUE_NULL)) {
        data = isText ? json.getText() : null;
      } else {
        throw notHeaders();
      }
    }
    if (name == null) {
      throw notHeaders();
    }
    return new RecordHeader(name, data == null ? null : base64(data));
  }

  private static InputException notHeaders() {
    return new InputException(
        "headers must be a list of {\"name\": \"NAME\", \"value\": \"BASE64\"}");
  }

  /** Parses a key or value. Its type may come before or after its data. */
  private @Nullable Part part(String description, JsonToken token) throws IOException {
    if (token == JsonToken.VALUE_NULL) {
      return null;
    }
    if (token != JsonToken.START_OBJECT) {
      throw new InputException(
          description + " must be an object such as {\"type\": \"STRING\", \"data\": \"...\"}");
    }
    String type = null;
    DataFormat serializer = null;
    SchemaFields schema = new SchemaFields(description.equals("key"));
    ByteBuffer data = null;
    ByteBuffer original = null;
    String text = null;
    boolean isGiven = false;
    int given = 0;
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      String field = json.currentName();
      given = StrictJson.once(given, PART_FIELDS, field);
      JsonToken of = json.nextToken();
      switch (field) {
        case "type" -> {
          if (of != JsonToken.VALUE_STRING) {
            throw new InputException("the type of " + description + " must be a string");
          }
          type = json.getText();
        }
        case "serializer" -> serializer = serializer(description, of);
        case "original" ->
            original = of == JsonToken.VALUE_NULL ? null : ByteBuffer.wrap(base64(json.getText()));
        case "data" -> {
          data = of == JsonToken.VALUE_NULL ? null : StrictJson.raw(json, source);
          text =
              of == JsonToken.VALUE_STRING && type != null && !type.equals(JSON)
                  ? json.getText()
                  : null;
          isGiven = true;
        }
        default -> schema.take(field, json);
      }
    }
    if (!isGiven) {
      throw new InputException(description + " has no data: for a null, specify \"data\": null");
    }
    boolean isReadable = serializer == DataFormat.SCHEMA;
    boolean hasSchema = type == null ? isReadable || !schema.isEmpty() : WITH_SCHEMA.contains(type);
    if (serializer != null && (isReadable ? !hasSchema : hasSchema || type != null)) {
      throw new InputException(
          "the serializer %s of the %s conflicts with its type or schema"
              .formatted(serializer, description));
    }
    if (original != null && !isReadable) {
      throw new InputException(
          "the original of the " + description + " requires the serializer schema");
    }
    if (hasSchema) {
      SchemaChoice choice =
          schema.choice(type == null ? null : EmbeddedFormat.valueOf(type).schemaType());
      return new Part(
          new ProduceRequestV3.Form(
              JSON, choice, null, new RecordEncoder.Input(isReadable, original)),
          data);
    }
    if (serializer != null) {
      return new Part(
          new ProduceRequestV3.Form("BINARY", null, null, RecordEncoder.Input.STANDARD),
          data == null ? null : ByteBuffer.wrap(serializer.serialize(text(data, "a string"))));
    }
    String plain = type == null ? JSON : type;
    if (!schema.isEmpty()) {
      throw new InputException(
          "%s is of type %s, which has no schema".formatted(description, Excerpts.of(plain)));
    }
    return new Part(
        new ProduceRequestV3.Form(plain, null, null, RecordEncoder.Input.STANDARD),
        data == null ? null : decoded(description, plain, data, text));
  }

  private DataFormat serializer(String description, JsonToken token) throws IOException {
    if (token != JsonToken.VALUE_STRING) {
      throw new InputException("the serializer of the " + description + " must be a string");
    }
    return DataFormat.named(json.getText());
  }

  /** Decodes data. {@code text} is its string value if already parsed, otherwise null. */
  private static ByteBuffer decoded(
      String description, String type, ByteBuffer data, @Nullable String text) throws IOException {
    return switch (type) {
      case JSON -> data;
      case "STRING" ->
          ByteBuffer.wrap(
              (text == null ? text(data, "a string") : text).getBytes(StandardCharsets.UTF_8));
      case "BINARY" -> ByteBuffer.wrap(base64(text == null ? text(data, "a base64 string") : text));
      default ->
          throw new InputException(
              "%s is of type %s: specify BINARY, STRING, JSON, AVRO, JSONSCHEMA or PROTOBUF"
                  .formatted(description, Excerpts.of(type)));
    };
  }

  private static String text(ByteBuffer data, String expected) throws IOException {
    try (JsonParser again = StrictJson.parser(data)) {
      if (again.nextToken() != JsonToken.VALUE_STRING) {
        throw notData(StandardCharsets.UTF_8.decode(data).toString(), expected);
      }
      return again.getText();
    }
  }

  private static byte[] base64(String text) {
    try {
      return Base64.getDecoder().decode(text);
    } catch (IllegalArgumentException _) {
      throw notData('"' + text + '"', "a valid base64 string");
    }
  }

  private static InputException notData(String data, String expected) {
    return new InputException("data=" + Excerpts.of(data) + " is not " + expected + ".");
  }
}

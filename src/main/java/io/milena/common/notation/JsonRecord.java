package io.milena.common.notation;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The JSON representation of a record. HTTP streams and {@code milena consume --output json} write
 * it, and {@code /produce} and {@code milena produce --input json} read it without loss.
 *
 * <p>Valid UTF-8 is written as a string in {@code key} and {@code value}. Other bytes are written
 * as Base64 in {@code keyBase64} and {@code valueBase64}. On input, a JSON value that is not a
 * string is stored verbatim, and such a key is canonicalized ({@link JsonKey}).
 */
public final class JsonRecord {

  /** A callback that sees every field and handles those that are specific to the caller. */
  @FunctionalInterface
  public interface ExtraFieldHandler {
    /**
     * Offers a field to the caller.
     *
     * @param json the parser, positioned at the field's value
     * @return whether the field was consumed, in which case the parser must be at the end of the
     *     value
     */
    boolean take(String name, JsonParser json) throws IOException;
  }

  private static final List<String> FIELDS =
      List.of(
          "key",
          "value",
          "partition",
          "timestamp",
          "headers",
          "id",
          "topic",
          "offset",
          "timestampType",
          "position");

  private static final List<String> HEADER_FIELDS = List.of("key", "value");

  private final JsonParser json;
  private final byte[] source;
  private final ExtraFieldHandler ownFields;
  private final List<Header> headers = new ArrayList<>(0);
  private @Nullable Integer partition;
  private @Nullable Long timestamp;
  private @Nullable ByteBuffer key;
  private @Nullable ByteBuffer value;
  private int seen;

  private JsonRecord(JsonParser json, byte[] source, ExtraFieldHandler ownFields) {
    this.json = json;
    this.source = source;
    this.ownFields = ownFields;
  }

  /**
   * Parses one record. {@code ownFields} sees the remaining fields even after one has been
   * rejected.
   *
   * @param source one JSON object in UTF-8; the returned record shares this array
   * @param description describes the input in error messages, for example "the line"
   * @throws InputException if the input is not a JSON object, a field is unknown, duplicated or
   *     invalid, or anything follows the object
   */
  public static NewRecord read(byte[] source, String description, ExtraFieldHandler ownFields) {
    try (JsonParser json = StrictJson.parser(source)) {
      json.nextToken();
      NewRecord record = read(json, source, description, ownFields);
      StrictJson.end(json);
      return record;
    } catch (IOException wrong) {
      throw StrictJson.notJson(description, wrong);
    }
  }

  /**
   * Parses one record that is embedded in other JSON.
   *
   * @param json the parser, positioned at the start of the record; on return it is at the end
   * @param source the parser's input; the returned record shares this array
   * @throws IOException if the input is not valid JSON
   */
  public static NewRecord read(
      JsonParser json, byte[] source, String description, ExtraFieldHandler ownFields)
      throws IOException {
    if (json.currentToken() != JsonToken.START_OBJECT) {
      throw new InputException(
          description + " is not a JSON object such as {\"key\": \"k\", \"value\": \"v\"}");
    }
    JsonRecord reading = new JsonRecord(json, source, ownFields);
    InputException rejected = StrictJson.fields(json, reading::take);
    if (rejected != null) {
      throw rejected;
    }
    return new NewRecord(
        reading.partition, reading.timestamp, reading.key, reading.value, reading.headers);
  }

  private void take(String field, JsonToken token) throws IOException {
    seen = StrictJson.once(seen, FIELDS, canonicalName(field));
    if (ownFields.take(field, json)) {
      return;
    }
    switch (field) {
      case "key" -> {
        ByteBuffer data = data(token);
        key = data == null || token == JsonToken.VALUE_STRING ? data : JsonKey.of(data);
      }
      case "keyBase64" -> key = base64(field, token);
      case "value" -> value = data(token);
      case "valueBase64" -> value = base64(field, token);
      case "partition" -> partition = StrictJson.intOrNull(json, field);
      case "timestamp" -> timestamp = StrictJson.timestampOrNull(json);
      case "headers" -> headers(token);
      default -> throw StrictJson.unknown(field);
    }
  }

  /** Maps a Base64 field to its text counterpart, so that specifying both counts as a duplicate. */
  private static String canonicalName(String field) {
    return switch (field) {
      case "keyBase64" -> "key";
      case "valueBase64" -> "value";
      default -> field;
    };
  }

  /** Returns a string as UTF-8, and any other JSON value verbatim. */
  private @Nullable ByteBuffer data(JsonToken token) throws IOException {
    return switch (token) {
      case VALUE_NULL -> null;
      case VALUE_STRING -> ByteBuffer.wrap(json.getText().getBytes(StandardCharsets.UTF_8));
      default -> StrictJson.raw(json, source);
    };
  }

  private ByteBuffer base64(String field, JsonToken token) throws IOException {
    try {
      if (token == JsonToken.VALUE_STRING) {
        return ByteBuffer.wrap(Base64.getDecoder().decode(json.getText()));
      }
    } catch (IllegalArgumentException _) {
      // Reported below.
    }
    throw new InputException(field + " is not Base64");
  }

  private void headers(JsonToken token) throws IOException {
    switch (token) {
      case VALUE_NULL -> {}
      case START_OBJECT -> {
        while (json.nextToken() == JsonToken.FIELD_NAME) {
          add(json.currentName(), data(json.nextToken()));
        }
      }
      case START_ARRAY -> {
        while (json.nextToken() != JsonToken.END_ARRAY) {
          header();
        }
      }
      default -> throw notHeaders();
    }
  }

  /** Reads one header in the list form, which allows repeated names. */
  private void header() throws IOException {
    String name = null;
    ByteBuffer data = null;
    int given = 0;
    if (json.currentToken() != JsonToken.START_OBJECT) {
      throw notHeaders();
    }
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      String field = json.currentName();
      given = StrictJson.once(given, HEADER_FIELDS, canonicalName(field));
      JsonToken token = json.nextToken();
      switch (field) {
        case "key" -> name = token == JsonToken.VALUE_STRING ? json.getText() : null;
        case "value" -> data = data(token);
        case "valueBase64" -> data = base64(field, token);
        default -> throw notHeaders();
      }
    }
    if (name == null) {
      throw notHeaders();
    }
    add(name, data);
  }

  private void add(String name, @Nullable ByteBuffer data) {
    headers.add(new RecordHeader(Utf8.requireWellFormed(name), Utils.toNullableArray(data)));
  }

  private static InputException notHeaders() {
    return new InputException(
        "headers are {\"NAME\": \"VALUE\"}, or a list of {\"key\": \"NAME\", \"value\":"
            + " \"VALUE\"}");
  }

  /** Writes the topic, partition, offset and timestamp, which are the first fields of a record. */
  public static void writePosition(
      JsonGenerator json, String topic, int partition, long offset, long timestampMs)
      throws IOException {
    json.writeStringField("topic", topic);
    json.writeNumberField("partition", partition);
    json.writeNumberField("offset", offset);
    json.writeNumberField("timestamp", timestampMs);
  }

  /**
   * Writes bytes as a string if they are valid UTF-8, and otherwise as Base64 in a field with the
   * suffix {@code Base64}.
   *
   * @param field {@code key} or {@code value}
   */
  public static void writeData(JsonGenerator json, String field, @Nullable ByteBuffer bytes)
      throws IOException {
    if (bytes == null) {
      json.writeNullField(field);
      return;
    }
    String text = Utf8.decode(bytes);
    if (text != null) {
      json.writeStringField(field, text);
    } else {
      json.writeBinaryField(field + "Base64", Utils.toArray(bytes));
    }
  }

  /** Writes the headers as a list, because names may repeat. */
  public static void writeHeaders(JsonGenerator json, Header[] headers) throws IOException {
    json.writeArrayFieldStart("headers");
    for (Header header : headers) {
      json.writeStartObject();
      json.writeStringField("key", header.key());
      writeData(json, "value", Utils.wrapNullable(header.value()));
      json.writeEndObject();
    }
    json.writeEndArray();
  }
}

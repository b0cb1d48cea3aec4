package io.milena.cli.records;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.milena.common.notation.InputException;
import io.milena.common.notation.NewRecord;
import io.milena.common.notation.StrictJson;
import io.milena.common.notation.Utf8;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Parses a record of {@code kcat -J}. kcat copies binary data into its strings unchanged, so a
 * record that is not UTF-8 is parsed with one character for each byte.
 */
final class KcatRecord {

  private final Charset charset;
  private final byte[] source;
  private final List<Header> headers = new ArrayList<>();
  private @Nullable Integer partition;
  private @Nullable Long timestampMs;
  private @Nullable ByteBuffer key;
  private @Nullable ByteBuffer value;
  private boolean hasValue;

  private KcatRecord(byte[] json) {
    boolean isText = Utf8.decode(ByteBuffer.wrap(json)) != null;
    this.charset = isText ? UTF_8 : ISO_8859_1;
    this.source = isText ? json : new String(json, ISO_8859_1).getBytes(UTF_8);
  }

  /** Returns whether the JSON has the fields that kcat always writes. */
  static boolean matches(byte[] json) {
    Set<String> names = new HashSet<>();
    try (JsonParser parser = StrictJson.parser(new KcatRecord(json).source)) {
      if (parser.nextToken() == JsonToken.START_OBJECT) {
        while (parser.nextValue() != JsonToken.END_OBJECT) {
          names.add(parser.currentName());
          parser.skipChildren();
        }
      }
    } catch (IOException _) {
      // Parsing the record reports it.
    }
    return names.containsAll(List.of("topic", "offset", "payload"));
  }

  /**
   * Parses one record, which begins on a line of its file.
   *
   * @throws InputException if it is malformed, or kcat has decoded its key or value
   */
  static NewRecord read(byte[] json, long line) {
    KcatRecord record = new KcatRecord(json);
    try (JsonParser parser = StrictJson.parser(record.source)) {
      InputException rejected =
          parser.nextToken() == JsonToken.START_OBJECT
              ? StrictJson.fields(parser, (name, _) -> record.take(name, parser))
              : null;
      if (rejected != null) {
        throw rejected;
      }
    } catch (IOException wrong) {
      throw StrictJson.notJson("it", wrong, line);
    }
    if (!record.hasValue) {
      throw new InputException("no \"payload\", although the first record is from kcat");
    }
    return new NewRecord(
        record.partition, record.timestampMs, record.key, record.value, record.headers);
  }

  private void take(String name, JsonParser json) throws IOException {
    switch (name) {
      case "topic", "offset", "tstype", "broker" -> json.skipChildren();
      case "partition" -> partition = StrictJson.intOrNull(json, name);
      case "ts" -> timestampMs = StrictJson.timestampOrNull(json);
      case "key" -> key = data(json);
      case "payload" -> {
        value = data(json);
        hasValue = true;
      }
      case "headers" -> headers(json);
      case "key_schema_id", "value_schema_id", "key_error", "payload_error" ->
          throw new InputException(
              "kcat has decoded the record, so a copy would have other bytes: run it without -s");
      default -> throw StrictJson.unknown(name);
    }
  }

  /** Headers are a list of alternating names and values, or an object with a list for each name. */
  private void headers(JsonParser json) throws IOException {
    if (!json.currentToken().isStructStart()) {
      throw notHeaders();
    }
    while (!json.nextToken().isStructEnd()) {
      if (!json.hasToken(JsonToken.VALUE_STRING) && !json.hasToken(JsonToken.FIELD_NAME)) {
        throw notHeaders();
      }
      String name = new String(json.getText().getBytes(charset), UTF_8);
      if (json.nextToken() == JsonToken.START_ARRAY) {
        while (json.nextToken() != JsonToken.END_ARRAY) {
          headers.add(new RecordHeader(name, Utils.toNullableArray(data(json))));
        }
      } else if (json.currentToken().isScalarValue()) {
        headers.add(new RecordHeader(name, Utils.toNullableArray(data(json))));
      } else {
        throw notHeaders();
      }
    }
  }

  private static InputException notHeaders() {
    return new InputException("the headers are not a list of names and values, as kcat writes it");
  }

  private @Nullable ByteBuffer data(JsonParser json) throws IOException {
    if (json.hasToken(JsonToken.VALUE_NULL)) {
      return null;
    }
    String text =
        json.hasToken(JsonToken.VALUE_STRING)
            ? json.getText()
            : Utils.utf8(StrictJson.raw(json, source));
    if (charset.equals(ISO_8859_1) && !charset.newEncoder().canEncode(text)) {
      throw new InputException("it mixes binary data with Unicode escapes, which kcat does not");
    }
    return ByteBuffer.wrap(text.getBytes(charset));
  }
}

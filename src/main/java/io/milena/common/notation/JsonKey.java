package io.milena.common.notation;

import com.fasterxml.jackson.core.JsonGenerationException;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;

/**
 * Canonicalizes JSON keys. Partitioning and compaction compare the bytes of a key, but the same
 * JSON value has many representations: {@code {"id": 1}} and {@code {"id":1}}, or {@code
 * "caf\u00e9"} and {@code "café"}. The canonical form is the one that the REST Proxy writes with
 * Jackson: no white space, UTF-8 instead of escapes, and fields in their original order. As an
 * exception, a number that a {@code double} cannot represent keeps its digits.
 */
public final class JsonKey {

  private JsonKey() {}

  /**
   * Returns the canonical form of a key.
   *
   * @param json a single JSON value that has already been validated; a string includes its quotes
   * @return the same buffer if it is a plain string or integer, otherwise a new one
   * @throws InputException if the key has a duplicate field or an unpaired surrogate
   */
  public static ByteBuffer of(ByteBuffer json) {
    if (isPlain(json)) {
      return json;
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(json.remaining());
    try (JsonParser from = StrictJson.parser(json);
        JsonGenerator to = StrictJson.generator(bytes)) {
      to.enable(JsonGenerator.Feature.STRICT_DUPLICATE_DETECTION);
      for (JsonToken token = from.nextToken(); token != null; token = from.nextToken()) {
        copy(token, from, to);
      }
    } catch (JsonGenerationException twice) {
      throw new InputException("the key has a duplicate field: " + twice.getOriginalMessage());
    } catch (IOException invalid) {
      throw StrictJson.notJson("the key", invalid);
    }
    return ByteBuffer.wrap(bytes.toByteArray());
  }

  /**
   * Returns whether the key is a string without escapes or a non-negative integer, as most keys
   * are.
   */
  private static boolean isPlain(ByteBuffer json) {
    byte first = json.get(json.position());
    for (int i = json.position(); i < json.limit(); i++) {
      byte each = json.get(i);
      if (first == '"' ? each == '\\' : each < '0' || each > '9') {
        return false;
      }
    }
    return true;
  }

  private static void copy(JsonToken token, JsonParser from, JsonGenerator to) throws IOException {
    switch (token) {
      case START_OBJECT -> to.writeStartObject();
      case END_OBJECT -> to.writeEndObject();
      case START_ARRAY -> to.writeStartArray();
      case END_ARRAY -> to.writeEndArray();
      case FIELD_NAME -> to.writeFieldName(Utf8.requireWellFormed(from.currentName()));
      case VALUE_STRING -> to.writeString(Utf8.requireWellFormed(from.getText()));
      case VALUE_NUMBER_INT -> to.writeNumber(from.getText().equals("-0") ? "0" : from.getText());
      case VALUE_NUMBER_FLOAT -> to.writeNumber(number(from.getText()));
      default -> to.writeRawValue(from.getText());
    }
  }

  private static String number(String text) {
    double value = Double.parseDouble(text);
    String spelt = Double.toString(value);
    try {
      return Double.isFinite(value) && new BigDecimal(spelt).compareTo(new BigDecimal(text)) == 0
          ? spelt
          : text;
    } catch (NumberFormatException _) {
      return text; // The exponent is too large for BigDecimal.
    }
  }
}

package io.milena.common.notation;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.io.JsonEOFException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/** Parses JSON input strictly, so that no part of it is silently changed or dropped. */
public final class StrictJson {

  /** A callback for one field of an object. */
  @FunctionalInterface
  public interface Field {
    /**
     * Consumes the field's value.
     *
     * @param value the first token of the value, at which the parser is positioned
     * @throws InputException if the field is rejected
     */
    void take(String name, JsonToken value) throws IOException;
  }

  /** Matches the unexpected character or word that Jackson quotes in a parse error. */
  private static final Pattern FOUND = Pattern.compile("^[^']*'(.+?)'(?: \\(code|:)");

  /** The maximum length of client input that is quoted in an error message. */
  private static final int SHARED_NAMES_INPUT_BYTES_MAX = 2048;

  /** The string length is not limited here, because callers limit the size of the whole input. */
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          // Canonical keys contain characters, not escapes.
          .enable(JsonWriteFeature.COMBINE_UNICODE_SURROGATES_IN_UTF8)
          .streamReadConstraints(
              StreamReadConstraints.builder().maxStringLength(Integer.MAX_VALUE).build())
          .build();

  /** A parser that rejects strings that cannot be encoded as UTF-8. */
  private static final class StrictTextParser extends JsonParserDelegate {

    StrictTextParser(JsonParser json) {
      super(json);
    }

    @Override
    public String getText() throws IOException {
      return Utf8.requireWellFormed(super.getText());
    }
  }

  private StrictJson() {}

  /**
   * Creates a parser, which the caller must close.
   *
   * @param source JSON in UTF-8
   * @return a parser that throws {@link InputException} for a string with an unpaired surrogate
   * @throws IOException if the source is not valid UTF-8
   */
  public static JsonParser parser(byte[] source) throws IOException {
    if (!Utf8.isValid(source)) {
      throw new CharacterCodingException();
    }
    return new StrictTextParser(factoryFor(JSON, source.length).createParser(source));
  }

  /** Creates a parser for part of an input that has already been validated. */
  public static JsonParser parser(ByteBuffer source) throws IOException {
    return new StrictTextParser(
        factoryFor(JSON, source.remaining())
            .createParser(
                source.array(), source.arrayOffset() + source.position(), source.remaining()));
  }

  /**
   * Returns the factory for an input. A factory retains thousands of the names that it has parsed,
   * however long they are, so a large input gets its own.
   */
  static JsonFactory factoryFor(JsonFactory shared, int inputBytes) {
    return inputBytes <= SHARED_NAMES_INPUT_BYTES_MAX ? shared : shared.copy();
  }

  /** Creates a UTF-8 generator, which the caller must close. */
  public static JsonGenerator generator(OutputStream out) throws IOException {
    return JSON.createGenerator(out);
  }

  /**
   * Returns an exception that describes a parse error and its position without parser jargon.
   *
   * @param description describes the input in the message
   */
  public static InputException notJson(String description, IOException wrong) {
    return notJson(description, wrong, 1);
  }

  /** Like {@link #notJson(String, IOException)}, for an input that begins on a later line. */
  public static InputException notJson(String description, IOException wrong, long firstLine) {
    if (!(wrong instanceof JsonProcessingException parsing)) {
      return new InputException(
          description + " is not UTF-8, which JSON requires: send binary data as Base64");
    }
    JsonLocation at = parsing.getLocation();
    String location =
        at == null
            ? ""
            : (at.getLineNr() == 1 ? " at " : " at line " + (firstLine - 1 + at.getLineNr()) + ", ")
                + "column "
                + at.getColumnNr();
    return new InputException(description + " is not JSON: " + reason(parsing) + location);
  }

  private static String reason(JsonProcessingException wrong) {
    if (wrong instanceof JsonEOFException) {
      return "it ends before it is complete";
    }
    if (wrong instanceof StreamConstraintsException) {
      return "it is nested too deeply, or a number or name is too long";
    }
    if (wrong.getOriginalMessage().matches("(Unexpected low|Broken) surrogate .*")) {
      return "a field name has an unpaired surrogate";
    }
    Matcher found = FOUND.matcher(wrong.getOriginalMessage());
    return found.find() ? "unexpected " + Excerpts.of(found.group(1)) : "syntax error";
  }

  /**
   * Returns the original bytes of the parser's current value, validated but not reserialized. On
   * return, the parser is at the end of the value.
   *
   * @param source the parser's input; the result shares this array
   */
  public static ByteBuffer raw(JsonParser json, byte[] source) throws IOException {
    long from = json.currentTokenLocation().getByteOffset();
    if (from < 0) {
      // Jackson also reads UTF-16 and UTF-32, but reports no byte offsets for them.
      throw new InputException("JSON has to be in UTF-8");
    }
    return ByteBuffer.wrap(source, (int) from, lengthBytes(json, from));
  }

  private static int lengthBytes(JsonParser json, long from) throws IOException {
    JsonToken token = json.currentToken();
    if (token.isScalarValue() && token != JsonToken.VALUE_STRING) {
      // Numbers and literals are ASCII, so their text length equals their length in bytes.
      return json.getTextLength();
    }
    json.skipChildren();
    json.finishToken();
    return (int) (json.currentLocation().getByteOffset() - from);
  }

  /**
   * Passes every field of the object at the parser's position to the callback, continuing after a
   * rejected field.
   *
   * @return the exception for the first rejected field, or null if there is none
   * @throws IOException if the input is not valid JSON
   */
  @SuppressWarnings("ReferenceEquality") // Parsing contexts are compared by identity.
  public static @Nullable InputException fields(JsonParser json, Field field) throws IOException {
    JsonStreamContext object = json.getParsingContext();
    InputException first = null;
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      String name = json.currentName();
      try {
        field.take(name, json.nextToken());
      } catch (InputException e) {
        first = first == null ? e : first;
        while (json.getParsingContext() != object) {
          json.nextToken();
        }
      }
    }
    return first;
  }

  /**
   * Records that an object has a field and rejects duplicates, since one of them would be silently
   * lost.
   *
   * @param seen the result of this method for the previous field, or 0 for the first
   * @param known the allowed field names, at most 31
   * @throws InputException if the field is a duplicate
   */
  public static int once(int seen, List<String> known, String field) {
    int index = known.indexOf(field);
    if (index < 0) {
      return seen;
    }
    if ((seen >> index & 1) != 0) {
      throw new InputException("duplicate field " + field + ": send it only once");
    }
    return seen | 1 << index;
  }

  /**
   * Returns the parser's current value as an integer, or null for a JSON null.
   *
   * @throws InputException if it is not an integer or does not fit in an {@code int}
   */
  public static @Nullable Integer intOrNull(JsonParser json, String field) throws IOException {
    Long number = longOrNull(json, field);
    if (number != null && number != number.intValue()) {
      throw new InputException(field + " is " + number + ", which is too large");
    }
    return number == null ? null : number.intValue();
  }

  /** Like {@link #intOrNull}, for a {@code long}. */
  public static @Nullable Long longOrNull(JsonParser json, String field) throws IOException {
    JsonToken token = json.currentToken();
    if (token == JsonToken.VALUE_NULL) {
      return null;
    }
    if (token == JsonToken.VALUE_NUMBER_INT) {
      try {
        return Long.valueOf(json.getText());
      } catch (NumberFormatException _) {
        // Reported below.
      }
    }
    throw new InputException(field + " is not a whole number, or is too large");
  }

  /**
   * Returns the parser's current value as a timestamp in epoch milliseconds. Returns null for a
   * JSON null and for -1, which marks records from old clients that have no timestamp.
   *
   * @throws InputException if it is not a valid timestamp
   */
  public static @Nullable Long timestampOrNull(JsonParser json) throws IOException {
    Long timestamp = longOrNull(json, "timestamp");
    return timestamp == null || timestamp == RecordBatch.NO_TIMESTAMP ? null : timestamp(timestamp);
  }

  /**
   * Validates a timestamp and returns it.
   *
   * @throws InputException if it is negative, which Kafka records do not allow
   */
  public static long timestamp(long timestampMs) {
    if (timestampMs < 0) {
      throw new InputException(
          "timestamp is %d: it is in milliseconds since 1970".formatted(timestampMs));
    }
    return timestampMs;
  }

  /** Returns the exception for an unknown field, which is either misspelled or unsupported. */
  public static InputException unknown(String field) {
    return new InputException("Unrecognized field: " + Excerpts.of(field));
  }

  /**
   * Checks that the source is exactly one JSON value.
   *
   * @param firstLine the line of its file on which the source begins
   * @throws InputException if it is not
   */
  public static void require(byte[] source, String description, long firstLine) {
    try (JsonParser json = parser(source)) {
      if (json.nextToken() == null) {
        throw new InputException(description + " is empty, but must be JSON");
      }
      json.skipChildren();
      end(json);
    } catch (IOException wrong) {
      throw notJson(description, wrong, firstLine);
    }
  }

  /** Checks that nothing follows the single JSON value of a request body or message. */
  public static void end(JsonParser json) throws IOException {
    if (json.nextToken() != null) {
      throw new InputException(
          "unexpected content after the JSON object: send one object at a time");
    }
  }
}

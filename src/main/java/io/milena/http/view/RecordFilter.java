package io.milena.http.view;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.milena.common.notation.DataFormat;
import io.milena.common.notation.Excerpts;
import io.milena.common.notation.FieldCondition;
import io.milena.common.notation.FieldFilterParser;
import io.milena.common.notation.InputException;
import io.milena.common.notation.JsonEscapes;
import io.milena.common.notation.JsonKey;
import io.milena.common.notation.StrictJson;
import io.milena.http.HttpFailure;
import io.milena.storage.batch.OversizedRecordException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Selects the records that have any of the given keys, if there are any, and that match all given
 * header, text and field conditions. Filters are data, never executable code.
 */
public final class RecordFilter {

  private final List<ByteBuffer> keys = new ArrayList<>();
  private final List<HeaderCondition> headers;
  private final List<String> foldedTexts;
  private final List<FieldCondition> fields;

  /**
   * A header condition.
   *
   * @param name the header name
   * @param values the accepted encodings of its value; empty for any value
   */
  private record HeaderCondition(String name, List<ByteBuffer> values) {

    private static final Pattern OTHER_SYNTAX = Pattern.compile("^$|[!<>~*]|:\\s|^['\"]");

    static HeaderCondition parse(String text) {
      String[] parts = text.split("==?", 2);
      if (OTHER_SYNTAX.matcher(parts[0].strip()).find()) {
        throw HttpFailure.badRequest(
            "Invalid header filter '%s': use NAME or NAME=VALUE".formatted(Excerpts.of(text)));
      }
      List<ByteBuffer> values = new ArrayList<>();
      if (parts.length == 2) {
        String bare = parts[1].strip().replaceFirst("(?s)^([\"'])(.*)\\1$", "$2");
        // The value may itself begin with an equals sign.
        Stream.of(text.substring(parts[0].length() + 1), bare)
            .forEach(value -> values.addAll(DataFormat.encodings(value)));
      }
      return new HeaderCondition(parts[0].strip(), values);
    }

    boolean isIn(Header[] present) {
      for (Header header : present) {
        if (header.key().strip().equals(name)
            && (values.isEmpty() || values.contains(Utils.wrapNullable(header.value())))) {
          return true;
        }
      }
      return false;
    }
  }

  /**
   * Creates a filter that applies to records as they are displayed.
   *
   * @param query returns all values of a parameter: {@code key} (text, or JSON in any equivalent
   *     form), {@code keyBase64}, {@code header}, {@code text} and {@code field}
   * @throws HttpFailure 400 if a parameter is invalid
   */
  public RecordFilter(Function<String, List<String>> query) {
    query.apply("key").forEach(key -> addSpellings(key, keys));
    query.apply("keyBase64").forEach(key -> keys.add(base64(key)));
    headers = query.apply("header").stream().map(HeaderCondition::parse).toList();
    foldedTexts =
        query.apply("text").stream()
            .filter(text -> !text.isEmpty())
            .map(RecordFilter::folded)
            .toList();
    try {
      fields =
          query.apply("field").stream()
              .flatMap(each -> FieldFilterParser.parse(each).stream())
              .toList();
    } catch (InputException invalid) {
      throw HttpFailure.of(invalid);
    }
  }

  /**
   * Adds the encodings of a key: {@code k} also matches {@code "k"}, its form when sent as JSON.
   */
  private static void addSpellings(String key, List<ByteBuffer> wanted) {
    wanted.addAll(DataFormat.encodings(key));
    try {
      ByteArrayOutputStream quoted = new ByteArrayOutputStream();
      try (JsonGenerator json = StrictJson.generator(quoted)) {
        json.writeString(key);
      }
      wanted.add(ByteBuffer.wrap(quoted.toByteArray()));
      byte[] sent = key.getBytes(StandardCharsets.UTF_8);
      try (JsonParser json = StrictJson.parser(sent)) {
        if (json.nextToken() != null) {
          ByteBuffer value = StrictJson.raw(json, sent);
          StrictJson.end(json);
          wanted.add(JsonKey.of(value));
        }
      }
    } catch (IOException | InputException _) {
      // The key is not JSON, which is the common case.
    }
  }

  private static ByteBuffer base64(String key) {
    try {
      // A plus sign in a URL means a space.
      return ByteBuffer.wrap(Base64.getDecoder().decode(key.replace(' ', '+')));
    } catch (IllegalArgumentException _) {
      throw HttpFailure.badRequest("keyBase64 is '" + key + "', which is not Base64");
    }
  }

  /** Returns, for each field that this filter tests, the condition that it exists. */
  public List<FieldCondition> requiredFields() {
    return fields.stream().map(FieldCondition::existence).distinct().toList();
  }

  /** Returns the conditions that a field of another type can neither satisfy nor contradict. */
  public List<FieldCondition> orderings() {
    return fields.stream().filter(FieldCondition::isOrdering).toList();
  }

  /**
   * Returns whether a record matches. The cheapest conditions are checked first. A record that is
   * too large to be checked matches, so that the reader learns of it.
   */
  public boolean accepts(DecodedRecord record) {
    try {
      return matches(record, record::matches);
    } catch (OversizedRecordException _) {
      return true;
    }
  }

  /**
   * Returns the comparison that cannot be applied to a record, if the filter has rejected the
   * record for no other reason.
   */
  public Optional<FieldCondition> undecided(DecodedRecord record) {
    return fields.stream()
        .filter(field -> field.isOrdering() && record.isIncomparable(field))
        .findFirst()
        .filter(
            _ -> matches(record, field -> record.matches(field) || record.isIncomparable(field)));
  }

  private boolean matches(DecodedRecord record, Predicate<FieldCondition> isSatisfied) {
    if (!keys.isEmpty() && !hasKey(record)) {
      return false;
    }
    for (HeaderCondition header : headers) {
      if (!header.isIn(record.stored().headers())) {
        return false;
      }
    }
    for (FieldCondition field : fields) {
      if (!isSatisfied.test(field)) {
        return false;
      }
    }
    return foldedTexts.isEmpty() || hasTexts(record);
  }

  private boolean hasKey(DecodedRecord record) {
    if (keys.contains(record.stored().key()) || keys.contains(record.key().bytes())) {
      return true;
    }
    // A decoded key such as 12.50 is spelled differently from the canonical 12.5.
    ByteBuffer json = record.key().bytes();
    if (json == null
        || (record.key().schema() == null && record.key().format() != DataFormat.CONNECT)) {
      return false;
    }
    try {
      return keys.contains(JsonKey.of(json)) || hasOnlyField(Utils.toArray(json));
    } catch (IOException | InputException _) {
      return false;
    }
  }

  /** Users know the key of a row as the value of its only column. */
  private boolean hasOnlyField(byte[] key) throws IOException {
    try (JsonParser json = StrictJson.parser(key)) {
      return json.nextToken() == JsonToken.START_OBJECT
          && json.nextFieldName() != null
          && json.nextToken().isScalarValue()
          && keys.contains(JsonKey.of(StrictJson.raw(json, key)))
          && json.nextToken() == JsonToken.END_OBJECT;
    }
  }

  private boolean hasTexts(DecodedRecord record) {
    List<String> missing = new ArrayList<>(foldedTexts);
    removeFound(missing, record.key().bytes());
    removeFound(missing, record.value().bytes());
    for (Header header : record.stored().headers()) {
      missing.removeIf(folded(header.key())::contains);
      removeFound(missing, Utils.wrapNullable(header.value()));
    }
    return missing.isEmpty();
  }

  /** Finds text amid binary data, and in JSON that escapes characters, as Python's does. */
  private static void removeFound(List<String> missing, @Nullable ByteBuffer bytes) {
    if (bytes == null || missing.isEmpty()) {
      return;
    }
    String text = Utils.utf8(bytes);
    missing.removeIf(folded(text)::contains);
    if (!missing.isEmpty() && text.indexOf('\\') >= 0) {
      missing.removeIf(folded(JsonEscapes.resolve(text))::contains);
    }
  }

  /** Folds case per character, because String's case mapping depends on neighboring characters. */
  private static String folded(String text) {
    char[] letters = text.toCharArray();
    for (int i = 0; i < letters.length; i++) {
      letters[i] = Character.toLowerCase(Character.toUpperCase(letters[i]));
    }
    return new String(letters);
  }
}

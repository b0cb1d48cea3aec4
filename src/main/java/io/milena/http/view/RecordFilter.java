package io.milena.http.view;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import io.milena.http.HttpFailure;
import io.milena.notation.InputException;
import io.milena.notation.JsonKey;
import io.milena.notation.SentJson;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Which records a reader wants: those with one of some keys, if it names any, and with all of some
 * headers, texts and fields. Filters are data, never programs.
 */
public final class RecordFilter {

  private final List<ByteBuffer> keys = new ArrayList<>();
  private final List<WantedHeader> headers;
  private final List<String> foldedTexts;
  private final List<WantedField> fields;

  /**
   * @param name of the header
   * @param value in UTF-8, or null for any
   */
  @SuppressWarnings("ArrayRecordComponent") // Compared here only.
  private record WantedHeader(String name, byte @Nullable [] value) {

    static WantedHeader parse(String text) {
      int equals = text.indexOf('=');
      return equals < 0
          ? new WantedHeader(text, null)
          : new WantedHeader(
              text.substring(0, equals),
              text.substring(equals + 1).getBytes(StandardCharsets.UTF_8));
    }

    boolean isIn(Header[] present) {
      for (Header header : present) {
        if (header.key().equals(name) && (value == null || Arrays.equals(value, header.value()))) {
          return true;
        }
      }
      return false;
    }
  }

  /**
   * The filter for what a person sees of records.
   *
   * @param query all values of a parameter: {@code key} (as text, or as JSON in any spelling),
   *     {@code keyBase64}, {@code header}, {@code text} and {@code field}
   * @throws HttpFailure 400 for one that cannot be read
   */
  public RecordFilter(Function<String, List<String>> query) {
    query.apply("key").forEach(key -> addSpellings(key, keys));
    query.apply("keyBase64").forEach(key -> keys.add(base64(key)));
    headers = query.apply("header").stream().map(WantedHeader::parse).toList();
    foldedTexts =
        query.apply("text").stream()
            .filter(text -> !text.isEmpty())
            .map(RecordFilter::folded)
            .toList();
    fields = query.apply("field").stream().map(WantedField::parse).toList();
  }

  /** The key {@code k} is that in the log, or {@code "k"} with quotes where it was sent as JSON. */
  private static void addSpellings(String key, List<ByteBuffer> wanted) {
    wanted.add(ByteBuffer.wrap(key.getBytes(StandardCharsets.UTF_8)));
    try {
      ByteArrayOutputStream quoted = new ByteArrayOutputStream();
      try (JsonGenerator json = SentJson.generator(quoted)) {
        json.writeString(key);
      }
      wanted.add(ByteBuffer.wrap(quoted.toByteArray()));
      byte[] sent = key.getBytes(StandardCharsets.UTF_8);
      try (JsonParser json = SentJson.parser(sent)) {
        if (json.nextToken() != null) {
          ByteBuffer value = SentJson.raw(json, sent);
          SentJson.end(json);
          wanted.add(JsonKey.of(value));
        }
      }
    } catch (IOException | InputException _) {
      // It is no JSON, as most keys.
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

  /** Whether the reader wants a record; what is cheap is asked first. */
  public boolean accepts(ShownRecord record) {
    if (!keys.isEmpty()
        && !keys.contains(record.stored().key())
        && !keys.contains(record.key().bytes())) {
      return false;
    }
    for (WantedHeader header : headers) {
      if (!header.isIn(record.stored().headers())) {
        return false;
      }
    }
    for (WantedField field : fields) {
      if (!field.isIn(record.value().bytes())) {
        return false;
      }
    }
    return foldedTexts.isEmpty() || hasTexts(record);
  }

  private boolean hasTexts(ShownRecord record) {
    List<String> missing = new ArrayList<>(foldedTexts);
    missing.removeIf(folded(record.key().bytes())::contains);
    missing.removeIf(folded(record.value().bytes())::contains);
    for (Header header : record.stored().headers()) {
      missing.removeIf(folded(header.key())::contains);
      missing.removeIf(folded(Utils.wrapNullable(header.value()))::contains);
    }
    return missing.isEmpty();
  }

  /** Text is found amid bytes that are none, too. */
  private static String folded(@Nullable ByteBuffer bytes) {
    return bytes == null ? "" : folded(Utils.utf8(bytes));
  }

  /** In one case, letter by letter: what String does to a letter depends on its neighbours. */
  private static String folded(String text) {
    char[] letters = text.toCharArray();
    for (int i = 0; i < letters.length; i++) {
      letters[i] = Character.toLowerCase(Character.toUpperCase(letters[i]));
    }
    return new String(letters);
  }
}

package io.milena.connect.search;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.connect.errors.DataException;

/**
 * Keeps Debezium's placeholder out of the index. PostgreSQL omits a large (TOASTed) value from its
 * log when an update does not change it, and Debezium writes a placeholder instead. The value in
 * the stored document is therefore still current.
 */
final class UnavailableValues {

  private static final String PLACEHOLDER = "__debezium_unavailable_value";
  private static final byte[] BYTES = PLACEHOLDER.getBytes(UTF_8);

  /** The placeholder in text, binary and UUID columns. */
  private static final List<String> TEXTS =
      List.of(
          PLACEHOLDER,
          Base64.getEncoder().encodeToString(BYTES),
          HexFormat.of().formatHex(BYTES),
          UUID.nameUUIDFromBytes(BYTES).toString());

  /** The placeholder in an array of integers. */
  private static final String NUMBERS = Arrays.toString(BYTES).replace(" ", "");

  private static final String HSTORE = "{\"%1$s\":\"%1$s\"}".formatted(PLACEHOLDER);

  private UnavailableValues() {}

  /** Returns whether a JSON document has a field whose whole value is the placeholder. */
  static boolean occurIn(String source) {
    // The text search spares ordinary documents the parsing.
    return (source.contains(NUMBERS) || TEXTS.stream().anyMatch(source::contains))
        && occurIn(parse(source));
  }

  /**
   * Replaces each placeholder with the value of the same field in the stored document.
   *
   * @param stored a missing node if the index has no such document
   * @throws DataException if the stored document lacks such a value
   */
  static String restore(String source, JsonNode stored) {
    JsonNode document = parse(source);
    restore(document, stored);
    return document.toString();
  }

  private static void restore(JsonNode document, JsonNode stored) {
    for (Map.Entry<String, JsonNode> field : document.properties()) {
      JsonNode known = stored.path(field.getKey());
      if (!isPlaceholder(field.getValue())) {
        restore(field.getValue(), known);
      } else if (known.isMissingNode() || known.isNull() || isPlaceholder(known)) {
        throw new DataException(
            "the database did not log the unchanged value of '%s', and the sink cannot read it from the index: run ALTER TABLE ... REPLICA IDENTITY FULL in PostgreSQL and update the row"
                .formatted(field.getKey()));
      } else {
        ((ObjectNode) document).set(field.getKey(), known);
      }
    }
  }

  private static boolean occurIn(JsonNode document) {
    return document.properties().stream()
        .map(Map.Entry::getValue)
        .anyMatch(value -> isPlaceholder(value) || occurIn(value));
  }

  private static boolean isPlaceholder(JsonNode value) {
    String text = value.isTextual() ? value.asText() : value.toString();
    return TEXTS.contains(text)
        || Stream.of(NUMBERS, HSTORE).anyMatch(text::equals)
        || (value.isArray() && value.size() == 1 && isPlaceholder(value.get(0)));
  }

  private static JsonNode parse(String source) {
    try {
      return SearchEngine.JSON.readTree(source);
    } catch (JsonProcessingException failure) {
      throw new DataException(failure.getOriginalMessage());
    }
  }
}

package io.milena.schema.type;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.milena.common.budget.RecordLimits;
import java.math.BigDecimal;

/**
 * Parses untrusted JSON. Numbers keep their full precision, and input that would be expensive to
 * store or to compute with is rejected.
 */
public final class ExactJson {

  /** Arithmetic with 1e999999999 takes hours. */
  private static final int EXPONENT_MAX = 1_000;

  private static final int DEPTH_MAX = 500;

  private static final long TOKENS_MAX = Math.min(500_000, RecordLimits.JSON_TOKENS_MAX);

  private static final JsonMapper JSON =
      JsonMapper.builder(
              JsonFactory.builder()
                  // The shared table of names would retain thousands of long ones.
                  .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                  .streamReadConstraints(
                      StreamReadConstraints.builder()
                          .maxNestingDepth(DEPTH_MAX)
                          .maxTokenCount(TOKENS_MAX)
                          .build())
                  .build())
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .build();

  private ExactJson() {}

  /** Parses a text that consists of exactly one JSON value. */
  public static JsonNode read(String text) throws JsonProcessingException {
    try {
      JsonNode value = JSON.readValue(text, JsonNode.class);
      checkNumbers(value);
      return value;
    } catch (NumberFormatException _) {
      throw outOfRange();
    }
  }

  /** Returns the JSON with the fields of every object sorted by name. */
  static String sorted(String json) {
    try {
      return JSON.writer()
          .with(JsonNodeFeature.WRITE_PROPERTIES_SORTED)
          .writeValueAsString(read(json));
    } catch (JsonProcessingException _) {
      return json; // Avro's parser is more lenient than this one.
    }
  }

  /** Returns whether a text is a number that is cheap to compute with. */
  public static boolean isBoundedNumber(String text) {
    try {
      return text.length() <= StreamReadConstraints.DEFAULT_MAX_NUM_LEN
          && isWithinLimits(new BigDecimal(text));
    } catch (NumberFormatException _) {
      return false;
    }
  }

  private static boolean isWithinLimits(BigDecimal number) {
    return Math.abs((long) number.scale()) <= EXPONENT_MAX;
  }

  private static void checkNumbers(JsonNode value) throws JsonProcessingException {
    if (value.isBigDecimal() && !isWithinLimits(value.decimalValue())) {
      throw outOfRange();
    }
    for (JsonNode each : value) {
      checkNumbers(each);
    }
  }

  private static JsonProcessingException outOfRange() {
    return new StreamConstraintsException("a number has an exponent beyond " + EXPONENT_MAX);
  }
}

package io.milena.schema.type;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.SerializableString;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.std.JsonNodeDeserializer;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.common.budget.RecordLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import org.jspecify.annotations.Nullable;

/**
 * Parses untrusted JSON. Numbers keep their full precision, and input that would be expensive to
 * store or to compute with is rejected.
 */
public final class ExactJson {

  /** Arithmetic with 1e999999999 takes hours. */
  private static final int EXPONENT_MAX = 1_000;

  /** The largest scale of a decimal in a record. That of PostgreSQL's NUMERIC is 16,383. */
  public static final int DATA_SCALE_MAX = 20_000;

  /** PostgreSQL's NUMERIC has up to 147,455 digits. */
  public static final int DATA_DIGITS_MAX = 150_000;

  private static final int EXPANSION_MAX = 1_000_000;
  private static final long STRIPPING_MAX = 500_000_000;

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

  private static final JsonMapper DATA =
      JsonMapper.builder(
              JsonFactory.builder()
                  .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                  .enable(StreamReadFeature.USE_FAST_BIG_NUMBER_PARSER)
                  .streamReadConstraints(
                      JSON.getFactory()
                          .streamReadConstraints()
                          .rebuild()
                          .maxNumberLength(DATA_DIGITS_MAX)
                          .build())
                  .build())
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .build();

  private static final ObjectReader DATA_TREES = DATA.readerFor(JsonNode.class);
  private static final UniqueTrees UNIQUE_TREES = new UniqueTrees();

  /** Reads a value from its first token, which is the parser's current one, to its last. */
  public interface ValueReader<T> {
    /** Returns what the value means to the caller. */
    T read(JsonParser in) throws IOException;
  }

  private ExactJson() {}

  /**
   * Like {@link #read}, but for the data of a record. Its numbers may be as large as a database's,
   * and -0.0 keeps its sign.
   */
  public static JsonNode readData(String text) throws JsonProcessingException {
    return readData(text, in -> DATA_TREES.<JsonNode>readValue(in));
  }

  /**
   * Like {@link #readData(String)}, but passes the tokens to a reader instead of building a tree.
   */
  public static <T> T readData(String text, ValueReader<T> reader) throws JsonProcessingException {
    try (JsonParser in = new DataParser(DATA.createParser(text))) {
      if (in.nextToken() == null) {
        throw new JsonParseException(in, "it is empty");
      }
      T value = reader.read(in);
      if (in.nextToken() != null) {
        throw new JsonParseException(in, "more text follows its first value");
      }
      return value;
    } catch (JsonProcessingException malformed) {
      throw malformed;
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    } catch (NumberFormatException _) {
      throw outOfRange();
    }
  }

  /** A {@link ValueReader} that only applies the limits. It returns the value's last token. */
  public static JsonToken skipData(JsonParser in) throws IOException {
    for (JsonToken token = in.currentToken(); ; token = in.nextToken()) {
      if (token == JsonToken.VALUE_NUMBER_FLOAT && !isShortAndPlain(in)) {
        var _ = in.getNumberTypeFP();
      } else if (token == JsonToken.VALUE_NUMBER_INT) {
        ((DataParser) in).countTrailingZeros();
      }
      if (in.getParsingContext().inRoot()) {
        return token;
      }
    }
  }

  /** Returns whether the current number is within the limits because of its text alone. */
  private static boolean isShortAndPlain(JsonParser in) throws IOException {
    char[] text = in.getTextCharacters();
    int end = in.getTextOffset() + in.getTextLength();
    for (int i = in.getTextOffset(); i < end; i++) {
      if (text[i] == 'e' || text[i] == 'E') {
        return false;
      }
    }
    return in.getTextLength() <= EXPONENT_MAX;
  }

  /**
   * A {@link ValueReader} that returns a tree. It may also read one part of a value after another.
   *
   * @throws JsonParseException if an object has a field twice, of which a tree would keep one
   */
  public static JsonNode uniqueTree(JsonParser in) throws IOException {
    return UNIQUE_TREES.deserialize(in, ((DataParser) in).context());
  }

  @SuppressWarnings("serial")
  private static final class UniqueTrees extends JsonNodeDeserializer {
    @Override
    protected void _handleDuplicateField(
        JsonParser in,
        DeserializationContext context,
        JsonNodeFactory nodes,
        String name,
        ObjectNode object,
        JsonNode first,
        JsonNode second)
        throws IOException {
      throw new JsonParseException(in, "field '%s' is given twice".formatted(name));
    }
  }

  private static final class DataParser extends JsonParserDelegate {
    private @Nullable DeserializationContext context;

    /** The digits that the exponents of large numbers may still add. */
    private long expansionLeft = EXPANSION_MAX;

    /** The remaining work for stripping trailing zeros, each of which divides the whole number. */
    private long strippingLeft = STRIPPING_MAX;

    DataParser(JsonParser parser) {
      super(parser);
    }

    /** An {@code ObjectReader} would create a context for each part that it reads. */
    private DeserializationContext context() {
      if (context == null) {
        context =
            ((DefaultDeserializationContext) DATA.getDeserializationContext())
                .createInstance(DATA.getDeserializationConfig(), this, null);
      }
      return context;
    }

    /** Only the delegate recognizes an expected name without creating a string. */
    @Override
    public boolean nextFieldName(SerializableString expected) throws IOException {
      return delegate.nextFieldName(expected);
    }

    private void countTrailingZeros() throws IOException {
      if (getTextLength() > StreamReadConstraints.DEFAULT_MAX_NUM_LEN) {
        String digits = getText().split("[eE]", -1)[0].replace(".", "");
        int end = digits.length();
        while (end > 0 && digits.charAt(end - 1) == '0') {
          end--;
        }
        strippingLeft -= (long) (digits.length() - end) * digits.length();
        if (strippingLeft < 0) {
          throw new StreamConstraintsException("its numbers end in too many zeros");
        }
      }
    }

    @Override
    public BigInteger getBigIntegerValue() throws IOException {
      countTrailingZeros();
      return super.getBigIntegerValue();
    }

    @Override
    public NumberTypeFP getNumberTypeFP() throws IOException {
      countTrailingZeros();
      boolean isNegative = getTextCharacters()[getTextOffset()] == '-';
      int length = getTextLength();
      BigDecimal number = getDecimalValue();
      long scale = Math.abs((long) number.scale());
      expansionLeft -= scale > EXPONENT_MAX ? Math.max(0, scale - length) : 0;
      if (scale > DATA_SCALE_MAX || expansionLeft < 0) {
        throw new StreamConstraintsException("a number has too large an exponent");
      }
      return isNegative && number.signum() == 0 ? NumberTypeFP.DOUBLE64 : NumberTypeFP.BIG_DECIMAL;
    }

    /** Only a negative zero is read as a double. */
    @Override
    public double getDoubleValue() {
      return -0.0;
    }
  }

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
    return boundedNumber(text) != null;
  }

  /** Returns the number that a text denotes, or null unless it is cheap to compute with. */
  public static @Nullable BigDecimal boundedNumber(String text) {
    if (text.length() > StreamReadConstraints.DEFAULT_MAX_NUM_LEN) {
      return null;
    }
    try {
      BigDecimal number = new BigDecimal(text);
      return isWithinLimits(number) ? number : null;
    } catch (NumberFormatException _) {
      return null;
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

package io.milena.common.notation;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalTime;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * A condition on one field of a JSON value, such as {@code customer.city = Oslo}. An array
 * satisfies it if any element does, unless the path has an index. {@link FieldFilterParser}
 * describes the syntax.
 *
 * @param path names and indexes separated by dots; a name may contain dots itself
 * @param text the operand without its quotes
 * @param number the operand as a number, if it is one
 * @param time the operand as a date or time, if it is one
 * @param pattern the test that replaces the comparison with the operand, or null
 */
public record FieldCondition(
    String path,
    Operator operator,
    String text,
    @Nullable BigDecimal number,
    @Nullable Instant time,
    @Nullable Predicate<String> pattern) {

  private static final JsonFactory JSON =
      JsonFactory.builder().disable(JsonFactory.Feature.INTERN_FIELD_NAMES).build();

  /** Parsing a number takes more than linear time. */
  private static final int NUMBER_LENGTH_MAX = 1_000;

  private static final Pattern NUMBER = Pattern.compile("[-+]?[\\d.]+([eE][-+]?\\d+)?");
  private static final Pattern TIME = Pattern.compile("\\d{4}-\\d\\d-|\\d\\d:\\d\\d");

  /** How the field is compared with the operand. */
  public enum Operator {
    EXISTS,
    EQUAL,
    NOT_EQUAL,
    LESS,
    AT_MOST,
    GREATER,
    AT_LEAST
  }

  FieldCondition(String path, Operator operator, String text) {
    this(path, operator, text, numberOf(text), timeOf(text), null);
  }

  /** Returns a condition on the same field that tests the field's text instead. */
  FieldCondition matching(Predicate<String> test) {
    return new FieldCondition(path, Operator.EQUAL, "", null, null, test);
  }

  private static @Nullable BigDecimal numberOf(String text) {
    try {
      boolean isCandidate = text.length() <= NUMBER_LENGTH_MAX && NUMBER.matcher(text).matches();
      return isCandidate ? new BigDecimal(text) : null;
    } catch (NumberFormatException _) {
      return null;
    }
  }

  private static @Nullable Instant timeOf(String text) {
    try {
      if (!TIME.matcher(text).lookingAt()) {
        return null;
      }
      return text.charAt(2) == ':'
          ? Instant.EPOCH.plusNanos(LocalTime.parse(text).toNanoOfDay())
          : TimeText.instant(text);
    } catch (DateTimeException | IllegalArgumentException _) {
      return null;
    }
  }

  /** The result of testing a value, from the weakest to the strongest. */
  public enum Verdict {
    /** The field is missing, null or different. */
    NO_MATCH,
    /** The value is not a JSON object or array, so its fields cannot be read. */
    NOT_JSON,
    /** The field cannot be ordered against the operand, as a date cannot against a number. */
    INCOMPARABLE,
    MATCH;

    private static Verdict of(boolean isMatch) {
      return isMatch ? MATCH : NO_MATCH;
    }

    private Verdict or(Verdict other) {
      return compareTo(other) >= 0 ? this : other;
    }
  }

  /** Returns whether the {@link #test} of a value is a match. */
  public boolean matches(@Nullable ByteBuffer value) {
    return test(value) == Verdict.MATCH;
  }

  /** Checks a value without building a tree, and stops reading at the first match. */
  public Verdict test(@Nullable ByteBuffer value) {
    if (value == null || !value.hasRemaining()) {
      return Verdict.NO_MATCH;
    }
    try (JsonParser json =
        StrictJson.factoryFor(JSON, value.remaining()).createParser(Utils.toArray(value))) {
      JsonToken first = json.nextToken();
      // A few bytes of a binary format can happen to be a JSON number.
      if (first == null
          || !(path.isEmpty() || first.isStructStart() || first == JsonToken.VALUE_NULL)) {
        return Verdict.NOT_JSON;
      }
      return test(json, path.isEmpty() ? 1 : 0);
    } catch (IOException _) {
      return Verdict.NOT_JSON;
    }
  }

  /** Returns whether the operator is one that can make a field {@link Verdict#INCOMPARABLE}. */
  public boolean isOrdering() {
    return operator != Operator.EXISTS
        && operator != Operator.EQUAL
        && operator != Operator.NOT_EQUAL;
  }

  /** Explains {@link Verdict#INCOMPARABLE}, without quoting the record. */
  public String whyIncomparable() {
    String kind = number != null ? "a number" : time != null ? "a date or time" : "text";
    return "the field %s is not %s, so it cannot be compared with %s"
        .formatted(Excerpts.of(path), kind, Excerpts.of(text));
  }

  /** Returns the same condition on another path. */
  public FieldCondition at(String otherPath) {
    return new FieldCondition(otherPath, operator, text, number, time, pattern);
  }

  /** Returns the condition that this condition's field exists. */
  public FieldCondition existence() {
    return new FieldCondition(path, Operator.EXISTS, "");
  }

  /**
   * Returns the JSON text of the first field that satisfies this condition, or null if there is
   * none.
   */
  public @Nullable ByteBuffer find(@Nullable ByteBuffer value) {
    byte[] bytes = value == null ? new byte[0] : Utils.toArray(value);
    try (JsonParser json = StrictJson.parser(bytes)) {
      return json.nextToken() != null && test(json, path.isEmpty() ? 1 : 0) == Verdict.MATCH
          ? StrictJson.raw(json, bytes)
          : null;
    } catch (IOException | InputException _) {
      return null;
    }
  }

  /**
   * @param json positioned at a value; at its end afterwards, unless the condition matches
   * @param at index in the path of the next name; beyond the path once the field is reached
   */
  private Verdict test(JsonParser json, int at) throws IOException {
    boolean isReached = at > path.length();
    JsonToken token = json.currentToken();
    boolean isNotNull = operator == Operator.NOT_EQUAL && text.equals("null");
    if (isReached && (operator == Operator.EXISTS || (isNotNull && token.isStructStart()))) {
      return Verdict.MATCH;
    }
    Verdict verdict = Verdict.NO_MATCH;
    if (token == JsonToken.START_OBJECT) {
      for (String name = json.nextFieldName(); name != null; name = json.nextFieldName()) {
        json.nextToken();
        int next = after(name, at);
        if (next == at) {
          json.skipChildren();
          continue;
        }
        verdict = verdict.or(test(json, next));
        if (verdict == Verdict.MATCH) {
          return verdict;
        }
      }
      return isReached && isOrdering() ? Verdict.INCOMPARABLE : verdict;
    }
    if (token == JsonToken.START_ARRAY) {
      for (int index = 0;
          verdict != Verdict.MATCH && json.nextToken() != JsonToken.END_ARRAY;
          index++) {
        verdict = verdict.or(test(json, after(Integer.toString(index), at)));
      }
      return verdict;
    }
    return isReached ? compare(token, json.getText()) : verdict;
  }

  /**
   * Returns the index of the path's next name if this name is at {@code at}, or else {@code at}.
   */
  private int after(String name, int at) {
    int end = at + name.length();
    return path.startsWith(name, at) && (end == path.length() || path.charAt(end) == '.')
        ? end + 1
        : at;
  }

  private Verdict compare(JsonToken token, String present) {
    if (pattern != null) {
      return Verdict.of(pattern.test(present));
    }
    if (operator == Operator.EQUAL || operator == Operator.NOT_EQUAL) {
      // The string "007" is not the number 7, so only ordering treats strings as numbers.
      boolean isByValue = token.isNumeric() || time != null;
      boolean isEqual =
          present.equals(text) || (isByValue && Integer.valueOf(0).equals(order(token, present)));
      return Verdict.of(isEqual == (operator == Operator.EQUAL));
    }
    Integer order = order(token, present);
    if (order == null) {
      return token == JsonToken.VALUE_NULL ? Verdict.NO_MATCH : Verdict.INCOMPARABLE;
    }
    return Verdict.of(
        switch (operator) {
          case LESS -> order < 0;
          case AT_MOST -> order <= 0;
          case GREATER -> order > 0;
          default -> order >= 0;
        });
  }

  /** Compares the field with the operand; returns null if they are not comparable. */
  private @Nullable Integer order(JsonToken token, String present) {
    if (number != null) {
      // Protobuf's JSON mapping puts 64-bit integers in quotes.
      BigDecimal other = numberOf(present);
      return other == null ? null : other.compareTo(number);
    }
    if (time != null) {
      Instant other = timeOf(present);
      return other == null ? null : other.compareTo(time);
    }
    return token == JsonToken.VALUE_STRING ? present.compareTo(text) : null;
  }
}

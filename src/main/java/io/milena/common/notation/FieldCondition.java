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

  /** Checks a value without building a tree, and stops reading at the first match. */
  public boolean matches(@Nullable ByteBuffer value) {
    if (value == null) {
      return false;
    }
    try (JsonParser json =
        StrictJson.factoryFor(JSON, value.remaining()).createParser(Utils.toArray(value))) {
      return json.nextToken() != null && matches(json, path.isEmpty() ? 1 : 0);
    } catch (IOException _) {
      return false; // A value that is not JSON has no fields.
    }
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
      return json.nextToken() != null && matches(json, path.isEmpty() ? 1 : 0)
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
  private boolean matches(JsonParser json, int at) throws IOException {
    boolean isReached = at > path.length();
    JsonToken token = json.currentToken();
    boolean isNotNull = operator == Operator.NOT_EQUAL && text.equals("null");
    if (isReached && (operator == Operator.EXISTS || (isNotNull && token.isStructStart()))) {
      return true;
    }
    if (token == JsonToken.START_OBJECT) {
      for (String name = json.nextFieldName(); name != null; name = json.nextFieldName()) {
        json.nextToken();
        int next = after(name, at);
        if (next == at) {
          json.skipChildren();
        } else if (matches(json, next)) {
          return true;
        }
      }
      return false;
    }
    if (token == JsonToken.START_ARRAY) {
      for (int index = 0; json.nextToken() != JsonToken.END_ARRAY; index++) {
        if (matches(json, after(Integer.toString(index), at))) {
          return true;
        }
      }
      return false;
    }
    return isReached && compare(token, json.getText());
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

  private boolean compare(JsonToken token, String present) {
    if (pattern != null) {
      return pattern.test(present);
    }
    if (operator == Operator.EQUAL || operator == Operator.NOT_EQUAL) {
      // The string "007" is not the number 7, so only ordering treats strings as numbers.
      boolean isByValue = token.isNumeric() || time != null;
      boolean isEqual =
          present.equals(text) || (isByValue && Integer.valueOf(0).equals(order(token, present)));
      return isEqual == (operator == Operator.EQUAL);
    }
    Integer order = order(token, present);
    return order != null
        && switch (operator) {
          case LESS -> order < 0;
          case AT_MOST -> order <= 0;
          case GREATER -> order > 0;
          default -> order >= 0;
        };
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

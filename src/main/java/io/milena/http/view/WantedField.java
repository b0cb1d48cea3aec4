package io.milena.http.view;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.milena.http.Answers;
import io.milena.http.HttpFailure;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * A field that a JSON value must have: {@code customer.address.city=Oslo}. Of an array any element
 * will do, or the one whose index the path has.
 *
 * @param path names between dots; a name may have dots of its own
 * @param text of a string, or true, false or null as JSON spells them; null for any value
 * @param number the same as a number, with all its digits, where it is one
 */
record WantedField(String path, @Nullable String text, @Nullable BigDecimal number) {

  /**
   * Reads {@code PATH} or {@code PATH=VALUE}.
   *
   * @throws HttpFailure 400 where it has no path
   */
  static WantedField parse(String filter) {
    String[] parts = filter.split("=", 2);
    if (parts[0].isEmpty()) {
      throw HttpFailure.badRequest(
          "field is '" + filter + "': say which, such as field=customer.city=Oslo");
    }
    return parts.length == 1
        ? new WantedField(filter, null, null)
        : new WantedField(parts[0], parts[1], numberOf(parts[1]));
  }

  private static @Nullable BigDecimal numberOf(String text) {
    try {
      return new BigDecimal(text);
    } catch (NumberFormatException _) {
      return null;
    }
  }

  /** Reads no further than to the field, and builds no tree. */
  boolean isIn(@Nullable ByteBuffer value) {
    if (value == null) {
      return false;
    }
    try (JsonParser json = Answers.JSON.createParser(Utils.toArray(value))) {
      return json.nextToken() != null && isIn(json, 0);
    } catch (IOException _) {
      return false; // What is no JSON has no fields.
    }
  }

  /**
   * @param json at a value; at its end afterwards, unless the field is found
   * @param at index in the path of the name that is looked for; beyond the path once all are found
   */
  private boolean isIn(JsonParser json, int at) throws IOException {
    boolean isReached = at > path.length();
    if (isReached && text == null) {
      return true;
    }
    JsonToken token = json.currentToken();
    if (token == JsonToken.START_OBJECT) {
      for (String name = json.nextFieldName(); name != null; name = json.nextFieldName()) {
        json.nextToken();
        int next = behind(name, at);
        if (next == at) {
          json.skipChildren();
        } else if (isIn(json, next)) {
          return true;
        }
      }
      return false;
    }
    if (token == JsonToken.START_ARRAY) {
      for (int index = 0; json.nextToken() != JsonToken.END_ARRAY; index++) {
        if (isIn(json, behind(Integer.toString(index), at))) {
          return true;
        }
      }
      return false;
    }
    return isReached
        && (token.isNumeric() ? isNumber(json.getText()) : json.getText().equals(text));
  }

  /** Index of the path's next name if it has this one here, else the same index. */
  private int behind(String name, int at) {
    int end = at + name.length();
    return path.startsWith(name, at) && (end == path.length() || path.charAt(end) == '.')
        ? end + 1
        : at;
  }

  private boolean isNumber(String digits) {
    BigDecimal present = numberOf(digits);
    return number != null && present != null && number.compareTo(present) == 0;
  }
}

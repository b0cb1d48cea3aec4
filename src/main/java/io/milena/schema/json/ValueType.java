package io.milena.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;

/** The types of JSON values. Every value has exactly one. */
enum ValueType {
  NULL,
  BOOLEAN,
  INTEGER,
  /** A number that is not an integer. */
  NUMBER,
  STRING,
  ARRAY,
  OBJECT;

  static ValueType of(JsonNode value) {
    return value.canConvertToExactIntegral() ? INTEGER : valueOf(value.getNodeType().name());
  }

  /** Returns the types that the {@code type} keyword of a canonical schema allows. */
  static Set<ValueType> allowedBy(JsonNode keyword) {
    Set<ValueType> types = EnumSet.allOf(ValueType.class);
    types.removeIf(each ->
        !keyword.isMissingNode()
            && !lists(keyword, "any")
            && !lists(keyword, each.toString())
            && !(each == INTEGER && lists(keyword, "number")));
    return types;
  }

  private static boolean lists(JsonNode keyword, String name) {
    return name.equals(keyword.textValue())
        || keyword.valueStream().anyMatch(each -> name.equals(each.textValue()));
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}

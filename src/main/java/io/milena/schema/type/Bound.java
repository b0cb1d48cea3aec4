package io.milena.schema.type;

import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigDecimal;
import java.util.Optional;

/**
 * The largest or smallest number that a JSON Schema allows; drafts up to 4 say by a truth value
 * whether it is itself.
 */
record Bound(BigDecimal value, boolean isExclusive) {

  static Optional<Bound> of(JsonNode schema, String inclusive, String exclusive, int sign) {
    JsonNode including = schema.path(inclusive);
    JsonNode excluding = schema.path(exclusive);
    Optional<Bound> one =
        including.isNumber()
            ? Optional.of(
                new Bound(including.decimalValue(), excluding.asBoolean() && excluding.isBoolean()))
            : Optional.empty();
    if (!excluding.isNumber()) {
      return one;
    }
    Bound other = new Bound(excluding.decimalValue(), true);
    return Optional.of(one.filter(each -> each.isWithin(other, sign)).orElse(other));
  }

  boolean isWithin(Bound limit, int sign) {
    int order = sign * value.compareTo(limit.value);
    return order < 0 || (order == 0 && (isExclusive || !limit.isExclusive));
  }
}

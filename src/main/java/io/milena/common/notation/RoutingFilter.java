package io.milena.common.notation;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The value of {@code share.filter}, which selects the records that a share group receives.
 * Instances are immutable.
 *
 * <pre>
 * filter       alternative { "or" alternative }
 * alternative  condition { "and" condition }
 * condition    ("key" | "header." NAME | "field." PATH) [ operator value ]
 * value        a {@link RoutingPattern} without spaces, or literal text in quotes
 * </pre>
 *
 * A condition without an operator requires that its subject exists. A record that lacks the subject
 * matches no condition, not even {@code !=}. Keys and headers are compared as UTF-8 text with
 * {@code =} or {@code !=}. Fields of a JSON value have the operators of {@link FieldFilterParser}.
 */
public final class RoutingFilter {

  private static final int LENGTH_MAX = 4_000;
  private static final String QUOTED = FieldFilterParser.QUOTED;

  private static final Pattern CONDITION =
      Pattern.compile(
          "(?:key|header\\.(?<header>%1$s|[^\\s=!<>~()\"'*]++)|field\\.?(?<path>(?<=\\.|(?=\\[))(?:%1$s|[^\\s=!<>~()])++))"
                  .formatted(QUOTED)
              + "(?:\\s*(?<operator>[=!<>]++)\\s*(?<value>%s|[^\\s\"'`()\\[\\]{}|&,;=<>~]++))?"
                  .formatted(QUOTED)
              + "(?:\\s+(?<conjunction>(?i:and|or))\\s+|\\z)");

  private final List<List<Predicate<Record>>> alternatives;

  private RoutingFilter(List<List<Predicate<Record>>> alternatives) {
    this.alternatives = alternatives;
  }

  /**
   * Parses a filter. A blank filter matches every record.
   *
   * @throws InputException if the filter is not understood. Records that do not match are never
   *     delivered, so nothing doubtful is accepted.
   */
  public static RoutingFilter parse(String filter) {
    if (filter.length() > LENGTH_MAX) {
      throw new InputException("a filter can have at most " + LENGTH_MAX + " characters");
    }
    String text = filter.strip();
    List<List<Predicate<Record>>> alternatives = new ArrayList<>();
    alternatives.add(new ArrayList<>());
    Matcher matcher = CONDITION.matcher(text);
    for (int position = 0; position < text.length(); position = matcher.end()) {
      if (!matcher.region(position, text.length()).lookingAt()) {
        throw new InputException(
            ("cannot parse '%s'. Join conditions with 'and' and 'or', as in: key = orders.*.eu or"
                    + " header.type = \"credit note\" and field.total > 100")
                .formatted(Excerpts.of(text.substring(position))));
      }
      alternatives.getLast().add(condition(matcher));
      if ("or".equalsIgnoreCase(matcher.group("conjunction"))) {
        alternatives.add(new ArrayList<>());
      }
    }
    return new RoutingFilter(alternatives);
  }

  /**
   * Returns whether all conditions of at least one alternative hold for the record.
   *
   * @throws InputException if that depends on a condition that cannot be applied to the record
   */
  public boolean matches(Record record) {
    return anyIs(true, alternatives, all -> !anyIs(false, all, each -> each.test(record)));
  }

  /** Returns whether a test has a result for any item, which outweighs failures for the others. */
  private static <T> boolean anyIs(boolean result, List<T> items, Predicate<T> test) {
    InputException undecided = null;
    for (T item : items) {
      try {
        if (test.test(item) == result) {
          return true;
        }
      } catch (InputException inapplicable) {
        undecided = inapplicable;
      }
    }
    if (undecided != null) {
      throw undecided;
    }
    return false;
  }

  private static Predicate<Record> condition(Matcher parts) {
    String operator = parts.group("operator");
    String value = parts.group("value");
    String path = parts.group("path");
    if (path != null) {
      FieldCondition field = fieldCondition(path, operator, value);
      return record ->
          switch (field.test(record.value())) {
            case MATCH -> true;
            case NO_MATCH -> false;
            case INCOMPARABLE -> throw new InputException(field.whyIncomparable());
            case NOT_JSON ->
                throw new InputException(
                    "the value is not a JSON object, so it has no field "
                        + Excerpts.of(field.path()));
          };
    }
    Predicate<String> isAccepted = operator == null ? _ -> true : comparison(operator, value);
    String header = parts.group("header");
    if (header == null) {
      return record -> record.hasKey() && isAccepted.test(text(record.key()));
    }
    String name = isQuoted(header) ? FieldFilterParser.unquote(header) : header;
    return record ->
        Arrays.stream(record.headers())
            .anyMatch(each ->
                each.key().equals(name) && isAccepted.test(text(Utils.wrapNullable(each.value()))));
  }

  private static FieldCondition fieldCondition(
      String path, @Nullable String operator, String value) {
    if (operator == null) {
      return FieldFilterParser.parse(path).getFirst();
    }
    if (isQuoted(value) || !RoutingPattern.hasWildcard(value)) {
      return FieldFilterParser.parse(path + operator + value).getFirst();
    }
    return FieldFilterParser.parse(path + "=x").getFirst().matching(comparison(operator, value));
  }

  private static Predicate<String> comparison(String operator, String value) {
    Predicate<String> isEqual;
    if (isQuoted(value)) {
      isEqual = FieldFilterParser.unquote(value)::equals;
    } else {
      isEqual =
          RoutingPattern.hasWildcard(value) ? RoutingPattern.parse(value)::matches : value::equals;
    }
    return switch (operator) {
      case "=", "==" -> isEqual;
      case "!=" -> isEqual.negate();
      default ->
          throw new InputException(
              "keys, headers and patterns are compared with = or !=, not with " + operator);
    };
  }

  private static boolean isQuoted(String text) {
    return text.startsWith("\"") || text.startsWith("'");
  }

  /** Decodes a key or header. One that was sent as a JSON string is compared without its quotes. */
  private static String text(@Nullable ByteBuffer bytes) {
    String text = bytes == null ? "" : Utils.utf8(bytes);
    boolean isJsonString = text.length() >= 2 && text.startsWith("\"") && text.endsWith("\"");
    return isJsonString ? FieldFilterParser.unquote(text) : text;
  }
}

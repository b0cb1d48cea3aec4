package io.milena.common.notation;

import io.milena.common.notation.FieldCondition.Operator;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses the {@code field} filter.
 *
 * <pre>
 * filter     condition { ("and" | "&amp;&amp;") condition }
 * condition  path [ ("=" | "==" | "!=" | "&lt;" | "&lt;=" | "&gt;" | "&gt;=") value ]
 * path       [ "$" ] { [ "." ] name | "[" index "]" | "[*]" | "['any name']" }
 * value      bare text, or text in single or double quotes
 * </pre>
 *
 * Anything that looks like another query language is rejected, because an empty result would
 * wrongly suggest that no record matches.
 */
public final class FieldFilterParser {

  static final String QUOTED = "\"(?:[^\"\\\\]++|\\\\.)*+\"|'(?:[^'\\\\]++|\\\\.)*+'";
  private static final String NAME = "[\\p{L}\\p{N}\\p{M}_$@#/:-]++";
  private static final int LENGTH_MAX = 4_000;

  private static final Pattern SPACE = Pattern.compile("\\s*");
  private static final Pattern ROOT = Pattern.compile("\\$(?![\\p{L}\\p{N}_])");
  private static final Pattern FIRST_NAME = Pattern.compile("(" + NAME + ")");
  private static final Pattern NEXT_NAME = Pattern.compile("\\.(" + NAME + ")");
  private static final Pattern BRACKETS =
      Pattern.compile("\\.?\\[\\s*(0|[1-9]\\d*|\\*|" + QUOTED + ")\\s*]");
  private static final Pattern OPERATOR = Pattern.compile("\\s*([=!<>~]+)\\s*");
  private static final Pattern QUOTED_VALUE = Pattern.compile("(" + QUOTED + ")");
  private static final Pattern AND = Pattern.compile("\\s*&&\\s*|\\s+(?i:and)\\s+");
  private static final Pattern BARE_VALUE =
      Pattern.compile("(.*?)(?=\\s*&&|\\s+(?i:and)(?:\\s|\\z)|\\z)", Pattern.DOTALL);

  /** Alternatives, wildcards, regular expressions, JSON, stray quotes and further conditions. */
  private static final Pattern OTHER_SYNTAX =
      Pattern.compile(
          "\\||\\s(?i:or)\\s|\\*|^[\"'`“”„‘’{\\[(]|^/.*/$|^%|;$|\\D%$|[\\s,;&|][\\w$.\\[\\]]++\\s*+[=!<>]");

  private static final Map<String, Operator> OPERATORS =
      Map.of(
          "=", Operator.EQUAL,
          "==", Operator.EQUAL,
          "!=", Operator.NOT_EQUAL,
          "<", Operator.LESS,
          "<=", Operator.AT_MOST,
          ">", Operator.GREATER,
          ">=", Operator.AT_LEAST);

  private final String filter;
  private final Matcher matcher;
  private int at;

  private FieldFilterParser(String filter) {
    this.filter = filter;
    this.matcher = SPACE.matcher(filter);
  }

  /**
   * Returns the conditions of a filter, all of which must match.
   *
   * @throws InputException if the filter is not understood
   */
  public static List<FieldCondition> parse(String filter) {
    FieldFilterParser parser = new FieldFilterParser(filter.strip());
    if (filter.length() > LENGTH_MAX) {
      throw parser.invalid("it is longer than " + LENGTH_MAX + " characters");
    }
    List<FieldCondition> conditions = new ArrayList<>();
    do {
      conditions.add(parser.condition(conditions.isEmpty()));
    } while (parser.accept(AND));
    if (parser.at < parser.filter.length()) {
      throw parser.invalid(
          "unexpected '" + Excerpts.of(parser.filter.substring(parser.at).strip()) + "'");
    }
    return conditions;
  }

  private FieldCondition condition(boolean isFirst) {
    int begin = at;
    String path = path();
    if (!accept(OPERATOR)) {
      // A path without an operator tests whether the field exists. Reject it where it is probably a
      // mistake: "id:7", or "Jerry" in "name = Tom and Jerry".
      String written = filter.substring(begin, at);
      if (!isFirst || (written.contains(":") && !written.contains("["))) {
        throw invalid("'" + Excerpts.of(written) + "' has no operator");
      }
      return new FieldCondition(path, Operator.EXISTS, "");
    }
    Operator operator = OPERATORS.get(matcher.group(1));
    if (operator == null) {
      throw invalid("'" + Excerpts.of(matcher.group(1)) + "' is not an operator");
    }
    if (accept(QUOTED_VALUE)) {
      return new FieldCondition(path, operator, unquote(matcher.group(1)));
    }
    String value = accept(BARE_VALUE) ? matcher.group(1) : "";
    if (value.isEmpty()) {
      throw invalid("a value is missing; the empty string is \"\"");
    }
    if (OTHER_SYNTAX.matcher(value).find()) {
      throw invalid("'or', wildcards and lists are not supported; quote a literal value");
    }
    FieldCondition condition = new FieldCondition(path, operator, value);
    if (condition.isOrdering() && condition.number() == null && condition.time() == null) {
      throw invalid(
          "'" + Excerpts.of(value) + "' is neither a number nor a date; quote it to compare text");
    }
    return condition;
  }

  private String path() {
    int begin = at;
    List<String> names = new ArrayList<>();
    if (!accept(ROOT) && accept(FIRST_NAME)) {
      names.add(matcher.group(1));
    }
    while (accept(NEXT_NAME) || accept(BRACKETS)) {
      String name = matcher.group(1);
      if (!name.equals("*")) { // Any element of an array matches anyway.
        names.add(name.startsWith("\"") || name.startsWith("'") ? unquote(name) : name);
      }
    }
    if (filter.startsWith("@.", begin) || filter.startsWith("/", begin)) {
      throw invalid("a path starts with a field name or $; write an unusual name as ['/name']");
    }
    if (at == begin) {
      throw invalid("a field name is missing");
    }
    return String.join(".", names);
  }

  static String unquote(String quoted) {
    return JsonEscapes.resolve(quoted.substring(1, quoted.length() - 1));
  }

  /** Consumes a token if it comes next. The matcher then holds its groups. */
  private boolean accept(Pattern token) {
    boolean isNext = matcher.usePattern(token).region(at, filter.length()).lookingAt();
    at = isNext ? matcher.end() : at;
    return isNext;
  }

  private InputException invalid(String problem) {
    return new InputException(
        ("Invalid field filter '%s': %s. The operators are =, !=, <, <=, > and >=, as in:"
                + " items[0].sku = X and total > 498 and ['first name'] = \"Ann\"")
            .formatted(Excerpts.of(filter), problem));
  }

  /**
   * Parses the path of a field that is shown as a column.
   *
   * @throws InputException if it is not a single path
   */
  public static FieldCondition column(String path) {
    try {
      List<FieldCondition> parsed = parse(path.strip());
      if (parsed.size() == 1 && parsed.getFirst().operator() == Operator.EXISTS) {
        return parsed.getFirst();
      }
    } catch (InputException _) {
      // That message describes filters.
    }
    throw new InputException(
        "Invalid column '%s': specify a field such as price, customer.city or ['unit price']"
            .formatted(Excerpts.of(path)));
  }
}

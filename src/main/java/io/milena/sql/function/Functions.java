package io.milena.sql.function;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;

import io.milena.sql.expression.InvalidCallException;
import io.milena.sql.expression.Operators;
import io.milena.sql.expression.Patterns;
import io.milena.sql.expression.Term;
import io.milena.sql.expression.Values;
import io.milena.sql.model.Names;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.TimePatterns;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The table of all functions of ksqlDB's dialect. A statement can call no others, and the function
 * reference is generated from this table.
 */
public final class Functions {
  private static final int CUBE_ELEMENTS_MAX = 16;

  private static final List<SqlFunction> ALL =
      Stream.of(
              AggregateFunctions.all(),
              NumberFunctions.all(),
              StringFunctions.all(),
              JsonFunctions.all(),
              TimeFunctions.all(),
              CollectionFunctions.all(),
              general())
          .flatMap(List::stream)
          .sorted(Comparator.comparing(SqlFunction::name))
          .toList();

  private static final Map<String, List<SqlFunction>> BY_NAME =
      ALL.stream().collect(groupingBy(SqlFunction::name));

  /** Parsers by parameter name. An invalid constant would make the result NULL in every row. */
  private static final Map<String, Function<String, ?>> SYNTAX =
      Map.ofEntries(
          Map.entry("format", TimePatterns::formatter),
          Map.entry("regex", Patterns::compile),
          Map.entry("zone", TimeFunctions::zone),
          Map.entry("fromZone", TimeFunctions::zone),
          Map.entry("toZone", TimeFunctions::zone),
          Map.entry("unit", TimeFunctions::unit),
          Map.entry("period", TimeFunctions::period),
          Map.entry("direction", CollectionFunctions::order),
          Map.entry("units", NumberFunctions::radius),
          Map.entry("encoding", StringFunctions::checkEncoding),
          Map.entry("inputEncoding", StringFunctions::checkEncoding),
          Map.entry("order", StringFunctions::byteOrder),
          Map.entry("path", JsonFunctions::pointer));

  /** The functions of other databases that have another name here. */
  private static final Map<String, String> OTHER_NAMES =
      Map.of(
          "NOW",
          "UNIX_TIMESTAMP",
          "ARRAY_AGG",
          "COLLECT_LIST",
          "LAST_VALUE",
          "LATEST_BY_OFFSET",
          "FIRST_VALUE",
          "EARLIEST_BY_OFFSET",
          "JSON_VALUE",
          "EXTRACTJSONFIELD",
          "UNNEST",
          "EXPLODE",
          "LENGTH",
          "LEN",
          "UPPER",
          "UCASE",
          "LOWER",
          "LCASE",
          "DATE_FORMAT",
          "FORMAT_TIMESTAMP");

  private Functions() {}

  /** Returns every overload of every function, sorted by name. */
  public static List<SqlFunction> all() {
    return ALL;
  }

  /** Returns the overloads with this upper-case name, or none if the function does not exist. */
  public static List<SqlFunction> named(String name) {
    return BY_NAME.getOrDefault(name, List.of());
  }

  /** Returns whether this is the name of an aggregate function. */
  public static boolean isAggregate(String name) {
    return named(name).stream().anyMatch(f -> f.category() == SqlFunction.Category.AGGREGATE);
  }

  /**
   * Resolves a call to the first overload that accepts its arguments.
   *
   * @throws InvalidCallException if there is no such function or overload
   */
  public static Term call(String name, CallSite call) {
    for (SqlFunction function : named(name)) {
      Signature.Match match = function.signature().match(call);
      if (match != null) {
        checkConstants(function.signature(), match.arguments());
        return function.implementation().apply(call, match.arguments(), match.result());
      }
    }
    if (named(name).isEmpty()) {
      throw new InvalidCallException(
          "The function " + name + " does not exist.",
          Names.closest(OTHER_NAMES.getOrDefault(name, name), new TreeSet<>(BY_NAME.keySet()))
              .map(similar -> "Did you mean " + similar + "?")
              .orElse("SHOW FUNCTIONS lists the functions."));
    }
    throw new InvalidCallException(
        name + " does not accept the number or the types of these arguments.",
        named(name).stream().map(SqlFunction::toString).collect(joining(" or ", "Use ", ".")));
  }

  private static void checkConstants(Signature signature, List<Term> arguments) {
    for (int i = 0; i < arguments.size(); i++) {
      String parameter = signature.parameter(i).name();
      Object value =
          signature.parameter(i).type().contains("=>") ? null : arguments.get(i).constant();
      try {
        if (value instanceof String text) {
          checkText(signature.name(), parameter, text, arguments);
        } else if (value instanceof Number number
            && !isInRange(signature.name(), parameter, number.doubleValue())) {
          throw new IllegalArgumentException("It is out of range");
        }
      } catch (RuntimeException e) {
        throw new InvalidCallException(
            "The " + parameter + " '" + value + "' is invalid (" + e.getMessage() + ").",
            "DESCRIBE FUNCTION " + signature.name() + " explains the argument.");
      }
      if (parameter.equals("group")
          && arguments.getFirst().constant() instanceof String regex
          && arguments.get(i).constant() instanceof Integer group
          && (group < 0 || group > Patterns.matcher(regex, "").groupCount())) {
        throw new InvalidCallException(
            "The regex '" + regex + "' has no group " + group + ".",
            "Use 0 for the whole match, or 1 for the first group.");
      }
    }
  }

  private static void checkText(
      String function, String parameter, String text, List<Term> arguments) {
    var _ = SYNTAX.getOrDefault(parameter, Function.identity()).apply(text);
    if (function.equals("REGEXP_REPLACE")
        && parameter.equals("replacement")
        && arguments.get(1).constant() instanceof String regex) {
      // The empty alternative always matches, so the references to groups are resolved.
      var _ = Patterns.matcher("|" + regex, "").replaceFirst(text);
    }
  }

  private static boolean isInRange(String function, String parameter, double value) {
    return switch (parameter) {
      case "lat1", "lat2" -> Math.abs(value) <= 90;
      case "lon1", "lon2" -> Math.abs(value) <= 180;
      case "occurrence" -> value >= 1;
      case "step" -> value != 0;
      case "n" -> value >= 0 || !function.startsWith("MASK_");
      default -> true;
    };
  }

  private static List<SqlFunction> general() {
    Section s = new Section(SqlFunction.Category.GENERAL);
    s.custom(
        "COALESCE(value T...) T",
        "Returns the first value that is not NULL.",
        (_, terms, _) -> Operators.coalesce(terms));
    s.custom(
        "IFNULL(value T, [alternative T]) T",
        "Returns the value, or the alternative if the value is NULL.",
        (_, terms, _) -> Operators.coalesce(terms));
    s.lenient(
        "NULLIF(value T, other T) T",
        "Returns NULL if the values are equal, and otherwise the first.",
        a -> Values.same(a.nullable(0), a.nullable(1)) ? null : a.nullable(0));
    s.custom(
        "GREATEST(value C...) C",
        "Returns the greatest value, ignoring NULL.",
        (_, terms, _) -> Operators.extreme(terms, 1));
    s.custom(
        "LEAST(value C...) C",
        "Returns the least value, ignoring NULL.",
        (_, terms, _) -> Operators.extreme(terms, -1));
    s.strict("AS_VALUE(key T) T", "Copies a key column into the record's value.", a -> a.get(0));
    s.custom(
        "EXPLODE(array ARRAY<T>) T",
        "Returns a row for each element. Several calls in one SELECT advance together, and the"
            + " shorter arrays are padded with NULL.",
        (call, terms, _) -> call.explode(terms.getFirst()));
    s.custom(
        "CUBE_EXPLODE(array ARRAY<T>) ARRAY<T>",
        "Returns a row for each way to replace elements with NULL. The array can have 16 elements"
            + " that are not NULL.",
        (call, terms, type) ->
            call.explode(
                Term.strict("CUBE", new SqlType.ArrayOf(type), terms, a -> cube(a.list(0)))));
    return s.functions();
  }

  private static List<List<@Nullable Object>> cube(List<@Nullable Object> elements) {
    int[] present =
        IntStream.range(0, elements.size()).filter(i -> elements.get(i) != null).toArray();
    if (present.length > CUBE_ELEMENTS_MAX) {
      throw new IllegalArgumentException("The array has too many elements");
    }
    Values.checkGenerated(((long) elements.size() << present.length) / CUBE_ELEMENTS_MAX);
    List<List<@Nullable Object>> rows = new ArrayList<>();
    for (int kept = 0; kept < 1 << present.length; kept++) {
      List<@Nullable Object> row = new ArrayList<>(elements);
      for (int bit = 0; bit < present.length; bit++) {
        if ((kept >> bit & 1) == 0) {
          row.set(present[present.length - 1 - bit], null);
        }
      }
      rows.add(row);
    }
    return rows;
  }
}

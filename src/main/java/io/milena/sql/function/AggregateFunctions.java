package io.milena.sql.function;

import io.milena.sql.expression.Arguments;
import io.milena.sql.expression.Arithmetic;
import io.milena.sql.expression.Casts;
import io.milena.sql.expression.InvalidCallException;
import io.milena.sql.expression.Operators;
import io.milena.sql.expression.Term;
import io.milena.sql.expression.Types;
import io.milena.sql.function.Aggregators.Keep;
import io.milena.sql.function.Aggregators.Selection;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Decimal;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.syntax.Expression.Operator;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.List;

/** The aggregate functions. */
final class AggregateFunctions {
  private static final Term ONE = Term.literal(1, Primitive.INTEGER);

  /** The sum of decimals with this precision can overflow only after 10^14 rows. */
  private static final int SAFELY_SUMMED_DIGITS = 24;

  /** The most values that TOPK and the functions by offset can return. */
  private static final int SELECTED_MAX = 1000;

  private AggregateFunctions() {}

  static List<SqlFunction> all() {
    Section s = new Section(SqlFunction.Category.AGGREGATE);
    statistics(s);
    collections(s);
    byOffset(s, Keep.EARLIEST, "first");
    byOffset(s, Keep.LATEST, "last");
    return s.functions();
  }

  private static void statistics(Section s) {
    s.custom(
        "COUNT([value T]) BIGINT",
        "Counts the values that are not NULL. `COUNT(*)` counts the rows.",
        (call, terms, _) -> count(call, terms.isEmpty() ? ONE : terms.getFirst()));
    s.custom(
        "COUNT_DISTINCT(value T) BIGINT",
        "Counts the distinct values exactly. `COUNT(DISTINCT value)` is the same.",
        (call, terms, _) -> countDistinct(call, terms.getFirst()));
    s.custom(
        "SUM(value N) N",
        "Adds the values. The sum of no values is 0, that of integers is a BIGINT, and that of a"
            + " DECIMAL(p, s) has the precision 38. An overflow is an error.",
        (call, terms, _) -> sum(call, terms.getFirst()));
    s.custom(
        "AVG(value N) DOUBLE",
        "Returns the mean, which is a DOUBLE even for integers.",
        (call, terms, _) -> average(call, terms.getFirst()));
    s.custom(
        "MIN(value C) C",
        "Returns the least value.",
        (call, terms, type) -> call.aggregate(new Aggregators.Extreme(type, -1), terms.getFirst()));
    s.custom(
        "MAX(value C) C",
        "Returns the greatest value.",
        (call, terms, type) -> call.aggregate(new Aggregators.Extreme(type, 1), terms.getFirst()));
    for (String name : List.of("STDDEV_SAMP", "STDDEV_SAMPLE")) {
      s.custom(
          name + "(value DOUBLE) DOUBLE",
          "Returns the sample standard deviation.",
          (call, terms, _) ->
              call.aggregate(
                  needsExactSums(call, Primitive.DOUBLE)
                      ? exact(ExactStatistic.Kind.STANDARD_DEVIATION)
                      : new Aggregators.StandardDeviation(),
                  terms.getFirst()));
    }
    s.custom(
        "CORRELATION(x DOUBLE, y DOUBLE) DOUBLE",
        "Returns Pearson's correlation coefficient of the pairs in which neither value is NULL.",
        (call, terms, _) ->
            call.aggregate(
                needsExactSums(call, Primitive.DOUBLE)
                    ? exact(ExactStatistic.Kind.CORRELATION)
                    : new Aggregators.Correlation(),
                Term.strict("PAIR", new SqlType.ArrayOf(Primitive.DOUBLE), terms, Arguments::all)));
    s.custom(
        "HISTOGRAM(value STRING) MAP<STRING,BIGINT>",
        "Counts the occurrences of each value.",
        (call, terms, _) ->
            call.aggregate(new Aggregators.Histogram(collected(call)), terms.getFirst()));
  }

  private static void collections(Section s) {
    s.custom(
        "COLLECT_LIST(value T) ARRAY<T>",
        "Returns all values, including NULL.",
        (call, terms, _) -> {
          Term value = terms.getFirst();
          Selection all = new Selection(value.type(), Keep.EARLIEST, collected(call), false, false);
          return select(call, new Aggregators.AllValues(all), value);
        });
    s.custom(
        "COLLECT_SET(value T) ARRAY<T>",
        "Returns the distinct values, including NULL.",
        (call, terms, _) -> {
          Term value = terms.getFirst();
          return select(
              call,
              new Selection(value.type(), Keep.EARLIEST, collected(call), true, false),
              value);
        });
    s.custom(
        "TOPK(value C, k INTEGER) ARRAY<C>",
        "Returns the k greatest values, in descending order.",
        (call, terms, _) -> top(call, terms, false));
    s.custom(
        "TOPK(value C, othersAndK ANY...) ARRAY<STRUCT<sort_col C,col0 ANY>>",
        "Returns the k greatest values, each with the other values of its row in the fields `col0`,"
            + " `col1` and so on.",
        (call, terms, _) ->
            top(call, List.of(ranked(terms.subList(0, terms.size() - 1)), terms.getLast()), false));
    s.custom(
        "TOPKDISTINCT(value C, k INTEGER) ARRAY<C>",
        "Returns the k greatest distinct values, in descending order.",
        (call, terms, _) -> top(call, terms, true));
  }

  private static void byOffset(Section s, Keep keep, String adjective) {
    s.custom(
        keep + "_BY_OFFSET(value T, [ignoreNulls BOOLEAN]) T",
        "Returns the " + adjective + " value. NULL is ignored unless ignoreNulls is false.",
        (call, terms, type) -> {
          Selection one = new Selection(type, keep, 1, false, ignoresNulls(terms, 1));
          Term array = select(call, one, terms.getFirst());
          return Operators.apply(Operator.SUBSCRIPT, List.of(array, ONE));
        });
    s.custom(
        keep + "_BY_OFFSET(value T, n INTEGER, [ignoreNulls BOOLEAN]) ARRAY<T>",
        "Returns the " + adjective + " n values, in the order of their offsets.",
        (call, terms, _) -> {
          Term value = terms.getFirst();
          int limit = limit(terms.get(1));
          return select(
              call, new Selection(value.type(), keep, limit, false, ignoresNulls(terms, 2)), value);
        });
  }

  private static int collected(CallSite call) {
    return call.hasVersion2Limits() ? SELECTED_MAX : Integer.MAX_VALUE;
  }

  private static Term count(CallSite call, Term value) {
    return call.aggregate(new Aggregators.Count(), value);
  }

  private static Term countDistinct(CallSite call, Term value) {
    if (Types.hasMap(value.type())) {
      throw new InvalidCallException("Maps cannot be counted.", "Count TO_JSON_STRING(map).");
    }
    return call.aggregate(new Aggregators.CountDistinct(value.type()), value);
  }

  private static Term sum(CallSite call, Term value) {
    boolean staysInteger = value.type() == Primitive.INTEGER && call.hasVersion2Limits();
    SqlType type = staysInteger ? value.type() : accumulated(value.type());
    if (needsExactSums(call, value.type())) {
      Term sum = call.aggregate(new ExactStatistic(ExactStatistic.Kind.SUM, type), value);
      return Term.lenient("IN RANGE", type, List.of(sum), AggregateFunctions::inRange);
    }
    // The default comes first, because it must not replace the NULL of an overflow.
    Term total = Casts.cast(orZero(total(call, value)), type);
    if (value.type() != Primitive.BIGINT) {
      return total;
    }
    Term estimate = orZero(call.aggregate(new Aggregators.EstimatedSum(), value));
    return Term.strict("CHECKED", type, List.of(total, estimate), AggregateFunctions::checked);
  }

  private static boolean needsExactSums(CallSite call, SqlType type) {
    return type instanceof Decimal decimal
        ? decimal.precision() > SAFELY_SUMMED_DIGITS
        : type == Primitive.DOUBLE && call.retractsRows();
  }

  private static Aggregator exact(ExactStatistic.Kind kind) {
    return new ExactStatistic(kind, Primitive.DOUBLE);
  }

  private static Object inRange(Arguments sum) {
    if (sum.nullable(0) == null) {
      throw new ArithmeticException("The sum is out of range");
    }
    return sum.get(0);
  }

  private static Term orZero(Term sum) {
    return Operators.coalesce(
        List.of(sum, Casts.cast(Term.literal(0, Primitive.INTEGER), sum.type())));
  }

  /** A sum of longs wraps around, so it is exact unless it is off by a multiple of 2^64. */
  private static long checked(Arguments sums) {
    if (Math.abs(sums.real(1) - sums.real(0)) > 0x1p63) {
      throw new ArithmeticException("The sum does not fit in a BIGINT");
    }
    return sums.bigint(0);
  }

  private static Term average(CallSite call, Term value) {
    // A sum of BIGINT values, such as timestamps, can overflow although their mean cannot.
    Term summed = value.type() == Primitive.BIGINT ? Casts.cast(value, Primitive.DOUBLE) : value;
    if (needsExactSums(call, summed.type())) {
      return call.aggregate(exact(ExactStatistic.Kind.MEAN), value);
    }
    if (value.type() == Primitive.DECIMAL) {
      // The sum of a table's group is 0 rather than NULL after its last value was deleted.
      return Term.strict(
          "MEAN",
          Primitive.DOUBLE,
          List.of(total(call, value), count(call, value)),
          a ->
              a.bigint(1) == 0
                  ? null
                  : Arithmetic.finite(
                      Casts.toDecimal(a.get(0))
                          .divide(BigDecimal.valueOf(a.bigint(1)), MathContext.DECIMAL128)
                          .doubleValue()));
    }
    Term total = Casts.cast(total(call, summed), Primitive.DOUBLE);
    return Arithmetic.binary(Operator.DIVIDE, total, count(call, value));
  }

  private static Term total(CallSite call, Term value) {
    SqlType type = accumulated(value.type());
    return call.aggregate(
        type == Primitive.DECIMAL ? new Aggregators.UnconstrainedSum() : new Aggregators.Sum(type),
        Casts.cast(value, type));
  }

  private static SqlType accumulated(SqlType type) {
    if (type instanceof Decimal decimal) {
      return new Decimal(Decimal.MAX_PRECISION, decimal.scale());
    }
    return type == Primitive.INTEGER ? Primitive.BIGINT : type;
  }

  private static Term top(CallSite call, List<Term> terms, boolean distinct) {
    Term value = terms.getFirst();
    int limit = limit(terms.getLast());
    return select(call, new Selection(value.type(), Keep.GREATEST, limit, distinct, true), value);
  }

  /** Returns a struct of the values, or NULL if the first, by which it is ranked, is NULL. */
  private static Term ranked(List<Term> values) {
    List<SqlType.Field> fields = new ArrayList<>();
    for (Term value : values) {
      fields.add(
          new SqlType.Field(
              fields.isEmpty() ? "sort_col" : "col" + (fields.size() - 1), value.type()));
    }
    return Term.lenient(
        "RANKED", new SqlType.Struct(fields), values, a -> a.nullable(0) == null ? null : a.all());
  }

  private static Term select(CallSite call, Aggregator selection, Term value) {
    List<Term> item = new ArrayList<>(List.of(value));
    item.addAll(call.arrivalOrder());
    return call.aggregate(selection, Operators.tuple(item));
  }

  private static int limit(Term term) {
    if (term.constant() instanceof Integer limit && limit >= 1 && limit <= SELECTED_MAX) {
      return limit;
    }
    throw new InvalidCallException(
        "The number of values is invalid.", "Use a constant from 1 to " + SELECTED_MAX + ".");
  }

  private static boolean ignoresNulls(List<Term> terms, int index) {
    if (index >= terms.size()) {
      return true;
    } else if (terms.get(index).constant() instanceof Boolean ignore) {
      return ignore;
    }
    throw new InvalidCallException("ignoreNulls is not a constant.", "Use TRUE or FALSE.");
  }
}

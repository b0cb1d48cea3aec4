package io.milena.sql.function;

import static java.util.Objects.requireNonNull;

import io.milena.sql.expression.Types;
import io.milena.sql.expression.Values;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.ArrayOf;
import io.milena.sql.model.SqlType.MapOf;
import io.milena.sql.model.SqlType.Primitive;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The aggregators that the aggregate functions are built from. */
final class Aggregators {
  /** The most values that a group can collect. Each update of the group rewrites all of them. */
  static final int COLLECTED_MAX = 100_000;

  private Aggregators() {}

  /** Fails the query, because a group that has forgotten a value can never be correct again. */
  private static void checkCollected(int size) {
    if (size > COLLECTED_MAX) {
      throw new IllegalStateException(
          "A group has more than %d values for COLLECT_LIST, COLLECT_SET or HISTOGRAM. Use smaller groups or a WINDOW, or keep fewer values with TOPK or LATEST_BY_OFFSET."
              .formatted(COLLECTED_MAX));
    }
  }

  record Count() implements Aggregator {
    @Override
    public SqlType stateType() {
      return Primitive.BIGINT;
    }

    @Override
    public Object add(@Nullable Object state, Object input) {
      return merge(result(state), 1L);
    }

    @Override
    public Object merge(Object first, Object second) {
      return (Long) first + (Long) second;
    }

    @Override
    public Object result(@Nullable Object state) {
      return state == null ? 0L : state;
    }

    @Override
    public String flinkCall() {
      return "COUNT(%s)";
    }
  }

  /** Adds BIGINT, DOUBLE, or DECIMAL values of the largest precision. */
  record Sum(SqlType stateType) implements Aggregator {
    @Override
    public Object add(@Nullable Object state, Object input) {
      return state == null ? input : merge(state, input);
    }

    @Override
    public Object merge(Object first, Object second) {
      return switch (first) {
        case Long number -> number + (Long) second;
        case Double number -> number + (Double) second;
        default -> ((BigDecimal) first).add((BigDecimal) second);
      };
    }

    @Override
    public String flinkCall() {
      return "SUM(%s)";
    }
  }

  /** Adds decimals without a precision, which Flink stores as text. */
  record UnconstrainedSum() implements Aggregator.Retractable {
    @Override
    public SqlType stateType() {
      return Primitive.DECIMAL;
    }

    @Override
    public Object add(@Nullable Object state, Object input) {
      return state == null ? input : merge(state, input);
    }

    @Override
    public Object remove(Object state, Object input) {
      return ((BigDecimal) state).subtract((BigDecimal) input);
    }

    @Override
    public Object merge(Object first, Object second) {
      return ((BigDecimal) first).add((BigDecimal) second);
    }
  }

  /** Adds BIGINT values as doubles, which cannot overflow. */
  record EstimatedSum() implements Aggregator {
    @Override
    public SqlType stateType() {
      return Primitive.DOUBLE;
    }

    @Override
    public Object add(@Nullable Object state, Object input) {
      return merge(state == null ? 0.0 : state, ((Long) input).doubleValue());
    }

    @Override
    public Object merge(Object first, Object second) {
      return (Double) first + (Double) second;
    }

    @Override
    public String flinkCall() {
      return "SUM(CAST(%s AS DOUBLE))";
    }
  }

  /** Keeps the greatest (sign 1) or the least (sign -1) value. */
  record Extreme(SqlType stateType, int sign) implements Aggregator {
    @Override
    public Object add(@Nullable Object state, Object input) {
      return state == null ? input : merge(state, input);
    }

    @Override
    public Object merge(Object first, Object second) {
      return Integer.signum(Values.compare(first, second)) == -sign ? second : first;
    }

    @Override
    public @Nullable String flinkCall() {
      // Flink's functions lose the milliseconds of a TIME, and do not accept BYTES.
      boolean isSupported = stateType != Primitive.BYTES && stateType != Primitive.TIME;
      return isSupported ? (sign > 0 ? "MAX(%s)" : "MIN(%s)") : null;
    }
  }

  /** Counts the distinct values. Only session windows use its state. */
  record CountDistinct(SqlType type) implements Aggregator.Distinct {
    @Override
    public Aggregator ofNewValues() {
      return new Count();
    }

    @Override
    public SqlType stateType() {
      return new ArrayOf(type);
    }

    @Override
    public SqlType resultType() {
      return Primitive.BIGINT;
    }

    @Override
    public Object add(@Nullable Object state, Object input) {
      List<Object> values = mutable(state);
      if (!values.contains(input)) {
        values.add(input);
      }
      return values;
    }

    @Override
    public Object merge(Object first, Object second) {
      return mutable(second).stream().reduce(first, this::add);
    }

    @Override
    public Object result(@Nullable Object state) {
      return (long) mutable(state).size();
    }

    @Override
    public String flinkCall() {
      return "COUNT(DISTINCT %s)";
    }
  }

  /** The sample standard deviation, from the count, the mean and the sum of squared deviations. */
  record StandardDeviation() implements Aggregator.Retractable {
    @Override
    public SqlType stateType() {
      return new ArrayOf(Primitive.DOUBLE);
    }

    @Override
    public SqlType resultType() {
      return Primitive.DOUBLE;
    }

    @Override
    public Object add(@Nullable Object state, Object input) {
      List<Object> single = List.of(1.0, input, 0.0);
      return state == null ? single : merge(state, single);
    }

    @Override
    public Object remove(Object state, Object input) {
      return merge(state, List.of(-1.0, input, 0.0));
    }

    @Override
    public Object merge(Object first, Object second) {
      double[] a = numbers(first);
      double[] b = numbers(second);
      double count = a[0] + b[0];
      double delta = b[1] - a[1];
      return count == 0
          ? List.of(0.0, 0.0, 0.0)
          : List.of(
              count,
              a[1] + delta * b[0] / count,
              a[2] + b[2] + delta * delta * a[0] * b[0] / count);
    }

    @Override
    public @Nullable Object result(@Nullable Object state) {
      double[] s = state == null ? new double[3] : numbers(state);
      return s[0] < 2 ? null : Math.sqrt(Math.max(0, s[2]) / (s[0] - 1));
    }
  }

  /**
   * The correlation, from the count, both means, and the sums of the products xx, yy and xy of the
   * deviations.
   */
  record Correlation() implements Aggregator.Retractable {
    @Override
    public SqlType stateType() {
      return new ArrayOf(Primitive.DOUBLE);
    }

    @Override
    public SqlType resultType() {
      return Primitive.DOUBLE;
    }

    @Override
    public Object add(@Nullable Object state, Object input) {
      return state == null ? single(1, input) : merge(state, single(1, input));
    }

    @Override
    public Object remove(Object state, Object input) {
      return merge(state, single(-1, input));
    }

    private static List<Double> single(double count, Object pair) {
      return List.of(count, numbers(pair)[0], numbers(pair)[1], 0.0, 0.0, 0.0);
    }

    @Override
    public Object merge(Object first, Object second) {
      double[] a = numbers(first);
      double[] b = numbers(second);
      double count = a[0] + b[0];
      if (count == 0) {
        return Collections.nCopies(a.length, 0.0);
      }
      double dx = b[1] - a[1];
      double dy = b[2] - a[2];
      double weight = a[0] * b[0] / count;
      return List.of(
          count,
          a[1] + dx * b[0] / count,
          a[2] + dy * b[0] / count,
          a[3] + b[3] + dx * dx * weight,
          a[4] + b[4] + dy * dy * weight,
          a[5] + b[5] + dx * dy * weight);
    }

    @Override
    public @Nullable Object result(@Nullable Object state) {
      double[] s = state == null ? new double[6] : numbers(state);
      return s[0] < 2 || s[3] <= 0 || s[4] <= 0
          ? null
          : Math.clamp(s[5] / Math.sqrt(s[3] * s[4]), -1, 1);
    }
  }

  private static double[] numbers(Object array) {
    return ((List<?>) array).stream().mapToDouble(number -> (Double) number).toArray();
  }

  record Histogram(int limit) implements Aggregator.Retractable {
    @Override
    public SqlType stateType() {
      return new MapOf(Primitive.STRING, Primitive.BIGINT);
    }

    @Override
    public Object add(@Nullable Object state, Object input) {
      return merge(state == null ? new LinkedHashMap<>() : state, Map.of(input, 1L));
    }

    @Override
    public Object remove(Object state, Object input) {
      return merge(state, Map.of(input, -1L));
    }

    @Override
    @SuppressWarnings("unchecked")
    public Object merge(Object first, Object second) {
      Map<Object, Long> counts = (Map<Object, Long>) first;
      ((Map<Object, Long>) second)
          .forEach((value, change) -> {
            long count = counts.getOrDefault(value, 0L) + change;
            if (count <= 0) {
              counts.remove(value);
            } else if (counts.size() < limit || counts.containsKey(value)) {
              counts.put(value, count);
            }
          });
      checkCollected(counts.size());
      return counts;
    }

    @Override
    public Object result(@Nullable Object state) {
      return state == null ? Map.of() : state;
    }
  }

  /** The values that {@link Selection} keeps. */
  enum Keep {
    EARLIEST,
    LATEST,
    GREATEST
  }

  /**
   * Keeps a limited number of values in order. Each input is a struct of the value and of the
   * {@link CallSite#arrivalOrder}, and the state is the sorted array of the kept inputs.
   */
  record Selection(SqlType type, Keep keep, int limit, boolean distinct, boolean ignoreNulls)
      implements Aggregator {
    @Override
    public SqlType stateType() {
      return new ArrayOf(Types.tuple(List.of(type, Primitive.BIGINT, Primitive.BIGINT)));
    }

    @Override
    public SqlType resultType() {
      return new ArrayOf(type);
    }

    @Override
    public Object add(@Nullable Object state, Object input) {
      List<Object> items = mutable(state);
      if (ignoreNulls && value(input) == null) {
        return items;
      }
      int index = items.size();
      while (index > 0 && precedes((List<?>) input, (List<?>) items.get(index - 1))) {
        index--;
      }
      int duplicate = distinct ? indexOfValue(items, input) : -1;
      if (duplicate >= 0 && duplicate < index) {
        return items;
      } else if (duplicate >= 0) {
        items.remove(duplicate);
      }
      items.add(index, input);
      if (items.size() > limit) {
        items.remove(keep == Keep.LATEST ? 0 : limit);
      }
      checkCollected(items.size());
      return items;
    }

    private boolean precedes(List<?> a, List<?> b) {
      if (keep == Keep.GREATEST) {
        return Values.compare(rank(a), rank(b)) > 0;
      }
      return Arrays.compare(arrival(a), arrival(b)) < 0;
    }

    /** A struct is ranked by its first field. */
    private static Object rank(List<?> item) {
      return item.getFirst() instanceof List<?> struct
          ? rank(struct)
          : requireNonNull(item.getFirst());
    }

    private static long[] arrival(List<?> item) {
      return new long[] {
        item.get(1) instanceof Long time ? time : 0, item.get(2) instanceof Long offset ? offset : 0
      };
    }

    @Override
    public Object merge(Object first, Object second) {
      return mutable(second).stream().reduce(first, this::add);
    }

    @Override
    public Object result(@Nullable Object state) {
      return mutable(state).stream().map(Aggregators::value).toList();
    }
  }

  /** A {@link Selection} of all values, which can therefore forget one. */
  record AllValues(Selection selection) implements Aggregator.Retractable {
    @Override
    public SqlType stateType() {
      return selection.stateType();
    }

    @Override
    public SqlType resultType() {
      return selection.resultType();
    }

    @Override
    public Object add(@Nullable Object state, Object input) {
      return selection.add(state, input);
    }

    @Override
    public Object remove(Object state, Object input) {
      List<Object> items = mutable(state);
      int index = indexOfValue(items, input);
      if (index >= 0) {
        items.remove(index);
      }
      return items;
    }

    @Override
    public Object merge(Object first, Object second) {
      return selection.merge(first, second);
    }

    @Override
    public Object result(@Nullable Object state) {
      return selection.result(state);
    }
  }

  private static @Nullable Object value(Object item) {
    return ((List<?>) item).getFirst();
  }

  private static int indexOfValue(List<Object> items, Object item) {
    int index = items.size() - 1;
    while (index >= 0 && !Values.same(value(items.get(index)), value(item))) {
      index--;
    }
    return index;
  }

  @SuppressWarnings("unchecked")
  private static List<Object> mutable(@Nullable Object state) {
    return state == null ? new ArrayList<>() : (List<Object>) state;
  }
}

package io.milena.sql.state;

import static java.util.Objects.requireNonNull;

import io.milena.sql.expression.Types;
import io.milena.sql.function.Aggregator;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Aggregates tumbling or hopping windows, and emits each update. The last key column is the end of
 * the window, and a row has an input for each aggregator.
 *
 * <p>The state has one entry with the states of all aggregators. Each value that COUNT_DISTINCT has
 * seen is an entry of its own, so that the cost of a row does not grow with their number.
 */
public final class FixedWindows implements Processor {
  private final List<Aggregator> aggregators;
  private final long graceMs;

  /** The type of each aggregator's distinct values, or NULL if it does not count any. */
  private final List<SqlType> distinctTypes;

  /** Creates the processor for windows that close this many milliseconds after their end. */
  public FixedWindows(List<Aggregator> aggregators, long graceMs) {
    this.graceMs = graceMs;
    this.aggregators =
        aggregators.stream()
            .map(each ->
                each instanceof Aggregator.Distinct distinct ? distinct.ofNewValues() : each)
            .toList();
    this.distinctTypes =
        aggregators.stream()
            .map(each ->
                each instanceof Aggregator.Distinct distinct ? distinct.type() : Primitive.NULL)
            .toList();
  }

  @Override
  public SqlType.MapOf stateType() {
    return new SqlType.MapOf(
        Types.tuple(distinctTypes),
        Types.tuple(aggregators.stream().map(Aggregator::stateType).toList()));
  }

  @Override
  @SuppressWarnings("unchecked")
  public void process(List<@Nullable Object> row, long streamTime, Context context) {
    long closesAt = (Long) requireNonNull(context.key().getLast()) + graceMs;
    if (closesAt <= context.horizon()) {
      context.onExpired();
      return;
    }
    List<@Nullable Object> states = (List<@Nullable Object>) context.get(nulls());
    if (states == null) {
      states = nulls();
      context.expireAt(closesAt);
    } else {
      context.retract(results(states));
    }
    for (int i = 0; i < aggregators.size(); i++) {
      Object input = row.get(i);
      if (input != null && (distinctTypes.get(i) == Primitive.NULL || isNew(i, input, context))) {
        states.set(i, aggregators.get(i).add(states.get(i), input));
      }
    }
    context.put(nulls(), states);
    context.emit(results(states));
  }

  private boolean isNew(int aggregator, Object value, Context context) {
    List<@Nullable Object> name = nulls();
    name.set(aggregator, value);
    boolean isNew = context.get(name) == null;
    if (isNew) {
      context.put(name, nulls());
    }
    return isNew;
  }

  private List<@Nullable Object> nulls() {
    return Arrays.asList(new Object[aggregators.size()]);
  }

  private List<@Nullable Object> results(List<@Nullable Object> states) {
    List<@Nullable Object> results = new ArrayList<>();
    aggregators.forEach(aggregator -> results.add(aggregator.result(states.get(results.size()))));
    return results;
  }

  @Override
  public void expire(Context context) {
    context.clear();
  }
}

package io.milena.sql.translate;

import static java.util.Objects.requireNonNull;

import io.milena.sql.expression.Types;
import io.milena.sql.function.Aggregator;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Aggregates the rows of one key into session windows. Flink's own session windows have no
 * intermediate results, and do not run in batch mode.
 *
 * <p>An input is a struct of the rowtime, the stream time and an input for each aggregator. The
 * state is the array of the sessions, in the order of their end. A session is a struct of its
 * start, its end, its status and a state for each aggregator. The result has the same layout, with
 * the aggregators' results.
 *
 * @param incremental whether the result has only the sessions that the last row updated or deleted.
 *     Otherwise it has all sessions, and the rows can arrive in any order.
 */
record Sessions(List<Aggregator> aggregators, long gapMs, long graceMs, boolean incremental)
    implements Aggregator {
  static final int START = 0;
  static final int END = 1;
  static final int STATUS = 2;
  static final int FIRST_AGGREGATE = 3;

  static final int DELETED = -1;
  private static final int UNCHANGED = 0;
  private static final int UPDATED = 1;

  @Override
  public SqlType stateType() {
    return type(Aggregator::stateType);
  }

  @Override
  public SqlType resultType() {
    return type(Aggregator::resultType);
  }

  private SqlType type(Function<Aggregator, SqlType> typeOf) {
    List<SqlType> types =
        new ArrayList<>(List.of(Primitive.BIGINT, Primitive.BIGINT, Primitive.INTEGER));
    aggregators.forEach(aggregator -> types.add(typeOf.apply(aggregator)));
    return new SqlType.ArrayOf(Types.tuple(types));
  }

  @Override
  public Object add(@Nullable Object state, Object input) {
    List<List<@Nullable Object>> sessions = sessions(state);
    List<?> row = (List<?>) input;
    long time = number(row, 0);
    long streamTime = number(row, 1);
    if (incremental) {
      sessions.removeIf(s -> number(s, STATUS) == DELETED || isClosed(number(s, END), streamTime));
      sessions.forEach(session -> session.set(STATUS, UNCHANGED));
    }
    List<@Nullable Object> added = new ArrayList<>(List.of(time, time, UPDATED));
    for (int i = 0; i < aggregators.size(); i++) {
      Object value = row.get(2 + i);
      added.add(value == null ? null : aggregators.get(i).add(null, value));
    }
    boolean isLate =
        isClosed(time, streamTime) && sessions.stream().noneMatch(s -> touches(s, added));
    if (!isLate) {
      insert(sessions, added);
    }
    return sessions;
  }

  private boolean isClosed(long end, long streamTime) {
    return streamTime - end - gapMs > graceMs;
  }

  private boolean touches(List<?> a, List<?> b) {
    return number(a, START) - number(b, END) <= gapMs && number(b, START) - number(a, END) <= gapMs;
  }

  /** Replaces the sessions that a new one touches with their union. */
  private void insert(List<List<@Nullable Object>> sessions, List<@Nullable Object> added) {
    int first = sessions.size();
    while (first > 0 && number(added, START) - number(sessions.get(first - 1), END) <= gapMs) {
      first--;
    }
    int end = first;
    while (end < sessions.size() && touches(sessions.get(end), added)) {
      end++;
    }
    List<List<@Nullable Object>> touched = sessions.subList(first, end);
    List<@Nullable Object> union = touched.stream().reduce(added, this::union);
    touched.removeIf(
        old -> !incremental || old.subList(0, STATUS).equals(union.subList(0, STATUS)));
    touched.forEach(old -> old.set(STATUS, DELETED));
    touched.add(union);
  }

  /** Moves the states of an existing session into one that is being built. */
  private List<@Nullable Object> union(List<@Nullable Object> target, List<@Nullable Object> old) {
    target.set(START, Math.min(number(target, START), number(old, START)));
    target.set(END, Math.max(number(target, END), number(old, END)));
    for (int i = FIRST_AGGREGATE; i < target.size(); i++) {
      Object a = old.set(i, null);
      Object b = target.get(i);
      target.set(
          i, a == null ? b : b == null ? a : aggregators.get(i - FIRST_AGGREGATE).merge(a, b));
    }
    return target;
  }

  @Override
  public Object merge(Object first, Object second) {
    sessions(second).forEach(session -> insert(sessions(first), session));
    return first;
  }

  @Override
  public Object result(@Nullable Object state) {
    List<Object> results = new ArrayList<>();
    for (List<@Nullable Object> session : sessions(state)) {
      if (number(session, STATUS) != UNCHANGED) {
        List<@Nullable Object> result = new ArrayList<>(session.subList(0, FIRST_AGGREGATE));
        aggregators.forEach(
            aggregator -> result.add(aggregator.result(session.get(result.size()))));
        results.add(result);
      }
    }
    return results;
  }

  private static long number(List<?> struct, int index) {
    return ((Number) requireNonNull(struct.get(index))).longValue();
  }

  @SuppressWarnings("unchecked")
  private static List<List<@Nullable Object>> sessions(@Nullable Object state) {
    return state == null ? new ArrayList<>() : (List<List<@Nullable Object>>) state;
  }
}

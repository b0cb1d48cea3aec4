package io.milena.sql.state;

import static java.util.Objects.requireNonNull;

import io.milena.sql.expression.Types;
import io.milena.sql.function.Aggregator;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Aggregates the rows of one key, which can arrive in any order, into session windows. Flink's own
 * session windows have no intermediate results, and do not run in batch mode.
 *
 * <p>An input is a struct of the rowtime and an input for each aggregator. The state is the sorted
 * array of the sessions. A session is a struct of its start, its end and a state for each
 * aggregator. The result has the same layout, with the aggregators' results.
 */
public record Sessions(List<Aggregator> aggregators, long gapMs) implements Aggregator {
  private static final int START = 0;
  private static final int END = 1;
  private static final int FIRST_AGGREGATE = 2;

  @Override
  public SqlType stateType() {
    return type(Aggregator::stateType);
  }

  @Override
  public SqlType resultType() {
    return type(Aggregator::resultType);
  }

  private SqlType type(Function<Aggregator, SqlType> typeOf) {
    List<SqlType> types = new ArrayList<>(List.of(Primitive.BIGINT, Primitive.BIGINT));
    aggregators.forEach(aggregator -> types.add(typeOf.apply(aggregator)));
    return new SqlType.ArrayOf(Types.tuple(types));
  }

  @Override
  public Object add(@Nullable Object state, Object input) {
    List<List<@Nullable Object>> sessions = of(state);
    insert(sessions, single((List<?>) input));
    return sessions;
  }

  /**
   * Returns the stream time that closes a session. A record at the end of the gap still extends it.
   */
  long closesAt(List<?> session, long graceMs) {
    return end(session) + gapMs + graceMs + 1;
  }

  /** Returns the session that consists of one input. */
  List<@Nullable Object> single(List<?> input) {
    List<@Nullable Object> session = new ArrayList<>(Collections.nCopies(2, input.getFirst()));
    for (int i = 0; i < aggregators.size(); i++) {
      Object value = input.get(1 + i);
      session.add(value == null ? null : aggregators.get(i).add(null, value));
    }
    return session;
  }

  /** Returns a view of the sessions that are at most the gap away from a new one. */
  List<List<@Nullable Object>> touched(List<List<@Nullable Object>> sessions, List<?> added) {
    int first = sessions.size();
    while (first > 0 && start(added) - end(sessions.get(first - 1)) <= gapMs) {
      first--;
    }
    int last = first;
    while (last < sessions.size() && start(sessions.get(last)) - end(added) <= gapMs) {
      last++;
    }
    return sessions.subList(first, last);
  }

  /** Extends a new session with the sessions that it touches, and replaces them with it. */
  void insert(List<List<@Nullable Object>> sessions, List<@Nullable Object> added) {
    List<List<@Nullable Object>> touched = touched(sessions, added);
    touched.reversed().forEach(old -> absorb(added, old));
    touched.clear();
    touched.add(added);
  }

  void absorb(List<@Nullable Object> target, List<@Nullable Object> old) {
    target.set(START, Math.min(start(target), start(old)));
    target.set(END, Math.max(end(target), end(old)));
    for (int i = FIRST_AGGREGATE; i < target.size(); i++) {
      Object a = old.get(i);
      Object b = target.get(i);
      target.set(
          i, a == null ? b : b == null ? a : aggregators.get(i - FIRST_AGGREGATE).merge(a, b));
    }
  }

  @Override
  public Object merge(Object first, Object second) {
    of(second).forEach(session -> insert(of(first), session));
    return first;
  }

  @Override
  public Object result(@Nullable Object state) {
    return of(state).stream().map(this::resultOf).toList();
  }

  List<@Nullable Object> resultOf(List<@Nullable Object> session) {
    List<@Nullable Object> result = new ArrayList<>(session.subList(0, FIRST_AGGREGATE));
    aggregators.forEach(aggregator -> result.add(aggregator.result(session.get(result.size()))));
    return result;
  }

  static long start(List<?> session) {
    return (Long) requireNonNull(session.get(START));
  }

  static long end(List<?> session) {
    return (Long) requireNonNull(session.get(END));
  }

  /** Returns the sessions of a state. */
  @SuppressWarnings("unchecked")
  static List<List<@Nullable Object>> of(@Nullable Object state) {
    return state == null ? new ArrayList<>() : (List<List<@Nullable Object>>) state;
  }
}

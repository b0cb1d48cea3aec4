package io.milena.sql.state;

import static java.util.Objects.requireNonNull;

import io.milena.sql.expression.ErrorListener;
import io.milena.sql.expression.Evaluator;
import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Types;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Joins two streams without waiting for matches, as ksqlDB does if a join has no grace period. A
 * row of an outer side that has no match when it arrives is emitted at once, and again with each
 * later match.
 *
 * <p>A row consists of its rowtime, a struct of the left columns and a struct of the right columns,
 * one of which is NULL. The state has the rows by their rowtime and a sequence number.
 *
 * @param condition decides whether two rows with the same key match
 * @param retentionMs how long after its rowtime a row can get a match that is not late
 */
public record EagerJoin(Side left, Side right, Evaluator condition, long retentionMs, long graceMs)
    implements Processor {

  /**
   * An input of the join.
   *
   * @param isOuter whether its rows are emitted without a match
   */
  public record Side(List<Slot> slots, boolean isOuter) implements Serializable {
    /** Returns the type of the struct with the columns. */
    public SqlType type() {
      return Types.tuple(slots.stream().map(Slot::type).toList());
    }
  }

  @Override
  public SqlType.MapOf stateType() {
    return new SqlType.MapOf(
        Types.tuple(List.of(Primitive.BIGINT, Primitive.INTEGER)),
        Types.tuple(List.of(Primitive.BIGINT, left.type(), right.type())));
  }

  @Override
  public void process(List<@Nullable Object> row, long streamTime, Context context) {
    long time = time(row);
    if (time + graceMs < context.horizon()) {
      if (streamTime - time <= graceMs) {
        context.onExpired();
      }
      return;
    }
    boolean isLeft = row.get(1) != null;
    List<? extends List<?>> stored =
        context.entries().values().stream()
            .map(each -> (List<?>) each)
            .sorted(Comparator.comparingLong(EagerJoin::time))
            .toList();
    List<List<@Nullable Object>> matches =
        stored.stream()
            .filter(other -> (other.get(1) != null) != isLeft)
            .map(other -> isLeft ? joined(row, other) : joined(other, row))
            .filter(values -> matches(values, context))
            .toList();
    matches.forEach(context::emit);
    if (matches.isEmpty() && (isLeft ? left : right).isOuter()) {
      context.emit(joined(row, row));
    }
    // NULL equals no key, so such a row can never get a match.
    if (context.key().stream().allMatch(Objects::nonNull)) {
      int sequence = (int) stored.stream().filter(other -> time(other) == time).count();
      context.put(List.of(time, sequence), row);
      context.expireAt(time + retentionMs);
    }
  }

  private List<@Nullable Object> joined(List<?> leftRow, List<?> rightRow) {
    List<@Nullable Object> values = new ArrayList<>(columns(leftRow.get(1), left));
    values.addAll(columns(rightRow.get(2), right));
    return values;
  }

  private static List<?> columns(@Nullable Object struct, Side side) {
    return struct == null ? Collections.nCopies(side.slots().size(), null) : (List<?>) struct;
  }

  private boolean matches(List<@Nullable Object> values, ErrorListener errors) {
    List<Slot> slots = Stream.concat(left.slots().stream(), right.slots().stream()).toList();
    @Nullable Object[] frame = Slot.newFrame(slots, errors);
    for (int i = 0; i < slots.size(); i++) {
      frame[slots.get(i).index()] = values.get(i);
    }
    return Boolean.TRUE.equals(condition.evaluate(frame));
  }

  private static long time(List<?> row) {
    return (Long) requireNonNull(row.getFirst());
  }

  @Override
  public void expire(Context context) {
    for (Object name : context.entries().keySet()) {
      if (time((List<?>) name) + retentionMs <= context.horizon()) {
        context.remove(name);
      }
    }
  }
}

package io.milena.sql.state;

import static java.util.Objects.requireNonNull;

import io.milena.sql.expression.Types;
import io.milena.sql.expression.Values;
import io.milena.sql.function.Aggregator;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the OVER clauses of a stream. A row waits until the watermark has passed it, and is then
 * emitted with an aggregate of each frame. Flink's operator would order the rows of one millisecond
 * by their arrival, which differs between runs.
 *
 * <p>A row has its columns, which begin with its time, and then an input for each frame. An entry
 * of the state has the waiting rows of one time, except for {@link #EARLIER}.
 *
 * @param columns the types of the columns
 * @param inputs the types of the inputs
 * @param sortedColumns the number of leading columns by which the rows are sorted
 */
public record OrderedFrames(
    List<SqlType> columns,
    List<SqlType> inputs,
    int sortedColumns,
    List<Frame> frames,
    long graceMs)
    implements Processor {
  /**
   * The entry with the emitted rows that a frame can still have, and the states of unbounded
   * frames.
   */
  private static final long EARLIER = Long.MIN_VALUE;

  /**
   * The rows that an aggregator gets for each row.
   *
   * @param isRange whether the frame ends with the last row of the same time
   * @param preceding the rows or, in a range, the milliseconds by which the frame begins before the
   *     row, or null if it begins with the first row
   */
  public record Frame(Aggregator aggregator, boolean isRange, @Nullable Long preceding)
      implements Serializable {}

  @Override
  public SqlType.MapOf stateType() {
    SqlType row = Types.tuple(Stream.concat(columns.stream(), inputs.stream()).toList());
    SqlType states =
        Types.tuple(frames.stream().map(frame -> frame.aggregator().stateType()).toList());
    return new SqlType.MapOf(
        Primitive.BIGINT, Types.tuple(List.of(new SqlType.ArrayOf(row), states)));
  }

  @Override
  public boolean followsWatermarks() {
    return true;
  }

  @Override
  public void process(List<@Nullable Object> row, long streamTime, Context context) {
    long time = time(row);
    if (streamTime - time > graceMs) {
      return; // The scan has reported it.
    } else if (time < context.horizon()) {
      context.onExpired();
      return;
    }
    List<List<@Nullable Object>> waiting = rows(context.get(time));
    waiting.add(row);
    context.put(time, Arrays.asList(waiting, null));
    context.expireAt(time + 1);
  }

  @Override
  @SuppressWarnings("unchecked") // The state has the type of stateType().
  public void expire(Context context) {
    long time = context.expiredTime() - 1;
    List<List<@Nullable Object>> peers = rows(context.get(time));
    context.remove(time);
    peers.sort(this::compare);
    List<?> earlier = (List<?>) context.get(EARLIER);
    List<List<@Nullable Object>> all = rows(earlier);
    List<@Nullable Object> states =
        earlier == null
            ? Arrays.asList(new Object[frames.size()])
            : (List<@Nullable Object>) requireNonNull(earlier.getLast());
    int first = all.size();
    all.addAll(peers);
    List<@Nullable Object> results = Arrays.asList(new Object[frames.size()]);
    for (int index = first; index < all.size(); index++) {
      for (int i = 0; i < frames.size(); i++) {
        if (index == first || !frames.get(i).isRange()) {
          results.set(i, aggregate(i, all, index, states));
        }
      }
      List<@Nullable Object> emitted = new ArrayList<>(all.get(index).subList(0, columns.size()));
      emitted.addAll(results);
      context.emit(emitted);
    }
    retain(all, states, time, context);
  }

  private @Nullable Object aggregate(
      int i, List<List<@Nullable Object>> all, int index, List<@Nullable Object> states) {
    Frame frame = frames.get(i);
    Long preceding = frame.preceding();
    int from =
        preceding == null
            ? index
            : start(frame.isRange(), preceding, all, index, time(all.get(index)));
    Object state = states.get(i);
    for (List<?> row : all.subList(from, frame.isRange() ? all.size() : index + 1)) {
      Object input = row.get(columns.size() + i);
      state = input == null ? state : frame.aggregator().add(state, input);
    }
    states.set(i, preceding == null ? state : null);
    return frame.aggregator().result(state);
  }

  /** Returns the index at which the bounded frame of a row with this index and time begins. */
  private static int start(
      boolean isRange, long preceding, List<List<@Nullable Object>> all, int index, long time) {
    if (!isRange) {
      return (int) Math.max(0, index - preceding);
    }
    int start = index;
    while (start > 0 && time - time(all.get(start - 1)) <= preceding) {
      start--;
    }
    return start;
  }

  /** Stores what the frames of later rows need, and requests the deletion of a range's rows. */
  private void retain(
      List<List<@Nullable Object>> all, List<@Nullable Object> states, long time, Context context) {
    int needed = all.size();
    for (Frame frame : frames) {
      Long preceding = frame.preceding();
      if (preceding != null) {
        int start = start(frame.isRange(), preceding, all, all.size(), time + 1);
        needed = Math.min(needed, start);
        if (frame.isRange() && start < all.size()) {
          context.expireAt(time(all.getLast()) + preceding + 1);
        }
      }
    }
    if (needed == all.size() && states.stream().allMatch(Objects::isNull)) {
      context.remove(EARLIER);
    } else {
      context.put(EARLIER, List.of(List.copyOf(all.subList(needed, all.size())), states));
    }
  }

  private int compare(List<?> first, List<?> second) {
    int order = 0;
    for (int i = 0; order == 0 && i < sortedColumns; i++) {
      Object a = first.get(i);
      Object b = second.get(i);
      order = a == null || b == null ? Boolean.compare(a == null, b == null) : Values.compare(a, b);
    }
    return order;
  }

  private static long time(List<?> row) {
    return (Long) requireNonNull(row.getFirst());
  }

  @SuppressWarnings("unchecked") // The state has the type of stateType().
  private static List<List<@Nullable Object>> rows(@Nullable Object entry) {
    return entry == null
        ? new ArrayList<>()
        : new ArrayList<>((List<List<@Nullable Object>>) ((List<?>) entry).getFirst());
  }
}

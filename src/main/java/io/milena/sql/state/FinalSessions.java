package io.milena.sql.state;

import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Aggregates session windows, and emits each one when the watermark has passed its gap. A row is an
 * input of {@link Sessions}. The only entry of the state has the sessions, sorted by their end.
 *
 * <p>A row never extends a session that has closed in the row's partition, because that session may
 * already have been emitted. The result therefore does not depend on the progress of other
 * partitions.
 */
public record FinalSessions(Sessions sessions, long graceMs) implements Processor {
  private static final int ENTRY = 0;

  @Override
  public SqlType.MapOf stateType() {
    return new SqlType.MapOf(Primitive.INTEGER, sessions.stateType());
  }

  @Override
  public boolean followsWatermarks() {
    return true;
  }

  @Override
  public void process(List<@Nullable Object> row, long streamTime, Context context) {
    List<List<@Nullable Object>> all = Sessions.of(context.get(ENTRY));
    long timer = all.isEmpty() ? Long.MAX_VALUE : gapEnd(all.getFirst());
    List<@Nullable Object> added = sessions.single(row);
    long time = Sessions.end(added);
    for (int i = all.size() - 1; i >= 0 && time <= gapEnd(all.get(i)); i--) {
      if (Sessions.start(all.get(i)) - time <= sessions.gapMs() && isOpen(all.get(i), streamTime)) {
        sessions.absorb(added, all.remove(i));
      }
    }
    if (!isOpen(added, streamTime) || gapEnd(added) <= context.horizon()) {
      return;
    }
    all.add(added);
    all.sort(Comparator.comparingLong(Sessions::end));

    context.put(ENTRY, all);
    if (gapEnd(added) < timer) {
      context.expireAt(gapEnd(added));
    }
  }

  private boolean isOpen(List<?> session, long streamTime) {
    return streamTime < sessions.closesAt(session, graceMs);
  }

  /** The watermark is already delayed by the grace period. */
  private long gapEnd(List<?> session) {
    return Sessions.end(session) + sessions.gapMs();
  }

  @Override
  public void expire(Context context) {
    List<List<@Nullable Object>> pending = Sessions.of(context.get(ENTRY));
    while (!pending.isEmpty() && gapEnd(pending.getFirst()) <= context.horizon()) {
      context.emit(sessions.resultOf(pending.removeFirst()));
    }
    if (pending.isEmpty()) {
      context.clear();
    } else {
      context.put(ENTRY, pending);
      context.expireAt(gapEnd(pending.getFirst()));
    }
  }
}

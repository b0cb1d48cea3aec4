package io.milena.sql.state;

import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Aggregates session windows, and emits each update. A row is an input of {@link Sessions}, whose
 * state is the only entry.
 */
public record SessionWindows(Sessions sessions, long graceMs) implements Processor {
  private static final int ENTRY = 0;

  /** Each row rewrites all sessions of its key, so a replay cannot keep more closed ones. */
  static final int CLOSED_SESSIONS_MAX = 200;

  @Override
  public SqlType.MapOf stateType() {
    return new SqlType.MapOf(Primitive.INTEGER, sessions.stateType());
  }

  @Override
  public void process(List<@Nullable Object> row, long streamTime, Context context) {
    List<List<@Nullable Object>> all = Sessions.of(context.get(ENTRY));
    List<@Nullable Object> added = sessions.single(row);
    List<List<@Nullable Object>> touched = sessions.touched(all, added);
    boolean mayTouchExpired = Sessions.end(added) + graceMs < context.horizon();
    if (mayTouchExpired
        || (closesAt(added) <= streamTime
            && touched.stream().allMatch(session -> closesAt(session) <= streamTime))) {
      if (closesAt(added) > streamTime) {
        context.onExpired();
      }
      return;
    }
    touched.forEach(session -> context.retract(sessions.resultOf(session)));
    sessions.insert(all, added);
    context.emit(sessions.resultOf(added));
    while (all.size() > CLOSED_SESSIONS_MAX
        && closesAt(all.get(CLOSED_SESSIONS_MAX)) <= streamTime) {
      all.removeFirst();
    }
    context.put(ENTRY, all);
    context.expireAt(closesAt(added));
  }

  private long closesAt(List<?> session) {
    return sessions.closesAt(session, graceMs);
  }

  @Override
  public void expire(Context context) {
    List<List<@Nullable Object>> all = Sessions.of(context.get(ENTRY));
    all.removeIf(session -> closesAt(session) <= context.horizon());
    if (all.isEmpty()) {
      context.clear();
    } else {
      context.put(ENTRY, all);
    }
  }
}

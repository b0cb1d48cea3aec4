package io.milena.sql.translate;

import io.milena.sql.expression.Term;
import io.milena.sql.expression.Types;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.model.Window;
import io.milena.sql.plan.Lateness;
import io.milena.sql.plan.Mode;
import io.milena.sql.syntax.Query;
import io.milena.sql.syntax.Query.WindowClause;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** The rules of event time: the windows of a record, and when it is too late for them. */
final class Windows {
  static final long DEFAULT_GRACE_MS = Duration.ofHours(24).toMillis();

  private static final int MAX_WINDOWS_PER_RECORD = 10_000;

  private Windows() {}

  static void validate(WindowClause window) {
    if (window.advanceMs() == 0 || window.advanceMs() > window.sizeMs()) {
      throw new SqlException(
          window.position(),
          "The window is empty, or advances by more than its size.",
          "Use a positive size, and an ADVANCE BY that is positive and not larger.");
    } else if (window.sizeMs() / window.advanceMs() > MAX_WINDOWS_PER_RECORD) {
      throw new SqlException(
          window.position(),
          "Each record would belong to more than " + MAX_WINDOWS_PER_RECORD + " windows.",
          "Use a larger ADVANCE BY.");
    }
  }

  static Window model(WindowClause window) {
    return new Window(window.type(), window.type() == Window.Type.SESSION ? 0 : window.sizeMs());
  }

  /** Returns the grace period. By default, a one-shot query counts a record however late it is. */
  static long graceMs(WindowClause window, Query.Emit emit, Mode mode) {
    Long specified = window.graceMs();
    if (specified != null) {
      return specified;
    }
    return mode == Mode.ONE_SHOT ? Long.MAX_VALUE : emit == Query.Emit.FINAL ? 0 : DEFAULT_GRACE_MS;
  }

  static Lateness lateness(WindowClause window, Query.Emit emit, Mode mode) {
    long advanceMs = window.type() == Window.Type.SESSION ? 0 : window.advanceMs();
    return new Lateness(window.sizeMs(), advanceMs, graceMs(window, emit, mode));
  }

  /** Returns the watermark delay with which Flink closes a window when Kafka Streams would. */
  static long watermarkDelayMs(WindowClause window, Mode mode) {
    // A record at the very end of the gap still extends a session.
    return graceMs(window, Query.Emit.FINAL, mode) + (window.type() == Window.Type.SESSION ? 1 : 0);
  }

  /** Returns the bounds of the tumbling or hopping windows of a row that are still open. */
  static Term open(WindowClause window, long graceMs, Relation.Time time) {
    long size = window.sizeMs();
    long advance = window.advanceMs();
    return Term.strict(
        "WINDOWS",
        new SqlType.ArrayOf(Types.tuple(List.of(Primitive.BIGINT, Primitive.BIGINT))),
        List.of(Term.of(time.rowtime()), Term.of(time.streamTime())),
        a -> {
          List<List<Long>> windows = new ArrayList<>();
          long first = Math.max(0, a.bigint(0) - size + advance) / advance * advance;
          for (long start = first; start <= a.bigint(0); start += advance) {
            long end = Math.addExact(start, size);
            if (isOpen(end, graceMs, a.bigint(1))) {
              windows.add(List.of(start, end));
            }
          }
          return windows;
        });
  }

  /** Returns whether a tumbling or hopping window is still open in the partition of a row. */
  static Term isOpen(Term end, long graceMs, Relation.Time time) {
    return Term.strict(
        "OPEN",
        Primitive.BOOLEAN,
        List.of(end, Term.of(time.streamTime())),
        a -> isOpen(a.bigint(0), graceMs, a.bigint(1)));
  }

  private static boolean isOpen(long end, long graceMs, long streamTime) {
    return streamTime - end < graceMs;
  }

  /** Returns the end of the only window of a row. */
  static Term tumblingEnd(WindowClause window, Relation.Time time) {
    long size = window.sizeMs();
    return Term.strict(
        "END",
        Primitive.BIGINT,
        List.of(Term.of(time.rowtime())),
        a -> (a.bigint(0) / size + 1) * size);
  }

  /** Converts a TIMESTAMP to milliseconds since the epoch. */
  static Term millis(Term timestamp) {
    return Term.strict(
        "MILLIS", Primitive.BIGINT, List.of(timestamp), a -> ((Instant) a.get(0)).toEpochMilli());
  }
}

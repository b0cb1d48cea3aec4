package io.milena.sql.translate;

import io.milena.sql.expression.Evaluator;
import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.expression.Types;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.model.Window;
import io.milena.sql.plan.Mode;
import io.milena.sql.syntax.Query;
import io.milena.sql.syntax.Query.WindowClause;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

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
            if (a.bigint(1) - end < graceMs) {
              windows.add(List.of(start, end));
            }
          }
          return windows;
        });
  }

  /** Converts a TIMESTAMP to milliseconds since the epoch. */
  static Term millis(Term timestamp) {
    return Term.strict(
        "MILLIS", Primitive.BIGINT, List.of(timestamp), a -> ((Instant) a.get(0)).toEpochMilli());
  }

  /** Returns the stream time of a row that was just read from a partition. */
  static Term streamTime(Slot partition, Slot rowtime) {
    return Term.lazy(
        "STREAM_TIME",
        Primitive.BIGINT,
        List.of(Term.of(partition), Term.of(rowtime)),
        new StreamTime(partition.index(), rowtime.index()));
  }

  /**
   * Tracks the latest event time of each partition. Unlike a watermark, it depends neither on the
   * progress of other partitions nor on a timer. It starts again when the query restarts.
   */
  private static final class StreamTime implements Evaluator {
    private final int partition;
    private final int rowtime;
    private final Map<@Nullable Object, Long> latest = new HashMap<>();

    StreamTime(int partition, int rowtime) {
      this.partition = partition;
      this.rowtime = rowtime;
    }

    @Override
    public @Nullable Object evaluate(@Nullable Object[] frame) {
      return frame[rowtime] instanceof Long time
          ? latest.merge(frame[partition], time, Math::max)
          : null;
    }
  }
}

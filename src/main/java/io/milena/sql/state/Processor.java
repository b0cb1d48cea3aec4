package io.milena.sql.state;

import io.milena.sql.expression.ErrorListener;
import io.milena.sql.model.SqlType;
import java.io.Serializable;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Processes the rows of a stream with state for each key. The state is a map of SQL values. It
 * expires by event time, when the {@link Horizon} passes it.
 */
public interface Processor extends Serializable {

  /** Returns the type of the state. A change makes existing checkpoints unreadable. */
  SqlType.MapOf stateType();

  /**
   * Processes a row.
   *
   * @param streamTime the latest event time in the row's partition, in milliseconds
   */
  void process(List<@Nullable Object> row, long streamTime, Context context);

  /**
   * Returns whether the horizon is the first time after the watermark. Such a processor emits final
   * results when its state expires, and retracts no rows.
   */
  default boolean followsWatermarks() {
    return false;
  }

  /** Deletes the expired state of a key. It is called as requested by {@link Context#expireAt}. */
  void expire(Context context);

  /** The state and the output of the current key. Values are copied when they are passed in. */
  interface Context extends ErrorListener {

    /** Returns the values of the key columns. */
    List<@Nullable Object> key();

    /** Returns the event time up to which state may have been deleted. */
    long horizon();

    /**
     * Reports that the current row is dropped, because its state may have been deleted. The scan
     * has already reported a row that is late in its own partition.
     */
    void onExpired();

    /** Returns a mutable copy of a value in the state, or null if there is none. */
    @Nullable Object get(Object name);

    /** Returns a copy of the state. */
    Map<Object, Object> entries();

    void put(Object name, Object value);

    void remove(Object name);

    void clear();

    /** Requests a call of {@link Processor#expire} after the horizon has reached a time. */
    void expireAt(long time);

    /** Returns the time for which the current call of {@link Processor#expire} was requested. */
    long expiredTime();

    /** Emits the key columns followed by the given values. */
    void emit(List<@Nullable Object> values);

    /** Withdraws a row that was emitted with the same values. */
    void retract(List<@Nullable Object> values);
  }
}

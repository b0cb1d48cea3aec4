package io.milena.sql.state;

import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Turns a changelog into upserts and deletes. Flink expresses an update as a retraction and a new
 * row, but a retraction alone, as after HAVING, is a deletion. The buffer therefore holds a change
 * back, and drops it if a later one has the same key and the same cause. A deletion is thus kept
 * however quickly the next record inserts its key again, as in a replay.
 *
 * @param <T> a row together with its kind
 */
public final class UpdateBuffer<T> {
  private static final int CHANGES_MAX = 10_000;

  /** The changes that are held back. */
  public enum Policy {
    /** Only the last retraction, so that each update is emitted. */
    RETRACTION,
    /**
     * Retractions and the rows that replace them. While Flink updates the optional side of an outer
     * join, it briefly emits each row without a match, which was never true.
     */
    REPLACEMENTS,
    /** All changes, as in the record cache of Kafka Streams. */
    ALL
  }

  private record Change<T>(T row, long cause, boolean isRetraction) {}

  private final Policy policy;
  private final UnaryOperator<T> copier;
  private final Consumer<T> output;
  private final SequencedMap<Object, Change<T>> held = new LinkedHashMap<>();
  private boolean isLastRecent;

  /**
   * Creates a buffer that emits changes in the order of the last change of each key.
   *
   * @param copier copies a row that is held back, so that the caller can reuse it
   */
  public UpdateBuffer(Policy policy, UnaryOperator<T> copier, Consumer<T> output) {
    this.copier = copier;
    this.policy = policy;
    this.output = output;
  }

  /**
   * Adds a change.
   *
   * @param cause the timestamp of the record that has caused the change
   */
  public void add(Object key, T row, long cause, boolean isRetraction) {
    Change<T> earlier = held.remove(key);
    boolean replaces = earlier != null && (earlier.cause() == cause || policy == Policy.ALL);
    if (earlier != null && !replaces) {
      output.accept(earlier.row());
    }
    emitUntil(policy == Policy.RETRACTION ? 0 : CHANGES_MAX - 1);
    if (isRetraction || policy == Policy.ALL || (replaces && policy == Policy.REPLACEMENTS)) {
      isLastRecent = true;
      held.put(key, new Change<>(copier.apply(row), cause, isRetraction));
    } else {
      output.accept(row);
    }
  }

  /** Returns whether no change is held back. */
  public boolean isEmpty() {
    return held.isEmpty();
  }

  /**
   * Emits the changes at the end of a period, except for a retraction whose new row can still be on
   * its way because it has just arrived.
   */
  public void onPeriodEnd() {
    emitUntil(
        isLastRecent && !held.isEmpty() && held.lastEntry().getValue().isRetraction() ? 1 : 0);
    isLastRecent = false;
  }

  /** Emits all changes. */
  public void flush() {
    emitUntil(0);
  }

  private void emitUntil(int remaining) {
    while (held.size() > remaining) {
      output.accept(held.pollFirstEntry().getValue().row());
    }
  }
}

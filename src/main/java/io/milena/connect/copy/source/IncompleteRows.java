package io.milena.connect.copy.source;

import io.milena.connect.copy.ChangeEvent;
import io.milena.connect.pipeline.ExactCopy;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.connect.data.Struct;
import org.jspecify.annotations.Nullable;

/**
 * Keeps Debezium's placeholder for a large value out of a topic of rows.
 *
 * <p>Debezium queries a value that PostgreSQL has not logged. If the placeholder remains, the row
 * has usually been deleted meanwhile, so the update is withheld and the deletion follows. If none
 * follows, the query has failed, and the table must be copied again.
 */
final class IncompleteRows {

  private static final int KEYS_MAX = 100_000;
  private static final Duration WAIT = Duration.ofSeconds(10);

  private final boolean isActive;
  private final Map<String, Set<Object>> withheld = new HashMap<>();
  private long lastChangeNanos;
  private long firstWithheldNanos;

  IncompleteRows(Map<String, String> settings) {
    isActive =
        ExactCopy.unwrapping(settings).isPresent()
            && ExactCopy.writesTombstones(settings)
            && "reselect".equals(settings.get("post.processors"));
  }

  /** Notes a change, and returns whether it must not be written. */
  boolean withholds(@Nullable Object key, ChangeEvent event, long nowNanos) {
    if (!isActive || key == null || event.operation().equals("r")) {
      return false;
    }
    lastChangeNanos = nowNanos;
    Struct row = event.row();
    if (row != null
        && row.schema().fields().stream().map(row::get).anyMatch(ChangeEvent::isUnavailable)) {
      firstWithheldNanos = withheld.isEmpty() ? nowNanos : firstWithheldNanos;
      withheld.computeIfAbsent(event.table(), _ -> new HashSet<>()).add(key);
      return true;
    }
    if (!withheld.isEmpty()) {
      withheld.computeIfPresent(
          event.table(), (_, keys) -> keys.remove(key) && keys.isEmpty() ? null : keys);
    }
    return false;
  }

  void forget(String table) {
    withheld.remove(table);
  }

  /**
   * Returns and forgets the tables with rows whose deletion has not followed.
   *
   * @param isIdle whether the source has just found no change
   */
  Set<String> takeOverdue(boolean isIdle, long nowNanos) {
    boolean isOverdue =
        (isIdle && nowNanos - lastChangeNanos > WAIT.toNanos())
            || nowNanos - firstWithheldNanos > WAIT.multipliedBy(60).toNanos()
            || withheld.values().stream().mapToInt(Set::size).sum() > KEYS_MAX;
    Set<String> tables = isOverdue ? Set.copyOf(withheld.keySet()) : Set.of();
    withheld.keySet().removeAll(tables);
    return tables;
  }
}

package io.milena.connect.copy.source;

import io.milena.connect.copy.SortedEntries;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the keys whose latest record is stale, in bounded memory.
 *
 * <p>One row can have several keys in a topic: its bytes change with the converter or the type of a
 * key column, and its partition changes with the number of partitions. A sink takes a tombstone for
 * any of them as the deletion of the row, so none gets one while another is current.
 */
final class StaleKeys implements AutoCloseable {

  /** The state of a key after a record. */
  enum State {
    CURRENT,
    STALE,
    DELETED
  }

  /** A key as it is stored, in Base64. */
  record Key(String topic, int partition, String bytes) {}

  private final SortedEntries entries = new SortedEntries();
  private final Map<Key, State> ofRow = new LinkedHashMap<>();
  private @Nullable Iterator<SortedEntries.Entry> sorted;
  private String row = "";

  /**
   * Adds a record. Those of a partition must be added in order.
   *
   * @param text the same for all keys of a row
   */
  void add(Key key, String text, State state) {
    entries.add(key.topic + " " + text, state + " " + key.partition + " " + key.bytes);
  }

  /**
   * Examines up to {@code count} records and returns the stale keys that it found, or null at the
   * end.
   */
  @Nullable List<Key> next(int count) {
    if (sorted == null) {
      sorted = entries.iterator();
    }
    if (!sorted.hasNext()) {
      return null;
    }
    List<Key> stale = new ArrayList<>();
    for (int i = 0; i < count && sorted.hasNext(); i++) {
      SortedEntries.Entry entry = sorted.next();
      if (!entry.key().equals(row)) {
        endRow(stale);
        row = entry.key();
      }
      String[] parts = entry.value().split(" ", 3);
      ofRow.put(
          new Key(row.substring(0, row.indexOf(' ')), Integer.parseInt(parts[1]), parts[2]),
          State.valueOf(parts[0]));
    }
    if (!sorted.hasNext()) {
      endRow(stale);
    }
    return stale;
  }

  private void endRow(List<Key> stale) {
    if (!ofRow.containsValue(State.CURRENT)) {
      ofRow.keySet().stream().filter(key -> ofRow.get(key) == State.STALE).forEach(stale::add);
    }
    ofRow.clear();
  }

  @Override
  public void close() {
    entries.close();
  }
}

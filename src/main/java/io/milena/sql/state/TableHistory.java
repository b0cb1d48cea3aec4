package io.milena.sql.state;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The rows that the records of a table have replaced, so that a join can find a row as of an event
 * time. The oldest are forgotten first. This class is not thread-safe.
 */
public final class TableHistory {
  private static final int VERSION_OVERHEAD_BYTES = 250;

  /** The row that a key had until a time, or null if it had none. */
  private record Version(
      List<?> key, long until, @Nullable List<@Nullable Object> row, long bytes) {
    List<?> id() {
      return List.of(key, until);
    }
  }

  private final long bytesMax;
  private final SequencedMap<List<?>, Version> oldestFirst = new LinkedHashMap<>();
  private final Map<List<?>, NavigableMap<Long, Version>> byKey = new HashMap<>();

  /** For some columns, and for their values, the number of versions of each key that have them. */
  private final Map<List<Integer>, Map<List<?>, Map<List<?>, Integer>>> indexes = new HashMap<>();

  private long firstTime = Long.MAX_VALUE;
  private long forgottenUntil = Long.MIN_VALUE;
  private long bytes;

  /** Creates a history whose estimated size is at most {@code bytesMax}. */
  public TableHistory(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Returns the estimated size in bytes. */
  public long bytes() {
    return bytes;
  }

  /** Records that the table has a record with this event time. */
  public void onRecord(long time) {
    firstTime = Math.min(firstTime, time);
  }

  /**
   * Adds the row that a record has replaced, or null if the key had none. A record that is out of
   * order takes effect at its own time, and supersedes the rows of its key with later times.
   */
  public void add(List<?> key, long time, @Nullable List<@Nullable Object> row, long rowBytes) {
    NavigableMap<Long, Version> versions = byKey.computeIfAbsent(key, _ -> new TreeMap<>());
    Version version = new Version(key, time, row, rowBytes + VERSION_OVERHEAD_BYTES);
    while (!versions.isEmpty() && versions.lastKey() >= time) {
      Version later = versions.pollLastEntry().getValue();
      oldestFirst.remove(later.id());
      count(later, -1);
      version = new Version(key, time, later.row(), later.bytes());
    }
    versions.put(time, version);
    oldestFirst.put(version.id(), version);
    count(version, 1);
    while (bytes > bytesMax) {
      Version oldest = oldestFirst.pollFirstEntry().getValue();
      byKey.computeIfPresent(
          oldest.key(),
          (_, all) -> {
            all.remove(oldest.until());
            return all.isEmpty() ? null : all;
          });
      count(oldest, -1);
      forgottenUntil = Math.max(forgottenUntil, oldest.until());
    }
  }

  private void count(Version version, int change) {
    bytes += change * version.bytes();
    indexes.forEach((columns, index) -> count(index, columns, version, change));
  }

  private static void count(
      Map<List<?>, Map<List<?>, Integer>> index,
      List<Integer> columns,
      Version version,
      int change) {
    List<?> row = version.row();
    if (row != null) {
      List<?> values = columns.stream().map(row::get).toList();
      Map<List<?>, Integer> keys = index.computeIfAbsent(values, _ -> new LinkedHashMap<>(2));
      keys.merge(version.key(), change, (a, b) -> a + b == 0 ? null : a + b);
      if (keys.isEmpty()) {
        index.remove(values);
      }
    }
  }

  /**
   * Returns the row that a key had at a time. Before the table's first record it is the current
   * row, because the table was evidently loaded after the fact.
   */
  public @Nullable List<@Nullable Object> rowAt(
      List<?> key, long time, @Nullable List<@Nullable Object> current) {
    NavigableMap<Long, Version> versions = time < firstTime ? null : byKey.get(key);
    Map.Entry<Long, Version> version = versions == null ? null : versions.higherEntry(time);
    return version == null ? current : version.getValue().row();
  }

  /** Returns whether {@link #rowAt} can return a later row, because the right one was forgotten. */
  public boolean hasForgotten(long time) {
    return firstTime <= time && time < forgottenUntil;
  }

  /** Returns the keys of the replaced rows that have the given values in some columns. */
  public Set<List<?>> keysWith(List<Integer> columns, List<?> values) {
    Map<List<?>, Map<List<?>, Integer>> index =
        indexes.computeIfAbsent(
            columns,
            _ -> {
              Map<List<?>, Map<List<?>, Integer>> built = new HashMap<>();
              oldestFirst.values().forEach(version -> count(built, columns, version, 1));
              return built;
            });
    return index.getOrDefault(values, Map.of()).keySet();
  }
}

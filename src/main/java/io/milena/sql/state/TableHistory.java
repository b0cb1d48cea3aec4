package io.milena.sql.state;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The records of a table by their key and event time, so that a join can find a row as of a time.
 * Keys and records are opaque, and times are in milliseconds. This class is not thread-safe.
 *
 * <p>An entry of the store is {@code 'r', length, key, time} for a record, or {@code 'i', length,
 * group, key} for an index.
 */
public final class TableHistory {

  /** A map that is sorted by the unsigned bytes of its keys. */
  public interface Store {

    /** Sets an entry, or removes it if the value is null. */
    void put(byte[] key, byte @Nullable [] value);

    /** Returns the last entry whose key is at most the given one, or null. */
    Map.@Nullable Entry<byte[], byte[]> floor(byte[] key);

    /** Visits the entries from a key on, until the visitor returns false. It may change them. */
    void scan(byte[] from, BiPredicate<byte[], byte[]> visitor);
  }

  private static final byte RECORD = 'r';
  private static final byte INDEX = 'i';
  private static final int HEADER_BYTES = 1 + Integer.BYTES;

  /** The time of the entry that marks a key whose earlier records may have been removed. */
  private static final long UNKNOWN_PAST = Long.MIN_VALUE;

  private static final byte[] NO_ROW = {};

  private final Store store;
  private long firstTime = Long.MAX_VALUE;
  private long lastTime = Long.MIN_VALUE;

  public TableHistory(Store store) {
    this.store = store;
  }

  /**
   * Adds a record. One that is out of order takes effect at its own time, and supersedes the
   * records of its key with later times.
   *
   * @param record null for a deletion. Otherwise it must not be empty
   * @param mayLackPast whether the log may have lost earlier records of the key
   */
  public void add(byte[] key, long time, byte @Nullable [] record, boolean mayLackPast) {
    byte[] prefix = prefix(RECORD, key);
    if (mayLackPast && floor(prefix, Long.MAX_VALUE) == null) {
      store.put(at(prefix, UNKNOWN_PAST), NO_ROW);
    }
    if (time < lastTime) {
      scan(prefix, at(prefix, time + 1), (later, _) -> store.put(later, null));
    }
    store.put(at(prefix, time), record == null ? NO_ROW : record);
    firstTime = Math.min(firstTime, time);
    lastTime = Math.max(lastTime, time);
  }

  /**
   * Returns whether the current rows apply at a time. They also do before the table's first record,
   * because the table was evidently loaded after the fact.
   */
  public boolean isCurrent(long time) {
    return time < firstTime || time >= lastTime;
  }

  /**
   * Returns the record of the row that a key had at a time, or null if it had none. If the log has
   * lost that record, the next one takes its place.
   */
  public byte @Nullable [] recordAt(byte[] key, long time) {
    byte[] prefix = prefix(RECORD, key);
    Map.Entry<byte[], byte[]> entry = floor(prefix, time);
    if (entry == null || !Arrays.equals(entry.getKey(), at(prefix, UNKNOWN_PAST))) {
      return entry == null || entry.getValue().length == 0 ? null : entry.getValue();
    }
    List<byte[]> next = new ArrayList<>();
    store.scan(
        entry.getKey(),
        (name, record) -> {
          if (startsWith(name, prefix) && record.length > 0) {
            next.add(record);
          }
          return startsWith(name, prefix) && next.isEmpty();
        });
    return next.isEmpty() ? null : next.getFirst();
  }

  /** Visits the key and the record of each row that the table has ever had. */
  public void forEach(BiConsumer<byte[], byte[]> visitor) {
    byte[] all = {RECORD};
    scan(
        all,
        all,
        (name, record) -> {
          if (record.length > 0) {
            visitor.accept(
                Arrays.copyOfRange(name, HEADER_BYTES, name.length - Long.BYTES), record);
          }
        });
  }

  /** Records that a key has belonged to a group, such as the rows with some value in a column. */
  public void link(byte[] group, byte[] key) {
    byte[] prefix = prefix(INDEX, group);
    store.put(ByteBuffer.allocate(prefix.length + key.length).put(prefix).put(key).array(), key);
  }

  /** Returns the keys that have ever belonged to a group. */
  public List<byte[]> keysOf(byte[] group) {
    byte[] prefix = prefix(INDEX, group);
    List<byte[]> keys = new ArrayList<>();
    scan(prefix, prefix, (_, key) -> keys.add(key));
    return keys;
  }

  private Map.@Nullable Entry<byte[], byte[]> floor(byte[] prefix, long time) {
    Map.Entry<byte[], byte[]> entry = store.floor(at(prefix, time));
    return entry != null && startsWith(entry.getKey(), prefix) ? entry : null;
  }

  private void scan(byte[] prefix, byte[] from, BiConsumer<byte[], byte[]> visitor) {
    store.scan(
        from,
        (name, value) -> {
          boolean isInside = startsWith(name, prefix);
          if (isInside) {
            visitor.accept(name, value);
          }
          return isInside;
        });
  }

  private static byte[] prefix(byte kind, byte[] name) {
    return ByteBuffer.allocate(HEADER_BYTES + name.length)
        .put(kind)
        .putInt(name.length)
        .put(name)
        .array();
  }

  /** Inverting the sign makes the bytes sort like the times. */
  private static byte[] at(byte[] prefix, long time) {
    return ByteBuffer.allocate(prefix.length + Long.BYTES)
        .put(prefix)
        .putLong(time ^ Long.MIN_VALUE)
        .array();
  }

  private static boolean startsWith(byte[] name, byte[] prefix) {
    return name.length >= prefix.length
        && Arrays.equals(name, 0, prefix.length, prefix, 0, prefix.length);
  }
}

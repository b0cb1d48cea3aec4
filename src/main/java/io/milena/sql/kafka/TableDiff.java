package io.milena.sql.kafka;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Finds the records that give a table's topic the rows of another topic. It keeps the current rows
 * of both in a sorted map, where those of one key are adjacent, and only one row in memory.
 *
 * <pre>
 * map key    the length of the key (4 bytes), the key, the partition + 1 or 0 if wanted (4 bytes)
 * map value  the timestamp (8 bytes), the value
 * </pre>
 */
public final class TableDiff {

  /** A map that is sorted by the unsigned bytes of its keys. */
  public interface SortedBytes {
    /** Sets the value of a key, or removes the key if the value is null. */
    void put(byte[] key, byte @Nullable [] value);

    /** Passes on all entries in their order. */
    void forEach(BiConsumer<byte[], byte[]> action);
  }

  /**
   * A record to write.
   *
   * @param timestamp in milliseconds since the epoch, or null for the current time
   * @param value null for a tombstone
   */
  public record Write(
      int partition, @Nullable Long timestamp, ByteBuffer key, @Nullable ByteBuffer value) {}

  private static final int WANTED = -1;

  private final SortedBytes rows;
  private final int partitionCount;
  private @Nullable ByteBuffer wantedKey;

  /** The wanted row of that key, until it is found in the table or has been written. */
  private byte @Nullable [] missingRow;

  /** Creates the comparison for a table with some number of partitions, in an empty map. */
  public TableDiff(SortedBytes rows, int partitionCount) {
    this.rows = rows;
    this.partitionCount = partitionCount;
  }

  /** Applies the next record of the topic with the wanted rows. */
  public void addWanted(byte[] key, long timestamp, byte @Nullable [] value) {
    addExisting(WANTED, key, timestamp, value);
  }

  /** Applies the next record of a partition of the table. */
  public void addExisting(int partition, byte[] key, long timestamp, byte @Nullable [] value) {
    rows.put(
        ByteBuffer.allocate(key.length + 2 * Integer.BYTES)
            .putInt(key.length)
            .put(key)
            .putInt(partition + 1)
            .array(),
        value == null
            ? null
            : ByteBuffer.allocate(Long.BYTES + value.length).putLong(timestamp).put(value).array());
  }

  /**
   * Passes on the wanted rows that the table lacks, and a tombstone for each row that is not
   * wanted. That goes to the partition of the row, which differs from the key's if partitions were
   * added.
   */
  public void forEachWrite(Consumer<Write> out) {
    rows.forEach((entry, row) -> {
      int length = entry.length - 2 * Integer.BYTES;
      ByteBuffer key = ByteBuffer.wrap(entry).slice(Integer.BYTES, length);
      int partition = ByteBuffer.wrap(entry).getInt(Integer.BYTES + length) - 1;
      if (partition == WANTED) {
        writeMissingRow(out);
        wantedKey = key;
        missingRow = row;
      } else if (!key.equals(wantedKey)) {
        out.accept(new Write(partition, null, key, null));
      } else if (partition == partitionOf(key) && Arrays.equals(row, missingRow)) {
        missingRow = null;
      }
    });
    writeMissingRow(out);
  }

  private void writeMissingRow(Consumer<Write> out) {
    if (wantedKey != null && missingRow != null) {
      ByteBuffer row = ByteBuffer.wrap(missingRow);
      out.accept(new Write(partitionOf(wantedKey), row.getLong(), wantedKey, row.slice()));
      missingRow = null;
    }
  }

  /** Returns the partition that a producer chooses, to which the query writes the key's updates. */
  private int partitionOf(ByteBuffer key) {
    return Utils.toPositive(Utils.murmur2(Utils.toArray(key))) % partitionCount;
  }
}

package io.milena.storage.journal;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The entries that share one write and one sync, as a file of the journal has them.
 *
 * <pre>
 * group    = header batches... table zeros
 * header   = salt:int64 sequence:int64 batchBytes:int32 previousCount:int32 count:int32 crc32c:int32
 * table    = previous:entry... (entry batchesCrc32c:int32)...
 * </pre>
 *
 * <p>The checksum in the header covers the rest of the header and the table. The salt is a random
 * number of the journal, so that no record can pass for a group. A group fills whole blocks, so a
 * torn write cannot corrupt its predecessor. It repeats the entries of that predecessor, so
 * recovery knows which logs a corrupt group concerns.
 *
 * @param sequence the number of the group, starting at 1
 * @param previous the entries of the preceding group
 */
record StoredGroup(long sequence, List<JournalEntry> previous, List<Item> items, int sizeBytes) {

  static final int BLOCK_BYTES = 4_096;
  static final int HEADER_BYTES = 32;

  private static final int CRC_POSITION = HEADER_BYTES - Integer.BYTES;
  private static final byte[] ZEROS = new byte[BLOCK_BYTES];

  /**
   * An entry with the location of its batches.
   *
   * @param position where the batches are in the file of the journal
   * @param crc their CRC-32C
   */
  record Item(JournalEntry entry, int position, int crc) {}

  /** Returns the bytes that a group occupies in a file. */
  static long sizeOf(long batchBytes, int previousCount, int count) {
    long bytes = HEADER_BYTES + batchBytes + tableBytes(previousCount, count);
    return Math.ceilDiv(bytes, BLOCK_BYTES) * BLOCK_BYTES;
  }

  private static long tableBytes(long previousCount, long count) {
    return previousCount * JournalEntry.BYTES + count * (JournalEntry.BYTES + Integer.BYTES);
  }

  /**
   * Completes a group, and flips its buffer.
   *
   * @param group has room for the header, and then the batches of the entries up to its position
   */
  static void seal(
      ByteBuffer group,
      long salt,
      long sequence,
      List<JournalEntry> previous,
      List<JournalEntry> entries) {
    int table = group.position();
    previous.forEach(entry -> entry.write(group));
    int at = HEADER_BYTES;
    for (JournalEntry entry : entries) {
      entry.write(group);
      group.putInt(crc(group.slice(at, entry.sizeBytes())));
      at += entry.sizeBytes();
    }
    int end = group.position();
    group.put(ZEROS, 0, Math.floorMod(-end, BLOCK_BYTES)).flip();
    group
        .duplicate()
        .putLong(salt)
        .putLong(sequence)
        .putInt(table - HEADER_BYTES)
        .putInt(previous.size())
        .putInt(entries.size())
        .putInt(crc(group.slice(0, CRC_POSITION), group.slice(table, end - table)));
  }

  /** Returns the group at a position of a file, or null if its header or its table is invalid. */
  static @Nullable StoredGroup read(ByteBuffer file, int position, long salt) {
    ByteBuffer group = file.slice(position, file.limit() - position);
    if (group.remaining() < HEADER_BYTES || group.getLong() != salt) {
      return null;
    }
    long sequence = group.getLong();
    int batchBytes = group.getInt();
    int previousCount = group.getInt();
    int count = group.getInt();
    long sizeBytes = sizeOf(batchBytes, previousCount, count);
    if ((batchBytes | previousCount | count) < 0 || sizeBytes > group.limit()) {
      return null;
    }
    ByteBuffer table =
        group.slice(HEADER_BYTES + batchBytes, (int) tableBytes(previousCount, count));
    if (group.getInt() != crc(group.slice(0, CRC_POSITION), table.duplicate())) {
      return null;
    }
    List<JournalEntry> previous = new ArrayList<>(previousCount);
    while (previous.size() < previousCount) {
      previous.add(JournalEntry.read(table));
    }
    List<Item> items = new ArrayList<>(count);
    for (int at = position + HEADER_BYTES; items.size() < count; ) {
      JournalEntry entry = JournalEntry.read(table);
      items.add(new Item(entry, at, table.getInt()));
      at += entry.sizeBytes();
    }
    return new StoredGroup(sequence, previous, items, (int) sizeBytes);
  }

  /** Consumes buffers, and returns their CRC-32C. */
  static int crc(ByteBuffer... parts) {
    CRC32C crc = new CRC32C();
    for (ByteBuffer part : parts) {
      crc.update(part);
    }
    return (int) crc.getValue();
  }
}

package io.milena.sql.kafka;

import io.milena.sql.state.TableHistory;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Finds the rows that a stream lacks, given the rows that a replay of its query has computed. It
 * compares multisets, because a replay interleaves the partitions of its sources in another way.
 *
 * <pre>
 * map key    a hash of the timestamp and the key, which is a group, and then a hash of the value
 * map value  the number of wanted rows minus that of the existing ones (8 bytes)
 * </pre>
 *
 * <p>An entry whose key is only a group marks that the stream has its rows with other values.
 */
public final class StreamDiff {

  /** The knowledge about the rows in the stream. */
  public enum Trust {
    /** A row of the query equals its replay, and no other row does. */
    EQUAL_ROWS,
    /** The query has written all rows, but a value can differ, for example with RANDOM(). */
    OWN_ROWS,
    /** The rows do not show which input they are from. */
    NONE,
    /** The replay can have rows that the query has rightly never written. */
    OTHER_INPUT
  }

  private static final int HASH_BYTES = 16;

  private final TableHistory.Store counts;
  private final Trust trust;
  private final MessageDigest digest;
  private boolean hasExisting;
  private boolean hasMissing;
  private boolean hasUnexplained;

  /** The group that {@link #compare} is adding up. */
  private byte[] group = {};

  private long missingInGroup;
  private long extraInGroup;

  /** Creates a comparison in an empty map. */
  public StreamDiff(TableHistory.Store counts, Trust trust) {
    this.counts = counts;
    this.trust = trust;
    try {
      this.digest = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Adds a row of the replay. */
  public void addWanted(ConsumerRecord<byte[], byte[]> row) {
    add(identity(row), 1);
  }

  /** Adds a row of the stream. */
  public void addExisting(ConsumerRecord<byte[], byte[]> row) {
    hasExisting = true;
    add(identity(row), -1);
  }

  /** Compares all rows that were added, and returns whether the missing ones are certain. */
  public boolean compare() {
    counts.scan(
        new byte[0],
        (identity, count) -> {
          if (!Arrays.equals(identity, 0, HASH_BYTES, group, 0, group.length)) {
            endGroup();
            group = Arrays.copyOf(identity, HASH_BYTES);
          }
          long surplus = ByteBuffer.wrap(count).getLong();
          missingInGroup += Math.max(0, surplus);
          extraInGroup += Math.max(0, -surplus);
          return true;
        });
    endGroup();
    return !hasMissing
        || switch (trust) {
          case EQUAL_ROWS -> true;
          case OWN_ROWS -> !hasUnexplained;
          case NONE -> !hasExisting;
          case OTHER_INPUT -> false;
        };
  }

  private void endGroup() {
    if (trust == Trust.OWN_ROWS && extraInGroup > 0 && extraInGroup == missingInGroup) {
      add(group, 1);
    } else {
      hasMissing |= missingInGroup > 0;
      hasUnexplained |= extraInGroup > 0;
    }
    missingInGroup = 0;
    extraInGroup = 0;
  }

  /**
   * Returns whether the stream lacks a row. After {@link #compare}, pass each wanted row once more.
   */
  public boolean takeIfMissing(ConsumerRecord<byte[], byte[]> row) {
    byte[] identity = identity(row);
    if (count(identity) <= 0 || count(Arrays.copyOf(identity, HASH_BYTES)) > 0) {
      return false;
    }
    add(identity, -1);
    return true;
  }

  private long count(byte[] identity) {
    Map.Entry<byte[], byte[]> entry = counts.floor(identity);
    return entry != null && Arrays.equals(entry.getKey(), identity)
        ? ByteBuffer.wrap(entry.getValue()).getLong()
        : 0;
  }

  private void add(byte[] identity, long change) {
    counts.put(identity, ByteBuffer.allocate(Long.BYTES).putLong(count(identity) + change).array());
  }

  private byte[] identity(ConsumerRecord<byte[], byte[]> row) {
    digest.update(ByteBuffer.allocate(Long.BYTES).putLong(row.timestamp()).array());
    return ByteBuffer.allocate(2 * HASH_BYTES)
        .put(hash(row.key()), 0, HASH_BYTES)
        .put(hash(row.value()), 0, HASH_BYTES)
        .array();
  }

  private byte[] hash(byte @Nullable [] bytes) {
    if (bytes != null) {
      digest.update((byte) 1);
      digest.update(bytes);
    }
    return digest.digest();
  }
}

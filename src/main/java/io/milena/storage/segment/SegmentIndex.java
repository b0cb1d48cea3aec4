package io.milena.storage.segment;

import io.milena.common.files.ResourceShortage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entries of a segment's offset or time index, in Kafka's format. Instances are immutable
 * values: adding an entry returns a new {@code SegmentIndex} that shares the buffer, so a reader
 * only sees the entries that its own instance counts.
 *
 * <pre>
 * .index      relative offset (4) | position in the log file (4)
 * .timeindex  timestamp (8)       | relative offset (4)
 * </pre>
 *
 * <p>The entries of an active segment are on the heap, and are written to the file when the segment
 * is flushed, rolled or closed. The indexes of older segments are loaded on demand, and
 * memory-mapped if they are large.
 */
public record SegmentIndex(Kind kind, ByteBuffer buffer, int count) {

  /** The type of an index, which determines the size of its entries. */
  public enum Kind {
    OFFSET(8),
    TIME(12);

    public final int entryBytes;

    Kind(int entryBytes) {
      this.entryBytes = entryBytes;
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(SegmentIndex.class);
  private static final AtomicBoolean IS_SHORT = new AtomicBoolean();

  private static final int FIRST_ENTRIES = 16;

  /**
   * Indexes up to this size are read instead of mapped, because a process may have only 65,530
   * memory maps and each remains until it is garbage collected. With default settings this size
   * indexes 8 MiB of records, so a node needs hundreds of GiB in small segments to approach the
   * limit.
   */
  static final int READ_BYTES_MAX = 16 << 10;

  private static final ByteBuffer NO_ENTRIES = ByteBuffer.allocate(0);
  private static final SegmentIndex NO_OFFSETS = new SegmentIndex(Kind.OFFSET, NO_ENTRIES, 0);
  private static final SegmentIndex NO_TIMES = new SegmentIndex(Kind.TIME, NO_ENTRIES, 0);

  /** Returns an empty index, which allocates no memory until an entry is added. */
  public static SegmentIndex empty(Kind kind) {
    return kind == Kind.OFFSET ? NO_OFFSETS : NO_TIMES;
  }

  /** Loads an index file. */
  public static SegmentIndex read(Kind kind, Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      int count = (int) (channel.size() / kind.entryBytes);
      int bytes = count * kind.entryBytes;
      if (count == 0) {
        return empty(kind);
      }
      return new SegmentIndex(kind, entries(channel, bytes), count);
    }
  }

  /**
   * Maps a large index. Reads a small one, or any index if the process has run out of memory maps.
   */
  static ByteBuffer entries(FileChannel channel, int bytes) throws IOException {
    if (bytes > READ_BYTES_MAX) {
      try {
        return channel.map(FileChannel.MapMode.READ_ONLY, 0, bytes);
      } catch (IOException failure) {
        if (ResourceShortage.of(failure) != ResourceShortage.MEMORY) {
          throw failure;
        }
        if (!IS_SHORT.getAndSet(true)) {
          LOG.warn(
              "Reading indexes into the heap because they cannot be memory-mapped: {}",
              ResourceShortage.MEMORY.remedy());
        }
      }
    }
    return SegmentReader.readFully(channel, 0, bytes);
  }

  /** Returns the relative offset of an entry of an offset or time index. */
  public int relativeOffset(int entry) {
    return kind == Kind.OFFSET
        ? buffer.getInt(entry * kind.entryBytes)
        : buffer.getInt(entry * kind.entryBytes + Long.BYTES);
  }

  /** Returns the file position of an offset index entry. */
  public int position(int entry) {
    return buffer.getInt(entry * kind.entryBytes + Integer.BYTES);
  }

  /** Returns the timestamp of a time index entry. */
  public long timestamp(int entry) {
    return buffer.getLong(entry * kind.entryBytes);
  }

  /** Returns the last entry whose relative offset is at most the given one, or -1. */
  public int floorByOffset(long relativeOffset) {
    int low = 0;
    int high = count - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (relativeOffset(middle) <= relativeOffset) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return high;
  }

  /** Returns the last time index entry whose timestamp is below the given one, or -1. */
  int lastBelowTimestamp(long timestampMs) {
    int low = 0;
    int high = count - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (timestamp(middle) < timestampMs) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return high;
  }

  /** Returns an offset index with one more entry. It shares the buffer if that has capacity. */
  public SegmentIndex withOffset(int relativeOffset, int position) {
    ByteBuffer target = ensureCapacity();
    target.putInt(count * kind.entryBytes, relativeOffset);
    target.putInt(count * kind.entryBytes + Integer.BYTES, position);
    return new SegmentIndex(kind, target, count + 1);
  }

  /** Returns a time index with one more entry. It shares the buffer if that has capacity. */
  public SegmentIndex withTimestamp(long timestampMs, int relativeOffset) {
    ByteBuffer target = ensureCapacity();
    target.putLong(count * kind.entryBytes, timestampMs);
    target.putInt(count * kind.entryBytes + Long.BYTES, relativeOffset);
    return new SegmentIndex(kind, target, count + 1);
  }

  /**
   * Returns the first entries in a new buffer, so that entries added to the result do not affect
   * the readers of this instance.
   */
  SegmentIndex truncated(int entries) {
    ByteBuffer copy = ByteBuffer.allocate(entries * kind.entryBytes);
    copy.put(0, buffer, 0, entries * kind.entryBytes);
    return new SegmentIndex(kind, copy, entries);
  }

  /** Returns the same entries in a writable heap buffer. */
  private SegmentIndex onHeap() {
    return buffer.isReadOnly() ? truncated(count) : this;
  }

  public int sizeBytes() {
    return count * kind.entryBytes;
  }

  /** Returns the number of entries and their checksum. */
  public SegmentSummary.Entries summary() {
    CRC32C crc = new CRC32C();
    crc.update(buffer.duplicate().clear().limit(sizeBytes()));
    return new SegmentSummary.Entries(count, (int) crc.getValue());
  }

  /** Returns the first entries on the heap if they match a summary, and else null. */
  @Nullable SegmentIndex prefix(SegmentSummary.Entries expected) {
    if (count < expected.count()) {
      return null;
    }
    SegmentIndex prefix = count == expected.count() ? onHeap() : truncated(expected.count());
    return prefix.summary().equals(expected) ? prefix : null;
  }

  /** Replaces the contents of a file with the entries, and syncs it if {@code force} is true. */
  public void writeTo(Path file, boolean force) throws IOException {
    try (FileChannel channel =
        FileChannel.open(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE,
            StandardOpenOption.TRUNCATE_EXISTING)) {
      LogFiles.writeFully(channel, buffer.duplicate().clear().limit(sizeBytes()));
      if (force) {
        channel.force(true);
      }
    }
  }

  private ByteBuffer ensureCapacity() {
    int needed = (count + 1) * kind.entryBytes;
    if (!buffer.isReadOnly() && buffer.capacity() >= needed) {
      return buffer;
    }
    ByteBuffer larger =
        ByteBuffer.allocate(Math.max(FIRST_ENTRIES * kind.entryBytes, buffer.capacity() * 2));
    larger.put(0, buffer, 0, sizeBytes());
    return larger;
  }
}

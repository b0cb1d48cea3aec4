package io.milena.storage.segment;

import io.milena.storage.segment.SegmentSummary.Entries;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A segment's offset or time index at one point in time. Its entries have Kafka's format:
 *
 * <pre>
 * .index      relative offset (4) | position in the log file (4)
 * .timeindex  timestamp (8)       | relative offset (4)
 * </pre>
 *
 * <p>The first entries are <em>stored</em> in the index file, where an {@link IndexReader} searches
 * them. Only the <em>recent</em> entries after them are on the heap, so the heap that an index uses
 * does not depend on the size of its segment.
 *
 * <p>Instances are immutable values. Adding an entry returns a new instance that may share the
 * buffer, and a reader only sees the entries that its own instance counts.
 */
public final class SegmentIndex {

  /** The type of an index, which determines the layout of its entries. */
  public enum Kind {
    OFFSET(8, LogFiles.OFFSET_INDEX),
    TIME(12, LogFiles.TIME_INDEX);

    public final int entryBytes;
    public final String extension;

    Kind(int entryBytes, String extension) {
      this.entryBytes = entryBytes;
      this.extension = extension;
    }

    Entry entry(ByteBuffer entries, int number) {
      int at = number * entryBytes;
      return this == OFFSET
          ? new Entry(entries.getInt(at), entries.getInt(at + Integer.BYTES))
          : new Entry(entries.getInt(at + Long.BYTES), entries.getLong(at));
    }

    private void put(ByteBuffer entries, int number, Entry entry) {
      int at = number * entryBytes;
      if (this == OFFSET) {
        entries.putInt(at, entry.relativeOffset()).putInt(at + Integer.BYTES, entry.position());
      } else {
        entries.putLong(at, entry.value()).putInt(at + Long.BYTES, entry.relativeOffset());
      }
    }
  }

  /**
   * An entry of either index.
   *
   * @param relativeOffset the last offset of a batch, minus the base offset of the segment
   * @param value in the offset index, the position of that batch. In the time index, its timestamp,
   *     which no earlier batch exceeds.
   */
  public record Entry(int relativeOffset, long value) {

    /** Returns the file position of an offset index entry. */
    public int position() {
      return (int) value;
    }
  }

  /** The most recent entries. A busy segment writes each index file once per this many entries. */
  static final int RECENT_MAX = 128;

  /** The entries that remain recent after a write, for the readers near the end of the log. */
  private static final int RECENT_MIN = 8;

  /** The smallest buffer, which is the only one that a quiet segment retains. */
  private static final int CAPACITY_MIN = 2 * RECENT_MIN;

  private static final int SAMPLE_DISTANCE_BYTES_MIN = 64 * 1024;
  private static final int CHUNK_ENTRIES = 8 * 1024;

  private static final ByteBuffer NO_ENTRIES = ByteBuffer.allocate(0);
  private static final long[] NO_SAMPLES = {};
  private static final SegmentIndex NO_OFFSETS = stored(Kind.OFFSET, Entries.NONE);
  private static final SegmentIndex NO_TIMES = stored(Kind.TIME, Entries.NONE);

  private final Kind kind;
  private final Entries stored;
  private final ByteBuffer recent;
  private final int recentCount;

  /**
   * A few dozen stored entries of an offset index at most, which allow estimates without I/O. Each
   * has the relative offset in its upper half and the position in its lower half.
   */
  private final long[] samples;

  private SegmentIndex(
      Kind kind, Entries stored, ByteBuffer recent, int recentCount, long[] samples) {
    this.kind = kind;
    this.stored = stored;
    this.recent = recent;
    this.recentCount = recentCount;
    this.samples = samples;
  }

  /** Returns an empty index, which allocates no memory until an entry is added. */
  public static SegmentIndex empty(Kind kind) {
    return kind == Kind.OFFSET ? NO_OFFSETS : NO_TIMES;
  }

  /** Returns an index whose entries are all in its file. */
  static SegmentIndex stored(Kind kind, Entries entries) {
    return new SegmentIndex(kind, entries, NO_ENTRIES, 0, NO_SAMPLES);
  }

  public Kind kind() {
    return kind;
  }

  /** Returns the number of all entries. */
  public int count() {
    return stored.count() + recentCount;
  }

  public int sizeBytes() {
    return count() * kind.entryBytes;
  }

  /** Returns the number of entries that must be read from the file. */
  int storedCount() {
    return stored.count();
  }

  /** Returns an entry whose number is at least {@link #storedCount}. */
  Entry recent(int number) {
    return kind.entry(recent, number - stored.count());
  }

  /** Returns the last entry, or null if no entry is recent. */
  @Nullable Entry last() {
    return recentCount == 0 ? null : recent(count() - 1);
  }

  /**
   * Returns the number of the last recent entry that satisfies a condition, or of the last stored
   * entry if none does. The entries that satisfy it must precede all others.
   */
  int lastRecent(Predicate<Entry> condition) {
    return stored.count() + countWhile(kind, recent, recentCount, condition) - 1;
  }

  /** Returns how many of the first entries of a buffer satisfy a condition, by binary search. */
  static int countWhile(Kind kind, ByteBuffer entries, int count, Predicate<Entry> condition) {
    int low = 0;
    for (int high = count; low < high; ) {
      int middle = (low + high) >>> 1;
      if (condition.test(kind.entry(entries, middle))) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /**
   * Returns a position at or before the batch with an offset, without I/O. In a segment that this
   * process has written, the error is at most half of the distance to the end of the segment, or
   * one index interval, or 64 KiB.
   */
  public int estimateFloor(long relativeOffset) {
    int number = lastRecent(entry -> entry.relativeOffset() <= relativeOffset);
    if (number >= stored.count()) {
      return recent(number).position();
    }
    int count = samplesUpTo(relativeOffset);
    return count == 0 ? 0 : (int) samples[count - 1];
  }

  /**
   * Like {@link #estimateFloor}, but the result is less than one index interval too low.
   *
   * @return {@link Integer#MAX_VALUE} if nothing is known about the offset
   */
  public int estimateCeiling(long relativeOffset) {
    if (stored.count() == 0
        || lastRecent(entry -> entry.relativeOffset() <= relativeOffset) >= stored.count()) {
      return estimateFloor(relativeOffset);
    }
    int count = samplesUpTo(relativeOffset - 1);
    if (count < samples.length) {
      return (int) samples[count];
    }
    return recentCount == 0 ? Integer.MAX_VALUE : recent(stored.count()).position();
  }

  private int samplesUpTo(long relativeOffset) {
    int count = samples.length;
    while (count > 0 && samples[count - 1] >> Integer.SIZE > relativeOffset) {
      count--;
    }
    return count;
  }

  /** Returns an index with one more recent entry. It shares the buffer if that has capacity. */
  SegmentIndex with(Entry entry) {
    ByteBuffer target = recent;
    if (target.capacity() == recentCount * kind.entryBytes) {
      target = ByteBuffer.allocate(Math.max(CAPACITY_MIN, 2 * recentCount) * kind.entryBytes);
      target.put(0, recent, 0, recentCount * kind.entryBytes);
    }
    kind.put(target, recentCount, entry);
    return new SegmentIndex(kind, stored, target, recentCount + 1, samples);
  }

  /** Returns whether {@link #spilled} must be called before another entry is added. */
  boolean isFull() {
    return recentCount >= RECENT_MAX;
  }

  /** Returns the size of the buffer for recent entries, beyond that of the smallest one. */
  int extraHeapBytes() {
    return Math.max(0, recent.capacity() - CAPACITY_MIN * kind.entryBytes);
  }

  /** Returns whether {@link #spilled} would free memory. */
  boolean canShrink() {
    return recentCount > CAPACITY_MIN;
  }

  /** Writes the recent entries to the file, and returns an index that retains only a few. */
  SegmentIndex spilled(Path file) throws IOException {
    try (FileChannel channel = openForWriting(file)) {
      writeRecent(channel);
    }
    return retaining(kind, stored, recent, recentCount, sampled());
  }

  /** Makes the file contain exactly the entries, and syncs it if {@code force} is true. */
  void writeTo(Path file, boolean force) throws IOException {
    try (FileChannel channel = openForWriting(file)) {
      writeRecent(channel);
      channel.truncate(sizeBytes());
      if (force) {
        channel.force(true);
      }
    }
  }

  private static FileChannel openForWriting(Path file) throws IOException {
    return FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
  }

  private void writeRecent(FileChannel channel) throws IOException {
    ByteBuffer bytes = recent.slice(0, recentCount * kind.entryBytes);
    while (bytes.hasRemaining()) {
      channel.write(bytes, (long) stored.count() * kind.entryBytes + bytes.position());
    }
  }

  /**
   * Returns an index of the entries of a file, of which only the last few are recent.
   *
   * @param entries the last {@code count} entries, which follow those that {@code before} describes
   */
  private static SegmentIndex retaining(
      Kind kind, Entries before, ByteBuffer entries, int count, long[] samples) {
    int dropped = Math.max(0, count - RECENT_MIN);
    ByteBuffer retained = ByteBuffer.allocate(CAPACITY_MIN * kind.entryBytes);
    retained.put(0, entries, dropped * kind.entryBytes, (count - dropped) * kind.entryBytes);
    return new SegmentIndex(
        kind, extended(kind, before, entries, dropped), retained, count - dropped, samples);
  }

  /** Adds the entries that a spill drops to the samples, and thins them out toward the start. */
  private long[] sampled() {
    if (kind == Kind.TIME) {
      return NO_SAMPLES;
    }
    long[] all = Arrays.copyOf(samples, samples.length + recentCount - RECENT_MIN);
    for (int i = samples.length; i < all.length; i++) {
      all[i] = recent.getLong((i - samples.length) * kind.entryBytes);
    }
    int end = recent(count() - 1).position();
    int following = recent(count() - RECENT_MIN).position();
    int firstRetained = all.length;
    for (int i = all.length - 1; i >= 0; i--) {
      int preceding = i == 0 ? 0 : (int) all[i - 1];
      if (following - preceding > Math.max(SAMPLE_DISTANCE_BYTES_MIN, (end - following) / 2)) {
        following = (int) all[i];
        all[--firstRetained] = all[i];
      }
    }
    return Arrays.copyOfRange(all, firstRetained, all.length);
  }

  /**
   * Returns the entries below a relative offset, of which the last is recent. The file is read only
   * if no recent entry remains. It is not changed.
   *
   * @return null if the file does not have the stored entries
   */
  @Nullable SegmentIndex truncated(Path file, long relativeOffset) throws IOException {
    Predicate<Entry> isRetained = entry -> entry.relativeOffset() < relativeOffset;
    long[] earlier = Arrays.copyOf(samples, samplesUpTo(relativeOffset - 1));
    int count = countWhile(kind, recent, recentCount, isRetained);
    if (count > 0 || stored.count() == 0) {
      // Entries that are added to the result must not affect the readers of this instance.
      int bytes = count * kind.entryBytes;
      ByteBuffer copy = ByteBuffer.allocate(bytes).put(0, recent, 0, bytes);
      return count() == 0 ? this : new SegmentIndex(kind, stored, copy, count, earlier);
    }
    AtomicReference<SegmentIndex> result = new AtomicReference<>(empty(kind));
    Entries found =
        scan(
            kind,
            file,
            stored.count(),
            (before, chunk) -> {
              int retained = countWhile(kind, chunk, chunk.limit() / kind.entryBytes, isRetained);
              if (retained > 0) {
                result.set(retaining(kind, before, chunk, retained, earlier));
              }
            });
    return found.equals(stored) ? result.get() : null;
  }

  /**
   * Returns whether a file has the summarized entries.
   *
   * @param mayHaveGrown whether the file may have further entries
   */
  static boolean matches(Kind kind, Path file, Entries expected, boolean mayHaveGrown)
      throws IOException {
    int countMax = mayHaveGrown ? expected.count() : Integer.MAX_VALUE;
    return scan(kind, file, countMax, (_, _) -> {}).equals(expected);
  }

  /** Returns the summary of all entries of a file. */
  static Entries summaryOf(Kind kind, Path file) throws IOException {
    return scan(kind, file, Integer.MAX_VALUE, (_, _) -> {});
  }

  /**
   * Reads the first entries of a file in chunks, and returns their summary. A missing file has no
   * entries.
   *
   * @param onChunk receives the summary of the preceding entries, and a chunk
   */
  private static Entries scan(
      Kind kind, Path file, int countMax, BiConsumer<Entries, ByteBuffer> onChunk)
      throws IOException {
    Entries found = Entries.NONE;
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      int count = (int) Math.min(countMax, channel.size() / kind.entryBytes);
      ByteBuffer chunk = ByteBuffer.allocate(Math.min(count, CHUNK_ENTRIES) * kind.entryBytes);
      while (found.count() < count) {
        int entries = Math.min(count - found.count(), CHUNK_ENTRIES);
        if (!read(kind, channel, found.count(), entries, chunk)) {
          break;
        }
        onChunk.accept(found, chunk.slice(0, entries * kind.entryBytes));
        found = extended(kind, found, chunk, entries);
      }
      return found;
    } catch (NoSuchFileException _) {
      return Entries.NONE;
    }
  }

  /** Returns the number of complete entries in a file, or 0 if it is missing. */
  static long countIn(Kind kind, Path file) throws IOException {
    try {
      return Files.size(file) / kind.entryBytes;
    } catch (NoSuchFileException _) {
      return 0;
    }
  }

  /** Reads entries into the start of a buffer. Returns false if the file ends before them. */
  static boolean read(Kind kind, FileChannel channel, int first, int count, ByteBuffer target)
      throws IOException {
    ByteBuffer bytes = target.slice(0, count * kind.entryBytes);
    while (bytes.hasRemaining()) {
      if (channel.read(bytes, (long) first * kind.entryBytes + bytes.position()) < 0) {
        return false;
      }
    }
    return true;
  }

  /** Returns the number of entries and their CRC-32C. */
  public Entries summary() {
    return extended(kind, stored, recent, recentCount);
  }

  /** Returns the summary of the entries that another one describes, and the first of a buffer. */
  private static Entries extended(Kind kind, Entries before, ByteBuffer entries, int count) {
    if (count == 0) {
      return before;
    }
    // CRC32C cannot start from a given value. A CRC is linear, so combining that value with the
    // first four bytes has the same effect.
    int start = entries.getInt(0) ^ Integer.reverseBytes(before.checksum());
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(Integer.BYTES).putInt(0, start));
    crc.update(entries.slice(Integer.BYTES, count * kind.entryBytes - Integer.BYTES));
    return new Entries(before.count() + count, (int) crc.getValue());
  }
}

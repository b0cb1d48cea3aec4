package io.milena.storage.segment;

import io.milena.common.files.OpenFiles;
import io.milena.common.files.ReopenableFileChannel;
import io.milena.storage.segment.SegmentSummary.Entries;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A segment's {@code .txnindex} file in Kafka's format. It lists the aborted transactions whose
 * markers are in the segment, in marker order. The file is created with the first entry.
 *
 * <pre>
 *  0 version            int16  0
 *  2 producer id        int64
 * 10 first offset       int64
 * 18 last offset        int64  of the marker
 * 26 last stable offset int64  when the marker was written
 * </pre>
 *
 * <p>Every read is verified, because a lost entry would make the records of an aborted transaction
 * appear committed. The entries are therefore divided into a limited number of blocks. The heap has
 * a checksum and the offset range of each, so a lookup reads only the blocks that overlap it.
 *
 * <p>One thread writes, and any thread may read the complete entries. This corresponds to Kafka's
 * TransactionIndex and AbortedTxn.
 */
public final class TransactionIndex implements Closeable {

  static final String SUFFIX = ".txnindex";

  private static final short VERSION = 0;
  private static final int ENTRY_BYTES = 34;

  /** The number of entries per read, and of the smallest complete block. */
  static final int BLOCK_ENTRIES = 256;

  /** Beyond this number of blocks, neighbors are merged. */
  static final int BLOCKS_MAX = 32;

  private volatile Path file;
  private @Nullable ReopenableFileChannel channel;

  /** The blocks of all entries that have been written. The list is immutable. */
  private volatile List<Block> blocks = List.of();

  /** The number of changes to the file, and how many of them are known to be on disk. */
  private final AtomicLong changes = new AtomicLong();

  private volatile long flushedChanges;

  private TransactionIndex(Path file) {
    this.file = file;
  }

  /**
   * An aborted transaction.
   *
   * @param producerId the ID of the transaction's producer
   * @param firstOffset the offset of its first record
   * @param lastOffset the offset of its marker
   * @param lastStableOffset the LSO after the abort; a read that ends at or below it needs no later
   *     entries
   */
  public record Entry(long producerId, long firstOffset, long lastOffset, long lastStableOffset) {}

  /**
   * Describes consecutive entries.
   *
   * @param end the number of entries up to the end of this block
   * @param hash the hash of all those entries
   * @param firstOffset the smallest first offset in this block
   * @param lastOffset the offset of its last marker
   * @param lastStableOffset its largest last stable offset
   */
  private record Block(
      int end, long hash, long firstOffset, long lastOffset, long lastStableOffset) {

    /** Precedes the first block. */
    static final Block NONE = new Block(0, 0, Long.MAX_VALUE, -1, -1);

    /** Returns the block of one entry that follows this block. */
    Block next(Entry entry) {
      return new Block(
          end + 1,
          hashOf(hash, entry),
          entry.firstOffset(),
          entry.lastOffset(),
          entry.lastStableOffset());
    }

    Block mergedWith(Block next) {
      return new Block(
          next.end,
          next.hash,
          Math.min(firstOffset, next.firstOffset),
          next.lastOffset,
          Math.max(lastStableOffset, next.lastStableOffset));
    }
  }

  /** Thrown if the file no longer contains the entries that were written to it. */
  public static final class CorruptIndexException extends IOException {
    private CorruptIndexException(Path file) {
      super(file.getFileName() + " does not match its checksum");
    }
  }

  /** Returns an empty index. Its file is created with the first entry, and must not exist yet. */
  public static TransactionIndex create(Path file) {
    return new TransactionIndex(file);
  }

  /** Opens an existing file without changing it. An incomplete last entry is ignored. */
  public static TransactionIndex open(Path file) throws IOException {
    return open(file, Integer.MAX_VALUE);
  }

  private static TransactionIndex open(Path file, int countMax) throws IOException {
    TransactionIndex index = new TransactionIndex(file);
    List<Block> found = new ArrayList<>();
    int count = (int) Math.min(countMax, Files.size(file) / ENTRY_BYTES);
    Cursor cursor = index.new Cursor(Block.NONE, count, null);
    for (Entry entry = cursor.next(); entry != null; entry = cursor.next()) {
      add(found, entry);
    }
    index.blocks = List.copyOf(found);
    return index;
  }

  /** Returns the number of entries and their checksum. */
  Entries summary() {
    Block last = last(blocks);
    return new Entries(last.end(), (int) last.hash());
  }

  /** Returns the summary of the first entries of a file. A missing file has no entries. */
  static Entries summaryOf(Path file, int countMax) throws IOException {
    if (Files.notExists(file)) {
      return Entries.NONE;
    }
    try (TransactionIndex index = open(file, countMax)) {
      return index.summary();
    }
  }

  private static long hashOf(long before, Entry entry) {
    long hash = SegmentSummary.mix(before, entry.producerId());
    hash = SegmentSummary.mix(hash, entry.firstOffset());
    hash = SegmentSummary.mix(hash, entry.lastOffset());
    return SegmentSummary.mix(hash, entry.lastStableOffset());
  }

  private static Block last(List<Block> blocks) {
    return before(blocks, blocks.size());
  }

  private static Block before(List<Block> blocks, int index) {
    return index == 0 ? Block.NONE : blocks.get(index - 1);
  }

  /** Adds an entry to the last block, or to a new one. The newest blocks remain the smallest. */
  private static void add(List<Block> blocks, Entry entry) {
    Block added = last(blocks).next(entry);
    int last = blocks.size() - 1;
    if (last >= 0 && countIn(blocks, last, last) < BLOCK_ENTRIES) {
      blocks.set(last, blocks.get(last).mergedWith(added));
      return;
    }
    if (blocks.size() == BLOCKS_MAX) {
      int smallest = 0;
      for (int i = 1; i < last; i++) {
        if (countIn(blocks, i, i + 1) < countIn(blocks, smallest, smallest + 1)) {
          smallest = i;
        }
      }
      Block removed = blocks.remove(smallest);
      blocks.set(smallest, removed.mergedWith(blocks.get(smallest)));
    }
    blocks.add(added);
  }

  private static int countIn(List<Block> blocks, int first, int last) {
    return blocks.get(last).end() - before(blocks, first).end();
  }

  /** Appends a transaction. Markers must be added in offset order. */
  public void append(Entry entry) throws IOException {
    Block last = last(blocks);
    if (entry.lastOffset() <= last.lastOffset()) {
      throw new IllegalArgumentException(
          entry + " is not past the last marker in " + file + ", at " + last.lastOffset());
    }
    ByteBuffer bytes = ByteBuffer.allocate(ENTRY_BYTES);
    bytes
        .putShort(VERSION)
        .putLong(entry.producerId())
        .putLong(entry.firstOffset())
        .putLong(entry.lastOffset())
        .putLong(entry.lastStableOffset())
        .flip();
    long position = (long) last.end() * ENTRY_BYTES;
    FileChannel target = channel();
    while (bytes.hasRemaining()) {
      position += target.write(bytes, position);
    }
    List<Block> extended = new ArrayList<>(blocks);
    add(extended, entry);
    blocks = List.copyOf(extended);
    changes.incrementAndGet();
  }

  /**
   * Adds the aborted transactions that overlap an offset range to {@code found}.
   *
   * @param startOffset the inclusive start of the range
   * @param upperBoundOffset the exclusive end of the range
   * @return true if later segments need not be searched
   * @throws CorruptIndexException if the file has been changed, truncated or deleted
   */
  public boolean collect(long startOffset, long upperBoundOffset, List<Entry> found)
      throws IOException {
    int sizeBefore = found.size();
    while (true) {
      List<Block> written = blocks;
      try {
        return collect(written, startOffset, upperBoundOffset, found);
      } catch (CorruptIndexException corrupt) {
        requireTruncated(written, corrupt);
        found.subList(sizeBefore, found.size()).clear();
      }
    }
  }

  private boolean collect(
      List<Block> written, long startOffset, long upperBoundOffset, List<Entry> found)
      throws IOException {
    for (int i = 0; i < written.size(); i++) {
      Block block = written.get(i);
      if (block.lastOffset() >= startOffset && block.firstOffset() < upperBoundOffset) {
        Cursor cursor = new Cursor(before(written, i), block.end(), block);
        for (Entry entry = cursor.next(); entry != null; entry = cursor.next()) {
          if (entry.lastOffset() >= startOffset && entry.firstOffset() < upperBoundOffset) {
            found.add(entry);
          }
        }
      }
      if (block.lastStableOffset() >= upperBoundOffset) {
        return true;
      }
    }
    return false;
  }

  /**
   * Reads all entries.
   *
   * @throws CorruptIndexException if the file has been changed, truncated or deleted
   */
  void verify() throws IOException {
    while (true) {
      List<Block> written = blocks;
      try {
        Cursor cursor = cursor(written);
        while (cursor.next() != null) {}
        return;
      } catch (CorruptIndexException corrupt) {
        requireTruncated(written, corrupt);
      }
    }
  }

  /** A concurrent truncation publishes the new blocks before it shortens the file. */
  private void requireTruncated(List<Block> read, CorruptIndexException corrupt)
      throws CorruptIndexException {
    if (read.equals(blocks)) {
      throw corrupt;
    }
  }

  /** Returns a cursor over the present entries. A concurrent truncation makes it fail. */
  public Cursor cursor() {
    return cursor(blocks);
  }

  private Cursor cursor(List<Block> written) {
    return new Cursor(Block.NONE, last(written).end(), last(written));
  }

  /** Reads entries in order. They are only known to be valid once the cursor has returned null. */
  public final class Cursor {
    private final int end;
    private final @Nullable Block expected;
    private final ByteBuffer chunk;
    private int number;
    private long hash;

    /**
     * @param expected the block that the last entry completes, or null to verify nothing
     */
    private Cursor(Block preceding, int end, @Nullable Block expected) {
      this.number = preceding.end();
      this.hash = preceding.hash();
      this.end = end;
      this.expected = expected;
      this.chunk = ByteBuffer.allocate(Math.min(end - number, BLOCK_ENTRIES) * ENTRY_BYTES).flip();
    }

    /**
     * Returns the next entry, or null after the last.
     *
     * @throws CorruptIndexException if the file has been changed, truncated or deleted
     */
    public @Nullable Entry next() throws IOException {
      if (number == end) {
        if (expected != null && hash != expected.hash()) {
          throw new CorruptIndexException(file);
        }
        return null;
      }
      if (!chunk.hasRemaining()) {
        fill();
      }
      chunk.getShort(); // Skip the version; only one exists.
      Entry entry = new Entry(chunk.getLong(), chunk.getLong(), chunk.getLong(), chunk.getLong());
      hash = hashOf(hash, entry);
      number++;
      return entry;
    }

    private void fill() throws IOException {
      chunk.clear().limit(Math.min(end - number, BLOCK_ENTRIES) * ENTRY_BYTES);
      while (chunk.hasRemaining()) {
        if (channel().read(chunk, (long) number * ENTRY_BYTES + chunk.position()) < 0) {
          chunk.limit(0);
          throw new CorruptIndexException(file);
        }
      }
      chunk.flip();
    }
  }

  public boolean isEmpty() {
    return blocks.isEmpty();
  }

  /** Removes the transactions whose marker is at or after an offset. */
  public void truncateTo(long offset) throws IOException {
    if (last(blocks).lastOffset() >= offset) {
      retainWhile(block -> block.lastOffset() < offset);
    }
  }

  /** Removes everything after the given number of entries, if the index has that many. */
  void retain(int entries) throws IOException {
    if (entries == 0) {
      blocks = List.of(); // This also works if the file is corrupt.
    }
    retainWhile(block -> block.end() <= entries);
  }

  /** Retains the leading entries that satisfy a condition. At most one block is read. */
  private void retainWhile(Predicate<Block> isRetained) throws IOException {
    List<Block> written = blocks;
    List<Block> retained = new ArrayList<>(written.stream().takeWhile(isRetained).toList());
    if (retained.size() < written.size()) {
      Block split = written.get(retained.size());
      Cursor cursor = new Cursor(last(retained), split.end(), split);
      boolean isCut = false;
      for (Entry entry = cursor.next(); entry != null; entry = cursor.next()) {
        isCut = isCut || !isRetained.test(last(retained).next(entry));
        if (!isCut) {
          add(retained, entry);
        }
      }
      blocks = List.copyOf(retained);
    }
    long sizeBytes = (long) last(retained).end() * ENTRY_BYTES;
    if (channel().size() > sizeBytes) {
      channel().truncate(sizeBytes);
      changes.incrementAndGet();
    }
  }

  /** Syncs the file if it has changed since the last flush. */
  public void flush() throws IOException {
    long changed = changes.get();
    ReopenableFileChannel current = channel;
    if (current != null && changed != flushedChanges) {
      current.force(true);
      flushedChanges = changed;
    }
  }

  /** Renames the file if it exists. */
  void renameTo(Path target) throws IOException {
    channel()
        .runExclusively(() -> {
          if (Files.exists(file)) {
            Files.move(file, target, StandardCopyOption.ATOMIC_MOVE);
          }
          file = target;
        });
  }

  /** Closes and deletes the file, if there is one. */
  void delete() throws IOException {
    close();
    Files.deleteIfExists(file);
    blocks = List.of();
  }

  private synchronized ReopenableFileChannel channel() {
    ReopenableFileChannel current = channel;
    if (current == null) {
      current =
          OpenFiles.ofProcess()
              .file(() ->
                  FileChannel.open(
                      file,
                      StandardOpenOption.CREATE,
                      StandardOpenOption.READ,
                      StandardOpenOption.WRITE));
      channel = current;
    }
    return current;
  }

  @Override
  public synchronized void close() throws IOException {
    if (channel != null) {
      channel.close();
      channel = null;
    }
  }
}

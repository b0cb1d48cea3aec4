package io.milena.storage.segment;

import static java.util.Objects.requireNonNull;

import io.milena.common.files.OpenFiles;
import io.milena.common.files.ReopenableFileChannel;
import io.milena.storage.segment.LogView.AbortedTransaction;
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
 * <p>One thread writes, and any thread may read the complete entries. This corresponds to Kafka's
 * TransactionIndex and AbortedTxn.
 */
public final class TransactionIndex implements Closeable {

  static final String SUFFIX = ".txnindex";

  private static final short VERSION = 0;
  private static final int ENTRY_BYTES = 34;

  /** The number of entries per read. */
  private static final int READ_CHUNK_ENTRIES = 128;

  private volatile Path file;
  private @Nullable ReopenableFileChannel channel;
  private volatile int entryCount;
  private long lastEntryOffset = -1;
  private boolean corrupt;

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
  public record Entry(long producerId, long firstOffset, long lastOffset, long lastStableOffset) {

    AbortedTransaction toAbortedTransaction() {
      return new AbortedTransaction(producerId, firstOffset);
    }
  }

  /**
   * Opens an index, whose file need not exist. An incomplete or invalid tail is truncated, and a
   * file without entries is deleted. In both cases {@link #wasCorrupt} returns true, and a {@link
   * LogFiles#RESCAN} file makes recovery restore the missing entries.
   *
   * @param segmentBaseOffset the lowest valid offset of a marker
   */
  public static TransactionIndex open(Path file, long segmentBaseOffset) throws IOException {
    TransactionIndex index = new TransactionIndex(file);
    if (Files.exists(file)) {
      long sizeBytes = index.channel().size();
      index.entryCount = (int) (sizeBytes / ENTRY_BYTES);
      int sane = 0;
      long lastOffset = segmentBaseOffset - 1;
      for (Entry entry : index.entries()) {
        if (entry.lastOffset() <= lastOffset || entry.firstOffset() > entry.lastOffset()) {
          break;
        }
        lastOffset = entry.lastOffset();
        sane++;
      }
      index.corrupt = sane == 0 || (long) sane * ENTRY_BYTES != sizeBytes;
      if (index.corrupt) {
        LogFiles.requireRescan(requireNonNull(file.getParent()), segmentBaseOffset);
      }
      if (sane == 0) {
        // If the segment has no aborted transactions, an empty file would cause another rescan.
        index.delete();
      } else {
        index.truncateEntries(sane);
      }
    }
    return index;
  }

  /** Reads all entries of an existing index file and closes it again. */
  public static List<Entry> read(Path file) throws IOException {
    try (TransactionIndex index = new TransactionIndex(file)) {
      index.entryCount = (int) (index.channel().size() / ENTRY_BYTES);
      return index.entries();
    }
  }

  /** Returns whether {@link #open} found an invalid tail or an empty file. */
  public boolean wasCorrupt() {
    return corrupt;
  }

  /** Appends a transaction. Markers must be added in offset order. */
  public void append(Entry entry) throws IOException {
    if (entry.lastOffset() <= lastEntryOffset) {
      throw new IllegalArgumentException(
          entry + " is not past the last marker in " + file + ", at " + lastEntryOffset);
    }
    ByteBuffer bytes = ByteBuffer.allocate(ENTRY_BYTES);
    bytes
        .putShort(VERSION)
        .putLong(entry.producerId())
        .putLong(entry.firstOffset())
        .putLong(entry.lastOffset())
        .putLong(entry.lastStableOffset())
        .flip();
    long position = (long) entryCount * ENTRY_BYTES;
    FileChannel target = channel();
    while (bytes.hasRemaining()) {
      position += target.write(bytes, position);
    }
    lastEntryOffset = entry.lastOffset();
    int published = (int) (position / ENTRY_BYTES);
    entryCount = published;
    changes.incrementAndGet();
  }

  /**
   * Adds the aborted transactions that overlap an offset range to {@code found}.
   *
   * @param startOffset the inclusive start of the range
   * @param upperBoundOffset the exclusive end of the range
   * @return true if later segments need not be searched
   */
  public boolean collect(long startOffset, long upperBoundOffset, List<AbortedTransaction> found)
      throws IOException {
    for (Entry entry : entries()) {
      if (entry.lastOffset() >= startOffset && entry.firstOffset() < upperBoundOffset) {
        found.add(entry.toAbortedTransaction());
      }
      if (entry.lastStableOffset() >= upperBoundOffset) {
        return true;
      }
    }
    return false;
  }

  /** Returns all entries in order. */
  public List<Entry> entries() throws IOException {
    int count = entryCount;
    List<Entry> entries = new ArrayList<>(count);
    if (count == 0) {
      return entries;
    }
    FileChannel source = channel();
    ByteBuffer chunk = ByteBuffer.allocate(Math.min(count, READ_CHUNK_ENTRIES) * ENTRY_BYTES);
    while (entries.size() < count) {
      chunk.clear();
      chunk.limit(Math.min(chunk.capacity(), (count - entries.size()) * ENTRY_BYTES));
      long position = (long) entries.size() * ENTRY_BYTES;
      while (chunk.hasRemaining()) {
        int read = source.read(chunk, position + chunk.position());
        if (read < 0) {
          throw new IOException(file + " is shorter than its " + count + " entries");
        }
      }
      chunk.flip();
      while (chunk.hasRemaining()) {
        chunk.getShort(); // Skip the version; only one exists.
        entries.add(new Entry(chunk.getLong(), chunk.getLong(), chunk.getLong(), chunk.getLong()));
      }
    }
    return entries;
  }

  public boolean isEmpty() {
    return entryCount == 0;
  }

  /** Removes the transactions whose marker is at or after an offset. */
  public void truncateTo(long offset) throws IOException {
    if (lastEntryOffset < offset) {
      return;
    }
    int retained = 0;
    for (Entry entry : entries()) {
      if (entry.lastOffset() >= offset) {
        break;
      }
      retained++;
    }
    truncateEntries(retained);
    changes.incrementAndGet();
  }

  private void truncateEntries(int entries) throws IOException {
    entryCount = entries;
    if (channel != null) {
      channel.truncate((long) entries * ENTRY_BYTES);
    }
    List<Entry> all = entries();
    lastEntryOffset = all.isEmpty() ? -1 : all.getLast().lastOffset();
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
    entryCount = 0;
    lastEntryOffset = -1;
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

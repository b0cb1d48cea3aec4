package io.milena.storage.segment;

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
  private volatile Content content = Content.EMPTY;
  private long lastEntryOffset = -1;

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

  /** The number of entries that have been written, and their hash. */
  private record Content(int count, long hash) {
    static final Content EMPTY = new Content(0, 0);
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
    TransactionIndex index = new TransactionIndex(file);
    index.setEntryCount((int) (Files.size(file) / ENTRY_BYTES));
    return index;
  }

  /** Reads all entries of an existing index file and closes it again. */
  public static List<Entry> read(Path file) throws IOException {
    try (TransactionIndex index = new TransactionIndex(file)) {
      return index.readEntries((int) (Files.size(file) / ENTRY_BYTES));
    }
  }

  /** Returns the number of entries and their checksum. */
  SegmentSummary.Entries summary() {
    Content written = content;
    return new SegmentSummary.Entries(written.count(), (int) written.hash());
  }

  static SegmentSummary.Entries summaryOf(List<Entry> entries) {
    return new SegmentSummary.Entries(entries.size(), (int) hashOf(0, entries));
  }

  private static long hashOf(long before, List<Entry> entries) {
    long result = before;
    for (Entry entry : entries) {
      result = SegmentSummary.mix(result, entry.producerId());
      result = SegmentSummary.mix(result, entry.firstOffset());
      result = SegmentSummary.mix(result, entry.lastOffset());
      result = SegmentSummary.mix(result, entry.lastStableOffset());
    }
    return result;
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
    Content before = content;
    long position = (long) before.count() * ENTRY_BYTES;
    FileChannel target = channel();
    while (bytes.hasRemaining()) {
      position += target.write(bytes, position);
    }
    lastEntryOffset = entry.lastOffset();
    content = new Content(before.count() + 1, hashOf(before.hash(), List.of(entry)));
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

  /**
   * Returns all entries in order. Every read is verified, because a lost entry would make the
   * records of an aborted transaction appear committed.
   *
   * @throws CorruptIndexException if the file has been changed, truncated or deleted
   */
  public List<Entry> entries() throws IOException {
    while (true) {
      Content written = content;
      List<Entry> entries = readEntries(written.count());
      if (written.equals(new Content(entries.size(), hashOf(0, entries)))) {
        return entries;
      }
      // A concurrent truncation publishes the new content before it shortens the file.
      if (written.equals(content)) {
        throw new CorruptIndexException(file);
      }
    }
  }

  /** Reads the first entries without verifying them. Returns fewer if the file is too short. */
  private List<Entry> readEntries(int count) throws IOException {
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
          return entries;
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
    return content.count() == 0;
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
    retain(retained);
  }

  /** Removes everything after the given number of entries, if the index has that many. */
  void retain(int entries) throws IOException {
    long sizeBytes = (long) entries * ENTRY_BYTES;
    if (channel().size() > sizeBytes) {
      setEntryCount(entries);
      channel().truncate(sizeBytes);
      changes.incrementAndGet();
    }
  }

  private void setEntryCount(int entries) throws IOException {
    List<Entry> all = readEntries(entries);
    lastEntryOffset = all.isEmpty() ? -1 : all.getLast().lastOffset();
    content = new Content(all.size(), hashOf(0, all));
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
    content = Content.EMPTY;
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

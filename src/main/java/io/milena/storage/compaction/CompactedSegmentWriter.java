package io.milena.storage.compaction;

import io.milena.storage.batch.BatchLayout;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.SegmentIndex;
import io.milena.storage.segment.TransactionIndex;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.List;

/** Writes a compacted segment and its indexes as {@code .cleaned} files. */
public final class CompactedSegmentWriter implements Closeable {

  private static final List<String> KINDS =
      List.of(LogFiles.LOG, LogFiles.OFFSET_INDEX, LogFiles.TIME_INDEX, LogFiles.TRANSACTION_INDEX);

  private final Path directory;
  private final long baseOffset;
  private final int indexIntervalBytes;
  private final FileChannel channel;
  private final TransactionIndex transactions;
  private SegmentIndex offsets = SegmentIndex.empty(SegmentIndex.Kind.OFFSET);
  private SegmentIndex times = SegmentIndex.empty(SegmentIndex.Kind.TIME);
  private long sizeBytes;
  private int bytesSinceIndexEntry;
  private long maxTimestampMs = -1;
  private long maxTimestampOffset;

  public CompactedSegmentWriter(Path directory, long baseOffset, int indexIntervalBytes)
      throws IOException {
    this.directory = directory;
    this.baseOffset = baseOffset;
    this.indexIntervalBytes = indexIntervalBytes;
    delete(directory, baseOffset);
    this.channel =
        FileChannel.open(
            file(LogFiles.LOG), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    this.transactions = TransactionIndex.create(file(LogFiles.TRANSACTION_INDEX));
  }

  private Path file(String kind) {
    return LogFiles.file(directory, baseOffset, kind + LogFiles.CLEANED);
  }

  /** Appends the remaining bytes of the buffer, which must be complete batches. */
  public void append(ByteBuffer batches) throws IOException {
    for (int at = batches.position(); at < batches.limit(); ) {
      int batchBytes = BatchLayout.sizeBytes(batches, at);
      indexBatch(batches, at, batchBytes);
      at += batchBytes;
    }
    LogFiles.writeFully(channel, batches);
  }

  private void indexBatch(ByteBuffer batches, int at, int batchBytes) throws IOException {
    if (sizeBytes + batchBytes > Integer.MAX_VALUE) {
      throw new IOException("the compacted segment " + file(LogFiles.LOG) + " exceeds 2 GiB");
    }
    long lastOffset = BatchLayout.lastOffset(batches, at);
    long timestampMs = BatchLayout.maxTimestamp(batches, at);
    if (timestampMs > maxTimestampMs) {
      maxTimestampMs = timestampMs;
      maxTimestampOffset = lastOffset;
    }
    if (bytesSinceIndexEntry > indexIntervalBytes) {
      offsets = offsets.withOffset((int) (lastOffset - baseOffset), (int) sizeBytes);
      addTimeEntry();
      bytesSinceIndexEntry = 0;
    }
    bytesSinceIndexEntry += batchBytes;
    sizeBytes += batchBytes;
  }

  private void addTimeEntry() {
    if (maxTimestampMs >= 0
        && (times.count() == 0 || maxTimestampMs > times.timestamp(times.count() - 1))) {
      times = times.withTimestamp(maxTimestampMs, (int) (maxTimestampOffset - baseOffset));
    }
  }

  /** Indexes an aborted transaction whose marker is retained in this segment. */
  void addAborted(TransactionIndex.Entry entry) throws IOException {
    transactions.append(entry);
  }

  long sizeBytes() {
    return sizeBytes;
  }

  /**
   * Writes the indexes and syncs all files.
   *
   * @param lastModifiedMs the modification time to set on the log file, which retention uses if the
   *     records have no timestamps
   */
  public void finish(long lastModifiedMs) throws IOException {
    addTimeEntry();
    offsets.writeTo(file(LogFiles.OFFSET_INDEX), true);
    times.writeTo(file(LogFiles.TIME_INDEX), true);
    transactions.flush();
    channel.force(true);
    close();
    Files.setLastModifiedTime(file(LogFiles.LOG), FileTime.fromMillis(lastModifiedMs));
  }

  @Override
  public void close() throws IOException {
    transactions.close();
    channel.close();
  }

  /**
   * Gives a finished segment its final names. The files of its originals must have been renamed.
   */
  public static void rename(Path directory, long baseOffset) throws IOException {
    for (String kind : KINDS) {
      Path cleaned = LogFiles.file(directory, baseOffset, kind + LogFiles.CLEANED);
      // A segment without aborted transactions has no transaction index.
      if (!kind.equals(LogFiles.TRANSACTION_INDEX) || Files.exists(cleaned)) {
        Files.move(
            cleaned, LogFiles.file(directory, baseOffset, kind), StandardCopyOption.ATOMIC_MOVE);
      }
    }
  }

  /** Deletes the files of a segment that has not been renamed. */
  static void delete(Path directory, long baseOffset) throws IOException {
    for (String kind : KINDS) {
      Files.deleteIfExists(LogFiles.file(directory, baseOffset, kind + LogFiles.CLEANED));
    }
  }
}

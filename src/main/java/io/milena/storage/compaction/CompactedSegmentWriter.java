package io.milena.storage.compaction;

import io.milena.storage.batch.BatchHeader;
import io.milena.storage.segment.IndexWriter;
import io.milena.storage.segment.LogFiles;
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
  private final IndexWriter indexes;
  private long sizeBytes;

  public CompactedSegmentWriter(Path directory, long baseOffset, int indexIntervalBytes)
      throws IOException {
    this.directory = directory;
    this.baseOffset = baseOffset;
    this.indexIntervalBytes = indexIntervalBytes;
    delete(directory, baseOffset);
    this.channel =
        FileChannel.open(
            file(LogFiles.LOG), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    this.indexes = new IndexWriter(baseOffset, kind -> file(kind.extension));
    this.transactions = TransactionIndex.create(file(LogFiles.TRANSACTION_INDEX));
  }

  private Path file(String kind) {
    return LogFiles.file(directory, baseOffset, kind + LogFiles.CLEANED);
  }

  /** Appends the remaining bytes of the buffer, which must be complete batches. */
  public void append(ByteBuffer batches) throws IOException {
    for (int at = batches.position(); at < batches.limit(); ) {
      BatchHeader batch = BatchHeader.read(batches, at);
      if (sizeBytes + batch.sizeBytes() > Integer.MAX_VALUE) {
        throw new IOException("the compacted segment " + file(LogFiles.LOG) + " exceeds 2 GiB");
      }
      indexes.add(batch, (int) sizeBytes, indexIntervalBytes);
      sizeBytes += batch.sizeBytes();
      at += batch.sizeBytes();
    }
    LogFiles.writeFully(channel, batches);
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
    indexes.addTimeEntry();
    indexes.write(true);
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
  public static void delete(Path directory, long baseOffset) throws IOException {
    for (String kind : KINDS) {
      Files.deleteIfExists(LogFiles.file(directory, baseOffset, kind + LogFiles.CLEANED));
    }
  }
}

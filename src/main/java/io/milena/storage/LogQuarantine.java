package io.milena.storage;

import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentReader;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves the records that a truncation is about to discard although they may have been committed.
 * They are stored as segment files in a quarantined directory, which Kafka's tools can read.
 */
final class LogQuarantine {

  private static final Logger LOG = LoggerFactory.getLogger(LogQuarantine.class);

  private LogQuarantine() {}

  /** See {@link PartitionLog#quarantineFrom}. */
  static void save(LogState log, long offset) {
    long from = Math.max(offset, log.logStartOffset);
    if (from >= log.logEndOffset) {
      return;
    }
    Path target =
        log.directory.resolveSibling(LogFiles.uniqueName(log.partition, LogFiles.STRAY_DIRECTORY));
    try {
      try {
        Files.createDirectory(target);
        int first = log.view.floor(from);
        copy(log.segments.get(first), positionOf(log, first, from), target);
        for (int index = first + 1; index < log.segments.count(); index++) {
          link(log.segments.get(index), target);
        }
        AtomicFileWriter.syncDirectory(target);
        AtomicFileWriter.syncDirectory(target.getParent());
      } catch (IOException failure) {
        LogFiles.deleteRecursively(target); // The records are still in the log.
        throw failure;
      }
    } catch (IOException e) {
      throw LogFailedException.of(log.directory, "quarantining the records from offset " + from, e);
    }
    LOG.warn(
        "Quarantined offsets {} to {} of {} in {}, because the partition may continue without them."
            + " See docs/operations/recovery.md",
        from,
        log.logEndOffset - 1,
        log.partition,
        target);
  }

  private static int positionOf(LogState log, int index, long offset) throws IOException {
    try {
      SegmentReader.Located first = log.view.reader(index).find(offset);
      return first == null ? log.segments.get(index).sizeBytes() : first.positionBytes();
    } catch (CorruptSegmentException corrupt) {
      return 0;
    }
  }

  /** A segment that is discarded whole is never written again, so a hard link can preserve it. */
  private static void link(Segment segment, Path directory) throws IOException {
    Path link = directory.resolve(segment.file().getFileName());
    try {
      Files.createLink(link, segment.file());
    } catch (UnsupportedOperationException | FileSystemException withoutLinks) {
      copy(segment, 0, directory);
      return;
    }
    LogFiles.force(link);
  }

  private static void copy(Segment segment, long fromPosition, Path directory) throws IOException {
    try (FileChannel copy =
        FileChannel.open(
            directory.resolve(segment.file().getFileName()),
            StandardOpenOption.CREATE_NEW,
            StandardOpenOption.WRITE)) {
      long position = fromPosition;
      long count = 1;
      // A corrupt file can be shorter than its segment.
      while (position < segment.sizeBytes() && count > 0) {
        count = segment.channel().transferTo(position, segment.sizeBytes() - position, copy);
        position += count;
      }
      copy.force(true);
    }
  }
}

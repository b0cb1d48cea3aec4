package io.milena.storage;

import static java.util.Objects.requireNonNull;

import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.Segment;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves the records that a truncation is about to discard although they may have been committed.
 * They are stored as segment files in a quarantined directory, which {@code log dump} reads.
 */
final class LogQuarantine {

  private static final Logger LOG = LoggerFactory.getLogger(LogQuarantine.class);

  private LogQuarantine() {}

  /** See {@link PartitionLog#quarantineFrom}. */
  static Optional<Path> save(LogState log, long offset) {
    long from = Math.max(offset, log.logStartOffset);
    if (from >= log.logEndOffset) {
      return Optional.empty();
    }
    Path target;
    try {
      target = save(log.directory, log.partition, log.segmentsFrom(from), log.positionBefore(from));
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
    return Optional.of(target);
  }

  /**
   * Saves segments, of which the first is saved only from a position on.
   *
   * @return the quarantined directory
   */
  static Path save(
      Path directory, TopicPartition partition, List<Segment> segments, int fromPosition)
      throws IOException {
    Path target = create(directory, partition);
    try {
      copy(segments.getFirst(), fromPosition, target);
      for (Segment segment : segments.subList(1, segments.size())) {
        link(segment, target);
      }
      sync(target);
      return target;
    } catch (IOException failure) {
      LogFiles.deleteRecursively(target); // The records are still in the log.
      throw failure;
    }
  }

  /** Moves a file out of the directory of a log, and returns the quarantined directory. */
  static Path move(Path file, TopicPartition partition) throws IOException {
    Path target = create(requireNonNull(file.getParent()), partition);
    Files.move(file, target.resolve(file.getFileName()));
    sync(target);
    return target;
  }

  private static Path create(Path directory, TopicPartition partition) throws IOException {
    return Files.createDirectory(
        directory.resolveSibling(LogFiles.uniqueName(partition, LogFiles.STRAY_DIRECTORY)));
  }

  private static void sync(Path target) throws IOException {
    AtomicFileWriter.syncDirectory(target);
    AtomicFileWriter.syncDirectory(target.getParent());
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
      long end = segment.channel().size();
      while (position < end && count > 0) {
        count = segment.channel().transferTo(position, end - position, copy);
        position += count;
      }
      copy.force(true);
    }
  }
}

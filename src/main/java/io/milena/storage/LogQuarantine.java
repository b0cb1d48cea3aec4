package io.milena.storage;

import static java.util.Objects.requireNonNull;

import io.milena.common.files.AtomicFileWriter;
import io.milena.common.files.ResourceShortage;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.Segment;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves the records that a truncation is about to discard although they may have been committed.
 * They are stored as segment files in a quarantined directory, which {@code log dump} reads. A copy
 * that is only a precaution has another suffix, by which it is found when it has expired.
 */
final class LogQuarantine {

  /** How long a copy is kept if it is only a precaution. */
  static final Duration PRECAUTION_RETENTION = Duration.ofDays(7);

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

  /** See {@link PartitionLog#saveAsPrecautionFrom}. */
  static void saveAsPrecaution(LogState log, long offset) {
    long from = Math.max(offset, log.logStartOffset);
    if (from >= log.logEndOffset) {
      return;
    }
    try {
      String outcome =
          saveAsPrecaution(
              log.directory,
              log.partition,
              log.segmentsFrom(from),
              log.positionBefore(from),
              log.clock.wallClockMs());
      LOG.warn(
          "Discarding offsets {} to {} of {}, which its leader does not have; {}. See"
              + " docs/operations/recovery.md",
          from,
          log.logEndOffset - 1,
          log.partition,
          outcome);
    } catch (IOException e) {
      throw LogFailedException.of(log.directory, "saving the records from offset " + from, e);
    }
  }

  /**
   * Saves segments in a directory that expires, unless the disk has no space for them.
   *
   * @return a clause that describes the outcome
   */
  static String saveAsPrecaution(
      Path directory,
      TopicPartition partition,
      List<Segment> segments,
      int fromPosition,
      long nowMs)
      throws IOException {
    Path target =
        directory.resolveSibling(LogFiles.uniqueName(partition, LogFiles.EXPIRING_DIRECTORY));
    Path saved = null;
    try {
      saved = save(directory, partition, segments, fromPosition);
      // The copy gets its name last, so that it cannot be deleted while it is being written.
      Files.setLastModifiedTime(saved, FileTime.fromMillis(nowMs));
      Files.move(saved, target, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      if (saved != null) {
        LogFiles.deleteRecursively(saved);
      }
      if (ResourceShortage.of(e) != ResourceShortage.SPACE) {
        throw e;
      }
      return "the disk has no space for a copy of the records";
    }
    AtomicFileWriter.syncDirectory(target.getParent());
    return "as a precaution, the records are kept for up to %d days in %s"
        .formatted(PRECAUTION_RETENTION.toDays(), target);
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

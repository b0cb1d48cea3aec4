package io.milena.storage;

import static java.util.Objects.requireNonNull;

import io.milena.common.files.AtomicFileWriter;
import io.milena.common.files.PageCache;
import io.milena.storage.journal.Journal;
import io.milena.storage.journal.JournalThreads;
import io.milena.storage.journal.Replayed;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A log directory, which holds the logs on one disk of a node. {@code log.dirs} may list several.
 *
 * <pre>
 * meta.properties                    its owner and its last use, see DirectoryOwnership
 * checkpoint                         how the last run ended, and what each log has reached
 * journal/                           the newest batches of all logs, see Journal
 * .lock                              locked while a node uses the directory
 * topic-0/ ...                       the logs
 * topic-0.<id>-delete/               a log that was deleted or moved elsewhere
 * topic-0.<id>-future/               a log that is being moved here
 * topic-0.<id>-stray/                a quarantined log, left to the operator
 * topic-0.<id>-expiring/             the same, from release 0.5.0
 * </pre>
 *
 * <p>This class is not thread-safe, except for the methods that use the checkpoint.
 */
public final class LogDirectory implements AutoCloseable {

  /** The empty file in a log for which {@link #isMovedHere} is true. */
  static final String MOVED_MARKER = "moved";

  private static final String LOCK = ".lock";
  static final String PROBE = ".probe";

  private static final Logger LOG = LoggerFactory.getLogger(LogDirectory.class);

  private final Path path;
  private final FileChannel lockFile;
  private final Optional<String> cacheId;
  private final DiskProgress progress = new DiskProgress();
  private final DiskReserve reserve;
  private final Journal journal;

  /** The header of the checkpoint, or null until it has been read. Guarded by this. */
  private Checkpoint.@Nullable Run run;

  private LogDirectory(Path path, FileChannel lockFile, Optional<String> cacheId) {
    this.path = path;
    this.lockFile = lockFile;
    this.cacheId = cacheId;
    this.reserve = new DiskReserve(path);
    this.journal = new Journal(path);
  }

  /**
   * Opens and locks a directory, creating it if necessary.
   *
   * @throws LogFailedException if this fails; the cause is a {@link DirectoryInUseException} if
   *     another process holds the lock
   */
  public static LogDirectory open(Path path) {
    return open(path, PageCache::id);
  }

  /** Opens a directory with a replacement for {@link PageCache#id}. */
  static LogDirectory open(Path path, Function<Path, Optional<String>> cacheIdOf) {
    try {
      Files.createDirectories(path);
      FileChannel channel =
          FileChannel.open(path.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      if (lock(channel) == null) {
        channel.close();
        throw new DirectoryInUseException(path.resolve(LOCK));
      }
      return new LogDirectory(path, channel, cacheIdOf.apply(path));
    } catch (IOException e) {
      throw LogFailedException.of(path, "opening the directory", e);
    }
  }

  private static @Nullable FileLock lock(FileChannel channel) throws IOException {
    try {
      return channel.tryLock();
    } catch (OverlappingFileLockException e) {
      return null;
    }
  }

  /**
   * Marks the directory as Milena's. The caller must have checked {@link
   * DirectoryOwnership#conflict}. A directory of an earlier release remains usable if its disk is
   * full.
   *
   * @throws LogFailedException if the directory is not writable
   */
  public void claim() {
    Path marker = path.resolve(DirectoryOwnership.MARKER);
    try {
      if (!Files.exists(marker)) {
        Files.createFile(marker);
        AtomicFileWriter.syncDirectory(path);
      }
    } catch (IOException e) {
      if (!DirectoryOwnership.isMarked(path)) {
        throw LogFailedException.of(path, "writing " + DirectoryOwnership.MARKER, e);
      }
    }
  }

  /** Returns whether a node has ever used the path as a log directory. */
  public static boolean isLogDirectory(Path path) {
    return Files.exists(path.resolve(LOCK));
  }

  /** Returns whether a path contains logs. The path may be in use, and need not be a directory. */
  public static boolean hasLogs(Path path) {
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(path, Files::isDirectory)) {
      for (Path entry : entries) {
        if (LogFiles.partitionOf(entry.getFileName().toString()) != null) {
          return true;
        }
      }
      return false;
    } catch (IOException e) {
      return false;
    }
  }

  public Path path() {
    return path;
  }

  /** Returns the progress of the disk. This method is thread-safe. */
  public DiskProgress progress() {
    return progress;
  }

  public Journal journal() {
    return journal;
  }

  /** Lets the logs use the journal, unless they can already. This requires format level 11. */
  public void startJournal(JournalThreads threads) {
    if (!journal.isStarted()) {
      journal.start(threads, reserve.totalBytes(), reserve::canSpare);
    }
  }

  /**
   * Completes the segments of a log that is not open; see {@link Journal#restore}. Thread-safe.
   *
   * @throws LogFailedException if they cannot be written
   */
  public Replayed restore(TopicPartition partition) {
    try {
      return journal.restore(logPath(partition));
    } catch (IOException e) {
      throw LogFailedException.of(logPath(partition), "replaying the journal", e);
    }
  }

  /** Returns the path of a partition's log. */
  public Path logPath(TopicPartition partition) {
    return path.resolve(partition.toString());
  }

  /** Returns whether a partition has a directory here. */
  public boolean has(TopicPartition partition) {
    return Files.isDirectory(logPath(partition));
  }

  /** Returns when a log or an auxiliary file was last added or removed, in epoch milliseconds. */
  public long changedMs() {
    try {
      return Files.getLastModifiedTime(path).toMillis();
    } catch (IOException e) {
      throw LogFailedException.of(path, "reading its modification time", e);
    }
  }

  /** Returns the given partitions that have no directory here, using a single directory listing. */
  public List<TopicPartition> missingPartitions(Collection<TopicPartition> partitions) {
    try {
      Set<String> names = LogFiles.names(path);
      return partitions.stream()
          .filter(partition -> !names.contains(partition.toString()))
          .toList();
    } catch (IOException e) {
      throw LogFailedException.of(path, "listing its logs", e);
    }
  }

  /**
   * Returns the partitions that have a log here, each with the topic ID stored in its directory.
   */
  public Map<TopicPartition, Optional<Uuid>> partitions() {
    return partitions(_ -> true);
  }

  /** Like {@link #partitions()}, but reads only the directories of the matching partitions. */
  public Map<TopicPartition, Optional<Uuid>> partitions(Predicate<TopicPartition> wanted) {
    Map<TopicPartition, Optional<Uuid>> found =
        new TreeMap<>(
            Comparator.comparing(TopicPartition::topic)
                .thenComparingInt(TopicPartition::partition));
    try {
      for (String name : LogFiles.names(path)) {
        TopicPartition partition = LogFiles.partitionOf(name);
        if (partition != null && wanted.test(partition) && has(partition)) {
          found.put(partition, readableTopicId(partition));
        }
      }
    } catch (IOException e) {
      throw LogFailedException.of(path, "listing its logs", e);
    }
    return found;
  }

  /** Like {@link #topicId}, but returns empty if the file is unreadable or malformed. */
  public Optional<Uuid> readableTopicId(TopicPartition partition) {
    try {
      return manifest(partition).map(LogManifest::topicId);
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Returns the topic ID stored in a partition's directory, or empty if there is none. */
  public Optional<Uuid> topicId(TopicPartition partition) {
    try {
      return manifest(partition).map(LogManifest::topicId);
    } catch (IOException e) {
      throw LogFailedException.of(logPath(partition), "reading its manifest", e);
    }
  }

  private Optional<LogManifest> manifest(TopicPartition partition) throws IOException {
    return Optional.ofNullable(ManifestFile.read(logPath(partition)))
        .map(ManifestFile.Content::manifest);
  }

  /**
   * Marks a partition's directory, which must not be open, for deletion by renaming it. This frees
   * the name immediately, and {@link #deleteLeftovers} deletes the files later. A machine crash may
   * undo the rename until {@link #force} is called.
   */
  public void markForDeletion(TopicPartition partition) {
    rename(partition, LogFiles.deletedName(partition));
  }

  /** Syncs this directory, which makes the creation and renaming of its entries durable. */
  public void force() {
    try {
      AtomicFileWriter.syncDirectory(path);
    } catch (IOException e) {
      throw LogFailedException.of(path, "syncing the directory", e);
    }
  }

  /**
   * Renames a partition's directory, which must not be open, so that no node uses or deletes it. A
   * machine crash may undo this until {@link #force} is called.
   *
   * @return the new path
   */
  public Path quarantine(TopicPartition partition) {
    try {
      var _ = restore(partition);
    } catch (LogFailedException failure) {
      LOG.warn("A quarantined log may lack its newest records: {}", failure.getMessage());
    }
    return rename(partition, LogFiles.uniqueName(partition, LogFiles.STRAY_DIRECTORY));
  }

  /** Creates an empty copy of a log, so that the next startup moves the log to this directory. */
  public void markPendingMove(TopicPartition partition) {
    try {
      Files.createDirectory(
          path.resolve(LogFiles.uniqueName(partition, LogFiles.FUTURE_DIRECTORY)));
    } catch (IOException e) {
      throw LogFailedException.of(path, "recording a pending move", e);
    }
  }

  /**
   * Returns whether a partition's log was moved here, and its original may still exist in another
   * directory. This log then has all records of the original.
   */
  public boolean isMovedHere(TopicPartition partition) {
    return Files.exists(logPath(partition).resolve(MOVED_MARKER));
  }

  /** Records that the original of a moved log was deleted. Does nothing for any other log. */
  public void completeMove(TopicPartition partition) {
    try {
      Files.deleteIfExists(logPath(partition).resolve(MOVED_MARKER));
    } catch (IOException e) {
      throw LogFailedException.of(logPath(partition), "completing its move", e);
    }
  }

  /** Lists the directories of the quarantined logs. */
  public List<Path> quarantined() {
    try {
      List<Path> found = directories(LogFiles.STRAY_DIRECTORY);
      found.addAll(directories(LogFiles.EXPIRING_DIRECTORY));
      return found;
    } catch (IOException e) {
      throw LogFailedException.of(path, "listing its quarantined logs", e);
    }
  }

  private Path rename(TopicPartition partition, String newName) {
    Path target = path.resolve(newName);
    try {
      Files.move(logPath(partition), target, StandardCopyOption.ATOMIC_MOVE);
      return target;
    } catch (NoSuchFileException e) {
      // The directory is already gone.
      return target;
    } catch (IOException e) {
      throw LogFailedException.of(logPath(partition), "renaming it", e);
    }
  }

  /**
   * Orders two copies of a partition's log in different log directories by leader epoch, and then
   * by how far they extend. Two copies exist after a crash during a move, or when a disk returns
   * after its log was replicated again from another node.
   *
   * @param latestEpoch the latest epoch in the manifest, or -1 if there is none
   * @param lastBaseOffset the base offset of the last segment, or -1 if there is none
   * @param lastSegmentBytes the size of the last segment's log file
   */
  public record Freshness(int latestEpoch, long lastBaseOffset, long lastSegmentBytes)
      implements Comparable<Freshness> {
    @Override
    public int compareTo(Freshness other) {
      return Comparator.comparingInt(Freshness::latestEpoch)
          .thenComparingLong(Freshness::lastBaseOffset)
          .thenComparingLong(Freshness::lastSegmentBytes)
          .compare(this, other);
    }
  }

  /** Determines how up to date a partition's log is. The log must not be open. */
  public Freshness freshness(TopicPartition partition) {
    Path directory = logPath(partition);
    var _ = restore(partition);
    try {
      int epoch = manifest(partition).map(stored -> stored.epochs().latestEpoch()).orElse(-1);
      long lastBase = -1;
      try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*" + LogFiles.LOG)) {
        for (Path file : files) {
          lastBase = Math.max(lastBase, LogFiles.offsetOf(file.getFileName().toString()));
        }
      }
      long bytes = lastBase < 0 ? 0 : Files.size(LogFiles.file(directory, lastBase, LogFiles.LOG));
      return new Freshness(epoch, lastBase, bytes);
    } catch (IOException e) {
      throw LogFailedException.of(directory, "reading its latest leader epoch and segment", e);
    }
  }

  /**
   * Verifies that the directory is writable by writing and syncing a small file. A full disk or a
   * lack of file descriptors is not a failure, because existing data remains readable. This method
   * is thread-safe, as several logs may fail at once.
   *
   * @throws LogFailedException if the directory is not writable
   */
  public void probe() {
    progress.sync(this::writeProbe);
  }

  private void writeProbe() {
    // Overwrite in place. Changing the directory's modification time would trigger a rescan.
    try (FileChannel probe =
        FileChannel.open(
            path.resolve(PROBE), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      probe.write(ByteBuffer.allocate(1), 0);
      probe.force(true);
    } catch (IOException e) {
      if (!LogFailedException.isShortage(e)) {
        throw LogFailedException.of(path, "writing to it", e);
      }
    }
  }

  /**
   * Removes the unfinished copies of logs that were being moved here. A copy whose original is
   * unavailable may hold the only remaining records, so it is quarantined instead.
   *
   * @param hasOriginal whether the node has a usable log of a partition
   * @return the partitions whose copies were deleted
   */
  public List<TopicPartition> removeFutures(Predicate<TopicPartition> hasOriginal) {
    try {
      List<TopicPartition> found = new ArrayList<>();
      for (Path directory : directories(LogFiles.FUTURE_DIRECTORY)) {
        TopicPartition partition =
            requireNonNull(
                LogFiles.partitionOf(
                    directory.getFileName().toString(), LogFiles.FUTURE_DIRECTORY));
        if (hasOriginal.test(partition)) {
          LogFiles.deleteRecursively(directory);
          found.add(partition);
        } else {
          Files.move(
              directory, path.resolve(LogFiles.uniqueName(partition, LogFiles.STRAY_DIRECTORY)));
        }
      }
      return found;
    } catch (IOException e) {
      throw LogFailedException.of(path, "removing unfinished copies of logs", e);
    }
  }

  /**
   * Deletes the directories of deleted topics that a crash left behind.
   *
   * @return the number of directories deleted
   */
  public int deleteLeftovers() {
    try {
      int count = 0;
      for (Path directory : directories(LogFiles.DELETED_DIRECTORY)) {
        LogFiles.deleteRecursively(directory);
        count++;
      }
      return count;
    } catch (IOException e) {
      throw LogFailedException.of(path, "deleting the logs of deleted topics", e);
    }
  }

  /** Lists the directories that {@link LogFiles#uniqueName} has named with a state. */
  private List<Path> directories(String state) throws IOException {
    List<Path> directories = new ArrayList<>();
    for (String name : LogFiles.names(path)) {
      Path entry = path.resolve(name);
      if (LogFiles.partitionOf(name, state) != null && Files.isDirectory(entry)) {
        directories.add(entry);
      }
    }
    return directories;
  }

  /** Returns whether every log was closed when the directory was last used. */
  public boolean wasShutDownCleanly() {
    return run().isClean();
  }

  /**
   * Returns whether the logs may have lost unflushed writes, because they were not closed and the
   * machine has rebooted or the file system was mounted again since. Returns true if this cannot be
   * determined.
   */
  public boolean mayHaveLostRecords() {
    return run().mayHaveLostUnflushed(cacheId);
  }

  /** Returns whether no node has stored logs here yet, as on a disk that has been replaced. */
  public boolean isUnused() {
    return !Files.exists(path.resolve(Checkpoint.NAME)) && !hasLogs(path);
  }

  /** Returns the free space of the disk in bytes, or 0 if it cannot be determined. */
  public long freeBytes() {
    return reserve.freeBytes();
  }

  /** Returns the space that the appends to the logs of this directory must leave free. */
  public DiskReserve reserve() {
    return reserve;
  }

  /** Records the ID of the page cache, and that logs are open. Must precede any write to a log. */
  public synchronized void markInUse() {
    try {
      if (!LogFailedException.unlessShortage(() -> writeRun(false))) {
        // Even an overwrite needs space on some file systems. A crash then counts as a machine
        // crash.
        Files.deleteIfExists(path.resolve(Checkpoint.NAME));
        AtomicFileWriter.syncDirectory(path);
      }
    } catch (IOException e) {
      throw LogFailedException.of(path, "writing its checkpoint", e);
    }
  }

  /** Records a clean shutdown. Must be called after all logs and their entries are written. */
  public synchronized void markCleanShutdown() {
    try {
      writeRun(true);
      journal.delete();
    } catch (IOException e) {
      throw LogFailedException.of(path, "writing its checkpoint", e);
    }
  }

  private void writeRun(boolean isClean) throws IOException {
    run = new Checkpoint.Run(cacheId.orElse(""), isClean);
    Checkpoint.writeHeader(path, run);
  }

  private synchronized Checkpoint.Run run() {
    return run != null ? run : readCheckpoint().lastRun();
  }

  /** Reads the checkpoint. If it is corrupt, recovery reads the logs instead. */
  public synchronized Checkpoint readCheckpoint() {
    try {
      Checkpoint checkpoint = Checkpoint.read(path);
      if (checkpoint.isCorrupt()) {
        LOG.warn(
            "Ignoring {}, which is corrupt and will be written again; check the disk",
            path.resolve(Checkpoint.NAME));
      }
      run = checkpoint.lastRun();
      return checkpoint;
    } catch (IOException e) {
      throw LogFailedException.of(path, "reading its checkpoint", e);
    }
  }

  /** Durably replaces the entries of the checkpoint. */
  public void writeCheckpoint(Map<Checkpoint.Key, Checkpoint.Entry> logs) {
    progress.sync(() -> writeEntries(logs));
  }

  private synchronized void writeEntries(Map<Checkpoint.Key, Checkpoint.Entry> logs) {
    try {
      Checkpoint.write(path, run(), logs);
    } catch (IOException e) {
      throw LogFailedException.of(path, "writing its checkpoint", e);
    }
  }

  /** Releases the lock, so that another process can use the directory. */
  @Override
  public void close() {
    try (lockFile) {
      journal.close();
    } catch (IOException e) {
      throw LogFailedException.of(path, "releasing its lock", e);
    }
  }
}

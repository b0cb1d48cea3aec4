package io.milena.log;

import static java.util.Objects.requireNonNull;

import io.milena.files.AtomicFileWriter;
import io.milena.log.recovery.OpenState;
import io.milena.log.segment.LogFailedException;
import io.milena.log.segment.LogFiles;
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
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * A directory that holds the logs of one disk of a node ({@code log.dirs} may name several), and
 * the files that Kafka keeps beside them.
 *
 * <pre>
 *   milena.marker                      the directory is Milena's, see DirectoryOwnership
 *   meta.properties                    which cluster, node and directory this is
 *   recovery-point-offset-checkpoint   below it everything is on disk
 *   log-start-offset-checkpoint        first offset that may be read
 *   replication-offset-checkpoint      high watermarks
 *   topic-id-checkpoint                the topic IDs that the names in these three files refer to
 *   .kafka_cleanshutdown               present when every log was closed
 *   .boot-id                           in which life of the machine the logs were last written
 *   .lock                              held while a node uses the directory
 *   topic-0/ ...                       the logs
 *   topic-0.<id>-delete/               a log that was deleted, or has moved away
 *   topic-0.<id>-future/               a log that is being moved here
 *   topic-0.<id>-stray/                a quarantined log, left to the operator
 * </pre>
 *
 * <p>Checkpoints are replaced as a whole and forced: a crash leaves the old or the new one. One
 * thread at a time.
 */
public final class LogDirectory implements AutoCloseable {

  public static final String RECOVERY_POINTS = "recovery-point-offset-checkpoint";
  private static final String LOG_START_OFFSETS = "log-start-offset-checkpoint";
  public static final String HIGH_WATERMARKS = "replication-offset-checkpoint";
  private static final String TOPIC_IDS = "topic-id-checkpoint";
  public static final String CLEAN_SHUTDOWN = ".kafka_cleanshutdown";
  static final String BOOT_ID = ".boot-id";
  static final String META_PROPERTIES = "meta.properties";
  private static final String LOCK = ".lock";
  static final String PROBE = ".probe";

  private final Path path;
  private final FileChannel lockFile;
  private final Optional<String> bootId;

  private LogDirectory(Path path, FileChannel lockFile, Optional<String> bootId) {
    this.path = path;
    this.lockFile = lockFile;
    this.bootId = bootId;
  }

  /**
   * Who a directory belongs to (KIP-631, KIP-858).
   *
   * @param clusterId of the cluster
   * @param nodeId of the node
   * @param directoryId of this directory
   */
  public record Meta(String clusterId, int nodeId, Uuid directoryId) {}

  /**
   * Takes a directory into use, making it if there is none.
   *
   * @throws LogFailedException also when another process uses it, caused by a {@link
   *     DirectoryInUseException}
   */
  public static LogDirectory open(Path path) {
    return open(path, BootId.current());
  }

  /** The same in a life of the machine; empty if it cannot be told from others. */
  static LogDirectory open(Path path, Optional<String> bootId) {
    try {
      Files.createDirectories(path);
      FileChannel channel =
          FileChannel.open(path.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      if (lock(channel) == null) {
        channel.close();
        throw new DirectoryInUseException(path.resolve(LOCK));
      }
      return new LogDirectory(path, channel, bootId);
    } catch (IOException e) {
      throw LogFailedException.of(path, "taking it into use", e);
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

  /** Whether a node has ever used this directory for logs. */
  public static boolean isOne(Path path) {
    return Files.exists(path.resolve(LOCK));
  }

  /** Whether there are logs at a path, which may be in use or no directory at all. */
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

  /** Where the log of a partition lies. */
  public Path logPath(TopicPartition partition) {
    return path.resolve(partition.toString());
  }

  /** Whether a partition has a directory here. */
  public boolean has(TopicPartition partition) {
    return Files.isDirectory(logPath(partition));
  }

  /** When a log was last added or removed, or a file beside the logs; ms since 1970. */
  public long changedMs() {
    try {
      return Files.getLastModifiedTime(path).toMillis();
    } catch (IOException e) {
      throw LogFailedException.of(path, "looking whether it has changed", e);
    }
  }

  /** Those of some partitions that have no directory here; one look at all of it. */
  public List<TopicPartition> without(Collection<TopicPartition> partitions) {
    try {
      Set<String> names = LogFiles.names(path);
      return partitions.stream()
          .filter(partition -> !names.contains(partition.toString()))
          .toList();
    } catch (IOException e) {
      throw LogFailedException.of(path, "listing its logs", e);
    }
  }

  /** The partitions that have a log here, and the topic id each directory names. */
  public Map<TopicPartition, Optional<Uuid>> partitions() {
    return partitions(_ -> true);
  }

  /** The same for some of them: only their directories are looked into. */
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
      return PartitionMetadataFile.read(logPath(partition));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /**
   * Returns whether a log has an empty {@code partition.metadata}, or records without that file.
   */
  public boolean hasLostTopicId(TopicPartition partition) {
    try {
      Path log = logPath(partition);
      return PartitionMetadataFile.isTorn(log)
          || (Files.notExists(log.resolve(PartitionMetadataFile.NAME))
              && LogIdentity.hasRecords(log));
    } catch (IOException e) {
      throw LogFailedException.of(logPath(partition), "reading its partition.metadata", e);
    }
  }

  /** The topic id that a partition's directory names; empty without one, or without a directory. */
  public Optional<Uuid> topicId(TopicPartition partition) {
    try {
      return PartitionMetadataFile.read(logPath(partition));
    } catch (IOException e) {
      throw LogFailedException.of(logPath(partition), "reading its partition.metadata", e);
    }
  }

  /**
   * Gives a partition's directory, which no log has open, the name of a deleted topic's: it is out
   * of the way at once, and {@link #deleteLeftovers} removes it. A crash of the machine may bring
   * it back until {@link #force}.
   */
  public void setAside(TopicPartition partition) {
    rename(partition, LogFiles.deletedName(partition));
  }

  /** Brings the names of all directories to disk. */
  public void force() {
    try {
      AtomicFileWriter.syncDirectory(path);
    } catch (IOException e) {
      throw LogFailedException.of(path, "bringing the names in it to disk", e);
    }
  }

  /**
   * Renames a partition's directory, which must not be open, so that no node uses or deletes it. A
   * machine crash may undo this until {@link #force} is called.
   *
   * @return the new path
   */
  public Path quarantine(TopicPartition partition) {
    return rename(partition, LogFiles.uniqueName(partition, LogFiles.STRAY_DIRECTORY));
  }

  /** Lists the directories of the quarantined logs. */
  public List<Path> quarantined() {
    try {
      return directories(LogFiles.STRAY_DIRECTORY);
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
      // It is gone, which is what was wanted.
      return target;
    } catch (IOException e) {
      throw LogFailedException.of(logPath(partition), "setting it aside", e);
    }
  }

  /**
   * Which of two directories of the same partition in different log directories is ahead: the one
   * with the newer leader epoch, else with more in it. A crash amid a move leaves two, as does a
   * disk that comes back after its log was copied from another node.
   *
   * @param latestEpoch of the leader epoch checkpoint, -1 without one
   * @param lastBaseOffset of the last segment, -1 without one
   * @param lastSegmentBytes of its log file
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

  /** How far the log of a partition, which no one has open, has come. */
  public Freshness freshness(TopicPartition partition) {
    Path directory = logPath(partition);
    try {
      int epoch = CheckpointFile.readEpochs(directory.resolve(LogLoader.EPOCHS_FILE)).latestEpoch();
      long lastBase = -1;
      try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*" + LogFiles.LOG)) {
        for (Path file : files) {
          lastBase = Math.max(lastBase, LogFiles.offsetOf(file.getFileName().toString()));
        }
      }
      long bytes = lastBase < 0 ? 0 : Files.size(LogFiles.file(directory, lastBase, LogFiles.LOG));
      return new Freshness(epoch, lastBase, bytes);
    } catch (IOException e) {
      throw LogFailedException.of(directory, "looking how far it is", e);
    }
  }

  /**
   * Makes sure that the directory can be written, by writing a small file and forcing it. A full
   * disk is fine: what is there can be read. So is a process that has too many files open. Any
   * thread: several logs may fail at once.
   *
   * @throws LogFailedException when it cannot
   */
  public synchronized void probe() {
    // In place: where the directory itself is as it was, nobody needs to look through it.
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
   * @return how many there were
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

  /** Whether every log was closed when the directory was last used. */
  public boolean wasShutDownCleanly() {
    return Files.exists(path.resolve(CLEAN_SHUTDOWN));
  }

  /**
   * Whether logs may lack what was written but not on disk: they were not closed, and the machine
   * was started since. True where that is not known.
   */
  public boolean mayHaveLostRecords() {
    if (wasShutDownCleanly()) {
      return false;
    }
    try {
      return bootId.isEmpty()
          || !Files.exists(path.resolve(BOOT_ID))
          || !Files.readString(path.resolve(BOOT_ID)).trim().equals(bootId.get());
    } catch (IOException e) {
      throw LogFailedException.of(path, "reading " + BOOT_ID, e);
    }
  }

  /**
   * Removes the mark of a clean stop, and says in which life of the machine the logs are written;
   * before the first log is written to.
   */
  public void markInUse() {
    try {
      // First: a crash amid this leaves the mark of the clean stop, which is still true.
      replace(BOOT_ID, bootId.orElse(""));
    } catch (LogFailedException failure) {
      if (failure.kind() != LogFailedException.Kind.SHORTAGE) {
        throw failure;
      }
      forgetBootId();
    }
    try {
      if (Files.deleteIfExists(path.resolve(CLEAN_SHUTDOWN))) {
        AtomicFileWriter.syncDirectory(path);
      }
    } catch (IOException e) {
      throw LogFailedException.of(path, "removing " + CLEAN_SHUTDOWN, e);
    }
  }

  /** A full disk does not keep a node from starting: without the file it only knows less later. */
  private void forgetBootId() {
    try {
      Files.deleteIfExists(path.resolve(BOOT_ID));
    } catch (IOException e) {
      throw LogFailedException.of(path, "removing " + BOOT_ID, e);
    }
  }

  /** Leaves the mark of a clean stop; after the last log and checkpoint have been written. */
  public void markCleanShutdown() {
    // Kafka writes JSON here since KIP-966; the broker epoch is not known at this level.
    replace(CLEAN_SHUTDOWN, "{\"version\":0,\"brokerEpoch\":-1}");
  }

  public Map<TopicPartition, Long> recoveryPoints() {
    return read(RECOVERY_POINTS);
  }

  public void writeRecoveryPoints(Map<TopicPartition, Long> offsets) {
    write(RECOVERY_POINTS, offsets);
  }

  public Map<TopicPartition, Long> logStartOffsets() {
    return read(LOG_START_OFFSETS);
  }

  public void writeLogStartOffsets(Map<TopicPartition, Long> offsets) {
    write(LOG_START_OFFSETS, offsets);
  }

  /** Returns the IDs of the topics that the offset checkpoints describe, by topic name. */
  public Map<String, Uuid> checkpointedTopicIds() {
    try {
      return CheckpointFile.readTopicIds(path.resolve(TOPIC_IDS));
    } catch (IOException e) {
      throw LogFailedException.of(path, "reading " + TOPIC_IDS, e);
    }
  }

  /** Must follow {@link #writeLogStartOffsets}, so that old offsets never get a new topic's ID. */
  public void writeCheckpointedTopicIds(Map<String, Uuid> ids) {
    try {
      CheckpointFile.writeTopicIds(path.resolve(TOPIC_IDS), ids);
    } catch (IOException e) {
      throw LogFailedException.of(path, "writing " + TOPIC_IDS, e);
    }
  }

  public Map<TopicPartition, Long> highWatermarks() {
    return read(HIGH_WATERMARKS);
  }

  public void writeHighWatermarks(Map<TopicPartition, Long> offsets) {
    write(HIGH_WATERMARKS, offsets);
  }

  /** What the checkpoints say about one log, to open it with. */
  public OpenState openState(
      TopicPartition partition,
      Map<TopicPartition, Long> recoveryPoints,
      Map<TopicPartition, Long> logStartOffsets) {
    return new OpenState(
        recoveryPoints.getOrDefault(partition, 0L),
        logStartOffsets.getOrDefault(partition, 0L),
        wasShutDownCleanly());
  }

  /** Whose directory this is; empty when it is new. */
  public Optional<Meta> meta() {
    Path file = path.resolve(META_PROPERTIES);
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    try (var reader = Files.newBufferedReader(file)) {
      Properties properties = new Properties();
      properties.load(reader);
      return Optional.of(
          new Meta(
              properties.getProperty("cluster.id", ""),
              Integer.parseInt(properties.getProperty("node.id", "-1")),
              Uuid.fromString(properties.getProperty("directory.id", Uuid.ZERO_UUID.toString()))));
    } catch (IllegalArgumentException e) {
      throw LogFailedException.corrupt(path, META_PROPERTIES + ": " + e.getMessage());
    } catch (IOException e) {
      throw LogFailedException.of(path, "reading " + META_PROPERTIES, e);
    }
  }

  public void writeMeta(Meta meta) {
    replace(
        META_PROPERTIES,
        "version=1\ncluster.id="
            + meta.clusterId()
            + "\nnode.id="
            + meta.nodeId()
            + "\ndirectory.id="
            + meta.directoryId()
            + "\n");
  }

  /** Lets another process use the directory. */
  @Override
  public void close() {
    try {
      lockFile.close();
    } catch (IOException e) {
      throw LogFailedException.of(path, "releasing its lock", e);
    }
  }

  private Map<TopicPartition, Long> read(String name) {
    try {
      return CheckpointFile.readOffsets(path.resolve(name));
    } catch (IOException e) {
      throw LogFailedException.of(path, "reading " + name, e);
    }
  }

  private void write(String name, Map<TopicPartition, Long> offsets) {
    try {
      CheckpointFile.writeOffsets(path.resolve(name), offsets);
    } catch (IOException e) {
      throw LogFailedException.of(path, "writing " + name, e);
    }
  }

  private void replace(String name, String text) {
    try {
      AtomicFileWriter.write(path.resolve(name), text);
    } catch (IOException e) {
      throw LogFailedException.of(path, "writing " + name, e);
    }
  }
}

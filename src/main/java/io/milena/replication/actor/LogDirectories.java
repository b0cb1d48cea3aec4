package io.milena.replication.actor;

import io.milena.metadata.config.CordonedDirs;
import io.milena.replication.actor.opening.StartCheckpoints;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.Checkpoint;
import io.milena.storage.LogDirectory;
import io.milena.storage.segment.LogFailedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log directories of a node ({@code log.dirs}). This class tracks which of them are usable,
 * finds the log of a partition, and chooses the directory for a new log. A failed directory is not
 * used again until the node restarts (KIP-112). Its replicas go offline, and the others are not
 * affected. This class is thread-safe.
 */
public final class LogDirectories {

  private static final Logger LOG = LoggerFactory.getLogger(LogDirectories.class);

  /** The maximum number of directory preferences for partitions that have no replica here yet. */
  private static final int PREFERRED_MAX = 100_000;

  /** Free space is compared in these units, so that directories on one disk count as equal. */
  private static final long SPACE_UNIT_BYTES = 64L << 20;

  private final List<Path> paths;
  private final Map<LogDirectory, Long> freeBytes = new ConcurrentHashMap<>();
  private final Map<LogDirectory, StartCheckpoints> usable = new ConcurrentHashMap<>();
  private final List<LogDirectory> ordered;
  private final Map<TopicPartition, LogDirectory> preferred = new ConcurrentHashMap<>();
  private final boolean anyDeadAtStart;
  private final boolean hasAbandonedDirectory;
  private final List<Path> lost;
  private final CompletableFuture<Void> allFailed = new CompletableFuture<>();
  private volatile boolean starting = true;
  private volatile CordonedDirs cordoned = CordonedDirs.parse(null);
  private volatile Consumer<LogDirectory> onFailure = _ -> {};

  private LogDirectories(
      List<Path> paths, List<LogDirectory> opened, boolean hasAbandonedDirectory, List<Path> lost) {
    this.hasAbandonedDirectory = hasAbandonedDirectory;
    this.lost = List.copyOf(lost);
    this.paths = List.copyOf(paths);
    List<LogDirectory> alive = new ArrayList<>();
    for (LogDirectory directory : opened) {
      try {
        directory.probe();
        usable.put(directory, StartCheckpoints.read(directory));
        alive.add(directory);
      } catch (LogFailedException failure) {
        report(directory.path(), failure);
      }
    }
    this.ordered = List.copyOf(alive);
    alive.forEach(this::measure);
    this.anyDeadAtStart = alive.size() < paths.size();
    if (alive.isEmpty()) {
      allFailed.complete(null);
    }
  }

  /**
   * Creates the log directories of a node.
   *
   * @param paths all configured directories, in configuration order
   * @param opened the directories that were opened successfully
   * @param hasAbandonedDirectory whether a directory that had logs was removed or replaced since
   *     the last start
   * @param lost see {@link #lost()}
   */
  public static LogDirectories of(
      List<Path> paths, List<LogDirectory> opened, boolean hasAbandonedDirectory, List<Path> lost) {
    return new LogDirectories(paths, opened, hasAbandonedDirectory, lost);
  }

  /** Creates an instance with a single usable directory. */
  public static LogDirectories of(LogDirectory only) {
    return new LogDirectories(List.of(only.path()), List.of(only), false, List.of());
  }

  private static void report(Path path, Exception failure) {
    LOG.error(
        "Log directory {} cannot be used. Its replicas are offline until the disk is repaired and"
            + " the node is restarted; other directories are not affected: {}",
        path,
        failure.getMessage());
  }

  /** Returns the paths of all configured directories. */
  public List<Path> paths() {
    return paths;
  }

  /** Returns the usable directories in configuration order. */
  public List<LogDirectory> usable() {
    return usable.size() == ordered.size()
        ? ordered
        : ordered.stream().filter(usable::containsKey).toList();
  }

  /** Lists the quarantined logs in all usable directories. Blocks on the disks. */
  public List<Path> quarantined() {
    List<Path> found = new ArrayList<>();
    for (LogDirectory directory : usable()) {
      try {
        found.addAll(directory.quarantined());
      } catch (LogFailedException failure) {
        check(directory);
      }
    }
    return found;
  }

  /** Sets the directories that receive no new logs. */
  public void cordon(CordonedDirs directories) {
    cordoned = directories;
  }

  /** Returns whether a directory is excluded from receiving new logs. */
  public boolean isCordoned(Path path) {
    return cordoned.contains(path.toAbsolutePath().normalize().toString());
  }

  /** Returns a stage that completes when all directories have failed and the node cannot serve. */
  public CompletionStage<Void> allFailed() {
    return allFailed.minimalCompletionStage();
  }

  /** Returns whether the node is still opening its logs and not serving yet. */
  boolean isStarting() {
    return starting;
  }

  boolean isUsable(LogDirectory directory) {
    return usable.containsKey(directory);
  }

  /** Returns the directory at a path, or null if there is none or it is not usable. */
  @Nullable LogDirectory at(String path) {
    return usable().stream()
        .filter(directory -> directory.path().toString().equals(path))
        .findFirst()
        .orElse(null);
  }

  StartCheckpoints checkpoints(LogDirectory directory) {
    return usable.getOrDefault(directory, StartCheckpoints.NONE);
  }

  /**
   * Returns the directory whose startup checkpoints list a partition, without searching for the
   * log.
   */
  @Nullable LogDirectory checkpointedIn(Checkpoint.Key log) {
    for (LogDirectory directory : ordered) {
      if (checkpoints(directory).logs().containsKey(log)) {
        return directory;
      }
    }
    return null;
  }

  /** Returns the checkpointed offsets of a partition whose log has not been opened yet. */
  Checkpoint.Entry offsetsAtStart(Checkpoint.Key log) {
    LogDirectory noted = checkpointedIn(log);
    return (noted == null ? StartCheckpoints.NONE : checkpoints(noted))
        .logs()
        .getOrDefault(log, Checkpoint.Entry.NONE);
  }

  /**
   * Discards the startup checkpoints of a log that was removed. If its replica is assigned to this
   * node again, the new log would otherwise appear to have lost records.
   */
  void forget(Checkpoint.Key log) {
    usable.values().forEach(checkpoints -> checkpoints.logs().remove(log));
  }

  /** Syncs all usable directories, which makes the creation and renaming of logs durable. */
  void syncDirectories() {
    for (LogDirectory directory : usable()) {
      try {
        directory.force();
      } catch (LogFailedException failure) {
        check(directory);
      }
    }
  }

  /** Sets the listener for directory failures. It runs on the thread that detects the failure. */
  void onFailure(Consumer<LogDirectory> listener) {
    onFailure = listener;
  }

  /** Returns whether every directory was shut down cleanly when it was last used. */
  boolean cleanShutdown() {
    return usable.values().stream().allMatch(StartCheckpoints::cleanShutdown);
  }

  /**
   * Returns whether a log may have lost unflushed writes. This is also true if a directory has
   * never been used, because it may replace one that was lost.
   */
  public boolean mayHaveLostRecords() {
    return hasAbandonedDirectory || usable().stream().anyMatch(LogDirectory::mayHaveLostRecords);
  }

  /**
   * Returns whether a directory that had logs may have been removed or replaced by an empty one. A
   * directory that is added to {@code log.dirs} is marked as in use before this is called.
   */
  public boolean hasLostDirectory() {
    return hasAbandonedDirectory || usable().stream().anyMatch(LogDirectory::isUnused);
  }

  /**
   * Returns the directories that were removed or replaced since the last start, or earlier if their
   * logs were still missing then.
   */
  public List<Path> lost() {
    return lost;
  }

  /** Returns whether a directory could not be used at startup, so that its logs are unknown. */
  boolean hasFailedAtStart() {
    return anyDeadAtStart;
  }

  /**
   * Ends the startup phase and marks the directories as in use.
   *
   * @throws LogFailedException if no directory is usable
   */
  void begin() {
    starting = false;
    for (LogDirectory directory : usable()) {
      try {
        directory.markInUse();
        checkpoints(directory).logs().clear();
      } catch (LogFailedException failure) {
        fail(directory, failure);
        if (usable.isEmpty()) {
          throw failure;
        }
      }
    }
  }

  /**
   * Returns the usable directory that holds a partition's log, or null if there is none. If two
   * directories hold one, the original of a move is deleted. Otherwise the more up-to-date log is
   * used, and the other is quarantined.
   */
  @Nullable LogDirectory find(TopicPartition partition, Uuid topicId) {
    LogDirectory found = null;
    for (LogDirectory directory : usable()) {
      if (!directory.has(partition)) {
        continue;
      }
      if (found == null) {
        found = directory;
      } else {
        found = better(partition, topicId, found, directory);
      }
    }
    if (found != null && starting && !anyDeadAtStart && found.isMovedHere(partition)) {
      found.completeMove(partition);
    }
    return found;
  }

  private static LogDirectory better(
      TopicPartition partition, Uuid topicId, LogDirectory one, LogDirectory other) {
    boolean oneIs = one.topicId(partition).equals(Optional.of(topicId));
    boolean otherIs = other.topicId(partition).equals(Optional.of(topicId));
    if (oneIs && otherIs && one.isMovedHere(partition) != other.isMovedHere(partition)) {
      LogDirectory original = one.isMovedHere(partition) ? other : one;
      original.markForDeletion(partition);
      original.force();
      return original.equals(one) ? other : one;
    }
    boolean takesOne =
        oneIs == otherIs
            ? one.freshness(partition).compareTo(other.freshness(partition)) >= 0
            : oneIs;
    LogDirectory stored = takesOne ? one : other;
    LogDirectory dropped = takesOne ? other : one;
    Path movedAside = dropped.quarantine(partition);
    dropped.force();
    LOG.warn(
        "Found two logs of {}. Using the more up-to-date one in {}; the other was moved to {}."
            + " Delete it when you no longer need it",
        partition,
        stored.path(),
        movedAside);
    return stored;
  }

  /**
   * Chooses the directory for a new log and assigns it to the replica. This is the preferred
   * directory if there is one, and otherwise {@link #choose} decides. Returns null during startup
   * if a directory has failed, because the log may already exist there.
   *
   * @param replicas all replicas of the node
   */
  synchronized @Nullable LogDirectory place(
      ReplicaHandle replica, Collection<ReplicaHandle> replicas) {
    if (starting && anyDeadAtStart) {
      return null;
    }
    LogDirectory chosen = preferred.remove(replica.partition());
    if (chosen == null || !isUsable(chosen) || isCordoned(chosen.path())) {
      chosen = withMostSpace(replicas);
    }
    if (chosen != null) {
      ReplicaAssignment.of(replica).placeIn(chosen);
    }
    return chosen;
  }

  private @Nullable LogDirectory withMostSpace(Collection<ReplicaHandle> replicas) {
    List<LogDirectory> uncordoned =
        usable().stream().filter(directory -> !isCordoned(directory.path())).toList();
    // A replica that was assigned before the last directory was cordoned still needs a log.
    List<LogDirectory> candidates = uncordoned.isEmpty() ? usable() : uncordoned;
    if (candidates.size() == 1) {
      return candidates.getFirst();
    }
    Map<LogDirectory, Long> counts = new LinkedHashMap<>();
    candidates.forEach(directory -> counts.put(directory, 0L));
    for (ReplicaHandle replica : replicas) {
      LogDirectory directory = replica.directory();
      if (directory != null) {
        counts.computeIfPresent(directory, (_, count) -> count + 1);
      }
    }
    return choose(counts, directory -> freeBytes.getOrDefault(directory, 0L));
  }

  /**
   * Returns the directory with the most free space per log, counting the new one. Free space alone
   * would put all partitions of a new topic on one disk, because they are empty at first. With
   * equal free space this is the directory with the fewest logs, as in Kafka.
   *
   * @param logs the number of logs in each candidate; of equal candidates, the first is chosen
   */
  static <D> @Nullable D choose(Map<D, Long> logs, ToLongFunction<D> freeBytes) {
    return logs.entrySet().stream()
        .min(
            Comparator.comparingDouble(each -> {
              long units = freeBytes.applyAsLong(each.getKey()) / SPACE_UNIT_BYTES;
              return (each.getValue() + 1.0) / (units + 1.0);
            }))
        .map(Map.Entry::getKey)
        .orElse(null);
  }

  /** Updates the free space of a directory, so that placing a log need not wait for any disk. */
  void measure(LogDirectory directory) {
    if (paths.size() > 1) {
      freeBytes.put(directory, directory.freeBytes());
    }
  }

  /** Sets the preferred directory for a partition that has no replica on this node yet. */
  void prefer(TopicPartition partition, LogDirectory directory) {
    if (preferred.size() < PREFERRED_MAX) {
      preferred.put(partition, directory);
    }
  }

  /**
   * Probes a directory after an I/O error, and marks it as failed if it is not writable.
   *
   * @return whether the directory is usable
   */
  boolean check(LogDirectory directory) {
    if (!isUsable(directory)) {
      return false;
    }
    try {
      directory.probe();
      return true;
    } catch (LogFailedException failure) {
      fail(directory, failure);
      return false;
    }
  }

  private void fail(LogDirectory directory, LogFailedException failure) {
    if (usable.remove(directory) != null) {
      report(directory.path(), failure);
      onFailure.accept(directory);
      if (usable.isEmpty()) {
        allFailed.complete(null);
      }
    }
  }
}

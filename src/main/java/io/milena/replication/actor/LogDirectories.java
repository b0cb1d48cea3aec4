package io.milena.replication.actor;

import io.milena.log.LogDirectory;
import io.milena.log.segment.LogFailedException;
import io.milena.metadata.config.CordonedDirs;
import io.milena.replication.actor.replica.ReplicaHandle;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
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
 * The directories in which a node keeps its logs, {@code log.dirs}: which of them can be used,
 * which holds the log of a partition, and where a new one goes. One that fails is not used again
 * before the node is restarted (KIP-112); its replicas go offline, the others go on. Any thread.
 */
public final class LogDirectories {

  private static final Logger LOG = LoggerFactory.getLogger(LogDirectories.class);

  /** Partitions without a replica here for which somebody has named a directory beforehand. */
  private static final int PREFERRED_MAX = 100_000;

  private final List<Path> paths;
  private final Map<LogDirectory, StartCheckpoints> usable = new ConcurrentHashMap<>();
  private final List<LogDirectory> ordered;
  private final Map<TopicPartition, LogDirectory> preferred = new ConcurrentHashMap<>();
  private final boolean anyDeadAtStart;
  private final boolean anyGivenUp;
  private final CompletableFuture<Void> allFailed = new CompletableFuture<>();
  private volatile boolean starting = true;
  private volatile CordonedDirs cordoned = CordonedDirs.parse(null);
  private volatile Consumer<LogDirectory> onFailure = _ -> {};

  private LogDirectories(List<Path> paths, List<LogDirectory> opened, boolean anyGivenUp) {
    this.anyGivenUp = anyGivenUp;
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
    this.anyDeadAtStart = alive.size() < paths.size();
    if (alive.isEmpty()) {
      allFailed.complete(null);
    }
  }

  /**
   * @param paths all there should be, in the order of the configuration
   * @param opened those that could be taken into use
   * @param anyGivenUp whether one is gone that had logs before, and is not expected to come back
   */
  public static LogDirectories of(List<Path> paths, List<LogDirectory> opened, boolean anyGivenUp) {
    return new LogDirectories(paths, opened, anyGivenUp);
  }

  /** Only one, which can be used. */
  public static LogDirectories of(LogDirectory only) {
    return new LogDirectories(List.of(only.path()), List.of(only), false);
  }

  private static void report(Path path, Exception failure) {
    LOG.error(
        "log directory {} cannot be used, its replicas are offline until the disk is repaired and"
            + " the node restarted; other directories go on: {}",
        path,
        failure.getMessage());
  }

  /** All there should be. */
  public List<Path> paths() {
    return paths;
  }

  /** Those that can be used, in the order of the configuration. */
  public List<LogDirectory> usable() {
    return ordered.stream().filter(usable::containsKey).toList();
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

  /** Completes once no directory can be used any more: the node is of no use then. */
  public CompletionStage<Void> allFailed() {
    return allFailed.minimalCompletionStage();
  }

  /** Whether the logs are still being opened: the node does not serve yet. */
  boolean isStarting() {
    return starting;
  }

  boolean isUsable(LogDirectory directory) {
    return usable.containsKey(directory);
  }

  /** The one at a path, if it can be used. */
  @Nullable LogDirectory at(String path) {
    return usable().stream()
        .filter(directory -> directory.path().toString().equals(path))
        .findFirst()
        .orElse(null);
  }

  StartCheckpoints checkpoints(LogDirectory directory) {
    return usable.getOrDefault(directory, StartCheckpoints.NONE);
  }

  /** The directory whose checkpoints know a partition, before anybody has looked for its log. */
  @Nullable LogDirectory noted(TopicPartition partition) {
    return usable().stream()
        .filter(directory -> checkpoints(directory).knows(partition))
        .findFirst()
        .orElse(null);
  }

  /** What the checkpoints say of a partition whose log has not been opened yet. */
  ReplicaHandle.Offsets offsetsAtStart(TopicPartition partition) {
    LogDirectory noted = noted(partition);
    return (noted == null ? StartCheckpoints.NONE : checkpoints(noted)).offsets(partition);
  }

  /**
   * The log of a partition is gone, as its topic was deleted or it moved to other nodes.
   * Checkpoints go by name: what they say must not be taken for what a later log of the name has
   * lost.
   */
  void forget(TopicPartition partition) {
    usable.values().forEach(checkpoints -> checkpoints.forget(partition));
  }

  /**
   * Discards the checkpointed offsets of another topic with the same name. After a restore, its log
   * start offset would otherwise delete the records of the restored log.
   */
  void forgetOtherTopics(TopicPartition partition, Uuid topicId) {
    usable.values().forEach(checkpoints -> checkpoints.forgetIfOfAnotherTopic(partition, topicId));
  }

  /** Removes the log of a partition, which nobody has open and which is of no use any more. */
  void setAside(LogDirectory directory, TopicPartition partition) {
    directory.setAside(partition);
    forget(partition);
  }

  /** Brings the names of all logs to disk, and of those that were set aside. */
  void forceNames() {
    for (LogDirectory directory : usable()) {
      try {
        directory.force();
      } catch (LogFailedException failure) {
        check(directory);
      }
    }
  }

  /** Has somebody told of each directory that fails; on the thread that found out. */
  void onFailure(Consumer<LogDirectory> listener) {
    onFailure = listener;
  }

  /** Whether every directory was closed cleanly when it was last used. */
  boolean cleanShutdown() {
    return usable.values().stream().allMatch(StartCheckpoints::cleanShutdown);
  }

  /**
   * Whether a log may lack what was written but not on disk; true also for a directory that nobody
   * has used before: it may stand where another one was lost.
   */
  public boolean mayHaveLostRecords() {
    return anyGivenUp || usable().stream().anyMatch(LogDirectory::mayHaveLostRecords);
  }

  /**
   * The node serves from now on.
   *
   * @throws LogFailedException when no directory can be used
   */
  void begin() {
    starting = false;
    for (LogDirectory directory : usable()) {
      try {
        directory.markInUse();
        checkpoints(directory).forget();
      } catch (LogFailedException failure) {
        fail(directory, failure);
        if (usable.isEmpty()) {
          throw failure;
        }
      }
    }
  }

  /**
   * The directory that has the log of a partition; null when none that can be used has. Of two that
   * have one, the log that is ahead counts and the other is set aside.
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
    return found;
  }

  private static LogDirectory better(
      TopicPartition partition, Uuid topicId, LogDirectory one, LogDirectory other) {
    boolean oneIs = one.topicId(partition).equals(Optional.of(topicId));
    boolean otherIs = other.topicId(partition).equals(Optional.of(topicId));
    boolean takesOne =
        oneIs == otherIs
            ? one.freshness(partition).compareTo(other.freshness(partition)) >= 0
            : oneIs;
    LogDirectory kept = takesOne ? one : other;
    LogDirectory dropped = takesOne ? other : one;
    Path aside = dropped.quarantine(partition);
    dropped.force();
    LOG.warn(
        "two directories have a log of {}: the one in {} is ahead and is used, the other is now {};"
            + " delete it once you do not need it",
        partition,
        kept.path(),
        aside);
    return kept;
  }

  /**
   * Decides where the log of a replica goes that is in none of the directories, and tells the
   * replica: to the one named for it, else to that with the fewest, as in Kafka. Null when it may
   * be in one that cannot be used: while the node starts, what it has been assigned before.
   *
   * @param replicas of the node
   */
  synchronized @Nullable LogDirectory place(
      ReplicaHandle replica, Collection<ReplicaHandle> replicas) {
    if (starting && anyDeadAtStart) {
      return null;
    }
    LogDirectory chosen = preferred.remove(replica.partition());
    if (chosen == null || !isUsable(chosen) || isCordoned(chosen.path())) {
      chosen = withFewest(replicas);
    }
    if (chosen != null) {
      replica.directory(chosen);
    }
    return chosen;
  }

  private @Nullable LogDirectory withFewest(Collection<ReplicaHandle> replicas) {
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
    return counts.entrySet().stream()
        .min(Map.Entry.comparingByValue())
        .map(Map.Entry::getKey)
        .orElse(null);
  }

  /** The log of a partition that is not on this node yet shall go to a directory. */
  void prefer(TopicPartition partition, LogDirectory directory) {
    if (preferred.size() < PREFERRED_MAX) {
      preferred.put(partition, directory);
    }
  }

  /**
   * Something in a directory has failed: makes sure that the directory can be used.
   *
   * @return whether it can be used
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

  /** An offset of each partition that has its log in a directory, or is about to. */
  static Map<TopicPartition, Long> offsetsIn(
      LogDirectory directory,
      Collection<ReplicaHandle> replicas,
      ToLongFunction<ReplicaHandle.Offsets> which) {
    Map<TopicPartition, Long> offsets = new LinkedHashMap<>();
    for (ReplicaHandle handle : replicas) {
      if (directory.equals(handle.directory()) || directory.equals(handle.movingTo())) {
        offsets.put(handle.partition(), which.applyAsLong(handle.offsets()));
      }
    }
    return offsets;
  }
}

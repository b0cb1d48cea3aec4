package io.milena.node.disks;

import io.milena.node.settings.StartupException;
import io.milena.replication.actor.LogDirectories;
import io.milena.storage.DirectoryInUseException;
import io.milena.storage.LogDirectory;
import io.milena.storage.segment.LogFailedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's data directory and log directories, which are locked while the node runs.
 *
 * <pre>
 * DIR/partitions/         meta.properties, which identifies the owner; also the partition replicas
 *                         and checkpoints, unless log.dirs specifies other directories
 * DIR/log-dirs            the log directories when the node last ran
 * DIR/log-dir-ids         their IDs, by which the node recognizes a replaced disk
 * DIR/lost-log-dirs       the replaced or removed log directories whose logs are still missing
 * DIR/metadata/           the journal and snapshots of the metadata quorum
 * DIR/metadata-marker     how far that journal reaches, by which the node recognizes corruption of it
 * DIR/identity            a checksummed copy of the owner and a checksum of the cluster secret
 * DIR/scrub-cursor        the progress of scrubbing
 * DIR/milena.conf         this node's own settings, see {@link io.milena.node.joining.FirstStart}
 * DIR/logs/milena.log*    the log of a node that was started with --daemon, and its rotated files
 * DIR/logs/milena.out     the output of that node's JVM, such as a crash report
 * DIR/milena.pid, DIR/milena.ready   exist while a node runs
 * </pre>
 */
public final class DataDirectory implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

  private final Path root;
  private final LogDirectoryHistory history;
  private final LogDirectory partitions;

  /** All paths in {@code log.dirs}. {@link #logs} contains those that could be opened. */
  private final List<Path> logPaths;

  private final List<LogDirectory> logs;

  /** The log directories that had no owner before this process marked them. */
  private final Set<LogDirectory> marked = new HashSet<>();

  /** The IDs of the usable log directories. */
  private final Map<Path, String> directoryIds = new HashMap<>();

  private DataDirectory(
      Path root, LogDirectory partitions, List<Path> logPaths, List<LogDirectory> logs) {
    this.root = root;
    this.history = new LogDirectoryHistory(root);
    this.partitions = partitions;
    this.logPaths = logPaths;
    this.logs = logs;
  }

  /**
   * Opens and locks the data directory and any separate log directories, creating them if
   * necessary. The caller must have checked them with {@link
   * io.milena.node.settings.DataLocation#checkOwnership}, because they are marked as Milena's.
   *
   * @param logDirs the value of {@code log.dirs}; empty to store the logs in the data directory
   * @throws StartupException if another node uses one of the directories, or if the data directory
   *     or all log directories are not writable
   */
  public static DataDirectory open(Path root, List<Path> logDirs) {
    LogDirectory partitions = openHome(root);
    List<Path> paths =
        logDirs.isEmpty()
            ? List.of(partitions.path())
            : logDirs.stream().map(path -> path.toAbsolutePath().normalize()).distinct().toList();
    List<LogDirectory> logs = new ArrayList<>();
    try {
      for (Path path : paths) {
        openLogs(root, path, partitions).ifPresent(logs::add);
      }
      if (logs.isEmpty()) {
        throw new StartupException(
            "none of the directories of log.dirs can be used, see above: "
                + paths
                + ". Check that they are writable and have space");
      }
      if (!paths.contains(partitions.path()) && !partitions.partitions().isEmpty()) {
        throw StartupException.wrongConfiguration(
            "log.dirs does not include "
                + partitions.path()
                + ", which contains logs: list it first, followed by the other directories");
      }
      return new DataDirectory(root, partitions, paths, logs);
    } catch (RuntimeException failure) {
      logs.forEach(LogDirectory::close);
      if (!logs.contains(partitions)) {
        partitions.close();
      }
      throw failure;
    }
  }

  private static LogDirectory openHome(Path root) {
    try {
      PrivateDirectory.create(root);
      Files.createDirectories(root.resolve("metadata"));
      return claim(root.resolve("partitions").toAbsolutePath().normalize());
    } catch (LogFailedException failure) {
      if (failure.getCause() instanceof DirectoryInUseException) {
        throw StartupException.inUse(
            "another process uses data directory %s: stop it with 'bin/milena stop --data %s', or specify another --data"
                .formatted(root, root),
            failure);
      }
      throw unusable(root, String.valueOf(failure.getMessage()), failure);
    } catch (IOException failure) {
      throw unusable(root, failure.toString(), failure);
    }
  }

  private static LogDirectory claim(Path path) {
    LogDirectory directory = LogDirectory.open(path);
    try {
      directory.claim();
      return directory;
    } catch (LogFailedException failure) {
      directory.close();
      throw failure;
    }
  }

  /** Opens a log directory. If it is unusable, only its own replicas go offline. */
  private static Optional<LogDirectory> openLogs(Path root, Path path, LogDirectory partitions) {
    if (path.equals(partitions.path())) {
      return Optional.of(partitions);
    }
    try {
      PrivateDirectory.create(path);
      return Optional.of(claim(path));
    } catch (IOException failure) {
      return offline(path, failure.toString());
    } catch (LogFailedException failure) {
      if (failure.getCause() instanceof DirectoryInUseException) {
        throw StartupException.inUse(
            "another process uses log directory %s: stop it, or specify another in log.dirs of data directory %s"
                .formatted(path, root),
            failure);
      }
      return offline(path, String.valueOf(failure.getMessage()));
    }
  }

  private static Optional<LogDirectory> offline(Path path, String reason) {
    LOG.error("Log directory {} cannot be used, so its replicas stay offline: {}", path, reason);
    return Optional.empty();
  }

  /**
   * Restricts the directories to their owner, because they contain records and credentials. New
   * directories are created that way, but an existing directory or a mount point may be more
   * permissive.
   */
  public void restrictToOwner() {
    Stream.concat(Stream.of(root), logs.stream().map(LogDirectory::path))
        .forEach(path -> {
          try {
            PrivateDirectory.restrictToOwner(path);
          } catch (IOException failure) {
            LOG.warn(
                "Other users on this machine may be able to read {}: {}. Make the node's user its"
                    + " owner, and set its permissions to 0700",
                path,
                failure.toString());
          }
        });
  }

  private static StartupException unusable(Path root, String reason, Exception cause) {
    return new StartupException(
        "cannot use data directory %s: %s. Check that it is writable and has space, or specify another --data"
            .formatted(root, reason),
        cause);
  }

  /**
   * Returns whether a node has ever completed its startup with a data directory, which need not
   * exist.
   */
  public static boolean hasServed(Path root) {
    return new LogDirectoryHistory(root).exists();
  }

  public Path root() {
    return root;
  }

  /** Returns the default directory for partition replicas. */
  LogDirectory partitions() {
    return partitions;
  }

  /** Returns the file that stores the progress of scrubbing. */
  public Path scrubCursor() {
    return root.resolve("scrub-cursor");
  }

  /** Returns the directory of the metadata journal. */
  public Path metadata() {
    return root.resolve("metadata");
  }

  /**
   * Returns the identity of the node that owns this directory, or empty if the directory is new.
   */
  public Optional<LogDirectory.Meta> owner() {
    return partitions.meta();
  }

  /** Replaces the record of {@link #owner}, and leaves the other log directories unchanged. */
  public void restoreOwner(LogDirectory.Meta owner) {
    partitions.writeMeta(owner);
  }

  /**
   * Marks the data directory and all unowned log directories as belonging to this node. It is
   * called again if the node ID changes.
   *
   * @param directoryId the ID of the data directory
   */
  public void mark(String clusterId, int nodeId, Uuid directoryId) {
    partitions.writeMeta(new LogDirectory.Meta(clusterId, nodeId, directoryId));
    for (LogDirectory directory : logs) {
      if (directory == partitions) {
        continue;
      }
      try {
        Optional<LogDirectory.Meta> meta = directory.meta();
        if (meta.isEmpty() || marked.contains(directory)) {
          Uuid id = meta.map(LogDirectory.Meta::directoryId).orElseGet(Uuid::randomUuid);
          directory.writeMeta(new LogDirectory.Meta(clusterId, nodeId, id));
          marked.add(directory);
        }
      } catch (LogFailedException failure) {
        LOG.warn(
            "Failed to write meta.properties in log directory {}: {}",
            directory.path(),
            failure.getMessage());
      }
    }
  }

  /**
   * Assigns all of a node's directories to another cluster ID. The data directory is updated last,
   * so that an interrupted operation is repeated.
   *
   * @return the new owner of the data directory
   */
  public LogDirectory.Meta moveToCluster(LogDirectory.Meta owner, String clusterId) {
    for (LogDirectory directory : logs) {
      Optional<LogDirectory.Meta> meta = directory.meta();
      if (directory != partitions && meta.isPresent()) {
        directory.writeMeta(
            new LogDirectory.Meta(clusterId, owner.nodeId(), meta.get().directoryId()));
      }
    }
    LogDirectory.Meta moved = new LogDirectory.Meta(clusterId, owner.nodeId(), owner.directoryId());
    partitions.writeMeta(moved);
    return moved;
  }

  /**
   * Returns the log directories, after verifying that they belong to this node.
   *
   * @throws StartupException if one belongs to another node or cluster
   */
  public LogDirectories logDirectories(String clusterId, int nodeId) {
    try {
      List<Path> known = history.paths();
      Map<Path, String> knownIds = history.ids();
      List<LogDirectory> own = ownDirectories(clusterId, nodeId, known, knownIds);
      Predicate<Path> isIdMissing =
          path -> knownIds.containsKey(path) && !directoryIds.containsValue(knownIds.get(path));
      Set<Path> lost = new TreeSet<>(removedDirectories(known, isIdMissing));
      lost.addAll(replacedDirectories(own, known, isIdMissing));
      boolean isNewLoss = !lost.isEmpty();
      // Record the loss before the directories are used, after which it is no longer apparent.
      lost.addAll(history.lost());
      history.rememberLost(lost);
      return LogDirectories.of(logPaths, own, isNewLoss, List.copyOf(lost));
    } catch (IOException | IllegalArgumentException failure) {
      throw unusable(root, "cannot update its list of log directories: " + failure, failure);
    }
  }

  private List<LogDirectory> ownDirectories(
      String clusterId, int nodeId, List<Path> known, Map<Path, String> knownIds) {
    List<LogDirectory> own = new ArrayList<>();
    for (LogDirectory directory : logs) {
      try {
        Optional<LogDirectory.Meta> meta =
            readableMeta(directory, clusterId, nodeId, knownIds.get(directory.path()));
        Uuid id = meta.map(LogDirectory.Meta::directoryId).orElseGet(Uuid::randomUuid);
        if (meta.isEmpty()) {
          directory.writeMeta(new LogDirectory.Meta(clusterId, nodeId, id));
          if (!known.isEmpty() && !known.contains(directory.path())) {
            // This is a newly added disk, so no records can have been lost from it.
            directory.markInUse();
          }
        } else if (!meta.get().clusterId().equals(clusterId) || meta.get().nodeId() != nodeId) {
          throw StartupException.wrongConfiguration(
              "log directory "
                  + directory.path()
                  + " belongs to node "
                  + meta.get().nodeId()
                  + " of cluster "
                  + meta.get().clusterId()
                  + ", not to node "
                  + nodeId
                  + " of "
                  + clusterId
                  + ": specify another directory in log.dirs");
        }
        own.add(directory);
        directoryIds.put(directory.path(), id.toString());
      } catch (LogFailedException failure) {
        LOG.error(
            "Log directory {} cannot be used, so its replicas stay offline: {}",
            directory.path(),
            failure.getMessage());
      }
    }
    return own;
  }

  /**
   * Reads the owner of a log directory. A corrupt {@code meta.properties} of a directory that this
   * node has used counts as missing, so that it is written again. The directory then has a new ID,
   * and its logs must catch up before they lead.
   *
   * @param knownId the ID that the directory at this path last had, or null if it is new
   */
  private static Optional<LogDirectory.Meta> readableMeta(
      LogDirectory directory, String clusterId, int nodeId, @Nullable String knownId) {
    try {
      Optional<LogDirectory.Meta> meta = directory.meta();
      if (knownId == null || meta.isEmpty()) {
        return meta;
      }
      // The disk of another node has a complete file with another directory ID.
      Uuid id = meta.get().directoryId();
      boolean isOwn = meta.get().clusterId().equals(clusterId) && meta.get().nodeId() == nodeId;
      if (isOwn || !(id.equals(Uuid.ZERO_UUID) || id.toString().equals(knownId))) {
        return meta;
      }
    } catch (LogFailedException failure) {
      if (knownId == null || failure.kind() != LogFailedException.Kind.CORRUPT) {
        throw failure;
      }
    }
    LOG.warn(
        "The file meta.properties in log directory {} is corrupt, and is written again; check the"
            + " disk",
        directory.path());
    return Optional.empty();
  }

  /**
   * Returns the directories that are empty although they were in use, or whose disk is not the one
   * that the node last used. The latter includes a disk that is mounted again after a start without
   * it, because it hides the logs that were created in its mount point.
   */
  private static List<Path> replacedDirectories(
      List<LogDirectory> opened, List<Path> known, Predicate<Path> isIdMissing) {
    List<Path> replaced =
        opened.stream()
            .filter(each -> known.contains(each.path()))
            .filter(each -> each.isUnused() || isIdMissing.test(each.path()))
            .map(LogDirectory::path)
            .toList();
    if (!replaced.isEmpty()) {
      LOG.warn(
          "Log directories {} are empty, or are not on the disks that this node last used. Missing"
              + " replicas are rebuilt from other nodes",
          replaced);
    }
    return replaced;
  }

  /**
   * Returns the former log directories that are no longer configured and whose disks were removed.
   *
   * @throws StartupException if a directory that still contains logs is no longer configured
   */
  private List<Path> removedDirectories(List<Path> known, Predicate<Path> isIdMissing) {
    List<Path> removed = new ArrayList<>();
    for (Path path : known) {
      if (logPaths.contains(path)) {
        continue;
      }
      if (LogDirectory.hasLogs(path)) {
        throw StartupException.wrongConfiguration(
            "log.dirs does not include "
                + path
                + ", which contains logs of this node: add it again, or first move its logs with"
                + " kafka-reassign-partitions. To discard the logs, rename the directory");
      }
      boolean isBareMountPoint = !LogDirectory.isLogDirectory(path) && isIdMissing.test(path);
      if (!Files.isDirectory(path) || isBareMountPoint) {
        removed.add(path);
      }
    }
    if (!removed.isEmpty()) {
      LOG.warn(
          "Log directories {} are no longer in log.dirs and were removed. Their replicas"
              + " are rebuilt from other nodes",
          removed);
    }
    return removed;
  }

  /**
   * Records the current log directories, which the next start expects to be configured again.
   *
   * @param hasLostLogs whether replicas are offline because their logs were in a lost directory
   */
  public void rememberLogDirectories(boolean hasLostLogs) {
    try {
      // A directory that cannot be used at present keeps its last ID.
      Map<Path, String> ids = new HashMap<>(history.ids());
      ids.putAll(directoryIds);
      history.remember(logPaths, ids);
      if (!hasLostLogs) {
        history.rememberLost(List.of());
      }
    } catch (IOException failure) {
      LOG.warn(
          "Cannot record the log directories in {}; the next start will retry: {}",
          root,
          failure.toString());
    }
  }

  @Override
  public void close() {
    logs.forEach(LogDirectory::close);
    if (!logs.contains(partitions)) {
      partitions.close();
    }
  }
}

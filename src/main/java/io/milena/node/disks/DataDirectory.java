package io.milena.node.disks;

import io.milena.files.AtomicFileWriter;
import io.milena.log.DirectoryInUseException;
import io.milena.log.LogDirectory;
import io.milena.log.segment.LogFailedException;
import io.milena.node.settings.StartupException;
import io.milena.replication.actor.LogDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's data directory, locked for as long as the node runs, and its log directories.
 *
 * <pre>
 * DIR/partitions/         meta.properties: whose directory it is; and unless log.dirs says otherwise,
 *                         a directory for each partition replica, and checkpoints
 * DIR/log-dirs            where the logs were when the node last served, a path a line; those in DIR
 *                         relative to it, which may be moved
 * DIR/metadata/           the metadata group's journal and snapshots
 * DIR/milena.conf         this node's own settings, see FirstStart
 * DIR/logs/milena.log     what a node started with --daemon prints
 * DIR/milena.pid, DIR/milena.ready   while a node runs
 * </pre>
 */
public final class DataDirectory implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

  private static final String LOG_DIRS = "log-dirs";

  private final Path root;
  private final LogDirectory partitions;

  /** Paths of {@code log.dirs}, and those of them that could be taken into use. */
  private final List<Path> logPaths;

  private final List<LogDirectory> logs;

  /** Log directories that were nobody's before this process. */
  private final Set<LogDirectory> marked = new HashSet<>();

  private DataDirectory(
      Path root, LogDirectory partitions, List<Path> logPaths, List<LogDirectory> logs) {
    this.root = root;
    this.partitions = partitions;
    this.logPaths = logPaths;
    this.logs = logs;
  }

  /**
   * Opens the directory, which is created when it is not there, and locks it; and the log
   * directories, if there are others. The caller must have checked them with {@link
   * io.milena.node.settings.DataLocation#checkOwnership}, because they are marked as Milena's.
   *
   * @param logDirs {@code log.dirs}; empty for the one in the data directory
   * @throws StartupException when another node uses one of them, or it or all of them cannot be
   *     written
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
            "log.dirs does not name "
                + partitions.path()
                + ", which has logs in it: name it first, and the others behind it");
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
            "another process uses data directory %s: stop it with 'bin/milena stop --data %s', or give another --data"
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

  /** A directory that cannot be used costs only its replicas. */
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
            "another process uses log directory %s: stop it, or name another in log.dirs of data directory %s"
                .formatted(path, root),
            failure);
      }
      return offline(path, String.valueOf(failure.getMessage()));
    }
  }

  private static Optional<LogDirectory> offline(Path path, String reason) {
    LOG.error("log directory {} cannot be used, its replicas stay offline: {}", path, reason);
    return Optional.empty();
  }

  /**
   * Has nobody but the owner get into the directories, which are made so, but may be older or a
   * mounted disk's: there are records and users' keys in them.
   */
  public void closeToOthers() {
    Stream.concat(Stream.of(root), logs.stream().map(LogDirectory::path))
        .forEach(path -> {
          try {
            PrivateDirectory.close(path);
          } catch (IOException failure) {
            LOG.warn(
                "others on this machine may be able to read {}: {}. Have it belong to the node's"
                    + " user, with permissions 0700",
                path,
                failure.toString());
          }
        });
  }

  private static StartupException unusable(Path root, String reason, Exception cause) {
    return new StartupException(
        "cannot use data directory %s: %s. Check that it is writable and has space, or give another --data"
            .formatted(root, reason),
        cause);
  }

  /** Whether a node has served with a data directory, which need not be there. */
  public static boolean hasServed(Path root) {
    return Files.exists(root.resolve(LOG_DIRS));
  }

  public Path root() {
    return root;
  }

  /** Where the partition replicas' directories are. */
  LogDirectory partitions() {
    return partitions;
  }

  /** Where the metadata journal is. */
  public Path metadata() {
    return root.resolve("metadata");
  }

  /**
   * Refuses a directory whose node has served, and whose metadata is not there any more: it would
   * begin another cluster of the same id, in which every log would be quarantined.
   */
  public void checkMetadata() {
    Path journal = metadata().resolve("events");
    if (hasServed(root) && !Files.isDirectory(journal)) {
      throw new StartupException(
          "the metadata of this node is gone: there is no " + journal + JournalWatch.RESTORE);
    }
  }

  /** Whose directory this is; empty when it is new. */
  public Optional<LogDirectory.Meta> owner() {
    return partitions.meta();
  }

  /**
   * Marks the data directory, and every log directory that is nobody's yet, as this node's; again
   * when its id has changed.
   *
   * @param directoryId of the data directory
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
        LOG.warn("log directory {} was not marked: {}", directory.path(), failure.getMessage());
      }
    }
  }

  /**
   * Marks all directories of a node as its own in another cluster. The data directory comes last:
   * what is cut short is done again.
   *
   * @return whose it is now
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
   * The log directories, which are this node's.
   *
   * @throws StartupException when one of them is another's
   */
  public LogDirectories logDirectories(String clusterId, int nodeId) {
    List<LogDirectory> own = new ArrayList<>();
    List<Path> known = knownLogPaths();
    for (LogDirectory directory : logs) {
      try {
        Optional<LogDirectory.Meta> meta = directory.meta();
        if (meta.isEmpty()) {
          directory.writeMeta(new LogDirectory.Meta(clusterId, nodeId, Uuid.randomUuid()));
          if (!known.isEmpty() && !known.contains(directory.path())) {
            // A further disk: nothing can have been lost of it.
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
                  + ": name another in log.dirs");
        }
        own.add(directory);
      } catch (LogFailedException failure) {
        LOG.error(
            "log directory {} cannot be used, its replicas stay offline: {}",
            directory.path(),
            failure.getMessage());
      }
    }
    return LogDirectories.of(logPaths, own, hasGivenUpDirectories());
  }

  /**
   * Whether a directory that had logs of the node is neither named any more nor there: its disk was
   * taken out, and what it had is begun anew.
   *
   * @throws StartupException when one that has logs is not named any more
   */
  private boolean hasGivenUpDirectories() {
    List<Path> missing = knownLogPaths();
    missing.removeAll(logPaths);
    List<Path> gone = new ArrayList<>();
    for (Path path : missing) {
      if (LogDirectory.hasLogs(path)) {
        throw StartupException.wrongConfiguration(
            "log.dirs does not name "
                + path
                + ", which has logs of this node: name it again, or move its logs elsewhere with"
                + " kafka-reassign-partitions first; if they are to be given up, rename it");
      }
      if (!Files.isDirectory(path)) {
        gone.add(path);
      }
    }
    if (!gone.isEmpty()) {
      LOG.warn(
          "log.dirs does not name {} any more, and it is not there: replicas that were in it begin"
              + " anew, with what other nodes have",
          gone);
    }
    return !gone.isEmpty();
  }

  private List<Path> knownLogPaths() {
    Path file = root.resolve(LOG_DIRS);
    try {
      return Files.exists(file)
          ? Files.readAllLines(file).stream()
              .filter(line -> !line.isBlank())
              .map(line -> root.resolve(line).toAbsolutePath().normalize())
              .collect(Collectors.toCollection(ArrayList::new))
          : new ArrayList<>();
    } catch (IOException | InvalidPathException failure) {
      throw unusable(root, "cannot read " + file + ": " + failure, failure);
    }
  }

  /** The node serves with its log directories: the next start expects them to be named again. */
  void rememberLogDirectories() {
    Path file = root.resolve(LOG_DIRS);
    Path home = root.toAbsolutePath().normalize();
    List<String> lines =
        logPaths.stream()
            .map(path -> (path.startsWith(home) ? home.relativize(path) : path).toString())
            .toList();
    try {
      if (Files.exists(file) && Files.readAllLines(file).equals(lines)) {
        return;
      }
      AtomicFileWriter.write(file, String.join("\n", lines) + "\n");
    } catch (IOException failure) {
      LOG.warn("{} cannot be written, the next start tries it again: {}", file, failure.toString());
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

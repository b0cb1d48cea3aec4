package io.milena.node.disks;

import io.milena.common.files.AtomicFileWriter;
import io.milena.metadata.actor.RaftStorage;
import io.milena.metadata.command.MetadataCommand.RegistrationHistory;
import io.milena.node.settings.ClusterSettings;
import io.milena.node.settings.StartupException;
import io.milena.replication.actor.LogDirectories;
import io.milena.storage.DirectoryInUseException;
import io.milena.storage.DirectoryOwnership;
import io.milena.storage.LogDirectory;
import io.milena.storage.segment.LogFailedException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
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
 * DIR/node                the owner, its registration, its log directories and the secret's checksum
 * DIR/partitions/         meta.properties, with a copy of the owner; also the partition replicas,
 *                         unless log.dirs specifies other directories
 * DIR/metadata/           the journal and snapshots of the metadata quorum
 * DIR/metadata-marker     how far that journal reaches, by which the node recognizes corruption of it
 * DIR/access-control      whether the node enforces permissions, or requires TLS or SASL
 * DIR/scrub-cursor        the progress of scrubbing
 * DIR/tier-inherited.conf the settings that a restored cluster has inherited from its backup
 * DIR/milena.conf         this node's own settings, see {@link io.milena.node.joining.FirstStart}
 * DIR/logs/milena.log*    the log of a node that was started with --daemon, and its rotated files
 * DIR/logs/milena.out     the output of that node's JVM, such as a crash report
 * DIR/milena.pid, DIR/milena.ready   exist while a node runs
 * </pre>
 */
public final class DataDirectory implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

  /** Present once the node has completed a startup. */
  private static final String HAS_SERVED = "has.served";

  /** The checksum of the cluster secret. An empty value accepts any secret. */
  private static final String SECRET_CHECKSUM = "secret.checksum";

  /** Precedes each log directory of the last start. The value is its ID, or empty if unknown. */
  static final String LOG_DIR = "log.dir.";

  /** Precedes each replaced or removed log directory whose logs may still be missing. */
  private static final String LOST_DIR = "lost.log.dir.";

  private final Path root;
  private final StateFile node;
  private final LogDirectory partitions;

  /** All paths in {@code log.dirs}. {@link #logs} contains those that could be opened. */
  private final List<Path> logPaths;

  private final List<LogDirectory> logs;

  /** The log directories whose disks were not mounted when this instance was opened. */
  private final List<Path> absent;

  /** The {@code meta.properties} of each usable log directory. */
  private final Map<Path, StateFile> metaFiles = new HashMap<>();

  private DataDirectory(
      Path root,
      LogDirectory partitions,
      List<Path> logPaths,
      List<LogDirectory> logs,
      List<Path> absent) {
    this.root = root;
    this.absent = absent;
    try {
      this.node = new StateFile(root, DirectoryOwnership.NODE_FILE);
    } catch (IOException failure) {
      throw unusable(failure);
    }
    this.partitions = partitions;
    this.logPaths = logPaths;
    this.logs = logs;
  }

  /**
   * Opens and locks the data directory and any separate log directories, creating them if
   * necessary. Those whose disks are {@linkplain AbsentDisks not mounted} stay untouched. The
   * caller must have checked them with {@link io.milena.node.settings.DataLocation#checkOwnership},
   * because they are marked as Milena's.
   *
   * @param logDirs the value of {@code log.dirs}; empty to store the logs in the data directory
   * @throws StartupException if another node uses one of the directories, or if the data directory
   *     or all log directories are not writable
   */
  public static DataDirectory open(Path root, List<Path> logDirs) {
    LogDirectory partitions = openHome(root);
    List<Path> paths = logDirs.isEmpty() ? List.of(partitions.path()) : normalized(logDirs);
    List<Path> absent = AbsentDisks.find(root, paths);
    List<LogDirectory> logs = new ArrayList<>();
    try {
      for (Path path : paths) {
        (absent.contains(path)
                ? offline(path, AbsentDisks.reason())
                : openLogs(root, path, partitions))
            .ifPresent(logs::add);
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
      return new DataDirectory(root, partitions, paths, logs, absent);
    } catch (RuntimeException failure) {
      logs.forEach(LogDirectory::close);
      if (!logs.contains(partitions)) {
        partitions.close();
      }
      throw failure;
    }
  }

  static List<Path> normalized(List<Path> logDirs) {
    return logDirs.stream().map(path -> path.toAbsolutePath().normalize()).distinct().toList();
  }

  /** Returns whether the disk of a log directory was not mounted when this instance was opened. */
  public boolean lacksDisks() {
    return !absent.isEmpty();
  }

  /** Returns whether such a disk has been mounted since. This method is thread-safe. */
  public boolean hasLateDisk() {
    return !AbsentDisks.find(root, absent).equals(absent);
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

  private StartupException unusable(IOException failure) {
    return unusable(root, failure.toString(), failure);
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
    try {
      StateFile node = new StateFile(root, DirectoryOwnership.NODE_FILE);
      return node.owner().isPresent() ? node.get(HAS_SERVED).isPresent() : hasMetadata(root);
    } catch (IOException unreadable) {
      return hasMetadata(root);
    }
  }

  private static boolean hasMetadata(Path root) {
    return Files.exists(root.resolve(RaftStorage.MARKER_FILE));
  }

  public Path root() {
    return root;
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
   * Returns the owner of this directory, or empty if the directory is new. If either {@code node}
   * or {@code partitions/meta.properties} is missing or corrupt, it is rebuilt from the other.
   *
   * @throws StartupException if both are lost, or if they belong to different nodes
   */
  public Optional<Owner> loadOwner() {
    try {
      StateFile meta = metaOf(partitions);
      Owner owner = node.owner().or(meta::owner).orElse(null);
      if (owner == null) {
        if (hasMetadata(root) || Files.exists(node.path()) || Files.exists(meta.path())) {
          throw new DisksFailedException(
              "%s and %s are missing or corrupt, although this node has run before: restore one of them from a backup. To replace the node instead, unregister it, and start it with an empty data directory and --join"
                  .formatted(node.path(), meta.path()));
        }
        return Optional.empty();
      }
      Owner copy = meta.owner().orElse(owner);
      // An interrupted change of the node ID or the cluster ID leaves the same directory ID.
      if (!copy.isSameNode(owner) && !copy.directoryId().equals(owner.directoryId())) {
        throw new DisksFailedException(
            "%s belongs to %s, but %s belongs to %s: mount or restore this node's own directories"
                .formatted(meta.path(), copy.describe(), node.path(), owner.describe()));
      }
      if (meta.owner().isEmpty()) {
        beginRebuild(meta);
      } else if (node.owner().isEmpty() && hasMetadata(root)) {
        beginRebuild(node);
        node.set(HAS_SERVED, "true");
        // Any disk may have been replaced, so a missing log must not be taken for a new one.
        node.setPaths(LOST_DIR, logPaths, _ -> "");
      }
      meta.setOwner(owner);
      meta.save();
      node.setOwner(owner);
      node.trySave();
      return Optional.of(owner);
    } catch (IOException failure) {
      throw unusable(failure);
    }
  }

  private static void beginRebuild(StateFile file) {
    LOG.warn(
        "{} is missing or corrupt, and is written again. This node's logs are treated as an old"
            + " copy until they have caught up; check the disk",
        file.path());
    file.assumeOldCopy();
  }

  private static StateFile metaOf(LogDirectory directory) throws IOException {
    return new StateFile(directory.path(), DirectoryOwnership.META_FILE);
  }

  /**
   * Assigns a new data directory to a node, or changes the node ID or the cluster ID of all its
   * directories. The file {@code node} is written last, so that an interrupted change is repeated.
   */
  public void assignTo(Owner owner) {
    try {
      for (LogDirectory directory : node.owner().isPresent() ? logs : List.<LogDirectory>of()) {
        StateFile meta = metaOf(directory);
        Optional<Owner> before = meta.owner().filter(node.owner().orElseThrow()::isSameNode);
        if (before.isPresent()) {
          meta.setOwner(owner.withDirectoryId(before.get().directoryId()));
          meta.save();
        }
      }
      for (StateFile file : List.of(metaOf(partitions), node)) {
        file.setOwner(owner);
        file.save();
      }
    } catch (IOException failure) {
      throw unusable(failure);
    }
  }

  /**
   * Returns the stored cluster secret.
   *
   * @throws StartupException if it is missing, or is not the one that {@link #storeSecret} wrote
   */
  public String loadSecret() throws IOException {
    Path file = secretFile();
    String secret =
        Files.exists(file)
            ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8).strip()
            : "";
    String expected = node.get(SECRET_CHECKSUM).orElse("");
    if (secret.isEmpty() || !(expected.isEmpty() || expected.equals(StateFile.checksum(secret)))) {
      throw new DisksFailedException(
          "%s is missing or corrupt: copy it from another node of the cluster, or set %s to the same value on all nodes. If you have replaced the file on purpose, delete %s"
              .formatted(file, ClusterSettings.SECRET, node.path()));
    }
    node.set(SECRET_CHECKSUM, StateFile.checksum(secret));
    return secret;
  }

  /** Durably replaces the cluster secret. Only the node's user can read it. */
  public void storeSecret(String secret) throws IOException {
    if (node.owner().isPresent()) {
      // A crash must not leave the new secret with the checksum of the old one.
      node.set(SECRET_CHECKSUM, "");
      node.save();
    }
    AtomicFileWriter.writeSecret(secretFile(), secret);
    node.set(SECRET_CHECKSUM, StateFile.checksum(secret.strip()));
  }

  private Path secretFile() {
    return metadata().resolve("cluster.secret");
  }

  /**
   * Returns the log directories, after verifying that they belong to this directory's owner.
   *
   * @throws StartupException if one belongs to another node or cluster
   */
  public LogDirectories logDirectories() {
    Map<Path, String> known = node.paths(LOG_DIR);
    metaFiles.clear();
    List<LogDirectory> own = new ArrayList<>();
    for (LogDirectory directory : logs) {
      try {
        metaFiles.put(directory.path(), verifiedMeta(directory, known));
        own.add(directory);
      } catch (IOException | LogFailedException failure) {
        var _ = offline(directory.path(), failure.toString());
      }
    }
    Set<String> ids = new HashSet<>(Set.of(""));
    metaFiles.values().forEach(meta -> ids.add(idOf(meta)));
    Predicate<Path> isIdMissing = path -> !ids.contains(known.get(path));
    Set<Path> lost = new TreeSet<>(removedDirectories(known.keySet(), isIdMissing));
    lost.addAll(replacedDirectories(own, known.keySet(), isIdMissing));
    boolean isNewLoss = !lost.isEmpty();
    Set<Path> recorded = node.paths(LOST_DIR).keySet();
    lost.addAll(recorded);
    if (!lost.equals(recorded)) {
      // Record the loss before the directories are used, after which it is no longer apparent.
      node.setPaths(LOST_DIR, lost, _ -> "");
      try {
        node.save();
      } catch (IOException failure) {
        throw unusable(failure);
      }
    }
    return LogDirectories.of(logPaths, own, isNewLoss, List.copyOf(lost));
  }

  private static String idOf(StateFile meta) {
    return meta.owner().orElseThrow().directoryId().toString();
  }

  /**
   * Reads or creates {@code meta.properties}. A directory that has lost the file gets a new ID, and
   * therefore counts as replaced.
   */
  private StateFile verifiedMeta(LogDirectory directory, Map<Path, String> known)
      throws IOException {
    Owner owner = node.owner().orElseThrow();
    StateFile meta = metaOf(directory);
    Owner found = meta.owner().orElse(null);
    if (found == null) {
      if (!known.getOrDefault(directory.path(), "").isEmpty()) {
        beginRebuild(meta);
      } else if (Files.exists(meta.path())) {
        throw new IOException(
            meta.path() + " is corrupt. If the directory belongs to this node, delete that file");
      }
      meta.setOwner(owner.withDirectoryId(Uuid.randomUuid()));
      meta.save();
      if (!known.isEmpty() && !known.containsKey(directory.path())) {
        // This is a newly added disk, so no records can have been lost from it.
        directory.markInUse();
      }
    } else if (!found.isSameNode(owner)) {
      throw StartupException.wrongConfiguration(
          "log directory %s belongs to %s, not to %s: specify another directory in log.dirs"
              .formatted(directory.path(), found.describe(), owner.describe()));
    }
    return meta;
  }

  /**
   * Returns the directories that are empty although they were in use, or whose disk is not the one
   * that the node last used. The latter includes a disk that is mounted over a directory with logs.
   */
  private static List<Path> replacedDirectories(
      List<LogDirectory> opened, Set<Path> known, Predicate<Path> isIdMissing) {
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
  private List<Path> removedDirectories(Set<Path> known, Predicate<Path> isIdMissing) {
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
    // A directory that cannot be used at present keeps its last ID.
    Map<Path, String> ids = node.paths(LOG_DIR);
    metaFiles.forEach((path, meta) -> ids.put(path, idOf(meta)));
    node.setPaths(LOG_DIR, logPaths, path -> ids.getOrDefault(path, ""));
    AbsentDisks.remember(node, logPaths, List.copyOf(metaFiles.keySet()));
    if (!hasLostLogs) {
      node.setPaths(LOST_DIR, List.of(), _ -> "");
    }
    node.set(HAS_SERVED, "true");
    node.trySave();
  }

  /**
   * Records an attempt to register in the data directory and in the usable log directories. The
   * quorum may commit it even if this process does not live to see the response.
   *
   * @return the history before this attempt, or null if no directory has one
   */
  public @Nullable RegistrationHistory beginRegistration(
      Uuid incarnation, LogDirectories directories) {
    Optional<RegistrationHistory> ofData = node.addAttempt(incarnation);
    RegistrationHistory ofLogs =
        usableMetaFiles(directories)
            .flatMap(meta -> meta.addAttempt(incarnation).stream())
            .min(
                Comparator.comparingLong(RegistrationHistory::nodeEpoch)
                    .thenComparingInt(history -> history.attempts().size()))
            .orElse(null);
    return ofData
        .map(history -> new RegistrationHistory(history.nodeEpoch(), history.attempts(), ofLogs))
        .orElse(ofLogs);
  }

  /** Records a completed registration in the same directories as {@link #beginRegistration}. */
  public void completeRegistration(long nodeEpoch, LogDirectories directories) {
    Stream.concat(Stream.of(node), usableMetaFiles(directories))
        .forEach(file -> {
          file.setNodeEpoch(nodeEpoch);
          file.trySave();
        });
  }

  private Stream<StateFile> usableMetaFiles(LogDirectories directories) {
    return directories.usable().stream().map(LogDirectory::path).map(metaFiles::get);
  }

  @Override
  public void close() {
    logs.forEach(LogDirectory::close);
    if (!logs.contains(partitions)) {
      partitions.close();
    }
  }
}

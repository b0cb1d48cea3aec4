package io.milena.node.disks;

import io.milena.common.Clock;
import io.milena.common.files.Mount;
import io.milena.node.settings.StartupException;
import io.milena.storage.DirectoryOwnership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes the directories whose disks are not mounted, so that an empty mount point is not taken
 * for a new disk. It only reads.
 *
 * <p>The node stores the {@linkplain Mount#location location} of each log directory. That of {@code
 * /disks/two} is {@code /} on the old disk and on its replacement, but {@code /disks/two} while
 * neither is mounted. A directory of which nothing is stored is checked against {@code /etc/fstab}.
 */
public final class AbsentDisks {

  private static final Logger LOG = LoggerFactory.getLogger(AbsentDisks.class);

  /** The interval at which an absent disk is polled. */
  public static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /** How long a node that has other disks delays its startup. Disks of one boot appear together. */
  private static final Duration STARTUP_WAIT = Duration.ofSeconds(10);

  /** Precedes each log directory in the file {@code node}. The value is its location. */
  private static final String LOCATION = "location.of.log.dir.";

  private static final String REMEDY =
      "Mount the disk, or an empty one to replace it. See docs/operations/replace-a-disk.md";

  private AbsentDisks() {}

  /**
   * Waits briefly for all log directories of a starting node, and without a limit for the first.
   *
   * @param logDirs the value of {@code log.dirs}, which may be empty
   * @throws StartupException if the disk of the data directory is not mounted, because the node has
   *     then been started without its stored settings, or if the thread is interrupted
   */
  public static void await(Path root, List<Path> logDirs, Clock clock) {
    if (!Files.exists(root.resolve(DirectoryOwnership.NODE_FILE)) && isListedButUnmounted(root)) {
      throw new StartupException(
          "data directory %s is on a file system that /etc/fstab lists, but that is not mounted: mount it, and start the node again"
              .formatted(root));
    }
    List<Path> paths = DataDirectory.normalized(logDirs);
    List<Path> absent = find(root, paths);
    if (absent.isEmpty()) {
      return;
    }
    String description = "waiting for the disks of log directories " + absent;
    LOG.warn("{}, which are not mounted. {}", description, REMEDY);
    StartingFile starting = new StartingFile(root);
    starting.write(
        absent.equals(paths) ? StartingFile.Awaits.OTHERS : StartingFile.Awaits.ITSELF,
        description);
    long deadlineNanos = clock.monotonicNanos() + STARTUP_WAIT.toNanos();
    while (absent.equals(paths)
        || (!absent.isEmpty() && clock.monotonicNanos() - deadlineNanos < 0)) {
      if (!clock.sleep(POLL_INTERVAL)) {
        throw new StartupException("interrupted while " + description);
      }
      absent = find(root, paths);
    }
    starting.end();
  }

  /** Returns the log directories of a data directory whose disks are not mounted. */
  static List<Path> find(Path root, List<Path> logDirs) {
    try {
      StateFile node = new StateFile(root, DirectoryOwnership.NODE_FILE);
      Map<Path, String> ids = node.paths(DataDirectory.LOG_DIR);
      Map<Path, String> locations = node.paths(LOCATION);
      return logDirs.stream()
          .filter(path -> !path.equals(root.resolve("partitions").toAbsolutePath().normalize()))
          .filter(path ->
              ids.getOrDefault(path, "").isEmpty()
                  ? isListedButUnmounted(path)
                  // Releases before 0.6.0 stored no location, so only a mount point is trusted.
                  : hasLeft(path, locations.getOrDefault(path, "/")))
          .toList();
    } catch (IOException unreadable) {
      return List.of(); // Opening the data directory reports this.
    }
  }

  /** Returns the reason to log for a directory that {@link #find} has returned. */
  static String reason() {
    return "its disk is not mounted. The node restarts itself when it appears. " + REMEDY;
  }

  /** Stores the locations of the usable log directories. The others keep theirs. */
  static void remember(StateFile node, List<Path> logDirs, List<Path> usable) {
    Map<Path, String> locations = node.paths(LOCATION);
    usable.forEach(path -> locations.put(path, location(path)));
    locations.keySet().retainAll(logDirs);
    node.setPaths(LOCATION, locations.keySet(), path -> locations.getOrDefault(path, "/"));
  }

  /** A shorter location means that a new disk was mounted at the directory or above it. */
  private static boolean hasLeft(Path directory, String location) {
    if (DirectoryOwnership.isMarked(directory)) {
      return false;
    }
    String present = location(directory);
    return !present.equals("/") && !location.endsWith(present);
  }

  private static String location(Path directory) {
    try {
      return Mount.of(directory).map(Mount::location).orElse(directory.toString());
    } catch (IOException unresolvable) {
      return directory.toString();
    }
  }

  private static boolean isListedButUnmounted(Path directory) {
    try {
      return !DirectoryOwnership.isMarked(directory) && Mount.isPending(directory);
    } catch (IOException unknown) {
      return false;
    }
  }
}

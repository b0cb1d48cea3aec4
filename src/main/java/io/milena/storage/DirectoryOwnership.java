package io.milena.storage;

import io.milena.common.OldRelease;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides whether Milena may write to a directory. Milena and Apache Kafka use the same file names
 * and formats, so only a marker file that Milena writes distinguishes their log directories. The
 * checks only read, and they follow symbolic links.
 */
public final class DirectoryOwnership {

  /** The file that marks a log directory as Milena's, even before it has an owner. */
  public static final String MARKER = LogDirectory.PROBE;

  /** The state file of a data directory. */
  public static final String NODE_FILE = "node";

  /** The state file of a log directory. Kafka has a file of the same name. */
  public static final String META_FILE = "meta.properties";

  /** Begins both state files, and distinguishes Milena's {@link #META_FILE} from Kafka's. */
  public static final String CHECKSUM_PREFIX = "milena.checksum=";

  private static final String KAFKA_METADATA_LOG = "__cluster_metadata-0";

  /** Entries that identify a broker's log directory. */
  private static final List<String> BROKER_FILES =
      List.of(META_FILE, "recovery-point-offset-checkpoint", KAFKA_METADATA_LOG);

  /** The metadata log of Redpanda, whose partitions have a different layout. */
  private static final String REDPANDA_CONTROLLER_LOG = "redpanda/controller/0_0";

  /** How many levels below a new directory are searched for logs. */
  private static final int SEARCH_DEPTH = 3;

  /** How many subdirectories of one level are searched. */
  private static final int SEARCH_WIDTH = 10_000;

  private DirectoryOwnership() {}

  /**
   * Checks a directory that Milena is about to create or write to, which need not exist. A
   * directory that Milena does not use yet must also be neither inside nor above a directory with
   * foreign logs: Kafka does not start with an unknown subdirectory, and a parent directory is
   * usually a misconfigured volume.
   *
   * @return the problem and its remedy, or empty if Milena may write there
   */
  public static Optional<String> conflict(Path directory) {
    Path existing = directory.toAbsolutePath();
    while (existing.getParent() != null && !Files.exists(existing)) {
      existing = existing.getParent();
    }
    Path real = realPath(existing);
    if (!Files.exists(directory)) {
      return enclosing(real).map(found -> describe(directory + " is inside ", found));
    }
    if (isOfOldRelease(real)) {
      return Optional.of(OldRelease.rejection(directory.toString()));
    }
    boolean isInUse = isMarked(real) || isDataDirectory(real);
    if (isInUse ? isForeignBrokerDirectory(real) : isForeign(real)) {
      return Optional.of(describe("", directory));
    }
    return isInUse
        ? Optional.empty()
        : enclosing(real)
            .map(found -> describe(directory + " is inside ", found))
            .or(() -> enclosed(real).map(found -> describe(directory + " contains ", found)));
  }

  /**
   * Checks the directory of one partition's log, which a tool is about to modify.
   *
   * @return the problem and its remedy, or empty if the log is in a log directory of Milena
   */
  public static Optional<String> conflictOfLog(Path log) {
    Path parent = realPath(log).getParent();
    return parent == null || isOwned(parent) ? Optional.empty() : Optional.of(describe("", parent));
  }

  /** Returns whether a directory has one of the files that only Milena writes. */
  public static boolean isMarked(Path directory) {
    return Files.exists(directory.resolve(MARKER)) || isStateFile(directory.resolve(META_FILE));
  }

  /**
   * Returns whether a directory is a data directory or a log directory of release 0.3.0 or earlier.
   * A current state file takes precedence, because an old release that is started on a current
   * directory by mistake adds its own files before it fails.
   */
  public static boolean isOfOldRelease(Path directory) {
    return Stream.of("log-dirs", "milena.marker")
            .map(directory::resolve)
            .anyMatch(Files::isRegularFile)
        && Stream.of(NODE_FILE, META_FILE)
            .map(directory::resolve)
            .noneMatch(DirectoryOwnership::isStateFile);
  }

  private static boolean isStateFile(Path file) {
    try {
      return Files.isRegularFile(file)
          && Files.readString(file, StandardCharsets.ISO_8859_1).startsWith(CHECKSUM_PREFIX);
    } catch (IOException unreadable) {
      return false;
    }
  }

  /** Returns whether a directory is the data directory of a Milena node. */
  public static boolean isDataDirectory(Path directory) {
    return isMarked(directory.resolve("partitions"));
  }

  /** A marker does not count where a Kafka controller has stored its state since. */
  private static boolean isOwned(Path directory) {
    return isMarked(directory)
        && !Files.exists(directory.resolve(KAFKA_METADATA_LOG).resolve("quorum-state"));
  }

  private static boolean isForeign(Path directory) {
    return !isOwned(directory)
        && (hasAny(directory, BROKER_FILES)
            || Files.isDirectory(directory.resolve(REDPANDA_CONTROLLER_LOG))
            || isLog(directory)
            || holdsLogs(directory));
  }

  /**
   * Requires more evidence than {@link #isForeign}, so that a single log that was copied to {@code
   * /tmp} does not make every directory below {@code /tmp} unusable.
   */
  private static boolean isForeignBrokerDirectory(Path directory) {
    return !isOwned(directory) && hasAny(directory, BROKER_FILES) && holdsLogs(directory);
  }

  private static Optional<Path> enclosing(Path directory) {
    for (Path each = directory; each != null; each = each.getParent()) {
      if (isForeignBrokerDirectory(each)) {
        return Optional.of(each);
      }
    }
    return isLog(directory) ? Optional.of(directory) : Optional.empty();
  }

  private static Optional<Path> enclosed(Path directory) {
    List<Path> level = List.of(directory);
    for (int depth = 0; depth < SEARCH_DEPTH; depth++) {
      level =
          level.stream()
              .filter(each -> !isMarked(each))
              .flatMap(each -> entries(each).stream())
              .filter(Files::isDirectory)
              .limit(SEARCH_WIDTH)
              .toList();
      Optional<Path> found = level.stream().filter(DirectoryOwnership::isForeign).findFirst();
      if (found.isPresent()) {
        return found;
      }
    }
    return Optional.empty();
  }

  private static boolean holdsLogs(Path directory) {
    return entries(directory).stream().anyMatch(DirectoryOwnership::isLog);
  }

  /** The name alone is not enough: {@code node-1} and {@code disk-2} look like partitions, too. */
  private static boolean isLog(Path directory) {
    String name = String.valueOf(directory.getFileName());
    boolean hasNameOfLog =
        LogFiles.partitionOf(name) != null
            || Stream.of(
                    LogFiles.DELETED_DIRECTORY, LogFiles.FUTURE_DIRECTORY, LogFiles.STRAY_DIRECTORY)
                .anyMatch(state -> LogFiles.partitionOf(name, state) != null);
    return hasNameOfLog
        && entries(directory).stream()
            .map(file -> file.getFileName().toString())
            .anyMatch(file -> LogFiles.offsetOf(file) >= 0 || file.equals("partition.metadata"));
  }

  private static boolean hasAny(Path directory, List<String> names) {
    return names.stream().anyMatch(name -> Files.exists(directory.resolve(name)));
  }

  /** Returns no entries for a file or an unreadable directory, which cannot be used anyway. */
  private static List<Path> entries(Path directory) {
    List<Path> entries = new ArrayList<>();
    try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
      stream.forEach(entries::add);
    } catch (IOException | DirectoryIteratorException unreadable) {
      return entries;
    }
    return entries;
  }

  private static Path realPath(Path path) {
    try {
      return path.toRealPath();
    } catch (IOException unresolvable) {
      return path.toAbsolutePath().normalize();
    }
  }

  private static String describe(String relation, Path foreign) {
    return ("%s%s%s holds data that Milena did not write, probably an Apache Kafka broker's."
            + " Milena cannot take it over and has not modified it. Use an empty directory"
            + " elsewhere, and remove this one from --data, log.dirs, log.dir and metadata.log.dir."
            + " If these are Milena's own logs, create an empty file %s in their log directory")
        .formatted(relation, foreign, relation.isEmpty() ? "" : ", which", MARKER);
  }
}

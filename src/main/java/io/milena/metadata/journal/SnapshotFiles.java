package io.milena.metadata.journal;

import io.milena.common.files.AtomicFileWriter;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores snapshots in one directory per persistent actor. A file contains the four-byte CRC-32C of
 * the data, followed by the data. Its name consists of the sequence number and the timestamp. This
 * class is thread-safe.
 */
final class SnapshotFiles {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotFiles.class);

  private static final String SUFFIX = ".snapshot";

  /** The maximum length of a file name that all file systems support. */
  private static final int DIRECTORY_NAME_MAX = 255;

  /**
   * The identity of a snapshot.
   *
   * @param timestampMs the time at which the snapshot was taken
   */
  record Name(String persistenceId, long sequenceNumber, long timestampMs) {
    String fileName() {
      return sequenceNumber + "-" + timestampMs + SUFFIX;
    }
  }

  /** A snapshot whose checksum is valid. */
  @SuppressWarnings("ArrayRecordComponent") // bulk data, never compared
  record Loaded(Name name, byte[] data) {}

  private final Path directory;

  /** A directory that exists is not durable if an earlier attempt has failed to sync its parent. */
  private final Set<Path> syncedDirectories = ConcurrentHashMap.newKeySet();

  SnapshotFiles(Path directory) {
    this.directory = directory;
  }

  /** Returns an actor's snapshots, newest first. */
  List<Name> list(String persistenceId) throws IOException {
    Path actorDirectory = directoryOf(persistenceId);
    if (!Files.isDirectory(actorDirectory)) {
      return List.of();
    }
    try (var files = Files.list(actorDirectory)) {
      return files
          .map(file -> parse(persistenceId, file.getFileName().toString()))
          .flatMap(Optional::stream)
          .sorted(
              Comparator.comparingLong(Name::sequenceNumber)
                  .thenComparingLong(Name::timestampMs)
                  .reversed())
          .toList();
    }
  }

  /**
   * Saves a snapshot durably, replacing any with the same name. An actor saves only one snapshot at
   * a time.
   */
  void save(Name name, byte[] data) throws IOException {
    Path actorDirectory = directoryOf(name.persistenceId());
    if (!syncedDirectories.contains(actorDirectory) || !Files.isDirectory(actorDirectory)) {
      Files.createDirectories(actorDirectory);
      AtomicFileWriter.syncDirectory(directory);
      AtomicFileWriter.syncDirectory(directory.getParent());
      syncedDirectories.add(actorDirectory);
    }
    try (var leftovers =
        Files.newDirectoryStream(actorDirectory, "*" + AtomicFileWriter.TEMPORARY_SUFFIX)) {
      for (Path unfinished : leftovers) {
        Files.delete(unfinished);
      }
    }
    AtomicFileWriter.write(
        actorDirectory.resolve(name.fileName()),
        ByteBuffer.allocate(4 + data.length).putInt(crc(data)).put(data).array());
  }

  /** Returns the newest matching snapshot that is not corrupt. */
  Optional<Loaded> newestIntact(String persistenceId, Predicate<Name> condition)
      throws IOException {
    for (Name name : list(persistenceId)) {
      if (condition.test(name)) {
        try {
          return Optional.of(new Loaded(name, load(name)));
        } catch (JournalCorruptedException e) {
          LOG.warn("{}; falling back to the previous snapshot", e.getMessage());
        }
      }
    }
    return Optional.empty();
  }

  byte[] load(Name name) throws IOException {
    Path file = directoryOf(name.persistenceId()).resolve(name.fileName());
    var bytes = ByteBuffer.wrap(Files.readAllBytes(file));
    if (bytes.remaining() >= 4) {
      int expected = bytes.getInt();
      byte[] data = new byte[bytes.remaining()];
      bytes.get(data);
      if (expected == crc(data)) {
        return data;
      }
    }
    throw new JournalCorruptedException("Snapshot " + file + " is corrupt");
  }

  void delete(Name name) throws IOException {
    Files.deleteIfExists(directoryOf(name.persistenceId()).resolve(name.fileName()));
  }

  private Path directoryOf(String persistenceId) {
    // The prefix prevents the IDs "." and ".." from being interpreted as special directories.
    String name = "p-" + URLEncoder.encode(persistenceId, StandardCharsets.UTF_8);
    if (name.length() > DIRECTORY_NAME_MAX) {
      throw new IllegalArgumentException(
          "Persistence id " + persistenceId + " is too long for a directory name");
    }
    return directory.resolve(name);
  }

  private static Optional<Name> parse(String persistenceId, String fileName) {
    int dash = fileName.indexOf('-', 1);
    if (!fileName.endsWith(SUFFIX) || dash < 0) {
      return Optional.empty();
    }
    return Optional.of(
        new Name(
            persistenceId,
            Long.parseLong(fileName.substring(0, dash)),
            Long.parseLong(fileName.substring(dash + 1, fileName.length() - SUFFIX.length()))));
  }

  private static int crc(byte[] data) {
    var crc = new CRC32C();
    crc.update(data);
    return (int) crc.getValue();
  }
}

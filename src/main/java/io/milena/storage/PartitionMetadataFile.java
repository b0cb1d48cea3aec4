package io.milena.storage;

import io.milena.storage.recovery.LogManifest;
import io.milena.storage.recovery.RecoveryReport;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/**
 * Kafka's {@code partition.metadata} file, which stores the topic ID of a log (KIP-516). It has no
 * checksum, so it is compared with the copy in the log's {@link LogManifest}.
 */
public final class PartitionMetadataFile {

  public static final String NAME = "partition.metadata";

  private static final String TOPIC_ID = "topic_id: ";

  private PartitionMetadataFile() {}

  /** Returns the topic ID of a log, or empty if it has none or {@linkplain #isTorn two}. */
  public static Optional<Uuid> read(Path directory) throws IOException {
    Optional<Uuid> inFile = readFile(directory);
    Optional<Uuid> inManifest = readManifest(directory);
    return inFile.isPresent() && inManifest.isPresent() && !inFile.equals(inManifest)
        ? Optional.empty()
        : inManifest.or(() -> inFile);
  }

  /** Returns the topic ID in the file itself, or empty if the file is missing or malformed. */
  public static Optional<Uuid> readFile(Path directory) throws IOException {
    Path file = directory.resolve(NAME);
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    for (String line : Files.readString(file, StandardCharsets.ISO_8859_1).split("\n", -1)) {
      if (line.startsWith(TOPIC_ID)) {
        try {
          return Optional.of(Uuid.fromString(line.substring(TOPIC_ID.length()).trim()));
        } catch (IllegalArgumentException | BufferUnderflowException malformed) {
          return Optional.empty();
        }
      }
    }
    return Optional.empty();
  }

  /** Returns the topic ID in the manifest, or in the recent epochs if there is no manifest yet. */
  static Optional<Uuid> readManifest(Path directory) throws IOException {
    LogManifest manifest = LogManifest.read(directory.resolve(LogManifest.NAME));
    if (manifest == null) {
      manifest = LogManifest.read(directory.resolve(LogManifest.RECENT_EPOCHS));
    }
    return Optional.ofNullable(manifest)
        .map(LogManifest::topicId)
        .filter(id -> !id.equals(Uuid.ZERO_UUID));
  }

  /**
   * Returns whether the file exists but does not identify the topic, because it is malformed or
   * contradicts the manifest. Opening the log with the expected topic ID resolves this.
   */
  static boolean isTorn(Path directory) throws IOException {
    return Files.exists(directory.resolve(NAME)) && read(directory).isEmpty();
  }

  /** Writes the file again if it does not have the topic ID of the manifest. */
  static void restore(Path directory, Uuid topicId, RecoveryReport.Builder report)
      throws IOException {
    if (!topicId.equals(Uuid.ZERO_UUID) && !readFile(directory).equals(Optional.of(topicId))) {
      write(directory, topicId);
      report.faults.add(NAME + " was restored from the manifest");
    }
  }

  /**
   * Writes the file without syncing it, because a sync per partition would dominate the time to
   * create thousands of partitions. The first flush of the log syncs the file.
   */
  static void write(Path directory, Uuid topicId) throws IOException {
    Files.writeString(directory.resolve(NAME), "version: 0\n" + TOPIC_ID + topicId);
  }
}

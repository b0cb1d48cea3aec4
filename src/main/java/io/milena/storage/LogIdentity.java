package io.milena.storage;

import io.milena.storage.recovery.LogManifest;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies that a log's directory belongs to the partition for which it is opened.
 *
 * <p>{@code partition.metadata} is only synced by the first flush of the log, so a machine crash
 * can leave it empty or missing. So can an incomplete copy of a log. Records without a topic ID may
 * belong to any topic of that name, so they are never adopted.
 */
final class LogIdentity {

  private static final Logger LOG = LoggerFactory.getLogger(LogIdentity.class);

  private LogIdentity() {}

  /**
   * Makes sure that a directory has a topic ID. If {@code partition.metadata} and the manifest
   * disagree, the one with the expected ID is right.
   *
   * @return false if the directory had records of an unknown topic, which are now quarantined
   * @throws LogFailedException if the directory belongs to another topic
   */
  static boolean ensureTopicId(Path directory, TopicPartition partition, Uuid topicId)
      throws IOException {
    Optional<Uuid> expected = Optional.of(topicId);
    Optional<Uuid> inManifest = PartitionMetadataFile.readManifest(directory);
    if (inManifest.equals(expected)) {
      return true; // LogLoader restores the file.
    }
    if (PartitionMetadataFile.readFile(directory).equals(expected)) {
      if (inManifest.isPresent()) {
        deleteManifest(directory);
      }
      return true;
    }
    Optional<Uuid> stored = PartitionMetadataFile.read(directory);
    if (stored.isPresent()) {
      throw LogFailedException.corrupt(
          directory,
          "it belongs to topic id "
              + stored.get()
              + ", not to "
              + topicId
              + "; move the directory away if that topic was deleted");
    }
    boolean hasRecords = hasRecords(directory);
    if (hasRecords) {
      quarantine(
          directory,
          partition,
          "has records but no topic ID in partition.metadata or the manifest. The machine may"
              + " have crashed before the first flush");
    } else if (inManifest.isPresent()) {
      deleteManifest(directory);
    }
    PartitionMetadataFile.write(directory, topicId);
    return !hasRecords;
  }

  /**
   * Replaces the directory of another partition of the same topic with an empty one.
   *
   * @param manifest the manifest in the directory, or null if there is none
   * @return true if the directory was quarantined
   */
  static boolean quarantineIfForeign(
      Path directory, TopicPartition partition, @Nullable LogManifest manifest) throws IOException {
    if (manifest == null || manifest.partition() == partition.partition()) {
      return false;
    }
    quarantine(directory, partition, "belongs to partition " + manifest.partition());
    PartitionMetadataFile.write(directory, manifest.topicId());
    return true;
  }

  private static void deleteManifest(Path directory) throws IOException {
    Files.deleteIfExists(directory.resolve(LogManifest.NAME));
    Files.deleteIfExists(directory.resolve(LogManifest.RECENT_EPOCHS));
  }

  private static void quarantine(Path directory, TopicPartition partition, String reason)
      throws IOException {
    Path movedAside =
        directory.resolveSibling(LogFiles.uniqueName(partition, LogFiles.STRAY_DIRECTORY));
    Files.move(directory, movedAside);
    Files.createDirectory(directory);
    LOG.error(
        "{} starts with an empty log, because its directory {}. The records are quarantined in {};"
            + " see docs/operations/deletion.md",
        partition,
        reason,
        movedAside);
  }

  static boolean hasRecords(Path directory) throws IOException {
    try (DirectoryStream<Path> logs = Files.newDirectoryStream(directory, "*" + LogFiles.LOG)) {
      for (Path log : logs) {
        if (Files.size(log) > 0) {
          return true;
        }
      }
    }
    return false;
  }
}

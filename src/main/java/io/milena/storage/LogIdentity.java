package io.milena.storage;

import io.milena.log.PartitionMetadataFile;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies that a log's directory belongs to the topic for which it is opened.
 *
 * <p>{@code partition.metadata} is only synced by the first flush of the log, so a machine crash
 * can leave it empty or missing. So can an incomplete copy of a log. Records without a topic ID may
 * belong to any topic of that name, so they are never adopted.
 */
final class LogIdentity {

  private static final Logger LOG = LoggerFactory.getLogger(LogIdentity.class);

  private LogIdentity() {}

  /**
   * Writes {@code topicId} to {@code partition.metadata} unless the file already has a topic ID.
   *
   * @throws LogFailedException if the file has a different topic ID, or is empty although the log
   *     was flushed
   */
  static void ensureTopicId(Path directory, TopicPartition partition, Uuid topicId, OpenState state)
      throws IOException {
    Optional<Uuid> stored = PartitionMetadataFile.read(directory);
    if (stored.isEmpty()) {
      if (hasRecords(directory)) {
        quarantine(directory, partition, topicId, state);
      }
      PartitionMetadataFile.write(directory, topicId);
    } else if (!stored.get().equals(topicId)) {
      throw LogFailedException.corrupt(
          directory,
          "it belongs to topic id "
              + stored.get()
              + ", not to "
              + topicId
              + "; move the directory away if that topic was deleted");
    }
  }

  private static void quarantine(
      Path directory, TopicPartition partition, Uuid topicId, OpenState state) throws IOException {
    if (state.recoveryPoint() > 0) {
      throw LogFailedException.corrupt(
          directory,
          PartitionMetadataFile.NAME
              + " is missing or empty, although records up to offset "
              + state.recoveryPoint()
              + " were flushed; if they belong to topic id "
              + topicId
              + ", write the two lines 'version: 0' and 'topic_id: "
              + topicId
              + "' to the file and restart the node");
    }
    Path movedAside =
        directory.resolveSibling(LogFiles.uniqueName(partition, LogFiles.STRAY_DIRECTORY));
    Files.move(directory, movedAside);
    Files.createDirectory(directory);
    LOG.error(
        "{} starts with an empty log, because its directory has records but no topic ID in"
            + " partition.metadata. The machine may have crashed before the first flush. The"
            + " records are quarantined in {}; see docs/operations/deletion.md",
        partition,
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

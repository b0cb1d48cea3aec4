package io.milena.log;

import io.milena.log.recovery.OpenState;
import io.milena.log.segment.LogFailedException;
import io.milena.log.segment.LogFiles;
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
 * Sees to it that a directory belongs to the topic whose log is opened in it.
 *
 * <p>{@code partition.metadata} is on disk before anything of the log counts as flushed, not
 * earlier, so a machine crash can leave it empty or missing. So can an incomplete copy of a log.
 * Records without a topic ID may belong to any topic of that name, so they are never adopted.
 */
final class LogIdentity {

  private static final Logger LOG = LoggerFactory.getLogger(LogIdentity.class);

  private LogIdentity() {}

  /**
   * Makes {@code partition.metadata} name {@code topicId}, if it names nothing yet.
   *
   * @throws LogFailedException when it names another topic, or has lost the name of a log that was
   *     flushed
   */
  static void settle(Path directory, TopicPartition partition, Uuid topicId, OpenState state)
      throws IOException {
    Optional<Uuid> stored = PartitionMetadataFile.read(directory);
    if (stored.isEmpty()) {
      if (hasRecords(directory)) {
        putAside(directory, partition, topicId, state);
      }
      PartitionMetadataFile.write(directory, topicId);
    } else if (!stored.get().equals(topicId)) {
      throw LogFailedException.corrupt(
          directory,
          "it belongs to topic id "
              + stored.get()
              + ", not to "
              + topicId
              + "; move it away if that topic is gone");
    }
  }

  private static void putAside(
      Path directory, TopicPartition partition, Uuid topicId, OpenState state) throws IOException {
    if (state.recoveryPoint() > 0) {
      throw LogFailedException.corrupt(
          directory,
          PartitionMetadataFile.NAME
              + " is missing or empty, though records up to offset "
              + state.recoveryPoint()
              + " were flushed; if they are of the topic with id "
              + topicId
              + ", write two lines into it, 'version: 0' and 'topic_id: "
              + topicId
              + "', and start the node again");
    }
    Path aside = directory.resolveSibling(LogFiles.uniqueName(partition, LogFiles.STRAY_DIRECTORY));
    Files.move(directory, aside);
    Files.createDirectory(directory);
    LOG.error(
        "{} starts with an empty log, because its directory has records but no topic ID in"
            + " partition.metadata. The machine may have crashed before the first flush. The"
            + " records are quarantined in {}; see docs/deletion.md",
        partition,
        aside);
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

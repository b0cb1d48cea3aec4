package io.milena.log;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/** Kafka's {@code partition.metadata} file, which stores the topic ID of a log (KIP-516). */
public final class PartitionMetadataFile {

  public static final String NAME = "partition.metadata";

  private static final String TOPIC_ID = "topic_id: ";

  private PartitionMetadataFile() {}

  /** Returns the topic ID, or empty if the file is missing or {@linkplain #isTorn torn}. */
  public static Optional<Uuid> read(Path directory) throws IOException {
    Path file = directory.resolve(NAME);
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    String text = Files.readString(file);
    if (isBlank(text)) {
      return Optional.empty();
    }
    for (String line : text.split("\n", -1)) {
      if (line.startsWith(TOPIC_ID)) {
        try {
          return Optional.of(Uuid.fromString(line.substring(TOPIC_ID.length()).trim()));
        } catch (IllegalArgumentException e) {
          throw new IOException(file + " contains a malformed topic id", e);
        }
      }
    }
    throw new IOException(file + " contains no topic id");
  }

  /** Returns whether the file exists but has no content, which can result from a machine crash. */
  static boolean isTorn(Path directory) throws IOException {
    Path file = directory.resolve(NAME);
    return Files.exists(file) && isBlank(Files.readString(file));
  }

  private static boolean isBlank(String text) {
    return text.chars().allMatch(c -> c == 0 || Character.isWhitespace(c));
  }

  /**
   * Writes the file without syncing it, because a sync per partition would dominate the time to
   * create thousands of partitions. The first flush of the log syncs the file.
   */
  static void write(Path directory, Uuid topicId) throws IOException {
    Files.writeString(directory.resolve(NAME), "version: 0\n" + TOPIC_ID + topicId);
  }
}

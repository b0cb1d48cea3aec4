package io.milena.storage;

import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.segment.LeaderEpochHistory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * Reads and writes checkpoint files in Kafka's text format. Each write replaces the whole file.
 *
 * <pre>
 * 0                       version
 * 2                       number of entries
 * topic-a 0 4711          topic, partition, offset      (offset checkpoints)
 * 3 1200                  leader epoch, start offset    (leader-epoch-checkpoint)
 * </pre>
 *
 * <p>The last entry of an offset checkpoint is {@code #crc32c 0 CHECKSUM}, because a single wrong
 * digit in a log start offset would delete records on all replicas. It has the form of a partition,
 * so that release 0.1.0 can read the file. It is optional, because that release does not write it.
 */
public final class CheckpointFile {

  private static final String VERSION = "0";
  private static final String CHECKSUM_PREFIX = "#crc32c 0 ";

  /**
   * Thrown if a checkpoint file is malformed. The message names the file and the first bad line.
   */
  static final class MalformedException extends IOException {
    private static final long serialVersionUID = 1;

    private MalformedException(Path file, String line) {
      super("checkpoint file " + file + " cannot be read: line '" + line + "'");
    }
  }

  private CheckpointFile() {}

  public static Map<TopicPartition, Long> readOffsets(Path file) throws IOException {
    Map<TopicPartition, Long> offsets = new LinkedHashMap<>();
    Map<String, String> topics = new HashMap<>(); // Deduplicates topic names to save memory.
    for (String line : verified(file, readEntries(file))) {
      String[] parts = line.split(" ", -1);
      if (parts.length != 3) {
        throw new MalformedException(file, line);
      }
      try {
        offsets.put(
            new TopicPartition(
                topics.computeIfAbsent(parts[0], name -> name), Integer.parseInt(parts[1])),
            Long.parseLong(parts[2]));
      } catch (NumberFormatException e) {
        throw new MalformedException(file, line);
      }
    }
    return offsets;
  }

  public static void writeOffsets(Path file, Map<TopicPartition, Long> offsets) throws IOException {
    List<String> lines = new ArrayList<>(offsets.size());
    offsets.forEach((partition, offset) ->
        lines.add(partition.topic() + " " + partition.partition() + " " + offset));
    lines.add(checksumEntry(lines));
    AtomicFileWriter.write(file, text(lines));
  }

  /** Verifies the checksum of offset entries, if there is one, and returns the other entries. */
  private static List<String> verified(Path file, List<String> entries) throws IOException {
    if (entries.isEmpty() || !entries.getLast().startsWith(CHECKSUM_PREFIX)) {
      return entries;
    }
    List<String> offsets = entries.subList(0, entries.size() - 1);
    if (!entries.getLast().equals(checksumEntry(offsets))) {
      throw new MalformedException(file, entries.getLast());
    }
    return offsets;
  }

  private static String checksumEntry(List<String> entries) {
    CRC32C crc = new CRC32C();
    entries.forEach(entry -> crc.update((entry + "\n").getBytes(StandardCharsets.UTF_8)));
    return CHECKSUM_PREFIX + crc.getValue();
  }

  /** Reads lines of a topic name and its ID. A missing file has no entries. */
  static Map<String, Uuid> readTopicIds(Path file) throws IOException {
    Map<String, Uuid> ids = new HashMap<>();
    for (String line : readEntries(file)) {
      String[] parts = line.split(" ", -1);
      try {
        ids.put(parts[0], Uuid.fromString(parts.length == 2 ? parts[1] : ""));
      } catch (IllegalArgumentException e) {
        throw new MalformedException(file, line);
      }
    }
    return ids;
  }

  static void writeTopicIds(Path file, Map<String, Uuid> ids) throws IOException {
    AtomicFileWriter.write(
        file, text(ids.entrySet().stream().map(id -> id.getKey() + " " + id.getValue()).toList()));
  }

  public static LeaderEpochHistory readEpochs(Path file) throws IOException {
    List<LeaderEpochHistory.Entry> entries = new ArrayList<>();
    for (String line : readEntries(file)) {
      String[] parts = line.split(" ", -1);
      if (parts.length != 2) {
        throw new MalformedException(file, line);
      }
      try {
        entries.add(
            new LeaderEpochHistory.Entry(Integer.parseInt(parts[0]), Long.parseLong(parts[1])));
      } catch (NumberFormatException e) {
        throw new MalformedException(file, line);
      }
    }
    return new LeaderEpochHistory(entries);
  }

  /** Writes leader epochs without syncing them. The next flush of the log syncs the file. */
  public static void writeEpochs(Path file, LeaderEpochHistory history) throws IOException {
    AtomicFileWriter.writeWithoutSync(
        file,
        text(
            history.entries().stream()
                .map(entry -> entry.epoch() + " " + entry.startOffset())
                .toList()));
  }

  private static String text(List<String> lines) {
    StringBuilder text = new StringBuilder(VERSION + "\n" + lines.size() + "\n");
    lines.forEach(line -> text.append(line).append('\n'));
    return text.toString();
  }

  private static List<String> readEntries(Path file) throws IOException {
    List<String> lines;
    try {
      lines = Files.readAllLines(file);
    } catch (NoSuchFileException e) {
      return List.of();
    }
    if (lines.isEmpty()) {
      return List.of();
    }
    if (lines.size() < 2 || !lines.get(0).equals(VERSION)) {
      throw new MalformedException(file, lines.get(0));
    }
    List<String> entries = lines.subList(2, lines.size());
    if (!lines.get(1).equals(Integer.toString(entries.size()))) {
      throw new MalformedException(file, lines.get(1));
    }
    return entries;
  }
}

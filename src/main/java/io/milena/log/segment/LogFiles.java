package io.milena.log.segment;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Names of a log's files, which are Kafka's, and the ways to replace and force files. */
public final class LogFiles {

  public static final String LOG = ".log";
  public static final String OFFSET_INDEX = ".index";
  public static final String TIME_INDEX = ".timeindex";
  public static final String TRANSACTION_INDEX = ".txnindex";
  public static final String PRODUCER_SNAPSHOT = ".snapshot";

  /** Added to the name of a file that waits for its deletion. */
  public static final String DELETED = ".deleted";

  /** Added to the name of a file that compaction is still writing. */
  public static final String CLEANED = ".cleaned";

  /** Added to the name of a file that compaction has finished, before it takes its place. */
  public static final String SWAP = ".swap";

  /** Ends the name of a directory whose topic has been deleted. */
  public static final String DELETED_DIRECTORY = "-delete";

  /** Ends the name of a directory into which a log is being moved from another disk. */
  public static final String FUTURE_DIRECTORY = "-future";

  /** Ends the name of a directory that was quarantined and is left to the operator. */
  public static final String STRAY_DIRECTORY = "-stray";

  private static final int OFFSET_DIGITS = 20;

  /** The longest file name that common file systems accept. */
  private static final int NAME_LENGTH_MAX = 255;

  private static final Pattern UNIQUE_ID = Pattern.compile("[0-9a-f]{32}");

  /** Ids of files where the file system has none. */
  private static final AtomicLong NEXT_FILE_ID = new AtomicLong();

  private LogFiles() {}

  /**
   * What the file system says of a file.
   *
   * @param id tells it from another that takes its name; the same after a restart where there are
   *     inodes
   * @param modifiedMs since 1970
   */
  record Attributes(long id, long sizeBytes, long modifiedMs) {}

  /** One look at a file, as thousands of logs are opened when a node starts. */
  static Attributes attributes(Path file) throws IOException {
    try {
      Map<String, Object> found = Files.readAttributes(file, "unix:ino,size,lastModifiedTime");
      if (found.get("ino") instanceof Long inode
          && found.get("size") instanceof Long size
          && found.get("lastModifiedTime") instanceof FileTime modified) {
        return new Attributes(inode, size, modified.toMillis());
      }
    } catch (UnsupportedOperationException withoutInodes) {
      // The basic ones then.
    }
    return new Attributes(
        NEXT_FILE_ID.incrementAndGet(),
        Files.size(file),
        Files.getLastModifiedTime(file).toMillis());
  }

  /** Whether the file with an id is still at its place. */
  static boolean has(Path file, long id) throws IOException {
    try {
      return Files.getAttribute(file, "unix:ino") instanceof Long inode && inode == id;
    } catch (NoSuchFileException gone) {
      return false;
    } catch (UnsupportedOperationException withoutInodes) {
      return Files.exists(file);
    }
  }

  /**
   * When the file was last written, renamed or given other attributes, in milliseconds since 1970:
   * unlike its modification time nobody can set it, as compaction does. Empty where the file system
   * does not tell it, or another file has taken the name of the one with this id.
   */
  public static OptionalLong changedMs(Path file, long fileId) throws IOException {
    try {
      Map<String, Object> attributes = Files.readAttributes(file, "unix:ino,ctime");
      return attributes.get("ino") instanceof Long inode
              && inode == fileId
              && attributes.get("ctime") instanceof FileTime time
          ? OptionalLong.of(time.toMillis())
          : OptionalLong.empty();
    } catch (UnsupportedOperationException | NoSuchFileException unknown) {
      return OptionalLong.empty();
    }
  }

  /** The file of the given kind of the segment that starts at {@code baseOffset}. */
  public static Path file(Path directory, long baseOffset, String suffix) {
    return directory.resolve(prefix(baseOffset) + suffix);
  }

  /** The base offset as the first part of a file name: 20 digits. */
  public static String prefix(long baseOffset) {
    String digits = Long.toString(baseOffset);
    return "0".repeat(OFFSET_DIGITS - digits.length()) + digits;
  }

  /** The offset that a file name starts with, or -1 when it does not look like a segment's file. */
  public static long offsetOf(String fileName) {
    if (fileName.length() <= OFFSET_DIGITS || fileName.charAt(OFFSET_DIGITS) != '.') {
      return -1;
    }
    try {
      return Long.parseLong(fileName, 0, OFFSET_DIGITS, 10);
    } catch (NumberFormatException e) {
      return -1;
    }
  }

  /** The partition that a directory name stands for, or null when it is not a partition's. */
  public static @Nullable TopicPartition partitionOf(String directoryName) {
    int dash = directoryName.lastIndexOf('-');
    if (dash <= 0 || dash == directoryName.length() - 1) {
      return null;
    }
    for (int i = dash + 1; i < directoryName.length(); i++) {
      if (directoryName.charAt(i) < '0' || directoryName.charAt(i) > '9') {
        return null;
      }
    }
    try {
      return new TopicPartition(
          directoryName.substring(0, dash), Integer.parseInt(directoryName.substring(dash + 1)));
    } catch (NumberFormatException e) {
      return null;
    }
  }

  /** A new name for the directory of a partition whose topic has been deleted. */
  public static String deletedName(TopicPartition partition) {
    return uniqueName(partition, DELETED_DIRECTORY);
  }

  /**
   * A new name for a directory of a partition that is not, or not yet, the partition's log: Kafka's
   * {@code <topic>-<partition>.<id>-<state>}. A long topic name is shortened, as in Kafka.
   */
  public static String uniqueName(TopicPartition partition, String state) {
    String suffix =
        "-" + partition.partition() + "." + UUID.randomUUID().toString().replace("-", "") + state;
    String topic = partition.topic();
    return topic.substring(0, Math.min(topic.length(), NAME_LENGTH_MAX - suffix.length())) + suffix;
  }

  /** The partition of such a directory, or null when the name is none of this state. */
  public static @Nullable TopicPartition partitionOf(String directoryName, String state) {
    int dot = directoryName.lastIndexOf('.');
    return dot > 0
            && directoryName.endsWith(state)
            && UNIQUE_ID
                .matcher(directoryName)
                .region(dot + 1, directoryName.length() - state.length())
                .matches()
        ? partitionOf(directoryName.substring(0, dot))
        : null;
  }

  /** Has a file on disk, if there is one; the directory that names it is left to the caller. */
  public static void force(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.force(true);
    } catch (NoSuchFileException withoutIt) {
      // Nothing to force.
    }
  }

  /** The names of all files in a directory; to be changed by whoever asked. */
  public static Set<String> names(Path directory) throws IOException {
    // Half as many calls of the system as by a stream, which is there to say what went wrong.
    // Of a path of its own, as that keeps its text from then on.
    String[] found = directory.resolveSibling(directory.getFileName()).toFile().list();
    if (found != null) {
      return new HashSet<>(Arrays.asList(found));
    }
    Set<String> names = new HashSet<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        names.add(file.getFileName().toString());
      }
    }
    return names;
  }

  /** Deletes a directory with everything in it; one that is not there is fine. */
  public static void deleteRecursively(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return;
    }
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    } catch (UncheckedIOException e) {
      if (!(e.getCause() instanceof NoSuchFileException)) {
        throw e.getCause();
      }
      // Somebody else deletes it too.
    }
  }

  /** Writes all that remains in a buffer at the channel's position. */
  public static void writeFully(FileChannel channel, ByteBuffer buffer) throws IOException {
    while (buffer.hasRemaining()) {
      channel.write(buffer);
    }
  }
}

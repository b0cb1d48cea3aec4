package io.milena.storage.segment;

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

/** File naming conventions for logs, which are the same as Kafka's, and file system utilities. */
public final class LogFiles {

  public static final String LOG = ".log";
  public static final String OFFSET_INDEX = ".index";
  public static final String TIME_INDEX = ".timeindex";
  public static final String TRANSACTION_INDEX = ".txnindex";

  public static final String PRODUCER_SNAPSHOT = ".snapshot";

  /** The suffix of a file that is pending deletion. */
  public static final String DELETED = ".deleted";

  /** The suffix of a file that compaction has not swapped in yet. */
  public static final String CLEANED = ".cleaned";

  /** The suffix of a log's directory that is pending deletion. */
  public static final String DELETED_DIRECTORY = "-delete";

  /** The suffix of a directory into which a log is being moved from another disk. */
  public static final String FUTURE_DIRECTORY = "-future";

  /** The suffix of a directory that was quarantined and is left to the operator. */
  public static final String STRAY_DIRECTORY = "-stray";

  /** The suffix that release 0.5.0 gave to some quarantined directories. */
  public static final String EXPIRING_DIRECTORY = "-expiring";

  private static final int OFFSET_DIGITS = 20;

  /** The longest file name that common file systems accept. */
  private static final int NAME_LENGTH_MAX = 255;

  private static final Pattern UNIQUE_ID = Pattern.compile("[0-9a-f]{32}");

  /** Generates file IDs on file systems without inodes. */
  private static final AtomicLong NEXT_FILE_ID = new AtomicLong();

  private LogFiles() {}

  /**
   * The attributes of a file.
   *
   * @param id distinguishes the file from a replacement with the same name; stable across restarts
   *     if the file system has inodes
   * @param modifiedMs the modification time in epoch milliseconds
   */
  record Attributes(long id, long sizeBytes, long modifiedMs) {}

  /** Reads the attributes with a single call, because a node opens thousands of logs at startup. */
  static Attributes attributes(Path file) throws IOException {
    try {
      Map<String, Object> found = Files.readAttributes(file, "unix:ino,size,lastModifiedTime");
      if (found.get("ino") instanceof Long inode
          && found.get("size") instanceof Long size
          && found.get("lastModifiedTime") instanceof FileTime modified) {
        return new Attributes(inode, size, modified.toMillis());
      }
    } catch (UnsupportedOperationException withoutInodes) {
      // Fall back to the basic attributes.
    }
    return new Attributes(
        NEXT_FILE_ID.incrementAndGet(),
        Files.size(file),
        Files.getLastModifiedTime(file).toMillis());
  }

  /** Returns whether a path still refers to the file with the given ID. */
  static boolean has(Path file, long id) throws IOException {
    try {
      return Files.getAttribute(file, "unix:ino") instanceof Long inode && inode == id;
    } catch (NoSuchFileException e) {
      return false;
    } catch (UnsupportedOperationException withoutInodes) {
      return Files.exists(file);
    }
  }

  /**
   * Returns the file's ctime, which is when it was last written, renamed or had its attributes
   * changed, in epoch milliseconds. Unlike the modification time, which compaction sets, it cannot
   * be set explicitly. Returns empty if the file system does not provide it or the file was
   * replaced.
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

  /** Returns the path of the file with the given suffix for the segment at {@code baseOffset}. */
  public static Path file(Path directory, long baseOffset, String suffix) {
    return directory.resolve(prefix(baseOffset) + suffix);
  }

  /** Returns whether a file name is that of an offset, time or transaction index. */
  public static boolean isIndex(String fileName) {
    return fileName.endsWith(OFFSET_INDEX)
        || fileName.endsWith(TIME_INDEX)
        || fileName.endsWith(TRANSACTION_INDEX);
  }

  /** Formats a base offset as the 20-digit prefix of a file name. */
  public static String prefix(long baseOffset) {
    String digits = Long.toString(baseOffset);
    return "0".repeat(OFFSET_DIGITS - digits.length()) + digits;
  }

  /**
   * Parses the offset prefix of a file name. Returns -1 if it is not the name of a segment file.
   */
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

  /**
   * Parses a directory name of the form {@code <topic>-<partition>}. Returns null for other names.
   */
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

  /** Returns a unique name that marks a partition's directory for deletion. */
  public static String deletedName(TopicPartition partition) {
    return uniqueName(partition, DELETED_DIRECTORY);
  }

  /**
   * Returns a unique name for a partition's directory that is not its current log, in Kafka's
   * format {@code <topic>-<partition>.<id>-<state>}. A long topic name is shortened, as in Kafka.
   */
  public static String uniqueName(TopicPartition partition, String state) {
    String suffix =
        "-" + partition.partition() + "." + UUID.randomUUID().toString().replace("-", "") + state;
    String topic = partition.topic();
    return topic.substring(0, Math.min(topic.length(), NAME_LENGTH_MAX - suffix.length())) + suffix;
  }

  /** Returns whether the name of a moving log's copy has room for the whole topic name. */
  public static boolean isMovable(TopicPartition partition) {
    return partition.equals(partitionOf(uniqueName(partition, FUTURE_DIRECTORY), FUTURE_DIRECTORY));
  }

  /**
   * Parses a name made by {@link #uniqueName}. Returns null if it does not have the given state.
   */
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

  /** Syncs a file if it exists. The caller is responsible for syncing the parent directory. */
  public static void force(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.force(true);
    } catch (NoSuchFileException withoutIt) {
      // Nothing to force.
    }
  }

  /** Returns the names of all entries of a directory as a mutable set. */
  public static Set<String> names(Path directory) throws IOException {
    Set<String> names = new HashSet<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        names.add(file.getFileName().toString());
      }
    }
    return names;
  }

  /** Deletes a directory and its contents. Has no effect if the directory does not exist. */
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
      // The directory is being deleted concurrently.
    }
  }

  /** Writes the remaining bytes of a buffer at the channel's position. */
  public static void writeFully(FileChannel channel, ByteBuffer buffer) throws IOException {
    while (buffer.hasRemaining()) {
      channel.write(buffer);
    }
  }
}

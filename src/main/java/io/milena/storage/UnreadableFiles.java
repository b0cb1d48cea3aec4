package io.milena.storage;

import io.milena.common.files.AtomicFileWriter;
import io.milena.common.files.OsError;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.apache.kafka.common.TopicPartition;

/**
 * The files that keep a log from opening, because reading them fails with an I/O error. Without
 * them, the log opens as one that has lost these files. The log must not be open.
 *
 * @param directory the log's directory
 * @param names the names of the files; empty if all can be read
 */
public record UnreadableFiles(Path directory, List<String> names) {

  private static final int BUFFER_BYTES = 256 << 10;

  public UnreadableFiles {
    names = List.copyOf(names);
  }

  /**
   * Reads a log's files until it has found some that fail. Segments are large, so they are read
   * only if all other files work, and only back to the newest ones that fail.
   */
  public static UnreadableFiles find(Path directory) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    List<String> newestFirst =
        LogFiles.names(directory).stream().sorted(Comparator.reverseOrder()).toList();
    List<String> found = new ArrayList<>();
    for (String name : newestFirst) {
      if (!name.endsWith(LogFiles.LOG) && fails(directory.resolve(name), buffer)) {
        found.add(name);
      }
    }
    if (found.isEmpty()) {
      for (String name :
          newestFirst.stream().filter(each -> each.endsWith(LogFiles.LOG)).toList()) {
        if (fails(directory.resolve(name), buffer)) {
          found.add(name);
        } else if (!found.isEmpty()) {
          break;
        }
      }
    }
    return new UnreadableFiles(directory, found);
  }

  private static boolean fails(Path file, ByteBuffer buffer) {
    try (FileChannel channel = FileChannel.open(file)) {
      for (long position = 0;
          position < channel.size() && channel.read(buffer.clear(), position) > 0; ) {
        position += buffer.position();
      }
      return false;
    } catch (IOException failure) {
      return OsError.EIO.hasCaused(failure);
    }
  }

  /** Returns whether the log can rebuild all of these files from its records. */
  public boolean areIndexes() {
    return names.stream().allMatch(LogFiles::isIndex);
  }

  /** Returns the offset from which the log must be copied again without these files. */
  public long firstLostOffset() {
    return names.stream()
        .filter(name -> !LogFiles.isIndex(name))
        .mapToLong(name -> name.endsWith(LogFiles.LOG) ? LogFiles.offsetOf(name) : 0)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /** Deletes the indexes among the files, and quarantines the others without reading them. */
  public void remove(TopicPartition partition) throws IOException {
    Path quarantine =
        directory.resolveSibling(LogFiles.uniqueName(partition, LogFiles.STRAY_DIRECTORY));
    for (String name : names) {
      if (LogFiles.isIndex(name)) {
        Files.delete(directory.resolve(name));
      } else {
        Files.move(directory.resolve(name), Files.createDirectories(quarantine).resolve(name));
      }
    }
    AtomicFileWriter.syncDirectory(quarantine);
    AtomicFileWriter.syncDirectory(directory.getParent());
    AtomicFileWriter.syncDirectory(directory);
  }
}

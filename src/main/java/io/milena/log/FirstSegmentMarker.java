package io.milena.log;

import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.OptionalLong;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * An empty file whose name records the base offset of a log's first segment. If the log begins
 * after that offset, it has lost segments. The log start offset checkpoint cannot show this,
 * because it is written some time after retention has deleted the files.
 *
 * <p>The marker is advanced durably before segments are deleted. A log without a marker is not
 * checked, so creating one needs no sync. The offset is part of the name because a rename is atomic
 * and also works on a full disk.
 */
final class FirstSegmentMarker {

  private static final String PREFIX = "first-segment-";
  private static final Pattern NAME = Pattern.compile(PREFIX + "0[0-8][0-9]{18}");

  private FirstSegmentMarker() {}

  /**
   * Returns the recorded offset, or empty if there is no marker. A directory that was restored over
   * another one can have several markers, of which the highest applies.
   *
   * @param names the names of the files in the log's directory
   */
  static OptionalLong read(Set<String> names) {
    return names.stream()
        .filter(FirstSegmentMarker::isMarker)
        .mapToLong(name -> Long.parseLong(name.substring(PREFIX.length())))
        .max();
  }

  /** Creates the marker, unless the log has one. */
  static void create(Path directory, long baseOffset) throws IOException {
    if (read(LogFiles.names(directory)).isEmpty()) {
      Files.createFile(file(directory, baseOffset));
    }
  }

  /** Durably records that the segments below an offset may be deleted, if the log has a marker. */
  static void advance(Path directory, long baseOffset) throws IOException {
    long recorded = read(LogFiles.names(directory)).orElse(Long.MAX_VALUE);
    if (recorded < baseOffset) {
      Files.move(
          file(directory, recorded), file(directory, baseOffset), StandardCopyOption.ATOMIC_MOVE);
      AtomicFileWriter.syncDirectory(directory);
    }
  }

  /** Durably deletes the marker, if the log has one. */
  static void delete(Path directory) throws IOException {
    for (String name : LogFiles.names(directory)) {
      if (isMarker(name)) {
        Files.delete(directory.resolve(name));
        AtomicFileWriter.syncDirectory(directory);
      }
    }
  }

  private static boolean isMarker(String name) {
    return name.startsWith(PREFIX) && NAME.matcher(name).matches();
  }

  private static Path file(Path directory, long baseOffset) {
    return directory.resolve(PREFIX + LogFiles.prefix(baseOffset));
  }
}

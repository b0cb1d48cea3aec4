package io.milena.storage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.segment.CompactionState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Stores a {@link CompactionState} in the directory of its log. Only logs that were compacted, or
 * were copied from a compacted log, have the file. It has no checksum, and is only used if the log
 * has no manifest.
 */
public final class CompactionStateFile {

  /** The name of the file. */
  public static final String NAME = "compaction-state";

  private static final String FORMAT =
      """
      version: 0
      clean_offset: %s
      compacted_offset: %s
      purged_offset: %s
      purge_count: %s
      source_epoch: %s
      source_purge_count: %s
      """;

  private static final Pattern CONTENT = Pattern.compile(FORMAT.replace("%s", "(-1|[0-9]+)"));

  private CompactionStateFile() {}

  /** Reads the state of the log in a directory. Returns null if the file is malformed. */
  public static @Nullable CompactionState read(Path directory) throws IOException {
    Path file = directory.resolve(NAME);
    if (!Files.exists(file)) {
      return CompactionState.NONE;
    }
    Matcher fields = CONTENT.matcher(Files.readString(file, ISO_8859_1));
    if (!fields.matches()) {
      return null;
    }
    try {
      return new CompactionState(
          Long.parseLong(fields.group(1)),
          Long.parseLong(fields.group(2)),
          Long.parseLong(fields.group(3)),
          Integer.parseInt(fields.group(4)),
          Integer.parseInt(fields.group(5)),
          Integer.parseInt(fields.group(6)));
    } catch (NumberFormatException outOfRange) {
      return null;
    }
  }

  /** Durably replaces the state of the log in a directory. */
  static void write(Path directory, CompactionState state) throws IOException {
    // The new state may be true only because segments were just deleted.
    AtomicFileWriter.syncDirectory(directory);
    Path file = directory.resolve(NAME);
    if (state.equals(CompactionState.NONE)) {
      Files.deleteIfExists(file);
      AtomicFileWriter.syncDirectory(directory);
      return;
    }
    AtomicFileWriter.write(
        file,
        FORMAT.formatted(
            state.cleanOffset(),
            state.compactedOffset(),
            state.purgedOffset(),
            state.purgeCount(),
            state.sourceEpoch(),
            state.sourcePurgeCount()));
  }
}

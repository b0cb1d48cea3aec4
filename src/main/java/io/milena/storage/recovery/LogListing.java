package io.milena.storage.recovery;

import static java.util.Objects.requireNonNull;

import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.ManifestEvent;
import io.milena.storage.manifest.ManifestEvent.SwapEnded;
import io.milena.storage.manifest.ManifestEvent.SwapStarted;
import io.milena.storage.segment.BatchScanner;
import io.milena.storage.segment.BatchVerifier;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Determines which of the files in the directory of a log are its segments. It changes no file. */
public final class LogListing {

  private LogListing() {}

  /** Returns whether a file is marked for deletion, or is the output of an unfinished operation. */
  public static boolean isLeftover(String name) {
    return name.endsWith(LogFiles.DELETED)
        || name.endsWith(LogFiles.CLEANED)
        || name.endsWith(AtomicFileWriter.TEMPORARY_SUFFIX);
  }

  /** Returns whether the segment files differ from those of a log that never had a record. */
  public static boolean isUsed(Path directory, Set<String> names) throws IOException {
    NavigableMap<Long, Path> files = logFiles(directory, names);
    return !files.isEmpty()
        && (files.lastKey() > 0 || Files.size(files.firstEntry().getValue()) > 0);
  }

  /**
   * Returns the files of the segments by base offset, without those whose deletion is recorded.
   *
   * <p>If a crash has interrupted a swap, both the compacted segment and its originals still exist,
   * though possibly under other names. The compacted one is chosen only if it is valid.
   *
   * @param onOutcome must apply the outcome of an interrupted operation to the manifest
   */
  public static NavigableMap<Long, Path> segments(
      Path directory, Set<String> names, LogManifest manifest, Consumer<ManifestEvent> onOutcome)
      throws IOException {
    NavigableMap<Long, Path> files = logFiles(directory, names);
    SwapStarted swap = manifest.swap();
    if (swap != null) {
      long base = swap.compacted().baseOffset();
      Path compacted = findValid(directory, manifest, swap.compacted(), LogFiles.CLEANED);
      if (compacted != null) {
        files.subMap(base, swap.endOffset()).clear();
        files.put(base, compacted);
      } else {
        for (long original : manifest.baseOffsets().subSet(base, swap.endOffset())) {
          Path valid =
              findValid(
                  directory,
                  manifest,
                  requireNonNull(manifest.summary(original)),
                  LogFiles.DELETED);
          if (valid != null) {
            files.put(original, valid);
          }
        }
      }
      onOutcome.accept(new SwapEnded(compacted != null));
    }
    if (manifest.isRestarting()) {
      onOutcome.accept(
          new ManifestEvent.TruncationStarted(
              files.isEmpty() ? -1 : files.lastKey(), Integer.MAX_VALUE));
    }
    // Only a listed segment proves that its predecessors end before it.
    long start = manifest.startOffset();
    Long first =
        manifest.listedEndOffset() > start
            ? manifest.baseOffsets().floor(start)
            : files.floorKey(start);
    return files.tailMap(Math.max(first == null ? 0 : first, manifest.restartOffset()), true);
  }

  private static NavigableMap<Long, Path> logFiles(Path directory, Set<String> names) {
    NavigableMap<Long, Path> files = new TreeMap<>();
    for (String name : names) {
      if (name.endsWith(LogFiles.LOG) && LogFiles.offsetOf(name) >= 0) {
        files.put(LogFiles.offsetOf(name), directory.resolve(name));
      }
    }
    return files;
  }

  /** Returns the file, with or without a suffix, that has exactly the summarized batches. */
  private static @Nullable Path findValid(
      Path directory, LogManifest manifest, SegmentSummary summary, String suffix)
      throws IOException {
    var expected =
        new BatchVerifier.Expected(manifest.epochs(), Long.MAX_VALUE, summary.nextOffset());
    for (String kind : List.of(LogFiles.LOG, LogFiles.LOG + suffix)) {
      Path file = LogFiles.file(directory, summary.baseOffset(), kind);
      if (Files.exists(file) && Files.size(file) == summary.sizeBytes()) {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
          BatchScanner batches = BatchScanner.sharingBuffer(channel, 0, summary.sizeBytes());
          if (summary.matches(channel)
              && new BatchVerifier(batches, expected, summary.baseOffset()).firstFault() == null) {
            return file;
          }
        }
      }
    }
    return null;
  }
}

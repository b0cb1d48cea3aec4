package io.milena.storage.recovery;

import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.compaction.SegmentSwap;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Compares the segment files of a log with its manifest. */
public final class ManifestCheck {

  private final NavigableMap<Long, SegmentSummary> listed = new TreeMap<>();
  private final long firstLostOffset;
  private final long cleanOffset;

  /**
   * Creates a check.
   *
   * @param manifest the manifest, or null if the log has none
   */
  public ManifestCheck(@Nullable LogManifest manifest) {
    firstLostOffset = manifest == null ? LogManifest.NO_LOSS : manifest.firstLostOffset();
    cleanOffset = manifest == null ? 0 : manifest.compaction().cleanOffset();
    for (SegmentSummary summary :
        manifest == null ? List.<SegmentSummary>of() : manifest.segments()) {
      listed.put(summary.baseOffset(), summary);
    }
  }

  /** Returns the summary of a segment, or null if the manifest does not list it. */
  public @Nullable SegmentSummary summary(long baseOffset) {
    return listed.get(baseOffset);
  }

  /** Returns whether a listed segment may have grown since the manifest was written. */
  public boolean mayHaveGrown(long baseOffset) {
    return listed.higherKey(baseOffset) == null;
  }

  /** Returns whether the manifest lists two segments as neighbors. */
  public boolean areNeighbors(long baseOffset, long nextBaseOffset) {
    return listed.containsKey(baseOffset)
        && Long.valueOf(nextBaseOffset).equals(listed.higherKey(baseOffset));
  }

  /**
   * Returns whether compaction explains a gap between a segment and its predecessor. Such a gap is
   * listed when it arises, so the segments that were rolled after the listed ones are contiguous
   * even below the compacted offset. An interrupted truncation can leave unlisted segments in the
   * cleaned part of the log.
   *
   * @param compactedOffset the offset up to which compaction may have left gaps
   */
  public boolean allowsGapBefore(long baseOffset, long compactedOffset) {
    return baseOffset <= compactedOffset
        && (listed.isEmpty() || baseOffset <= Math.max(listed.lastKey(), cleanOffset));
  }

  /** Returns whether the manifest lists a segment, and a size is possible for its file. */
  public boolean allowsSize(long baseOffset, long sizeBytes) {
    SegmentSummary summary = listed.get(baseOffset);
    return summary != null
        && (sizeBytes == summary.sizeBytes()
            || (sizeBytes > summary.sizeBytes() && mayHaveGrown(baseOffset)));
  }

  /**
   * Returns whether both {@code compaction-state} and the segments show that a manifest is
   * outdated. With that manifest, a scan would take the batches after compaction's gaps for corrupt
   * ones, and overwrite their headers.
   *
   * @param stored the manifest, or null if the log has none
   * @param savedCompaction the content of {@code compaction-state}, or null if it is malformed
   * @param logStartOffset the checkpointed log start offset
   */
  public static boolean predatesCompaction(
      @Nullable LogManifest stored,
      @Nullable CompactionState savedCompaction,
      Path directory,
      long logStartOffset)
      throws IOException {
    if (stored == null
        || savedCompaction == null
        || savedCompaction.compactedOffset() <= stored.compaction().compactedOffset()) {
      return false;
    }
    Set<String> existing = LogFiles.names(directory);
    LongSummaryStatistics baseOffsets =
        existing.stream()
            .filter(name -> name.endsWith(LogFiles.LOG))
            .mapToLong(LogFiles::offsetOf)
            .filter(offset -> offset >= 0)
            .summaryStatistics();
    long compactedOffset = savedCompaction.compactedOffset();
    // Matching sizes prove nothing about the sealed segments that the manifest does not describe.
    // The compacted offset may be that of a transaction marker in the active segment.
    long describedEnd = Math.max(stored.endOffset(), stored.compaction().cleanOffset());
    boolean omitsCompactedPart =
        LongStream.of(savedCompaction.cleanOffset(), compactedOffset)
            .anyMatch(offset -> offset > describedEnd && offset <= baseOffsets.getMax());
    return compactedOffset > Math.max(logStartOffset, baseOffsets.getMin())
        && existing.stream().noneMatch(SegmentSwap::isUnfinished)
        && (omitsCompactedPart || !new ManifestCheck(stored).matchesFileSizes(directory));
  }

  /** Returns whether a log's directory has every listed segment, with a possible size. */
  private boolean matchesFileSizes(Path directory) throws IOException {
    for (long baseOffset : listed.keySet()) {
      Path file = directory.resolve(name(baseOffset));
      if (!Files.exists(file) || !allowsSize(baseOffset, Files.size(file))) {
        return false;
      }
    }
    return true;
  }

  /** Returns the base offset of the first listed segment, or 0 if there is none. */
  public long startOffset() {
    return listed.isEmpty() ? 0 : listed.firstKey();
  }

  /**
   * Reports a recorded loss, the segments that are missing, and those that have reappeared between
   * the listed ones.
   *
   * @param segments the base offsets of the segment files
   * @param logStartOffset the checkpointed log start offset, below which nothing is lost
   */
  public void reportLosses(
      NavigableSet<Long> segments, long logStartOffset, RecoveryReport.Builder report) {
    report.onLoss(firstLostOffset, "an earlier loss has been neither repaired nor accepted");
    for (SegmentSummary summary : listed.values()) {
      long base = summary.baseOffset();
      Long next = listed.higherKey(base);
      Long other = segments.higher(base);
      // The last listed segment may have grown up to the next file.
      long end =
          next != null ? next : Math.max(summary.nextOffset(), other == null ? base + 1 : other);
      if (end <= logStartOffset) {
        continue;
      }
      if (!segments.contains(base)) {
        report.onLoss(Math.max(base, logStartOffset), name(base) + " is missing");
      }
      if (next != null && other != null && other < next) {
        report.onLoss(Math.max(base, logStartOffset), name(other) + " is not part of the log");
      }
    }
  }

  /**
   * Completes or rolls back an interrupted compaction, depending on whether the manifest lists the
   * new segment or the old ones.
   *
   * @param names the names of the files in the log's directory
   */
  public void recoverSwaps(Path directory, Set<String> names, SegmentSwap.Removal removal)
      throws IOException {
    Map<Long, Long> endOffsets = new HashMap<>();
    for (SegmentSummary summary : listed.values()) {
      long base = summary.baseOffset();
      if (!names.contains(name(base) + LogFiles.SWAP)) {
        continue;
      }
      Path swap = directory.resolve(name(base) + LogFiles.SWAP);
      Long next = listed.higherKey(base);
      if (names.contains(name(base)) && !isCommitted(summary, swap)) {
        Files.delete(swap);
        AtomicFileWriter.syncDirectory(directory); // The swap must not lose only its indexes.
      } else if (next != null) {
        endOffsets.put(base, next);
      }
    }
    SegmentSwap.recover(directory, endOffsets, removal);
  }

  /**
   * Returns the files that {@link #recoverSwaps} would make the log's segments, by base offset.
   *
   * @param baseOffsets the base offsets of the segment files in the directory
   */
  public NavigableMap<Long, Path> segmentFiles(Path directory, Set<Long> baseOffsets)
      throws IOException {
    NavigableMap<Long, Path> files = new TreeMap<>();
    baseOffsets.forEach(base -> files.put(base, directory.resolve(name(base))));
    for (SegmentSummary summary : listed.values()) {
      long base = summary.baseOffset();
      Path swap = directory.resolve(name(base) + LogFiles.SWAP);
      if (Files.exists(swap) && (!baseOffsets.contains(base) || isCommitted(summary, swap))) {
        Long next = listed.higherKey(base);
        files.subMap(base, next == null ? summary.nextOffset() : next).clear();
        files.put(base, swap);
      }
    }
    return files;
  }

  /**
   * Returns whether the manifest lists a compacted file. The last summary never does, although it
   * matches an empty file if it describes an unflushed segment.
   */
  private boolean isCommitted(SegmentSummary summary, Path file) throws IOException {
    if (mayHaveGrown(summary.baseOffset())) {
      return false;
    }
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      return channel.size() == summary.sizeBytes()
          && summary.headerChecksum() != SegmentSummary.UNKNOWN
          && summary.matches(channel);
    }
  }

  private static String name(long baseOffset) {
    return LogFiles.prefix(baseOffset) + LogFiles.LOG;
  }
}

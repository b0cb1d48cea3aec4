package io.milena.storage.recovery;

import static java.util.Objects.requireNonNull;

import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.ManifestEvent.SegmentIdentified;
import io.milena.storage.recovery.RecoveryTable.Remainder;
import io.milena.storage.recovery.RecoveryTable.Verdict;
import io.milena.storage.segment.BatchScanner;
import io.milena.storage.segment.BatchVerifier;
import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.SegmentIdentity;
import io.milena.storage.segment.SegmentSummary;
import io.milena.storage.segment.SegmentSummary.DamagedRange;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Compares the files of a log with its manifest, and classifies every difference by the {@link
 * RecoveryTable}. It changes no file. Startup acts on the findings, and {@code log check} prints
 * them.
 */
public final class LogScan {

  /** This bounds the size of a summary. The last range extends to the end of its segment. */
  private static final int RANGES_PER_SEGMENT_MAX = 1_000;

  private static final int BUFFER_BYTES_MAX = 512 * 1024;

  /**
   * A difference between the files and the manifest.
   *
   * @param baseOffset the segment in which it is
   * @param offset the first offset that it affects
   */
  public record Finding(Verdict verdict, long baseOffset, long offset, String description) {}

  /** Receives the content of the log in offset order. */
  public interface Listener {

    /** Starts a segment. */
    void onSegment(long baseOffset) throws IOException;

    /** Receives a valid batch, with {@link BatchScanner#producerBytes}. */
    void onBatch(BatchHeader batch, ByteBuffer producerBytes) throws IOException;

    /** Receives a range with the verdict {@link Verdict#CORRUPT}. */
    void onDamage(DamagedRange range, String fault);
  }

  private final LogManifest manifest;
  private final OpenState state;
  private final NavigableMap<Long, Path> files;

  /** Whether the manifest is lost, so that the gaps and epochs of the batches must be believed. */
  private final boolean isRebuilding;

  private final List<Finding> findings = new ArrayList<>();
  private LeaderEpochHistory epochs;
  private long lastGapEnd;
  private long nextOffset;

  /**
   * Compares the names of the segment files with the manifest.
   *
   * @param manifest the manifest, without a swap in progress; empty if it is being rebuilt
   * @param files the result of {@link LogListing#segments}
   */
  public LogScan(
      LogManifest manifest, boolean isRebuilding, NavigableMap<Long, Path> files, OpenState state)
      throws IOException {
    this.manifest = manifest;
    this.isRebuilding = isRebuilding;
    this.files = files;
    this.state = state;
    this.epochs = manifest.epochs();
    if (isRebuilding) {
      missing(
          0,
          "the manifest is missing, corrupt or outdated, so it is unknown whether the log is"
              + " complete");
      return;
    }
    findMissingFiles();
    checkIdentifiedFile();
    if (manifest.damage().firstLostOffset() != LogManifest.NONE) {
      missing(
          manifest.damage().firstLostOffset(),
          "an earlier loss has been neither repaired nor accepted");
    }
  }

  private void findMissingFiles() {
    NavigableSet<Long> listed = manifest.baseOffsets();
    for (long base : listed) {
      // The last listed segment may have grown up to the next file, and then been deleted.
      long end = Objects.requireNonNullElse(files.higherKey(base), base + 1);
      boolean isDeleted =
          manifest.mayHaveGrown(base)
              && Math.max(end, manifest.listedEndOffset()) <= manifest.startOffset();
      if (!files.containsKey(base) && !isDeleted) {
        missing(base, name(base) + " is missing");
      }
    }
    for (long base : files.keySet()) {
      if (!listed.contains(base) && !manifest.mayHaveGrown(base)) {
        add(Verdict.REPLACED, base, base, name(base) + " is not part of the log");
      }
    }
    if (!files.isEmpty()
        && files.firstKey() > manifest.startOffset()
        && !listed.contains(files.firstKey())) {
      missing(manifest.startOffset(), "the first segment is missing");
    }
  }

  /** Checks the newest segment, whose identity is recorded without a sync. */
  private void checkIdentifiedFile() throws IOException {
    SegmentIdentified identified = manifest.identified();
    if (identified == null
        || state.mayHaveLostUnflushed()
        || identified.baseOffset() < manifest.compaction().compactedOffset()) {
      return;
    }
    long base = identified.baseOffset();
    Path file = files.get(base);
    if (file == null && base >= manifest.startOffset() && manifest.summary(base) == null) {
      missing(base, name(base) + " is missing");
    } else if (file != null && !state.cleanShutdown()) {
      try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
        if (SegmentIdentity.isReplaced(channel, identified.firstBatchCrc())) {
          add(Verdict.REPLACED, base, base, name(base) + " has been replaced with another segment");
        }
      }
    }
  }

  /** Returns the differences that have been found so far. */
  public List<Finding> findings() {
    return List.copyOf(findings);
  }

  /** Returns the leader epochs of the manifest, and those that were accepted without it. */
  public LeaderEpochHistory epochs() {
    return epochs;
  }

  /** Returns the end of the last gap within a segment, or 0 if there is none. */
  public long lastGapEnd() {
    return lastGapEnd;
  }

  /**
   * Verifies every batch up to the end of the log.
   *
   * @param start the part of the first segment that is skipped: its summary, or an empty one
   */
  public void run(SegmentSummary start, Listener listener) throws IOException {
    nextOffset = start.baseOffset();
    for (Map.Entry<Long, Path> file : files.tailMap(start.baseOffset()).entrySet()) {
      long base = file.getKey();
      if (base < nextOffset) {
        add(Verdict.OVERLAPPING, base, base, name(base) + " overlaps the previous segment");
        if (Files.size(file.getValue()) > 0 || base < files.lastKey()) {
          // A power failure may have undone a truncation of the previous segment.
          missing(base, "the records from " + name(base) + " on may be outdated");
        }
        continue;
      }
      listener.onSegment(base);
      try (FileChannel channel = FileChannel.open(file.getValue(), StandardOpenOption.READ);
          Arena memory = Arena.ofConfined()) {
        SegmentSummary skipped = base == start.baseOffset() ? start : SegmentSummary.empty(base);
        if (!new SegmentScan(channel, skipped, listener, memory).run()) {
          return;
        }
      }
    }
  }

  /** The scan of one file. Its methods return false if the log ends at the current position. */
  private final class SegmentScan {
    private final FileChannel channel;
    private final Listener listener;
    private final long base;
    private final int sizeBytes;
    private final SegmentSummary listed;
    private final ByteBuffer buffer;
    private int position;
    private long headerChecksum;
    private int ranges;

    SegmentScan(FileChannel channel, SegmentSummary skipped, Listener listener, Arena memory)
        throws IOException {
      this.channel = channel;
      this.listener = listener;
      this.base = skipped.baseOffset();
      this.sizeBytes = Math.toIntExact(channel.size());
      this.listed = Objects.requireNonNullElse(manifest.summary(base), SegmentSummary.empty(base));
      this.position = skipped.sizeBytes();
      this.headerChecksum = skipped.headerChecksum();
      this.buffer =
          memory
              .allocate(
                  Math.clamp(
                      (long) sizeBytes - position, BatchLayout.HEADER_BYTES, BUFFER_BYTES_MAX))
              .asByteBuffer();
      nextOffset = skipped.nextOffset();
    }

    boolean run() throws IOException {
      if (manifest.summary(base) != null) {
        scanTo(Math.min(listed.sizeBytes(), sizeBytes));
        compareWithSummary();
      }
      if (!scanTo(sizeBytes)) {
        return false;
      }
      // The file system can persist a new file before the end of the previous one.
      Long next = files.higherKey(base);
      return next == null
          || next <= nextOffset
          || isRebuilding
          || manifest.allowsGapBefore(next)
          || classify(Verdict.MISSING, Remainder.NOTHING, "it ends early, at offset " + nextOffset);
    }

    private void compareWithSummary() throws IOException {
      String fault = name(base) + " does not have the batches that the manifest lists";
      // A shorter file that has all the listed offsets was not truncated.
      boolean isTruncated =
          sizeBytes < listed.sizeBytes() && (ranges > 0 || nextOffset < listed.nextOffset());
      boolean hasListedBatches =
          position == listed.sizeBytes()
              && (listed.headerChecksum() == SegmentSummary.UNKNOWN
                  || listed.headerChecksum() == headerChecksum);
      if (SegmentIdentity.isReplaced(channel, listed.firstBatchCrc())) {
        add(Verdict.REPLACED, base, base, name(base) + " has been replaced with another segment");
      } else if (isTruncated && base >= manifest.compaction().compactedOffset()) {
        if (nextOffset < listed.nextOffset()) {
          missing(nextOffset, fault);
        }
      } else if (!manifest.allowsSize(base, sizeBytes) || !(ranges > 0 || hasListedBatches)) {
        add(Verdict.REPLACED, base, base, fault);
      }
    }

    private boolean scanTo(int endPosition) throws IOException {
      while (position < endPosition) {
        BatchScanner scanner = BatchScanner.verifying(channel, position, sizeBytes, buffer);
        BatchVerifier verifier = new BatchVerifier(scanner, expected(), nextOffset);
        BatchHeader batch = verifier.next();
        for (;
            batch != null && !overlapsNext(batch) && acceptEpoch(batch);
            batch = verifier.next()) {
          listener.onBatch(batch, scanner.producerBytes());
          lastGapEnd = batch.baseOffset() > nextOffset ? batch.baseOffset() : lastGapEnd;
          headerChecksum += SegmentSummary.checksumOf(batch);
          nextOffset = batch.nextOffset();
          position += batch.sizeBytes();
          if (position >= endPosition) {
            return true;
          }
        }
        String fault =
            batch == null
                ? String.valueOf(verifier.fault())
                : "the batch at byte %d has a wrong base offset (%d) or leader epoch (%d)"
                    .formatted(position, batch.baseOffset(), batch.leaderEpoch());
        if (!skipDamage(batch, fault)) {
          return false;
        }
      }
      return true;
    }

    /** The epochs are left out, because {@link #acceptEpoch} compares them. */
    private BatchVerifier.Expected expected() {
      return new BatchVerifier.Expected(
          LeaderEpochHistory.EMPTY,
          isRebuilding ? Long.MAX_VALUE : manifest.compaction().compactedOffset(),
          manifest.mayHaveGrown(base)
              ? base + Integer.MAX_VALUE + 1L
              : requireNonNull(manifest.baseOffsets().higher(base)));
    }

    /** Compaction leaves gaps before batches, but then the following batch has higher offsets. */
    private boolean overlapsNext(BatchHeader batch) throws IOException {
      if (batch.baseOffset() == nextOffset) {
        return false;
      }
      BatchHeader next = headerAt(position + batch.sizeBytes());
      long following = next != null ? next.baseOffset() : knownEndOffset();
      return following >= 0 && following < batch.nextOffset();
    }

    /** Returns whether a batch has the recorded epoch, or starts one that may be unrecorded. */
    private boolean acceptEpoch(BatchHeader batch) throws IOException {
      if (hasRecordedEpoch(batch)) {
        return true;
      }
      if (isListed() || !mayStartEpoch(batch)) {
        return false;
      }
      BatchHeader next = headerAt(position + batch.sizeBytes());
      next = next != null ? next : firstBatchAfter(base);
      if (next != null
          && next.leaderEpoch() < batch.leaderEpoch()
          && next.leaderEpoch() >= epochs.latestEpoch()) {
        return false;
      }
      epochs = epochs.with(batch.leaderEpoch(), batch.baseOffset());
      return true;
    }

    private @Nullable BatchHeader headerAt(int at) throws IOException {
      return BatchScanner.headers(channel, at, sizeBytes).next();
    }

    /** Returns the end offset of the file according to the manifest or the next file, or -1. */
    private long knownEndOffset() {
      return sizeBytes <= listed.sizeBytes()
          ? listed.nextOffset()
          : Objects.requireNonNullElse(files.higherKey(base), -1L);
    }

    /**
     * Advances to the next batch that agrees with the manifest.
     *
     * @param rejected the batch at the current position if it has passed the verifier, or null
     */
    private boolean skipDamage(@Nullable BatchHeader rejected, String fault) throws IOException {
      DamagedRange range;
      Remainder remainder = Remainder.NOTHING;
      try (Arena arena = Arena.ofConfined()) {
        ByteBuffer file =
            channel.map(FileChannel.MapMode.READ_ONLY, 0, sizeBytes, arena).asByteBuffer();
        // Either of two overlapping batches may have the wrong offset, so both are skipped.
        int lastSuspect =
            position + (rejected != null && overlapsNext(rejected) ? rejected.sizeBytes() : 0);
        int end = position;
        long endOffset = nextOffset;
        do {
          BatchBoundarySearch search = new BatchBoundarySearch(file, end, nextOffset);
          end = search.end();
          remainder = search.isWhole(end) ? Remainder.UNRECORDED_BATCHES : remainder;
          endOffset += search.offsetCount(end);
        } while (end < sizeBytes
            && (end <= lastSuspect || !mayResumeAt(BatchHeader.read(file, end))));
        if (end < sizeBytes) {
          remainder = Remainder.VALID_BATCHES;
          endOffset = BatchLayout.baseOffset(file, end);
        } else {
          endOffset =
              knownEndOffset() >= 0 ? knownEndOffset() : Math.max(endOffset, state.recoveryPoint());
        }
        range =
            new DamagedRange(
                position,
                end,
                nextOffset,
                Math.clamp(endOffset, nextOffset, expected().endOffset()));
      }
      if (!classify(Verdict.CORRUPT, remainder, fault)) {
        return false;
      }
      if (files.tailMap(base, false).containsKey(range.firstOffset())) {
        // This range has no offsets, so only a new copy of the segment removes it. A power failure
        // can undo a truncation on all replicas, and must not invalidate the earlier records.
        long from = state.mayHaveLostUnflushed() ? range.firstOffset() : base;
        add(Verdict.REPLACED, base, from, name(base) + " continues after its last batch");
      }
      listener.onDamage(range, fault);
      ranges++;
      position = range.endPosition();
      nextOffset = range.nextOffset();
      return true;
    }

    private boolean mayResumeAt(BatchHeader batch) {
      return ranges < RANGES_PER_SEGMENT_MAX
          && batch.nextOffset() <= expected().endOffset()
          && (hasRecordedEpoch(batch) || mayStartEpoch(batch));
    }

    private boolean isListed() {
      return position < listed.sizeBytes() || !manifest.mayHaveGrown(base);
    }

    private boolean classify(Verdict damage, Remainder inFile, String fault) throws IOException {
      Remainder remainder = inFile;
      for (Path later : files.tailMap(base, false).values()) {
        if (remainder != Remainder.VALID_BATCHES) {
          remainder = Collections.max(List.of(remainder, contentOf(later)));
        }
      }
      Verdict verdict = RecoveryTable.classify(damage, nextOffset, isListed(), remainder, state);
      add(verdict, base, nextOffset, name(base) + ": " + fault);
      return verdict == damage;
    }
  }

  private boolean hasRecordedEpoch(BatchHeader batch) {
    return batch.lastOffset() < manifest.startOffset()
        || batch.leaderEpoch() == epochs.epochAt(batch.lastOffset());
  }

  private boolean mayStartEpoch(BatchHeader batch) {
    return batch.leaderEpoch() > epochs.latestEpoch()
        && (isRebuilding || batch.leaderEpoch() <= state.maxUnrecordedEpoch());
  }

  private Remainder contentOf(Path file) throws IOException {
    BatchHeader first = firstBatch(file);
    if (first == null) {
      return Remainder.NOTHING;
    }
    return hasRecordedEpoch(first) || mayStartEpoch(first)
        ? Remainder.VALID_BATCHES
        : Remainder.UNRECORDED_BATCHES;
  }

  private @Nullable BatchHeader firstBatchAfter(long baseOffset) throws IOException {
    Map.Entry<Long, Path> next = files.higherEntry(baseOffset);
    return next == null ? null : firstBatch(next.getValue());
  }

  private static @Nullable BatchHeader firstBatch(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      return BatchScanner.sharingBuffer(channel, 0, channel.size()).next();
    }
  }

  private void missing(long offset, String description) {
    add(
        Verdict.MISSING,
        Objects.requireNonNullElse(files.floorKey(offset), offset),
        offset,
        description);
  }

  private void add(Verdict verdict, long baseOffset, long offset, String description) {
    findings.add(
        new Finding(verdict, baseOffset, Math.max(offset, manifest.startOffset()), description));
  }

  private static String name(long baseOffset) {
    return LogFiles.prefix(baseOffset) + LogFiles.LOG;
  }
}

package io.milena.tier.read;

import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.replication.Replica;
import io.milena.storage.segment.CheckBudget;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.LostRange;
import io.milena.storage.segment.RemoteReadException;
import io.milena.storage.segment.SegmentFile;
import io.milena.tier.format.Extent;
import io.milena.tier.format.Manifest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.jspecify.annotations.Nullable;

/**
 * A log whose older records are in the bucket. The size, the files and the leader epochs are those
 * of the local log, which reports an older epoch as ending at its own start.
 */
record TieredLogView(RemoteReader reader, Replica replica, LogView local, TierPointer pointer)
    implements LogView {

  /** Limits the time that one read spends on verifying checksums. */
  private static final int READ_BYTES_MAX = 1 << 20;

  @Override
  public long logStartOffset() {
    return pointer.startOffset();
  }

  @Override
  public long localStartOffset() {
    return Math.max(local.logStartOffset(), pointer.startOffset());
  }

  @Override
  public long tieredEndOffset() {
    return pointer.manifest() == null ? -1 : pointer.endOffset();
  }

  @Override
  public List<LostRange> losses() {
    return local.losses();
  }

  @Override
  public long logEndOffset() {
    return local.logEndOffset();
  }

  @Override
  public FileRegion read(
      long startOffset, int maxBytes, long upperBoundOffset, boolean wholeFirstBatch)
      throws IOException {
    Extent chunk = chunkAt(startOffset);
    return chunk == null
        ? local.read(localFrom(startOffset), maxBytes, upperBoundOffset, wholeFirstBatch)
        : read(chunk, startOffset, maxBytes, upperBoundOffset, wholeFirstBatch);
  }

  private FileRegion read(
      Extent chunk, long offset, int maxBytes, long upperBoundOffset, boolean wholeFirstBatch)
      throws IOException {
    FileRegion region =
        reader.withChunk(
            chunk,
            replica,
            cached ->
                cached.read(
                    offset, Math.min(maxBytes, READ_BYTES_MAX), upperBoundOffset, wholeFirstBatch));
    prefetchAfter(chunk);
    return region;
  }

  @Override
  public FileRegion readVerified(
      long startOffset,
      int maxBytes,
      long upperBoundOffset,
      boolean wholeFirstBatch,
      CheckBudget budget)
      throws IOException {
    Extent chunk = chunkAt(startOffset);
    return chunk == null
        ? local.readVerified(
            localFrom(startOffset), maxBytes, upperBoundOffset, wholeFirstBatch, budget)
        : read(chunk, startOffset, maxBytes, upperBoundOffset, wholeFirstBatch);
  }

  @Override
  public FileRegion readAgain(long startOffset, long upperBoundOffset) throws IOException {
    Extent chunk = chunkAt(startOffset);
    return chunk == null
        ? local.readAgain(localFrom(startOffset), upperBoundOffset)
        : read(chunk, startOffset, Integer.MAX_VALUE, upperBoundOffset, true);
  }

  private void prefetchAfter(Extent chunk) throws IOException {
    try {
      Extent next = chunkAt(chunk.endOffset());
      int readAhead = reader.readAhead(chunk);
      for (int i = 0; i < readAhead && next != null; i++) {
        reader.prefetch(next, replica, readAhead);
        next = chunkAt(next.endOffset());
      }
    } catch (RemoteReadException _) {
      // The next page of the manifest is being downloaded, and a later read continues from there.
    }
  }

  /** Returns 0 until the records at the offset have been downloaded, which this method starts. */
  @Override
  public long availableBytes(long startOffset, long upperBoundOffset) {
    long localBytes = local.availableBytes(startOffset, upperBoundOffset);
    try {
      Extent chunk =
          startOffset < upperBoundOffset ? chunkAt(Math.max(startOffset, logStartOffset())) : null;
      return chunk == null
          ? localBytes
          : reader.withChunk(chunk, replica, _ -> pointer.sizeBytes() + localBytes);
    } catch (IOException _) {
      return 0;
    }
  }

  @Override
  public List<AbortedTransaction> abortedTransactions(long startOffset, long upperBoundOffset)
      throws IOException {
    // A caller may pass the base offset of the batch that contains the log start offset.
    Extent chunk = chunkAt(Math.max(startOffset, logStartOffset()));
    return chunk == null
        ? local.abortedTransactions(startOffset, upperBoundOffset)
        : reader.withChunk(
            chunk, replica, cached -> cached.abortedTransactions(startOffset, upperBoundOffset));
  }

  @Override
  public Optional<TimestampedOffset> offsetForTimestamp(long timestampMs, long upperBoundOffset)
      throws IOException {
    long offset = logStartOffset();
    while (offset < local.logStartOffset()) {
      long from = offset;
      Extent chunk =
          timestampMs > pointer.maxTimestampMs()
              ? afterRemote()
              : find(entry ->
                  entry.endOffset() > from
                      && entry.baseOffset() < local.logStartOffset()
                      && entry.maxTimestampMs() >= timestampMs);
      if (chunk == null) {
        break;
      }
      Optional<TimestampedOffset> found =
          reader.withChunk(
              chunk, replica, cached -> cached.firstAtOrAfter(timestampMs, from, upperBoundOffset));
      if (found.isPresent()) {
        return found;
      }
      offset = chunk.endOffset();
    }
    return undeleted(local.offsetForTimestamp(timestampMs, upperBoundOffset));
  }

  @Override
  public Optional<TimestampedOffset> maxTimestamp(long upperBoundOffset) throws IOException {
    Optional<TimestampedOffset> inLocal = undeleted(local.maxTimestamp(upperBoundOffset));
    if (inLocal.isPresent() && inLocal.get().timestampMs() > pointer.maxTimestampMs()) {
      return inLocal;
    }
    // The first chunk is read in any case, because its newest record may have been deleted.
    Extent first = chunkAt(logStartOffset());
    if (first == null) {
      return inLocal;
    }
    long restMs =
        Extent.maxTimestampOf(
            load(Objects.requireNonNull(pointer.manifest())).from(this::load, first.endOffset()));
    Extent rest =
        find(entry -> entry.endOffset() > first.endOffset() && entry.maxTimestampMs() >= restMs);
    List<TimestampedOffset> candidates = new ArrayList<>(inLocal.stream().toList());
    for (Extent chunk : rest == null ? List.of(first) : List.of(first, rest)) {
      reader
          .withChunk(chunk, replica, cached -> cached.newest(logStartOffset(), upperBoundOffset))
          .ifPresent(candidates::add);
    }
    return candidates.stream()
        .max(
            Comparator.comparingLong(TimestampedOffset::timestampMs)
                .thenComparingLong(each -> -each.offset()));
  }

  /** The local log learns of a deletion slightly later than the metadata does. */
  private Optional<TimestampedOffset> undeleted(Optional<TimestampedOffset> found)
      throws RemoteReadException {
    if (found.isPresent() && found.get().offset() < logStartOffset()) {
      throw reader.later(replica, "records are being deleted");
    }
    return found;
  }

  /**
   * Returns the chunk from which an offset is read, or null if the local log has the next batch.
   */
  private @Nullable Extent chunkAt(long offset) throws IOException {
    if (offset < logStartOffset()) {
      throw new OffsetOutOfRangeException(
          "offset " + offset + " is below the log start offset " + logStartOffset());
    }
    return offset >= local.logStartOffset() ? null : find(entry -> entry.endOffset() > offset);
  }

  private @Nullable Extent find(Predicate<Extent> filter) throws IOException {
    Extent chunk =
        pointer.manifest() == null ? null : load(pointer.manifest()).find(this::load, filter);
    return chunk == null ? afterRemote() : chunk;
  }

  /** Returns null, unless this node does not know of the uploads that precede its local log yet. */
  private @Nullable Extent afterRemote() throws RemoteReadException {
    if (local.logStartOffset() > pointer.endOffset()) {
      throw reader.later(replica, "the metadata of this node lags behind the uploads");
    }
    return null;
  }

  private Manifest load(ObjectId id) throws RemoteReadException {
    return reader.manifest(id, replica);
  }

  private long localFrom(long offset) {
    return Math.max(offset, local.logStartOffset());
  }

  @Override
  public long offsetBoundOf(FileRegion records) throws IOException {
    return local.offsetBoundOf(records);
  }

  @Override
  public int latestLeaderEpoch() {
    return local.latestLeaderEpoch();
  }

  @Override
  public int epochAt(long offset) {
    return offset == pointer.endOffset() - 1 && offset < local.logStartOffset()
        ? pointer.lastEpoch()
        : local.epochAt(offset);
  }

  @Override
  public EpochEnd endOffsetForEpoch(int leaderEpoch) {
    return local.endOffsetForEpoch(leaderEpoch);
  }

  @Override
  public List<SegmentFile> batches(long startOffset, long endOffset) throws IOException {
    return local.batches(startOffset, endOffset);
  }

  @Override
  public CompactionState compaction() {
    return local.compaction();
  }

  @Override
  public long sizeBytes() {
    return local.sizeBytes();
  }
}

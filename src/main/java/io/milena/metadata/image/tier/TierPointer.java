package io.milena.metadata.image.tier;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.storage.segment.LogView;
import org.jspecify.annotations.Nullable;

/**
 * Describes the part of a partition that is in the bucket. The list of objects is in the manifest,
 * so the metadata does not grow with the log.
 *
 * @param tiered true if the bucket is authoritative for the range: clients see {@code startOffset}
 *     as the log start offset, and replicas delete only records below {@code endOffset}. Otherwise
 *     the range is a backup that follows the leader's log.
 * @param startOffset the first offset that has not been deleted
 * @param endOffset the exclusive end of the range, below which every transaction has ended
 * @param lastEpoch the leader epoch of the record before {@code endOffset}, or -1 if it is unknown
 * @param sizeBytes the size of the batches, which may include recently deleted ones
 * @param maxTimestampMs an upper bound of their timestamps, or -1 if there are none
 * @param manifest the list of objects, or null if there are none
 * @param seed the records with which the replicas of a restored partition start, or null
 */
public record TierPointer(
    boolean tiered,
    long startOffset,
    long endOffset,
    int lastEpoch,
    long sizeBytes,
    long maxTimestampMs,
    @Nullable ObjectId manifest,
    @Nullable Seed seed) {
  /** The pointer of a partition that has nothing in the bucket. It is not stored. */
  public static final TierPointer NONE = new TierPointer(false, 0, 0, -1, 0, -1, null, null);

  /**
   * The initial local log of a restored partition. Every replica downloads it before it leads or
   * follows.
   *
   * @param endOffset the exclusive end, at which no transaction is open
   * @param manifest lists the batches, or is null if there are none
   */
  public record Seed(long startOffset, long endOffset, @Nullable ObjectId manifest) {
    /** Returns whether a high watermark proves that every replica that can lead has the seed. */
    public boolean isReplicatedAt(long highWatermark) {
      return highWatermark >= endOffset && highWatermark > startOffset;
    }
  }

  /** Returns the offset below which replicas need not have the records. */
  public long tieredEndOffset() {
    return tiered ? endOffset : 0;
  }

  /** Returns whether a log continues this range, rather than ending in it or diverging from it. */
  public boolean isContinuedBy(LogView log) {
    if (endOffset <= log.logStartOffset()) {
      return true;
    }
    int epoch = log.epochAt(endOffset - 1);
    return endOffset <= log.logEndOffset() && (lastEpoch < 0 || epoch < 0 || epoch == lastEpoch);
  }

  /** Returns a pointer without records, whose range starts and ends at an offset. */
  public TierPointer emptyAt(long offset) {
    return new TierPointer(tiered, offset, offset, -1, 0, -1, null, seed);
  }

  /** Returns a pointer without the records below an offset, which may be beyond its end. */
  public TierPointer startingAt(long offset) {
    if (offset <= startOffset) {
      return this;
    }
    return offset >= endOffset
        ? emptyAt(offset)
        : new TierPointer(
            tiered, offset, endOffset, lastEpoch, sizeBytes, maxTimestampMs, manifest, seed);
  }

  /** Returns a pointer with another end and another list of objects. */
  public TierPointer endingAt(long offset, int epoch, @Nullable ObjectId newManifest) {
    return new TierPointer(
        tiered, startOffset, offset, epoch, sizeBytes, maxTimestampMs, newManifest, seed);
  }

  public TierPointer withSize(long bytes, long timestampMs) {
    return new TierPointer(
        tiered, startOffset, endOffset, lastEpoch, bytes, timestampMs, manifest, seed);
  }

  public TierPointer withTiered(boolean isTiered) {
    return new TierPointer(
        isTiered, startOffset, endOffset, lastEpoch, sizeBytes, maxTimestampMs, manifest, seed);
  }

  public TierPointer withSeed(@Nullable Seed newSeed) {
    return new TierPointer(
        tiered, startOffset, endOffset, lastEpoch, sizeBytes, maxTimestampMs, manifest, newSeed);
  }

  /** Serializes this pointer. */
  public void write(BytesWriter out) {
    out.bool(tiered);
    out.number(startOffset);
    out.number(endOffset);
    out.number(lastEpoch);
    out.number(sizeBytes);
    out.number(maxTimestampMs);
    ObjectId.writeNullable(out, manifest);
    out.bool(seed != null);
    if (seed != null) {
      out.number(seed.startOffset());
      out.number(seed.endOffset());
      ObjectId.writeNullable(out, seed.manifest());
    }
  }

  /** Deserializes the output of {@link #write}. */
  public static TierPointer read(BytesReader in) {
    return new TierPointer(
        in.bool(),
        in.number(),
        in.number(),
        in.int32(),
        in.number(),
        in.number(),
        ObjectId.readNullable(in),
        in.bool() ? new Seed(in.number(), in.number(), ObjectId.readNullable(in)) : null);
  }
}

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
 *     as the log start offset, and replicas delete only records below {@link #deletableOffset}.
 *     Otherwise the range is a backup that follows the leader's log.
 * @param startOffset the first offset that has not been deleted
 * @param endOffset the exclusive end of the range, below which every transaction has ended
 * @param lastEpoch the leader epoch of the record before {@code endOffset}, or -1 if it is unknown
 * @param sizeBytes the size of the batches, which may include recently deleted ones
 * @param maxTimestampMs an upper bound of their timestamps, or -1 if there are none
 * @param manifest the list of objects, or null if there are none
 * @param seed the records with which the replicas of a restored partition start, or null
 * @param verifiedOffset the leader has read the records below this offset back from the bucket,
 *     because local retention is about to delete them
 * @param inheritedBytes how much a restored partition has yet to copy from the original's objects
 * @param damaged the offsets whose objects were found missing or corrupt, and are not repaired yet
 */
public record TierPointer(
    boolean tiered,
    long startOffset,
    long endOffset,
    int lastEpoch,
    long sizeBytes,
    long maxTimestampMs,
    @Nullable ObjectId manifest,
    @Nullable Seed seed,
    long verifiedOffset,
    long inheritedBytes,
    OffsetSet damaged) {
  private static final int DAMAGED_SPANS_MAX = 32;

  /** The pointer of a partition that has nothing in the bucket. It is not stored. */
  public static final TierPointer NONE =
      new TierPointer(false, 0, 0, -1, 0, -1, null, null, 0, 0, OffsetSet.EMPTY);

  public TierPointer {
    damaged = damaged.within(startOffset, endOffset).limitedTo(DAMAGED_SPANS_MAX);
  }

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
    return new TierPointer(tiered, offset, offset, -1, 0, -1, null, seed, 0, 0, OffsetSet.EMPTY);
  }

  /** Returns a pointer without the records below an offset, which may be beyond its end. */
  public TierPointer startingAt(long offset) {
    if (offset <= startOffset) {
      return this;
    }
    return offset >= endOffset
        ? emptyAt(offset)
        : new TierPointer(
            tiered,
            offset,
            endOffset,
            lastEpoch,
            sizeBytes,
            maxTimestampMs,
            manifest,
            seed,
            verifiedOffset,
            inheritedBytes,
            damaged);
  }

  /** Returns a pointer with another end and another list of objects. */
  public TierPointer endingAt(long offset, int epoch, @Nullable ObjectId newManifest) {
    return new TierPointer(
        tiered,
        startOffset,
        offset,
        epoch,
        sizeBytes,
        maxTimestampMs,
        newManifest,
        seed,
        verifiedOffset,
        inheritedBytes,
        damaged);
  }

  public TierPointer withSize(long bytes, long timestampMs) {
    return new TierPointer(
        tiered,
        startOffset,
        endOffset,
        lastEpoch,
        bytes,
        timestampMs,
        manifest,
        seed,
        verifiedOffset,
        inheritedBytes,
        damaged);
  }

  public TierPointer withTiered(boolean isTiered) {
    return new TierPointer(
        isTiered,
        startOffset,
        endOffset,
        lastEpoch,
        sizeBytes,
        maxTimestampMs,
        manifest,
        seed,
        verifiedOffset,
        inheritedBytes,
        damaged);
  }

  public TierPointer withSeed(@Nullable Seed newSeed) {
    return new TierPointer(
        tiered,
        startOffset,
        endOffset,
        lastEpoch,
        sizeBytes,
        maxTimestampMs,
        manifest,
        newSeed,
        verifiedOffset,
        inheritedBytes,
        damaged);
  }

  public TierPointer withVerified(long offset) {
    return new TierPointer(
        tiered,
        startOffset,
        endOffset,
        lastEpoch,
        sizeBytes,
        maxTimestampMs,
        manifest,
        seed,
        offset,
        inheritedBytes,
        damaged);
  }

  public TierPointer withInherited(long bytes) {
    return new TierPointer(
        tiered,
        startOffset,
        endOffset,
        lastEpoch,
        sizeBytes,
        maxTimestampMs,
        manifest,
        seed,
        verifiedOffset,
        bytes,
        damaged);
  }

  public TierPointer withDamaged(OffsetSet offsets) {
    return new TierPointer(
        tiered,
        startOffset,
        endOffset,
        lastEpoch,
        sizeBytes,
        maxTimestampMs,
        manifest,
        seed,
        verifiedOffset,
        inheritedBytes,
        offsets);
  }

  /** Returns the offset below which a replica whose log starts at an offset may delete records. */
  public long deletableOffset(long localStartOffset) {
    OffsetSet needed = damaged.within(localStartOffset, verifiedOffset);
    return Math.max(
        localStartOffset, needed.hasAny() ? needed.spans().getFirst().start() : verifiedOffset);
  }

  /**
   * Returns the pointer of a restored partition that ends at an offset. Unless it is tiered, its
   * seed has all of its records.
   *
   * @param records lists the batches up to that offset
   */
  public TierPointer seededUpTo(long offset, @Nullable ObjectId records) {
    long start = tiered ? endOffset : startOffset;
    return offset == 0 ? this : withSeed(new Seed(start, offset, start < offset ? records : null));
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
    out.number(verifiedOffset);
    out.number(inheritedBytes);
    out.list(
        damaged.spans(),
        span -> {
          out.number(span.start());
          out.number(span.end());
        });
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
        in.bool() ? new Seed(in.number(), in.number(), ObjectId.readNullable(in)) : null,
        in.number(),
        in.number(),
        new OffsetSet(in.list(() -> new OffsetSet.Span(in.number(), in.number()))));
  }
}

package io.milena.tier.upload;

import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import io.milena.replication.CompactedCopy;
import io.milena.replication.MirrorLog;
import io.milena.replication.ReplicaView;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.SegmentFile;
import io.milena.tier.format.Bucket;
import io.milena.tier.format.Extent;
import io.milena.tier.format.Manifest;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * Derives the next pointer of a partition from one view of its leader, and stores the objects that
 * it needs. Nothing is valid until the caller has committed the pointer. The methods block.
 *
 * @param view a view whose high watermark is current, so that its last stable offset is final
 */
record PartitionUpload(
    Bucket bucket,
    TierState state,
    UploadSettings settings,
    UploadPolicy policy,
    ReplicaView view,
    long nowMs) {
  /** Adapts a pointer to the policy and to the log, without using the store. */
  TierPointer align(TierPointer committed) {
    LogView log = view.log();
    TierPointer pointer =
        committed.seed() != null && committed.seed().isReplicatedAt(view.highWatermark())
            ? committed.withSeed(null)
            : committed;
    if (!policy.isTiered() && !policy.copies()) {
      return TierPointer.NONE.withSeed(pointer.seed());
    }
    if (pointer.tiered()) {
      if (log.logStartOffset() <= pointer.endOffset()) {
        return pointer;
      }
      return pointer.manifest() == null
          ? pointer.emptyAt(log.logStartOffset())
          : pointer.endingAt(log.logStartOffset(), -1, pointer.manifest());
    }
    // A copy that has missed a purged tombstone or marker would bring back deleted records.
    boolean hasMissedPurge =
        pointer.endOffset() < CompactedCopy.reported(log.compaction(), log).purgedOffset();
    boolean isMostlySuperseded =
        policy.log().compact() && pointer.sizeBytes() > 2 * log.sizeBytes() + settings.chunkBytes();
    // Clients are about to read the copy, which may have records that compaction has removed since.
    boolean wouldUndoCompaction =
        policy.isTiered() && log.compaction().compactedOffset() > log.logStartOffset();
    if (hasMissedPurge
        || isMostlySuperseded
        || wouldUndoCompaction
        || !pointer.isContinuedBy(log)) {
      pointer =
          pointer.emptyAt(
              pointer.startOffset() <= view.highWatermark() ? pointer.startOffset() : 0);
    }
    return pointer.startingAt(log.logStartOffset()).withTiered(policy.isTiered());
  }

  /** Removes what retention or compaction has deleted. */
  TierPointer expire(TierPointer pointer) throws IOException {
    if (pointer.tiered()) {
      return TierRetention.apply(
          pointer,
          view.log().batches(pointer.endOffset(), view.highWatermark()),
          policy.log(),
          nowMs,
          bucket::manifest);
    }
    long purgedOffset = view.log().compaction().purgedOffset();
    if (pointer.manifest() == null || purgedOffset == 0) {
      return pointer;
    }
    // The values of deleted keys must leave the bucket too, which requires a new copy.
    Manifest manifest = bucket.manifest(pointer.manifest());
    return manifest.purgedOffset() < purgedOffset
            && nowMs - manifest.createdMs() > settings.graceMs()
        ? pointer.emptyAt(pointer.startOffset())
        : pointer;
  }

  /**
   * Uploads the next object, up to the last stable offset. The compacted part of a backup is
   * uploaded at once, because only all of it represents a state of the log.
   */
  TierPointer upload(TierPointer pointer) throws IOException {
    LogView log = view.log();
    long bound = view.lastStableOffset();
    if (!policy.copies() || pointer.endOffset() >= bound) {
      return pointer;
    }
    Manifest manifest = manifestOf(pointer);
    List<Extent> entries = manifest.from(bucket::manifest, pointer.startOffset());
    long offset = absorbSmallChunks(entries, pointer);
    long required =
        Math.max(
            pointer.endOffset() + 1,
            pointer.tiered() ? 0 : Math.min(bound, log.compaction().compactedOffset()));
    while (offset < required) {
      ObjectBuilder object =
          new ObjectBuilder(bucket.newId(state), log, offset, settings, nowMs, _ -> {});
      offset = object.addUpTo(bound);
      entries.addAll(object.store(bucket));
    }
    return pointer
        .endingAt(offset, log.epochAt(offset - 1), store(manifest, entries))
        .withSize(Extent.sizeOf(entries), Extent.maxTimestampOf(entries));
  }

  /**
   * Removes the last chunks if they are small and still local, and returns the offset from which
   * they are uploaded again. Each is at most twice as large as what follows it, so a record is
   * uploaded a logarithmic number of times.
   */
  private long absorbSmallChunks(List<Extent> entries, TierPointer pointer) {
    LogView log = view.log();
    long offset = pointer.endOffset();
    long bytes = log.availableBytes(offset, view.lastStableOffset());
    while (!entries.isEmpty()) {
      Extent last = entries.getLast();
      if (last.isPage()
          || last.sizeBytes() > 2 * bytes
          || last.sizeBytes() + bytes > settings.chunkBytes()
          || last.baseOffset() < Math.max(log.logStartOffset(), log.compaction().compactedOffset())
          || !hasAll(last)) {
        break;
      }
      offset = last.baseOffset();
      bytes += entries.removeLast().sizeBytes();
    }
    return offset;
  }

  /** A local log that has lost records must not replace the bucket's copy of them. */
  private boolean hasAll(Extent chunk) {
    try {
      return view.log().batches(chunk.baseOffset(), chunk.endOffset()).stream()
              .mapToLong(SegmentFile::sizeBytes)
              .sum()
          == chunk.sizeBytes();
    } catch (IOException _) {
      return false;
    }
  }

  /**
   * Returns the pointer with which a restored partition has exactly the committed records of the
   * view. The records after the last stable offset become its seed, followed by an abort marker for
   * each open transaction.
   *
   * @param committed a committed pointer to which {@link #upload} has nothing to add
   */
  TierPointer snapshot(TierPointer committed) throws IOException {
    long end = view.highWatermark();
    TierPointer pointer =
        committed
            .withSeed(null)
            .withTiered(policy.isTiered() || (policy.copies() && !policy.log().compact()));
    if (pointer.manifest() != null && pointer.endOffset() > view.lastStableOffset()) {
      throw new IllegalStateException("the bucket has records after the last stable offset");
    }
    if (!policy.copies() || pointer.endOffset() >= end) {
      TierPointer ended =
          pointer.manifest() == null ? pointer.emptyAt(end) : filledUpTo(end, pointer);
      return seeded(ended, end, ended.manifest());
    }
    Manifest manifest = manifestOf(pointer);
    List<Extent> entries = manifest.from(bucket::manifest, pointer.startOffset());
    Map<Long, BatchHeader> open = new TreeMap<>();
    for (long offset = pointer.endOffset(); offset < view.highWatermark(); ) {
      ObjectBuilder object =
          new ObjectBuilder(
              bucket.newId(state),
              view.log(),
              offset,
              settings,
              nowMs,
              batch -> {
                if (batch.control()) {
                  open.remove(batch.producerId());
                } else if (batch.transactional()) {
                  open.put(batch.producerId(), batch);
                }
              });
      offset = object.addUpTo(view.highWatermark());
      for (BatchHeader last :
          offset < view.highWatermark() ? List.<BatchHeader>of() : List.copyOf(open.values())) {
        object.add(
            MemoryRecords.withEndTransactionMarker(
                end++,
                last.maxTimestamp(),
                Math.max(view.leaderEpoch(), view.log().latestLeaderEpoch()) + 1,
                last.producerId(),
                last.producerEpoch(),
                new EndTransactionMarker(ControlRecordType.ABORT, 0)));
      }
      entries.addAll(object.store(bucket));
    }
    return seeded(pointer, end, store(manifest, entries));
  }

  /** Adds empty batches for offsets that were never uploaded, so that consumers reach the end. */
  private TierPointer filledUpTo(long endOffset, TierPointer pointer) throws IOException {
    int epoch = view.log().epochAt(endOffset - 1);
    if (pointer.endOffset() >= endOffset) {
      return pointer.endingAt(endOffset, epoch, pointer.manifest());
    }
    ObjectBuilder object =
        new ObjectBuilder(
            bucket.newId(state),
            view.log(),
            pointer.endOffset(),
            settings,
            pointer.maxTimestampMs(),
            _ -> {});
    for (MemoryRecords filler : MirrorLog.fillers(pointer.endOffset(), endOffset, epoch)) {
      object.add(filler);
    }
    Manifest manifest = manifestOf(pointer);
    List<Extent> entries = manifest.from(bucket::manifest, pointer.startOffset());
    entries.addAll(object.store(bucket));
    return pointer.endingAt(endOffset, epoch, store(manifest, entries));
  }

  /** A restored topic that cannot be tiered needs all of its records in the seed. */
  private static TierPointer seeded(
      TierPointer pointer, long endOffset, @Nullable ObjectId manifest) {
    long startOffset = pointer.tiered() ? pointer.endOffset() : pointer.startOffset();
    return endOffset == 0
        ? pointer
        : pointer.withSeed(
            new TierPointer.Seed(
                startOffset, endOffset, startOffset < endOffset ? manifest : null));
  }

  private Manifest manifestOf(TierPointer pointer) throws IOException {
    return pointer.manifest() == null
        ? new Manifest(List.of(), 0, view.log().compaction().purgedOffset(), nowMs)
        : bucket.manifest(pointer.manifest());
  }

  private ObjectId store(Manifest manifest, List<Extent> entries) throws IOException {
    return manifest
        .with(entries, view.log().compaction())
        .store(bucket, state, settings.pageEntries());
  }
}

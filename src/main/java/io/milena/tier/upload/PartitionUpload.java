package io.milena.tier.upload;

import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.replication.CompactedCopy;
import io.milena.replication.ReplicaView;
import io.milena.storage.Retention;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.Fillers;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.SegmentFile;
import io.milena.tier.format.Extent;
import io.milena.tier.format.Manifest;
import io.milena.tier.format.SeriesWriter;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Derives the next pointer of a partition from one view of its leader, and stores the objects that
 * it needs. Nothing is valid until the caller has committed the pointer. The methods block.
 *
 * @param view a view whose high watermark is current, so that its last stable offset is final.
 *     {@link FollowerRepairs} passes that of a follower, and uploads no new records.
 */
record PartitionUpload(
    PartitionObjects objects, UploadPolicy policy, ReplicaView view, long nowMs) {
  /**
   * Adapts a pointer to the policy and to the log, without using the store.
   *
   * @param highWatermark the leader's high watermark, read after the pointer. That of the view can
   *     precede a deletion, whose start offset would then look like one that an unclean election
   *     has left behind.
   */
  TierPointer align(TierPointer committed, long highWatermark) {
    LogView log = view.log();
    TierPointer pointer =
        committed.seed() != null && committed.seed().isReplicatedAt(view.highWatermark())
            ? committed
                .withSeed(null)
                .withInherited(committed.tiered() ? committed.inheritedBytes() : 0)
            : committed;
    if (!policy.isTiered() && !policy.copies()) {
      return TierPointer.NONE.withSeed(pointer.seed());
    }
    // A restored topic is served from the bucket until the disk has all of its remaining records.
    if (pointer.tiered() && (policy.isTiered() || pointer.startOffset() != log.logStartOffset())) {
      if (log.logStartOffset() <= pointer.endOffset()) {
        return pointer;
      }
      return pointer.manifest() == null
          ? pointer.emptyAt(log.logStartOffset())
          : pointer.endingAt(log.logStartOffset(), -1, pointer.manifest());
    }
    if (pointer.tiered()) {
      return pointer.withTiered(false);
    }
    // A copy that has missed a purged tombstone or marker would bring back deleted records.
    boolean hasMissedPurge =
        pointer.endOffset() < CompactedCopy.reported(log.compaction(), log).purgedOffset();
    boolean isMostlySuperseded =
        policy.log().compact()
            && pointer.sizeBytes() > 2 * log.sizeBytes() + objects.settings.chunkBytes();
    // Clients are about to read the copy, which may have records that compaction has removed since.
    boolean wouldUndoCompaction =
        policy.isTiered() && log.compaction().compactedOffset() > log.logStartOffset();
    if (hasMissedPurge
        || isMostlySuperseded
        || wouldUndoCompaction
        || !pointer.isContinuedBy(log)) {
      pointer = pointer.emptyAt(pointer.startOffset() <= highWatermark ? pointer.startOffset() : 0);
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
          objects.loader(pointer));
    }
    long purgedOffset = view.log().compaction().purgedOffset();
    if (pointer.manifest() == null || purgedOffset == 0) {
      return pointer;
    }
    // The values of deleted keys must leave the bucket too, which requires a new copy.
    Manifest manifest = manifestOf(pointer);
    return manifest.purgedOffset() < purgedOffset
            && nowMs - manifest.createdMs() > objects.settings.graceMs()
        ? pointer.emptyAt(pointer.startOffset())
        : pointer;
  }

  /** Gives a restored partition a manifest of its own, which lists the original's chunks. */
  TierPointer adopt(TierPointer pointer) throws IOException {
    if (pointer.manifest() == null || objects.isOwn(pointer.manifest())) {
      return pointer;
    }
    Manifest original = manifestOf(pointer);
    Manifest.Loader loader = objects.loader(pointer);
    long start = pointer.startOffset();
    SeriesWriter writer = objects.writer(pointer, view.leaderEpoch());
    // No index in the new series lists these chunks, so a rebuild needs a second copy of the list.
    var _ =
        writer.storeManifest(
            new Manifest(List.of(), original.compactedOffset(), 0, -1, false),
            original.chunks(loader, start));
    return pointer
        .endingAt(
            pointer.endOffset(),
            pointer.lastEpoch(),
            writer.storeManifest(with(original, List.of()), original.chunks(loader, start)))
        .withInherited(original.chunks(loader, start).sizeBytes(_ -> true));
  }

  /**
   * Reads back about one object's worth of the records that local retention is waiting to delete.
   */
  TierPointer verify(TierPointer pointer) throws IOException {
    if (!policy.isTiered() || !pointer.tiered() || pointer.manifest() == null) {
      return pointer;
    }
    LogView log = view.log();
    long wanted = Retention.localStartOffset(log, policy.log(), nowMs, pointer.endOffset());
    long offset = Math.max(pointer.startOffset(), pointer.deletableOffset(log.logStartOffset()));
    if (offset >= wanted) {
      // If the local retention was raised in time, the records are verified again when it ends.
      return pointer.withVerified(Math.min(wanted, pointer.verifiedOffset()));
    }
    Manifest manifest = manifestOf(pointer);
    for (long bytes = 0; offset < wanted && bytes < objects.settings.objectBytes(); ) {
      Extent chunk = manifest.chunkAt(objects.loader(pointer), offset);
      if (chunk == null) {
        return pointer.withVerified(Math.min(wanted, pointer.endOffset()));
      }
      if (pointer.damaged().within(offset, chunk.endOffset()).hasAny()
          || !objects.bucket.isIntact(chunk)) {
        return pointer.withVerified(offset).withDamaged(pointer.damaged().plus(chunk.offsets()));
      }
      offset = Math.min(wanted, chunk.endOffset());
      bytes += objects.settings.workOf(chunk);
    }
    return pointer.withVerified(offset);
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
    List<Extent> entries = manifest.from(objects.loader(pointer), pointer.startOffset());
    long offset = absorbSmallChunks(entries, pointer);
    long required =
        Math.max(
            pointer.endOffset() + 1,
            pointer.tiered() ? 0 : Math.min(bound, log.compaction().compactedOffset()));
    SeriesWriter writer = objects.writer(pointer, view.leaderEpoch());
    while (true) {
      ObjectBuilder object = builder(offset, nowMs, _ -> {});
      offset = object.addUpTo(bound);
      if (offset >= required) {
        entries.addAll(object.finish());
        return pointer
            .endingAt(
                offset,
                log.epochAt(offset - 1),
                writer.storeManifest(object.content(), with(manifest, entries)))
            .withSize(Extent.sizeOf(entries), Extent.maxTimestampOf(entries));
      }
      entries.addAll(writer.storeChunks(object.content(), with(manifest, object.finish())));
    }
  }

  /**
   * Removes the last chunks if they are small and still local, and returns the offset from which
   * they are uploaded again. Each is at most twice as large as what follows it, so a record is
   * uploaded a logarithmic number of times.
   */
  private long absorbSmallChunks(List<Extent> entries, TierPointer pointer) throws IOException {
    LogView log = view.log();
    long offset = pointer.endOffset();
    long bytes = log.availableBytes(offset, view.lastStableOffset());
    if (entries.isEmpty() || bytes > objects.settings.chunkBytes()) {
      return offset;
    }
    long newestMs =
        log.batches(offset, view.lastStableOffset()).stream()
            .mapToLong(file -> file.newestTimestampMs() < 0 ? nowMs : file.newestTimestampMs())
            .max()
            .orElse(nowMs);
    while (!entries.isEmpty()) {
      Extent last = entries.getLast();
      if (last.isPage()
          || newestMs - last.firstTimestampMs() > policy.log().segmentMs()
          || last.sizeBytes() > 2 * bytes
          || last.sizeBytes() + bytes > objects.settings.chunkBytes()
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
            .withTiered(
                committed.tiered()
                    || policy.isTiered()
                    || (policy.copies() && !policy.log().compact()));
    if (pointer.manifest() != null && pointer.endOffset() > view.lastStableOffset()) {
      throw new IllegalStateException("the bucket has records after the last stable offset");
    }
    if (!policy.copies() || pointer.endOffset() >= end) {
      TierPointer ended =
          pointer.manifest() == null ? pointer.emptyAt(end) : filledUpTo(end, pointer);
      return ended.seededUpTo(end, ended.manifest());
    }
    Manifest manifest = manifestOf(pointer);
    List<Extent> entries = manifest.from(objects.loader(pointer), pointer.startOffset());
    Map<Long, BatchHeader> open = new TreeMap<>();
    SeriesWriter writer = objects.writer(pointer, ObjectId.SNAPSHOT_EPOCH);
    for (long offset = pointer.endOffset(); ; ) {
      ObjectBuilder object =
          builder(
              offset,
              nowMs,
              batch -> {
                if (batch.control()) {
                  open.remove(batch.producerId());
                } else if (batch.transactional()) {
                  open.put(batch.producerId(), batch);
                }
              });
      offset = object.addUpTo(view.highWatermark());
      if (offset < view.highWatermark()) {
        entries.addAll(writer.storeChunks(object.content(), with(manifest, object.finish())));
        continue;
      }
      for (BatchHeader last : List.copyOf(open.values())) {
        object.add(
            MemoryRecords.withEndTransactionMarker(
                end++,
                last.maxTimestamp(),
                Math.max(view.leaderEpoch(), view.log().latestLeaderEpoch()) + 1,
                last.producerId(),
                last.producerEpoch(),
                new EndTransactionMarker(ControlRecordType.ABORT, 0)));
      }
      entries.addAll(object.finish());
      return pointer.seededUpTo(
          end, writer.storeManifest(object.content(), with(manifest, entries)));
    }
  }

  /** Adds empty batches for offsets that were never uploaded, so that consumers reach the end. */
  private TierPointer filledUpTo(long endOffset, TierPointer pointer) throws IOException {
    int epoch = view.log().epochAt(endOffset - 1);
    if (pointer.endOffset() >= endOffset) {
      return pointer.endingAt(endOffset, epoch, pointer.manifest());
    }
    ObjectBuilder object = builder(pointer.endOffset(), pointer.maxTimestampMs(), _ -> {});
    for (MemoryRecords filler : Fillers.of(pointer.endOffset(), endOffset, epoch)) {
      object.add(filler);
    }
    Manifest manifest = manifestOf(pointer);
    List<Extent> entries = manifest.from(objects.loader(pointer), pointer.startOffset());
    entries.addAll(object.finish());
    return pointer.endingAt(
        endOffset,
        epoch,
        objects
            .writer(pointer, ObjectId.SNAPSHOT_EPOCH)
            .storeManifest(object.content(), with(manifest, entries)));
  }

  Manifest manifestOf(TierPointer pointer) throws IOException {
    return pointer.manifest() == null
        ? new Manifest(List.of(), 0, view.log().compaction().purgedOffset(), nowMs, false)
        : objects.loader(pointer).load(pointer.manifest());
  }

  Manifest with(Manifest manifest, List<Extent> entries) {
    return manifest.with(entries, view.log().compaction());
  }

  /**
   * Returns a builder that reads the log from an offset, and dates undated records {@code timeMs}.
   */
  ObjectBuilder builder(long offset, long timeMs, Consumer<BatchHeader> onBatch) {
    return new ObjectBuilder(
        policy.log().segmentMs(), view.log(), offset, objects.settings, timeMs, onBatch);
  }
}

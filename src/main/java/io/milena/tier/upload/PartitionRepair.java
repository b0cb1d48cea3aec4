package io.milena.tier.upload;

import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.OffsetSet;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.replication.ReplicaRole;
import io.milena.storage.segment.LogView;
import io.milena.tier.format.ChunkSearch;
import io.milena.tier.format.DamagedObjectException;
import io.milena.tier.format.Extent;
import io.milena.tier.format.Manifest;
import io.milena.tier.format.SeriesWriter;
import io.milena.tier.read.RemoteReader;
import io.milena.tier.store.Content;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * One step of a pass that moves the missing, corrupt and inherited chunks of a partition to new
 * objects. The records come from the chunk itself, the local log, other objects or the download
 * cache. Offsets that none of these has stay in the manifest and in {@link TierPointer#damaged}, so
 * that no consumer skips them and a later pass tries again. The methods block.
 */
final class PartitionRepair {
  /** The {@link #nextOffset} after the last step of a pass. */
  static final long DONE = Long.MAX_VALUE;

  private final PartitionUpload upload;
  private final RemoteReader cache;
  private final PartitionObjects objects;
  private final TierPointer pointer;
  private final Manifest.Loader loader;
  private final Manifest manifest;
  private final SeriesWriter writer;
  private final long fromOffset;
  private final boolean isLogValid;

  private final List<Extent> entries = new ArrayList<>();
  private OffsetSet unrepaired = OffsetSet.EMPTY;
  private long nextOffset = DONE;
  private long workBytes;
  private long copiedBytes;

  // The downloaded chunks that are not stored yet.
  private final List<Extent> pending = new ArrayList<>();
  private Content pendingBytes = new Content();

  /**
   * Prepares a step that begins at an offset.
   *
   * @param isLogValid false if the local log is corrupt or may have diverged, and therefore cannot
   *     be a source
   */
  PartitionRepair(
      PartitionUpload upload,
      RemoteReader cache,
      TierPointer pointer,
      long fromOffset,
      boolean isLogValid)
      throws IOException {
    this.upload = upload;
    this.cache = cache;
    this.objects = upload.objects();
    this.pointer = pointer;
    this.loader = objects.loader(pointer);
    this.manifest = upload.manifestOf(pointer);
    this.writer = objects.writer(pointer, upload.view().leaderEpoch());
    this.fromOffset = fromOffset;
    this.isLogValid = isLogValid;
  }

  /** Returns the offset at which the next step begins, after {@link #run}. */
  long nextOffset() {
    return nextOffset;
  }

  /** Moves about one object's worth of chunks, and returns the pointer to commit. */
  TierPointer run() throws IOException {
    visit(manifest.from(loader, pointer.startOffset()));
    flush();
    if (!pointer.tiered() && unrepaired.hasAny() && isLogValid) {
      // Compaction has changed these records, and only a whole copy represents a state of the log.
      nextOffset = DONE;
      return upload.upload(pointer.emptyAt(pointer.startOffset()));
    }
    Manifest repaired = upload.with(manifest, entries);
    long inheritedBytes =
        nextOffset == DONE && pointer.inheritedBytes() > 0
            ? repaired.chunks(loader, pointer.startOffset()).sizeBytes(objects::isInherited)
            : Math.max(
                Long.signum(pointer.inheritedBytes()), pointer.inheritedBytes() - copiedBytes);
    OffsetSet damaged = pointer.damaged();
    TierPointer result =
        pointer
            .withInherited(inheritedBytes)
            .withDamaged(
                damaged
                    .within(0, fromOffset)
                    .plus(unrepaired)
                    .plus(damaged.within(nextOffset, DONE)));
    return workBytes == 0
        ? result
        : result
            .endingAt(
                pointer.endOffset(),
                pointer.lastEpoch(),
                writer.storeManifest(new Content(), repaired))
            .withSize(Extent.sizeOf(entries), Extent.maxTimestampOf(entries))
            .withVerified(0);
  }

  private void visit(List<Extent> extents) throws IOException {
    for (Extent entry : extents) {
      if (nextOffset != DONE || !mustMove(entry)) {
        keep(entry);
      } else if (entry.isPage()) {
        visit(loader.page(entry).entries());
      } else {
        move(entry.within(pointer.startOffset(), DONE));
        workBytes += objects.settings.workOf(entry);
        nextOffset = workBytes >= objects.settings.objectBytes() ? entry.endOffset() : DONE;
      }
    }
  }

  private boolean mustMove(Extent entry) throws IOException {
    if (entry.endOffset() <= fromOffset) {
      return false;
    }
    if (entry.isLost()
        || pointer.damaged().within(entry.baseOffset(), entry.endOffset()).hasAny()) {
      return true;
    }
    if (upload.view().role() != ReplicaRole.LEADER) {
      return false;
    }
    return entry.isPage()
        ? pointer.inheritedBytes() > 0
            && loader.page(entry).entries().stream().anyMatch(objects::mustCopy)
        : objects.mustCopy(entry);
  }

  private void move(Extent chunk) throws IOException {
    try {
      copy(chunk);
    } catch (DamagedObjectException _) {
      Extent local = localPartOf(chunk);
      if (!local.offsets().hasAny()) {
        substitute(chunk);
        return;
      }
      if (local.baseOffset() > chunk.baseOffset()) {
        substitute(chunk.within(0, local.baseOffset()));
      }
      for (long offset = local.baseOffset(); offset < local.endOffset(); ) {
        flush();
        ObjectBuilder object = upload.builder(offset, chunk.maxTimestampMs(), _ -> {});
        offset = object.addUpTo(local.endOffset());
        entries.addAll(
            writer.storeChunks(object.content(), upload.with(manifest, object.finish())));
      }
      if (local.endOffset() < chunk.endOffset()) {
        substitute(chunk.within(local.endOffset(), DONE));
      }
    }
  }

  /** Returns the possibly empty part of a chunk that the local log can replace. */
  private Extent localPartOf(Extent chunk) {
    LogView log = upload.view().log();
    boolean isCompacted =
        !pointer.tiered() && chunk.baseOffset() < log.compaction().compactedOffset();
    boolean isLeader = upload.view().role() == ReplicaRole.LEADER;
    return !isLogValid || isCompacted || (isLeader && log.logEndOffset() < chunk.endOffset())
        ? chunk.within(chunk.endOffset(), DONE)
        : chunk.within(log.logStartOffset(), isLeader ? DONE : upload.view().lastStableOffset());
  }

  private void substitute(Extent chunk) throws IOException {
    for (Extent other : ChunkSearch.substitutes(objects.bucket, chunk)) {
      if (other.isLost()) {
        // The old entry becomes readable at once if an operator puts its object back.
        copyFromCache(other.offsets().equals(chunk.offsets()) ? chunk : other);
      } else {
        copy(other);
      }
    }
  }

  private void copyFromCache(Extent lost) throws IOException {
    long offset = lost.baseOffset();
    for (Extent cached : cache.cachedChunks(lost.object())) {
      Extent part = cached.within(offset, lost.endOffset());
      byte[] bytes = part.offsets().hasAny() ? cache.readCached(cached) : null;
      if (bytes != null) {
        keepUnrepaired(lost.within(offset, part.baseOffset()));
        add(part, bytes);
        offset = part.endOffset();
      }
    }
    keepUnrepaired(lost.within(offset, DONE));
  }

  private void keepUnrepaired(Extent lost) throws IOException {
    if (lost.offsets().hasAny()) {
      keep(lost);
      unrepaired = unrepaired.plus(lost.offsets());
    }
  }

  private void copy(Extent chunk) throws IOException {
    add(chunk, objects.bucket.bytes(chunk));
  }

  private void add(Extent chunk, byte[] bytes) throws IOException {
    pending.add(chunk.at(ObjectId.SELF, pendingBytes.sizeBytes()));
    pendingBytes.add(bytes);
    copiedBytes += objects.isInherited(chunk) ? chunk.sizeBytes() : 0;
    if (pendingBytes.sizeBytes() >= objects.settings.chunkBytes()) {
      flush();
    }
  }

  private void keep(Extent entry) throws IOException {
    flush();
    entries.add(entry);
  }

  private void flush() throws IOException {
    if (!pending.isEmpty()) {
      entries.addAll(writer.storeChunks(pendingBytes, upload.with(manifest, pending)));
      pending.clear();
      pendingBytes = new Content();
    }
  }
}

package io.milena.tier.read;

import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.replication.RemoteLogs;
import io.milena.tier.format.Bucket;
import io.milena.tier.format.ChunkCursor;
import io.milena.tier.format.Extent;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/** Finds the chunks of a partition that are older than a time. The methods block on the store. */
final class ChunkAges {

  /** The most objects whose time one search requests. */
  private static final int OBJECTS_MAX = 1_000;

  private ChunkAges() {}

  /** See {@link RemoteLogs#datedBefore}. */
  static long datedBefore(Bucket bucket, TierPointer pointer, long timeMs, long bound)
      throws IOException {
    ObjectId manifest = pointer.manifest();
    long start = pointer.startOffset();
    if (pointer.endOffset() <= bound && pointer.maxTimestampMs() < timeMs) {
      return pointer.endOffset();
    }
    Extent kept =
        manifest == null
            ? null
            : bucket
                .manifest(manifest)
                .find(
                    bucket::manifest,
                    each ->
                        each.endOffset() > start
                            && (each.endOffset() > bound || each.maxTimestampMs() >= timeMs));
    return kept == null ? start : Math.clamp(kept.baseOffset(), start, Math.max(start, bound));
  }

  /** See {@link RemoteLogs#uploadedBefore}. */
  static long uploadedBefore(Bucket bucket, TierPointer pointer, long timeMs, long from, long bound)
      throws IOException {
    ObjectId manifest = pointer.manifest();
    if (manifest == null || from >= Math.min(bound, pointer.endOffset())) {
      return from;
    }
    Map<ObjectId, OptionalLong> times = new HashMap<>();
    long offset = from;
    ChunkCursor chunks = bucket.manifest(manifest).chunks(bucket::manifest, from);
    for (Extent chunk = chunks.next();
        chunk != null && chunk.baseOffset() < bound && times.size() < OBJECTS_MAX;
        chunk = chunks.next()) {
      OptionalLong storedMs = times.get(chunk.object());
      if (storedMs == null) {
        storedMs = chunk.isLost() ? OptionalLong.empty() : bucket.storedMs(chunk.object());
        times.put(chunk.object(), storedMs);
      }
      // A missing object proves nothing, but an old one after it does.
      if (storedMs.isPresent()) {
        if (storedMs.getAsLong() >= timeMs) {
          break;
        }
        offset = Math.min(chunk.endOffset(), pointer.endOffset());
      }
    }
    return offset;
  }
}

package io.milena.tier.format;

import io.milena.metadata.image.tier.ObjectId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;

/**
 * Finds the chunks of some offsets without a manifest, in the indexes of the objects of a series.
 *
 * <p>All objects of a series have the same records at the same offsets, even if they were never
 * committed. There are three exceptions:
 *
 * <ul>
 *   <li>The end of a restore point has batches that the log does not have, so it is ignored.
 *   <li>An unclean election may have discarded what a deposed leader has uploaded, so the highest
 *       leader epoch is preferred.
 *   <li>The offsets at the end of a restore point are uploaded again when they become stable. By
 *       then, compaction may have removed records in favor of ones that the point does not have.
 * </ul>
 *
 * <p>The methods block.
 */
public final class ChunkSearch {
  private static final Comparator<Extent> PREFERENCE =
      Comparator.<Extent>comparingInt(chunk -> -chunk.object().leaderEpoch())
          .thenComparingLong(Extent::endOffset)
          .thenComparingLong(Extent::baseOffset)
          .thenComparingInt(chunk -> -chunk.object().generation());

  private final Bucket bucket;
  private final Extent wanted;
  private final ObjectId damaged;
  private final Set<Extent> found = new LinkedHashSet<>();
  private long compactedOffset;

  private ChunkSearch(Bucket bucket, Extent wanted) {
    this.bucket = bucket;
    this.wanted = wanted;
    this.damaged = wanted.object();
  }

  /** Rebuilds a manifest or a page. Offsets without a chunk become {@link Extent#lost} entries. */
  static Manifest rebuild(Bucket bucket, ObjectId id) throws IOException {
    ChunkSearch search =
        new ChunkSearch(bucket, Extent.lost(id, 0, id.endOffset(), Long.MAX_VALUE));
    search.readIndexes();
    return new Manifest(search.cover(false), search.compactedOffset, 0, 0, true);
  }

  /**
   * Returns the entries that replace a damaged chunk: other chunks, which have been verified, and
   * {@link Extent#lost} entries for the offsets that no object has.
   */
  public static List<Extent> substitutes(Bucket bucket, Extent chunk) throws IOException {
    ChunkSearch search = new ChunkSearch(bucket, chunk);
    search.readIndexes();
    return search.cover(true);
  }

  private void readIndexes() throws IOException {
    try {
      bucket.forEachOfSeries(damaged.namespace(), damaged.series(), this::onListed);
    } catch (UncheckedIOException failure) {
      throw failure.getCause();
    }
  }

  private void onListed(Bucket.Listed listed) {
    ObjectId id = listed.id();
    boolean isRelevant =
        id.indexPosition() > 0 ? id.baseOffset() < wanted.endOffset() : wanted.isLost();
    if (isRelevant
        && id.endOffset() > wanted.baseOffset()
        && (id.leaderEpoch() != ObjectId.SNAPSHOT_EPOCH || id.equals(damaged))) {
      try {
        readIndex(id);
        requireHeap();
      } catch (DamagedObjectException _) {
        // Its offsets are reported as lost, unless another object has them.
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
    }
  }

  /** A rebuilt manifest has no pages, so it holds every chunk of the partition. */
  private void requireHeap() throws IOException {
    long limitBytes = bucket.heap().limitBytes();
    if (found.size() * Manifest.ENTRY_BYTES > limitBytes) {
      throw new IOException(
          ("%s is missing or corrupt, and replacing it needs a list of more than %d chunks, which"
                  + " does not fit in the heap: restore that object, or restart the node with a"
                  + " larger heap (MILENA_HEAP)")
              .formatted(ObjectKeys.of(damaged), limitBytes / Manifest.ENTRY_BYTES));
    }
  }

  /** An object without chunks contributes the inherited entries of its manifest. */
  private void readIndex(ObjectId id) throws IOException {
    Manifest index =
        bucket.list(
            id,
            id.indexPosition(),
            id.indexPosition() > 0 ? id.manifestPosition() : id.sizeBytes());
    if (mayBeCompactedAfterPoint(id, index)) {
      return;
    }
    compactedOffset = Math.max(compactedOffset, index.compactedOffset());
    for (Extent chunk : index.entries()) {
      if (chunk.object().equals(id)
          && id.leaderEpoch() < damaged.leaderEpoch()
          && chunk.baseOffset() < damaged.endOffset()) {
        found.add(chunk.within(0, damaged.baseOffset()));
      } else if (chunk.object().equals(id) || chunk.object().series() != id.series()) {
        found.add(chunk);
      }
    }
  }

  /**
   * Returns whether the damaged object ends a restore point, and another one may lack records that
   * were superseded after that point. The point has at least the offsets before the damaged object.
   */
  private boolean mayBeCompactedAfterPoint(ObjectId id, Manifest index) {
    return damaged.leaderEpoch() == ObjectId.SNAPSHOT_EPOCH
        && !id.equals(damaged)
        && index.compactedOffset() > damaged.baseOffset();
  }

  /** Chooses chunks from the end to the start of the wanted offsets. */
  private List<Extent> cover(boolean verifies) throws IOException {
    Queue<Extent> earlier =
        new PriorityQueue<>(Comparator.comparingLong(Extent::endOffset).reversed());
    found.stream().filter(chunk -> chunk.baseOffset() < chunk.endOffset()).forEach(earlier::add);
    Queue<Extent> reaching = new PriorityQueue<>(PREFERENCE);
    List<Extent> chosen = new ArrayList<>();
    for (long end = wanted.endOffset(); end > wanted.baseOffset(); ) {
      while (!earlier.isEmpty() && earlier.element().endOffset() >= end) {
        reaching.add(earlier.remove());
      }
      Extent next =
          reaching.isEmpty()
              ? Extent.lost(
                  damaged,
                  earlier.isEmpty() ? 0 : earlier.element().endOffset(),
                  end,
                  wanted.maxTimestampMs())
              : reaching.remove();
      if (next.baseOffset() < end && (!verifies || next.isLost() || bucket.isIntact(next))) {
        chosen.add(next.within(wanted.baseOffset(), end));
        end = next.baseOffset();
      }
    }
    return chosen.reversed();
  }
}

package io.milena.tier.format;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.TierState;
import io.milena.storage.segment.CompactionState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Lists the chunks of a partition in offset order, without overlaps. Older chunks are listed in
 * pages, which are manifests without pages, so that an upload rewrites little. Entries below the
 * pointer's start offset may refer to deleted objects.
 *
 * @param compactedOffset compaction may have changed the batches below this offset
 * @param purgedOffset the log's {@link CompactionState#purgedOffset} when this copy of it began
 * @param createdMs when this copy began, in milliseconds since the epoch
 */
public record Manifest(
    List<Extent> entries, long compactedOffset, long purgedOffset, long createdMs) {
  public Manifest {
    entries = List.copyOf(entries);
  }

  /** Provides pages and manifests. */
  @FunctionalInterface
  public interface Loader {
    Manifest load(ObjectId id) throws IOException;
  }

  /** Returns the first chunk that matches a filter, which must also accept that chunk's page. */
  public @Nullable Extent find(Loader loader, Predicate<Extent> filter) throws IOException {
    for (Extent entry : entries) {
      if (filter.test(entry)) {
        Extent chunk = entry.isPage() ? loader.load(entry.object()).find(loader, filter) : entry;
        if (chunk != null) {
          return chunk;
        }
      }
    }
    return null;
  }

  /** Returns the chunk with the first batch that ends at or after an offset, or null. */
  public @Nullable Extent chunkAt(Loader loader, long offset) throws IOException {
    return find(loader, entry -> entry.endOffset() > offset);
  }

  /**
   * Returns the entries that end after an offset. A page that begins before it is replaced by its
   * remaining chunks.
   */
  public List<Extent> from(Loader loader, long offset) throws IOException {
    List<Extent> remaining = new ArrayList<>();
    for (Extent entry : entries) {
      if (entry.endOffset() > offset) {
        remaining.addAll(
            entry.isPage() && entry.baseOffset() < offset
                ? loader.load(entry.object()).from(loader, offset)
                : List.of(entry));
      }
    }
    return remaining;
  }

  /**
   * Returns a manifest with other entries, some of which were read from a log in the given state.
   */
  public Manifest with(List<Extent> newEntries, CompactionState source) {
    return new Manifest(
        newEntries, Math.max(compactedOffset, source.compactedOffset()), purgedOffset, createdMs);
  }

  /**
   * Stores this manifest, after moving each full run of {@code pageEntries} chunks at its end to a
   * page.
   */
  public ObjectId store(Bucket bucket, TierState state, int pageEntries) throws IOException {
    int first = entries.size();
    while (first > 0 && !entries.get(first - 1).isPage()) {
      first--;
    }
    List<Extent> root = new ArrayList<>(entries.subList(0, first));
    for (; entries.size() - first > pageEntries; first += pageEntries) {
      List<Extent> page = entries.subList(first, first + pageEntries);
      root.add(
          new Extent(
              bucket.write(state, with(page, CompactionState.NONE)::write),
              page.getFirst().baseOffset(),
              page.getLast().endOffset(),
              Extent.sizeOf(page),
              Extent.maxTimestampOf(page),
              0,
              0,
              0));
    }
    root.addAll(entries.subList(first, entries.size()));
    return bucket.write(state, with(root, CompactionState.NONE)::write);
  }

  private void write(BytesWriter out) {
    out.list(entries, entry -> entry.write(out));
    out.number(compactedOffset);
    out.number(purgedOffset);
    out.number(createdMs);
  }

  static Manifest read(BytesReader in) {
    return new Manifest(in.list(() -> Extent.read(in)), in.number(), in.number(), in.number());
  }
}

package io.milena.tier.format;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.metadata.image.tier.ObjectId;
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
 * @param isRebuilt whether the stored manifest is damaged, and this one comes from {@link
 *     ChunkSearch}
 */
public record Manifest(
    List<Extent> entries,
    long compactedOffset,
    long purgedOffset,
    long createdMs,
    boolean isRebuilt) {
  public Manifest {
    entries = List.copyOf(entries);
  }

  /** The heap of one entry. */
  static final long ENTRY_BYTES = 160;

  /** Returns the estimated heap of this manifest. */
  public long heapBytes() {
    return ENTRY_BYTES * (entries.size() + 1);
  }

  /** Provides pages and manifests. */
  @FunctionalInterface
  public interface Loader {
    Manifest load(ObjectId id) throws IOException;

    /**
     * Returns the page of an entry. A rebuilt page also lists the earlier chunks, which are
     * omitted.
     */
    default Manifest page(Extent entry) throws IOException {
      Manifest page = load(entry.object());
      return page.isRebuilt()
          ? page.with(
              page.from(this, entry.baseOffset()).stream()
                  .map(each -> each.within(entry.baseOffset(), entry.endOffset()))
                  .toList(),
              CompactionState.NONE)
          : page;
    }
  }

  /** Returns the first chunk that matches a filter, which must also accept that chunk's page. */
  public @Nullable Extent find(Loader loader, Predicate<Extent> filter) throws IOException {
    for (Extent entry : entries) {
      if (filter.test(entry)) {
        Extent chunk = entry.isPage() ? loader.page(entry).find(loader, filter) : entry;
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
                ? loader.page(entry).from(loader, offset)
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
        newEntries,
        Math.max(compactedOffset, source.compactedOffset()),
        purgedOffset,
        createdMs,
        false);
  }

  /** Returns the entries that end after an offset, with every page replaced by its chunks. */
  public ChunkCursor chunks(Loader loader, long offset) throws IOException {
    return new ChunkCursor(loader, from(loader, offset));
  }

  /** Replaces {@link ObjectId#SELF} in the entries. */
  Manifest storedIn(ObjectId id) {
    return with(
        entries.stream()
            .map(each -> each.object().equals(ObjectId.SELF) ? each.at(id, each.position()) : each)
            .toList(),
        CompactionState.NONE);
  }

  void write(BytesWriter out) {
    out.list(entries, entry -> entry.write(out));
    out.number(compactedOffset);
    out.number(purgedOffset);
    out.number(createdMs);
  }

  static Manifest read(BytesReader in) {
    return new Manifest(
        in.list(() -> Extent.read(in)), in.number(), in.number(), in.number(), false);
  }
}

package io.milena.tier.format;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the chunks of a {@link Manifest} in offset order. It loads one page at a time,
 * because all chunks of a large partition do not fit in the heap. The methods may block.
 */
public final class ChunkCursor {
  private final Manifest.Loader loader;
  private final Deque<Extent> remaining;

  ChunkCursor(Manifest.Loader loader, List<Extent> entries) {
    this.loader = loader;
    this.remaining = new ArrayDeque<>(entries);
  }

  /** Returns the next chunk or range of lost offsets, or null at the end. */
  public @Nullable Extent next() throws IOException {
    Extent entry = remaining.poll();
    while (entry != null && entry.isPage()) {
      prepend(loader.page(entry).entries());
      entry = remaining.poll();
    }
    return entry;
  }

  /** Makes {@link #next} return the given entries first. */
  public void prepend(List<Extent> entries) {
    entries.reversed().forEach(remaining::addFirst);
  }

  /** Consumes the remaining chunks, and returns the size of those that match a filter. */
  public long sizeBytes(Predicate<Extent> filter) throws IOException {
    long bytes = 0;
    for (Extent chunk = next(); chunk != null; chunk = next()) {
      bytes += filter.test(chunk) ? chunk.sizeBytes() : 0;
    }
    return bytes;
  }
}

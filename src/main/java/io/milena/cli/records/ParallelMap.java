package io.milena.cli.records;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/** Converts records on all cores, because a schema costs several times as much as the transfer. */
final class ParallelMap {

  /** A chunk takes far longer than a thread handoff. Its size limits the heap of its results. */
  private static final int CHUNK_ITEMS = 128;

  private static final int CHUNK_BYTES = 32 * 1024;

  /** The calling thread cannot keep more cores busy. */
  private static final int CHUNKS_MAX = Math.min(8, 2 * Runtime.getRuntime().availableProcessors());

  private ParallelMap() {}

  /**
   * Passes the result of each item to an action, in order. Only the function runs on other threads.
   * Items are read ahead, so the iterator must not wait for input.
   */
  static <T, R> void forEach(
      Iterator<T> items, ToIntFunction<T> sizeBytes, Function<T, R> function, Consumer<R> action) {
    Stream.generate(() -> nextChunk(items, sizeBytes))
        .takeWhile(chunk -> !chunk.isEmpty())
        .gather(Gatherers.mapConcurrent(CHUNKS_MAX, chunk -> chunk.stream().map(function).toList()))
        .forEachOrdered(results -> results.forEach(action));
  }

  private static <T> List<T> nextChunk(Iterator<T> items, ToIntFunction<T> sizeBytes) {
    List<T> chunk = new ArrayList<>();
    for (long bytes = 0; bytes < CHUNK_BYTES && chunk.size() < CHUNK_ITEMS && items.hasNext(); ) {
      chunk.add(items.next());
      bytes += sizeBytes.applyAsInt(chunk.getLast());
    }
    return chunk;
  }
}

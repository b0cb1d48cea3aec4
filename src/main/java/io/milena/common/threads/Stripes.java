package io.milena.common.threads;

import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Divides state that all requests share into parts, so that concurrent threads rarely need the same
 * lock. The caller synchronizes on the part that it uses.
 *
 * @param <T> the type of a part
 */
public final class Stripes<T> {

  /** The number of parts, which follows the number of processors. */
  public static final int COUNT = 2 * Runtime.getRuntime().availableProcessors();

  private final List<T> parts;

  /** Creates {@link #COUNT} parts. */
  public Stripes(Supplier<T> emptyPart) {
    this.parts = Stream.generate(emptyPart).limit(COUNT).toList();
  }

  /** Returns the part that holds a key. */
  public T of(Object key) {
    // The factor spreads similar hash codes, and those with a common remainder, over all parts.
    return parts.get(((key.hashCode() * 0x9E3779B9) >>> 16) % COUNT);
  }

  /** Returns the part of the calling thread, which a few other threads may share. */
  public T ofCurrentThread() {
    return parts.get((int) (Thread.currentThread().threadId() % COUNT));
  }

  /** Returns all parts. */
  public List<T> all() {
    return parts;
  }
}

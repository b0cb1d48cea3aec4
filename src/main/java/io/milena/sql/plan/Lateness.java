package io.milena.sql.plan;

import java.io.Serializable;

/**
 * The rule by which a record is too late for a window or a join. All times are in milliseconds.
 *
 * @param sizeMs the size of a window, the gap of a session, or 0 for a join
 * @param advanceMs the distance between the starts of windows, or 0 for a session or a join
 */
public record Lateness(long sizeMs, long advanceMs, long graceMs) implements Serializable {
  /** Returns whether a record misses at least one of its windows, or can miss a match. */
  public boolean isLate(long time, long streamTime) {
    if (advanceMs == 0) {
      return streamTime - time - sizeMs > graceMs;
    }
    long firstStart = Math.max(0, time - sizeMs + advanceMs) / advanceMs * advanceMs;
    return streamTime - firstStart - sizeMs >= graceMs;
  }
}

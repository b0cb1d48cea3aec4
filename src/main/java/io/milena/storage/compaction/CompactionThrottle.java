package io.milena.storage.compaction;

/** Throttles and cancels compaction, which calls it after every unit of work. */
@FunctionalInterface
public interface CompactionThrottle {

  /**
   * Blocks as long as the rate limit requires.
   *
   * @param bytes the bytes read and written since the last call
   * @return false to stop the compaction, which leaves the log as it is
   */
  boolean proceed(long bytes);

  /** Returns an instance that never blocks or cancels. */
  static CompactionThrottle unlimited() {
    return bytes -> true;
  }
}

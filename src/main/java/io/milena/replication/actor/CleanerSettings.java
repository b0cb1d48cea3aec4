package io.milena.replication.actor;

import java.time.Duration;

/**
 * The log cleaner settings of a node, which have the same names as in Kafka.
 *
 * @param enabled {@code log.cleaner.enable}
 * @param threads {@code log.cleaner.threads}; each thread compacts one log at a time
 * @param backoff {@code log.cleaner.backoff.ms}, the pause when there is no log to compact
 * @param dedupeBufferBytes {@code log.cleaner.dedupe.buffer.size}, the total offset map memory of
 *     all threads, which is allocated on demand
 * @param bytesPerSecond {@code log.cleaner.io.max.bytes.per.second}, the limit on the combined
 *     reads and writes of all threads
 */
public record CleanerSettings(
    boolean enabled, int threads, Duration backoff, long dedupeBufferBytes, double bytesPerSecond) {

  /** Kafka accepts smaller values, but compaction fails unless the keys of a batch fit. */
  private static final long DEDUPE_BUFFER_BYTES_MIN = 16 << 20;

  public CleanerSettings {
    if (threads < 1) {
      throw new IllegalArgumentException(
          "log.cleaner.threads is " + threads + ": it must be at least 1");
    }
    if (backoff.isNegative()) {
      throw new IllegalArgumentException("log.cleaner.backoff.ms is negative");
    }
    if (!(bytesPerSecond > 0)) {
      throw new IllegalArgumentException(
          "log.cleaner.io.max.bytes.per.second is " + bytesPerSecond + ": it must be above 0");
    }
  }

  /** Returns one thread's share of the offset map memory. */
  long dedupeBufferBytesEach() {
    return Math.max(dedupeBufferBytes, DEDUPE_BUFFER_BYTES_MIN) / threads;
  }

  /** Returns one thread's share of the I/O rate limit. */
  double bytesPerSecondEach() {
    return bytesPerSecond / threads;
  }
}

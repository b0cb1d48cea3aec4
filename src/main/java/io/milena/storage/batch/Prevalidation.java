package io.milena.storage.batch;

import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * The evidence that a client's batch has passed {@link BatchValidator#prevalidate}, so that the
 * log's owner need not read its records again. This class is immutable.
 */
public final class Prevalidation {

  private final MemoryRecords records;
  private final LogConfig config;
  private final long maxTimestampMs;

  Prevalidation(MemoryRecords records, LogConfig config, long maxTimestampMs) {
    this.records = records;
    this.config = config;
    this.maxTimestampMs = maxTimestampMs;
  }

  /** Returns false for other records, and after a change of the topic's configuration. */
  @SuppressWarnings("ReferenceEquality") // Equality would compare all bytes.
  boolean appliesTo(MemoryRecords appended, LogConfig current) {
    return appended == records && current.equals(config);
  }

  /** Returns the largest timestamp that the producer gave a record, or -1. */
  long maxTimestampMs() {
    return maxTimestampMs;
  }
}

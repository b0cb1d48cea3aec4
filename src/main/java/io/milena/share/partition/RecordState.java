package io.milena.share.partition;

/** The state of a record that the cursor has passed. */
enum RecordState {
  /** The record is complete. Its entry remains in the table until the table is compacted. */
  REMOVED,
  /** The record waits for its due time, which comes from a header or from a retry backoff. */
  DELAYED,
  /** The record waits for an earlier record with the same key. */
  BLOCKED,
  /** The record can be acquired. */
  READY,
  /** A consumer has acquired the record. */
  LOCKED,
  /** The record will not be delivered again, but that is not replicated yet. */
  COMPLETING,
  /** The record has failed for good and waits for its dead letter to be written. */
  FAILED,
  /** The record has been dead-lettered and blocks its key ({@code share.order.on.failure}). */
  HELD
}

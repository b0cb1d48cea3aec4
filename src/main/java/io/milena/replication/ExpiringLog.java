package io.milena.replication;

import java.io.IOException;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * A replica as the built-in retention sees it, including its records in tiered storage. Times are
 * in milliseconds since the epoch. Implementations are thread-safe, and may block on I/O.
 */
public interface ExpiringLog {

  TopicPartition partition();

  Uuid topicId();

  /** Returns the latest view of the local log. */
  ReplicaView view();

  /** Returns the first offset that clients can read. */
  long startOffset();

  /** Returns whether the topic deletes old records, and no setting specifies after what time. */
  boolean hasBuiltInRetention();

  /**
   * Returns the end of the oldest segments or chunks whose records all have timestamps before a
   * time, or the start offset if there are none.
   *
   * @param bound the highest result that is wanted
   */
  long datedBefore(long timeMs, long bound) throws IOException;

  /**
   * Returns an offset below which the local files prove that all records were committed, and
   * appended before a time. It is 0 if they prove nothing.
   */
  long writtenBefore(long timeMs);

  /** See {@link RemoteLogs#uploadedBefore}. The result is {@code from} unless the log is tiered. */
  long uploadedBefore(long timeMs, long from, long bound) throws IOException;

  /**
   * Deletes the records below an offset, unless this replica no longer leads in the epoch, or its
   * retention is no longer the built-in one. The followers copy the deletion.
   */
  CompletionStage<?> expire(int leaderEpoch, long offset);
}

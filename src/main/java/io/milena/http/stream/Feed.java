package io.milena.http.stream;

import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.RecordBatch;

/** A readable partition, backed by a local replica or by its remote leader. */
public sealed interface Feed permits LocalFeed, RemoteFeed {

  /** The value of an offset that is not known yet. */
  long UNKNOWN = -1;

  TopicPartition partition();

  Uuid topicId();

  /**
   * Returns the exclusive end of the readable offsets as known to this node, or {@link #UNKNOWN}.
   *
   * @param committedOnly whether to return the last stable offset instead of the high watermark
   */
  long end(boolean committedOnly);

  /**
   * Registers a callback that runs, on any thread, whenever new data may be available. It must
   * return quickly.
   */
  void watch(Runnable waker);

  void unwatch(Runnable waker);

  /**
   * An aborted transaction, whose records are skipped.
   *
   * @param firstOffset the first offset of the transaction
   */
  record Aborted(long producerId, long firstOffset) {}

  /**
   * A chunk of batches read from a log.
   *
   * @param from the offset at which the read started; later than requested if retention has deleted
   *     records
   * @param end the offset after the batches, or after a range without records
   * @param aborted the overlapping aborted transactions, ordered by first offset; empty unless
   *     requested
   */
  record Chunk(
      long from, long end, Iterable<? extends RecordBatch> batches, List<Aborted> aborted) {}
}

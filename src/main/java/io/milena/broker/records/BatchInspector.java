package io.milena.broker.records;

import io.milena.storage.batch.AppendOutcome;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * Validates record batches asynchronously before they are appended to the log. Implementations are
 * thread-safe.
 */
public interface BatchInspector {

  /**
   * Returns whether new batches for a partition must be passed to {@link #inspect}. Returns
   * quickly.
   */
  boolean wants(TopicPartition partition);

  /**
   * Validates a batch without blocking.
   *
   * @param then called once with the rejection, or with null if the batch is accepted. For each
   *     partition, callbacks run in the order of the calls.
   */
  void inspect(
      TopicPartition partition,
      MemoryRecords records,
      Consumer<AppendOutcome.@Nullable Rejected> then);
}

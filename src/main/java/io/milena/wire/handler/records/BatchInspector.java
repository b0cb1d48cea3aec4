package io.milena.wire.handler.records;

import io.milena.log.batch.AppendOutcome;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/** Looks into batches before they go to their log, which takes a while. Any thread. */
public interface BatchInspector {

  /** Whether a batch that comes now has to go by {@link #inspect}. Quick. */
  boolean wants(TopicPartition partition);

  /**
   * Looks at a batch, without blocking.
   *
   * @param then told once why it is refused, or null; for each partition in the order of the calls
   */
  void inspect(
      TopicPartition partition,
      MemoryRecords records,
      Consumer<AppendOutcome.@Nullable Rejected> then);
}

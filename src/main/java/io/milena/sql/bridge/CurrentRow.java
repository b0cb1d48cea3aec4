package io.milena.sql.bridge;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The row that the operators of one task are processing. A Flink function cannot drop its row, so
 * it marks the row here, and the {@link OperatorWrapper} discards what the operator emits for it.
 */
public final class CurrentRow {
  private static final ThreadLocal<CurrentRow> OF_THREAD = ThreadLocal.withInitial(CurrentRow::new);

  private @Nullable ConsumerRecord<byte[], byte[]> record;
  private boolean isReported;

  boolean isRetraction;
  boolean isRejected;

  private CurrentRow() {}

  /** Returns the state of the calling task. */
  public static CurrentRow get() {
    return OF_THREAD.get();
  }

  /** Sets the record that the task's source is emitting, or null once it has done so. */
  public void setRecord(@Nullable ConsumerRecord<byte[], byte[]> emitted) {
    record = emitted;
    isReported = false;
  }

  /** Returns the record that the row comes from, or null if another task has read it. */
  public @Nullable ConsumerRecord<byte[], byte[]> record() {
    return record;
  }

  /**
   * Rejects the row, and returns whether it must be reported. A record is reported once, and a
   * retraction was reported when its row was added.
   */
  public boolean reject() {
    boolean isNew = !isRetraction && !isReported;
    isRejected = true;
    isReported = record != null;
    return isNew;
  }
}

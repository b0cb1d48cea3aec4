package io.milena.storage.batch;

import org.apache.kafka.common.record.internal.MemoryRecords;

/** The result of {@link BatchValidator}. */
public sealed interface BatchValidation {

  /**
   * The batches may be appended.
   *
   * @param records the batches to append, which are the original bytes unless the topic requires a
   *     different compression type. Base offsets and leader epochs, which the checksum does not
   *     cover, are not assigned yet.
   * @param batchCount the number of batches
   * @param offsetCount the total number of offsets that the batches occupy
   * @param maxTimestampMs the largest timestamp, or -1 if no record has one
   * @param maxTimestampOffsetDelta the last offset of the batch with the largest timestamp,
   *     relative to the first batch's base offset
   * @param logAppendTimeMs the timestamp written into the batches for LogAppendTime, otherwise -1
   */
  record Valid(
      MemoryRecords records,
      int batchCount,
      int offsetCount,
      long maxTimestampMs,
      int maxTimestampOffsetDelta,
      long logAppendTimeMs)
      implements BatchValidation {}

  /**
   * The batches are invalid.
   *
   * @param outcome the rejection to return
   */
  record Invalid(AppendOutcome.Rejected outcome) implements BatchValidation {}
}

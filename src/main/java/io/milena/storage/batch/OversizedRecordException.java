package io.milena.storage.batch;

import org.apache.kafka.common.errors.RecordTooLargeException;

/** Thrown if a record, or its text, exceeds the {@link io.milena.common.budget.RecordLimits}. */
public final class OversizedRecordException extends RecordTooLargeException {

  /**
   * Creates the exception.
   *
   * @param form the form in which the record is too large, such as "as JSON"
   */
  public OversizedRecordException(long offset, String form, int limitBytes) {
    super(
        "the record at offset %d is too large for this node, because it takes more than %d bytes %s: read it with a Kafka client, or increase MILENA_HEAP"
            .formatted(offset, limitBytes, form));
  }
}

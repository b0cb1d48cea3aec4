package io.milena.link;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.FetchResponse;

/** Selects the batches of a Fetch response that a consumer delivers to its application. */
public final class CommittedRecords {

  private final List<AbortedTransaction> aborted;

  CommittedRecords(PartitionData response) {
    aborted =
        new ArrayList<>(Objects.requireNonNullElse(response.abortedTransactions(), List.of()));
  }

  /** Returns the batches of a response that came from the network. */
  public static MemoryRecords recordsOf(PartitionData response) {
    return (MemoryRecords) FetchResponse.recordsOrFail(response);
  }

  /** Returns false for markers and aborted batches. Each batch must be passed once, in order. */
  boolean isVisible(RecordBatch batch) {
    Predicate<AbortedTransaction> contains =
        transaction ->
            transaction.producerId() == batch.producerId()
                && transaction.firstOffset() <= batch.lastOffset();
    if (batch.isControlBatch()) {
      aborted.removeIf(contains);
    }
    return !batch.isControlBatch()
        && !(batch.isTransactional() && aborted.stream().anyMatch(contains));
  }
}

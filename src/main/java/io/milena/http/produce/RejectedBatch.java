package io.milena.http.produce;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;

/**
 * Handles a batch that the leader rejected as a whole. A single record may be at fault, while the
 * others, possibly from other requests, were only batched with it.
 */
final class RejectedBatch {

  private RejectedBatch() {}

  /**
   * Returns the batches to send instead of the rejected one: the batch without its invalid records
   * (KIP-467), or its two halves if it was too large.
   *
   * @param records the records of the batch, in order
   * @return an empty list if the batch was appended or none of its records can be
   */
  static List<List<Integer>> others(List<Integer> records, PartitionProduceResponse response) {
    Errors error = Errors.forCode(response.errorCode());
    if (records.size() > 1
        && (error == Errors.MESSAGE_TOO_LARGE || error == Errors.RECORD_LIST_TOO_LARGE)) {
      int half = records.size() / 2;
      return List.of(records.subList(0, half), records.subList(half, records.size()));
    }
    if (response.recordErrors().isEmpty()) {
      return List.of();
    }
    Set<Integer> atFault = new HashSet<>();
    response.recordErrors().forEach(each -> atFault.add(each.batchIndex()));
    List<Integer> valid = new ArrayList<>();
    for (int i = 0; i < records.size(); i++) {
      if (!atFault.contains(i)) {
        valid.add(records.get(i));
      }
    }
    return valid.isEmpty() ? List.of() : List.of(valid);
  }

  /** Returns the error message for a record, preferring its own to that of the batch. */
  static String reason(int index, PartitionProduceResponse response) {
    for (BatchIndexAndErrorMessage each : response.recordErrors()) {
      if (each.batchIndex() == index && each.batchIndexErrorMessage() != null) {
        return each.batchIndexErrorMessage();
      }
    }
    return response.errorMessage() == null
        ? Errors.forCode(response.errorCode()).message()
        : response.errorMessage();
  }
}

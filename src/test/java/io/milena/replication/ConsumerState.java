package io.milena.replication;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * The state that a {@code read_committed} consumer derives from a {@link KeyedWorkload}.
 *
 * @param table the newest committed value of each key that is not deleted
 * @param openTransactions the first offset of each producer's open transaction
 */
public record ConsumerState(Map<Byte, Long> table, Map<Long, Long> openTransactions) {

  /** Derives the state from the records between two offsets, of which the second is exclusive. */
  public static ConsumerState of(
      List<? extends RecordBatch> log, long startOffset, long endOffset) {
    List<? extends RecordBatch> batches =
        log.stream()
            .filter(batch -> batch.lastOffset() >= startOffset && batch.baseOffset() < endOffset)
            .toList();
    Transactions transactions = Transactions.of(batches);
    Map<Byte, Long> table = new TreeMap<>();
    for (RecordBatch batch : batches) {
      if (batch.isControlBatch() || !transactions.isVisible(batch)) {
        continue;
      }
      for (Record record : batch) {
        if (record.offset() < startOffset) {
          continue;
        }
        if (record.hasValue()) {
          table.put(record.key().get(), record.value().getLong());
        } else {
          table.remove(record.key().get());
        }
      }
    }
    return new ConsumerState(table, transactions.firstOpenOffsets());
  }

  /**
   * The outcome of the transactions in a sequence of batches.
   *
   * @param committed the base offsets of the batches of committed transactions
   * @param unusedMarkers the offsets of the markers that complete no batch of the sequence
   * @param firstOpenOffsets the first offset of each producer's open transaction
   */
  public record Transactions(
      Set<Long> committed, Set<Long> unusedMarkers, Map<Long, Long> firstOpenOffsets) {

    public static Transactions of(List<? extends RecordBatch> batches) {
      Transactions found = new Transactions(new HashSet<>(), new HashSet<>(), new TreeMap<>());
      Map<Long, List<Long>> open = new HashMap<>();
      for (RecordBatch batch : batches) {
        if (batch.isControlBatch()) {
          for (Record marker : batch) {
            List<Long> completed = open.remove(batch.producerId());
            if (completed == null) {
              found.unusedMarkers.add(marker.offset());
            } else if (ControlRecordType.parse(marker.key()) == ControlRecordType.COMMIT) {
              found.committed.addAll(completed);
            }
          }
        } else if (batch.isTransactional()) {
          open.computeIfAbsent(batch.producerId(), _ -> new ArrayList<>()).add(batch.baseOffset());
        }
      }
      open.forEach((producer, offsets) -> found.firstOpenOffsets.put(producer, offsets.getFirst()));
      return found;
    }

    public boolean isVisible(RecordBatch batch) {
      return !batch.isTransactional() || committed.contains(batch.baseOffset());
    }
  }
}

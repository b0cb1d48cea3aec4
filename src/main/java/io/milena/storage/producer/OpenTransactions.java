package io.milena.storage.producer;

import io.milena.storage.batch.BatchHeader;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Follows which transactions are open while a log is read. This class is not thread-safe. */
public final class OpenTransactions {

  /** A transaction without a marker so far. */
  public record Transaction(long producerId, short producerEpoch, long firstOffset) {}

  private final Map<Long, Transaction> open = new HashMap<>();
  private final long startOffset;

  /** Starts with the transactions of a producer state, at its end offset. */
  public OpenTransactions(ProducerStates state) {
    this.startOffset = state.endOffset();
    for (ActiveProducer each : state.active()) {
      if (each.openTransactionFirstOffset() >= 0) {
        open.put(
            each.producerId(),
            new Transaction(each.producerId(), each.epoch(), each.openTransactionFirstOffset()));
      }
    }
  }

  /** Returns the offset from which the caller must pass all batches, in their order. */
  public long startOffset() {
    return startOffset;
  }

  /** Applies a batch, unless it precedes the {@link #startOffset}. */
  public void onBatch(BatchHeader batch) {
    if (batch.lastOffset() < startOffset) {
      return;
    }
    if (batch.control()) {
      open.remove(batch.producerId());
    } else if (batch.transactional() && batch.recordCount() > 0) {
      // Compaction keeps the empty last batch of a producer even after it has purged the marker.
      Transaction known = open.get(batch.producerId());
      long firstOffset = known == null ? batch.baseOffset() : known.firstOffset();
      open.put(
          batch.producerId(),
          new Transaction(batch.producerId(), batch.producerEpoch(), firstOffset));
    }
  }

  /** Returns the open transactions, the earliest first. */
  public List<Transaction> list() {
    return open.values().stream()
        .sorted(Comparator.comparingLong(Transaction::firstOffset))
        .toList();
  }
}

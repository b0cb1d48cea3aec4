package io.milena.storage.compaction;

import io.milena.storage.segment.TransactionIndex;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * Tracks transactions while compaction reads a log from its start, to determine which batches were
 * aborted and which markers have no remaining records. This corresponds to Kafka's
 * CleanedTransactionMetadata.
 */
final class CompactionTransactions {

  /** The aborted transactions that the scan has not reached yet, ordered by first offset. */
  private final ArrayDeque<TransactionIndex.Entry> ahead;

  private final Map<Long, Aborted> openAborted = new HashMap<>();
  private final Set<Long> openCommitted = new HashSet<>();

  /**
   * Creates a tracker.
   *
   * @param aborted all aborted transactions of the segments to be read, in any order
   */
  CompactionTransactions(List<TransactionIndex.Entry> aborted) {
    List<TransactionIndex.Entry> sorted = new ArrayList<>(aborted);
    sorted.sort(Comparator.comparingLong(TransactionIndex.Entry::firstOffset));
    this.ahead = new ArrayDeque<>(sorted);
  }

  private static final class Aborted {
    final TransactionIndex.Entry entry;
    boolean hasBatches;

    Aborted(TransactionIndex.Entry entry) {
      this.entry = entry;
    }
  }

  /**
   * Processes a data batch. Returns true if it was aborted, so that its records must be dropped.
   */
  boolean onBatch(RecordBatch batch) {
    passTo(batch.lastOffset());
    if (!batch.isTransactional()) {
      return false;
    }
    Aborted aborted = openAborted.get(batch.producerId());
    if (aborted != null) {
      aborted.hasBatches = true;
      return true;
    }
    openCommitted.add(batch.producerId());
    return false;
  }

  /**
   * The result of processing a control batch.
   *
   * @param discardable whether no batch of the transaction remains, so that the marker may be
   *     removed once it expires
   * @param aborted the entry to add to the transaction index of the marker's segment, or null
   */
  record Marker(boolean discardable, TransactionIndex.@Nullable Entry aborted) {}

  /** Processes a control batch. */
  Marker onControlBatch(RecordBatch batch) {
    passTo(batch.lastOffset());
    Iterator<Record> records = batch.iterator();
    if (!records.hasNext()) {
      return new Marker(true, null);
    }
    ControlRecordType type = ControlRecordType.parse(records.next().key());
    if (type == ControlRecordType.ABORT) {
      Aborted aborted = openAborted.remove(batch.producerId());
      return aborted != null && aborted.hasBatches
          ? new Marker(false, aborted.entry)
          : new Marker(true, null);
    }
    if (type == ControlRecordType.COMMIT) {
      return new Marker(!openCommitted.remove(batch.producerId()), null);
    }
    return new Marker(false, null);
  }

  /** Returns whether a transaction has begun whose marker has not been read yet. */
  boolean hasOpen() {
    return !openAborted.isEmpty() || !openCommitted.isEmpty();
  }

  private void passTo(long offset) {
    while (!ahead.isEmpty() && ahead.getFirst().firstOffset() <= offset) {
      TransactionIndex.Entry entry = ahead.removeFirst();
      openAborted.putIfAbsent(entry.producerId(), new Aborted(entry));
    }
  }
}

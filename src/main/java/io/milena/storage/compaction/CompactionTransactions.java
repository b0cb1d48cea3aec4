package io.milena.storage.compaction;

import io.milena.storage.segment.TransactionIndex;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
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

  /**
   * The range of offsets whose aborted transactions are loaded at once, which bounds their heap.
   */
  static final int WINDOW_OFFSETS = 16 * 1024;

  private final AbortedTransactions index;

  /** The loaded transactions that the scan has not reached yet, ordered by first offset. */
  private final ArrayDeque<TransactionIndex.Entry> ahead = new ArrayDeque<>();

  /** The transactions that begin below this offset have been loaded. */
  private long loadedOffset = Long.MIN_VALUE;

  private final Map<Long, Aborted> openAborted = new HashMap<>();
  private final Set<Long> openCommitted = new HashSet<>();

  /** Creates a tracker. It ignores the transactions that end before its first batch. */
  CompactionTransactions(AbortedTransactions index) {
    this.index = index;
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
  boolean onBatch(RecordBatch batch) throws IOException {
    passTo(batch);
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
  Marker onControlBatch(RecordBatch batch) throws IOException {
    passTo(batch);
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

  private void passTo(RecordBatch batch) throws IOException {
    long offset = batch.lastOffset();
    if (offset >= loadedOffset) {
      for (TransactionIndex.Entry entry :
          index.overlapping(batch.baseOffset(), offset + WINDOW_OFFSETS)) {
        if (entry.firstOffset() >= loadedOffset) {
          ahead.add(entry);
        }
      }
      loadedOffset = offset + WINDOW_OFFSETS;
    }
    while (!ahead.isEmpty() && ahead.getFirst().firstOffset() <= offset) {
      TransactionIndex.Entry entry = ahead.removeFirst();
      openAborted.putIfAbsent(entry.producerId(), new Aborted(entry));
    }
  }
}

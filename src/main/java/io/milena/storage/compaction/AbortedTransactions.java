package io.milena.storage.compaction;

import io.milena.storage.segment.TransactionIndex;
import java.io.IOException;
import java.util.List;

/** Looks up the aborted transactions of the log that is being compacted. */
@FunctionalInterface
public interface AbortedTransactions {

  /**
   * Returns the transactions that overlap a range of offsets, ordered by their first offset. Their
   * markers may come long after the range.
   *
   * @param endOffset the exclusive end of the range
   */
  List<TransactionIndex.Entry> overlapping(long startOffset, long endOffset) throws IOException;
}

package io.milena.share.actor;

import io.milena.replication.ReplicaView;
import io.milena.share.AcquiredRange;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.segment.LostRange;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Finds the delivered records that a {@code read_committed} consumer would not see. */
public final class UncommittedRecords {

  private UncommittedRecords() {}

  /**
   * Returns "aborted" or "pending" for each such record, by offset. This may block on a disk.
   *
   * @param ranges at least one range, in offset order
   */
  public static Map<Long, String> find(ReplicaView view, List<AcquiredRange> ranges)
      throws IOException {
    long endOffset = ranges.getLast().lastOffset() + 1;
    List<LostRange> losses = view.log().losses();
    if (endOffset <= view.lastStableOffset()
        && losses.isEmpty()
        && ranges.getFirst().firstOffset() >= view.log().localStartOffset()
        && view.log().abortedTransactions(ranges.getFirst().firstOffset(), endOffset).isEmpty()) {
      return Map.of();
    }
    Map<Long, String> states = new HashMap<>();
    BatchFinder batches = new BatchFinder(view.log(), view.highWatermark(), false);
    for (AcquiredRange range : ranges) {
      for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
        StoredBatch batch = batches.find(offset);
        if (batch == null || !batch.has(BatchLayout.TRANSACTIONAL_FLAG)) {
          continue;
        }
        if (offset >= view.lastStableOffset()
            || losses.stream().anyMatch(loss -> loss.leavesUndecided(batch.baseOffset()))) {
          states.put(offset, "pending");
        } else if (LogScanner.isAborted(view.log(), batch)) {
          states.put(offset, "aborted");
        }
      }
    }
    return Collections.unmodifiableMap(states);
  }
}

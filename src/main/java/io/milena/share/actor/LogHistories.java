package io.milena.share.actor;

import io.milena.replication.ReplicaView;
import io.milena.share.state.LogHistory;
import io.milena.share.state.LogHistory.EpochStart;
import io.milena.storage.segment.LogView;
import java.util.ArrayList;
import java.util.List;

/** Derives a {@link LogHistory} from the view of a leader, without reading a file. */
final class LogHistories {

  /** A truncation goes unnoticed if a group has been idle for more leader changes than this. */
  private static final int EPOCHS_MAX = 1_000;

  private LogHistories() {}

  static LogHistory of(ReplicaView view) {
    LogView log = view.log();
    List<EpochStart> epochs = new ArrayList<>();
    long start = log.logEndOffset();
    epochs.add(new EpochStart(view.leaderEpoch(), start));
    while (start > log.localStartOffset() && epochs.size() < EPOCHS_MAX) {
      int epoch = log.epochAt(start - 1);
      start = firstOffsetOf(log, epoch, start - 1);
      epochs.add(new EpochStart(epoch, start));
    }
    return new LogHistory(epochs, view.highWatermark());
  }

  private static long firstOffsetOf(LogView log, int epoch, long lastOffset) {
    long low = log.localStartOffset();
    long high = lastOffset;
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (log.epochAt(middle) < epoch) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}

package io.milena.storage.segment;

import java.util.ArrayList;
import java.util.List;

/**
 * An immutable list of a log's leader epochs and their start offsets, both in increasing order
 * (KIP-101, KIP-279). It is stored in {@code leader-epoch-checkpoint}.
 *
 * @param regressions the offsets from which the batches have an older epoch than the entries give
 *     them, in increasing order. Epoch -1 ends such a range. Release 0.2.0 writes these batches
 *     after the metadata has been restored from a backup. Only the manifest stores this list.
 */
public record LeaderEpochHistory(List<Entry> entries, List<Entry> regressions) {

  /**
   * The start of a leader epoch.
   *
   * @param epoch the leader epoch, 0 or greater
   * @param startOffset the offset of the first record written in the epoch
   */
  public record Entry(int epoch, long startOffset) {}

  /** A history without epochs. */
  public static final LeaderEpochHistory EMPTY = new LeaderEpochHistory(List.of());

  public LeaderEpochHistory {
    entries = List.copyOf(entries);
    regressions = List.copyOf(regressions);
  }

  /** Creates the history of a log in which the epochs of the batches never decrease. */
  public LeaderEpochHistory(List<Entry> entries) {
    this(entries, List.of());
  }

  /** Returns the latest epoch, or -1 if there is none. */
  public int latestEpoch() {
    return entries.isEmpty() ? -1 : entries.getLast().epoch();
  }

  /** Returns the epoch in which the record at an offset was written, or -1 if it is unknown. */
  public int epochAt(long offset) {
    return epochAt(entries, offset);
  }

  /** Returns the epoch in the header of the batch at an offset, or -1 if it is unknown. */
  public int batchEpochAt(long offset) {
    int older = epochAt(regressions, offset);
    return older >= 0 ? older : epochAt(offset);
  }

  private static int epochAt(List<Entry> entries, long offset) {
    int after = 0; // The index of the first epoch that starts after the offset.
    for (int end = entries.size(); after < end; ) {
      int middle = (after + end) >>> 1;
      if (entries.get(middle).startOffset() <= offset) {
        after = middle + 1;
      } else {
        end = middle;
      }
    }
    return after == 0 ? -1 : entries.get(after - 1).epoch();
  }

  /**
   * Returns the largest known epoch that is at most {@code epoch}, with its exclusive end offset.
   *
   * @param logEndOffset the end offset of the latest epoch
   */
  public LogView.EpochEnd endOf(int epoch, long logEndOffset) {
    if (epoch < 0) {
      return new LogView.EpochEnd(-1, -1);
    }
    if (epoch == latestEpoch()) {
      return new LogView.EpochEnd(epoch, logEndOffset);
    }
    if (entries.isEmpty() || epoch > latestEpoch()) {
      // The epoch has never been seen, so its end offset is unknown.
      return new LogView.EpochEnd(-1, -1);
    }
    for (int i = entries.size() - 2; i >= 0; i--) {
      if (entries.get(i).epoch() <= epoch) {
        return new LogView.EpochEnd(entries.get(i).epoch(), entries.get(i + 1).startOffset());
      }
    }
    // The epoch predates the history. Like Kafka, return it with the first known offset.
    return new LogView.EpochEnd(epoch, entries.getFirst().startOffset());
  }

  /**
   * Returns a history with an epoch added. Adding the latest epoch again has no effect. Conflicting
   * entries, at or above the new epoch or offset, are removed.
   */
  public LeaderEpochHistory with(int epoch, long startOffset) {
    if (epoch < 0 || (epoch == latestEpoch() && entries.getLast().startOffset() <= startOffset)) {
      return this;
    }
    List<Entry> retained = new ArrayList<>(entries.size() + 1);
    for (Entry entry : entries) {
      if (entry.epoch() < epoch && entry.startOffset() < startOffset) {
        retained.add(entry);
      }
    }
    retained.add(new Entry(epoch, startOffset));
    return new LeaderEpochHistory(retained, below(regressions, startOffset));
  }

  /** Returns a history that includes a batch at the end of the log, whose epoch may be older. */
  public LeaderEpochHistory withBatch(int epoch, long baseOffset) {
    LeaderEpochHistory history = epoch > latestEpoch() ? with(epoch, baseOffset) : this;
    int older = epoch < latestEpoch() ? epoch : -1;
    if (epoch < 0 || older == epochAt(history.regressions, baseOffset)) {
      return history;
    }
    List<Entry> extended = new ArrayList<>(history.regressions);
    extended.add(new Entry(older, baseOffset));
    return new LeaderEpochHistory(history.entries, extended);
  }

  /** Returns a history without the epochs that start at or after an offset. */
  public LeaderEpochHistory truncatedToEnd(long endOffset) {
    return new LeaderEpochHistory(below(entries, endOffset), below(regressions, endOffset));
  }

  private static List<Entry> below(List<Entry> entries, long endOffset) {
    return entries.isEmpty() || entries.getLast().startOffset() < endOffset
        ? entries
        : entries.stream().filter(entry -> entry.startOffset() < endOffset).toList();
  }

  /** Returns a history that starts at an offset, with the epoch that was current at that offset. */
  public LeaderEpochHistory truncatedFromStart(long startOffset) {
    return new LeaderEpochHistory(from(entries, startOffset), from(regressions, startOffset));
  }

  private static List<Entry> from(List<Entry> entries, long startOffset) {
    if (entries.isEmpty() || entries.getFirst().startOffset() >= startOffset) {
      return entries;
    }
    List<Entry> retained = new ArrayList<>();
    int inForce = epochAt(entries, startOffset);
    if (inForce >= 0) {
      retained.add(new Entry(inForce, startOffset));
    }
    for (Entry entry : entries) {
      if (entry.startOffset() > startOffset) {
        retained.add(entry);
      }
    }
    return retained;
  }
}

package io.milena.storage.segment;

import java.util.ArrayList;
import java.util.List;

/**
 * An immutable list of a log's leader epochs and their start offsets, both in increasing order
 * (KIP-101, KIP-279). The manifest of the log stores it.
 */
public record LeaderEpochHistory(List<Entry> entries) {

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
  }

  /** Returns the latest epoch, or -1 if there is none. */
  public int latestEpoch() {
    return entries.isEmpty() ? -1 : entries.getLast().epoch();
  }

  /** Returns the epoch in which the record at an offset was written, or -1 if it is unknown. */
  public int epochAt(long offset) {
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
   * Returns the start of the first epoch that starts after an offset, or {@code Long.MAX_VALUE}.
   */
  public long nextStartAfter(long offset) {
    return entries.stream()
        .mapToLong(Entry::startOffset)
        .filter(start -> start > offset)
        .findFirst()
        .orElse(Long.MAX_VALUE);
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
    return new LeaderEpochHistory(retained);
  }

  /** Returns a history without the epochs that start at or after an offset. */
  public LeaderEpochHistory truncatedToEnd(long endOffset) {
    return entries.isEmpty() || entries.getLast().startOffset() < endOffset
        ? this
        : new LeaderEpochHistory(
            entries.stream().filter(entry -> entry.startOffset() < endOffset).toList());
  }

  /** Returns a history that starts at an offset, with the epoch that was current at that offset. */
  public LeaderEpochHistory truncatedFromStart(long startOffset) {
    if (entries.isEmpty() || entries.getFirst().startOffset() >= startOffset) {
      return this;
    }
    List<Entry> retained = new ArrayList<>();
    int inForce = epochAt(startOffset);
    if (inForce >= 0) {
      retained.add(new Entry(inForce, startOffset));
    }
    for (Entry entry : entries) {
      if (entry.startOffset() > startOffset) {
        retained.add(entry);
      }
    }
    return new LeaderEpochHistory(retained);
  }
}

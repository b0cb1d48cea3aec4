package io.milena.share.partition;

import io.milena.metadata.config.group.ShareGroupConfig;
import io.milena.share.AcquireLimits;
import io.milena.share.AcquiredRange;
import io.milena.share.Acquisition;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Decides which ready records fit into one acquisition. */
final class Selection {

  private final RecordTable table;
  private final ShareGroupConfig config;
  private final AcquireLimits limits;
  private final OffsetQueue offsets = new OffsetQueue();

  /** The bound that applies even within a batch. */
  private int recordsMax;

  private boolean hasSuspect;
  private long bytes;
  private int lastIndex = -1;

  /**
   * @param freeLocks the number of records that the partition may still lock
   */
  Selection(RecordTable table, ShareGroupConfig config, AcquireLimits limits, int freeLocks) {
    this.table = table;
    this.config = config;
    this.limits = limits;
    int groupMax = Math.min(freeLocks, config.maxRecordsPerFetch());
    this.recordsMax = limits.isStrict() ? Math.min(groupMax, limits.maxRecords()) : groupMax;
  }

  /** Adds a record if the limits allow it, and returns whether they do. */
  boolean offer(int index) {
    int count = offsets.size();
    boolean isEmpty = count == 0 && limits.isFirst();
    int sizeMax =
        RetryRules.deliverySizeMax(config, table.deliveryCount(index), limits.maxRecords());
    boolean isSuspect = sizeMax != Integer.MAX_VALUE;
    // A suspect record is not combined with the records of other partitions either.
    if (count >= Math.min(recordsMax, sizeMax) || (isSuspect && !limits.isFirst())) {
      return false;
    }
    if (!continuesBatch(index)
        && !isEmpty
        && (count >= limits.maxRecords() || bytes + unitBytes(index) > limits.maxBytes())) {
      return false;
    }
    recordsMax = Math.min(recordsMax, sizeMax);
    hasSuspect |= isSuspect;
    bytes += table.sizeBytes(index);
    lastIndex = index;
    offsets.add(table.offset(index));
    return true;
  }

  private boolean continuesBatch(int index) {
    return !limits.isStrict() && lastIndex >= 0 && table.nextInBatch(lastIndex) == index;
  }

  /** Returns the size of a record, and of the ready records that would be acquired with it. */
  private long unitBytes(int index) {
    long total = table.sizeBytes(index);
    // Only the first record of a batch looks ahead, so that each record is counted once.
    if (!limits.isStrict() && table.has(index, RecordTable.STARTS_BATCH)) {
      for (int next = table.nextInBatch(index);
          next >= 0 && table.state(next) == RecordState.READY;
          next = table.nextInBatch(next)) {
        total += table.sizeBytes(next);
      }
    }
    return total;
  }

  /** Returns the result, after the selected records have been locked. */
  Acquisition toAcquisition() {
    if (offsets.isEmpty()) {
      return new Acquisition(List.of(), limits);
    }
    long[] sorted = offsets.toArray();
    Arrays.sort(sorted);
    List<AcquiredRange> ranges = new ArrayList<>();
    int from = 0;
    while (from < sorted.length) {
      int deliveryCount = table.deliveryCount(table.indexOf(sorted[from]));
      int to = from + 1;
      while (to < sorted.length
          && sorted[to] == sorted[to - 1] + 1
          && table.deliveryCount(table.indexOf(sorted[to])) == deliveryCount
          && (to - from < limits.rangeSize()
              || !table.has(table.indexOf(sorted[to]), RecordTable.STARTS_BATCH))) {
        to++;
      }
      ranges.add(new AcquiredRange(sorted[from], sorted[to - 1], deliveryCount));
      from = to;
    }
    return new Acquisition(
        ranges,
        new AcquireLimits(
            hasSuspect
                ? 0
                : Math.min(limits.maxRecords(), config.maxRecordsPerFetch()) - sorted.length,
            (int) Math.max(0, limits.maxBytes() - bytes),
            limits.isStrict() || config.maxRecordsPerFetch() != Integer.MAX_VALUE,
            false,
            limits.rangeSize()));
  }
}

package io.milena.share.state;

import io.milena.broker.monitor.share.SkipCounts;
import java.util.List;

/**
 * The durable state of a share-partition.
 *
 * @param stateEpoch increases whenever the state is initialized, reset or deleted
 * @param startOffset the offset below which all records are complete. It may be below the log
 *     start.
 * @param ranges sorted and disjoint; the offsets between them have never been delivered
 */
public record ShareState(
    int stateEpoch, long startOffset, List<StateRange> ranges, SkipCounts skipped) {

  /** The maximum size of {@link PackedRanges}, with which a snapshot fits into one batch. */
  public static final int PACKED_BYTES_MAX = 16_000_000;

  /** The start offset of a share-partition that has no state. */
  public static final long NO_OFFSET = -1;

  /** Creates a state in which no record has been skipped. */
  public ShareState(int stateEpoch, long startOffset, List<StateRange> ranges) {
    this(stateEpoch, startOffset, ranges, SkipCounts.NONE);
  }
}

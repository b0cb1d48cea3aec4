package io.milena.share.state;

import java.util.List;

/**
 * Consecutive offsets of a share-partition that have the same state.
 *
 * @param lastOffset the last offset, inclusive
 * @param deliveryCount the number of delivery attempts, at most {@link Short#MAX_VALUE}
 * @param dueAtMs the wall-clock time before which the records are not delivered, or 0 for none. In
 *     the state ARCHIVING, it is a code for how they failed.
 */
public record StateRange(
    long firstOffset, long lastOffset, DeliveryState state, int deliveryCount, long dueAtMs) {

  public StateRange {
    if (firstOffset < 0
        || lastOffset < firstOffset
        || deliveryCount < 0
        || deliveryCount > Short.MAX_VALUE) {
      throw new IllegalArgumentException(
          "Invalid range %d-%d with delivery count %d"
              .formatted(firstOffset, lastOffset, deliveryCount));
    }
  }

  StateRange withOffsets(long first, long last) {
    return new StateRange(first, last, state, deliveryCount, dueAtMs);
  }

  /** Returns whether the other range directly follows this one and has the same state. */
  boolean mergesWith(StateRange next) {
    return lastOffset + 1 == next.firstOffset
        && state == next.state
        && deliveryCount == next.deliveryCount
        && dueAtMs == next.dueAtMs;
  }

  /** Returns the number of completed offsets in disjoint ranges. */
  static long completeCount(List<StateRange> ranges) {
    long count = 0;
    for (StateRange range : ranges) {
      count += range.state.isComplete() ? range.lastOffset - range.firstOffset + 1 : 0;
    }
    return count;
  }
}

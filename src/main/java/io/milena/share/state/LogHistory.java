package io.milena.share.state;

import java.util.List;

/**
 * Shows which offsets of a new leader's log may no longer hold the records that the stored state
 * describes, because an unclean election has truncated the log (see KIP-320).
 *
 * @param epochs the first offsets of the latest leader epochs, including the leader's own, which
 *     starts at the log end offset at the latest
 * @param highWatermark the leader's high watermark
 */
public record LogHistory(List<EpochStart> epochs, long highWatermark) {

  /** The history of a leader that reports none. */
  public static final LogHistory UNKNOWN = new LogHistory(List.of(), -1);

  /** The first offset that a leader epoch has in the log. */
  public record EpochStart(int leaderEpoch, long offset) {}

  /**
   * Returns the offset from which all records were or will be written after a leader epoch, or
   * {@link Long#MAX_VALUE} if that is unknown.
   */
  public long endOf(int leaderEpoch) {
    return epochs.stream()
        .filter(epoch -> epoch.leaderEpoch() > leaderEpoch)
        .mapToLong(EpochStart::offset)
        .min()
        .orElse(Long.MAX_VALUE);
  }
}

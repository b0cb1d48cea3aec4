package io.milena.share.partition;

import io.milena.share.state.ShareState;

/**
 * Limits on the size of the state of a share-partition.
 *
 * @param readAheadBytes the estimated size of the packed ranges at which the cursor stops
 * @param deliveryBytes the size at which only the oldest records are delivered, because completing
 *     any other could add a range. It leaves a margin for the records that are locked at the time.
 * @param keyQueue the number of records that wait in memory for one key, at least 1
 */
public record StateLimits(int readAheadBytes, int deliveryBytes, int keyQueue) {

  /** The limits with which a snapshot fits into one batch. */
  public static final StateLimits DEFAULT =
      new StateLimits(ShareState.PACKED_BYTES_MAX / 5 * 4, ShareState.PACKED_BYTES_MAX / 8 * 7, 64);
}

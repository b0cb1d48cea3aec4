package io.milena.share.actor;

import io.milena.share.SharePartitionKey;
import java.util.function.LongSupplier;

/** A request that waits for records. Its methods are called on any thread, and must not block. */
public interface Waiter {

  /** Returns whether the request is still waiting. */
  boolean isWaiting();

  /**
   * Returns whether a node decompresses the records for this request, so that their full size
   * counts.
   */
  default boolean decompresses() {
    return false;
  }

  /**
   * Returns whether the request wants the records of a share-partition now, or waits for more.
   *
   * @param availableBytes estimates the size of the records that could be acquired
   */
  default boolean accepts(SharePartitionKey key, LongSupplier availableBytes) {
    return true;
  }

  /**
   * Reports that a share-partition may have records. Only one request is woken at a time, so it
   * must then call either {@link SharePartitions#acquire} or {@link SharePartitions#wakeNext}.
   */
  void wake(SharePartitionKey key);
}

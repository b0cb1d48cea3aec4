package io.milena.share.actor;

import io.milena.share.state.SharePartitionKey;

/** A request that waits for records. Its methods are called on any thread, and must not block. */
public interface Waiter {

  /** Returns whether the request is still waiting. */
  boolean isWaiting();

  /**
   * Reports that a share-partition may have records. Only one request is woken at a time, so it
   * must then call either {@link SharePartitions#acquire} or {@link SharePartitions#wakeNext}.
   */
  void wake(SharePartitionKey key);
}

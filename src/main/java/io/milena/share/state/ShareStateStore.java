package io.milena.share.state;

import io.milena.share.SharePartitionKey;
import java.util.concurrent.CompletableFuture;

/**
 * Gives access to the state of all share-partitions from any node. Implementations are thread-safe.
 * Futures complete on any thread, and fail with Kafka's {@code ApiException}s.
 *
 * <p>The group coordinator supplies a higher state epoch with each initialization, reset and
 * deletion, so that a late request cannot undo a newer one. If these calls fail with {@code
 * FencedStateEpochException}, {@link #summary} tells the epoch to exceed. They are idempotent, are
 * flushed to disk, and are retried for a few seconds before they fail with a retriable error.
 */
public interface ShareStateStore {

  /** Returns a writer for one activation of a share-partition on its leader. It does no I/O. */
  ShareStateWriter writer(SharePartitionKey key, int leaderEpoch);

  /** Reads the summary without changing anything. It is retried for a few seconds. */
  CompletableFuture<ShareStateSummary> summary(SharePartitionKey key);

  /**
   * Reads the state without fencing its writer, so the result may already be outdated. Its start
   * offset is {@link ShareState#NO_OFFSET} if there is no state. It is retried for a few seconds.
   */
  CompletableFuture<ShareState> read(SharePartitionKey key);

  /** Creates the state unless it exists. The topic must exist in this node's metadata. */
  CompletableFuture<Void> initialize(SharePartitionKey key, int stateEpoch, long startOffset);

  /** Creates or replaces the state, which fences its writer. */
  CompletableFuture<Void> reset(SharePartitionKey key, int stateEpoch, long startOffset);

  /** Deletes the state, which fences its writer. */
  CompletableFuture<Void> delete(SharePartitionKey key, int stateEpoch);
}

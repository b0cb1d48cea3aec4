package io.milena.share.state;

import io.milena.broker.monitor.share.SkipCounts;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The exclusive writer of a share-partition's state. Each call is retried until it succeeds, the
 * writer is fenced, or it is closed. At most one call may be in flight.
 *
 * <p>A call fails with {@code FencedLeaderEpochException} if a newer leader has opened the state,
 * and with {@code FencedStateEpochException} if the state was reset, deleted or opened again. The
 * caller must then discard what it knows about the share-partition.
 */
public interface ShareStateWriter {

  /**
   * How long after the start of a successful call no later leader finishes opening the state. A
   * leader that delivers only within this time therefore never delivers a record that was
   * acknowledged to its successor.
   */
  long LEASE_MS = 1_000;

  /**
   * Fences all earlier writers, reads the state, and waits for the lease of an earlier leader to
   * end. This must be the first call. It fails with {@code GroupIdNotFoundException} if the
   * share-partition has no state.
   *
   * @param log reveals which offsets were truncated. Their state is dropped.
   */
  CompletableFuture<ShareState> open(LogHistory log);

  /**
   * Makes the next writes in a later epoch of the same leader, whose log must still have all
   * records. They are fenced if another leader has opened the state in between.
   *
   * @return false if the cluster's formats do not allow this, so that the state must be reloaded
   */
  boolean continueIn(int leaderEpoch);

  /**
   * Overwrites the given offsets, with later ranges taking precedence, and discards everything
   * below the start offset. It completes once the change is replicated, and flushed if the topic
   * has {@code durability=fsync}. It fails with {@code PolicyViolationException}, without any
   * effect, if the state would exceed {@link ShareState#PACKED_BYTES_MAX}.
   *
   * @param skipped the new counts, which include those that {@link #open} returned
   */
  CompletableFuture<Void> write(long startOffset, List<StateRange> ranges, SkipCounts skipped);

  /** Stops retrying and cancels the call in flight, which may still take effect. */
  void close();
}

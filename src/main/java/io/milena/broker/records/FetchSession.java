package io.milena.broker.records;

import java.util.SequencedMap;

/**
 * An incremental fetch session (KIP-227). It caches the partitions that a client reads, so that
 * requests and responses contain only changes. It is used by one request at a time and is guarded
 * by its own monitor.
 */
final class FetchSession {

  /** Epoch of a request that starts a session. */
  static final int INITIAL_EPOCH = 0;

  /** Epoch of a request outside any session. */
  static final int FINAL_EPOCH = -1;

  /**
   * The heap of a partition's state, key, topic ID, listener and map entries, without its topic's
   * name.
   */
  private static final int PARTITION_BYTES = 252;

  /** The heap of a partition's slots in the hash tables, which never shrink. */
  private static final int SLOT_BYTES = 36;

  /** Permissions and the contact with the quorum can change without an event. */
  private static final long REVIEW_INTERVAL_NANOS = 1_000_000_000;

  final int id;
  final String tenant;
  final boolean usesTopicIds;
  final SequencedMap<FetchPartitionState.Key, FetchPartitionState> partitions;
  final FetchWatch watch = new FetchWatch();

  /** The epoch that the next request must carry. */
  int nextEpoch = 1;

  /** Monotonic time of the last use, for eviction. */
  volatile long lastUsedNanos;

  /** The bytes for which the tenant is charged. It is guarded by the {@link FetchSessions}. */
  long chargedBytes;

  private int partitionsMax;
  private long reviewedIndex = -1;
  private long reviewedNanos;

  FetchSession(
      int id,
      String tenant,
      boolean usesTopicIds,
      SequencedMap<FetchPartitionState.Key, FetchPartitionState> partitions,
      long nowNanos) {
    this.id = id;
    this.tenant = tenant;
    this.usesTopicIds = usesTopicIds;
    this.partitions = partitions;
    this.lastUsedNanos = nowNanos;
    partitions.values().forEach(watch::markPending);
  }

  /**
   * Returns whether the current request must examine all partitions, and not only the pending ones.
   *
   * @param metadataIndex the applied index of the current metadata image
   */
  boolean startsReview(long metadataIndex) {
    if (metadataIndex == reviewedIndex && lastUsedNanos - reviewedNanos < REVIEW_INTERVAL_NANOS) {
      return false;
    }
    reviewedIndex = metadataIndex;
    reviewedNanos = lastUsedNanos;
    return true;
  }

  /** Returns the estimated heap of the partitions. It takes time for each of them. */
  long measureBytes() {
    partitionsMax = Math.max(partitionsMax, partitions.size());
    long bytes = (long) partitionsMax * SLOT_BYTES;
    for (FetchPartitionState.Key key : partitions.keySet()) {
      bytes += PARTITION_BYTES + 2L * key.topic().length();
    }
    return bytes;
  }

  /** Advances the epoch. It wraps around to 1, because 0 and -1 are reserved. */
  void advanceEpoch() {
    nextEpoch = nextEpoch == Integer.MAX_VALUE ? 1 : nextEpoch + 1;
  }
}

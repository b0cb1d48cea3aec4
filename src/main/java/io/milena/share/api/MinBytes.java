package io.milena.share.api;

import io.milena.share.SharePartitionKey;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Applies {@code fetch.min.bytes} to one ShareFetch request. The request acquires nothing until its
 * partitions together have enough, so no lock runs while it waits. This class is thread-safe.
 */
final class MinBytes {

  private final int minBytes;

  /** The bytes that each partition has offered while the request was waiting for more. */
  private final Map<SharePartitionKey, Long> declined = new LinkedHashMap<>(0);

  private long totalBytes;
  private volatile boolean isReached;

  MinBytes(int minBytes) {
    this.minBytes = minBytes;
    this.isReached = minBytes <= 1;
  }

  /** Records what a partition offers, and returns whether the request may acquire records now. */
  boolean offer(SharePartitionKey key, LongSupplier availableBytes) {
    return isReached || add(key, availableBytes.getAsLong());
  }

  private synchronized boolean add(SharePartitionKey key, long bytes) {
    Long before = declined.remove(key);
    totalBytes += bytes - (before == null ? 0 : before);
    if (totalBytes >= minBytes) {
      isReached = true;
    } else if (bytes > 0 && !isReached) {
      declined.put(key, bytes);
    }
    return isReached;
  }

  /** Stops waiting for more bytes. */
  void waive() {
    isReached = true;
  }

  /** Returns once the partitions that must be visited again because the wait is over. */
  synchronized List<SharePartitionKey> takeDeclined() {
    if (!isReached || declined.isEmpty()) {
      return List.of();
    }
    List<SharePartitionKey> keys = List.copyOf(declined.keySet());
    declined.clear();
    return keys;
  }
}

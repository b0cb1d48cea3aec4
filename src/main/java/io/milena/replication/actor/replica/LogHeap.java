package io.milena.replication.actor.replica;

import io.milena.common.budget.HeapAccount;
import io.milena.common.budget.HeapPart;
import io.milena.common.budget.StateAccount;
import io.milena.storage.PartitionLog;

/**
 * Counts the producer state, the sealed segments, the past leader epochs and the index buffers of
 * one replica. A leader admits producers by its own heap, so a follower must notice when they do
 * not fit in its heap. It is confined to the replica's actor.
 */
final class LogHeap {

  /** The heap of a segment, which does not depend on its size. */
  private static final long SEGMENT_BYTES = 400;

  private static final long EPOCH_BYTES = 28;

  private final StateAccount account;
  private final HeapAccount indexAccount;
  private long indexBytes;

  /** Whether the index buffers have grown although the node had no room for that. */
  private boolean isIndexOverdrawn;

  private long producerBytes;
  private long countedBytes;

  /** Whether the producer state has grown although the node had no room for that. */
  private boolean isOverdrawn;

  LogHeap(StateAccount account) {
    this.account = account;
    this.indexAccount = account.memory().account(HeapPart.INDEX_ENTRIES);
  }

  /** Counts the current size of the log's state. */
  void count(PartitionLog log) {
    long producers = log.producerHeapBytes();
    long pastEpochs = Math.max(0, log.epochCount() - 1);
    set(producers + (log.segmentCount() - 1) * SEGMENT_BYTES + pastEpochs * EPOCH_BYTES);
    isOverdrawn |= producers > producerBytes && account.loadableBytes() < 0;
    producerBytes = producers;
    setIndex(log.indexHeapBytes());
  }

  private void setIndex(long bytes) {
    if (bytes != indexBytes) {
      indexAccount.add(bytes - indexBytes);
      isIndexOverdrawn = bytes > indexBytes && indexAccount.isReachedBy(indexAccount.heldBytes());
      indexBytes = bytes;
    }
  }

  /** Returns true once after the index buffers have grown beyond the node's budget for them. */
  boolean mustShrinkIndexes() {
    boolean mustShrink = isIndexOverdrawn;
    isIndexOverdrawn = false;
    return mustShrink;
  }

  /** Stops counting the log. */
  void release() {
    set(0);
    setIndex(0);
  }

  private void set(long bytes) {
    if (bytes != countedBytes) {
      account.add(bytes - countedBytes);
      countedBytes = bytes;
    }
  }

  /** Returns whether the replica must stop copying batches until the node has room again. */
  boolean isFull() {
    isOverdrawn = isOverdrawn && account.loadableBytes() < 0;
    return isOverdrawn;
  }
}

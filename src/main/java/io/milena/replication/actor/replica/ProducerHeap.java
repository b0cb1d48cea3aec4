package io.milena.replication.actor.replica;

import io.milena.common.budget.StateAccount;

/**
 * Counts the producer state of one replica. A leader admits producers by its own heap, so a
 * follower must notice when they do not fit in its heap. It is confined to the replica's actor.
 */
final class ProducerHeap {

  private final StateAccount account;
  private long countedBytes;

  /** Whether the state has grown although the node had no room for that. */
  private boolean isOverdrawn;

  ProducerHeap(StateAccount account) {
    this.account = account;
  }

  /** Counts the current size of the state. */
  void count(long bytes) {
    if (bytes != countedBytes) {
      account.add(bytes - countedBytes);
      isOverdrawn |= bytes > countedBytes && account.loadableBytes() < 0;
      countedBytes = bytes;
    }
  }

  /** Returns whether the replica must stop copying batches until the node has room again. */
  boolean isFull() {
    isOverdrawn = isOverdrawn && account.loadableBytes() < 0;
    return isOverdrawn;
  }
}

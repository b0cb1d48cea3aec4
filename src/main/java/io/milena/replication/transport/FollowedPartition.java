package io.milena.replication.transport;

import io.milena.replication.Replica;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The fetch state of a partition in a {@link FollowerLink}, including the position last sent to its
 * leader. A new instance is created each time the partition is added to a link. Except for {@link
 * #marked} and {@link #removed}, it is confined to the link's thread.
 */
final class FollowedPartition {
  static final int NO_HANDLE = -1;

  final Replica replica;

  /** Whether it is in the link's queue of partitions to check. */
  final AtomicBoolean marked = new AtomicBoolean();

  /** Set when the link must stop fetching the partition. */
  volatile boolean removed;

  /** Set when the link has added the partition. */
  boolean added;

  /** The partition's handle on the current connection. */
  int handle = NO_HANDLE;

  /** Whether a position has been sent on this connection. The following fields hold it. */
  boolean positionSent;

  byte version;
  int sentLeaderEpoch;
  long sentLogStartOffset;
  long sentLogEndOffset;
  int sentNewestEpoch;
  long sentDurableEndOffset;

  /**
   * The number of responses that the replica is still processing, during which its next position is
   * unknown.
   */
  int pendingResponses;

  /** Whether the leader is waiting for a position, even an unchanged one. */
  boolean mustSendPosition;

  /** Whether the partition is backing off, during which no position is sent. */
  boolean pausing;

  /** Whether the last response could not be applied and the failure has been logged. */
  boolean failing;

  FollowedPartition(Replica replica) {
    this.replica = replica;
  }

  /** Resets the per-connection state. */
  void forgetConnection() {
    handle = NO_HANDLE;
    positionSent = false;
    mustSendPosition = false;
  }

  @Override
  public String toString() {
    return replica.partition().toString();
  }
}

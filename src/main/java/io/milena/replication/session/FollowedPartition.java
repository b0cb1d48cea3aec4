package io.milena.replication.session;

import io.milena.replication.Replica;
import io.milena.replication.stream.FollowerStream;
import org.jspecify.annotations.Nullable;

/**
 * A partition in a {@link FollowerSession}. A new instance is created each time the partition is
 * added to a session. Except for {@link #isRemoved}, it is confined to the session's loop.
 */
final class FollowedPartition extends MarkedPartitions.Member {

  final Replica replica;

  /** Set when the session must stop fetching the partition. */
  volatile boolean isRemoved;

  /** The latest stream on the current connection, which has the partition's handle. */
  @Nullable FollowerStream stream;

  /** The number of responses that the replica is processing, also from earlier connections. */
  int pendingResponses;

  /** Whether the last response could not be applied and the failure has been logged. */
  boolean isFailing;

  FollowedPartition(Replica replica) {
    this.replica = replica;
  }

  @Override
  public String toString() {
    return replica.partition().toString();
  }
}

package io.milena.replication.session;

import io.milena.replication.Replica;
import io.milena.replication.stream.LeaderStream;
import io.milena.replication.stream.ReplicaFetchRequest;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.jspecify.annotations.Nullable;

/**
 * A partition in a {@link LeaderSession}. It listens to the replica's views, and is otherwise
 * confined to the session's loop.
 */
final class ServedPartition extends MarkedPartitions.Member implements Runnable {

  private final MarkedPartitions<ServedPartition> marked;
  final int handle;
  final Uuid topicId;
  final int partition;

  /** The local replica, or null if there is none. */
  @Nullable Replica replica;

  /** The latest stream that the follower has opened. */
  @Nullable LeaderStream stream;

  /** The read of its next records, from its start until its result is sent or discarded. */
  @Nullable PartitionRead read;

  ServedPartition(MarkedPartitions<ServedPartition> marked, ReplicaFetchRequest.Add add) {
    this.marked = marked;
    this.handle = add.handle();
    this.topicId = add.topicId();
    this.partition = add.partition();
  }

  LeaderStream requireStream() {
    if (stream == null) {
      throw new InvalidRequestException("handle " + handle + " has no stream to acknowledge");
    }
    return stream;
  }

  /** Removes and returns the read if it has finished, and otherwise returns null. */
  @Nullable PartitionRead takeFinishedRead() {
    PartitionRead finished = read;
    if (finished == null || !finished.isDone()) {
      return null;
    }
    read = null;
    return finished;
  }

  /** Moves the view listener to the given local replica, if there is one. */
  @SuppressWarnings("ReferenceEquality") // Replicas are compared by identity.
  void follow(@Nullable Replica now) {
    Replica before = replica;
    if (now == before) {
      return;
    }
    if (before != null) {
      before.removeListener(this);
    }
    replica = now;
    if (now != null) {
      now.addListener(this);
    }
  }

  /** Stops serving the partition in this session. */
  void end() {
    stream = null;
    follow(null);
  }

  /** Called from any thread when the replica has published a view, or a read has finished. */
  @Override
  public void run() {
    marked.add(this);
  }

  @Override
  public String toString() {
    Replica current = replica;
    return current == null ? topicId + "-" + partition : current.partition().toString();
  }
}

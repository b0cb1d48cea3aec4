package io.milena.replication.stream;

import io.milena.replication.ReplicaView;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * A message from a follower's node to a leader's node. It contains only what has changed.
 *
 * @param hello requests all responses of a connection in its first request. It is null in the later
 *     requests, which are one-way <em>updates</em>.
 * @param nodeEpoch the epoch of the follower's registration
 * @param receivedResponses the number of responses that have arrived on this connection
 * @param entries the changes, which are processed in order
 */
public record ReplicaFetchRequest(
    @Nullable Hello hello, long nodeEpoch, long receivedResponses, List<Entry> entries) {

  /** The cluster and the nodes between which the follower intends to connect. */
  public record Hello(Uuid clusterId, int leaderId, int followerId, Limits limits) {}

  /**
   * The limits of each response. A single batch may exceed both sizes.
   *
   * @param maxWaitMs the time after which the leader responds although it has nothing to send
   * @param maxBytes the maximum size of all records
   * @param partitionMaxBytes the maximum size of the records of one partition
   */
  public record Limits(int maxWaitMs, int maxBytes, int partitionMaxBytes) {}

  /**
   * The state of a follower's log, which acknowledges all records below its end.
   *
   * @param leaderEpoch the epoch in which the replica follows
   * @param checkedStartOffset see {@link ReplicaView#checkedStartOffset}; at most the log end
   *     offset
   * @param justifiedStartOffset see {@link io.milena.storage.segment.LogView#justifiedStartOffset}
   * @param durableEndOffset from 0 to the log end offset
   */
  public record Position(
      int leaderEpoch,
      long checkedStartOffset,
      long justifiedStartOffset,
      LogEnd end,
      long durableEndOffset) {

    static Position of(ReplicaView view) {
      LogEnd end = LogEnd.of(view.log());
      return new Position(
          view.leaderEpoch(),
          Math.min(view.checkedStartOffset(), end.offset()),
          view.log().justifiedStartOffset(),
          end,
          Math.min(view.durableEndOffset(), end.offset()));
    }
  }

  /** A change of one partition. */
  public sealed interface Entry {

    /** Returns the small number that the follower has given the partition on this connection. */
    int handle();
  }

  /** Assigns a free handle, or the next new one, to a partition. */
  public record Add(int handle, Uuid topicId, int partition) implements Entry {}

  /** Ends the stream of a partition, and frees its handle. */
  public record Remove(int handle) implements Entry {}

  /**
   * Starts a stream at a position, in place of the partition's previous stream.
   *
   * @param streamId distinguishes its responses from those of earlier streams with this handle
   * @param grantedBytes the leader may respond while it has sent less than this in the stream
   */
  public record Open(int handle, int streamId, Position position, long grantedBytes)
      implements Entry {

    /**
     * Returns whether the stream starts without a grant, which means that its positions must not
     * admit the follower to the ISR.
     */
    public boolean isPassive() {
      return grantedBytes == 0;
    }
  }

  /**
   * Reports progress without interrupting the stream.
   *
   * @param grantedBytes replaces the previous grant, and may be lower
   */
  public record Acknowledge(int handle, Position position, long grantedBytes) implements Entry {}
}

package io.milena.replication.transport;

import static io.milena.replication.transport.ReplicaFetchFormat.readLong;
import static io.milena.replication.transport.ReplicaFetchFormat.readUnsigned;
import static io.milena.replication.transport.ReplicaFetchFormat.require;

import io.milena.network.handler.MalformedFrameException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.Uuid;

/**
 * Decodes polls and updates and passes their contents to a sink, without allocating objects for
 * entries.
 */
final class ReplicaFetchRequestReader {

  /** Receives the contents of a request in order. */
  interface Sink {
    /** Receives the cluster, leader and follower IDs from the first request of a connection. */
    void hello(Uuid clusterId, int targetNodeId, int requesterNodeId)
        throws MalformedFrameException;

    /** Receives the follower's node epoch, which every request contains. */
    void nodeEpoch(long nodeEpoch) throws MalformedFrameException;

    /** Receives the limits of a poll, before its entries. */
    void poll(int maxWaitMs, int maxBytes, int partitionMaxBytes);

    void removed(int handle) throws MalformedFrameException;

    void added(int handle, Uuid topicId, int partition) throws MalformedFrameException;

    /**
     * Receives the follower's position in a partition.
     *
     * @param version distinguishes this position from earlier ones with the same handle
     * @param logStartOffset the follower's log start offset, from 0 to {@code logEndOffset}
     * @param newestEpoch the latest leader epoch in the follower's log, or -1
     * @param durableEndOffset the follower's durable end offset, from 0 to {@code logEndOffset}
     */
    void position(
        int handle,
        byte version,
        int leaderEpoch,
        long logStartOffset,
        long logEndOffset,
        int newestEpoch,
        long durableEndOffset)
        throws MalformedFrameException;

    void durable(int handle, long durableEndOffset) throws MalformedFrameException;
  }

  private ReplicaFetchRequestReader() {}

  /**
   * Decodes a request body. If it is malformed, the contents before the error have already been
   * passed to the sink.
   *
   * @throws MalformedFrameException if the body is not a valid request
   */
  static void read(ByteBuffer body, boolean poll, Sink sink) throws MalformedFrameException {
    require(body, 1, "the flags");
    int flags = body.get();
    if ((flags & ~ReplicaFetchFormat.HELLO) != 0) {
      throw new MalformedFrameException("invalid request flags " + flags);
    }
    if (flags == ReplicaFetchFormat.HELLO) {
      require(body, 24, "the hello");
      sink.hello(uuid(body), body.getInt(), body.getInt());
    }
    sink.nodeEpoch(readLong(body, 0, "the node epoch"));
    if (poll) {
      sink.poll(
          readUnsigned(body, "the maximum wait"),
          readUnsigned(body, "the maximum bytes"),
          readUnsigned(body, "the maximum bytes per partition"));
    }
    while (body.hasRemaining()) {
      entry(body, sink);
    }
  }

  private static void entry(ByteBuffer body, Sink sink) throws MalformedFrameException {
    int key = readUnsigned(body, "an entry's handle");
    int handle = key >>> 2;
    if (handle >= ReplicaFetchFormat.HANDLES_MAX) {
      throw new MalformedFrameException(
          "a replica fetch request refers to partition handle %d, but a session has at most %d partitions"
              .formatted(handle, ReplicaFetchFormat.HANDLES_MAX));
    }
    switch (key & 3) {
      case ReplicaFetchFormat.REMOVED -> sink.removed(handle);
      case ReplicaFetchFormat.ADDED -> {
        require(body, 16, "a topic id");
        sink.added(handle, uuid(body), readUnsigned(body, "a partition"));
      }
      case ReplicaFetchFormat.POSITION -> position(body, handle, sink);
      default -> sink.durable(handle, readLong(body, 0, "a durable end offset"));
    }
  }

  private static void position(ByteBuffer body, int handle, Sink sink)
      throws MalformedFrameException {
    require(body, 1, "a position");
    byte version = body.get();
    int leaderEpoch = readUnsigned(body, "a leader epoch");
    long start = readLong(body, 0, "a log start offset");
    long length = readLong(body, 0, "a distance to the log end");
    if (length > Long.MAX_VALUE - start) {
      throw new MalformedFrameException(
          "the log end offset overflows: length " + length + " from log start offset " + start);
    }
    long end = start + length;
    long notRetained = readLong(body, 0, "a distance to the durable end offset");
    if (notRetained > end) {
      throw new MalformedFrameException(
          "the durable end offset is negative: " + notRetained + " below log end offset " + end);
    }
    int newestEpoch = readUnsigned(body, "the latest epoch") - 1;
    sink.position(handle, version, leaderEpoch, start, end, newestEpoch, end - notRetained);
  }

  private static Uuid uuid(ByteBuffer body) {
    return new Uuid(body.getLong(), body.getLong());
  }
}

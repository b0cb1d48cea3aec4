package io.milena.replication.transport;

import java.nio.ByteBuffer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * Encodes polls and updates, one at a time, into a reused buffer. This class is not thread-safe.
 */
final class ReplicaFetchRequestWriter {
  private static final int INITIAL_BYTES = 1024;

  private ByteBuffer bytes = ByteBuffer.allocate(INITIAL_BYTES);
  private int entries;

  /** Begins the first request of a connection. */
  void beginWithHello(Uuid clusterId, int targetNodeId, int requesterNodeId, long nodeEpoch) {
    begin(ReplicaFetchFormat.HELLO);
    bytes
        .putLong(clusterId.getMostSignificantBits())
        .putLong(clusterId.getLeastSignificantBits())
        .putInt(targetNodeId)
        .putInt(requesterNodeId);
    ByteUtils.writeVarlong(nodeEpoch, bytes);
  }

  /** Begins any other request. */
  void begin(long nodeEpoch) {
    begin(0);
    ByteUtils.writeVarlong(nodeEpoch, bytes);
  }

  private void begin(int flags) {
    bytes.clear();
    bytes = ReplicaFetchFormat.ensureCapacity(bytes, ReplicaFetchFormat.REQUEST_HEADER_BYTES_MAX);
    bytes.put((byte) flags);
    entries = 0;
  }

  /** Writes the limits of a poll, which precede its entries. */
  void poll(int maxWaitMs, int maxBytes, int partitionMaxBytes) {
    ByteUtils.writeUnsignedVarint(maxWaitMs, bytes);
    ByteUtils.writeUnsignedVarint(maxBytes, bytes);
    ByteUtils.writeUnsignedVarint(partitionMaxBytes, bytes);
  }

  void removed(int handle) {
    entry(handle, ReplicaFetchFormat.REMOVED);
  }

  void added(int handle, Uuid topicId, int partition) {
    entry(handle, ReplicaFetchFormat.ADDED);
    bytes.putLong(topicId.getMostSignificantBits()).putLong(topicId.getLeastSignificantBits());
    ByteUtils.writeUnsignedVarint(partition, bytes);
  }

  void position(
      int handle,
      byte version,
      int leaderEpoch,
      long logStartOffset,
      long logEndOffset,
      int newestEpoch,
      long durableEndOffset) {
    entry(handle, ReplicaFetchFormat.POSITION);
    bytes.put(version);
    ByteUtils.writeUnsignedVarint(leaderEpoch, bytes);
    ByteUtils.writeVarlong(logStartOffset, bytes);
    ByteUtils.writeVarlong(logEndOffset - logStartOffset, bytes);
    ByteUtils.writeVarlong(Math.max(0, logEndOffset - durableEndOffset), bytes);
    ByteUtils.writeUnsignedVarint(newestEpoch + 1, bytes);
  }

  void durable(int handle, long durableEndOffset) {
    entry(handle, ReplicaFetchFormat.DURABLE);
    ByteUtils.writeVarlong(durableEndOffset, bytes);
  }

  /** Returns the number of entries in the current request. */
  int entries() {
    return entries;
  }

  /** Returns the request body, which is valid until the next request is begun. */
  ByteBuffer body() {
    return bytes.duplicate().flip();
  }

  private void entry(int handle, int kind) {
    entries++;
    bytes = ReplicaFetchFormat.ensureCapacity(bytes, ReplicaFetchFormat.ENTRY_BYTES_MAX);
    ByteUtils.writeUnsignedVarint(handle << 2 | kind, bytes);
  }
}

package io.milena.metadata.raft.core;

import io.milena.metadata.raft.LogPosition;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.Message;
import io.milena.metadata.raft.Snapshot;
import java.io.ByteArrayOutputStream;

/**
 * A snapshot that is being received in chunks, in order. It is buffered in memory, as it is on the
 * sender.
 */
final class IncomingSnapshot {
  private final LogPosition position;
  private final Membership membership;
  private final long totalBytes;
  private final int epoch;
  private final ByteArrayOutputStream received = new ByteArrayOutputStream();

  IncomingSnapshot(Message.SnapshotChunk first) {
    position = first.position();
    membership = first.membership();
    totalBytes = first.totalBytes();
    epoch = first.epoch();
  }

  /**
   * Returns whether the chunk belongs to this transfer. Another leader's snapshot at the same
   * position may have different bytes.
   */
  boolean accepts(Message.SnapshotChunk chunk) {
    return position.equals(chunk.position())
        && totalBytes == chunk.totalBytes()
        && epoch == chunk.epoch();
  }

  void add(Message.SnapshotChunk chunk) {
    if (chunk.offsetBytes() == received.size()) {
      received.writeBytes(chunk.data());
    }
  }

  long receivedBytes() {
    return received.size();
  }

  boolean isComplete() {
    return received.size() == totalBytes;
  }

  Snapshot toSnapshot() {
    return new Snapshot(position, membership, received.toByteArray());
  }
}

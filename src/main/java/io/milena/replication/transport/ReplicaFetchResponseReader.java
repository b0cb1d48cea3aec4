package io.milena.replication.transport;

import static io.milena.replication.transport.ReplicaFetchFormat.readLong;
import static io.milena.replication.transport.ReplicaFetchFormat.readUnsigned;
import static io.milena.replication.transport.ReplicaFetchFormat.require;

import io.milena.network.handler.MalformedFrameException;
import io.milena.replication.DivergingEpoch;
import io.milena.storage.segment.CompactionState;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Decodes replica fetch responses. */
final class ReplicaFetchResponseReader {
  private static final ByteBuffer NONE = ByteBuffer.allocate(0);

  /** Receives each entry in order. */
  @FunctionalInterface
  interface Sink {
    /**
     * Receives one partition's entry.
     *
     * @param version the version of the position that this entry responds to
     * @param error the partition's error, usually NONE
     * @param records a view of the body, which is empty if there are no records
     */
    void entry(
        int handle,
        byte version,
        int leaderEpoch,
        long highWatermark,
        long logStartOffset,
        Errors error,
        @Nullable DivergingEpoch diverging,
        CompactionState compaction,
        ByteBuffer records);
  }

  private ReplicaFetchResponseReader() {}

  /**
   * Decodes a response body. If it is malformed, the entries before the error have already been
   * passed to the sink.
   *
   * @return the top-level error that the leader sent instead of entries, or NONE
   * @throws MalformedFrameException if the body is not a valid response
   */
  static Errors read(ByteBuffer body, Sink sink) throws MalformedFrameException {
    require(body, Short.BYTES, "the error");
    Errors error = Errors.forCode(body.getShort());
    if (error != Errors.NONE) {
      return error;
    }
    require(body, Integer.BYTES, "the size of the entries");
    int entriesBytes = body.getInt();
    if (entriesBytes < 0 || entriesBytes > body.remaining()) {
      throw new MalformedFrameException(
          "the entries are declared as "
              + entriesBytes
              + " bytes, but the remaining size is "
              + body.remaining());
    }
    ByteBuffer records = body.duplicate();
    records.position(body.position() + entriesBytes);
    body.limit(body.position() + entriesBytes);
    while (body.hasRemaining()) {
      entry(body, records, sink);
    }
    if (records.hasRemaining()) {
      throw new MalformedFrameException(
          records.remaining() + " bytes of records belong to no entry");
    }
    return error;
  }

  private static void entry(ByteBuffer body, ByteBuffer records, Sink sink)
      throws MalformedFrameException {
    int handle = readUnsigned(body, "a handle");
    require(body, 2, "an entry");
    byte version = body.get();
    int contents = body.get();
    if ((contents
            & ~(ReplicaFetchFormat.DIVERGING
                | ReplicaFetchFormat.RECORDS
                | ReplicaFetchFormat.ERROR
                | ReplicaFetchFormat.COMPACTION))
        != 0) {
      throw new MalformedFrameException("an entry has invalid content flags " + contents);
    }
    int leaderEpoch = readUnsigned(body, "a leader epoch");
    long highWatermark = readLong(body, 0, "a high watermark");
    long logStartOffset = readLong(body, 0, "a log start offset");
    Errors error = Errors.NONE;
    if ((contents & ReplicaFetchFormat.ERROR) != 0) {
      require(body, Short.BYTES, "an error");
      error = Errors.forCode(body.getShort());
    }
    DivergingEpoch diverging = null;
    if ((contents & ReplicaFetchFormat.DIVERGING) != 0) {
      int epoch = readUnsigned(body, "a diverging epoch") - 1;
      diverging = new DivergingEpoch(epoch, readLong(body, 0, "a diverging offset") - 1);
    }
    CompactionState compaction = CompactionState.NONE;
    if ((contents & ReplicaFetchFormat.COMPACTION) != 0) {
      compaction =
          CompactionState.of(
              readLong(body, 0, "a compacted offset"),
              readLong(body, 0, "a purged offset"),
              readUnsigned(body, "a purge count"));
    }
    ByteBuffer ofEntry = NONE;
    if ((contents & ReplicaFetchFormat.RECORDS) != 0) {
      int sizeBytes = readUnsigned(body, "the size of records");
      if (sizeBytes > records.remaining()) {
        throw new MalformedFrameException(
            "an entry declares "
                + sizeBytes
                + " bytes of records, but the remaining size is "
                + records.remaining());
      }
      ofEntry = records.slice(records.position(), sizeBytes);
      records.position(records.position() + sizeBytes);
    }
    sink.entry(
        handle,
        version,
        leaderEpoch,
        highWatermark,
        logStartOffset,
        error,
        diverging,
        compaction,
        ofEntry);
  }
}

package io.milena.replication.transport;

import static io.milena.replication.transport.ReplicaFetchFormat.ENTRY_BYTES_MAX;
import static io.milena.replication.transport.ReplicaFetchFormat.ensureCapacity;
import static io.milena.replication.transport.ReplicaFetchFormat.readLong;
import static io.milena.replication.transport.ReplicaFetchFormat.readUnsigned;
import static io.milena.replication.transport.ReplicaFetchFormat.require;
import static org.apache.kafka.common.utils.internals.ByteUtils.writeUnsignedVarint;
import static org.apache.kafka.common.utils.internals.ByteUtils.writeVarlong;

import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateResponse;
import io.milena.replication.DivergingEpoch;
import io.milena.replication.stream.LogEnd;
import io.milena.replication.stream.ReplicaFetchResponse;
import io.milena.replication.stream.ReplicaFetchResponse.Entry;
import io.milena.storage.segment.CompactionState;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Writable;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;

/**
 * Encodes and decodes the responses of one connection; see {@link ReplicaFetchFormat}. This class
 * does not access files.
 */
final class ResponseCodec {

  private static final int DIVERGING = 1;
  private static final int RECORDS = 2;
  private static final int ERROR = 4;
  private static final int COMPACTION = 8;

  /** Records in memory up to this size join the response buffer, so that one write sends many. */
  private static final int COALESCED_BYTES_MAX = 8 * 1024;

  private ByteBuffer out = ByteBuffer.allocate(ENTRY_BYTES_MAX);

  private record Encoded(
      ByteBuffer header,
      List<Entry> entries,
      int memoryBytes,
      int recordsBytes,
      PrivateResponse.Continuation continuation)
      implements PrivateResponse {

    @Override
    public void write(Writable target) {
      target.writeByteArray(Utils.toArray(header));
      for (Entry entry : entries) {
        if (!(entry.records() instanceof MemoryRecords memory)) {
          target.writeRecords(entry.records());
        } else if (isCoalesced(memory)) {
          target.writeByteArray(Utils.toArray(memory.buffer()));
        } else {
          target.writeByteBuffer(memory.buffer());
        }
      }
    }
  }

  private static boolean isCoalesced(BaseRecords records) {
    return records instanceof MemoryRecords && records.sizeInBytes() <= COALESCED_BYTES_MAX;
  }

  /**
   * Returns the body of a response, which must be written before the next call.
   *
   * @param next supplies the following response, unless this one is a rejection
   */
  PrivateResponse encode(ReplicaFetchResponse response, PrivateResponse.Continuation next) {
    out.clear().putShort(response.error().code());
    if (response.error() != Errors.NONE) {
      return PrivateResponse.of(Utils.toArray(out.flip()));
    }
    writeVarlong(response.roundTripNanos(), out);
    int entriesStart = out.putInt(0).position();
    int coalescedBytes = 0;
    for (Entry entry : response.entries()) {
      write(entry);
      coalescedBytes += isCoalesced(entry.records()) ? entry.records().sizeInBytes() : 0;
    }
    out.putInt(entriesStart - Integer.BYTES, out.position() - entriesStart).flip();
    return new Encoded(
        out,
        response.entries(),
        out.remaining() + coalescedBytes,
        response.recordsBytes() - coalescedBytes,
        next);
  }

  private void write(Entry entry) {
    DivergingEpoch diverging = entry.diverging();
    CompactionState compaction = entry.compaction();
    boolean isCompacted = !compaction.equals(CompactionState.NONE);
    int recordsBytes = entry.records().sizeInBytes();
    out = ensureCapacity(out, ENTRY_BYTES_MAX);
    writeUnsignedVarint(entry.handle(), out);
    writeUnsignedVarint(entry.streamId(), out);
    out.put(
        (byte)
            ((diverging == null ? 0 : DIVERGING)
                | (recordsBytes == 0 ? 0 : RECORDS)
                | (entry.error() == Errors.NONE ? 0 : ERROR)
                | (isCompacted ? COMPACTION : 0)));
    writeUnsignedVarint(entry.leaderEpoch(), out);
    writeVarlong(entry.highWatermark(), out);
    writeVarlong(entry.logStartOffset(), out);
    writeVarlong(entry.deletedOffset(), out);
    if (entry.error() != Errors.NONE) {
      out.putShort(entry.error().code());
    }
    if (diverging != null) {
      writeUnsignedVarint(diverging.leaderEpoch() + 1, out);
      writeVarlong(diverging.endOffset() + 1, out);
    }
    if (isCompacted) {
      writeVarlong(compaction.compactedOffset(), out);
      writeVarlong(compaction.purgedOffset(), out);
      writeUnsignedVarint(compaction.purgeCount(), out);
    }
    if (recordsBytes > 0) {
      writeUnsignedVarint(recordsBytes, out);
    }
    if (entry.next() instanceof LogEnd(long offset, int epoch)) {
      writeVarlong(offset, out);
      writeUnsignedVarint(epoch + 1, out);
    }
  }

  /**
   * Decodes the body of a response. The records of the result are views of the body.
   *
   * @throws MalformedFrameException if it is not a valid response
   */
  static ReplicaFetchResponse decode(ByteBuffer body) throws MalformedFrameException {
    Errors error = readError(body);
    if (error != Errors.NONE) {
      return ReplicaFetchResponse.rejection(error);
    }
    long roundTripNanos = readLong(body, 0, "the round-trip time");
    require(body, Integer.BYTES, "the size of the entries");
    ByteBuffer encodedEntries = take(body, body.getInt(), "the entries");
    List<Entry> entries = new ArrayList<>();
    while (encodedEntries.hasRemaining()) {
      entries.add(readEntry(encodedEntries, body));
    }
    if (body.hasRemaining()) {
      throw new MalformedFrameException(body.remaining() + " bytes of records belong to no entry");
    }
    return new ReplicaFetchResponse(error, roundTripNanos, entries);
  }

  private static Entry readEntry(ByteBuffer in, ByteBuffer allRecords)
      throws MalformedFrameException {
    int handle = readUnsigned(in, "a handle");
    int streamId = readUnsigned(in, "a stream ID");
    require(in, 1, "an entry");
    int contents = in.get();
    if ((contents & ~(DIVERGING | RECORDS | ERROR | COMPACTION)) != 0) {
      throw new MalformedFrameException("an entry has invalid content flags " + contents);
    }
    boolean hasRecords = (contents & RECORDS) != 0;
    return new Entry(
        handle,
        streamId,
        readUnsigned(in, "a leader epoch"),
        readLong(in, 0, "a high watermark"),
        readLong(in, 0, "a log start offset"),
        readLong(in, 0, "a deleted offset"),
        (contents & ERROR) == 0 ? Errors.NONE : readError(in),
        (contents & DIVERGING) == 0
            ? null
            : new DivergingEpoch(
                readUnsigned(in, "a diverging epoch") - 1,
                readLong(in, 0, "a diverging offset") - 1),
        (contents & COMPACTION) == 0
            ? CompactionState.NONE
            : CompactionState.of(
                readLong(in, 0, "a compacted offset"),
                readLong(in, 0, "a purged offset"),
                readUnsigned(in, "a purge count")),
        hasRecords
            ? MemoryRecords.readableRecords(
                take(allRecords, readUnsigned(in, "the size of records"), "the records"))
            : MemoryRecords.EMPTY,
        hasRecords
            ? new LogEnd(readLong(in, 0, "a next offset"), readUnsigned(in, "a batch's epoch") - 1)
            : null);
  }

  private static Errors readError(ByteBuffer in) throws MalformedFrameException {
    require(in, Short.BYTES, "an error");
    return Errors.forCode(in.getShort());
  }

  private static ByteBuffer take(ByteBuffer in, int bytes, String description)
      throws MalformedFrameException {
    if (bytes < 0 || bytes > in.remaining()) {
      throw new MalformedFrameException(
          "%s are declared as %d bytes, but the remaining size is %d"
              .formatted(description, bytes, in.remaining()));
    }
    ByteBuffer taken = in.slice(in.position(), bytes);
    in.position(in.position() + bytes);
    return taken;
  }
}

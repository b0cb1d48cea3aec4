package io.milena.replication.transport;

import io.milena.network.handler.PrivateResponse;
import io.milena.replication.DivergingEpoch;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.FileRegion;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Writable;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * Builds the response to a replica fetch poll. Each session reuses one instance, and resets it only
 * after the previous response has been written to the socket. In-memory records are coalesced, so
 * that one write sends many of them. This class does not access files.
 */
final class ReplicaFetchResponse implements PrivateResponse {
  /** The maximum number of record bytes that are copied into one response. */
  static final int COPY_BUFFER_BYTES = 64 * 1024;

  private static final int INITIAL_BYTES = 512;

  private ByteBuffer entries = ByteBuffer.allocate(INITIAL_BYTES);
  private ByteBuffer copies = ByteBuffer.allocate(0);
  private final ArrayList<Object> records = new ArrayList<>();
  private Errors error = Errors.NONE;
  private int recordsBytes;
  private int copiedFrom;

  /** Resets this instance for a new response. */
  void begin() {
    entries.clear();
    records.clear();
    copies.clear();
    copiedFrom = 0;
    recordsBytes = 0;
    error = Errors.NONE;
  }

  /** Makes this an error response without entries. */
  void reject(Errors rejection) {
    begin();
    error = rejection;
  }

  /** Returns the number of record bytes added so far. */
  @Override
  public int recordsBytes() {
    return recordsBytes;
  }

  /**
   * Adds a partition's entry.
   *
   * @param version the version of the position that this entry responds to
   * @param compaction the state of the log that the records were read from, or null to omit it
   * @param region the non-empty records, in memory or as a file region, or null if there are none
   */
  void add(
      int handle,
      byte version,
      int leaderEpoch,
      long highWatermark,
      long logStartOffset,
      Errors entryError,
      @Nullable DivergingEpoch diverging,
      @Nullable CompactionState compaction,
      @Nullable BaseRecords region) {
    if (region != null) {
      addRecords(region);
    }
    entries = ReplicaFetchFormat.ensureCapacity(entries, ReplicaFetchFormat.ENTRY_BYTES_MAX);
    ByteUtils.writeUnsignedVarint(handle, entries);
    entries.put(version);
    entries.put(
        (byte)
            ((diverging == null ? 0 : ReplicaFetchFormat.DIVERGING)
                | (compaction == null ? 0 : ReplicaFetchFormat.COMPACTION)
                | (region == null ? 0 : ReplicaFetchFormat.RECORDS)
                | (entryError == Errors.NONE ? 0 : ReplicaFetchFormat.ERROR)));
    ByteUtils.writeUnsignedVarint(leaderEpoch, entries);
    ByteUtils.writeVarlong(highWatermark, entries);
    ByteUtils.writeVarlong(logStartOffset, entries);
    if (entryError != Errors.NONE) {
      entries.putShort(entryError.code());
    }
    if (diverging != null) {
      ByteUtils.writeUnsignedVarint(diverging.leaderEpoch() + 1, entries);
      ByteUtils.writeVarlong(diverging.endOffset() + 1, entries);
    }
    if (compaction != null) {
      ByteUtils.writeVarlong(compaction.compactedOffset(), entries);
      ByteUtils.writeVarlong(compaction.purgedOffset(), entries);
      ByteUtils.writeUnsignedVarint(compaction.purgeCount(), entries);
    }
    if (region != null) {
      ByteUtils.writeUnsignedVarint(region.sizeInBytes(), entries);
    }
  }

  private void addRecords(BaseRecords more) {
    int sizeBytes = more.sizeInBytes();
    if (more instanceof MemoryRecords memory
        && sizeBytes <= COPY_BUFFER_BYTES - copies.position()) {
      if (copies.capacity() == 0) {
        copies = ByteBuffer.allocateDirect(COPY_BUFFER_BYTES);
      }
      copies.put(memory.buffer());
    } else {
      endCopies();
      records.add(more instanceof MemoryRecords memory ? memory.buffer() : more);
    }
    recordsBytes = Math.addExact(recordsBytes, sizeBytes);
  }

  private void endCopies() {
    int to = copies.position();
    if (to > copiedFrom) {
      records.add(copies.slice(copiedFrom, to - copiedFrom));
      copiedFrom = to;
    }
  }

  @Override
  public int memoryBytes() {
    return error == Errors.NONE
        ? ReplicaFetchFormat.RESPONSE_HEADER_BYTES + entries.position()
        : Short.BYTES;
  }

  @Override
  public void write(Writable out) {
    out.writeShort(error.code());
    if (error != Errors.NONE) {
      return;
    }
    out.writeInt(entries.position());
    out.writeByteArray(java.util.Arrays.copyOf(entries.array(), entries.position()));
    endCopies();
    for (Object part : records) {
      switch (part) {
        case FileRegion region -> out.writeRecords(region);
        case ByteBuffer copied -> out.writeByteBuffer(copied);
        default -> throw new IllegalStateException("Unexpected part " + part);
      }
    }
  }
}

package io.milena.storage.batch;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Batches that take the place of records which a log does not have. All ends are exclusive. */
public final class Fillers {

  /** The most offsets of one filler. The offsets within a segment must fit into an int. */
  public static final long OFFSETS_MAX = 1 << 30;

  /** The base sequence of a {@link #gap}, which no other batch has. */
  private static final int GAP_SEQUENCE = -2;

  private Fillers() {}

  /** Returns empty batches for a range of offsets. Every reader continues after them. */
  public static List<MemoryRecords> of(long from, long to, int leaderEpoch) {
    List<MemoryRecords> fillers = new ArrayList<>();
    for (long base = from; base < to; base += OFFSETS_MAX) {
      fillers.add(
          empty(base, Math.min(to, base + OFFSETS_MAX), leaderEpoch, RecordBatch.NO_SEQUENCE));
    }
    return fillers;
  }

  /**
   * Returns a batch that announces lost records to a copy of a log, for at most {@link
   * #OFFSETS_MAX} offsets. It is never stored: the copy leaves a gap instead. Nodes understand it
   * from format level 11 on.
   */
  public static MemoryRecords gap(long from, long to, int leaderEpoch) {
    return empty(from, Math.min(to, from + OFFSETS_MAX), leaderEpoch, GAP_SEQUENCE);
  }

  /** Returns a marker that aborts a transaction whose own marker may be lost. */
  public static MemoryRecords abort(
      long offset, int leaderEpoch, long producerId, short producerEpoch) {
    return MemoryRecords.withEndTransactionMarker(
        offset,
        RecordBatch.NO_TIMESTAMP,
        leaderEpoch,
        producerId,
        producerEpoch,
        new EndTransactionMarker(ControlRecordType.ABORT, 0));
  }

  private static MemoryRecords empty(long from, long to, int leaderEpoch, int baseSequence) {
    ByteBuffer batch = ByteBuffer.allocate(DefaultRecordBatch.RECORD_BATCH_OVERHEAD);
    DefaultRecordBatch.writeEmptyHeader(
        batch,
        RecordBatch.CURRENT_MAGIC_VALUE,
        RecordBatch.NO_PRODUCER_ID,
        RecordBatch.NO_PRODUCER_EPOCH,
        baseSequence,
        from,
        to - 1,
        leaderEpoch,
        TimestampType.CREATE_TIME,
        RecordBatch.NO_TIMESTAMP,
        false,
        false);
    return MemoryRecords.readableRecords(batch.flip());
  }

  /** Returns whether a batch is a result of {@link #of}. */
  public static boolean isFiller(BatchHeader batch) {
    return batch.recordCount() == 0 && batch.producerId() < 0 && !isGap(batch);
  }

  /** Returns whether a batch is a result of {@link #gap}. */
  public static boolean isGap(BatchHeader batch) {
    return batch.recordCount() == 0
        && batch.producerId() < 0
        && batch.baseSequence() == GAP_SEQUENCE;
  }

  /** Returns whether a batch is a result of {@link #of} or {@link #abort}. */
  public static boolean isSubstitute(BatchHeader batch) {
    return isFiller(batch) || (batch.control() && batch.maxTimestamp() == RecordBatch.NO_TIMESTAMP);
  }

  /**
   * Shortens a first filler that begins below a follower's log end offset. The follower then has
   * batches that its leader never had, or has lost.
   */
  public static MemoryRecords continuing(MemoryRecords records, long logEndOffset) {
    ByteBuffer bytes = records.buffer();
    if (bytes.remaining() < BatchLayout.HEADER_BYTES
        || BatchLayout.baseOffset(bytes, bytes.position()) >= logEndOffset) {
      return records;
    }
    BatchHeader first = BatchHeader.read(bytes, bytes.position());
    if (!isFiller(first)
        || first.lastOffset() < logEndOffset
        || first.crc()
            != BatchLayout.computedCrc(bytes, bytes.position(), BatchLayout.HEADER_BYTES)) {
      return records;
    }
    return MemoryRecords.readableRecords(
        ByteBuffer.allocate(bytes.remaining())
            .put(of(logEndOffset, first.nextOffset(), first.leaderEpoch()).getFirst().buffer())
            .put(bytes.position(bytes.position() + BatchLayout.HEADER_BYTES))
            .flip());
  }
}

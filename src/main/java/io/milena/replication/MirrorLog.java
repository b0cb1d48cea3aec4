package io.milena.replication;

import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.Mirror.State;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * The rules for the log of a topic that a cluster link copies.
 *
 * <p>Where the source has compacted whole batches away, a mirror has an empty batch, called a
 * <em>filler</em>. A real gap would make the followers partial copies ({@link CompactedCopy}) while
 * they are in the ISR.
 */
public final class MirrorLog {

  /** The most offsets of one filler. The offsets within a segment must fit into an int. */
  public static final long FILLER_OFFSETS_MAX = 1 << 30;

  private MirrorLog() {}

  /** Returns the fillers for a range of offsets, whose end is exclusive. */
  public static List<MemoryRecords> fillers(long from, long to, int leaderEpoch) {
    List<MemoryRecords> fillers = new ArrayList<>();
    for (long base = from; base < to; base += FILLER_OFFSETS_MAX) {
      ByteBuffer batch = ByteBuffer.allocate(DefaultRecordBatch.RECORD_BATCH_OVERHEAD);
      DefaultRecordBatch.writeEmptyHeader(
          batch,
          RecordBatch.CURRENT_MAGIC_VALUE,
          RecordBatch.NO_PRODUCER_ID,
          RecordBatch.NO_PRODUCER_EPOCH,
          RecordBatch.NO_SEQUENCE,
          base,
          Math.min(to, base + FILLER_OFFSETS_MAX) - 1,
          leaderEpoch,
          TimestampType.CREATE_TIME,
          RecordBatch.NO_TIMESTAMP,
          false,
          false);
      fillers.add(MemoryRecords.readableRecords(batch.flip()));
    }
    return fillers;
  }

  /** Returns whether a batch has neither records nor a producer. */
  public static boolean isFiller(BatchHeader batch) {
    return batch.recordCount() == 0 && batch.producerId() < 0;
  }

  /**
   * Shortens a first filler that begins below a follower's log end offset. The follower then has
   * batches from an earlier leader, which the source compacted before this leader fetched them.
   */
  static MemoryRecords continuing(MemoryRecords records, long logEndOffset) {
    ByteBuffer bytes = records.buffer();
    if (bytes.remaining() < BatchLayout.HEADER_BYTES) {
      return records;
    }
    BatchHeader first = BatchHeader.read(bytes, bytes.position());
    if (!isFiller(first)
        || first.baseOffset() >= logEndOffset
        || first.lastOffset() < logEndOffset
        || first.crc()
            != BatchLayout.computedCrc(bytes, bytes.position(), BatchLayout.HEADER_BYTES)) {
      return records;
    }
    return MemoryRecords.readableRecords(
        ByteBuffer.allocate(bytes.remaining())
            .put(fillers(logEndOffset, first.nextOffset(), first.leaderEpoch()).getFirst().buffer())
            .put(bytes.position(bytes.position() + BatchLayout.HEADER_BYTES))
            .flip());
  }

  /**
   * Returns the rejection for an append of a producer or a coordinator, or null if it may proceed.
   *
   * @param records batches that have not been validated yet
   * @param expectedLeaderEpoch the epoch that the caller expects. A failover names it for its abort
   *     markers, whereas transaction coordinators pass -1.
   */
  public static AppendOutcome.@Nullable Rejected checkAppend(
      Mirror mirror,
      String topic,
      MemoryRecords records,
      AppendOrigin origin,
      int expectedLeaderEpoch) {
    long producerId = PartitionLog.producerId(records);
    if (Collections.binarySearch(mirror.foreignProducerIds(), producerId) >= 0) {
      return new AppendOutcome.Rejected(
          Errors.POLICY_VIOLATION,
          "a producer of the cluster that %s was copied from also had the producer ID %d: restart this producer, with a new transactional.id if it has one"
              .formatted(topic, producerId));
    }
    boolean acceptsMarkers =
        mirror.state() == State.FINISHING
            || (mirror.state() == State.FAILING_OVER && expectedLeaderEpoch >= 0);
    return mirror.state().acceptsWrites()
            || (acceptsMarkers && !origin.isClient() && records.firstBatch().isControlBatch())
        ? null
        : new AppendOutcome.Rejected(Errors.POLICY_VIOLATION, mirror.whyReadOnly(topic));
  }
}

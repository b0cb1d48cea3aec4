package io.milena.simulation;

import io.milena.replication.ReplicaView;
import io.milena.storage.segment.LogView;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/** The committed batches of one partition, which a leader has exposed below its high watermark. */
final class History {

  /** The batches in offset order, without gaps. */
  private final List<RecordBatch> batches = new ArrayList<>();

  /** The records that clients have sent. A leader writes their offsets and epoch into them. */
  private final List<MemoryRecords> sent = new ArrayList<>();

  /** The end of the batches that a leader was the first to commit, by its leader epoch. */
  private final NavigableMap<Integer, Long> committedEnds = new TreeMap<>();

  /** The offset below which a client has requested the deletion of records. */
  long deletedTo;

  /** The offset below which some replica has purged tombstones or markers. */
  long purgedTo;

  /** Whether committed records were lost for a reason that the invariants allow. */
  boolean hasLoss;

  /** Whether the metadata allows the replicas to discard committed records. */
  boolean isLossAccepted;

  /** When the partition last had a leader. */
  long ledUntilMs;

  /** Whether an election of this round has stopped waiting for an absent replica. */
  boolean hasTimedOut;

  /**
   * Whether a leader of this round has other records in place of committed ones. No election can
   * determine which of two such logs was committed if the last in-sync replica cannot be trusted.
   */
  boolean hasForked;

  List<RecordBatch> batches() {
    return batches;
  }

  long endOffset() {
    return batches.isEmpty() ? 0 : batches.getLast().nextOffset();
  }

  /** Returns the end of the batches that were committed in a leader epoch or an earlier one. */
  long endOffsetAsOf(int leaderEpoch) {
    return committedEnds.headMap(leaderEpoch, true).values().stream().reduce(0L, Math::max);
  }

  /** Returns the batch that contains an offset, or null. */
  @Nullable RecordBatch at(long offset) {
    int low = 0;
    int high = batches.size() - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      RecordBatch batch = batches.get(middle);
      if (batch.lastOffset() < offset) {
        low = middle + 1;
      } else if (batch.baseOffset() > offset) {
        high = middle - 1;
      } else {
        return batch;
      }
    }
    return null;
  }

  /** Returns the exclusive end of the committed records that a log has, judged by their epochs. */
  long endIn(LogView log) {
    for (RecordBatch batch : batches.reversed()) {
      if (batch.nextOffset() <= log.logStartOffset()
          || (batch.nextOffset() <= log.logEndOffset()
              && log.epochAt(batch.lastOffset()) == batch.partitionLeaderEpoch())) {
        return batch.nextOffset();
      }
    }
    return 0;
  }

  void onSent(MemoryRecords records) {
    sent.add(records);
  }

  /** Commits the batches of a leader up to its high watermark. Returns false if one is unknown. */
  boolean commit(ReplicaView leader) {
    while (endOffset() < leader.highWatermark()) {
      int epoch = leader.log().epochAt(endOffset());
      RecordBatch next =
          sent.reversed().stream()
              .map(MemoryRecords::firstBatch)
              .filter(batch ->
                  batch.baseOffset() == endOffset() && batch.partitionLeaderEpoch() == epoch)
              .findFirst()
              .orElse(null);
      if (next == null) {
        return false;
      }
      batches.add(next);
      committedEnds.put(leader.leaderEpoch(), endOffset());
    }
    return true;
  }

  /** Returns whether a batch is committed, or what compaction has left of a committed one. */
  boolean contains(RecordBatch batch, boolean isCompacted) {
    RecordBatch committed = at(batch.baseOffset());
    if (committed == null
        || committed.baseOffset() != batch.baseOffset()
        || committed.lastOffset() != batch.lastOffset()
        || committed.partitionLeaderEpoch() != batch.partitionLeaderEpoch()
        || !batch.isValid()) {
      return false;
    }
    return committed.checksum() == batch.checksum()
        || (isCompacted && contents(committed).containsAll(contents(batch)));
  }

  private static List<String> contents(RecordBatch batch) {
    List<String> contents = new ArrayList<>();
    batch.forEach(record ->
        contents.add(
            record.offset()
                + " "
                + record.key().hashCode()
                + " "
                + Objects.hashCode(record.value())));
    return contents;
  }
}

package io.milena.replication;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/** Checks the invariants of simulated replicas as the simulation runs. */
final class ReplicationChecker {

  /** The tracked state of one partition. */
  private static final class Partition {
    /** The batches that any replica has exposed below its high watermark. */
    final List<ModelLog.Batch> committed = new ArrayList<>();

    /** The offset below which deletion was requested. */
    long deletedTo;

    /** The high watermarks that leaders have exposed as current, by leader epoch. */
    final TreeMap<Integer, Shown> shown = new TreeMap<>();
  }

  private record Shown(long first, long newest) {}

  private final Map<TopicIdPartition, Partition> partitions = new HashMap<>();
  private final boolean compacted;
  private long acknowledgedCount;

  /**
   * @param compacted whether replicas may lack committed records because of compaction
   */
  ReplicationChecker(boolean compacted) {
    this.compacted = compacted;
  }

  long acknowledgedCount() {
    return acknowledgedCount;
  }

  private Partition partition(TopicIdPartition key) {
    return partitions.computeIfAbsent(key, _ -> new Partition());
  }

  List<ModelLog.Batch> committed(TopicIdPartition key) {
    return partition(key).committed;
  }

  /** Returns the exclusive end offset of the committed records. */
  long committedEnd(TopicIdPartition key) {
    List<ModelLog.Batch> committed = partition(key).committed;
    return committed.isEmpty() ? 0 : committed.getLast().lastOffset() + 1;
  }

  /** Records a request to delete everything below an offset. */
  void onDeleted(TopicIdPartition key, long offset) {
    Partition partition = partition(key);
    partition.deletedTo = Math.max(partition.deletedTo, offset);
  }

  /**
   * Checks a view that a replica exposes.
   *
   * @param shownTo the exclusive offset up to which the replica has exposed records before
   * @return the offset up to which it has exposed records now
   */
  long onView(TopicIdPartition key, String reader, ModelLog log, ReplicaView view, long shownTo) {
    List<ModelLog.Batch> committed = partition(key).committed;
    long end = shownTo;
    if (view.highWatermark() < shownTo) {
      throw new AssertionError(
          "%s has taken back what it showed of %s: high watermark %d, log end %d"
              .formatted(reader, key, view.highWatermark(), log.logEndOffset()));
    }
    if (view.lastStableOffset() < log.logStartOffset()
        || view.lastStableOffset() > view.highWatermark()) {
      throw new AssertionError(
          "%s has last stable offset %d of %s with log start offset %d and high watermark %d"
              .formatted(
                  reader,
                  view.lastStableOffset(),
                  key,
                  log.logStartOffset(),
                  view.highWatermark()));
    }
    for (ModelLog.Batch batch : log.batches()) {
      if (batch.lastOffset() < shownTo || batch.lastOffset() >= view.highWatermark()) {
        continue;
      }
      if (batch.baseOffset() == committedEnd(key)) {
        if (view.role() != ReplicaRole.LEADER) {
          throw new AssertionError(
              "%s shows %s of %s, which no leader has shown".formatted(reader, name(batch), key));
        }
        committed.add(batch);
      } else {
        ModelLog.Batch before = at(committed, batch.baseOffset());
        if (before == null || !(compacted ? isPartOf(batch, before) : isSame(before, batch))) {
          throw new AssertionError(
              "two records at one offset of %s: %s shows %s, %s was shown before"
                  .formatted(key, reader, name(batch), before == null ? "nothing" : name(before)));
        }
      }
      end = batch.lastOffset() + 1;
    }
    if (view.role() == ReplicaRole.LEADER && view.isHighWatermarkCurrent()) {
      onShown(key, reader, view.leaderEpoch(), view.highWatermark());
    }
    return end;
  }

  /** Returns the batch that begins at an offset, or null. */
  private static ModelLog.@Nullable Batch at(List<ModelLog.Batch> batches, long baseOffset) {
    int low = 0;
    int high = batches.size() - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      long base = batches.get(middle).baseOffset();
      if (base == baseOffset) {
        return batches.get(middle);
      } else if (base < baseOffset) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return null;
  }

  /** Checks that a client that tracks leader epochs never sees the high watermark decrease. */
  private void onShown(TopicIdPartition key, String reader, int epoch, long highWatermark) {
    TreeMap<Integer, Shown> shown = partition(key).shown;
    Shown known = shown.get(epoch);
    shown.put(epoch, new Shown(known == null ? highWatermark : known.first(), highWatermark));
    long before = known == null ? 0 : known.newest();
    for (Shown earlier : shown.headMap(epoch).values()) {
      before = Math.max(before, earlier.newest());
    }
    if (highWatermark < before) {
      throw new AssertionError(
          "%s shows %d of %s in epoch %d, %d was shown before"
              .formatted(reader, highWatermark, key, epoch, before));
    }
    for (Map.Entry<Integer, Shown> later : shown.tailMap(epoch, false).entrySet()) {
      if (later.getValue().first() < highWatermark) {
        throw new AssertionError(
            "%s shows %d of %s in epoch %d, though epoch %d began with %d"
                .formatted(
                    reader, highWatermark, key, epoch, later.getKey(), later.getValue().first()));
      }
    }
  }

  /** Checks a batch that was acknowledged to a client. */
  void onAcknowledged(TopicIdPartition key, String reader, ModelLog.Batch batch) {
    acknowledgedCount++;
    for (ModelLog.Batch committed : partition(key).committed) {
      if (isSame(committed, batch)) {
        return;
      }
    }
    throw new AssertionError(
        "%s has acknowledged %s of %s before it was committed".formatted(reader, name(batch), key));
  }

  /**
   * Checks that an electable log has every committed batch from index {@code from} on, except for
   * deleted ones.
   */
  void checkHasCommitted(TopicIdPartition key, String reader, ModelLog log, int from) {
    Partition partition = partition(key);
    if (log.logStartOffset() > partition.deletedTo) {
      throw new AssertionError(
          "%s could be elected for %s and begins with %d, though nothing from %d on was deleted"
              .formatted(reader, key, log.logStartOffset(), partition.deletedTo));
    }
    if (compacted) {
      checkDerivedState(key, reader, log);
      return;
    }
    for (int i = from; i < partition.committed.size(); i++) {
      ModelLog.Batch batch = partition.committed.get(i);
      ModelLog.Batch own = at(log.batches(), batch.baseOffset());
      if (batch.lastOffset() >= log.logStartOffset() && (own == null || !isSame(own, batch))) {
        throw new AssertionError(
            "%s could be elected for %s and lacks %s, which was committed; it has %s"
                .formatted(reader, key, name(batch), own == null ? "nothing there" : name(own)));
      }
    }
  }

  /** A consumer derives the same state from a replica as from the uncompacted committed log. */
  private void checkDerivedState(TopicIdPartition key, String reader, ModelLog log) {
    long start = log.logStartOffset();
    long end = committedEnd(key);
    ConsumerState expected = ConsumerState.of(ModelCleaner.decoded(committed(key)), start, end);
    ConsumerState actual = ConsumerState.of(ModelCleaner.decoded(log.batches()), start, end);
    if (log.logEndOffset() < end || !actual.equals(expected)) {
      throw new AssertionError(
          "%s could be elected for %s and serves %s up to offset %d instead of %s up to offset %d"
              .formatted(reader, key, actual, log.logEndOffset(), expected, end));
    }
  }

  /** Returns whether compaction can have made one batch from the other. */
  private static boolean isPartOf(ModelLog.Batch part, ModelLog.Batch whole) {
    return isSame(part, whole)
        || (part.lastOffset() == whole.lastOffset()
            && part.epoch() == whole.epoch()
            && contents(whole).containsAll(contents(part)));
  }

  private static List<String> contents(ModelLog.Batch batch) {
    List<String> contents = new ArrayList<>();
    for (Record record : batch.decoded()) {
      contents.add(
          record.offset() + " " + record.key().hashCode() + " " + Objects.hashCode(record.value()));
    }
    return contents;
  }

  static boolean isSame(ModelLog.Batch one, ModelLog.Batch other) {
    return one.baseOffset() == other.baseOffset() && Arrays.equals(one.bytes(), other.bytes());
  }

  static String name(ModelLog.Batch batch) {
    return batch.baseOffset()
        + "-"
        + batch.lastOffset()
        + "@"
        + batch.epoch()
        + "#"
        + Arrays.hashCode(batch.bytes());
  }
}

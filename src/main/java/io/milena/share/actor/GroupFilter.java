package io.milena.share.actor;

import io.milena.replication.ReplicaView;
import io.milena.share.AcquiredRange;
import io.milena.share.Acquisition;
import io.milena.share.partition.SharePartition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.record.internal.Record;

/**
 * The {@code share.filter} of a share-partition. Records are tested when the cursor reads them.
 * Those that it read before the filter changed are tested again when they are acquired, so that a
 * change neither pauses delivery nor drops any locks.
 */
final class GroupFilter {

  private final SharePartition partition;
  private final BatchDecoder decoder;
  private final Function<String, Predicate<Record>> parser;
  private String text = "";
  private Predicate<Record> predicate = _ -> true;

  /** The exclusive end of the records that were read with another filter. */
  private long outdatedEndOffset;

  GroupFilter(
      SharePartition partition, BatchDecoder decoder, Function<String, Predicate<Record>> parser) {
    this.partition = partition;
    this.decoder = decoder;
    this.parser = parser;
  }

  /** Applies the group's current setting, which is empty if all records match. */
  void update(String current) {
    if (!current.equals(text)) {
      predicate = current.isEmpty() ? _ -> true : parser.apply(current);
      outdatedEndOffset = current.isEmpty() ? 0 : partition.cursor();
      text = current;
    }
  }

  boolean matches(Record record) {
    return predicate.test(record);
  }

  /** Completes the acquired records that the filter now excludes, and returns the others. */
  Acquisition recheck(Acquisition acquisition, ReplicaView view) throws IOException {
    List<AcquiredRange> ranges = acquisition.ranges();
    if (ranges.isEmpty() || ranges.getFirst().firstOffset() >= outdatedEndOffset) {
      return acquisition;
    }
    Set<Long> excluded = findExcluded(ranges, view);
    if (excluded.isEmpty()) {
      return acquisition;
    }
    List<AcquiredRange> kept = new ArrayList<>();
    for (AcquiredRange range : ranges) {
      for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
        if (excluded.contains(offset)) {
          partition.onExcluded(offset);
        } else {
          kept.add(new AcquiredRange(offset, offset, range.deliveryCount()));
        }
      }
    }
    return new Acquisition(kept, acquisition.remaining());
  }

  private Set<Long> findExcluded(List<AcquiredRange> ranges, ReplicaView view) throws IOException {
    Set<Long> excluded = new HashSet<>();
    BatchFinder batches = new BatchFinder(view.log(), view.highWatermark(), false);
    for (AcquiredRange range : ranges) {
      StoredBatch batch = batches.find(range.firstOffset());
      while (batch != null && batch.baseOffset() <= range.lastOffset()) {
        if (!batch.isRedrive()) {
          decoder.forEach(
              batch,
              Math.max(range.firstOffset(), batch.baseOffset()),
              Math.min(range.lastOffset(), batch.lastOffset()),
              record -> {
                if (!matches(record)) {
                  excluded.add(record.offset());
                }
              });
        }
        batch =
            batch.lastOffset() < range.lastOffset() ? batches.find(batch.lastOffset() + 1) : null;
      }
    }
    return excluded;
  }
}

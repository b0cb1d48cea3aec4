package io.milena.share.actor;

import io.milena.broker.coordinator.Moment;
import io.milena.common.notation.InputException;
import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.metadata.config.group.ShareGroupConfig;
import io.milena.replication.ReplicaView;
import io.milena.share.AcquiredRange;
import io.milena.share.Acquisition;
import io.milena.share.DeliveryHeaders;
import io.milena.share.DeliveryTerms;
import io.milena.share.FailureCause;
import io.milena.share.partition.SharePartition;
import io.milena.storage.batch.LogRecord;
import io.milena.storage.batch.OversizedRecordException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * Applies the filter and the other settings of a group to the content of records. Records are
 * examined when the cursor reads them, and again when they are acquired if {@link
 * SharePartition#needsRecheck} requires it.
 */
final class RecordExaminer {

  private final SharePartition partition;
  private final BatchDecoder decoder;
  private final Function<String, Predicate<Record>> filters;
  private final LongSupplier topicRetentionMs;
  private ShareGroupConfig config = EffectiveGroupConfig.DEFAULT.share();
  private Predicate<Record> filter = _ -> true;
  private long retentionMs;

  /** The latest record that the current filter was applied to, which need not be tested again. */
  private long testedOffset = -1;

  RecordExaminer(
      SharePartition partition,
      BatchDecoder decoder,
      Function<String, Predicate<Record>> filters,
      LongSupplier topicRetentionMs) {
    this.partition = partition;
    this.decoder = decoder;
    this.filters = filters;
    this.topicRetentionMs = topicRetentionMs;
  }

  /** Applies the current settings of the group and the topic. */
  void update(ShareGroupConfig current) {
    if (!current.filter().equals(config.filter())) {
      testedOffset = -1;
      filter = current.filter().isEmpty() ? _ -> true : filters.apply(current.filter());
    }
    config = current;
    retentionMs = current.isDelayEnabled() ? topicRetentionMs.getAsLong() : -1;
  }

  /** Returns false if the filter excludes a record. One that cannot be tested fails instead. */
  boolean matches(LogRecord record) {
    try {
      boolean isMatch = filter.test(record);
      testedOffset = record.offset();
      return isMatch;
    } catch (OversizedRecordException | InputException _) {
      return true;
    }
  }

  DeliveryTerms termsOf(LogRecord record, boolean isRedrive, Moment now) {
    ByteBuffer key = null;
    try {
      key = config.isOrderedByKey() ? record.key() : null;
      // A redriven record names its group in a header, which replaces the filter.
      if (record.offset() != testedOffset && !(isRedrive && record.hasKeyAndHeaders())) {
        var _ = filter.test(record); // This throws if the filter cannot be applied.
      }
      boolean needsHeaders = config.isDelayEnabled() || config.isExpiryEnabled();
      return DeliveryHeaders.termsOf(
          config,
          key,
          needsHeaders ? record.headers() : Record.EMPTY_HEADERS,
          record.timestamp(),
          retentionMs,
          now.wallClockMs());
    } catch (OversizedRecordException oversized) {
      return failing(key, String.valueOf(oversized.getMessage()), FailureCause.TOO_LARGE);
    } catch (InputException inapplicable) {
      return failing(
          key,
          "share.filter cannot be applied: %s.".formatted(inapplicable.getMessage()),
          FailureCause.FILTER_ERROR);
    }
  }

  private static DeliveryTerms failing(
      @Nullable ByteBuffer key, String problem, FailureCause cause) {
    return new DeliveryTerms(key == null ? 0 : DeliveryHeaders.hash(key), 0, 0, problem, cause);
  }

  /** Returns the acquired records without those that are now filtered, delayed or failed. */
  Acquisition recheck(Acquisition acquisition, ReplicaView view, Moment now) throws IOException {
    Set<Long> withdrawn = new HashSet<>();
    List<AcquiredRange> kept = new ArrayList<>();
    BatchFinder batches = new BatchFinder(view.log(), view.highWatermark(), false);
    for (AcquiredRange range : acquisition.ranges()) {
      StoredBatch batch = batches.find(range.firstOffset());
      while (batch != null && batch.baseOffset() <= range.lastOffset()) {
        boolean isRedrive = batch.isRedrive();
        decoder.forEach(
            batch,
            Math.max(range.firstOffset(), batch.baseOffset()),
            Math.min(range.lastOffset(), batch.lastOffset()),
            record -> {
              if (!recheck(record, isRedrive, now)) {
                withdrawn.add(record.offset());
              }
            });
        batch =
            batch.lastOffset() < range.lastOffset() ? batches.find(batch.lastOffset() + 1) : null;
      }
      for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
        if (!withdrawn.contains(offset)) {
          kept.add(new AcquiredRange(offset, offset, range.deliveryCount()));
        }
      }
    }
    return withdrawn.isEmpty() ? acquisition : new Acquisition(kept, acquisition.remaining());
  }

  private boolean recheck(LogRecord record, boolean isRedrive, Moment now) {
    if (isRedrive || matches(record)) {
      return partition.recheck(record.offset(), termsOf(record, isRedrive, now), now);
    }
    partition.onExcluded(record.offset());
    return false;
  }
}

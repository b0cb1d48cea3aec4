package io.milena.storage.scrub;

import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.batch.MarkerReader;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentReader;
import io.milena.storage.segment.TransactionIndex;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.jspecify.annotations.Nullable;

/**
 * Compares the transaction index of a segment with the segment's batches. The first offset of a
 * transaction that began in an earlier segment cannot be verified.
 */
final class TransactionIndexCheck {

  static final String WRONG_CHECKSUM = "it does not match its checksum";

  private final Segment segment;
  private final LogView view;

  /** The entries whose marker has not been seen yet, by the marker's offset. */
  private final Map<Long, TransactionIndex.Entry> unmatched = new HashMap<>();

  /** The first offset in this segment of each open transaction, by producer ID. */
  private final Map<Long, Long> firstOffsets = new HashMap<>();

  private @Nullable String fault;

  /**
   * Reads the index.
   *
   * @param endOffset the end of the batches to check; the active segment may have grown since
   */
  TransactionIndexCheck(Segment segment, LogView view, long endOffset) throws IOException {
    this.segment = segment;
    this.view = view;
    try {
      for (TransactionIndex.Entry entry : segment.abortedTransactions()) {
        if (entry.lastOffset() < endOffset) {
          unmatched.put(entry.lastOffset(), entry);
        }
      }
    } catch (CorruptSegmentException _) {
      fault = WRONG_CHECKSUM;
    }
  }

  /** Checks the next batch of the segment, which is valid and starts at the given position. */
  void onBatch(BatchHeader batch, int position) throws IOException {
    if ((batch.attributes() & BatchLayout.TRANSACTIONAL_FLAG) == 0) {
      return;
    }
    if (!batch.control()) {
      if (batch.recordCount() > 0 && batch.baseOffset() >= view.logStartOffset()) {
        firstOffsets.putIfAbsent(batch.producerId(), batch.baseOffset());
      }
      return;
    }
    Long firstOffset = firstOffsets.remove(batch.producerId());
    if (batch.recordCount() == 0) {
      return; // Compaction has purged the marker.
    }
    ControlRecordType type =
        MarkerReader.type(
            SegmentReader.readFully(segment.channel(), position, batch.sizeBytes()), 0);
    if (type == ControlRecordType.ABORT
        && !matches(unmatched.remove(batch.lastOffset()), batch, firstOffset)) {
      fault =
          "the entry for the abort marker at offset " + batch.lastOffset() + " is wrong or missing";
    }
  }

  private boolean matches(
      TransactionIndex.@Nullable Entry entry, BatchHeader marker, @Nullable Long firstOffset) {
    if (entry == null) {
      return firstOffset == null; // A transaction without records needs no entry.
    }
    if (entry.producerId() != marker.producerId()
        || entry.lastStableOffset() > marker.nextOffset()) {
      return false;
    }
    // Below this offset, the first batch of the transaction may be elsewhere or deleted.
    long seenFrom =
        Math.max(
            Math.max(segment.baseOffset(), view.logStartOffset()),
            view.compaction().compactedOffset());
    return firstOffset == null
        || entry.firstOffset() == firstOffset
        || entry.firstOffset() < Math.min(firstOffset, seenFrom);
  }

  /** Returns the problem with the index, or null. All batches must have been checked. */
  @Nullable String fault() {
    return fault != null
        ? fault
        : unmatched.keySet().stream()
            .filter(offset -> offset >= view.logStartOffset())
            .findAny()
            .map(offset -> "there is no abort marker at offset " + offset)
            .orElse(null);
  }
}

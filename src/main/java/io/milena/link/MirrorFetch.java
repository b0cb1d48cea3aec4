package io.milena.link;

import io.milena.replication.MirrorAppend;
import io.milena.replication.ReplicaView;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.batch.Fillers;
import io.milena.storage.segment.LogView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * One fetch of a mirror's leader from the source, and the rules for its response. The leader
 * fetches as a consumer, so it receives only records that the source has committed.
 *
 * @param view the leader's replica when the request was sent
 * @param offset the offset to fetch
 */
public record MirrorFetch(ReplicaView view, long offset) {

  private static final String MISSED = "before they were copied";

  /** The consequence of a response. */
  public sealed interface Outcome {}

  /**
   * The mirror continues.
   *
   * @param endOffset the log end offset after the append
   * @param timestampMs the timestamp of the last batch, or -1
   */
  public record Append(MirrorAppend append, long endOffset, long timestampMs) implements Outcome {}

  /** The replica set needs a higher leader epoch before it may store a batch of this epoch. */
  public record RaiseEpoch(int sourceEpoch) implements Outcome {}

  /** The mirror can no longer be identical to the source. */
  public record Stop(String reason) implements Outcome {}

  /**
   * Returns whether the reason of a {@link Stop} is that the source has removed uncopied records.
   */
  public static boolean hasMissedRecords(String reason) {
    return reason.endsWith(MISSED);
  }

  /**
   * Returns the next fetch of a leader. A mirror starts wherever the source starts at that time.
   *
   * @param sourceStartOffset the last known log start offset of the source, or 0
   */
  public static MirrorFetch next(ReplicaView view, long sourceStartOffset) {
    long end = view.log().logEndOffset();
    return new MirrorFetch(view, isBlank(view.log()) ? Math.max(end, sourceStartOffset) : end);
  }

  /** Returns whether a log has at most the fillers that lead up to the start of the source. */
  private static boolean isBlank(LogView log) {
    return log.logStartOffset() == 0
        && log.latestLeaderEpoch() <= 0
        && log.sizeBytes()
            == BatchLayout.HEADER_BYTES * Math.ceilDiv(log.logEndOffset(), Fillers.OFFSETS_MAX);
  }

  /** Returns the epoch with which the source detects that it has truncated (KIP-595), or -1. */
  public int lastFetchedEpoch() {
    LogView log = view.log();
    return isBlank(log) || log.logStartOffset() == log.logEndOffset()
        ? -1
        : log.latestLeaderEpoch();
  }

  /** Handles OFFSET_OUT_OF_RANGE. The result is empty if the next fetch can succeed. */
  public Optional<Stop> onOutOfRange(long sourceStartOffset, long sourceEndOffset) {
    if (sourceStartOffset <= offset) {
      // Kafka can reject a valid offset of a tiered topic (KAFKA-16073). If the log has instead
      // been truncated and has grown again, only the epoch in the next fetch can reveal that.
      boolean mayRetry =
          offset <= sourceEndOffset && (isBlank(view.log()) || lastFetchedEpoch() >= 0);
      return mayRetry
          ? Optional.empty()
          : Optional.of(new Stop("the source has truncated its log below offset " + offset));
    }
    return isBlank(view.log())
        ? Optional.empty()
        : Optional.of(
            new Stop(
                "the source deleted offsets %d to %d %s"
                    .formatted(offset, sourceStartOffset - 1, MISSED)));
  }

  /**
   * Handles a response without an error.
   *
   * @param mayMissTombstones whether the topic is compacted, and the mirror has lagged for longer
   *     than {@code delete.retention.ms}
   */
  public Outcome onResponse(PartitionData response, boolean mayMissTombstones) {
    if (response.divergingEpoch().endOffset() >= 0) {
      return new Stop(
          "the source has truncated its log to offset %d or below, but the mirror ends at %d"
              .formatted(response.divergingEpoch().endOffset(), offset));
    }
    boolean isBlank = isBlank(view.log());
    ByteBuffer bytes = CommittedRecords.recordsOf(response).buffer().slice();
    List<MemoryRecords> runs = new ArrayList<>();
    int epoch = Math.max(0, view.log().latestLeaderEpoch());
    long end = view.log().logEndOffset();
    long timestampMs = -1;
    int runStart = 0;
    int at = 0;
    while (bytes.limit() - at > BatchLayout.MAGIC
        && BatchLayout.sizeBytes(bytes, at) <= bytes.limit() - at) {
      if (BatchLayout.magic(bytes, at) != BatchLayout.CURRENT_MAGIC
          || BatchLayout.sizeBytes(bytes, at) < BatchLayout.HEADER_BYTES) {
        return new Stop(
            "the batch at offset %d is corrupt, or has a message format from before Kafka 0.11"
                .formatted(Math.max(offset, end)));
      }
      BatchHeader batch = BatchHeader.read(bytes, at);
      if (batch.leaderEpoch() > view.leaderEpoch()) {
        return new RaiseEpoch(batch.leaderEpoch());
      }
      boolean overlaps = batch.baseOffset() < end;
      // Kafka takes the high watermark before it reads, so batches may follow it, but no gap may.
      boolean skipsHighWatermark =
          response.highWatermark() >= 0
              && batch.baseOffset() > Math.max(end, response.highWatermark());
      // The checksum covers neither the base offset nor the epoch.
      if (batch.leaderEpoch() < epoch
          || batch.lastOffset() < end
          || (overlaps && !Fillers.isFiller(batch))
          || skipsHighWatermark) {
        return new Stop(
            "the batch with offsets %d to %d and leader epoch %d does not continue the mirror at offset %d"
                .formatted(batch.baseOffset(), batch.lastOffset(), batch.leaderEpoch(), end));
      }
      if (mayMissTombstones && !isBlank && batch.recordCount() < batch.nextOffset() - end) {
        return new Stop(
            "the mirror lagged for longer than delete.retention.ms, so the source may have compacted tombstones from offset %d on %s"
                .formatted(end, MISSED));
      }
      if (batch.baseOffset() != end || Fillers.isFiller(batch)) {
        // A filler of a Milena source is a run of its own, because it may have to start a segment.
        addRun(runs, bytes, runStart, at);
        runs.addAll(
            Fillers.of(
                end,
                overlaps ? batch.nextOffset() : batch.baseOffset(),
                isBlank && at == 0 ? 0 : batch.leaderEpoch()));
        runStart = overlaps ? at + batch.sizeBytes() : at;
      }
      end = batch.nextOffset();
      epoch = batch.leaderEpoch();
      timestampMs = batch.maxTimestamp();
      at += batch.sizeBytes();
    }
    addRun(runs, bytes, runStart, at);
    if (end < offset && response.highWatermark() == offset) {
      runs.addAll(Fillers.of(end, offset, 0)); // The source has deleted all of its records.
      end = offset;
    }
    // A log start offset within the leading fillers would look like unread records were deleted.
    long start = view.highWatermark() >= response.logStartOffset() ? response.logStartOffset() : 0;
    return new Append(
        new MirrorAppend(view.leaderEpoch(), view.log().logEndOffset(), runs, start),
        end,
        timestampMs);
  }

  private static void addRun(List<MemoryRecords> runs, ByteBuffer bytes, int from, int to) {
    if (from < to) {
      runs.add(MemoryRecords.readableRecords(bytes.slice(from, to - from)));
    }
  }
}

package io.milena.replication.stream;

import io.milena.replication.CompactedCopy;
import io.milena.replication.Divergence;
import io.milena.replication.DivergingEpoch;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.replication.stream.ReplicaFetchRequest.Position;
import io.milena.replication.stream.ReplicaFetchResponse.Entry;
import io.milena.storage.segment.CompactionState;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * The leader's end of the stream of one partition to one follower. It decides what to send next,
 * and which positions count as acknowledgements. This class is not thread-safe.
 */
public final class LeaderStream {

  /** The kind of response that the follower must be sent next. */
  public enum Due {
    NOTHING,
    /** A new high watermark or log start offset, which is not urgent. */
    OFFSETS,
    /** The records from {@link LeaderStream#nextOffset}. */
    RECORDS,
    /** A diverging epoch or OFFSET_OUT_OF_RANGE, which ends the stream. */
    REJECTION
  }

  private static final long NOT_SENT = -1;

  private final ReplicaFetchRequest.Open open;

  private Position reported;
  private boolean isCounted;

  /** The end that the follower's log will have when it has applied all responses. */
  private LogEnd predicted;

  private long grantedBytes;
  private long sentBytes;
  private long sentHighWatermark = NOT_SENT;
  private long sentLogStartOffset = NOT_SENT;
  private long sentDeletedOffset = NOT_SENT;
  private boolean isEnded;

  /** Starts a stream. */
  public LeaderStream(ReplicaFetchRequest.Open open) {
    this.open = open;
    this.reported = open.position();
    this.predicted = reported.end();
    this.grantedBytes = open.grantedBytes();
  }

  /** Applies the follower's progress and its new grant. */
  public void onAcknowledge(ReplicaFetchRequest.Acknowledge acknowledge) {
    isCounted &= acknowledge.position().equals(reported);
    reported = acknowledge.position();
    grantedBytes = acknowledge.grantedBytes();
  }

  /** Makes {@link #takeAcknowledged} return the latest position again. */
  public void recount() {
    isCounted = false;
  }

  /**
   * Returns the follower's latest position, once, when it agrees with the leader's log. Otherwise
   * returns null.
   */
  public @Nullable Position takeAcknowledged(ReplicaView view) {
    if (isCounted
        || open.isPassive()
        || !leads(view, reported)
        || divergence(view, reported.end()) != Divergence.None.NONE) {
      return null;
    }
    if (isAheadInSource(view, reported.end())) {
      // The rest of the position counts as the leader catches up, unless the logs diverge.
      LogEnd end = LogEnd.of(view.log());
      return new Position(
          reported.leaderEpoch(),
          reported.checkedStartOffset(),
          reported.justifiedStartOffset(),
          end,
          Math.min(reported.durableEndOffset(), end.offset()));
    }
    isCounted = true;
    return reported;
  }

  /**
   * Returns what must be sent. Nothing is sent while the nodes disagree about the leader epoch,
   * because the node with the stale epoch will learn the new one from its own metadata.
   */
  public Due due(ReplicaView view) {
    if (isEnded || windowBytes() <= 0 || !leads(view, open.position())) {
      return Due.NOTHING;
    }
    if (divergence(view, predicted) != Divergence.None.NONE) {
      return Due.REJECTION;
    }
    if (predicted.offset() < view.log().logEndOffset()) {
      return Due.RECORDS;
    }
    return view.highWatermark() == sentHighWatermark && !hasNewStart(view)
        ? Due.NOTHING
        : Due.OFFSETS;
  }

  /** Returns whether the follower has yet to learn where the leader's log starts. */
  public boolean hasNewStart(ReplicaView view) {
    return view.log().logStartOffset() != sentLogStartOffset
        || view.log().deletedOffset() != sentDeletedOffset;
  }

  /** Returns the offset of the first record that has not been sent. */
  public long nextOffset() {
    return predicted.offset();
  }

  /** Returns how much more the follower has granted. A single batch may exceed it. */
  public long windowBytes() {
    return grantedBytes - sentBytes;
  }

  /**
   * Returns whether a follower that starts again at a position has failed to append records of this
   * stream, which suggests that the leader's copy of them is corrupt.
   */
  public boolean hasSentRecordsAt(Position position) {
    long offset = position.end().offset();
    return position.leaderEpoch() == open.position().leaderEpoch()
        && offset >= reported.end().offset()
        && offset < predicted.offset();
  }

  /** Returns the response for {@link Due#OFFSETS} or {@link Due#REJECTION}. */
  public Entry respond(ReplicaView view) {
    return switch (divergence(view, predicted)) {
      case Divergence.None _ -> withoutRecords(view, Errors.NONE, null);
      case Divergence.Diverging(DivergingEpoch epoch) -> withoutRecords(view, Errors.NONE, epoch);
      case Divergence.BelowLogStart _ -> withoutRecords(view, Errors.OFFSET_OUT_OF_RANGE, null);
    };
  }

  /**
   * Returns the response for {@link Due#RECORDS}.
   *
   * @param records one or more whole batches from {@link #nextOffset}
   * @param end the end of the last batch
   * @param compaction the state of the log when the records were read
   */
  public Entry respond(
      ReplicaView view, BaseRecords records, LogEnd end, CompactionState compaction) {
    Entry entry = send(view, Errors.NONE, null, compaction, records, end);
    predicted = end;
    return entry;
  }

  /** Returns the response for records that cannot be read, which ends the stream. */
  public Entry respondUnreadable(ReplicaView view) {
    return withoutRecords(view, Errors.KAFKA_STORAGE_ERROR, null);
  }

  private Entry withoutRecords(ReplicaView view, Errors error, @Nullable DivergingEpoch diverging) {
    return send(view, error, diverging, view.log().compaction(), MemoryRecords.EMPTY, null);
  }

  private Entry send(
      ReplicaView view,
      Errors error,
      @Nullable DivergingEpoch diverging,
      CompactionState compaction,
      BaseRecords records,
      @Nullable LogEnd next) {
    sentHighWatermark = view.highWatermark();
    sentLogStartOffset = view.log().logStartOffset();
    sentDeletedOffset = view.log().deletedOffset();
    Entry entry =
        new Entry(
            open.handle(),
            open.streamId(),
            view.leaderEpoch(),
            sentHighWatermark,
            sentLogStartOffset,
            sentDeletedOffset,
            error,
            diverging,
            predicted.offset() < compaction.compactedOffset()
                ? CompactedCopy.reported(compaction, view.log())
                : CompactionState.NONE,
            records,
            next);
    sentBytes += entry.chargedBytes();
    isEnded = entry.endsStream();
    return entry;
  }

  private static boolean leads(ReplicaView view, Position position) {
    return view.role() == ReplicaRole.LEADER && view.leaderEpoch() == position.leaderEpoch();
  }

  private static Divergence divergence(ReplicaView view, LogEnd end) {
    return isAheadInSource(view, end)
        ? Divergence.None.NONE
        : Divergence.of(view.log(), end.offset(), end.epoch());
  }

  /**
   * Returns whether the follower of a mirror has batches that the leader has yet to fetch. It must
   * not truncate them: the leader's copies will have the same epochs, so the position from before
   * the truncation would then count as an acknowledgement.
   */
  private static boolean isAheadInSource(ReplicaView view, LogEnd end) {
    return view.isCopyOfSource()
        && end.offset() > view.log().logEndOffset()
        && end.epoch() >= view.log().latestLeaderEpoch();
  }
}

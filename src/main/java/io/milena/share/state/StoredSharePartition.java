package io.milena.share.state;

import io.milena.broker.coordinator.CoordinatorEvent;
import io.milena.broker.coordinator.CoordinatorRecord;
import io.milena.broker.coordinator.CoordinatorRequest;
import io.milena.broker.coordinator.CoordinatorStateMachine;
import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.coordinator.WriteErrors;
import io.milena.broker.monitor.share.SkipCounts;
import io.milena.share.SharePartitionKey;
import io.milena.share.state.ShareStateRecord.Header;
import io.milena.share.state.ShareStateRecord.Snapshot;
import io.milena.share.state.ShareStateRecord.Tombstone;
import io.milena.share.state.ShareStateRecord.Update;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The state machine that stores one share-partition. It has one append in flight at most, and
 * requests wait for it. Every successful change appends a record, even a duplicate, so that a
 * response always proves that the state is replicated and that this node is still the coordinator.
 */
final class StoredSharePartition implements CoordinatorStateMachine {

  /** How long a deleted state keeps its epoch, in order to reject requests that arrive late. */
  static final long DELETED_RETENTION_MS = 3_600_000;

  /** The maximum number of waiting requests. Further ones get a retriable error. */
  private static final int WAITING_MAX = 1_000;

  /** The approximate size of a batch with one record, without its ranges and group ID. */
  private static final int RECORD_BYTES = 130;

  /** The heap of a state that has no ranges. */
  private static final long EMPTY_BYTES = 768;

  /** Tells whether the deletion of a topic is a recorded fact. */
  @FunctionalInterface
  interface DeletedTopics {
    boolean contains(Uuid topicId, long metadataIndex);
  }

  private record Waiting(long requestId, ShareStateRequest request) {}

  private record InFlight(List<? extends ShareStateRecord> records, @Nullable Waiting cause) {}

  private record Opened(long requestId, ShareStateResponse response) {}

  private final SharePartitionKey partition;
  private final String key;
  private final DeletedTopics deletedTopics;

  private final Deque<Waiting> waiting = new ArrayDeque<>(0);
  private @Nullable InFlight inFlight;

  /** Whether the state includes a record whose replication has not been confirmed. */
  private boolean isUnconfirmed;

  private @Nullable Header header;
  private StateRanges ranges = new StateRanges(ShareState.NO_OFFSET);
  private SkipCounts skipped = SkipCounts.NONE;
  private int snapshotEpoch;
  private long sequence;
  private long bytesSinceSnapshot;
  private int nextSlot;

  /** The monotonic time until which the current leader may deliver without another write. */
  private long leaseEndMs = Long.MIN_VALUE;

  /** The monotonic time until which an earlier leader may deliver. */
  private long earlierLeaseEndMs = Long.MIN_VALUE;

  /** The writers that have opened the state, and whose responses wait for that time. */
  private final List<Opened> opened = new ArrayList<>(0);

  /** The number of slots that may have a record in the log, from any snapshot epoch. */
  private int usedSlots;

  StoredSharePartition(SharePartitionKey partition, DeletedTopics deletedTopics) {
    this.partition = partition;
    this.key = partition.coordinatorKey();
    this.deletedTopics = deletedTopics;
  }

  @Override
  public void replay(CoordinatorRecord record) {
    switch ((ShareStateRecord) record) {
      case Snapshot snapshot -> {
        header = snapshot.header();
        snapshotEpoch = snapshot.snapshotEpoch();
        sequence = snapshot.sequence();
        skipped = snapshot.skipped();
        ranges = StateRanges.of(snapshot.startOffset(), snapshot.ranges());
        bytesSinceSnapshot = 0;
        nextSlot = 0;
      }
      case Update update -> {
        usedSlots = Math.max(usedSlots, update.slot() + 1);
        // Compaction can remove a snapshot and keep its updates. A newer snapshot then follows.
        if (header != null && update.snapshotEpoch() == snapshotEpoch) {
          ranges.apply(update.startOffset(), update.ranges());
          sequence = update.sequence();
          skipped = skipped.max(update.skipped());
          bytesSinceSnapshot += bytesOf(update.ranges().size());
          nextSlot = update.slot() + 1;
        }
      }
      case Tombstone _ -> {
        // The tombstones of all slots are written in one batch.
        header = null;
        ranges = new StateRanges(ShareState.NO_OFFSET);
        usedSlots = 0;
      }
    }
  }

  @Override
  public Effects handle(long requestId, CoordinatorRequest<?> request, Moment now) {
    Effects out = new Effects();
    if (waiting.size() >= WAITING_MAX) {
      out.reply(requestId, ShareStateResponse.of(Errors.COORDINATOR_LOAD_IN_PROGRESS));
      return out;
    }
    waiting.add(new Waiting(requestId, (ShareStateRequest) request));
    return advance(now, out);
  }

  @Override
  public Effects appended(long appendId, Errors error, Moment now) {
    InFlight done = Objects.requireNonNull(inFlight, "no append is in flight");
    inFlight = null;
    if (WriteErrors.isInLog(error)) {
      done.records().forEach(this::replay);
      isUnconfirmed = error != Errors.NONE;
    }
    Effects out = new Effects();
    Waiting cause = done.cause();
    if (error != Errors.NONE) {
      ShareStateResponse failure = ShareStateResponse.of(WriteErrors.toClient(error));
      if (cause != null) {
        out.reply(cause.requestId(), failure);
      }
      rejectWaiting(failure, out);
      return out;
    }
    if (cause != null && cause.request() instanceof ShareStateRequest.Open open) {
      opened.add(new Opened(cause.requestId(), success(open)));
      respondToOpened(now, out);
    } else if (cause != null) {
      out.reply(cause.requestId(), success(cause.request()));
    }
    return advance(now, out);
  }

  private Effects respondToOpened(Moment now, Effects out) {
    if (now.monotonicMs() >= earlierLeaseEndMs) {
      opened.forEach(each -> out.reply(each.requestId(), each.response()));
      opened.clear();
    }
    return out;
  }

  private Effects advance(Moment now, Effects out) {
    while (inFlight == null && !waiting.isEmpty()) {
      Waiting next = waiting.remove();
      Errors error = validate(next.request());
      if (error != Errors.NONE) {
        out.reply(next.requestId(), ShareStateResponse.of(error));
      } else {
        serve(next, now, out);
      }
    }
    if (inFlight == null && hasSomethingToExpire(now)) {
      List<Tombstone> tombstones = new ArrayList<>();
      for (int slot = ShareStateRecord.SNAPSHOT_SLOT; slot < usedSlots; slot++) {
        tombstones.add(new Tombstone(partition, slot));
      }
      inFlight = new InFlight(tombstones, null);
      out.append(0, tombstones);
    }
    return out;
  }

  private Errors validate(ShareStateRequest request) {
    Header current = header;
    boolean hasState = ranges.startOffset() != ShareState.NO_OFFSET;
    return switch (request) {
      case ShareStateRequest.Summarize _, ShareStateRequest.Read _ -> Errors.NONE;
      case ShareStateRequest.Replace replace -> {
        if (current == null
            || replace.stateEpoch() > current.stateEpoch()
            || (hasState && replace.keepsExisting())) {
          yield Errors.NONE;
        }
        boolean isRetry =
            replace.stateEpoch() == current.stateEpoch()
                && hasState == (replace.startOffset() != ShareState.NO_OFFSET);
        yield isRetry ? Errors.NONE : Errors.FENCED_STATE_EPOCH;
      }
      case ShareStateRequest.Open open -> {
        if (current == null || !hasState) {
          yield Errors.GROUP_ID_NOT_FOUND;
        }
        yield open.leaderEpoch() < current.leaderEpoch() ? Errors.FENCED_LEADER_EPOCH : Errors.NONE;
      }
      case ShareStateRequest.Write write -> {
        if (current == null || write.stateEpoch() != current.stateEpoch()) {
          yield Errors.FENCED_STATE_EPOCH;
        }
        if (write.leaderEpoch() < current.leaderEpoch()) {
          yield Errors.FENCED_LEADER_EPOCH;
        }
        yield write.writerEpoch() != current.writerEpoch()
            ? Errors.FENCED_STATE_EPOCH
            : Errors.NONE;
      }
    };
  }

  private void serve(Waiting next, Moment now, Effects out) {
    switch (next.request()) {
      case ShareStateRequest.Summarize _, ShareStateRequest.Read _ -> {
        if (isUnconfirmed && header != null) {
          append(snapshot(header, sequence, ranges, skipped, now), false, next, out);
        } else {
          out.reply(next.requestId(), success(next.request()));
        }
      }
      case ShareStateRequest.Replace replace -> append(replacement(replace, now), true, next, out);
      case ShareStateRequest.Open open -> open(open, next, now, out);
      case ShareStateRequest.Write write -> {
        leaseEndMs = now.monotonicMs() + ShareStateWriter.LEASE_MS;
        write(write, next, now, out);
      }
    }
  }

  private void open(ShareStateRequest.Open open, Waiting cause, Moment now, Effects out) {
    Header current = Objects.requireNonNull(header);
    if (open.leaderEpoch() > current.leaderEpoch() && current.leaderEpoch() >= 0) {
      earlierLeaseEndMs = leaseEndMs;
    }
    leaseEndMs = now.monotonicMs() + ShareStateWriter.LEASE_MS;
    // The previous leader cannot have delivered records that were written after its epoch.
    StateRanges valid =
        current.isInLog() ? ranges.below(open.log().endOf(current.leaderEpoch())) : ranges;
    Header changed =
        new Header(
            current.stateEpoch(),
            open.leaderEpoch(),
            current.writerEpoch() + 1,
            current.metadataIndex(),
            current.createdAtMs(),
            current.isInLog() || valid.startOffset() <= open.log().highWatermark());
    append(snapshot(changed, 0, valid, skipped, now), false, cause, out);
  }

  private Snapshot replacement(ShareStateRequest.Replace replace, Moment now) {
    Header current = header;
    if (current != null
        && (replace.stateEpoch() == current.stateEpoch()
            || (replace.keepsExisting() && ranges.startOffset() != ShareState.NO_OFFSET))) {
      return snapshot(current, sequence, ranges, skipped, now);
    }
    Header next =
        new Header(
            replace.stateEpoch(),
            current == null ? -1 : current.leaderEpoch(),
            current == null ? 0 : current.writerEpoch(),
            replace.metadataIndex(),
            now.wallClockMs(),
            false);
    return snapshot(next, 0, new StateRanges(replace.startOffset()), SkipCounts.NONE, now);
  }

  /**
   * Writes an update, or a snapshot once the updates since the last one would be larger than it.
   * This bounds both the bytes that a load replays and the cost of the snapshots.
   */
  private void write(ShareStateRequest.Write write, Waiting cause, Moment now, Effects out) {
    Header current = Objects.requireNonNull(header);
    boolean isDuplicate = write.sequence() <= sequence;
    long newSequence = Math.max(sequence, write.sequence());
    long startOffset = isDuplicate ? ranges.startOffset() : write.startOffset();
    List<StateRange> changes = isDuplicate ? List.of() : write.ranges();
    SkipCounts newSkipped = skipped.max(write.skipped());
    // Without the later epoch, the next leader would take the records of that epoch for truncated.
    boolean isSnapshotDue =
        write.leaderEpoch() > current.leaderEpoch()
            || bytesSinceSnapshot + bytesOf(changes.size()) >= snapshotBytes();
    // Each change adds at most two ranges: itself, and the end of a range that it splits.
    if (isSnapshotDue || exceedsLimit(ranges, 2L * changes.size())) {
      StateRanges changed = ranges.copy();
      changed.apply(startOffset, changes);
      if (exceedsLimit(changed, 0)) {
        out.reply(cause.requestId(), ShareStateResponse.of(Errors.POLICY_VIOLATION));
        return;
      }
      if (isSnapshotDue) {
        append(
            snapshot(
                current.inLeaderEpoch(write.leaderEpoch()), newSequence, changed, newSkipped, now),
            write.requiresSync(),
            cause,
            out);
        return;
      }
    }
    Update update =
        new Update(
            partition,
            nextSlot,
            snapshotEpoch,
            current.leaderEpoch(),
            newSequence,
            startOffset,
            changes,
            newSkipped.equals(skipped) ? SkipCounts.NONE : newSkipped);
    append(update, write.requiresSync(), cause, out);
  }

  private Snapshot snapshot(
      Header newHeader, long newSequence, StateRanges state, SkipCounts newSkipped, Moment now) {
    return new Snapshot(
        partition,
        snapshotEpoch + 1,
        newHeader,
        newSequence,
        now.wallClockMs(),
        state.startOffset(),
        state.toList(),
        newSkipped);
  }

  private static boolean exceedsLimit(StateRanges state, long addedRanges) {
    return state.sizeBytes() + addedRanges * StateRanges.PLAIN_RANGE_BYTES
        > ShareState.PACKED_BYTES_MAX;
  }

  private long snapshotBytes() {
    return bytesOf(0) + ranges.sizeBytes();
  }

  private long bytesOf(int rangeCount) {
    return RECORD_BYTES
        + partition.groupId().length()
        + (long) StateRanges.PLAIN_RANGE_BYTES * rangeCount;
  }

  private void append(ShareStateRecord record, boolean requiresSync, Waiting cause, Effects out) {
    inFlight = new InFlight(List.of(record), cause);
    out.append(0, record, requiresSync);
  }

  private ShareStateResponse success(ShareStateRequest request) {
    Header current = header;
    boolean hasRanges =
        request instanceof ShareStateRequest.Open || request instanceof ShareStateRequest.Read;
    if (current == null || !(hasRanges || request instanceof ShareStateRequest.Summarize)) {
      return ShareStateResponse.of(Errors.NONE);
    }
    return new ShareStateResponse(
        Errors.NONE,
        new ShareStateSummary(
            current.stateEpoch(),
            current.leaderEpoch(),
            ranges.startOffset(),
            ranges.completeCount(),
            skipped),
        current.writerEpoch(),
        hasRanges ? ranges.toList() : List.of());
  }

  private void rejectWaiting(ShareStateResponse response, Effects out) {
    waiting.forEach(each -> out.reply(each.requestId(), response));
    waiting.clear();
  }

  private boolean isTopicDeleted() {
    return header != null && deletedTopics.contains(partition.topicId(), header.metadataIndex());
  }

  @Override
  public boolean hasSomethingToExpire(Moment now) {
    return isTopicDeleted()
        || (header != null
            && ranges.startOffset() == ShareState.NO_OFFSET
            && now.expiryTimeMs() - header.createdAtMs() >= DELETED_RETENTION_MS);
  }

  @Override
  public Effects expire(Moment now) {
    return advance(now, new Effects());
  }

  @Override
  public boolean isAffectedBy(CoordinatorEvent event) {
    return isTopicDeleted();
  }

  @Override
  public Effects onEvent(CoordinatorEvent event, Moment now) {
    return expire(now);
  }

  @Override
  public boolean needsActorOnResume() {
    return false; // If the topic was deleted meanwhile, the next expiry check removes the state.
  }

  @Override
  public Effects resume(Moment now) {
    if (header != null && header.leaderEpoch() >= 0) {
      // Leases are not stored, so the previous coordinator may have just granted one.
      leaseEndMs = now.monotonicMs() + ShareStateWriter.LEASE_MS;
      earlierLeaseEndMs = leaseEndMs;
    }
    return new Effects();
  }

  @Override
  public long wakeAtMs() {
    return opened.isEmpty() ? Long.MAX_VALUE : earlierLeaseEndMs;
  }

  @Override
  public Effects onTimer(Moment now) {
    return respondToOpened(now, new Effects());
  }

  @Override
  public Effects stop() {
    Effects out = new Effects();
    ShareStateResponse rejection = ShareStateResponse.of(Errors.NOT_COORDINATOR);
    rejectWaiting(rejection, out);
    opened.forEach(each -> out.reply(each.requestId(), rejection));
    opened.clear();
    return out;
  }

  @Override
  public String key() {
    return key;
  }

  @Override
  public boolean exists() {
    return header != null || inFlight != null;
  }

  @Override
  public long retainedBytes() {
    return EMPTY_BYTES + ranges.heapBytes();
  }

  @Override
  public boolean isDormant() {
    return inFlight == null && opened.isEmpty();
  }

  /** Nearly all requests are the small updates of acknowledgements. */
  @Override
  public boolean isShort(CoordinatorRequest<?> request) {
    return true;
  }

  @Override
  public boolean isAppendCompletionShort() {
    return true;
  }

  @Override
  public int appendsInFlight() {
    return inFlight == null ? 0 : 1;
  }

  @Override
  public @Nullable Object listedState() {
    return null;
  }

  @Override
  public Optional<?> listingEntry() {
    return Optional.empty();
  }
}

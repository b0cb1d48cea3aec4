package io.milena.share.partition;

import io.milena.broker.coordinator.Moment;
import io.milena.broker.monitor.share.DeliveryTotals;
import io.milena.broker.monitor.share.PauseReason;
import io.milena.broker.monitor.share.RecordCounts;
import io.milena.broker.monitor.share.SharePartitionStatus;
import io.milena.broker.monitor.share.SkipCounts;
import io.milena.common.Durations;
import io.milena.metadata.config.group.ShareGroupConfig;
import io.milena.share.Acknowledgement;
import io.milena.share.AcquireLimits;
import io.milena.share.AcquiredRange;
import io.milena.share.Acquisition;
import io.milena.share.DeliveryHeaders;
import io.milena.share.DeliveryTerms;
import io.milena.share.FailedRecord;
import io.milena.share.FailureCause;
import io.milena.share.LockOwner;
import io.milena.share.RetentionRule;
import io.milena.share.Unblock;
import io.milena.share.state.DeliveryState;
import io.milena.share.state.ShareState;
import io.milena.share.state.StateRange;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The delivery state of one partition for one share group, for one term of its leader.
 *
 * <p>A cursor reads ahead in the log. The caller feeds it with {@link #onRecord} and {@link
 * #skipTo} while {@link #needsRecords} is true. Only locked records count against {@code
 * share.partition.max.record.locks}, so a slow job does not hold back later ones. The caller also
 * reads the records of hot keys a second time, as {@link #nextReread} requests.
 *
 * <p>After each call, the caller stores the result of {@link #nextWrite}, writes the {@link
 * #deadLetters}, and arranges to call {@link #advance} after {@link #delayUntilNextEventMs}. An
 * acknowledgement may be confirmed when the next write has been replicated. If a write fails for
 * good, the caller discards this object.
 */
public final class SharePartition {

  private static final String RETRY_TOO_LATE =
      "Retention could delete the job before its next attempt. Shorten the delay or the backoff, or"
          + " raise the topic's retention.ms.";

  private final RecordTable table = new RecordTable();
  private final Locks locks = new Locks(table);
  private final StateChanges changes = new StateChanges();
  private final Totals totals = new Totals();
  private final ArrayDeque<FailedRecord> failures = new ArrayDeque<>();
  private final Backlog backlog;
  private final Cursor cursor;
  private final Lease lease;

  private final SkipCounts skippedBeforeLoad;
  private final ShareGroupConfig initialConfig;
  private ShareGroupConfig config;
  private final StateLimits bounds;

  /** The exclusive end of the records that must pass {@link #recheck} when they are acquired. */
  private long recheckEndOffset;

  /** Whether the current settings would treat the records behind the cursor differently. */
  private boolean isOutdated;

  /** The COMPLETING records: first those of the write in flight, then those of the next one. */
  private final OffsetQueue completing = new OffsetQueue();

  /** The number of records that the write in flight completes, or -1 if there is no such write. */
  private int completingInFlight = -1;

  private long logStartOffset;
  private long retentionMs = -1;
  private long failureBytes;
  private long memoryBytesMax = Long.MAX_VALUE;

  /**
   * Creates the state machine from the stored state.
   *
   * @param requestedAt the time at which the state was requested
   */
  public SharePartition(
      ShareState state, ShareGroupConfig config, StateLimits bounds, Moment requestedAt) {
    this.backlog = new Backlog(table, bounds.keyQueue());
    this.cursor = new Cursor(state);
    this.initialConfig = config;
    this.config = config;
    this.bounds = bounds;
    this.skippedBeforeLoad = state.skipped();
    this.lease = new Lease(requestedAt);
  }

  /** Applies new settings. Existing locks and backoffs do not change. */
  public void configure(ShareGroupConfig config) {
    ShareGroupConfig previous = this.config;
    this.config = config;
    if (config.isDelayEnabled() != previous.isDelayEnabled()
        || config.isExpiryEnabled() != previous.isExpiryEnabled()
        || !config.filter().equals(previous.filter())) {
      recheckEndOffset = cursor.offset();
    }
    if (previous.isDelayEnabled() && !config.isDelayEnabled()) {
      backlog.cancelDelays();
    }
    if (previous.isExpiryEnabled() && !config.isExpiryEnabled()) {
      table.clearExpiries();
    }
    isOutdated =
        config.isolationLevel() != initialConfig.isolationLevel()
            || config.isOrderedByKey() != initialConfig.isOrderedByKey();
    if (!config.blocksKeyOnFailure()) {
      unblockKeys();
    }
  }

  /**
   * Returns whether the caller must discard this object and load the stored state again, so that
   * new settings apply to all incomplete records. That drops all locks. If the group is ordered by
   * key, it therefore waits for the locks to end, or a key could be processed twice at a time.
   */
  public boolean needsReload() {
    return isOutdated && (!config.isOrderedByKey() || isSettled());
  }

  /** Sets the {@link #memoryBytes} at which the cursor stops if many records are parked. */
  public void setMemoryBytesMax(long bytes) {
    memoryBytesMax = bytes;
  }

  /** Sets how long the topic keeps its records, or -1 if there is no time limit. */
  public void setRetentionMs(long retentionMs) {
    this.retentionMs = retentionMs;
  }

  // Reading the log

  /** Returns the next offset to read. */
  public long cursor() {
    return cursor.offset();
  }

  /** Returns how many more records should be read for a request of this size, which may be 0. */
  public int needsRecords(int requested) {
    if (isFindingKeyHolders() && !isOutdated) {
      return requested;
    }
    return pauseReason() == PauseReason.NONE
        ? Math.max(0, Math.min(requested, freeLocks()) - backlog.freshCount())
        : 0;
  }

  /**
   * Returns whether a record beyond the cursor may hold the key of a record that appears to be
   * ready. Nothing is delivered meanwhile, so no limit stops the cursor: an earlier leader has read
   * this far.
   */
  private boolean isFindingKeyHolders() {
    return cursor.precedesStartedRecord() && table.hasKeys();
  }

  /**
   * Completes the offsets from the cursor to an exclusive end, because they have no record to
   * deliver: they are transaction markers, or were aborted.
   */
  public void skipTo(long endOffset) {
    if (endOffset > cursor.offset()) {
      changes.complete(cursor.offset(), endOffset);
      cursor.moveTo(endOffset);
    }
  }

  /**
   * Completes the offsets from the cursor to an exclusive end, which compaction has removed. They
   * count as lost, but get no dead letter, because replacing records is the purpose of such a
   * topic.
   */
  public void onCompactedUpTo(long endOffset) {
    if (endOffset > cursor.offset()) {
      totals.lost += cursor.incompleteBefore(endOffset);
      skipTo(endOffset);
    }
  }

  /**
   * Completes a record that is not meant for this group.
   *
   * @return false if the record was started under an earlier filter, and must be passed to {@link
   *     #onRecord}, because it may still need a dead letter or block its key
   */
  public boolean onFiltered(long offset) {
    onCompactedUpTo(offset);
    if (offset != cursor.offset()) {
      return true;
    }
    if (cursor.storedRange() != null) {
      recheckEndOffset = offset + 1;
      return false;
    }
    totals.filtered++;
    skipTo(offset + 1);
    return true;
  }

  /**
   * Adds the next record of the log. A record below the cursor is ignored.
   *
   * @param timestampMs the latest timestamp of its batch, from which retention counts, or -1
   */
  public void onRecord(
      long offset,
      long timestampMs,
      int sizeBytes,
      boolean startsBatch,
      DeliveryTerms terms,
      Moment now) {
    onCompactedUpTo(offset);
    if (offset != cursor.offset()) {
      return;
    }
    StateRange stored = cursor.storedRange();
    cursor.moveTo(offset + 1);
    boolean waitsOnlyForKey =
        terms.key() != 0 && stored == null && terms.dueAtMs() <= now.wallClockMs();
    if (waitsOnlyForKey && backlog.hotKeys().defer(terms.key(), offset)) {
      table.defer(offset);
      return;
    }
    int index =
        table.append(offset, RecordState.BLOCKED, sizeBytes, terms.key(), terms.expiresAtMs());
    if (startsBatch) {
      table.mark(index, RecordTable.STARTS_BATCH);
    }
    admit(index, timestampMs, stored, terms, now);
  }

  /** Gives a new entry its first state. */
  private void admit(
      int index, long timestampMs, @Nullable StateRange stored, DeliveryTerms terms, Moment now) {
    table.setTimestampMs(index, timestampMs);
    if (stored != null) {
      table.markStored(index);
      table.setDeliveryCount(index, stored.deliveryCount());
    }
    boolean hasProblem = !terms.problem().isEmpty();
    boolean hasFailed = stored != null && stored.state() == DeliveryState.ARCHIVING;
    if (terms.key() != 0 && (hasProblem || hasFailed)) {
      // The record fails only in its turn, so that it blocks the later records of its key and no
      // earlier ones. An operator may also retry it after changing the settings.
      recheckEndOffset = Math.max(recheckEndOffset, table.offset(index) + 1);
    }
    if (stored != null && hasFailed) {
      restoreFailed(
          index,
          stored.dueAtMs(),
          hasProblem ? terms.problem() : "The details were lost when the leader changed.");
    } else if (hasProblem && terms.key() == 0) {
      fail(index, terms.cause(), terms.problem(), "");
    } else {
      long retryAtMs = stored == null ? 0 : stored.dueAtMs();
      // The retention may have been shortened since the retry was accepted.
      boolean cannotWait = outlastsRetention(index, retryAtMs - now.wallClockMs(), now);
      long dueAtMs = Math.max(terms.dueAtMs(), cannotWait ? 0 : retryAtMs);
      backlog.add(index, dueAtMs, now.wallClockMs());
    }
  }

  private void restoreFailed(int index, long mark, String message) {
    backlog.takeKey(index);
    if (mark == FailureMarks.HELD) {
      holdOrComplete(index);
    } else {
      fail(index, FailureMarks.causeOf(mark), message, "");
    }
  }

  /**
   * Returns the offset from which the log must be read again to refill the queue of a hot key, or
   * -1 if there is no need. The caller passes the next records to {@link #onReread} in offset
   * order, without applying the filter, and reports how far it has read to {@link #rereadTo}.
   */
  public long nextReread(Moment now) {
    if (isOutdated) {
      return -1;
    }
    return backlog
        .hotKeys()
        .nextReread(table.deferred(), offset -> backlog.release(offset, now.wallClockMs()));
  }

  /** Adds a record that was read again. It is ignored unless the queue of its key needs it. */
  public void onReread(
      long offset, long timestampMs, int sizeBytes, DeliveryTerms terms, Moment now) {
    HotKeys hotKeys = backlog.hotKeys();
    if (offset < hotKeys.position() || !table.deferred().contains(offset)) {
      return;
    }
    rereadTo(offset);
    hotKeys.moveTo(offset + 1);
    Runnable restore =
        () ->
            admit(
                table.restore(offset, sizeBytes, terms.key(), terms.expiresAtMs()),
                timestampMs,
                null,
                terms,
                now);
    hotKeys.refill(terms.key(), offset, restore, held -> backlog.release(held, now.wallClockMs()));
  }

  /**
   * Reports that the log has been read again up to an exclusive end. The deferred records that were
   * not found have been removed by compaction, and count as lost.
   */
  public void rereadTo(long endOffset) {
    totals.lost += completeDeferred(backlog.hotKeys().position(), endOffset);
    backlog.hotKeys().moveTo(Math.min(endOffset, cursor.offset()));
  }

  /**
   * Completes the deferred records from an offset to an exclusive end, and returns their number.
   */
  private long completeDeferred(long fromOffset, long endOffset) {
    OffsetRanges deferred = table.deferred();
    long before = deferred.size();
    for (long first = deferred.firstPresent(fromOffset);
        first < endOffset;
        first = deferred.firstPresent(first)) {
      long end = Math.min(endOffset, deferred.firstAbsent(first));
      table.removeDeferred(first, end);
      changes.complete(first, end);
    }
    return before - deferred.size();
  }

  /**
   * Gives up the records that retention or DeleteRecords has removed. A locked record can still be
   * accepted, and counts as lost only if its attempt fails. A failed record that blocks its key
   * counts as lost, because it can no longer be retried and its key continues.
   */
  public void onLogStart(long offset) {
    if (offset <= logStartOffset) {
      return;
    }
    logStartOffset = offset;
    long firstLost = firstWithoutEntry();
    long lost = cursor.incompleteBefore(offset) + completeDeferred(0, offset);
    boolean hasDropped = false;
    for (int i = table.first(); i >= 0 && table.offset(i) < offset; i = table.next(i)) {
      switch (table.state(i)) {
        case DELAYED, BLOCKED, READY, HELD -> {
          firstLost = Math.min(firstLost, table.offset(i));
          lost++;
          hasDropped = true;
          complete(i);
        }
        case LOCKED, COMPLETING, FAILED, REMOVED -> {}
      }
    }
    if (hasDropped) {
      backlog.dropBelow(offset);
    }
    skipTo(offset);
    if (lost > 0) {
      reportLost(firstLost, offset - 1, lost);
    }
  }

  private void reportLost(long firstOffset, long lastOffset, long count) {
    totals.lost += count;
    String message =
        "Up to %d unprocessed records at offsets %d to %d were deleted by retention or DeleteRecords."
            .formatted(count, firstOffset, lastOffset);
    if (config.blocksKeyOnFailure()) {
      message += " Any keys that they blocked are now unblocked.";
    }
    enqueue(new FailedRecord(firstOffset, 0, FailureCause.DELETED, message, ""));
  }

  // Delivering

  /** Locks ready records. It locks none while the lease has to be renewed by a write. */
  public Acquisition acquire(LockOwner owner, AcquireLimits limits, Moment now) {
    advance(now);
    if (isOutdated || !hasReadyRecords() || !lease.checkOrRenew(now)) {
      return new Acquisition(List.of(), limits);
    }
    Selection selection = new Selection(table, config, limits, freeLocks());
    Lock lock = locks.create(owner, now.monotonicMs(), now, config.recordLockDurationMs());
    IntPredicate taker = index -> take(index, selection, lock, now);
    if (table.stateBytes() < bounds.deliveryBytes()) {
      backlog.offerReady(taker);
    } else {
      backlog.offerOldest(config.partitionMaxRecordLocks(), taker);
    }
    return selection.toAcquisition();
  }

  private boolean take(int index, Selection selection, Lock lock, Moment now) {
    if (hasExpired(index, now)) {
      expire(index);
      return true;
    }
    if (!selection.offer(index)) {
      return false;
    }
    totals.delivered++;
    table.setDeliveryCount(index, table.deliveryCount(index) + 1);
    locks.lock(index, lock);
    return true;
  }

  private void expire(int index) {
    totals.expired++;
    fail(index, FailureCause.EXPIRED, "The record expired before it was processed.", "");
  }

  /** Returns whether an acquired record must be tested against the filter and {@link #recheck}. */
  public boolean needsRecheck(long offset) {
    return offset < recheckEndOffset;
  }

  /**
   * Applies the current terms to a record that was just acquired. New settings thereby reach the
   * records behind the cursor without a pause, and without dropping any locks.
   *
   * @return false if the record has failed or is delayed, and must not be sent
   */
  public boolean recheck(long offset, DeliveryTerms terms, Moment now) {
    int index = table.indexOf(offset);
    table.setExpiresAtMs(index, terms.expiresAtMs());
    boolean isDue = terms.dueAtMs() <= now.wallClockMs();
    if (terms.problem().isEmpty() && isDue && !hasExpired(index, now)) {
      return true;
    }
    totals.delivered--;
    undoAttempt(index);
    if (!terms.problem().isEmpty()) {
      fail(index, terms.cause(), terms.problem(), "");
    } else if (isDue) {
      expire(index);
    } else {
      reschedule(index, terms.dueAtMs(), now);
    }
    return false;
  }

  private boolean hasExpired(int index, Moment now) {
    long expiresAtMs = table.expiresAtMs(index);
    return expiresAtMs != 0 && expiresAtMs <= now.expiryTimeMs();
  }

  /** Completes a record that was just acquired, but that compaction has removed from the log. */
  public void onCompacted(long offset) {
    totals.lost++;
    completeUndelivered(offset);
  }

  /** Completes a record that was just acquired, but that a new filter excludes. */
  public void onExcluded(long offset) {
    totals.filtered++;
    completeUndelivered(offset);
  }

  private void completeUndelivered(long offset) {
    int index = table.indexOf(offset);
    locks.unlock(index);
    totals.delivered--;
    complete(index);
  }

  /**
   * Undoes the acquisition of records that could not be sent. This does not count as an attempt.
   *
   * @param endOffset the exclusive end of those records
   * @param delayMs the time after which they are offered again. They keep their keys meanwhile.
   * @return the later records that are still locked
   */
  public Acquisition cancel(Acquisition acquisition, long endOffset, long delayMs, Moment now) {
    List<AcquiredRange> kept = new ArrayList<>();
    for (AcquiredRange range : acquisition.ranges()) {
      for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
        int index = table.indexOf(offset);
        if (index < 0 || table.state(index) != RecordState.LOCKED) {
          continue;
        }
        if (offset >= endOffset) {
          kept.add(new AcquiredRange(offset, offset, range.deliveryCount()));
          continue;
        }
        totals.delivered--;
        if (delayMs == 0) {
          giveBack(index, now);
        } else {
          undoAttempt(index);
          long dueAtMs = Durations.deadlineMs(now.wallClockMs(), delayMs);
          store(index, DeliveryState.AVAILABLE, dueAtMs);
          reschedule(index, dueAtMs, now);
        }
      }
    }
    return new Acquisition(kept, acquisition.remaining());
  }

  /**
   * Applies all acknowledgements, or none of them.
   *
   * @param acknowledgements ranges in ascending order that do not overlap
   * @return why the acknowledgements were rejected, or empty if they were applied
   */
  public Optional<String> acknowledge(
      String ownerId, List<Acknowledgement> acknowledgements, Moment now) {
    advance(now);
    Optional<String> rejection = check(ownerId, acknowledgements);
    if (rejection.isPresent()) {
      return rejection;
    }
    Lock renewed = null;
    for (Acknowledgement each : acknowledgements) {
      for (long offset = each.firstOffset(); offset <= each.lastOffset(); offset++) {
        int index = table.indexOf(offset);
        switch (each.type()) {
          case ACCEPT -> {
            locks.unlock(index);
            totals.accepted++;
            complete(index);
          }
          case RELEASE -> retry(index, FailureCause.RELEASED, each.delayMs(), each.reason(), now);
          case REJECT -> {
            String message = each.reason().isEmpty() ? "The record was rejected." : each.reason();
            fail(index, FailureCause.REJECTED, message, locks.unlock(index).owner.clientId());
          }
          case RENEW -> {
            Lock old = locks.unlock(index);
            if (renewed == null || renewed.acquiredAtMs != old.acquiredAtMs) {
              renewed =
                  locks.create(old.owner, old.acquiredAtMs, now, config.recordLockDurationMs());
            }
            locks.lock(index, renewed);
          }
        }
      }
    }
    return Optional.empty();
  }

  /** Returns why a record cannot wait as long as its owner requests, or empty if all can. */
  public Optional<String> checkDelays(
      String ownerId, List<Acknowledgement> acknowledgements, Moment now) {
    for (Acknowledgement each : acknowledgements) {
      for (long offset = each.firstOffset();
          each.delayMs() > 0 && offset <= each.lastOffset() && locks.isHeldBy(ownerId, offset);
          offset++) {
        if (outlastsRetention(table.indexOf(offset), each.delayMs(), now)) {
          return Optional.of(RETRY_TOO_LATE);
        }
      }
    }
    return Optional.empty();
  }

  private Optional<String> check(String ownerId, List<Acknowledgement> acknowledgements) {
    long previous = -1;
    for (Acknowledgement each : acknowledgements) {
      if (each.firstOffset() <= previous || each.lastOffset() < each.firstOffset()) {
        return Optional.of("The acknowledged offsets must ascend and must not overlap.");
      }
      previous = each.lastOffset();
      if (each.type() == Acknowledgement.Type.RENEW && !config.isRenewEnabled()) {
        return Optional.of("Locks cannot be renewed. Set share.renew.acknowledge.enable=true.");
      }
      for (long offset = each.firstOffset(); offset <= each.lastOffset(); offset++) {
        if (!locks.isHeldBy(ownerId, offset)) {
          return Optional.of(
              ("The record at offset %d is not locked by this consumer: it was already"
                      + " acknowledged, its lock has expired, or the leader has changed. For long"
                      + " jobs, renew the lock or raise share.record.lock.duration.ms.")
                  .formatted(offset));
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Releases all locks of a consumer.
   *
   * @param cause why the attempts failed, or null if they do not count, because no application has
   *     seen the records
   */
  public void releaseAll(String ownerId, @Nullable FailureCause cause, Moment now) {
    for (Lock lock : locks.of(ownerId)) {
      locks.forEachRecord(
          lock,
          index -> {
            if (cause == null) {
              giveBack(index, now);
            } else {
              retry(index, cause, Acknowledgement.BACKOFF, "", now);
            }
          });
    }
  }

  /** Expires locks, and makes the records ready that are due. */
  public void advance(Moment now) {
    for (Lock lock = locks.first();
        lock != null && lock.deadlineMs <= now.monotonicMs();
        lock = locks.first()) {
      locks.forEachRecord(
          lock, index -> retry(index, FailureCause.TIMED_OUT, Acknowledgement.BACKOFF, "", now));
    }
    backlog.advance(now.wallClockMs());
  }

  /** Returns the time until {@link #advance} has work to do, or {@link Long#MAX_VALUE}. */
  public long delayUntilNextEventMs(Moment now) {
    Lock lock = locks.first();
    long dueAtMs = backlog.nextDueAtMs();
    return Math.min(
        lock == null ? Long.MAX_VALUE : lock.deadlineMs - now.monotonicMs(),
        dueAtMs == Long.MAX_VALUE ? Long.MAX_VALUE : dueAtMs - now.wallClockMs());
  }

  private void giveBack(int index, Moment now) {
    undoAttempt(index);
    reschedule(index, 0, now);
  }

  private void undoAttempt(int index) {
    locks.unlock(index);
    table.setDeliveryCount(index, table.deliveryCount(index) - 1);
  }

  /** Ends a failed attempt. */
  private void retry(int index, FailureCause cause, long delayMs, String reason, Moment now) {
    LockOwner owner = locks.unlock(index).owner;
    int attempts = table.deliveryCount(index);
    if (attempts >= config.deliveryCountLimit()) {
      String message = reason.isEmpty() ? "The record reached the delivery count limit." : reason;
      fail(index, cause, message, owner.clientId());
      return;
    }
    long offset = table.offset(index);
    long waitMs =
        delayMs >= 0
            ? Math.min(delayMs, config.delayMaxMs())
            : RetryRules.backoffMs(config, cause, offset, attempts);
    if (outlastsRetention(index, waitMs, now)) {
      if (config.deadLetters().copiesRecord() && !config.deadLetters().topic().isEmpty()) {
        fail(index, cause, (RETRY_TOO_LATE + " " + reason).strip(), owner.clientId());
        return;
      }
      waitMs = 0; // No dead letter would keep the record, so it uses its attempts while it exists.
    }
    long dueAtMs = waitMs == 0 ? 0 : Durations.deadlineMs(now.wallClockMs(), waitMs);
    totals.retried++;
    store(index, DeliveryState.AVAILABLE, dueAtMs);
    reschedule(index, dueAtMs, now);
  }

  private boolean outlastsRetention(int index, long waitMs, Moment now) {
    return RetentionRule.endsDuringWait(
        retentionMs, table.timestampMs(index), now.expiryTimeMs(), waitMs);
  }

  private void reschedule(int index, long dueAtMs, Moment now) {
    long offset = table.offset(index);
    if (offset < logStartOffset) {
      complete(index);
      reportLost(offset, offset, 1);
    } else {
      backlog.reschedule(index, dueAtMs, now.wallClockMs());
    }
  }

  // Dead letters

  private void fail(int index, FailureCause cause, String message, String clientId) {
    table.setState(index, RecordState.FAILED);
    store(index, DeliveryState.ARCHIVING, FailureMarks.of(cause));
    enqueue(
        new FailedRecord(
            table.offset(index), table.deliveryCount(index), cause, message, clientId));
  }

  private void enqueue(FailedRecord failure) {
    failures.add(failure);
    failureBytes += failure.memoryBytes();
  }

  /** Returns up to a number of the oldest failures. They remain until {@link #onDeadLettered}. */
  public List<FailedRecord> deadLetters(int count) {
    return failures.isEmpty() ? List.of() : failures.stream().limit(count).toList();
  }

  /** Completes a number of the oldest failures, because their dead letters are replicated. */
  public void onDeadLettered(int count) {
    totals.deadLettered += removeFailures(count);
  }

  /** Completes a number of the oldest failures, because the group has chosen to keep none. */
  public void onDiscarded(int count) {
    totals.discarded += removeFailures(count);
  }

  /** Returns the number of failed records, which excludes the reports of deleted ones. */
  private int removeFailures(int count) {
    int records = 0;
    for (int i = 0; i < count; i++) {
      FailedRecord failure = failures.remove();
      failureBytes -= failure.memoryBytes();
      if (failure.cause() != FailureCause.DELETED) {
        records++;
        holdOrComplete(table.indexOf(failure.offset()));
      }
    }
    return records;
  }

  private void holdOrComplete(int index) {
    if (config.blocksKeyOnFailure()
        && table.key(index) != 0
        && table.offset(index) >= logStartOffset) {
      table.setState(index, RecordState.HELD);
      store(index, DeliveryState.ARCHIVING, FailureMarks.HELD);
    } else {
      complete(index);
    }
  }

  /** Completes the failed records that block their keys, and returns their number. */
  public int unblockKeys() {
    int held = table.count(RecordState.HELD);
    for (int i = table.first(); table.count(RecordState.HELD) > 0; i = table.next(i)) {
      if (table.state(i) == RecordState.HELD) {
        complete(i);
      }
    }
    return held;
  }

  /**
   * Unblocks one key.
   *
   * @return the offset of the failed record that blocked it, {@link Unblock#NOT_FOUND} or {@link
   *     Unblock#EXPIRED}
   */
  public long unblock(Unblock request, Moment now) {
    ByteBuffer key = request.key();
    long hash = key == null ? 0 : DeliveryHeaders.hash(key);
    int index =
        held()
            .filter(i -> key == null ? table.offset(i) == request.offset() : table.key(i) == hash)
            .findFirst()
            .orElse(-1);
    if (index < 0) {
      return Unblock.NOT_FOUND;
    }
    if (request.retries()) {
      if (hasExpired(index, now)) {
        return Unblock.EXPIRED;
      }
      table.setDeliveryCount(index, 0);
      store(index, DeliveryState.AVAILABLE, 0);
      // A key can have several started records if they were delivered without key order.
      table.setState(index, RecordState.BLOCKED);
      if (table.has(index, RecordTable.HOLDS_KEY)) {
        backlog.schedule(index, 0, now.wallClockMs());
      }
    } else {
      complete(index);
    }
    return table.offset(index);
  }

  /** Returns the offsets of the failed records that block their keys, in ascending order. */
  public long[] heldOffsets() {
    return held().mapToLong(table::offset).toArray();
  }

  /** Unblocks the key of a failed record that compaction has removed, as a reload would. */
  public void onHeldCompacted(long offset) {
    totals.lost++;
    complete(table.indexOf(offset));
  }

  /** Returns the indexes of the failed records that block their keys. */
  private IntStream held() {
    return IntStream.iterate(table.first(), i -> i >= 0, table::next)
        .filter(i -> table.state(i) == RecordState.HELD)
        .limit(table.count(RecordState.HELD));
  }

  // Storing

  private void store(int index, DeliveryState state, long dueAtMs) {
    table.markStored(index);
    changes.update(table.offset(index), state, table.deliveryCount(index), dueAtMs);
  }

  private void complete(int index) {
    long offset = table.offset(index);
    table.setState(index, RecordState.COMPLETING);
    completing.add(offset);
    changes.complete(offset, offset + 1);
  }

  /** Ends the lease and requests a write, which fails if the stored state has been reset. */
  public void verify(Moment now) {
    lease.revoke(now);
  }

  /**
   * Returns all changes since the previous write, or null if there are none or that write is still
   * in flight. The acknowledgements that arrive during one write therefore share the next one.
   */
  public @Nullable StateWrite nextWrite(Moment now) {
    if (completingInFlight >= 0 || (changes.isEmpty() && !lease.needsRenewal())) {
      return null;
    }
    completingInFlight = completing.size();
    lease.onWriteStarted(now);
    return changes.drain(startOffset());
  }

  /** Reports that the write in flight has been replicated. */
  public void onWritten(Moment now) {
    for (int i = 0; i < completingInFlight; i++) {
      backlog.remove(table.indexOf(completing.poll()), now.wallClockMs());
    }
    completingInFlight = -1;
    lease.onWritten();
    table.trim();
  }

  // Status

  /** Returns the offset of the oldest incomplete record, or the cursor if there is none. */
  public long startOffset() {
    int index = table.first();
    while (index >= 0 && table.state(index) == RecordState.COMPLETING) {
      index = table.next(index);
    }
    return Math.min(firstWithoutEntry(), index < 0 ? Long.MAX_VALUE : table.offset(index));
  }

  /** Returns the offset of the oldest record that is deferred or has not been read. */
  private long firstWithoutEntry() {
    return Math.min(cursor.offset(), table.deferred().firstPresent(0));
  }

  private int freeLocks() {
    return config.partitionMaxRecordLocks() - table.count(RecordState.LOCKED);
  }

  /** Returns which limit, if any, keeps the cursor from advancing. */
  public PauseReason pauseReason() {
    if (isOutdated) {
      return PauseReason.ORDER_CHANGE;
    }
    if (freeLocks() <= 0) {
      return PauseReason.LOCK_LIMIT;
    }
    // A partition without many parked records continues, whatever other groups have used.
    if (table.size() + table.deferred().rangeCount() >= 2 * config.partitionMaxRecordLocks()
        && memoryBytes() >= memoryBytesMax) {
      return PauseReason.MEMORY_LIMIT;
    }
    return table.stateBytes() >= bounds.readAheadBytes() && !cursor.isRestoring()
        ? PauseReason.RANGE_LIMIT
        : PauseReason.NONE;
  }

  /** Returns whether a record is waiting for a consumer. */
  public boolean hasReadyRecords() {
    return table.count(RecordState.READY) > 0 && !isFindingKeyHolders();
  }

  /** Returns the size of the records that are waiting for a consumer. */
  public long readyBytes() {
    return table.readyBytes();
  }

  /** Returns whether a record is locked that was acquired before a monotonic time. */
  public boolean hasLockFromBefore(long monotonicMs) {
    return locks.hasAcquiredBefore(monotonicMs);
  }

  /** Returns whether a record is locked by an owner whose ID has a prefix. */
  public boolean hasLockOf(String ownerIdPrefix) {
    return locks.hasOwner(ownerIdPrefix);
  }

  /** Returns whether deliveries wait for a write that proves that this state is still valid. */
  public boolean awaitsLease() {
    return lease.needsRenewal();
  }

  /** Returns whether discarding this object would lose no lock, change or dead letter. */
  public boolean isIdle() {
    return isSettled() && failures.isEmpty();
  }

  /** Returns the number of waiting records that a reload would read before it reaches new ones. */
  public long waitingRecords() {
    return table.size() + table.deferred().size();
  }

  private boolean isSettled() {
    return locks.first() == null && completingInFlight < 0 && changes.isEmpty();
  }

  /** Counts the incomplete records below the exclusive end of the readable log. */
  public RecordCounts counts(long endOffset) {
    return new RecordCounts(
        cursor.incompleteBefore(endOffset),
        table.count(RecordState.READY),
        table.count(RecordState.LOCKED),
        table.count(RecordState.DELAYED),
        (int)
            Math.min(Integer.MAX_VALUE, table.count(RecordState.BLOCKED) + table.deferred().size()),
        table.count(RecordState.FAILED),
        table.count(RecordState.HELD));
  }

  /** Describes the records behind the cursor, so that a simulation can compare two leaders. */
  SortedMap<Long, String> describeRecords() {
    return table.describe();
  }

  /** Returns the totals since this object was created. */
  public DeliveryTotals totals() {
    return totals.snapshot();
  }

  /** Returns the counts to store with the next write. */
  public SkipCounts skipped() {
    return skippedBeforeLoad.plus(
        new SkipCounts(totals.deadLettered, totals.filtered, totals.lost, totals.discarded));
  }

  /** Returns whether the cursor has not yet passed everything that earlier leaders stored. */
  public boolean isRestoring() {
    return cursor.isRestoring();
  }

  /**
   * Returns the status for operators.
   *
   * @param endOffset the exclusive end of the readable log
   */
  public SharePartitionStatus status(long endOffset, String deadLetterProblem) {
    RecordCounts counts = counts(endOffset);
    boolean mayHideWaiting =
        config.isOrderedByKey()
            || config.isDelayEnabled()
            || !config.filter().isEmpty()
            || isRestoring();
    return new SharePartitionStatus(
        startOffset(),
        counts,
        counts.unread() == 0 || !mayHideWaiting,
        skipped(),
        totals(),
        counts.available() == 0 ? PauseReason.NONE : pauseReason(),
        deadLetterProblem,
        held().limit(SharePartitionStatus.HELD_OFFSETS_MAX).mapToObj(table::offset).toList());
  }

  /** Returns the estimated heap size. */
  public long memoryBytes() {
    return table.memoryBytes()
        + backlog.memoryBytes()
        + cursor.memoryBytes()
        + completing.memoryBytes()
        + failureBytes;
  }
}

package io.milena.replication.actor.replica;

import static io.milena.storage.manifest.LogStep.done;

import io.milena.metadata.image.Mirror;
import io.milena.replication.Drain;
import io.milena.replication.Leading;
import io.milena.replication.MirrorLog;
import io.milena.replication.ReplicaCore;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.segment.LogFailedException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Iterator;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * Handles the appends of producers and coordinators. An append is checked, written, published in
 * the view, and then acknowledged; {@link #attempt} has these steps.
 *
 * <p>Around a leader change, an append may wait first: it is paused during a {@link Drain}, or held
 * if it has arrived too early ({@link EarlyBatches}). This class therefore outlasts the roles.
 */
final class LeaderAppends {

  private static final short ACKS_ALL = -1;

  private final ServedLog served;
  private final ReplicaCore core;
  private final EarlyBatches early = new EarlyBatches();

  /**
   * The appends that wait for the end of a {@link Drain}. Their requests count against a budget.
   */
  private final ArrayDeque<ReplicaCommand.Append> paused = new ArrayDeque<>(0);

  /** When the timer of {@link #scheduleExpiry} fires. Only valid while that timer is active. */
  private long expiryDueNanos;

  LeaderAppends(ServedLog served) {
    this.served = served;
    this.core = served.core;
  }

  LogStep<Void> execute(ReplicaCommand.Appending command) {
    return switch (command) {
      case ReplicaCommand.Append append -> onAppend(append);
      case ReplicaCommand.ExpireWaiting _ -> onExpireWaiting();
      case ReplicaCommand.BeginDrain(Drain drain) -> {
        core.beginDrain(drain, served.nowNanos());
        yield done();
      }
    };
  }

  private LogStep<Void> onAppend(ReplicaCommand.Append append) {
    if (append.acks() != ACKS_ALL && (!paused.isEmpty() || isPaused())) {
      paused.addLast(append);
      scheduleExpiry(served.nowNanos());
      return done();
    }
    return attempt(append, null);
  }

  /**
   * Appends batches, and replies once they are durable. The step is complete at once, unless they
   * start a segment or an epoch.
   *
   * @param retry the retry that the append is part of, or null if it has not been held
   */
  private LogStep<Void> attempt(ReplicaCommand.Append append, EarlyBatches.@Nullable Retry retry) {
    boolean mustCommit = served.handle.requiresCommit(core.leaderEpoch()) && !isPaused();
    short acks = mustCommit ? ACKS_ALL : append.acks();
    AppendOutcome outcome = check(append, acks);
    if (outcome == null) {
      outcome = tryWrite(append);
    }
    return outcome != null
        ? onOutcome(append, acks, outcome, retry)
        : writeWithEvents(append).thenCompose(written -> onOutcome(append, acks, written, retry));
  }

  /** Returns the rejection if this replica may not append now, and otherwise null. */
  private AppendOutcome.@Nullable Rejected check(ReplicaCommand.Append append, short acks) {
    AppendOutcome.Rejected rejection = core.checkAppend(append.expectedLeaderEpoch(), acks);
    if (rejection != null) {
      return rejection;
    }
    if (acks != ACKS_ALL && isPaused()) {
      return new AppendOutcome.Rejected(
          Errors.NOT_LEADER_OR_FOLLOWER, "another node is about to lead " + served.partition());
    }
    Mirror mirror = core.config().mirror();
    return mirror == null
        ? null
        : MirrorLog.checkAppend(
            mirror,
            served.partition().topic(),
            append.records(),
            append.origin(),
            append.expectedLeaderEpoch());
  }

  /** Returns null if the append needs an event, in which case nothing has been written. */
  private @Nullable AppendOutcome tryWrite(ReplicaCommand.Append append) {
    try {
      return served
          .log
          .appender()
          .tryAppendAsLeader(append.records(), core.leaderEpoch(), append.origin(), served.nowMs());
    } catch (LogFailedException failure) {
      return served.onNoSpace(failure);
    }
  }

  private LogStep<AppendOutcome> writeWithEvents(ReplicaCommand.Append append) {
    return LogStep.catching(
        LogFailedException.class,
        () ->
            served.log.appendAsLeader(
                append.records(), core.leaderEpoch(), append.origin(), served.nowMs()),
        failure -> LogStep.of(served.onNoSpace(failure)));
  }

  private LogStep<Void> onOutcome(
      ReplicaCommand.Append append,
      short acks,
      AppendOutcome outcome,
      EarlyBatches.@Nullable Retry retry) {
    long producerId =
        early.isEmpty() ? RecordBatch.NO_PRODUCER_ID : EarlyBatches.producerId(append);
    switch (outcome) {
      case AppendOutcome.Appended appended -> {
        core.onLogEnd();
        served.onWritten();
        acknowledge(append, acks, outcome, appended.lastOffset() + 1);
      }
      case AppendOutcome.Duplicate duplicate ->
          acknowledge(append, acks, outcome, duplicate.lastOffset() + 1);
      case AppendOutcome.Unverified _ -> append.reply().complete(outcome);
      case AppendOutcome.Rejected rejected -> holdOrReject(append, rejected, retry);
    }
    if (retry != null) {
      retry.onAttempted(outcome instanceof AppendOutcome.Appended);
      return done();
    }
    if (early.isEmpty()) {
      return done();
    }
    return (outcome instanceof AppendOutcome.Appended ? retryHeldOf(producerId) : done())
        .thenRun(() -> scheduleExpiry(served.nowNanos()));
  }

  /** Replies now if the records below an offset are durable enough, and otherwise when they are. */
  private void acknowledge(
      ReplicaCommand.Append append, short acks, AppendOutcome outcome, long endOffset) {
    if (acks != ACKS_ALL && core.roleState() instanceof Leading leading) {
      leading.onEarlyAcknowledgement(endOffset);
    }
    if (core.isDurable(endOffset, acks)) {
      append.reply().complete(outcome);
      return;
    }
    append.onWritten().run();
    long now = served.nowNanos();
    core.acknowledgeWhenDurable(endOffset, acks, append.timeoutMs(), outcome, append.reply(), now);
    scheduleExpiry(now);
    served.flushIfAwaited();
  }

  // ---- appends that wait

  /** Notes that this replica is about to lead in a new epoch. */
  void onElected(long nowNanos) {
    early.begin(nowNanos);
  }

  private boolean isPaused() {
    return core.hasDrains() && core.pauseNanos(served.nowNanos()) > 0;
  }

  private void holdOrReject(
      ReplicaCommand.Append append,
      AppendOutcome.Rejected rejected,
      EarlyBatches.@Nullable Retry retry) {
    long now = served.nowNanos();
    EarlyBatches.Held batch =
        retry == null ? EarlyBatches.arrived(append, now) : retry.keepWaiting(now);
    if (batch == null || !isHeld(rejected, batch)) {
      append.reply().complete(rejected);
    }
  }

  /** Holds a rejected append if it may succeed shortly, and returns whether it is held. */
  private boolean isHeld(AppendOutcome.Rejected rejected, EarlyBatches.Held append) {
    return switch (rejected.error()) {
      case OUT_OF_ORDER_SEQUENCE_NUMBER -> early.holdForOthers(append);
      case NOT_LEADER_OR_FOLLOWER ->
          core.mayLeadNext()
              && append.append().origin().isClient()
              && early.holdForLeadership(append);
      default -> false;
    };
  }

  /** Retries the held and the paused batches after a role change or a timeout. */
  LogStep<Void> retryWaiting() {
    if (early.isEmpty() && paused.isEmpty()) {
      return done();
    }
    Iterator<Long> producerIds = early.producerIds().iterator();
    return LogStep.repeat(producerIds::hasNext, () -> retryHeldOf(producerIds.next()))
        .then(this::resume);
  }

  /** Retries a producer's held batches, for as long as one of them succeeds. */
  private LogStep<Void> retryHeldOf(long producerId) {
    EarlyBatches.Retry retry = early.take(producerId);
    return LogStep.catching(
            RuntimeException.class,
            () -> LogStep.repeat(retry::hasNext, () -> attempt(retry.next(), retry)),
            failure -> {
              // The replica is going offline, and these batches are not tracked anywhere else.
              retry.rejectRemaining(served.partition());
              throw failure;
            })
        .then(() -> retry.isAnyAppended() ? retryHeldOf(producerId) : done());
  }

  /** Appends the paused batches if the drain has ended, or rejects them if another node leads. */
  private LogStep<Void> resume() {
    return LogStep.repeat(
        () -> !paused.isEmpty() && !isPaused(),
        () -> {
          ReplicaCommand.Append append = paused.removeFirst();
          return LogStep.catching(
              RuntimeException.class,
              () -> attempt(append, null),
              failure -> {
                append.reject(served.partition()); // The replica is going offline.
                throw failure;
              });
        });
  }

  private void scheduleExpiry(long nowNanos) {
    if (!core.hasPendingAppends() && early.isEmpty() && paused.isEmpty()) {
      return;
    }
    long next = core.nanosToDeadline(nowNanos);
    next = paused.isEmpty() ? next : Math.min(next, core.pauseNanos(nowNanos));
    long delay =
        Math.max(0, early.isEmpty() ? next : Math.min(next, early.nanosToDeadline(nowNanos)));
    if (!served.timers.isTimerActive(ReplicaCommand.ExpireWaiting.class)
        || nowNanos + delay - expiryDueNanos < 0) {
      expiryDueNanos = nowNanos + delay;
      served.timers.startSingleTimer(
          ReplicaCommand.ExpireWaiting.class,
          new ReplicaCommand.ExpireWaiting(),
          Duration.ofNanos(delay).plusMillis(1));
    }
  }

  private LogStep<Void> onExpireWaiting() {
    long now = served.nowNanos();
    core.expire(now);
    return retryWaiting().thenRun(() -> scheduleExpiry(now));
  }
}

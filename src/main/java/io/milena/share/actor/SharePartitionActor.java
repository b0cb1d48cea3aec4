package io.milena.share.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.monitor.share.PauseReason;
import io.milena.common.Durations;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.share.FailureCause;
import io.milena.share.SharePartitionKey;
import io.milena.share.actor.ShareCommand.Signal;
import io.milena.share.partition.SharePartition;
import io.milena.share.state.ShareStateWriter;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns one share-partition while this node leads it. It loads the state, passes requests to the
 * {@link ActivePartition}, and wakes the requests that wait for records. Whenever the state in
 * memory may be wrong, the actor stops, and the next request starts a new one from the stored
 * state.
 */
final class SharePartitionActor {

  private static final Logger LOG = LoggerFactory.getLogger(SharePartitionActor.class);
  private static final long TICK_MS = 1_000;
  private static final long OPEN_RETRY_MS = 200;
  private static final long EPOCH_CHECK_MS = 5_000;
  private static final long IDLE_MS = 60_000;

  /** With more waiting records, a reload would delay the next job noticeably. */
  private static final long RELOADED_RECORDS_MAX = 20_000;

  /** A timer continues a long scan, because a message to itself would keep a network loop busy. */
  private static final Duration SCAN_PAUSE = Duration.ofMillis(1);

  /** The age of a lock from which automatic balancing leaves the partition's leader alone. */
  private static final long LONG_LOCK_MS = 3_000;

  private final SharePartitions owner;
  private final ShareEnvironment environment;
  private final SharePartitionKey key;

  /** The name under which the group uses the memory budget. */
  private final String budgetUser;

  private final Replica replica;
  private final int firstLeaderEpoch;
  private final ActorRef<ShareCommand> self;
  private final TimerScheduler<ShareCommand> timers;

  /** The waiting requests by lock owner, the oldest first. */
  private final SequencedMap<String, Waiter> waiters = new LinkedHashMap<>();

  /** Whether the next change of the replica sends a message. This limits them to one at a time. */
  private final AtomicBoolean isWatching = new AtomicBoolean();

  private final Runnable replicaListener = this::onReplicaChanged;

  /** The writer that is open or being opened. */
  private @Nullable ShareStateWriter writer;

  private @Nullable ActivePartition active;
  private boolean isClosed;
  private boolean isScanQueued;

  /** Whether any request has needed the decompressed sizes of records. */
  private boolean measuresRecords;

  /** Whether the state is needed although no request is waiting for records. */
  private boolean isLoadRequested;

  private long openAtMs = Long.MIN_VALUE;
  private long dueAtMs = Long.MAX_VALUE;
  private long epochCheckAtMs;
  private long lastRequestMs;
  private long memoryBytes;

  private SharePartitionActor(
      SharePartitions owner,
      ShareEnvironment environment,
      SharePartitionKey key,
      Replica replica,
      ActorRef<ShareCommand> self,
      TimerScheduler<ShareCommand> timers) {
    this.owner = owner;
    this.environment = environment;
    this.key = key;
    this.budgetUser = "group " + key.groupId();
    this.replica = replica;
    this.firstLeaderEpoch = replica.clientView().leaderEpoch();
    this.self = self;
    this.timers = timers;
    this.lastRequestMs = environment.now().monotonicMs();
  }

  static Behavior<ShareCommand> create(
      SharePartitions owner, ShareEnvironment environment, SharePartitionKey key, Replica replica) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers ->
            new SharePartitionActor(owner, environment, key, replica, context.getSelf(), timers)
                .start()));
  }

  private Behavior<ShareCommand> start() {
    replica.addListener(replicaListener);
    timers.startTimerWithFixedDelay(Signal.TICK, Durations.ofMillis(TICK_MS));
    return Behaviors.receive(ShareCommand.class)
        .onMessageEquals(Signal.STOP, Behaviors::stopped)
        .onAnyMessage(command -> {
          receive(command);
          return Behaviors.same();
        })
        .onSignal(
            PostStop.class,
            _ -> {
              close();
              return Behaviors.same();
            })
        .build();
  }

  private void onReplicaChanged() {
    if (isWatching.compareAndSet(true, false)) {
      self.tell(Signal.POLL);
    }
  }

  private void receive(ShareCommand command) {
    try {
      Moment now = environment.now();
      ReplicaView view = refresh(now);
      if (isClosed) {
        command.onClosed(key);
        return;
      }
      boolean mayWake = handle(command, view, now);
      settle(mayWake, now);
    } catch (RuntimeException failure) {
      LOG.error(
          "Share group {} failed on {}, and reloads its state",
          key.groupId(),
          replica.partition(),
          failure);
      environment.failures().failedOnce("A share group on " + replica.partition(), failure);
      close();
      command.onClosed(key);
    }
  }

  /** Returns the current view, after closing this share-partition if it is no longer valid. */
  private ReplicaView refresh(Moment now) {
    ReplicaView view = replica.clientView();
    if (!isClosed
        && (view.role() != ReplicaRole.LEADER
            || (active == null
                ? view.leaderEpoch() != firstLeaderEpoch
                : !active.refresh(view, now)))) {
      close();
    }
    return view;
  }

  /** Returns false if the command has shown that a waiter would acquire nothing. */
  private boolean handle(ShareCommand command, ReplicaView view, Moment now) {
    switch (command) {
      case ShareCommand.Acquire request -> {
        return acquire(request, view, now);
      }
      case ShareCommand.Acknowledge request -> {
        if (active == null) {
          request.result().completeExceptionally(SharePartitions.noLocks());
        } else {
          active.acknowledge(request, now);
        }
      }
      case ShareCommand.Release(String ownerId, FailureCause cause) -> {
        waiters.remove(ownerId);
        if (active != null) {
          active.rules().releaseAll(ownerId, cause, now);
        }
      }
      case ShareCommand.HasLocks request ->
          request
              .result()
              .complete(active != null && active.rules().hasLockOf(request.ownerIdPrefix()));
      case ShareCommand.Inspect request -> {
        request
            .result()
            .complete(
                Optional.ofNullable(active)
                    .map(it -> new Inspector.Loaded(it.stateEpoch(), it.status(view))));
        return false;
      }
      case ShareCommand.UnblockKey request -> {
        lastRequestMs = now.monotonicMs();
        if (active == null) {
          isLoadRequested = true;
          request.retryLater();
        } else {
          active.unblock(request, view, now);
        }
      }
      case ShareCommand.Resume(Runnable task) -> task.run();
      case Signal.VERIFY -> {
        if (active != null) {
          active.rules().verify(now);
        }
      }
      case Signal.SCAN -> isScanQueued = false;
      case Signal.DUE -> dueAtMs = Long.MAX_VALUE;
      case Signal.TICK -> tick(now);
      case Signal.POLL, Signal.STOP -> {}
    }
    return true;
  }

  private boolean acquire(ShareCommand.Acquire request, ReplicaView view, Moment now) {
    lastRequestMs = now.monotonicMs();
    waiters.remove(request.owner().id());
    measuresRecords |= request.waiter().decompresses();
    applyMeasuring();
    boolean shouldRetry = false;
    if (active == null || !accepts(request.waiter())) {
      request.result().complete(Delivery.none(request.limits(), true));
    } else {
      shouldRetry = active.acquire(request, view, now);
    }
    boolean isEmpty =
        request.result().state() == Future.State.SUCCESS
            && request.result().resultNow().ranges().isEmpty();
    if (isEmpty && (request.limits().isFirst() || request.result().resultNow().renewsLease())) {
      waiters.put(request.owner().id(), request.waiter());
      return shouldRetry;
    }
    return true;
  }

  private void applyMeasuring() {
    if (measuresRecords && active != null) {
      active.measureRecords();
    }
  }

  private void tick(Moment now) {
    waiters.values().removeIf(waiter -> !waiter.isWaiting());
    long idleMs = waiters.isEmpty() ? now.monotonicMs() - lastRequestMs : 0;
    if (idleMs >= IDLE_MS && (active == null || mayUnload(active))) {
      close();
    } else if (active != null) {
      active.dropCache();
      if (active.rules().hasLockFromBefore(now.monotonicMs() - LONG_LOCK_MS)) {
        replica.served().longLock();
      }
      // A share-partition that stays loaded must notice that its group was deleted.
      if ((idleMs < EPOCH_CHECK_MS || idleMs >= IDLE_MS) && now.monotonicMs() >= epochCheckAtMs) {
        epochCheckAtMs = now.monotonicMs() + EPOCH_CHECK_MS;
        active.checkStateEpoch();
      }
    }
  }

  private boolean mayUnload(ActivePartition partition) {
    return partition.rules().isIdle()
        && (partition.rules().waitingRecords() <= RELOADED_RECORDS_MAX
            || chargeMemory(partition) == 0);
  }

  /** Does the work that follows from any command: reading ahead, writing, waking and timers. */
  private void settle(boolean mayWake, Moment now) {
    // This precedes reading the view, so that no append is missed.
    isWatching.set(!waiters.isEmpty());
    ReplicaView view = refresh(now);
    ActivePartition partition = active;
    if (isClosed) {
      return;
    }
    if (partition == null) {
      openIfNeeded(view, now);
      return;
    }
    if (!waiters.isEmpty()) {
      boolean hadRecords = partition.hasRecords();
      if (!isScanQueued && partition.scan(view, 1, now)) {
        isScanQueued = true;
        timers.startSingleTimer(Signal.SCAN, SCAN_PAUSE);
      }
      if (partition.hasRecords() && (mayWake || !hadRecords)) {
        wakeOne();
      }
    }
    partition.flush(view, now);
    limitMemory(partition);
    schedule(partition.rules().delayUntilNextEventMs(now), now);
  }

  /** Lets the partition grow by as much as its group may still take of the node's budget. */
  private void limitMemory(ActivePartition partition) {
    long headroomBytes = chargeMemory(partition);
    if (headroomBytes == 0) {
      partition.dropCache();
      headroomBytes = chargeMemory(partition);
    }
    SharePartition rules = partition.rules();
    rules.setMemoryBytesMax(headroomBytes == 0 ? 0 : rules.memoryBytes() + headroomBytes);
    if (headroomBytes == 0 && rules.pauseReason() == PauseReason.MEMORY_LIMIT) {
      owner.memory().reportFull();
    }
  }

  /** Updates this share-partition's part of the budget, and returns what its group may add. */
  private long chargeMemory(ActivePartition partition) {
    long previousBytes = memoryBytes;
    memoryBytes = partition.memoryBytes();
    if (memoryBytes != previousBytes) {
      owner.memory().add(budgetUser, memoryBytes - previousBytes);
    }
    // Avoid the budget's lock while it is far from full.
    long capacityBytes = owner.memory().capacity();
    long freeBytes = capacityBytes - owner.memory().total();
    return freeBytes > capacityBytes / 2 ? freeBytes : owner.memory().headroom(budgetUser);
  }

  /** Wakes the oldest request for which there are enough records. */
  private void wakeOne() {
    for (Iterator<Waiter> each = waiters.values().iterator(); each.hasNext(); ) {
      Waiter waiter = each.next();
      if (!waiter.isWaiting()) {
        each.remove();
      } else if (isClosed || accepts(waiter)) {
        each.remove();
        waiter.wake(key);
        return;
      }
    }
  }

  private boolean accepts(Waiter waiter) {
    ActivePartition partition = active;
    return partition == null
        || waiter.accepts(key, () -> partition.availableBytes(replica.clientView()));
  }

  /** Sets the timer for an event before the next tick. Later events need no timer yet. */
  private void schedule(long delayMs, Moment now) {
    if (delayMs <= TICK_MS && now.monotonicMs() + delayMs < dueAtMs) {
      dueAtMs = now.monotonicMs() + delayMs;
      timers.startSingleTimer(Signal.DUE, Durations.ofMillis(Math.max(1, delayMs)));
    }
  }

  private void openIfNeeded(ReplicaView view, Moment now) {
    if (writer != null || (waiters.isEmpty() && !isLoadRequested)) {
      return;
    }
    if (now.monotonicMs() < openAtMs) {
      schedule(openAtMs - now.monotonicMs(), now);
      return;
    }
    ShareStateWriter opening = environment.store().writer(key, firstLeaderEpoch);
    writer = opening;
    isLoadRequested = false;
    var _ =
        opening
            .open(LogHistories.of(view))
            .whenComplete((state, failure) ->
                execute(() -> {
                  if (failure == null) {
                    ActivePartition opened =
                        new ActivePartition(
                            environment, key, replica, opening, state, view, now, this::execute);
                    active = opened;
                    limitMemory(opened);
                    applyMeasuring();
                    epochCheckAtMs = environment.now().monotonicMs() + EPOCH_CHECK_MS;
                  } else {
                    // The coordinator has not created the state yet, or another node has become the
                    // leader.
                    LOG.debug("Cannot open {}: {}", key, failure.toString());
                    opening.close();
                    writer = null;
                    openAtMs = environment.now().monotonicMs() + OPEN_RETRY_MS;
                  }
                }));
  }

  private void execute(Runnable task) {
    self.tell(new ShareCommand.Resume(task));
  }

  private void close() {
    if (isClosed) {
      return;
    }
    isClosed = true;
    owner.remove(key, self);
    self.tell(Signal.STOP);
    owner.memory().release(budgetUser, memoryBytes);
    replica.removeListener(replicaListener);
    if (writer != null) {
      writer.close();
    }
    if (active != null) {
      active.close();
    }
    while (!waiters.isEmpty()) {
      wakeOne();
    }
  }
}

package io.milena.replication.actor;

import io.milena.common.Clock;
import io.milena.common.EventLog;
import io.milena.common.TaskFailures;
import io.milena.common.threads.Threads;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.CleanableLog;
import io.milena.storage.LogCommand;
import io.milena.storage.compaction.ByteRateCompactionThrottle;
import io.milena.storage.compaction.CompactionThrottle;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LostRange;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts the logs of a node's compacted topics on dedicated threads. The replica's actor takes
 * the snapshot of a log and swaps its segments, while the cleaner threads do the reading and
 * writing. This corresponds to Kafka's LogCleaner and LogCleanerManager.
 *
 * <p>Logs that are not compacted, or have not grown since they were last found clean, are skipped.
 *
 * <p>If compaction fails, the log is skipped for five minutes, or until its topic is reconfigured
 * or the log is repaired. After a full disk or a concurrent change of the log, compaction is
 * retried without that pause.
 */
final class LogCleaner {

  private static final Logger LOG = LoggerFactory.getLogger(LogCleaner.class);

  /**
   * How long to skip a log that was found clean and has not grown since. Such a log can only become
   * due when a replica catches up or a transaction ends.
   */
  private static final long REST_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** How long shutdown waits for a thread. A compaction reacts within 0.1 s. */
  private static final long STOP_TIMEOUT_MS = 5_000;

  private final Supplier<Collection<ReplicaHandle>> replicas;
  private final TaskFailures failures;
  private final Clock clock;
  private volatile CleanerSettings settings;

  /** The workers by zero-based number. Guarded by this, like the following fields. */
  private final Map<Integer, Worker> workers = new HashMap<>();

  private final IdentityHashMap<ReplicaHandle, State> states = new IdentityHashMap<>();
  private boolean started;
  private boolean stopped;

  /** Whether the last compaction failed on a full disk, which has been logged. */
  private boolean diskFull;

  /** The cleaner's state for one log. */
  private static final class State {
    boolean claimed;

    /**
     * The configuration under which compaction failed. It is retried at {@link #restUntilNanos}.
     */
    @Nullable ReplicaConfig failedConfig;

    /** The configuration under which the log was found clean up to {@link #restEndOffset}. */
    @Nullable ReplicaConfig resting;

    long restEndOffset;
    long restUntilNanos;

    /** Whether the log awaits a repair, and is skipped until {@link #restUntilNanos}. */
    boolean awaitsRepair;
  }

  private record Worker(Thread thread, ByteRateCompactionThrottle pace) {}

  private record Due(ReplicaHandle handle, ReplicaConfig config, CleanableLog log) {}

  /**
   * Creates a cleaner.
   *
   * @param replicas supplies the node's current replicas
   */
  LogCleaner(
      Supplier<Collection<ReplicaHandle>> replicas,
      CleanerSettings settings,
      TaskFailures failures,
      Clock clock) {
    this.replicas = replicas;
    this.settings = settings;
    this.failures = failures;
    this.clock = clock;
  }

  /** Starts the threads, if compaction is enabled. */
  synchronized void start() {
    started = true;
    startMissing();
  }

  /**
   * Applies new settings, except for {@code enabled}, which must not change. A surplus thread exits
   * after its current compaction.
   */
  synchronized void reconfigure(CleanerSettings newest) {
    settings = newest;
    workers.values().forEach(worker -> worker.pace().bytesPerSecond(newest.bytesPerSecondEach()));
    startMissing();
    notifyAll();
  }

  private void startMissing() {
    if (!started || stopped || !settings.enabled()) {
      return;
    }
    for (int i = 0; i < settings.threads(); i++) {
      int number = i;
      workers.computeIfAbsent(
          number,
          _ -> {
            ByteRateCompactionThrottle pace =
                new ByteRateCompactionThrottle(clock, settings.bytesPerSecondEach());
            return new Worker(
                Threads.platform("cleaner-" + number).start(() -> work(number, pace)), pace);
          });
    }
  }

  /** Makes a log cleanable again after its corruption has been repaired. */
  synchronized void resume(ReplicaHandle handle) {
    State state = states.get(handle);
    if (state != null) {
      state.failedConfig = null;
    }
  }

  /** Stops the threads. Compactions in progress are abandoned. */
  void stop() {
    List<Worker> working;
    synchronized (this) {
      stopped = true;
      notifyAll();
      working = List.copyOf(workers.values());
    }
    working.forEach(worker -> worker.pace().stop());
    try {
      for (Worker worker : working) {
        worker.thread().join(STOP_TIMEOUT_MS);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void work(int number, ByteRateCompactionThrottle pace) {
    try {
      while (isWanted(number)) {
        boolean found = false;
        try {
          found = cleanNext(pace);
        } catch (RuntimeException defect) {
          failures.failedOnce("The log cleaner", defect);
          LOG.error(
              "Unexpected error while selecting a log to compact; this is a bug in Milena", defect);
        }
        if (!found) {
          pause();
        }
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized boolean isWanted(int number) {
    if (number >= settings.threads()) {
      workers.remove(number);
      return false;
    }
    return !stopped;
  }

  private synchronized void pause() throws InterruptedException {
    CleanerSettings before = settings;
    long until = clock.monotonicNanos() + before.backoff().toNanos();
    for (long left = 1; !stopped && settings.equals(before) && left > 0; ) {
      left = until - clock.monotonicNanos();
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
  }

  /** Compacts the most urgent log. Returns false if no log was compacted. */
  boolean cleanNext(CompactionThrottle pace) throws InterruptedException {
    Map<CleanableLog, Due> due = new LinkedHashMap<>();
    Collection<ReplicaHandle> handles = replicas.get();
    retainStates(handles);
    for (ReplicaHandle handle : handles) {
      ReplicaConfig config = handle.config();
      if (!config.log().compact() || !isCandidate(handle, config)) {
        continue;
      }
      CleanableLog log = snapshot(handle, config);
      if (log != null && log.isDue()) {
        due.put(log, new Due(handle, config, log));
      }
    }
    CleanableLog chosen = CleanableLog.mostUrgent(List.copyOf(due.keySet())).orElse(null);
    Due next = chosen == null ? null : due.get(chosen);
    if (next == null || !claim(next.handle())) {
      return false;
    }
    try {
      return clean(next, pace);
    } finally {
      release(next.handle());
    }
  }

  private synchronized boolean isCandidate(ReplicaHandle handle, ReplicaConfig config) {
    if (stopped || !handle.isServing()) {
      return false;
    }
    State state = state(handle);
    boolean resting =
        (state.awaitsRepair
                || Objects.equals(state.failedConfig, config)
                || (Objects.equals(state.resting, config)
                    && state.restEndOffset == handle.view().log().logEndOffset()))
            && state.restUntilNanos - clock.monotonicNanos() > 0;
    return !state.claimed && !resting;
  }

  private State state(ReplicaHandle handle) {
    return states.computeIfAbsent(handle, _ -> new State());
  }

  private synchronized boolean claim(ReplicaHandle handle) {
    State state = state(handle);
    if (stopped || state.claimed) {
      return false;
    }
    state.claimed = true;
    return true;
  }

  private synchronized void release(ReplicaHandle handle) {
    state(handle).claimed = false;
  }

  /** Takes a snapshot of a log for compaction. Returns null if it cannot be compacted now. */
  private @Nullable CleanableLog snapshot(ReplicaHandle handle, ReplicaConfig config)
      throws InterruptedException {
    long endOffset = handle.view().log().logEndOffset();
    long nowMs = clock.expiryTimeMs();
    if (nowMs == Clock.NO_EXPIRY) {
      return null; // No other node has responded since the start.
    }
    CleanableLog found;
    try {
      found = handle.ask(new ReplicaCommand.PlanCompaction(nowMs, new CompletableFuture<>()));
    } catch (IOException e) {
      // The log was deleted or has failed, which the replica reports itself.
      return null;
    }
    boolean dueByTime =
        config.log().minCompactionLagMs() > 0
            || config.log().maxCompactionLagMs() != Long.MAX_VALUE;
    if (!found.isDue() && !dueByTime) {
      rest(handle, config, endOffset);
    }
    return found;
  }

  private synchronized void rest(ReplicaHandle handle, ReplicaConfig config, long endOffset) {
    State state = state(handle);
    state.awaitsRepair = false;
    state.failedConfig = null;
    state.resting = config;
    state.restEndOffset = endOffset;
    state.restUntilNanos = clock.monotonicNanos() + REST_NANOS;
  }

  private boolean clean(Due due, CompactionThrottle pace) throws InterruptedException {
    ReplicaHandle handle = due.handle();
    try {
      long confirmedMs = clock.confirmedTimeMs();
      boolean isConfirmed = confirmedMs != Clock.NO_EXPIRY;
      long nowMs = isConfirmed ? confirmedMs : clock.expiryTimeMs();
      if (nowMs == Clock.NO_EXPIRY || awaitsRepair(handle)) {
        return false;
      }
      CleanableLog.Result result =
          due.log().compact(settings.dedupeBufferBytesEach(), pace, nowMs, isConfirmed, handle);
      if (!result.completed()) {
        LOG.debug("Compaction of {} was stopped because its log changed", handle.partition());
        return false;
      }
      EventLog.log(
          "compaction",
          "Compacted %s up to offset %d from %d to %d bytes"
              .formatted(
                  handle.partition(),
                  result.cleanedToOffset(),
                  result.bytesRead(),
                  result.bytesWritten()));
      onCompleted(handle);
      failures.recovered(task(handle));
      return true;
    } catch (IOException | RuntimeException failure) {
      onFailure(due, failure);
      return false;
    }
  }

  /**
   * Postpones the compaction of a log that has lost records. The loss would afterwards look like
   * one of compaction's own gaps, and may include the outcome of a transaction.
   */
  private boolean awaitsRepair(ReplicaHandle handle) {
    List<LostRange> losses = handle.view().log().losses();
    if (losses.isEmpty()) {
      return false;
    }
    long offset = losses.getFirst().firstOffset();
    LOG.warn(
        "Compaction of {} is postponed, because it has lost records at offset {}. {}",
        handle.partition(),
        offset,
        LostRange.remedy(handle.partition()));
    awaitRepair(handle);
    var _ = handle.repair(offset);
    return true;
  }

  private synchronized void awaitRepair(ReplicaHandle handle) {
    State state = state(handle);
    state.awaitsRepair = true;
    state.resting = null;
    state.restUntilNanos = clock.monotonicNanos() + REST_NANOS;
  }

  private void onFailure(Due due, Exception failure) throws InterruptedException {
    LOG.debug("Compaction of {} failed", due.handle().partition(), failure);
    if (failure instanceof IOException io && LogFailedException.isShortage(io)) {
      failures.failedOnce(task(due.handle()), failure);
      onNoSpace(due.handle());
      return;
    }
    try {
      if (!due.handle().execute(new LogCommand.CheckCompaction(due.log()))) {
        return;
      }
    } catch (IOException e) {
      return;
    }
    if (failure instanceof CorruptSegmentException corrupt
        && due.handle().onCorruptRead(corrupt.offset())) {
      LOG.warn(
          "Compaction of {} is postponed until corruption is repaired: {}",
          due.handle().partition(),
          corrupt.getMessage());
      awaitRepair(due.handle());
      return;
    }
    synchronized (this) {
      State state = state(due.handle());
      state.failedConfig = due.config();
      state.restUntilNanos = clock.monotonicNanos() + REST_NANOS;
    }
    // The entry expires unless a retry fails too, because the log may be deleted or no longer due.
    failures.failedOnce(task(due.handle()), failure);
    LOG.error(
        "Failed to compact {}. It is retried in five minutes; reads and writes continue: {}",
        due.handle().partition(),
        String.valueOf(failure.getMessage()),
        failure instanceof RuntimeException ? failure : null);
  }

  private static String task(ReplicaHandle handle) {
    return "Compaction of " + handle.partition();
  }

  private synchronized void onNoSpace(ReplicaHandle handle) {
    if (!diskFull) {
      diskFull = true;
      LOG.warn("Cannot compact {} until disk space is available", handle.partition());
    }
  }

  private synchronized void onCompleted(ReplicaHandle handle) {
    diskFull = false;
    state(handle).failedConfig = null;
  }

  /** Discards the state of replicas that have left the node. */
  private synchronized void retainStates(Collection<ReplicaHandle> handles) {
    if (states.isEmpty()) {
      return;
    }
    Set<ReplicaHandle> present = Collections.newSetFromMap(new IdentityHashMap<>());
    handles.stream().filter(states::containsKey).forEach(present::add);
    states
        .entrySet()
        .removeIf(each -> !each.getValue().claimed && !present.contains(each.getKey()));
  }
}

package io.milena.replication.actor.scrub;

import io.milena.common.Clock;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.placement.RepairSource;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.SegmentSnapshot;
import io.milena.storage.compaction.CompactionThrottle;
import io.milena.storage.scrub.Corruption;
import io.milena.storage.scrub.LogScrub;
import io.milena.storage.scrub.OfflineRepair;
import io.milena.storage.scrub.VerifiedBatches;
import io.milena.storage.segment.RepairOutcome;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs the corruption that readers report, and retries every repair that has failed, including
 * those of the {@link Scrubber}. It has threads only while there is such work. This class is
 * thread-safe.
 */
public final class CorruptionRepairs implements ReplicaHandle.Repairs {

  private static final Logger LOG = LoggerFactory.getLogger(CorruptionRepairs.class);

  /** More than one, so that verifying a long log on another node does not delay other repairs. */
  private static final int THREADS = 4;

  /**
   * The limit on tracked requests, beyond which readers must retry, and on tracked corrupt ranges,
   * beyond which they are logged and left to the next pass.
   */
  private static final int TRACKED_MAX = 1_024;

  /** The delay before a failed repair is retried. It doubles with each background retry. */
  private static final Duration RETRY_MIN = Duration.ofSeconds(5);

  private static final Duration RETRY_MAX = Duration.ofHours(1);

  /** The delay before an {@link OfflineRepair} is repeated. Its replica is offline meanwhile. */
  private static final Duration OFFLINE_RETRY = Duration.ofSeconds(1);

  private record Location(ReplicaHandle replica, long offset) {}

  private record Request(Location location, boolean isUrgent) {}

  /** The latest attempt to serve a request. Guarded by the enclosing instance. */
  private static final class Attempt {
    CompletableFuture<RepairOutcome> result = new CompletableFuture<>();
    RepairOutcome lastOutcome = RepairOutcome.POSTPONED;
    long retryAtNanos;
  }

  private final int nodeId;
  private final Supplier<MetadataImage> images;
  private final PeerReader peers;
  private final Consumer<ReplicaHandle> onRepaired;
  private final Clock clock;
  private final ScheduledThreadPoolExecutor threads =
      new ScheduledThreadPoolExecutor(
          THREADS, Thread.ofPlatform().daemon().name("milena-repair-", 0).factory());

  /** The logs that an {@link OfflineRepair} holds open. */
  private final Map<ReplicaHandle, SegmentSnapshot> offlineLogs = new ConcurrentHashMap<>();

  /** The requests that are in progress or have failed. Guarded by this, like the next fields. */
  private final Map<Request, Attempt> attempts = new HashMap<>();

  /** The corrupt ranges that remain, each with the number of times that it was reported. */
  private final Map<Location, Integer> unrepaired = new HashMap<>();

  private long corruptions;
  private long repairs;

  /**
   * Creates an instance.
   *
   * @param onRepaired is notified when batches of a replica have been restored
   */
  public CorruptionRepairs(
      int nodeId,
      Supplier<MetadataImage> images,
      PeerReader peers,
      Consumer<ReplicaHandle> onRepaired,
      Clock clock) {
    this.nodeId = nodeId;
    this.images = images;
    this.peers = peers;
    this.onRepaired = onRepaired;
    this.clock = clock;
    threads.setKeepAliveTime(1, TimeUnit.MINUTES);
    threads.allowCoreThreadTimeOut(true);
    threads.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  @Override
  public synchronized CompletionStage<RepairOutcome> repair(ReplicaHandle replica, long offset) {
    return attempt(new Request(new Location(replica, offset), true)).result;
  }

  @Override
  public synchronized boolean onCorruptRead(ReplicaHandle replica, long offset) {
    Attempt attempt = attempt(new Request(new Location(replica, offset), false));
    return replica.hasOthers() && attempt.lastOutcome != RepairOutcome.UNREPAIRABLE;
  }

  @Override
  public synchronized boolean hasUnrepaired(ReplicaHandle replica) {
    return !unrepaired.isEmpty()
        && unrepaired.keySet().stream().anyMatch(each -> each.replica() == replica);
  }

  @Override
  public boolean othersLack(ReplicaHandle replica, long offset) {
    return sourcesOf(replica, true).allLack(offset);
  }

  /**
   * Runs the repair of a log that is not in service, and repeats it until it has ended, or until
   * there is no replica left to wait for.
   *
   * @return a stage that completes when the repair has ended, unless this instance is stopped first
   */
  public CompletionStage<Void> repairOffline(ReplicaHandle replica, OfflineRepair repair) {
    OfflineAttempts offline = new OfflineAttempts(replica, repair);
    offlineLogs.put(replica, repair.snapshot());
    schedule(offline, Duration.ZERO);
    return offline.done.whenComplete((_, _) -> offlineLogs.remove(replica));
  }

  /** The attempts of an {@link OfflineRepair}, of which each schedules the next. */
  private final class OfflineAttempts implements Runnable {
    final CompletableFuture<Void> done = new CompletableFuture<>();

    private final ReplicaHandle replica;
    private final OfflineRepair repair;
    private final Set<RepairOutcome> logged = EnumSet.noneOf(RepairOutcome.class);

    /** The replica set in which the last attempt has found no valid source, or null. */
    private @Nullable ReplicaSetImage withoutSource;

    private Duration backoff = OFFLINE_RETRY;
    private long retryAtNanos;

    OfflineAttempts(ReplicaHandle replica, OfflineRepair repair) {
      this.replica = replica;
      this.repair = repair;
    }

    @Override
    public void run() {
      try {
        if (hasEnded()) {
          done.complete(null);
        } else {
          schedule(this, OFFLINE_RETRY);
        }
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      } catch (RuntimeException failure) {
        done.completeExceptionally(failure);
      }
    }

    private boolean hasEnded() throws InterruptedException {
      ReplicaSetImage set = ReplicaSources.setOf(replica, images.get());
      if (set == null || !set.replicas().contains(nodeId) || mayContinueAlone(set)) {
        return true;
      }
      if (set.equals(withoutSource) && clock.monotonicNanos() - retryAtNanos < 0) {
        return false; // An attempt can make the leader read its whole log.
      }
      RepairOutcome outcome = repair.attempt(sourcesOf(replica, true), this::onResolved);
      withoutSource = outcome == RepairOutcome.UNREPAIRABLE ? set : null;
      if (withoutSource != null) {
        retryAtNanos = clock.monotonicNanos() + backoff.toNanos();
        backoff = doubled(backoff);
      }
      if (outcome.isUnresolved() && logged.add(outcome)) {
        logDelay(outcome);
      }
      return !outcome.isUnresolved();
    }

    /** A log without some of its files would pass the loss on to the others when it leads. */
    private boolean mayContinueAlone(ReplicaSetImage set) {
      ReplicaConfig config = replica.config();
      boolean allowsUncleanElection = config != null && config.allowsUncleanElection();
      return RepairSource.of(set, nodeId) == RepairSource.NONE
          && (!repair.lacksSource()
              || RepairSource.isLossAccepted(set, nodeId, allowsUncleanElection));
    }

    /** Corruption that remains is tracked once the replica is in service. */
    private void onResolved(Corruption corruption, RepairOutcome outcome) {
      if (!outcome.isUnresolved()) {
        onCorruption(replica, corruption, outcome);
      }
    }

    private void logDelay(RepairOutcome outcome) {
      if (outcome == RepairOutcome.POSTPONED) {
        LOG.warn(
            "Replica {} stays offline until its corruption can be repaired: an in-sync replica is"
                + " unavailable or runs a release before 0.2.0",
            replica.partition());
      } else {
        LOG.error(
            "Replica {} has lost a segment file, and stays offline until a leader has a valid log"
                + " to copy. Its remaining records are kept, and the repair is retried. See"
                + " docs/operations/scrubbing.md",
            replica.partition());
      }
    }
  }

  /**
   * Verifies batches of a local replica for another node, and starts a repair if they are corrupt
   * here too. Blocks on the disk.
   *
   * @throws IOException if the replica's log is not open or cannot be read
   */
  public VerifiedBatches readForPeer(ReplicaHandle replica, long offset, boolean withBytes)
      throws IOException, InterruptedException {
    SegmentSnapshot offline = offlineLogs.get(replica);
    if (offline != null) {
      return VerifiedBatches.read(offline, offset, withBytes);
    }
    if (!replica.isAttached()) {
      throw new IOException("the log of " + replica.partition() + " is not open");
    }
    VerifiedBatches batches =
        VerifiedBatches.read(LogScrub.snapshot(replica::onActor), offset, withBytes);
    if (batches.corrupt() && !isKnown(new Location(replica, batches.nextOffset()))) {
      var _ = onCorruptRead(replica, batches.nextOffset());
    }
    return batches;
  }

  private synchronized boolean isKnown(Location location) {
    return unrepaired.containsKey(location);
  }

  /** Returns the attempt for a request, and starts one unless it is running or has just failed. */
  private Attempt attempt(Request request) {
    Attempt attempt = attempts.get(request);
    if (attempt == null) {
      if (attempts.size() >= TRACKED_MAX) {
        attempts.values().removeIf(each -> each.result.isDone());
      }
      attempt = new Attempt();
      if (attempts.size() >= TRACKED_MAX || threads.isShutdown()) {
        attempt.result.complete(RepairOutcome.POSTPONED);
        return attempt;
      }
      attempts.put(request, attempt);
    } else if (attempt.result.isDone()
        && clock.monotonicNanos() - attempt.retryAtNanos >= 0
        && !threads.isShutdown()) {
      attempt.result = new CompletableFuture<>();
    } else {
      return attempt;
    }
    Attempt started = attempt;
    threads.execute(() -> serve(request, started));
    return attempt;
  }

  private void serve(Request request, Attempt attempt) {
    RepairOutcome outcome = repair(request.location(), request.isUrgent(), false);
    CompletableFuture<RepairOutcome> result;
    synchronized (this) {
      result = attempt.result;
      attempt.lastOutcome = outcome;
      attempt.retryAtNanos = clock.monotonicNanos() + RETRY_MIN.toNanos();
      if (!outcome.isUnresolved()) {
        attempts.remove(request);
      }
    }
    result.complete(outcome);
  }

  /**
   * Verifies and repairs a location.
   *
   * @param wholeSegment whether to verify the whole segment, including its transaction index
   */
  private RepairOutcome repair(Location location, boolean isUrgent, boolean wholeSegment) {
    ReplicaHandle replica = location.replica();
    try {
      if (!replica.isAttached()) {
        return RepairOutcome.POSTPONED;
      }
      LogScrub scrub = scrubOf(replica, isUrgent);
      if (!wholeSegment) {
        return scrub.repairAt(location.offset());
      }
      var _ = scrub.verifySegment(location.offset(), CompactionThrottle.unlimited());
      return RepairOutcome.VALID;
    } catch (IOException failure) {
      LOG.warn("Failed to verify {}: {}", replica.partition(), failure.toString());
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException defect) {
      LOG.error("Failed to verify {}; this is a bug in Milena", replica.partition(), defect);
    }
    return RepairOutcome.POSTPONED;
  }

  /** Returns an object that verifies a replica, and reports its findings to this instance. */
  LogScrub scrubOf(ReplicaHandle replica, boolean isUrgent) {
    return new LogScrub(
        replica::onActor,
        sourcesOf(replica, isUrgent),
        (corruption, outcome) -> onCorruption(replica, corruption, outcome));
  }

  private ReplicaSources sourcesOf(ReplicaHandle replica, boolean isUrgent) {
    return new ReplicaSources(nodeId, replica, isUrgent, images, this::readUnlessStopped);
  }

  private VerifiedBatches readUnlessStopped(
      int source, Uuid topicId, TopicPartition partition, long offset, boolean withBytes)
      throws IOException {
    if (threads.isShutdown()) {
      throw new IOException("the node is stopping");
    }
    return peers.read(source, topicId, partition, offset, withBytes);
  }

  private void onCorruption(ReplicaHandle replica, Corruption corruption, RepairOutcome outcome) {
    boolean isNew = track(new Location(replica, corruption.firstOffset()), corruption, outcome);
    if (outcome == RepairOutcome.REPAIRED) {
      LOG.warn(
          "Repaired corruption in {} at offset {}; check the disk: {}",
          replica.partition(),
          corruption.firstOffset(),
          corruption.description());
      onRepaired.accept(replica);
    } else if (outcome.isUnresolved() && isNew) {
      LOG.error(
          "Found corruption in {} at offsets {} to {} that cannot be repaired at present, because"
              + " {}. The repair is retried, and the other records remain available: {}",
          replica.partition(),
          corruption.firstOffset(),
          corruption.nextOffset() - 1,
          outcome == RepairOutcome.POSTPONED
              ? "an in-sync replica is unavailable or runs a release before 0.2.0"
              : "no other replica can provide the records",
          corruption.description());
    }
  }

  /** Updates the counts and schedules a retry. Returns whether the corruption is a new finding. */
  private synchronized boolean track(
      Location location, Corruption corruption, RepairOutcome outcome) {
    boolean isNew = !unrepaired.containsKey(location);
    corruptions += isNew ? 1 : 0;
    if (!outcome.isUnresolved()) {
      repairs++;
      unrepaired.remove(location);
    } else if (!isNew || unrepaired.size() < TRACKED_MAX) {
      unrepaired.merge(location, 1, Integer::sum);
      if (isNew) {
        scheduleRetry(location, corruption.isInIndex(), RETRY_MIN);
      }
    }
    return isNew;
  }

  private void scheduleRetry(Location location, boolean isInIndex, Duration delay) {
    schedule(() -> retry(location, isInIndex, delay), delay);
  }

  private synchronized void schedule(Runnable task, Duration delay) {
    if (!threads.isShutdown()) {
      var _ = threads.schedule(task, delay.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  private void retry(Location location, boolean isInIndex, Duration lastDelay) {
    int reports = reportsOf(location);
    if (reports == 0) {
      return;
    }
    RepairOutcome outcome = repair(location, false, isInIndex);
    boolean isUndecided = outcome == RepairOutcome.POSTPONED && location.replica().isAttached();
    synchronized (this) {
      if (reportsOf(location) > reports || isUndecided) {
        scheduleRetry(location, isInIndex, doubled(lastDelay));
      } else {
        unrepaired.remove(location); // It was repaired, truncated or deleted.
      }
    }
  }

  private static Duration doubled(Duration delay) {
    Duration next = delay.multipliedBy(2);
    return next.compareTo(RETRY_MAX) < 0 ? next : RETRY_MAX;
  }

  private synchronized int reportsOf(Location location) {
    return unrepaired.getOrDefault(location, 0);
  }

  synchronized long corruptions() {
    return corruptions;
  }

  synchronized long repairs() {
    return repairs;
  }

  /** Leaves out replicas that have left the node, whose entries remain until their next retry. */
  synchronized int unrepaired() {
    return (int) unrepaired.keySet().stream().filter(each -> each.replica().isAttached()).count();
  }

  /** Starts no further repairs. Threads are not interrupted, because that would close log files. */
  public synchronized void stop() {
    threads.shutdown();
  }
}

package io.milena.replication.actor.scrub;

import io.milena.common.Backoff;
import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.common.TaskFailures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.LogCommand;
import io.milena.storage.SegmentSnapshot;
import io.milena.storage.compaction.CompactionThrottle;
import io.milena.storage.scrub.Corruption;
import io.milena.storage.scrub.LogScrub;
import io.milena.storage.scrub.OfflineRepair;
import io.milena.storage.scrub.VerifiedBatches;
import io.milena.storage.segment.LostRange;
import io.milena.storage.segment.RepairOutcome;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs the corruption that readers report, and retries every repair that has failed, including
 * those of the {@link Scrubber}. This class is thread-safe.
 */
public final class CorruptionRepairs implements ReplicaHandle.Repairs {

  private static final Logger LOG = LoggerFactory.getLogger(CorruptionRepairs.class);

  /**
   * The limit on tracked requests, beyond which readers must retry, and on tracked corrupt ranges,
   * beyond which they are logged and left to the next pass.
   */
  private static final int TRACKED_MAX = 1_024;

  /** The delay before a failed repair is retried. It doubles with each background retry. */
  private static final Backoff BACKOFF = new Backoff(5_000, 3_600_000);

  /** The delay before an {@link OfflineRepair} is repeated. Its replica is offline meanwhile. */
  private static final Backoff OFFLINE_BACKOFF = new Backoff(1_000, BACKOFF.maxMs());

  private record Location(ReplicaHandle replica, long offset) {}

  private record Request(Location location, boolean isUrgent) {}

  /** A corrupt range as it was last reported, and the number of its reports. */
  private record Finding(Corruption corruption, int reports) {}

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
  private final Consumer<ReplicaHandle> onBlocked;
  private final TaskFailures failures;
  private final Clock clock;
  private final Executor threads;
  private volatile boolean isStopped;

  /** The logs that an {@link OfflineRepair} holds open. */
  private final Map<ReplicaHandle, SegmentSnapshot> offlineLogs = new ConcurrentHashMap<>();

  /** The requests that are in progress or have failed. Guarded by this, like the next fields. */
  private final Map<Request, Attempt> attempts = new HashMap<>();

  /** The corrupt ranges that remain. */
  private final Map<Location, Finding> unrepaired = new ConcurrentHashMap<>();

  private long corruptions;
  private long repairs;

  /**
   * Creates an instance.
   *
   * @param onRepaired is notified when batches of a replica have been restored
   * @param onBlocked is notified when a follower or a coordinator waits for corruption that remains
   */
  public CorruptionRepairs(
      int nodeId,
      Supplier<MetadataImage> images,
      PeerReader peers,
      Consumer<ReplicaHandle> onRepaired,
      Consumer<ReplicaHandle> onBlocked,
      TaskFailures failures,
      Clock clock,
      Executor threads) {
    this.nodeId = nodeId;
    this.images = images;
    this.peers = peers;
    this.onRepaired = onRepaired;
    this.onBlocked = onBlocked;
    this.failures = failures;
    this.clock = clock;
    this.threads = threads;
  }

  @Override
  public synchronized CompletionStage<RepairOutcome> repair(ReplicaHandle replica, long offset) {
    return attempt(new Request(new Location(replica, offset), true)).result;
  }

  @Override
  public synchronized boolean onCorruptRead(ReplicaHandle replica, long offset) {
    Attempt attempt = attempt(new Request(new Location(replica, offset), false));
    TierPointer tier = replica.tierPointer();
    return offset < tier.tieredEndOffset()
        || ((replica.hasOthers() || offset < tier.endOffset())
            && attempt.lastOutcome != RepairOutcome.UNREPAIRABLE);
  }

  @Override
  public synchronized void onLoss(ReplicaHandle replica, String description) {
    corruptions++;
    failures.foundLoss(
        "The integrity check",
        "corrupt or missing records, most recently in %s: %s"
            .formatted(replica.partition(), description),
        "The node's log shows whether they were repaired. Check the disk, and find out whether a"
            + " program changes its files. Then run `bin/milena scrub --start --wait`.");
  }

  /** Reports that logs of a directory may have lost their newest records with its journal. */
  public void onJournalLoss(Path logDirectory) {
    failures.foundLoss(
        "The replay of the journal in " + logDirectory,
        "a journal that is corrupt or missing after a machine crash",
        "Other replicas repair the logs that used it. A sole replica has lost an unknown number of"
            + " its newest records, and assigns their offsets again. Restart its consumers, and run"
            + " `bin/milena scrub --accept-loss TOPIC`.");
  }

  @Override
  public synchronized boolean hasUnrepaired(ReplicaHandle replica, long fromOffset) {
    return replica.view().log().losses().stream().anyMatch(loss -> loss.nextOffset() > fromOffset)
        || (!unrepaired.isEmpty()
            && unrepaired.keySet().stream()
                .anyMatch(each -> each.replica() == replica && each.offset() >= fromOffset));
  }

  /**
   * Runs the repair of a log that is not in service, and repeats it until it has ended or the
   * partition has no leader.
   *
   * @return a stage that completes with whether the repair has ended, unless this instance is
   *     stopped first
   */
  public CompletionStage<Boolean> repairOffline(ReplicaHandle replica, OfflineRepair repair) {
    OfflineAttempts offline = new OfflineAttempts(replica, repair);
    offlineLogs.put(replica, repair.snapshot());
    schedule(offline, 0);
    return offline.done.whenComplete((_, _) -> offlineLogs.remove(replica));
  }

  /** The attempts of an {@link OfflineRepair}, of which each schedules the next. */
  private final class OfflineAttempts implements Runnable {
    final CompletableFuture<Boolean> done = new CompletableFuture<>();

    private final ReplicaHandle replica;
    private final OfflineRepair repair;
    private final Set<RepairOutcome> logged = EnumSet.noneOf(RepairOutcome.class);

    /** The replica set in which the last attempt has found no valid source, or null. */
    private @Nullable ReplicaSetImage withoutSource;

    private long backoffMs = OFFLINE_BACKOFF.initialMs();
    private long retryAtNanos;

    OfflineAttempts(ReplicaHandle replica, OfflineRepair repair) {
      this.replica = replica;
      this.repair = repair;
    }

    @Override
    public void run() {
      try {
        ReplicaSetImage set = ReplicaSources.setOf(replica, images.get());
        if (set == null
            || !set.replicas().contains(nodeId)
            || set.leader() == ReplicaSetImage.NO_LEADER) {
          done.complete(false);
        } else if (hasEnded(set)) {
          done.complete(true);
        } else {
          schedule(this, OFFLINE_BACKOFF.initialMs());
        }
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      } catch (RuntimeException failure) {
        done.completeExceptionally(failure);
      }
    }

    private boolean hasEnded(ReplicaSetImage set) throws InterruptedException {
      if (set.equals(withoutSource) && clock.monotonicNanos() - retryAtNanos < 0) {
        return false; // An attempt can make the leader read its whole log.
      }
      RepairOutcome outcome = repair.attempt(sourcesOf(replica, true), this::onResolved);
      withoutSource = outcome == RepairOutcome.UNREPAIRABLE ? set : null;
      if (withoutSource != null) {
        retryAtNanos = clock.monotonicNanos() + Durations.toNanos(backoffMs);
        backoffMs = OFFLINE_BACKOFF.nextMs(backoffMs);
      }
      if (outcome.isUnresolved() && logged.add(outcome)) {
        logDelay(outcome);
      }
      return !outcome.isUnresolved();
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
                + " unavailable",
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
    if (!replica.isServing()) {
      throw new IOException("the log of " + replica.partition() + " is not open");
    }
    VerifiedBatches batches =
        VerifiedBatches.read(replica.execute(new LogCommand.GetSegments()), offset, withBytes);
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
      if (attempts.size() >= TRACKED_MAX || isStopped) {
        attempt.result.complete(RepairOutcome.POSTPONED);
        return attempt;
      }
      attempts.put(request, attempt);
    } else if (attempt.result.isDone()
        && clock.monotonicNanos() - attempt.retryAtNanos >= 0
        && !isStopped) {
      attempt.result = new CompletableFuture<>();
    } else {
      return attempt;
    }
    Attempt started = attempt;
    threads.execute(() -> serve(request, started));
    return attempt;
  }

  private void serve(Request request, Attempt attempt) {
    Set<Integer> unavailable = new HashSet<>();
    RepairOutcome outcome = repair(request.location(), request.isUrgent(), false, unavailable::add);
    CompletableFuture<RepairOutcome> result;
    synchronized (this) {
      result = attempt.result;
      attempt.lastOutcome = outcome;
      attempt.retryAtNanos = clock.monotonicNanos() + Durations.toNanos(BACKOFF.initialMs());
      if (!outcome.isUnresolved()) {
        attempts.remove(request);
      }
    }
    if (request.isUrgent() && outcome.isUnresolved()) {
      onBlocked.accept(request.location().replica());
    }
    result.complete(outcome.awaiting(unavailable, images.get().nodes()::containsKey));
  }

  /**
   * Verifies and repairs a location.
   *
   * @param wholeSegment whether to verify the whole segment, including its transaction index
   * @param onUnavailable receives the node ID of each replica that does not respond
   */
  private RepairOutcome repair(
      Location location, boolean isUrgent, boolean wholeSegment, IntConsumer onUnavailable) {
    ReplicaHandle replica = location.replica();
    try {
      if (!replica.isServing()) {
        return RepairOutcome.POSTPONED;
      }
      LogScrub scrub =
          scrubOf(
              replica,
              new ReplicaSources(nodeId, replica, isUrgent, images, reporting(onUnavailable)));
      if (!wholeSegment) {
        // A range may extend beyond its deleted start.
        return scrub.repairAt(Math.max(location.offset(), replica.view().log().logStartOffset()));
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
  LogScrub scrubOf(ReplicaHandle replica) {
    return scrubOf(replica, sourcesOf(replica, false));
  }

  /** Returns a scrub that also reports each corruption that remains, even if it is not tracked. */
  LogScrub scrubOf(ReplicaHandle replica, Runnable onUnresolved) {
    return new LogScrub(
        replica,
        sourcesOf(replica, false),
        (corruption, outcome) -> {
          onCorruption(replica, corruption, outcome);
          if (outcome.isUnresolved()) {
            onUnresolved.run();
          }
        });
  }

  private LogScrub scrubOf(ReplicaHandle replica, ReplicaSources sources) {
    return new LogScrub(
        replica, sources, (corruption, outcome) -> onCorruption(replica, corruption, outcome));
  }

  ReplicaSources sourcesOf(ReplicaHandle replica, boolean isUrgent) {
    return new ReplicaSources(nodeId, replica, isUrgent, images, this::readUnlessStopped);
  }

  private PeerReader reporting(IntConsumer onUnavailable) {
    return (source, topicId, partition, offset, withBytes) -> {
      try {
        return readUnlessStopped(source, topicId, partition, offset, withBytes);
      } catch (IOException unavailable) {
        onUnavailable.accept(source);
        throw unavailable;
      }
    };
  }

  private VerifiedBatches readUnlessStopped(
      int source, Uuid topicId, TopicPartition partition, long offset, boolean withBytes)
      throws IOException {
    if (isStopped) {
      throw new IOException("the node is stopping");
    }
    return peers.read(source, topicId, partition, offset, withBytes);
  }

  /** Gives up the local copy of tiered records, and returns whether that removes a corruption. */
  private static boolean readFromBucket(ReplicaHandle replica, Corruption corruption) {
    long offset =
        Math.min(
            corruption.nextOffset(),
            Math.min(replica.tierPointer().tieredEndOffset(), replica.view().highWatermark()));
    return offset > corruption.firstOffset()
        && replica.isServing()
        && replica.tell(new ReplicaCommand.DeleteTiered(offset))
        && offset == corruption.nextOffset();
  }

  private void onCorruption(ReplicaHandle replica, Corruption corruption, RepairOutcome attempted) {
    RepairOutcome outcome =
        attempted == RepairOutcome.UNREPAIRABLE && readFromBucket(replica, corruption)
            ? RepairOutcome.REPAIRED
            : attempted;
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
              + " {}. The repair is retried, and the other records remain available: {}. {}",
          replica.partition(),
          corruption.firstOffset(),
          corruption.nextOffset() - 1,
          outcome == RepairOutcome.POSTPONED
              ? "an in-sync replica is unavailable"
              : "no other replica can provide the records",
          corruption.description(),
          LostRange.remedy(replica.partition()));
    }
  }

  /** Updates the counts and schedules a retry. Returns whether the corruption is a new finding. */
  private synchronized boolean track(
      Location location, Corruption corruption, RepairOutcome outcome) {
    boolean isNew = !unrepaired.containsKey(location);
    // A log that is copied again fails first, and its failure is counted.
    if (isNew && outcome != RepairOutcome.RECOPYING) {
      onLoss(location.replica(), corruption.description());
    }
    if (!outcome.isUnresolved()) {
      repairs++;
      unrepaired.remove(location);
    } else if (!isNew || unrepaired.size() < TRACKED_MAX) {
      unrepaired.put(location, new Finding(corruption, reportsOf(location) + 1));
      var _ =
          failures.failed(
              "The repair of %s at offset %d"
                  .formatted(location.replica().partition(), location.offset()),
              "corruption: " + corruption.description(),
              "It is retried automatically, so start any other replicas. "
                  + LostRange.remedy(location.replica().partition()),
              () -> unrepaired.containsKey(location) && location.replica().isServing());
      if (isNew) {
        scheduleRetry(location, corruption.isInIndex(), BACKOFF.initialMs());
      }
    }
    return isNew;
  }

  private void scheduleRetry(Location location, boolean isInIndex, long delayMs) {
    schedule(() -> retry(location, isInIndex, delayMs), delayMs);
  }

  private void schedule(Runnable task, long delayMs) {
    clock
        .delayed(delayMs, threads)
        .execute(() -> {
          if (!isStopped) {
            task.run();
          }
        });
  }

  private void retry(Location location, boolean isInIndex, long lastDelayMs) {
    int reports = reportsOf(location);
    if (reports == 0) {
      return;
    }
    RepairOutcome outcome = repair(location, false, isInIndex, _ -> {});
    boolean isUndecided = outcome == RepairOutcome.POSTPONED && location.replica().isServing();
    synchronized (this) {
      if (reportsOf(location) > reports || isUndecided) {
        scheduleRetry(location, isInIndex, BACKOFF.nextMs(lastDelayMs));
      } else {
        unrepaired.remove(location); // It was repaired, truncated or deleted.
      }
    }
  }

  private synchronized int reportsOf(Location location) {
    Finding finding = unrepaired.get(location);
    return finding == null ? 0 : finding.reports();
  }

  /**
   * Repeats the repairs of a replica at once. This blocks on the disk and on other replicas.
   *
   * @return the corruption that no replica can repair, in offset order
   * @throws IOException if the log is not open, or a replica that may have the records is
   *     unavailable
   */
  List<Corruption> repeat(ReplicaHandle replica) throws IOException {
    Set<Long> offsets = new TreeSet<>();
    replica.view().log().losses().forEach(loss -> offsets.add(loss.firstOffset()));
    findingsOf(replica).forEach(each -> offsets.add(each.firstOffset()));
    for (long offset : offsets) {
      Location location = new Location(replica, offset);
      Finding before = unrepaired.get(location);
      Set<Integer> unavailable = new TreeSet<>();
      RepairOutcome outcome =
          repair(
                  location,
                  true,
                  before != null && before.corruption().isInIndex(),
                  unavailable::add)
              .awaiting(unavailable, images.get().nodes()::containsKey);
      if (outcome == RepairOutcome.POSTPONED && !unavailable.isEmpty()) {
        throw new IOException(
            "the replicas on nodes %s may have the records: start these nodes, or unregister them"
                .formatted(unavailable));
      }
      if (outcome == RepairOutcome.POSTPONED || outcome == RepairOutcome.RECOPYING) {
        throw new IOException("its repair is in progress, or waits for the bucket");
      }
      if (before != null) {
        unrepaired.remove(location, before); // It was not reported again.
      }
    }
    if (!replica.isServing()) {
      throw new IOException("its log is not open");
    }
    return findingsOf(replica);
  }

  private List<Corruption> findingsOf(ReplicaHandle replica) {
    return unrepaired.entrySet().stream()
        .filter(each -> each.getKey().replica().equals(replica))
        .map(each -> each.getValue().corruption())
        .sorted(Comparator.comparingLong(Corruption::firstOffset))
        .toList();
  }

  /** Forgets the corruption of a replica whose losses have been accepted. */
  synchronized void onAccepted(ReplicaHandle replica) {
    unrepaired.keySet().removeIf(each -> each.replica().equals(replica));
    onRepaired.accept(replica);
  }

  /** Returns the threads that may wait for other replicas. */
  Executor threads() {
    return threads;
  }

  synchronized long corruptions() {
    return corruptions;
  }

  synchronized long repairs() {
    return repairs;
  }

  /** Leaves out replicas that have left the node, whose entries remain until their next retry. */
  synchronized int unrepaired() {
    return (int) unrepaired.keySet().stream().filter(each -> each.replica().isServing()).count();
  }

  /** Returns the ranges that {@link #unrepaired} counts, by partition. */
  Map<TopicPartition, Long> unrepairedByPartition() {
    return unrepaired.keySet().stream()
        .map(Location::replica)
        .filter(ReplicaHandle::isServing)
        .collect(Collectors.groupingBy(ReplicaHandle::partition, Collectors.counting()));
  }

  /** Starts no further repairs. */
  public synchronized void stop() {
    isStopped = true;
  }
}

package io.milena.tier.backup;

import io.milena.common.Durations;
import io.milena.metadata.command.TierCommand;
import io.milena.metadata.config.RegisteredSettings;
import io.milena.metadata.config.TierConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import io.milena.tier.store.StoreFailures;
import io.milena.tier.upload.UploadSettings;
import io.milena.tier.upload.Uploads;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the tasks for the whole cluster on the live node with the lowest ID: it creates the
 * cluster's directory, completes a restore, writes restore points and sweeps. The metadata rejects
 * outdated results, so two nodes may do this at once. This class is thread-safe.
 */
public final class BackupLeader {
  private static final Logger LOG = LoggerFactory.getLogger(BackupLeader.class);
  private static final long RETRY_MS_MIN = 1_000;
  private static final long REPORTED_BACKOFF_MS = 30_000;
  private static final int SWEEPS_PER_GRACE_PERIOD = 8;

  /**
   * Leaves each upload at least this many intervals before its generation can no longer be
   * committed.
   */
  private static final int INTERVALS_PER_SWEEP_MIN = 2;

  /** How long a request waits for a partition, which covers a failover. */
  private static final long PARTITION_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

  private record Request(CompletableFuture<Long> result, long sinceNanos) {}

  private final BackupContext context;

  // Guarded by this.
  private CompletableFuture<?> task = CompletableFuture.completedFuture(null);
  private CompletableFuture<?> sweep = CompletableFuture.completedFuture(null);
  private final List<Request> requests = new ArrayList<>();
  private long backoffMs;
  private long retryAtNanos;
  private @Nullable String problem;
  private @Nullable String sweepProblem;

  /**
   * Whether this process has written a restore point since its last failed task, which shows that
   * all logs are open. A sweep may discard an incomplete backup, so it must not run while a corrupt
   * log waits for that backup.
   */
  private volatile boolean areLogsOpen;

  private volatile List<TopicIdPartition> incomplete = List.of();

  public BackupLeader(BackupContext context) {
    this.context = context;
    this.retryAtNanos = context.clock().monotonicNanos();
  }

  /** Returns the nodes that are running and have a bucket, in ascending order. */
  public static List<Integer> liveNodes(MetadataImage image) {
    return image.nodes().keySet().stream()
        .filter(node ->
            image.canLead(node) && RegisteredSettings.of(image, node).containsKey(TierConfigs.URL))
        .sorted()
        .toList();
  }

  /** Returns whether this node runs the tasks. */
  public boolean isLeader() {
    return liveNodes(context.metadata().image()).indexOf(context.node().nodeId()) == 0;
  }

  /** Returns why the last restore point, or the restore, has failed on this node, or null. */
  public synchronized @Nullable String problem() {
    return isLeader() ? problem : null;
  }

  /** Returns whether the attempts have failed for longer than a failover would explain. */
  public synchronized boolean keepsFailing() {
    return backoffMs >= REPORTED_BACKOFF_MS;
  }

  /** Describes the tiered partitions that lacked objects at the last sweep, or returns null. */
  public @Nullable String missingObjects() {
    List<TopicIdPartition> existing =
        incomplete.stream()
            .filter(each -> context.metadata().image().topic(each.topicId()) != null)
            .toList();
    return existing.isEmpty() || !isLeader()
        ? null
        : "something else has deleted objects of %d partition(s), such as %s"
            .formatted(existing.size(), existing.getFirst().topicPartition());
  }

  /** Returns why the last sweep has failed on this node, or null. */
  public synchronized @Nullable String sweepProblem() {
    return isLeader() ? sweepProblem : null;
  }

  /**
   * Requests a restore point that begins after this call, and returns its time. The request is
   * retried until the caller completes the future. It fails with a {@link PartitionException} if a
   * partition still prevents it after ten seconds.
   */
  public synchronized CompletableFuture<Long> requestPoint() {
    CompletableFuture<Long> request = new CompletableFuture<>();
    requests.add(new Request(request, context.clock().monotonicNanos()));
    backoffMs = 0;
    retryAtNanos = context.clock().monotonicNanos();
    tick();
    return request;
  }

  /** Starts the task that is due. This must be called about once per second. */
  public synchronized void tick() {
    requests.removeIf(request -> request.result().isDone());
    if (task.isDone() && isLeader() && context.clock().monotonicNanos() - retryAtNanos >= 0) {
      CompletableFuture<?> next = next(context.metadata().image());
      if (next != null) {
        task = next.whenComplete((_, failure) -> onEnd(failure));
      }
    }
  }

  private @Nullable CompletableFuture<?> next(MetadataImage image) {
    TierState state = image.tier().state();
    if (state.restore() != null && state.isRestoring()) {
      int missing = state.restore().nodes() - liveNodes(image).size();
      problem = missing > 0 ? "the restore is waiting for " + missing + " more node(s)" : problem;
      return missing > 0 ? null : new Restores(context).complete(state.restore().point());
    }
    Optional<String> obstacle = TierConfigs.obstacle(image);
    if (obstacle.isPresent()) {
      problem = obstacle.get();
      return null;
    }
    if (!Uploads.isActive(image) || !state.home().url().equals(context.url())) {
      return context
          .async(() -> activation(image))
          .thenCompose(command -> command.submit(context.metadata()));
    }
    UploadSettings settings = context.settings();
    long nowMs = context.clock().wallClockMs();
    long expiryMs = context.clock().expiryTimeMs();
    if (sweep.isDone()
        && areLogsOpen
        && state.lastPointMs() > state.sweptMs()
        && expiryMs - state.sweptMs()
            >= Math.max(
                INTERVALS_PER_SWEEP_MIN * settings.intervalMs(),
                settings.graceMs() / SWEEPS_PER_GRACE_PERIOD)) {
      return new TierCommand.BeginSweep(state.generation(), expiryMs, expiryMs - settings.graceMs())
          .submit(context.metadata())
          .thenRunAsync(this::startSweep, context.executor());
    }
    // A cluster that has never had a topic must not become a candidate for a restore.
    boolean isDue =
        (nowMs - state.lastPointMs() >= settings.intervalMs() || backoffMs > 0)
            && !(image.topicsById().isEmpty() && state.points().isEmpty());
    if (!isDue && requests.isEmpty()) {
      problem = null;
      return null;
    }
    List<Request> served = List.copyOf(requests);
    return new RestorePointWriter(context)
        .write()
        .thenRun(() -> {
          areLogsOpen = true;
          served.forEach(each -> each.result().complete(context.state().lastPointMs()));
        });
  }

  /**
   * A bucket that was copied to another URL keeps the cluster's directory. A copy of the cluster
   * does not.
   */
  private TierCommand activation(MetadataImage image) throws IOException {
    TierState state = image.tier().state();
    Uuid clusterId = image.clusterId().orElseThrow();
    boolean hasObjects =
        state.home().equals(TierState.NONE.home())
            || context.bucket().hasNamespace(state.home().namespace());
    long namespace =
        hasObjects && Uploads.isActive(image)
            ? state.home().namespace()
            : context.bucket().createNamespace(clusterId);
    return new TierCommand.Activate(
        state.home(), new TierState.Home(context.url(), namespace, clusterId), hasObjects);
  }

  private synchronized void startSweep() {
    sweep =
        context
            .async(() -> {
              MetadataImage image = context.metadata().image();
              incomplete = findIncomplete(image);
              return Sweep.run(context.bucket(), image.tier());
            })
            .whenComplete((deleted, failure) -> {
              synchronized (this) {
                sweepProblem = failure == null ? null : StoreFailures.describe(failure);
              }
              LOG.debug("A sweep has deleted {} object(s)", deleted, failure);
            });
  }

  /** Returns the tiered partitions that lack objects, and has any others that do copied again. */
  private List<TopicIdPartition> findIncomplete(MetadataImage image) throws IOException {
    Inventory inventory = new Inventory(context.bucket());
    List<TopicIdPartition> found = new ArrayList<>();
    for (TopicImage topic : new TreeMap<>(image.topicsByName()).values()) {
      for (PartitionImage partition : topic.partitions()) {
        TierPointer pointer =
            image.tier().pointer(topic.id(), partition.partition()).withSeed(null);
        if (inventory.isComplete(pointer)) {
          continue;
        }
        if (pointer.tiered()) {
          found.add(new TopicIdPartition(topic.id(), partition.partition(), topic.name()));
        } else {
          copyAgain(image, topic, partition);
        }
      }
    }
    return found;
  }

  /** If the commit is rejected because of a concurrent upload, the next sweep repeats it. */
  private void copyAgain(MetadataImage image, TopicImage topic, PartitionImage partition)
      throws IOException {
    TierState state = image.tier().state();
    if (!context.bucket().hasNamespace(state.home().namespace())) {
      throw new IOException("the store lacks this cluster's directory"); // It may not be mounted.
    }
    LOG.error(
        "The backup of {}-{} has lost objects, and is copied again. Its earlier restore points are"
            + " incomplete. Check that nothing else deletes from the bucket",
        topic.name(),
        partition.partition());
    TierPointer latest =
        context.metadata().image().tier().pointer(topic.id(), partition.partition());
    if (!latest.tiered()) {
      var _ =
          new TierCommand.Commit(
                  topic.id(),
                  partition.partition(),
                  image.replicaSetOf(partition).leaderEpoch(),
                  state.generation(),
                  latest,
                  latest.emptyAt(latest.startOffset()))
              .submit(context.metadata());
    }
  }

  private synchronized void onEnd(@Nullable Throwable failure) {
    problem = failure == null ? null : StoreFailures.describe(failure);
    backoffMs =
        failure == null
            ? 0
            : Math.min(Math.max(RETRY_MS_MIN, 2 * backoffMs), context.settings().intervalMs());
    retryAtNanos = context.clock().monotonicNanos() + Durations.toNanos(backoffMs);
    if (failure != null) {
      areLogsOpen = false;
      LOG.debug("A task of tiered storage has failed, and is retried: {}", problem);
      if (Errors.maybeUnwrapException(failure) instanceof PartitionException ofPartition) {
        long nowNanos = context.clock().monotonicNanos();
        List.copyOf(requests).stream()
            .filter(request -> nowNanos - request.sinceNanos() >= PARTITION_WAIT_NANOS)
            .forEach(request -> request.result().completeExceptionally(ofPartition));
      }
    }
  }
}

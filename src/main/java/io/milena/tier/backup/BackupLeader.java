package io.milena.tier.backup;

import io.milena.common.Backoff;
import io.milena.common.Durations;
import io.milena.common.TaskFailures;
import io.milena.metadata.command.TierCommand;
import io.milena.metadata.config.RegisteredSettings;
import io.milena.metadata.config.TierConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.tier.TierState;
import io.milena.tier.format.RestorePoint;
import io.milena.tier.store.StoreFailures;
import io.milena.tier.upload.UploadSettings;
import io.milena.tier.upload.Uploads;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.Uuid;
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

  private record Gaps(long pointMs, List<String> clauses) {}

  private final BackupContext context;
  private final Uploads uploads;
  private final AuditScheduler audits;
  private final Map<String, Long> failingSinceNanos = new ConcurrentHashMap<>();

  // Guarded by this.
  private CompletableFuture<?> task = CompletableFuture.completedFuture(null);
  private volatile CompletableFuture<?> sweep = CompletableFuture.completedFuture(null);
  private final List<CompletableFuture<RestorePoint>> requests = new ArrayList<>();
  private boolean isSweepRequested;
  private long backoffMs;
  private long retryAtNanos;
  private @Nullable String problem;
  private @Nullable String sweepProblem;

  /** The window of the last audit that this node has completed. */
  private volatile @Nullable ReadWindow lastAudit;

  /** The start of the windows whose audits have failed on this node since then. */
  private volatile long unreadFromMs = Long.MAX_VALUE;

  private volatile Gaps gaps = new Gaps(-1, List.of());

  public BackupLeader(BackupContext context, Uploads uploads, TaskFailures failures) {
    this.uploads = uploads;
    this.context = context;
    this.retryAtNanos = context.clock().monotonicNanos();
    this.audits = new AuditScheduler(context, this::isLeader, () -> !sweep.isDone(), failures);
  }

  /** Returns the audits of this node, which it also runs on request if it is not the leader. */
  public AuditScheduler audits() {
    return audits;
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

  /** Returns the {@link RestorePoint#gaps} of the last restore point, if this node writes them. */
  public List<String> gaps() {
    Gaps last = gaps;
    // Another node may have written later points, before this one became the leader again.
    return isLeader() && last.pointMs() >= context.state().lastPointMs()
        ? last.clauses()
        : List.of();
  }

  /** Returns why the last sweep has failed on this node, or null. */
  public synchronized @Nullable String sweepProblem() {
    return isLeader() ? sweepProblem : null;
  }

  /**
   * Requests a restore point that begins after this call, and returns it. The request is retried
   * until the caller completes the future.
   */
  public synchronized CompletableFuture<RestorePoint> requestPoint() {
    CompletableFuture<RestorePoint> request = new CompletableFuture<>();
    requests.add(request);
    backoffMs = 0;
    retryAtNanos = context.clock().monotonicNanos();
    tick();
    return request;
  }

  /** Starts the task that is due. This must be called about once per second. */
  public synchronized void tick() {
    requests.removeIf(CompletableFuture::isDone);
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
    UploadSettings settings = uploads.settings();
    long nowMs = context.clock().wallClockMs();
    long expiryMs = context.clock().confirmedTimeMs(); // The metadata stores this time.
    // The heap has room for the filter of either a sweep or an audit.
    if (sweep.isDone()
        && !audits.isRunning()
        && state.lastPointMs() > state.sweptMs()
        && expiryMs - state.sweptMs()
            >= Math.max(
                INTERVALS_PER_SWEEP_MIN * settings.intervalMs(),
                isSweepRequested ? 0 : settings.graceMs() / SWEEPS_PER_GRACE_PERIOD)) {
      return new TierCommand.BeginSweep(state.generation(), expiryMs, expiryMs - settings.graceMs())
          .submit(context.metadata())
          .thenRunAsync(() -> startSweep(state.sweptMs(), expiryMs), context.executor());
    }
    // A cluster that has never had a topic must not become a candidate for a restore.
    boolean isDue =
        (nowMs - state.lastPointMs() >= settings.intervalMs() || backoffMs > 0)
            && !(image.topicsById().isEmpty() && state.points().isEmpty());
    if (!isDue && requests.isEmpty()) {
      problem = null;
      return null;
    }
    List<CompletableFuture<RestorePoint>> served = List.copyOf(requests);
    return new RestorePointWriter(context, uploads, failingSinceNanos)
        .write()
        .thenAccept(point -> {
          gaps = new Gaps(point.timeMs(), point.gaps());
          served.forEach(each -> each.complete(point));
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

  /** Makes the next sweep, which audits the objects, start as early as uploads allow. */
  synchronized void requestSweep() {
    isSweepRequested = true;
  }

  /**
   * @param previousMs when the previous sweep began
   * @param beginMs when this one does
   */
  private synchronized void startSweep(long previousMs, long beginMs) {
    // The previous sweep may have failed, or been interrupted on another node.
    ReadWindow done = lastAudit;
    long fromMs =
        done != null && done.toMs() == previousMs
            ? previousMs
            : previousMs - uploads.settings().graceMs() / SWEEPS_PER_GRACE_PERIOD;
    ReadWindow window = new ReadWindow(Math.min(fromMs, unreadFromMs), beginMs);
    unreadFromMs = window.fromMs();
    isSweepRequested = false;
    sweep =
        context
            .async(() -> {
              MetadataImage image = context.metadata().image();
              TierState.Home home = image.tier().state().home();
              context.bucket().requireNamespace(home.namespace());
              try {
                context.bucket().writeMarker(home.namespace(), home.clusterId());
              } catch (IOException failure) {
                LOG.debug("Cannot write the marker, which no deletion needs", failure);
              }
              try {
                var _ = audits.report(image, Audit.run(context.bucket(), image.tier(), window));
                lastAudit = window;
                unreadFromMs = Long.MAX_VALUE;
              } catch (IOException | RuntimeException failure) {
                // The sweep does not depend on the audit.
                var _ = Sweep.run(context.bucket(), image.tier());
                throw failure;
              }
              return Sweep.run(context.bucket(), image.tier());
            })
            .whenComplete((deleted, failure) -> {
              synchronized (this) {
                sweepProblem = failure == null ? null : StoreFailures.describe(failure);
              }
              LOG.debug("A sweep has deleted {} object(s)", deleted, failure);
            });
  }

  private synchronized void onEnd(@Nullable Throwable failure) {
    problem = failure == null ? null : StoreFailures.describe(failure);
    backoffMs =
        failure == null
            ? 0
            : new Backoff(RETRY_MS_MIN, context.settings().intervalMs()).nextMs(backoffMs);
    retryAtNanos = context.clock().monotonicNanos() + Durations.toNanos(backoffMs);
    if (failure != null) {

      LOG.debug("A task of tiered storage has failed, and is retried: {}", problem);
    }
  }
}

package io.milena.tier;

import io.milena.broker.Stages;
import io.milena.broker.monitor.Finding;
import io.milena.broker.monitor.RiskDiagnosis;
import io.milena.common.Durations;
import io.milena.common.notation.DurationText;
import io.milena.common.notation.SettingText;
import io.milena.feature.NodeServices;
import io.milena.metadata.config.TierConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.image.tier.TierState;
import io.milena.tier.backup.BackupLeader;
import io.milena.tier.backup.CompletePoints;
import io.milena.tier.format.RestorePoint;
import io.milena.tier.read.RemoteReader;
import io.milena.tier.store.StoreFailures;
import io.milena.tier.upload.Uploads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines what is wrong with tiered storage, and logs when that changes. This class is
 * thread-safe.
 */
final class TierMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(TierMonitor.class);

  /**
   * Uploads and restore points are overdue after this many intervals, and the time for a failover.
   */
  private static final int OVERDUE_INTERVALS = 2;

  private static final long FAILOVER_MS = 10_000;

  /** How long a starting node may take to read the restore points. */
  private static final long FIRST_CHECK_MS = 30_000;

  private static final int CLAUSES_MAX = 20;

  private static final long CRITICAL_MS = TimeUnit.HOURS.toMillis(6);
  private static final Duration PEER_TIMEOUT = Duration.ofSeconds(3);
  private static final String BACK_UP =
      "Run `bin/milena tier --back-up`, which writes a restore point or names the cause.";

  /**
   * The state of one node.
   *
   * @param pendingBytes the size of the committed records that it has yet to upload
   * @param pendingMs for how long the oldest of them has waited
   * @param untilFullMs when a disk will be full at the rate since uploads stalled, or -1
   */
  record NodeStatus(
      int nodeId,
      long pendingBytes,
      long pendingMs,
      long untilFullMs,
      long cachedBytes,
      List<Finding> findings) {}

  private final NodeServices node;
  private final TierSettings settings;
  private final TierStores stores;
  private final Uploads uploads;
  private final RemoteReader reader;
  private final BackupLeader leader;
  private final CompletePoints points;
  private final long overdueMs;
  private final long startNanos;
  private volatile NodeStatus status;
  private volatile Map<String, Long> pendingByTopic = Map.of();

  /** The last time at which the cluster had nothing to back up, or this node started. */
  private volatile long emptyMs;

  // Guarded by this.
  private List<Finding> logged = List.of();
  private long healthyMs;
  private long healthyLogBytes;
  private @Nullable String expiration;
  private long expirationNanos;

  // Confined to the thread that collects findings.
  private CompletableFuture<List<NodeStatus>> pending =
      CompletableFuture.completedFuture(List.of());
  private List<NodeStatus> ofCluster = List.of();
  private Optional<Finding> uncovered = Optional.empty();
  private long uncoveredIndex = -1;

  TierMonitor(
      NodeServices node,
      TierSettings settings,
      TierStores stores,
      Uploads uploads,
      RemoteReader reader,
      BackupLeader leader,
      CompletePoints points) {
    this.points = points;
    this.startNanos = node.clock().monotonicNanos();
    this.node = node;
    this.settings = settings;
    this.stores = stores;
    this.uploads = uploads;
    this.reader = reader;
    this.leader = leader;
    this.overdueMs = OVERDUE_INTERVALS * settings.interval().toMillis() + FAILOVER_MS;
    this.emptyMs = node.clock().wallClockMs();
    this.status = new NodeStatus(node.nodeId(), 0, 0, -1, 0, List.of());
  }

  NodeStatus status() {
    return status;
  }

  long pendingBytes(String topic) {
    return pendingByTopic.getOrDefault(topic, 0L);
  }

  /** Returns the age of the last restore point, or for how long there has been data without one. */
  long restorePointAgeMs() {
    long pointMs = node.metadata().image().tier().state().lastPointMs();
    return Math.max(0, node.clock().wallClockMs() - (pointMs < 0 ? emptyMs : pointMs));
  }

  /** Returns the age of the newest complete restore point, or {@link CompletePoints#NONE}. */
  long completePointAgeMs() {
    return points.age().ms();
  }

  /** Checks the restore points and audits the objects, and waits briefly for the results. */
  CompletableFuture<?> awaitCheck() {
    // A check that is in progress may have begun before the last point.
    return node.clock()
        .completeOnTimeout(
            points
                .refresh()
                .thenCompose(_ -> points.refreshNow().thenApply(_ -> true))
                .thenCombine(leader.audits().request(), (_, _) -> true),
            false,
            PEER_TIMEOUT);
  }

  /**
   * Returns a finding if no recent restore point is complete. It does not block, and depends
   * neither on another node nor on {@link #update}.
   */
  Optional<Finding> staleBackup() {
    CompletePoints.Age age = points.age();
    boolean isStarting =
        !points.hasResult()
            && node.clock().monotonicNanos() - startNanos < Durations.toNanos(FIRST_CHECK_MS);
    if (age.ms() <= overdueMs || isStarting) {
      return Optional.empty();
    }
    String cause =
        Optional.ofNullable(age.cause())
            .or(() -> TierConfigs.obstacle(node.metadata().image()))
            .or(() -> Optional.ofNullable(leader.problem()))
            .orElse("no later one has been written");
    return Optional.of(staleBackup(age.ms(), cause, Remedies.of(cause, BACK_UP)));
  }

  static Finding staleBackup(long ageMs, String cause, String remedy) {
    return new Finding(
        Finding.Severity.WARNING,
        Finding.Subject.NODE,
        List.of(),
        "The backup is stale",
        (ageMs == CompletePoints.NONE
                ? "No restore point is known to be complete: "
                : "The newest complete restore point is %s old: "
                    .formatted(DurationText.format(ageMs / 1_000 * 1_000)))
            + cause.replaceAll("\\.$", "")
            + ".",
        remedy,
        null);
  }

  /** Refreshes the status. This may block on a disk. */
  synchronized void update() {
    long nowMs = node.clock().wallClockMs();
    MetadataImage image = node.metadata().image();
    if (image.topicsById().isEmpty() || image.tier().state().isRestoring()) {
      emptyMs = nowMs;
    }
    List<Uploads.Lag> lags = uploads.lags();
    pendingByTopic =
        lags.stream()
            .collect(
                Collectors.groupingBy(
                    lag -> lag.partition().topic(), Collectors.summingLong(Uploads.Lag::bytes)));
    Optional<Uploads.Lag> oldest = lags.stream().max(Comparator.comparingLong(Uploads.Lag::ageMs));
    long pendingMs = oldest.map(Uploads.Lag::ageMs).orElse(0L);
    long pendingBytes = lags.stream().mapToLong(Uploads.Lag::bytes).sum();
    long untilFullMs = untilFullMs(nowMs, pendingMs);
    List<Finding> findings = new ArrayList<>();
    if (pendingMs > overdueMs) {
      findings.add(stalled(oldest.orElseThrow(), pendingBytes, untilFullMs, nowMs));
    }
    if (image.tier().state().isRestoring()) {
      add(findings, "The restore is not complete", leader.problem());
    } else if (restorePointAgeMs() > overdueMs || leader.keepsFailing()) {
      add(findings, "No restore point can be written", leader.problem());
    }
    add(findings, "Node %d cannot read from the bucket".formatted(node.nodeId()), reader.problem());
    add(
        findings,
        "Node %d cannot maintain its objects".formatted(node.nodeId()),
        uploads.upkeepProblem());
    add(findings, "The last restore point is incomplete", summarize(leader.gaps()));
    if (leader.isLeader()) {
      add(findings, "Records are missing from the bucket", summarize(damage(image)));
      TierState.Restore restore = image.tier().state().restore();

      // This is reported until the node starts without --restore.
      if (restore != null && settings.restore() != null) {
        Optional.ofNullable(summarize(restore.rejected()))
            .ifPresent(cause ->
                findings.add(
                    warning(
                        node.nodeId(),
                        "The restore has omitted topics",
                        cause,
                        "Create them yourself, or restore again on nodes that accept them. Then"
                            + " restart without `--restore`.")));
      }
    }
    add(
        findings,
        "Node %d cannot audit the bucket".formatted(node.nodeId()),
        leader.audits().problem());
    if (staleBackup().isPresent()) {
      add(
          findings,
          "Node %d cannot open the restore points".formatted(node.nodeId()),
          points.problem());
    }
    add(findings, "The last sweep of the bucket has failed", leader.sweepProblem());
    expiringObjects().ifPresent(findings::add);
    List<Finding> all = Stream.concat(findings.stream(), staleBackup().stream()).toList();
    log(logged, all);
    logged = all;
    status =
        new NodeStatus(
            node.nodeId(), pendingBytes, pendingMs, untilFullMs, reader.cachedBytes(), findings);
  }

  /** Reports a lifecycle rule until no upload has revealed it for two intervals. */
  private Optional<Finding> expiringObjects() {
    long nowNanos = node.clock().monotonicNanos();
    Optional<String> announced = stores.takeExpiration();
    if (announced.isPresent()) {
      expiration = announced.get();
      expirationNanos = nowNanos;
    } else if (nowNanos - expirationNanos > Durations.toNanos(overdueMs)) {
      expiration = null;
    }
    return Optional.ofNullable(expiration)
        .map(rule ->
            warning(
                node.nodeId(),
                "The store will delete objects that node %d uploads".formatted(node.nodeId()),
                "a lifecycle rule expires them, even if they are still in use (%s)".formatted(rule),
                "Remove that rule from the bucket, or limit it to noncurrent versions."));
  }

  /** Returns a clause for each partition whose objects are known to be missing or corrupt. */
  static List<String> damage(MetadataImage image) {
    List<String> damage = new ArrayList<>();
    image
        .tier()
        .pointers()
        .forEach((id, pointers) ->
            pointers.forEach((partition, pointer) -> {
              if (pointer.damaged().hasAny()) {
                damage.add(
                    "the objects of offsets %s of %s-%d are missing, corrupt or unreadable"
                        .formatted(
                            pointer.damaged(),
                            Objects.requireNonNull(image.topic(id)).name(),
                            partition));
              }
            }));
    return damage.stream().sorted().toList();
  }

  /** Joins the first clauses, or returns null if there are none. */
  static @Nullable String summarize(List<String> clauses) {
    return clauses.isEmpty()
        ? null
        : clauses.stream().limit(CLAUSES_MAX).collect(Collectors.joining("; "))
            + (clauses.size() > CLAUSES_MAX
                ? "; and %d more".formatted(clauses.size() - CLAUSES_MAX)
                : "");
  }

  long damageTotal() {
    return leader.audits().damageTotal();
  }

  int restorePointGaps() {
    return leader.gaps().size();
  }

  private long untilFullMs(long nowMs, long pendingMs) {
    long logBytes =
        node.replicas().all().stream().mapToLong(replica -> replica.view().log().sizeBytes()).sum();
    if (pendingMs <= settings.interval().toMillis() || logBytes < healthyLogBytes) {
      healthyMs = nowMs;
      healthyLogBytes = logBytes;
    }
    if (pendingMs <= overdueMs || logBytes == healthyLogBytes) {
      return -1;
    }
    long freeBytes =
        node.directories().list().stream()
            .mapToLong(directory -> directory.usableBytes())
            .filter(bytes -> bytes >= 0)
            .min()
            .orElse(0);
    return (long) ((double) freeBytes * (nowMs - healthyMs) / (logBytes - healthyLogBytes));
  }

  private Finding stalled(Uploads.Lag oldest, long pendingBytes, long untilFullMs, long nowMs) {
    String cause =
        "%s are waiting, longest in %s, because %s. "
                .formatted(
                    SettingText.size(pendingBytes),
                    oldest.partition(),
                    Objects.requireNonNullElse(
                        oldest.problem(), "the store is slow or the uploads are throttled"))
            + (untilFullMs < 0
                ? "The logs are not growing."
                : "At this rate, a disk will be full in %s."
                    .formatted(DurationText.format(untilFullMs / 60_000 * 60_000)));
    return new Finding(
        untilFullMs >= 0 && untilFullMs < CRITICAL_MS
            ? Finding.Severity.CRITICAL
            : Finding.Severity.WARNING,
        Finding.Subject.NODE,
        List.of(Integer.toString(node.nodeId())),
        "Uploads of node %d are stalled".formatted(node.nodeId()),
        cause,
        Remedies.of(cause, Remedies.STORE),
        nowMs - oldest.ageMs());
  }

  private void add(List<Finding> findings, String title, @Nullable String cause) {
    if (cause != null) {
      findings.add(warning(node.nodeId(), title, cause, Remedies.of(cause, Remedies.STORE)));
    }
  }

  private static Finding warning(int nodeId, String title, String cause, String remedy) {
    return new Finding(
        Finding.Severity.WARNING,
        Finding.Subject.NODE,
        List.of(Integer.toString(nodeId)),
        title,
        "The cause is: " + cause.replaceAll("\\.$", "") + ".",
        remedy,
        null);
  }

  private static void log(List<Finding> before, List<Finding> after) {
    Set<String> resolved =
        before.stream().map(Finding::title).collect(Collectors.toCollection(HashSet::new));
    for (Finding finding : after) {
      if (!resolved.remove(finding.title())) {
        LOG.warn("{}. {}", finding.title(), finding.cause());
      }
    }
    resolved.forEach(title -> LOG.info("Resolved: {}", title));
  }

  /** Returns the current status of this node. */
  CompletableFuture<NodeStatus> queryNode() {
    return CompletableFuture.runAsync(this::update, node.blockingExecutor()).thenApply(_ -> status);
  }

  /** Returns the status of every running node that has a bucket. */
  CompletableFuture<List<NodeStatus>> queryCluster() {
    List<CompletableFuture<NodeStatus>> responses = new ArrayList<>();
    for (int nodeId : BackupLeader.liveNodes(node.metadata().image())) {
      responses.add(
          nodeId == node.nodeId()
              ? queryNode()
              : node.peers()
                  .call(
                      nodeId,
                      TierApi.RPC,
                      TierApi.Request.of(TierApi.Action.NODE_STATUS),
                      PEER_TIMEOUT)
                  .handle((response, failure) ->
                      failure == null
                          ? response.nodes().getFirst()
                          : new NodeStatus(
                              nodeId,
                              0,
                              0,
                              -1,
                              0,
                              List.of(
                                  warning(
                                      nodeId,
                                      "The uploads of node %d are unknown".formatted(nodeId),
                                      StoreFailures.describe(failure),
                                      "Run `bin/milena cluster`, which names unreachable nodes."))))
                  .toCompletableFuture());
    }
    return Stages.all(responses).toCompletableFuture();
  }

  /** Returns the findings of all nodes. Those of a slow node come from an earlier call. */
  List<Finding> findingsOfCluster() {
    if (pending.isDone()) {
      ofCluster = pending.join();
      pending = queryCluster();
    }
    List<NodeStatus> nodes =
        node.clock().completeOnTimeout(pending.copy(), ofCluster, Durations.ofMillis(200)).join();
    MetadataImage image = node.metadata().image();
    if (image.appliedIndex() != uncoveredIndex) {
      uncoveredIndex = image.appliedIndex();
      uncovered = RiskDiagnosis.isDevelopment(image) ? Optional.empty() : uncovered(image, uploads);
    }
    return Stream.concat(
            Stream.concat(staleBackup().stream(), uncovered.stream()).map(Finding::asRisk),
            nodes.stream().flatMap(each -> each.findings().stream()))
        .toList();
  }

  /** Returns a finding for the topics that the settings exclude from the backup. */
  static Optional<Finding> uncovered(MetadataImage image, Uploads uploads) {
    boolean areExcluded = uploads.settings().copiesAllTopics();
    List<String> topics =
        image.topicsByName().values().stream()
            .filter(topic ->
                !topic.name().equals(Topic.TRANSACTION_STATE_TOPIC_NAME)
                    && uploads.coverageOf(image, topic) != RestorePoint.Coverage.ALL)
            .map(TopicImage::name)
            .sorted()
            .toList();
    return topics.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Finding(
                areExcluded ? Finding.Severity.NOTE : Finding.Severity.WARNING,
                Finding.Subject.TOPIC,
                topics,
                "The backup omits the records of " + Finding.count(topics.size(), "topic"),
                areExcluded
                    ? "They have remote.log.copy.disable=true."
                    : "Only compacted topics, and tiered topics with uploads, are backed up.",
                areExcluded
                    ? "Remove that setting from each topic whose records you need after a restore."
                    : "Restart every node without `milena.tier.all-topics = false`, and remove any"
                        + " `remote.log.copy.disable`.",
                null));
  }
}

package io.milena.http.live;

import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.GroupType;
import io.milena.broker.monitor.Backlog;
import io.milena.broker.monitor.Backlog.Position;
import io.milena.broker.monitor.ChangeTimes;
import io.milena.broker.monitor.ClusterEnvironment;
import io.milena.broker.monitor.ClusterSnapshot;
import io.milena.broker.monitor.Finding;
import io.milena.broker.monitor.GroupDiagnosis;
import io.milena.broker.monitor.HoldDiagnosis;
import io.milena.broker.monitor.NodeDiagnosis;
import io.milena.broker.monitor.NodeReport;
import io.milena.broker.monitor.PartitionDiagnosis;
import io.milena.broker.monitor.RiskDiagnosis;
import io.milena.broker.monitor.StalledGroupTracker;
import io.milena.broker.monitor.report.NodeEnvironmentApi;
import io.milena.broker.monitor.report.ReportClient;
import io.milena.broker.monitor.share.ShareGroupDiagnosis;
import io.milena.broker.monitor.share.ShareGroupReport;
import io.milena.broker.nodes.NodeDiagnosticsClient;
import io.milena.common.TaskFailures;
import io.milena.http.HttpNode;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/**
 * The data from which views are built: the latest {@link ClusterSnapshot}, plus data that is
 * fetched or computed only when a view needs it. Use it only on the {@link
 * ClusterSnapshotCollector}'s thread.
 */
public final class ViewContext implements AutoCloseable {

  private static final Duration FRESH = Duration.ofMillis(500);
  private static final Duration SHARE_STATUS_TIMEOUT = Duration.ofSeconds(1);

  /** The maximum number of batch ages read per snapshot. The rest are read for the next one. */
  private static final int AGES_READ_MAX = 5_000;

  private static final NodeDiagnosticsClient.Diagnostics NO_STALLS =
      new NodeDiagnosticsClient.Diagnostics(List.of(), List.of(), Set.of(), Map.of());

  private final HttpNode node;
  private final Function<ViewContext, List<Finding>> featureFindings;
  private final ReportClient client;
  private ClusterSnapshot snapshot;
  private long collectedNanos;
  private StalledGroupTracker stalledGroups = StalledGroupTracker.NONE;
  private CompletableFuture<NodeDiagnosticsClient.Diagnostics> pendingDiagnostics =
      CompletableFuture.completedFuture(NO_STALLS);
  private long requestedAtMs;
  private NodeDiagnosticsClient.Diagnostics diagnostics = NO_STALLS;
  private final CachedQuery<Map<Integer, List<TaskFailures.Failure>>> failures;
  private final CachedQuery<ClusterEnvironment> environment;
  private List<Finding> metadataRisks = List.of();
  private long metadataRisksIndex = -1;
  private @Nullable List<Finding> findings;

  /** A batch's timestamp never changes, so it is cached as long as each snapshot uses it. */
  private SnapshotCache<Position, Measured> backlogs = new SnapshotCache<>(Map.of());

  private int agesRead;

  /** The reports of the share groups that have been needed for this snapshot, by group ID. */
  private final Map<String, ShareGroupReport> shareGroups = new HashMap<>();

  /** When each finding without a time of its own was first seen, by title. */
  private SnapshotCache<String, Long> firstSeenMs = new SnapshotCache<>(Map.of());

  /** A backlog, and the lag in offsets when it was requested. */
  private record Measured(Backlog backlog, long offsets) {}

  /** A cache whose entries survive only if they are used for consecutive snapshots. */
  private record SnapshotCache<K, V>(Map<K, V> last, Map<K, V> now) {
    SnapshotCache(Map<K, V> last) {
      this(last, new HashMap<>());
    }

    @Nullable V get(K key) {
      return now.computeIfAbsent(key, last::get);
    }
  }

  ViewContext(HttpNode node, Function<ViewContext, List<Finding>> featureFindings) {
    this.featureFindings = featureFindings;
    this.node = node;
    this.failures = new CachedQuery<>(Map.of(), node.clock());
    this.environment = new CachedQuery<>(ClusterEnvironment.UNKNOWN, node.clock());
    this.client = node.reporter().client(node.nodes());
    this.snapshot = snapshotAfter(null);
    begin();
  }

  /** Returns whether the snapshot is old or metadata has changed, so new topics appear at once. */
  boolean isStale() {
    return node.clock().monotonicNanos() - collectedNanos > FRESH.toNanos()
        || snapshot.image().appliedIndex() != node.metadata().image().appliedIndex();
  }

  /** Takes a new snapshot. */
  void advance() {
    snapshot = snapshotAfter(snapshot);
    begin();
  }

  private ClusterSnapshot snapshotAfter(@Nullable ClusterSnapshot previous) {
    return new ClusterSnapshot(
        node.clock().wallClockMs(), node.metadata().image(), client.reports(), previous);
  }

  private void begin() {
    collectedNanos = node.clock().monotonicNanos();
    stalledGroups = stalledGroups.next(snapshot);
    backlogs = new SnapshotCache<>(backlogs.now());
    firstSeenMs = new SnapshotCache<>(firstSeenMs.now());
    agesRead = 0;
    shareGroups.clear();
    findings = null;
    // Nodes need half a second to detect stalls, so a later snapshot uses their response.
    if (!snapshot.suspectsStalls()) {
      pendingDiagnostics = CompletableFuture.completedFuture(NO_STALLS);
      diagnostics = NO_STALLS;
    } else if (pendingDiagnostics.isDone()) {
      diagnostics = pendingDiagnostics.join();
      if (Math.abs(snapshot.atMs() - requestedAtMs) >= CachedQuery.INTERVAL_MS) {
        requestedAtMs = snapshot.atMs();
        pendingDiagnostics = NodeDiagnosticsClient.queryAll(node.nodes(), snapshot.image());
      }
    }
  }

  public ClusterSnapshot snapshot() {
    return snapshot;
  }

  /** Returns the value of a topic's setting that is in effect. */
  @Nullable String topicSetting(String topic, String name) {
    return EffectiveConfigs.effectiveTopicValue(
        snapshot.image(), node.identity().staticConfig(), topic, name);
  }

  /** Like {@link #topicSetting}, but the built-in {@code retention.ms} is null. */
  private @Nullable String chosenTopicSetting(String topic, String name) {
    return name.equals(TopicConfig.RETENTION_MS_CONFIG)
            && EffectiveConfigs.isRetentionBuiltIn(
                snapshot.image(), node.identity().staticConfig(), topic)
        ? null
        : topicSetting(topic, name);
  }

  /** Returns the name of the Kafka listener whose addresses are shown. */
  String listener() {
    return node.listener();
  }

  /**
   * Returns the backlogs of the positions that have unconsumed records, as far as their leaders
   * report them. Only the timestamps in the result are guaranteed to be current.
   */
  Map<Position, Backlog> backlogs(List<Position> positions) {
    Map<Position, Backlog> found = new HashMap<>();
    Map<Position, Long> unknown = new HashMap<>();
    for (Position position : positions) {
      NodeReport.Partition led =
          snapshot.partition(position.partition().topic(), position.partition().partition());
      // An offset beyond the surveyed end may just be newer than the survey: the leader knows.
      if (led == null
          || (led.lag(position.committed()) == 0 && position.committed() <= led.logEndOffset())) {
        continue;
      }
      Measured known = backlogs.get(position);
      if (known != null && isCurrent(known, position, led)) {
        found.put(position, known.backlog());
      } else if (agesRead++ < AGES_READ_MAX) {
        unknown.put(position, led.lag(position.committed()));
      }
    }
    if (!unknown.isEmpty()) {
      Map<Position, Backlog> read = client.backlogs(unknown.keySet());
      read.forEach((position, backlog) ->
          backlogs.now().put(position, new Measured(backlog, unknown.getOrDefault(position, 0L))));
      found.putAll(read);
    }
    return found;
  }

  /** Returns whether the oldest unconsumed batch is still the same. */
  private static boolean isCurrent(Measured known, Position position, NodeReport.Partition led) {
    return known.offsets() == led.lag(position.committed())
        || (known.backlog().oldestMs() != Backlog.NONE
            && position.committed() >= led.logStartOffset());
  }

  /** Queries the leaders once for all share groups among these, to prepare {@link #shareGroup}. */
  void loadShareGroups(List<GroupStatus> groups) {
    List<GroupStatus> missing =
        groups.stream()
            .filter(
                each -> each.type() == GroupType.SHARE && !shareGroups.containsKey(each.groupId()))
            .toList();
    if (!missing.isEmpty()) {
      shareGroups.putAll(node.reporter().shareGroups().read(missing, SHARE_STATUS_TIMEOUT).join());
    }
  }

  /** Returns the jobs of a group in some topics, or null if it is not a share group. */
  @Nullable ShareGroupReport shareGroup(GroupStatus group, Predicate<String> topics) {
    loadShareGroups(List.of(group));
    ShareGroupReport shareGroup = shareGroups.get(group.groupId());
    return shareGroup == null ? null : shareGroup.within(topics);
  }

  /** Passes each share group of the cluster, and its report, to an action. */
  public void forEachShareGroup(BiConsumer<GroupStatus, ShareGroupReport> action) {
    loadShareGroups(snapshot.groups().toList());
    snapshot
        .groups()
        .forEach(group ->
            Optional.ofNullable(shareGroup(group, _ -> true))
                .ifPresent(report -> action.accept(group, report)));
  }

  PartitionDiagnosis partitions() {
    return new PartitionDiagnosis(
        snapshot.image(), node.identity().staticConfig(), diagnostics.stallReasons());
  }

  /** Returns the finding for a group, if it has a problem. */
  Optional<Finding> finding(GroupStatus group, Predicate<String> topics) {
    ShareGroupReport shareGroup = shareGroup(group, topics);
    return shareGroup == null
        ? new GroupDiagnosis(snapshot, stalledGroups, this::backlogs, this::chosenTopicSetting)
            .of(group, topics)
        : findings(group, shareGroup).stream().findFirst();
  }

  /** Returns all findings for a share group, most severe first. */
  public List<Finding> findings(GroupStatus group, ShareGroupReport shareGroup) {
    return ShareGroupDiagnosis.of(group.groupId(), group.members().size(), shareGroup).stream()
        .map(each -> each.since(firstSeenMs(each.title())))
        .toList();
  }

  /**
   * Returns the findings for a topic.
   *
   * @param withTransactions whether to include transactions, which reveal other topics and their
   *     producers
   */
  List<Finding> findings(TopicImage topic, boolean withTransactions) {
    return dated(
        Stream.concat(
            partitions().findings(List.of(topic), node.reporter().changeTimes()).stream(),
            transactions()
                .filter(each -> withTransactions && each.names().contains(topic.name()))));
  }

  /** Returns the findings for the whole cluster, most severe first. */
  List<Finding> findings() {
    if (findings == null) {
      ChangeTimes times = node.reporter().changeTimes();
      List<Finding> all = new ArrayList<>(NodeDiagnosis.of(snapshot, times));
      if (node.reporter().lacksQuorum()) {
        all.add(NodeDiagnosis.quorumLost(node.identity().nodeId()));
      }
      all.addAll(
          NodeDiagnosis.ofFailures(
              failures.get(
                  snapshot.atMs(),
                  () -> NodeDiagnosticsClient.allFailures(node.nodes(), snapshot.image()))));
      risks().forEach(all::add);
      all.addAll(partitions().findings(snapshot.image().topicsByName().values(), times));
      transactions().forEach(all::add);
      snapshot
          .groups()
          .filter(group -> group.type() != GroupType.SHARE)
          .forEach(group -> finding(group, _ -> true).ifPresent(all::add));
      all.addAll(HoldDiagnosis.of(snapshot));
      all.addAll(featureFindings.apply(this));
      findings = dated(all.stream());
    }
    return findings;
  }

  /** Returns what the next failure would break. */
  private Stream<Finding> risks() {
    MetadataImage image = snapshot.image();
    if (image.appliedIndex() != metadataRisksIndex) {
      metadataRisksIndex = image.appliedIndex();
      metadataRisks = RiskDiagnosis.ofMetadata(image, node.identity().staticConfig());
    }
    ClusterEnvironment latest =
        environment.get(
            snapshot.atMs(),
            () ->
                NodeEnvironmentApi.queryAll(
                    node.nodes(), image, node.quorum().get(), node.clock()));
    return Stream.concat(
        metadataRisks.stream(), RiskDiagnosis.ofEnvironment(snapshot, latest).stream());
  }

  /**
   * Begins the queries that the findings need, and returns a future that completes when the nodes
   * have responded or timed out. A later snapshot then has complete findings.
   */
  CompletableFuture<Void> prepareFindings() {
    failures.expire();
    environment.expire();
    findings = null;
    var _ = findings();
    return CompletableFuture.allOf(pendingDiagnostics, failures.pending(), environment.pending());
  }

  private Stream<Finding> transactions() {
    return diagnostics.transactions().stream().map(PartitionDiagnosis::finding);
  }

  private List<Finding> dated(Stream<Finding> found) {
    return found
        .map(each -> each.sinceMs() != null ? each : each.since(firstSeenMs(each.title())))
        .sorted(Finding.ORDER)
        .toList();
  }

  private long firstSeenMs(String title) {
    return firstSeenMs
        .now()
        .computeIfAbsent(title, _ -> firstSeenMs.last().getOrDefault(title, snapshot.atMs()));
  }

  @Override
  public void close() {
    client.close();
  }
}

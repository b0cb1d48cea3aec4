package io.milena.http.metrics;

import io.milena.broker.group.GroupStatus;
import io.milena.broker.monitor.Backlog;
import io.milena.broker.monitor.Backlog.Position;
import io.milena.broker.monitor.GroupLag;
import io.milena.broker.monitor.report.ReportClient;
import io.milena.broker.monitor.share.ShareGroupReport;
import io.milena.common.Durations;
import io.milena.common.PartitionOrder;
import io.milena.common.budget.MemoryPlan;
import io.milena.common.threads.Threads;
import io.milena.http.HttpNode;
import io.milena.http.group.Groups;
import io.milena.metadata.image.MetadataImage;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the lag of the groups that this node coordinates, wherever their partitions are led. Lag
 * is reported in records and as the age in seconds of the oldest unconsumed batch. If a value
 * cannot be refreshed, the previous one is reported for up to {@value #RETAINED_SECONDS} s.
 */
final class GroupLags implements MultiCollector {

  private static final Logger LOG = LoggerFactory.getLogger(GroupLags.class);
  private static final Duration FRESH = Duration.ofSeconds(5);
  private static final int RETAINED_SECONDS = 60;
  static final int GROUPS_MAX = 1_000;
  private static final Duration SHARE_STATUS_TIMEOUT = Duration.ofSeconds(4);

  /** How long a scrape waits for a refresh before it reports the cached values. */
  private static final Duration REFRESH_TIMEOUT = Duration.ofSeconds(1);

  private final HttpNode node;
  private final Groups groups;

  private final AtomicBoolean refreshing = new AtomicBoolean();
  private volatile Map<GroupPartition, Lag> lags = Map.of();

  /** The partitions that count toward the lag of each group. */
  private volatile Map<String, Set<TopicPartition>> partitionsByGroup = Map.of();

  private volatile Map<String, ShareGroupReport> shareGroups = Map.of();
  private volatile long refreshedNanos;
  private volatile long omittedPartitions;

  private record GroupPartition(String group, TopicPartition partition)
      implements Comparable<GroupPartition> {
    private static final Comparator<GroupPartition> ORDER =
        Comparator.comparing(GroupPartition::group)
            .thenComparing(GroupPartition::partition, PartitionOrder.BY_TOPIC);

    @Override
    public int compareTo(GroupPartition other) {
      return ORDER.compare(this, other);
    }
  }

  /** A backlog and the monotonic time at which it was measured. */
  private record Lag(Backlog backlog, long atNanos) {

    boolean isRetained(long nowNanos) {
      return nowNanos - atNanos < Durations.ofSeconds(RETAINED_SECONDS).toNanos();
    }
  }

  /** The groups whose lag is measured, and the number of partitions of the other groups. */
  record Selection(List<String> groups, long omittedPartitions) {}

  GroupLags(HttpNode node, Groups groups) {
    this.node = node;
    this.groups = groups;

    this.refreshedNanos = node.clock().monotonicNanos() - FRESH.toNanos();
  }

  /**
   * Refreshes the lags unless they are recent.
   *
   * @return a stage that completes after the refresh or a timeout; it never fails
   */
  CompletionStage<Void> refresh() {
    long now = node.clock().monotonicNanos();
    if (!node.readiness().get().ready()
        || now - refreshedNanos < FRESH.toNanos()
        || !refreshing.compareAndSet(false, true)) {
      return CompletableFuture.completedFuture(null);
    }
    refreshedNanos = now;
    CompletableFuture<Void> query =
        groups
            .listHere()
            .thenCompose(this::measure)
            .<Void>handle((_, failure) -> {
              if (failure != null) {
                LOG.debug("Failed to measure consumer group lag: {}", failure.toString());
              }
              refreshing.set(false);
              return null;
            })
            .toCompletableFuture();
    // A copy times out, so that the handler above still runs.
    return node.clock().completeOnTimeout(query.copy(), null, REFRESH_TIMEOUT);
  }

  private CompletionStage<Void> measure(List<ListedGroup> listed) {
    Selection selection =
        withinMemory(
            listed.stream()
                .filter(group -> GroupType.parse(group.groupType()) != GroupType.SHARE)
                .map(ListedGroup::groupId)
                .sorted()
                .limit(GROUPS_MAX)
                .toList(),
            node.reporter().groups(),
            node.metadata().image(),
            node.memory().plan());
    omittedPartitions = selection.omittedPartitions();
    List<String> measured = selection.groups();
    return committed(measured)
        .thenAcceptBothAsync(
            refreshShareGroups(),
            (positions, reports) -> {
              try (ReportClient leaders = node.reporter().client(node.nodes())) {
                Set<GroupPartition> uncommitted = addUncommitted(measured, positions);
                Map<Position, Backlog> backlogs =
                    leaders.backlogs(new HashSet<>(positions.values()));
                learn(measured, positions, uncommitted, backlogs, reports);
              }
            },
            Threads.perTask("http-lags"));
  }

  /** Returns the groups whose partitions fit in the memory for lags. */
  static Selection withinMemory(
      List<String> candidates, List<GroupStatus> statuses, MetadataImage image, MemoryPlan plan) {
    Map<String, Integer> sizes = new HashMap<>();
    candidates.forEach(group -> sizes.put(group, 0));
    for (GroupStatus group : statuses) {
      sizes.computeIfPresent(group.groupId(), (_, _) -> GroupLag.partitions(group, image).size());
    }
    long remaining = plan.measuredLagsMax();
    long omitted = 0;
    List<String> selected = new ArrayList<>();
    for (String group : candidates) {
      int size = sizes.getOrDefault(group, 0);
      if (size <= remaining) {
        remaining -= size;
        selected.add(group);
      } else {
        omitted += size;
      }
    }
    return new Selection(selected, omitted);
  }

  /** Returns the number of partitions of the groups whose lag does not fit in the heap. */
  long omittedPartitions() {
    return omittedPartitions;
  }

  private CompletionStage<Map<String, ShareGroupReport>> refreshShareGroups() {
    List<GroupStatus> measured =
        node.reporter().groups().stream()
            .filter(group -> group.type() == io.milena.broker.group.GroupType.SHARE)
            .sorted(Comparator.comparing(GroupStatus::groupId))
            .limit(GROUPS_MAX)
            .toList();
    return node.reporter()
        .shareGroups()
        .read(measured, SHARE_STATUS_TIMEOUT)
        .thenApply(fresh -> shareGroups = fresh);
  }

  Map<String, ShareGroupReport> shareGroups() {
    return shareGroups;
  }

  private CompletionStage<Map<GroupPartition, Position>> committed(List<String> measured) {
    CompletionStage<Map<GroupPartition, Position>> all =
        CompletableFuture.completedFuture(new HashMap<>());
    for (String group : measured) {
      // Query sequentially, to limit the load on the coordinator.
      all = all.thenCompose(positions -> add(group, positions));
    }
    return all;
  }

  private CompletionStage<Map<GroupPartition, Position>> add(
      String group, Map<GroupPartition, Position> positions) {
    return groups
        .committedHere(group)
        .handle((offsets, failure) -> {
          if (failure == null) {
            offsets.forEach((partition, committed) ->
                positions.put(
                    new GroupPartition(group, partition),
                    new Position(partition, committed.offset())));
          } else {
            LOG.debug("Failed to fetch the offsets of group {}: {}", group, failure.toString());
          }
          return positions;
        });
  }

  /** Adds the partitions without a committed offset, at offset 0, and returns them. */
  private Set<GroupPartition> addUncommitted(
      List<String> measured, Map<GroupPartition, Position> positions) {
    Set<String> wanted = new HashSet<>(measured);
    Map<String, Set<TopicPartition>> partitions = new HashMap<>();
    Set<GroupPartition> uncommitted = new HashSet<>();
    for (GroupStatus group : node.reporter().groups()) {
      if (shareGroups.containsKey(group.groupId())) {
        partitions.put(group.groupId(), GroupLag.partitions(group, node.metadata().image()));
      } else if (wanted.contains(group.groupId())) {
        Set<TopicPartition> counted = GroupLag.partitions(group, node.metadata().image());
        partitions.put(group.groupId(), counted);
        for (TopicPartition partition : counted) {
          GroupPartition reading = new GroupPartition(group.groupId(), partition);
          if (group.committed(partition) == null
              && positions.putIfAbsent(reading, new Position(partition, 0)) == null) {
            uncommitted.add(reading);
          }
        }
      }
    }
    partitionsByGroup = partitions;
    return uncommitted;
  }

  private void learn(
      List<String> measured,
      Map<GroupPartition, Position> positions,
      Set<GroupPartition> uncommitted,
      Map<Position, Backlog> backlogs,
      Map<String, ShareGroupReport> reports) {
    long now = node.clock().monotonicNanos();
    HashSet<String> present = new HashSet<>(measured);
    present.addAll(reports.keySet());
    Map<GroupPartition, Lag> discovered = new HashMap<>();
    lags.forEach((reading, lag) -> {
      if (lag.isRetained(now) && present.contains(reading.group())) {
        discovered.put(reading, lag);
      }
    });
    positions.forEach((reading, position) -> {
      Backlog backlog = backlogs.get(position);
      if (backlog != null && backlog.records() > 0 && uncommitted.contains(reading)) {
        discovered.remove(reading);
      } else if (backlog != null) {
        discovered.put(
            reading, new Lag(uncommitted.contains(reading) ? Backlog.EMPTY : backlog, now));
      }
    });
    reports.forEach((group, report) -> {
      for (ShareGroupReport.Partition each : report.partitions()) {
        Long lag = each.lag();
        if (lag != null) {
          discovered.put(
              new GroupPartition(group, each.topicPartition()),
              new Lag(new Backlog(lag, each.oldestMs()), now));
        }
      }
    });
    lags = discovered;
  }

  @Override
  public MetricSnapshots collect() {
    Samples records =
        new Samples(
            "milena_group_lag_records",
            "Records that a group has not committed or, in a share group, completed yet");
    Samples seconds =
        new Samples(
            "milena_group_lag_seconds",
            "Age of the first record that a group has not committed or completed yet");
    Map<String, Long> missedByGroup = new HashMap<>();
    long nowMs = node.clock().wallClockMs();
    long nowNanos = node.clock().monotonicNanos();
    lags.forEach((reading, lag) -> {
      if (lag.isRetained(nowNanos)) {
        Labels labels =
            Labels.of(
                "group",
                reading.group(),
                "topic",
                reading.partition().topic(),
                "partition",
                Integer.toString(reading.partition().partition()));
        records.add(lag.backlog().records(), labels);
        missedByGroup.merge(reading.group(), lag.backlog().missed(), Long::sum);
        Double age = lag.backlog().ageSeconds(nowMs);
        if (age != null) {
          seconds.add(age, labels);
        }
      }
    });
    Samples unknown =
        new Samples(
            "milena_group_lag_unknown_partitions",
            "Partitions of a group whose lag is unknown: no valid committed offset, or no leader");
    partitionsByGroup.forEach((group, partitions) ->
        unknown.add(
            partitions.stream()
                .map(partition -> lags.get(new GroupPartition(group, partition)))
                .filter(lag -> lag == null || !lag.isRetained(nowNanos))
                .count(),
            Labels.of("group", group)));
    Samples missed =
        new Samples(
            "milena_group_missed_records",
            "Records after the committed offsets of a consumer group that have been deleted");
    missedByGroup.keySet().removeAll(shareGroups.keySet());
    missedByGroup.forEach(
        (group, count) -> missed.add(count.longValue(), Labels.of("group", group)));
    return MetricSnapshots.of(records.gauge(), seconds.gauge(), unknown.gauge(), missed.gauge());
  }
}

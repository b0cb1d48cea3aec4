package io.milena.broker.monitor;

import io.milena.broker.group.CommittedOffset;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.monitor.Backlog.Position;
import io.milena.broker.monitor.NodeReport.Partition;
import io.milena.metadata.image.MetadataImage;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the cluster: the metadata, and the reports of all nodes that responded. Rates are
 * computed against an earlier snapshot, and are null if there is none. Instances are immutable.
 */
public final class ClusterSnapshot {

  /**
   * The minimum period over which rates are computed, once that much history exists. The period is
   * less than twice this long.
   */
  private static final long RATES_OVER_MS = 4_000;

  /** The counters that later snapshots need to compute rates. */
  private record Counters(
      long atMs,
      Map<Integer, Sample> nodes,
      Map<TopicPartition, Partition> partitions,
      Map<Traffic.User, Traffic.Use> uses) {}

  private final MetadataImage image;
  private final Map<Integer, NodeReport> reports;
  private final Counters counters;
  private final @Nullable Counters before;
  private final Counters nextBefore;

  /**
   * Creates a snapshot.
   *
   * @param atMs the current time in milliseconds since the epoch
   * @param reports the reports by node ID
   * @param previous the previous snapshot, if it is recent; no reference to it is retained
   */
  public ClusterSnapshot(
      long atMs,
      MetadataImage image,
      Map<Integer, NodeReport> reports,
      @Nullable ClusterSnapshot previous) {
    this.image = image;
    this.reports = Map.copyOf(reports);
    this.counters = count(atMs, reports);
    if (previous == null) {
      before = null;
      nextBefore = counters;
    } else if (previous.before == null || atMs - previous.nextBefore.atMs() >= RATES_OVER_MS) {
      before = previous.nextBefore;
      nextBefore = counters;
    } else {
      before = previous.before;
      nextBefore = previous.nextBefore;
    }
  }

  private static Counters count(long atMs, Map<Integer, NodeReport> reports) {
    int partitions = reports.values().stream().mapToInt(each -> each.partitions().size()).sum();
    Counters counters =
        new Counters(atMs, new HashMap<>(), HashMap.newHashMap(partitions), new HashMap<>());
    reports.forEach((node, report) -> {
      counters.nodes().put(node, report.now());
      for (Partition led : report.partitions()) {
        // During a leader change, two nodes may report the same partition.
        counters
            .partitions()
            .merge(
                new TopicPartition(led.topic(), led.partition()),
                led,
                (one, other) -> one.highWatermark() > other.highWatermark() ? one : other);
      }
      for (Traffic.Use use : report.uses()) {
        counters.uses().merge(use.user(), use, Traffic.Use::plus);
      }
    });
    return counters;
  }

  /** Returns the time of this snapshot, in milliseconds since the epoch. */
  public long atMs() {
    return counters.atMs();
  }

  public MetadataImage image() {
    return image;
  }

  /** Returns the reports by node ID. Nodes that are fenced or did not respond have none. */
  public Map<Integer, NodeReport> reports() {
    return reports;
  }

  /** Returns whether every unfenced node has sent a complete report. */
  public boolean isComplete() {
    return image.nodes().values().stream()
            .allMatch(node -> node.fenced() || reports.containsKey(node.id()))
        && reports.values().stream().noneMatch(NodeReport::isLoadingGroups);
  }

  /** Returns the state of a partition, or null if no leader has reported it. */
  public @Nullable Partition partition(String topic, int partition) {
    return counters.partitions().get(new TopicPartition(topic, partition));
  }

  /** Returns all groups that coordinators have reported. */
  public Stream<GroupStatus> groups() {
    return reports.values().stream().flatMap(report -> report.groups().stream());
  }

  /** Returns the traffic of each client and topic, summed over all nodes. */
  public Collection<Traffic.Use> uses() {
    return Collections.unmodifiableCollection(counters.uses().values());
  }

  /**
   * Returns the lag of a group in some topics. For a share group, see {@code ShareGroupReport.lag}.
   *
   * @param backlogs what leaders have reported, to recognize lag that is only transaction markers
   */
  public GroupLag lag(
      GroupStatus group, Predicate<String> topics, Map<Position, Backlog> backlogs) {
    GroupLag lag = GroupLag.ZERO;
    for (TopicPartition partition : GroupLag.partitions(group, image)) {
      boolean exists =
          counters.partitions().containsKey(partition) || image.topic(partition.topic()) != null;
      if (exists && topics.test(partition.topic())) {
        lag = lag.plus(lag(group, partition, backlogs));
      }
    }
    return lag;
  }

  /**
   * Returns the lag of a group in one partition, or null if it is {@linkplain GroupLag unknown}.
   */
  public @Nullable Long lag(
      GroupStatus group, TopicPartition partition, Map<Position, Backlog> backlogs) {
    Partition led = counters.partitions().get(partition);
    if (led == null) {
      return null;
    }
    CommittedOffset committed = group.committed(partition);
    Long offset = committed == null ? null : committed.offset();
    Backlog backlog = offset == null ? null : backlogs.get(new Position(partition, offset));
    if (offset != null && offset > led.highWatermark() && offset <= led.logEndOffset()) {
      backlog = Backlog.EMPTY; // The high watermark of a new leader can be behind a valid offset.
    }
    return GroupLag.of(offset, led.logStartOffset(), led.highWatermark(), backlog);
  }

  /**
   * Returns the current load of a node, or null if it has not reported. The first snapshot uses the
   * node's own history.
   */
  public @Nullable Load load(int node) {
    NodeReport report = reports.get(node);
    if (report == null) {
      return null;
    }
    Sample earlier = before == null ? null : before.nodes().get(node);
    List<Sample> history = report.history();
    if (earlier == null) {
      earlier = history.isEmpty() ? report.now() : history.get(Math.max(0, history.size() - 2));
    }
    return report.now().since(earlier);
  }

  /**
   * Returns the rate at which the high watermarks of these partitions advance in total, in offsets
   * per second.
   */
  public @Nullable Double recordsIn(List<Partition> partitions) {
    if (before == null) {
      return null;
    }
    long records = 0;
    for (Partition now : partitions) {
      Partition earlier = before.partitions().get(new TopicPartition(now.topic(), now.partition()));
      records += earlier == null ? 0 : Math.max(0, now.highWatermark() - earlier.highWatermark());
    }
    return Sample.perSecond(records, atMs() - before.atMs());
  }

  /**
   * Returns the bytes per second that these clients produce if {@code written} is true, or
   * otherwise fetch.
   */
  public @Nullable Double bytes(List<Traffic.Use> uses, boolean written) {
    // A node that is missing from the earlier snapshot would add its lifetime total to the rate.
    if (before == null || !before.nodes().keySet().containsAll(reports.keySet())) {
      return null;
    }
    long bytes = 0;
    for (Traffic.Use now : uses) {
      if (now.user().writes() == written) {
        Traffic.Use earlier = before.uses().get(now.user());
        bytes += Math.max(0, now.bytes() - (earlier == null ? 0 : earlier.bytes()));
      }
    }
    return Sample.perSecond(bytes, atMs() - before.atMs());
  }

  /**
   * Returns whether there are signs of stalled partitions, so that the nodes should be queried for
   * the reasons.
   */
  public boolean suspectsStalls() {
    return reports.values().stream().anyMatch(report -> report.machine().isWithoutSpace())
        || counters.partitions().values().stream().anyMatch(this::isStalled);
  }

  private boolean isStalled(Partition now) {
    if (now.lastStableOffset() >= now.logEndOffset()) {
      return false;
    }
    Partition earlier =
        before == null
            ? now
            : before.partitions().get(new TopicPartition(now.topic(), now.partition()));
    return earlier != null && earlier.lastStableOffset() == now.lastStableOffset();
  }
}

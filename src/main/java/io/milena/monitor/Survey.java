package io.milena.monitor;

import io.milena.group.CommittedOffset;
import io.milena.group.GroupStatus;
import io.milena.metadata.image.MetadataImage;
import io.milena.monitor.Backlog.Place;
import io.milena.monitor.NodeReport.Partition;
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
 * The cluster at one moment: the metadata, and the reports of all nodes that answered. Rates are
 * those since an earlier survey; without one they are null. Immutable.
 */
public final class Survey {

  /** Rates are of this time at least, once there is so much, and of less than twice as long. */
  private static final long RATES_OVER_MS = 4_000;

  /** What later surveys need of one. */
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
   * @param atMs in milliseconds since 1970
   * @param reports by node id
   * @param previous the last survey, if it is recent; it is not kept
   */
  public Survey(
      long atMs, MetadataImage image, Map<Integer, NodeReport> reports, @Nullable Survey previous) {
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
        // While leadership moves, two may tell of one partition.
        counters
            .partitions()
            .merge(
                new TopicPartition(led.topic(), led.partition()),
                led,
                (one, other) -> one.highWatermark() > other.highWatermark() ? one : other);
      }
      for (Traffic.Use use : report.uses()) {
        counters.uses().merge(use.user(), use, Survey::sum);
      }
    });
    return counters;
  }

  private static Traffic.Use sum(Traffic.Use one, Traffic.Use other) {
    return new Traffic.Use(
        one.user(), one.bytes() + other.bytes(), Math.max(one.lastMs(), other.lastMs()));
  }

  /** When it was made, in milliseconds since 1970. */
  public long atMs() {
    return counters.atMs();
  }

  public MetadataImage image() {
    return image;
  }

  /** By node id; none of a node that is fenced or did not answer. */
  public Map<Integer, NodeReport> reports() {
    return reports;
  }

  /** Whether every node that serves has told all that it has. */
  public boolean isComplete() {
    return image.nodes().values().stream()
            .allMatch(node -> node.fenced() || reports.containsKey(node.id()))
        && reports.values().stream().noneMatch(NodeReport::isLoadingGroups);
  }

  /** Null where no leader has told of it. */
  public @Nullable Partition partition(String topic, int partition) {
    return counters.partitions().get(new TopicPartition(topic, partition));
  }

  /** All that coordinators have told of. */
  public Stream<GroupStatus> groups() {
    return reports.values().stream().flatMap(report -> report.groups().stream());
  }

  /** Who writes and reads topics, at all nodes together. */
  public Collection<Traffic.Use> uses() {
    return Collections.unmodifiableCollection(counters.uses().values());
  }

  /**
   * Returns the lag of a group in some topics.
   *
   * @param backlogs what leaders have reported, to recognize lag that is only transaction markers
   */
  public GroupLag lag(GroupStatus group, Predicate<String> topics, Map<Place, Backlog> backlogs) {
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
      GroupStatus group, TopicPartition partition, Map<Place, Backlog> backlogs) {
    Partition led = counters.partitions().get(partition);
    CommittedOffset committed = group.committed(partition);
    if (led == null || (committed == null && led.lag(0) > 0)) {
      return null;
    }
    Place place = new Place(partition, committed == null ? 0 : committed.offset());
    Backlog backlog = backlogs.get(place);
    if (backlog == null && place.committed() > led.logEndOffset()) {
      return null;
    }
    return backlog != null && backlog.records() == 0 ? 0 : led.lag(place.committed());
  }

  /**
   * What a node does now; null without its report. A first survey goes by the node's own history.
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

  /** Offsets a second by which these partitions advance together. */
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

  /** Bytes a second that these clients write, or else read. */
  public @Nullable Double bytes(List<Traffic.Use> uses, boolean written) {
    // What a node that was silent has counted since its start did not all come just now.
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

  /** Whether it is worth asking the nodes what keeps partitions back. */
  public boolean suspectsHindrances() {
    return reports.values().stream().anyMatch(report -> report.machine().isWithoutSpace())
        || counters.partitions().values().stream().anyMatch(this::standsStill);
  }

  private boolean standsStill(Partition now) {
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

package io.milena.http.live;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.monitor.Backlog;
import io.milena.broker.monitor.Backlog.Position;
import io.milena.broker.monitor.GroupDiagnosis;
import io.milena.broker.monitor.GroupLag;
import io.milena.broker.monitor.share.RecordCounts;
import io.milena.broker.monitor.share.ShareGroupReport;
import io.milena.broker.monitor.share.SkipCounts;
import io.milena.http.Client;
import io.milena.http.Responses;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * A group, restricted to the topics that a view shows.
 *
 * @param group the group with only the offsets of these topics
 * @param lag the lag in offsets, including transaction markers; used for sorting
 * @param shareGroup the jobs of a share group, or null for any other group
 */
record GroupRow(
    GroupStatus group,
    Predicate<String> topics,
    GroupLag lag,
    @Nullable ShareGroupReport shareGroup) {

  private static final int TOPICS_MAX = 3;

  static List<GroupRow> of(
      ViewContext observation, List<GroupStatus> groups, Predicate<String> topics) {
    observation.loadShareGroups(groups);
    return groups.stream()
        .map(group -> {
          ShareGroupReport shareGroup = observation.shareGroup(group, topics);
          GroupLag lag =
              shareGroup != null
                  ? shareGroup.lag()
                  : observation.snapshot().lag(group, topics, Map.of());
          return new GroupRow(group.within(topics), topics, lag, shareGroup);
        })
        .toList();
  }

  /** Returns the rows restricted to the topics that the client may describe. */
  static List<GroupRow> of(ViewContext observation, List<GroupStatus> groups, Client client) {
    return of(
        observation,
        groups,
        (String topic) -> client.allows(AclOperation.DESCRIBE, ResourceType.TOPIC, topic));
  }

  String name() {
    return group.groupId();
  }

  /** Returns a JSON writer for these rows, querying the leaders once for all of them. */
  static Function<GroupRow, ObjectNode> json(ViewContext observation, List<GroupRow> rows) {
    Map<Position, Backlog> backlogs =
        observation.backlogs(
            rows.stream().flatMap(row -> GroupDiagnosis.positions(row.group)).toList());
    return row -> row.json(observation, backlogs);
  }

  private ObjectNode json(ViewContext observation, Map<Position, Backlog> backlogs) {
    GroupLag exact = shareGroup != null ? lag : observation.snapshot().lag(group, topics, backlogs);
    List<String> read =
        Stream.concat(group.offsets().keySet().stream(), partitions().map(TopicPartition::topic))
            .distinct()
            .filter(topics)
            .sorted()
            .toList();
    ObjectNode json =
        Responses.object()
            .put("name", name())
            .put("type", group.type().protocolName())
            .put("protocol_type", group.protocolType())
            .put("state", group.state().protocolName())
            .put("members", group.members().size())
            .put("lag", exact.total())
            .put("known_lag", exact.known())
            .put("unknown_lag_partitions", exact.unknownPartitions())
            .put(
                "oldest_ms",
                shareGroup != null
                    ? shareGroup.oldestMs()
                    : oldestMs(GroupDiagnosis.positions(group), backlogs))
            .put("topics_count", read.size());
    read.stream().limit(TOPICS_MAX).forEach(json.putArray("topics")::add);
    if (shareGroup != null) {
      json.set("jobs", recordCounts(shareGroup));
    }
    observation
        .finding(group, topics)
        .ifPresent(finding -> json.set("finding", FindingsView.json(finding)));
    return json;
  }

  private Stream<TopicPartition> partitions() {
    return shareGroup == null
        ? group.readers().keySet().stream()
        : shareGroup.partitions().stream().map(ShareGroupReport.Partition::topicPartition);
  }

  /** Returns the counts of a share group or of one partition, or null if none is known. */
  static @Nullable ObjectNode recordCounts(ShareGroupReport shareGroup) {
    if (!shareGroup.isKnown()) {
      return null;
    }
    RecordCounts counts = shareGroup.counts();
    SkipCounts skipped = shareGroup.skipped();
    return Responses.object()
        .put("ready", counts.available())
        .put("unexamined", shareGroup.unexamined())
        .put("locked", counts.locked())
        .put("delayed", counts.delayed())
        .put("blocked", counts.blocked())
        .put("failed", counts.failed())
        .put("dead_lettered", skipped.deadLettered())
        .put("discarded", skipped.discarded())
        .put("filtered", skipped.filtered())
        .put("lost", skipped.lost());
  }

  /**
   * Returns the time of the oldest unconsumed batch at these positions, or null if there is none.
   */
  static @Nullable Long oldestMs(Stream<Position> positions, Map<Position, Backlog> backlogs) {
    return positions
        .flatMap(position -> Stream.ofNullable(backlogs.get(position)))
        .map(Backlog::oldestMs)
        .filter(ms -> ms != Backlog.NONE)
        .min(Comparator.naturalOrder())
        .orElse(null);
  }
}

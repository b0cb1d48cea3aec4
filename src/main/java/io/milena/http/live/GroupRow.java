package io.milena.http.live;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.group.GroupStatus;
import io.milena.http.Client;
import io.milena.http.Responses;
import io.milena.monitor.Backlog;
import io.milena.monitor.Backlog.Position;
import io.milena.monitor.ClusterSnapshot;
import io.milena.monitor.GroupDiagnosis;
import io.milena.monitor.GroupLag;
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
 */
record GroupRow(GroupStatus group, Predicate<String> topics, GroupLag lag) {

  private static final int TOPICS_MAX = 3;

  static GroupRow of(ClusterSnapshot snapshot, GroupStatus group, Predicate<String> topics) {
    return new GroupRow(group.within(topics), topics, snapshot.lag(group, topics, Map.of()));
  }

  /** Returns the row restricted to the topics that the client may describe. */
  static GroupRow of(ClusterSnapshot snapshot, GroupStatus group, Client client) {
    return of(
        snapshot,
        group,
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
    GroupLag exact = observation.snapshot().lag(group, topics, backlogs);
    List<String> read =
        Stream.concat(
                group.offsets().keySet().stream(),
                group.readers().keySet().stream().map(TopicPartition::topic))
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
            .put("oldest_ms", oldestMs(GroupDiagnosis.positions(group), backlogs))
            .put("topics_count", read.size());
    read.stream().limit(TOPICS_MAX).forEach(json.putArray("topics")::add);
    observation
        .finding(group, topics)
        .ifPresent(finding -> json.set("finding", FindingsView.json(finding)));
    return json;
  }

  /**
   * Returns the time of the oldest unconsumed batch at these positions, or null if there is none.
   */
  static @Nullable Long oldestMs(Stream<Position> positions, Map<Position, Backlog> backlogs) {
    return positions
        .flatMap(place -> Stream.ofNullable(backlogs.get(place)))
        .map(Backlog::oldestMs)
        .filter(ms -> ms != Backlog.NONE)
        .min(Comparator.naturalOrder())
        .orElse(null);
  }
}

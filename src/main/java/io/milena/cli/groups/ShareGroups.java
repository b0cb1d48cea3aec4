package io.milena.cli.groups;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.cli.Failures;
import io.milena.cli.Table;
import io.milena.monitor.GroupLag;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ShareGroupDescription;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;

/** Looks up and describes share groups, which the consumer group APIs report as not found. */
final class ShareGroups {

  private ShareGroups() {}

  /** Returns the group with this ID if it is a share group that the client can describe. */
  static Optional<ShareGroupDescription> find(Admin admin, String id) {
    return admin
        .describeShareGroups(List.of(id))
        .all()
        .toCompletionStage()
        .handle((groups, _) -> Optional.ofNullable(groups).map(it -> it.get(id)))
        .toCompletableFuture()
        .join();
  }

  /** Adds a group's start offsets and lags to a report, and returns them as a table. */
  static Table describe(Admin admin, ShareGroupDescription group, ObjectNode report) {
    String id = group.groupId();
    Map<TopicPartition, SharePartitionOffsetInfo> offsets =
        Failures.await(
            admin
                .listShareGroupOffsets(Map.of(id, new ListShareGroupOffsetsSpec()))
                .partitionsToOffsetInfo(id),
            "read the offsets of group '" + id + "'");
    List<TopicPartition> partitions =
        offsets.keySet().stream()
            .sorted(
                Comparator.comparing(TopicPartition::topic)
                    .thenComparingInt(TopicPartition::partition))
            .toList();
    Table table = new Table("TOPIC", "PARTITION", "START", "LAG", "MEMBERS");
    ArrayNode rows = report.arrayNode();
    GroupLag total = GroupLag.ZERO;
    for (TopicPartition partition : partitions) {
      SharePartitionOffsetInfo info = offsets.get(partition);
      Long start = info == null ? null : info.startOffset();
      Long lag = info == null ? null : info.lag().orElse(null);
      long members =
          group.members().stream()
              .filter(member -> member.assignment().topicPartitions().contains(partition))
              .count();
      total = total.plus(lag);
      rows.addObject()
          .put("topic", partition.topic())
          .put("partition", partition.partition())
          .put("startOffset", start)
          .put("lag", lag)
          .put("members", members);
      table.row(
          partition.topic(),
          partition.partition(),
          start == null ? "-" : start,
          lag == null ? "unknown" : lag,
          members);
    }
    report
        .put("type", GroupType.SHARE.toString())
        .put("state", group.groupState().toString())
        .put("coordinator", group.coordinator().idString())
        .put("members", group.members().size())
        .put("epoch", group.groupEpoch())
        .put("lag", total.total())
        .set("partitions", rows);
    return table;
  }
}

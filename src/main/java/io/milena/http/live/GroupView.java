package io.milena.http.live;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.group.CommittedOffset;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.GroupStatus.MemberStatus;
import io.milena.broker.monitor.Backlog;
import io.milena.broker.monitor.Backlog.Position;
import io.milena.broker.monitor.ClusterSnapshot;
import io.milena.broker.monitor.GroupLag;
import io.milena.broker.monitor.NodeReport;
import io.milena.broker.monitor.health.PartitionHealthIssue;
import io.milena.broker.monitor.share.ShareGroupReport;
import io.milena.broker.monitor.share.SharePartitionStatus;
import io.milena.common.PartitionOrder;
import io.milena.http.Client;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.Responses;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * The view of one group: its members and their assignments, its lag per partition, and the causes
 * of its recent rebalances.
 */
record GroupView(Client client, String name, Paging<PartitionRow> paging) implements View {

  private static final Comparator<PartitionRow> BY_PARTITION =
      Comparator.comparing(PartitionRow::partition, PartitionOrder.BY_TOPIC);

  /**
   * A partition that the group reads or has read.
   *
   * @param shareGroup the partition's jobs in a share group, or null in any other group
   */
  record PartitionRow(
      TopicPartition partition,
      @Nullable CommittedOffset committed,
      NodeReport.@Nullable Partition led,
      @Nullable MemberStatus member,
      ShareGroupReport.@Nullable Partition shareGroup) {

    @Nullable Long lag() {
      if (shareGroup != null) {
        return shareGroup.lag();
      }
      return committed == null || led == null ? null : led.lag(committed.offset());
    }

    Stream<Position> position() {
      return Stream.ofNullable(committed).map(each -> new Position(partition, each.offset()));
    }

    ObjectNode json(ClusterSnapshot snapshot, GroupStatus group, Map<Position, Backlog> backlogs) {
      ObjectNode json =
          Responses.object()
              .put("topic", partition.topic())
              .put("partition", partition.partition())
              .put("end_offset", led == null ? null : led.highWatermark());
      if (shareGroup != null) {
        SharePartitionStatus status = shareGroup.status();
        ShareGroupReport report = new ShareGroupReport(List.of(shareGroup));
        return json.put("offset", status == null ? null : status.startOffset())
            .put("lag", shareGroup.lag())
            .put("oldest_ms", report.oldestMs())
            .set("jobs", GroupRow.recordCounts(report));
      }
      return json.put("offset", committed == null ? null : committed.offset())
          .put("committed_ms", committed == null ? null : committed.commitTimestampMs())
          .put("lag", snapshot.lag(group, partition, backlogs))
          .put("oldest_ms", GroupRow.oldestMs(position(), backlogs))
          .put("client_id", member == null ? null : member.clientId());
    }
  }

  GroupView(Exchange exchange) {
    this(
        exchange.client(),
        exchange.path("group"),
        Paging.of(
            exchange,
            BY_PARTITION,
            Map.of("topic", BY_PARTITION, "lag", Paging.by(PartitionRow::lag))));
  }

  @Override
  public ObjectNode of(ViewContext observation) {
    client.require(AclOperation.DESCRIBE, ResourceType.GROUP, name);
    ClusterSnapshot snapshot = observation.snapshot();
    GroupRow row = GroupRow.of(observation, List.of(find(snapshot)), client).getFirst();
    ShareGroupReport shareGroup = row.shareGroup();
    GroupStatus group = row.group();
    List<PartitionRow> readings =
        shareGroup == null ? readings(snapshot, group) : readings(snapshot, shareGroup);
    Paging.Page<PartitionRow> page = paging.page(readings.stream());
    Map<Position, Backlog> backlogs =
        observation.backlogs(page.rows().stream().flatMap(PartitionRow::position).toList());
    ObjectNode view = Responses.object();
    view.set("group", GroupRow.json(observation, List.of(row)).apply(row));
    view.set("partitions", page.json(each -> each.json(snapshot, group, backlogs)));
    if (group.epoch() >= 0) {
      view.put("epoch", group.epoch()).put("assignment_epoch", group.assignmentEpoch());
    }
    view.putArray("members").addAll(members(group, row.topics()));
    FindingsView.put(
        view,
        shareGroup == null
            ? observation.finding(group, row.topics()).stream()
            : observation.findings(group, shareGroup).stream());
    ArrayNode rebalances = view.putArray("rebalances");
    group
        .rebalances()
        .forEach(
            cause -> rebalances.addObject().put("at_ms", cause.atMs()).put("cause", cause.what()));
    return view;
  }

  private GroupStatus find(ClusterSnapshot snapshot) {
    return snapshot
        .groups()
        .filter(each -> each.groupId().equals(name))
        .findAny()
        .orElseThrow(() ->
            snapshot.isComplete()
                ? new HttpFailure(404, 404, "there is no group " + name)
                : new HttpFailure(
                    503,
                    503,
                    "group "
                        + name
                        + " was not found, but some coordinators did not respond: try again"));
  }

  private List<PartitionRow> readings(ClusterSnapshot snapshot, GroupStatus group) {
    Map<TopicPartition, MemberStatus> readers = group.readers();
    return GroupLag.partitions(group, snapshot.image()).stream()
        .filter(each -> client.allows(AclOperation.DESCRIBE, ResourceType.TOPIC, each.topic()))
        .sorted(PartitionOrder.BY_TOPIC)
        .map(each ->
            new PartitionRow(
                each,
                group.committed(each),
                snapshot.partition(each.topic(), each.partition()),
                readers.get(each),
                null))
        .toList();
  }

  private static List<PartitionRow> readings(
      ClusterSnapshot snapshot, ShareGroupReport shareGroup) {
    return shareGroup.partitions().stream()
        .map(each ->
            new PartitionRow(
                each.topicPartition(),
                null,
                snapshot.partition(each.topic(), each.partition()),
                null,
                each))
        .toList();
  }

  private static List<ObjectNode> members(GroupStatus group, Predicate<String> topics) {
    return group.members().stream()
        .sorted(Comparator.comparing(MemberStatus::memberId))
        .limit(LISTED_MAX)
        .map(member -> {
          ObjectNode json =
              Responses.object()
                  .put("member_id", member.memberId())
                  .put("client_id", member.clientId())
                  .put("host", member.clientHost().replace("/", ""))
                  .put("awaiting_rejoin", member.isAwaited());
          if (member.epoch() >= 0) {
            json.put("epoch", member.epoch()).put("revoking", member.pendingRevocation().size());
          }
          ArrayNode reads = json.putArray("reads");
          GroupStatus.byTopic(group.assigned(member), topics).entrySet().stream()
              .limit(LISTED_MAX)
              .forEach(topic ->
                  reads
                      .addObject()
                      .put("topic", topic.getKey())
                      .put("partitions", PartitionHealthIssue.ranges(topic.getValue())));
          return json;
        })
        .toList();
  }
}

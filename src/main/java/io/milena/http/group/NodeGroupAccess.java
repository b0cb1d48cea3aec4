package io.milena.http.group;

import static io.milena.http.Blocking.await;

import io.milena.broker.monitor.Backlog.Position;
import io.milena.broker.monitor.GroupLag;
import io.milena.broker.monitor.report.ReportClient;
import io.milena.broker.operations.GroupAccess;
import io.milena.http.HttpNode;
import io.milena.http.KafkaApis;
import io.milena.http.PartitionOffsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/** Gives operations access to groups through this node, with the permissions of an HTTP client. */
public record NodeGroupAccess(HttpNode node, KafkaApis apis) implements GroupAccess {
  @Override
  public int partitionCount(String topic) {
    return GroupLag.partitionCount(node.metadata().image(), topic);
  }

  @Override
  public List<String> members(String group) {
    return await(new Groups(apis).memberNames(group));
  }

  @Override
  public Optional<List<String>> shareMembers(String group) {
    return await(new ShareGroups(apis).memberNames(group));
  }

  @Override
  public Set<String> settingNames(String group) {
    return node.metadata()
        .image()
        .overrides(new ConfigResource(ConfigResource.Type.GROUP, group))
        .keySet();
  }

  @Override
  public Map<TopicPartition, Long> committed(String group) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    await(new Groups(apis).committed(group, null))
        .forEach((partition, committed) -> offsets.put(partition, committed.offset()));
    return offsets;
  }

  @Override
  public void commit(String group, Map<TopicPartition, Long> offsets) {
    Map<TopicPartition, Groups.Committed> commits = new HashMap<>();
    offsets.forEach(
        (partition, offset) -> commits.put(partition, new Groups.Committed(offset, "")));
    await(new Groups(apis).commit(group, commits));
  }

  @Override
  public Map<TopicPartition, Long> startOffsets(String group) {
    return await(new ShareGroups(apis).startOffsets(group));
  }

  @Override
  public void setStartOffsets(String group, Map<TopicPartition, Long> offsets) {
    await(new ShareGroups(apis).reset(group, offsets));
  }

  @Override
  public Map<TopicPartition, Long> offsets(
      Collection<TopicPartition> partitions, long timestampMs) {
    return await(new PartitionOffsets(apis).at(partitions, timestampMs, false));
  }

  @Override
  public Map<TopicPartition, Long> onlineOffsets(
      Collection<TopicPartition> partitions, long timestampMs) {
    return offsets(
        partitions.stream().filter(each -> apis.leader(each).isPresent()).toList(), timestampMs);
  }

  @Override
  public Set<TopicPartition> drained(
      Map<TopicPartition, Long> positions, Map<TopicPartition, Long> ends) {
    List<Position> requested =
        positions.entrySet().stream()
            .map(each -> new Position(each.getKey(), each.getValue()))
            .toList();
    try (ReportClient leaders = node.reporter().client(node.nodes())) {
      return leaders.backlogs(requested).entrySet().stream()
          .filter(each -> each.getValue().records() == 0)
          .map(each -> each.getKey().partition())
          .collect(Collectors.toSet());
    }
  }
}

package io.milena.broker.group.streams;

import io.milena.broker.group.VirtualGroup;
import io.milena.broker.group.streams.Task.Role;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.KeyValue;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskIds;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;

/** Runs one streams group in virtual time, and creates its requests. */
final class StreamsDriver extends VirtualGroup {

  /** Returns a topology that repartitions the topic "in" and aggregates the result in a store. */
  static StreamsGroupHeartbeatRequestData.Topology topology() {
    TopicInfo changelog =
        new TopicInfo()
            .setName("changelog")
            .setTopicConfigs(List.of(new KeyValue().setKey("cleanup.policy").setValue("compact")));
    return new StreamsGroupHeartbeatRequestData.Topology()
        .setSubtopologies(
            List.of(
                new Subtopology()
                    .setSubtopologyId("0")
                    .setSourceTopics(List.of("in"))
                    .setRepartitionSinkTopics(List.of("repartition")),
                new Subtopology()
                    .setSubtopologyId("1")
                    .setRepartitionSourceTopics(List.of(new TopicInfo().setName("repartition")))
                    .setStateChangelogTopics(List.of(changelog))));
  }

  /** Creates or enlarges all topics of {@link #topology}. */
  void topics(int partitions) {
    List.of("in", "repartition", "changelog").forEach(name -> topic(name, partitions));
  }

  static StreamsRequest.Heartbeat request(StreamsGroupHeartbeatRequestData data) {
    return new StreamsRequest.Heartbeat(data, (short) 1, data.memberId(), "/10.0.0.1");
  }

  static StreamsGroupHeartbeatRequestData join(String memberId, String processId) {
    return heartbeat(memberId, 0, Set.of())
        .setTopology(topology())
        .setProcessId(processId)
        .setRebalanceTimeoutMs(REBALANCE_MS)
        .setUserEndpoint(new StreamsGroupHeartbeatRequestData.Endpoint().setHost(processId));
  }

  /** Returns a heartbeat that reports the owned tasks unless they are null. */
  static StreamsGroupHeartbeatRequestData heartbeat(String memberId, int epoch, Set<Task> owned) {
    return new StreamsGroupHeartbeatRequestData()
        .setGroupId(GROUP)
        .setMemberId(memberId)
        .setMemberEpoch(epoch)
        .setActiveTasks(taskIds(owned, Role.ACTIVE))
        .setStandbyTasks(taskIds(owned, Role.STANDBY))
        .setWarmupTasks(taskIds(owned, Role.WARMUP));
  }

  private static List<TaskIds> taskIds(Set<Task> tasks, Role role) {
    return tasks == null
        ? null
        : Task.bySubtopology(
            tasks, role, (id, all) -> new TaskIds().setSubtopologyId(id).setPartitions(all));
  }

  /** Returns the assignment in a response, or null if it has none. */
  static Set<Task> assigned(StreamsGroupHeartbeatResponseData response) {
    if (response.activeTasks() == null) {
      return null;
    }
    Set<Task> tasks = new HashSet<>();
    for (var entry : response.activeTasks()) {
      entry.partitions().forEach(it -> tasks.add(Task.active(entry.subtopologyId(), it)));
    }
    for (var entry : response.standbyTasks()) {
      entry
          .partitions()
          .forEach(it -> tasks.add(new Task(entry.subtopologyId(), it, Role.STANDBY)));
    }
    return tasks;
  }
}

package io.milena.link.client;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Gatherers;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.requests.OffsetFetchResponse;

/**
 * The committed offsets of a group in one cluster.
 *
 * @param isActive whether the group has members
 * @param isSubscribed whether a member reads one of the topics. This is determined only for stable
 *     offsets.
 */
public record GroupPositions(
    String id,
    String protocolType,
    boolean isActive,
    boolean isSubscribed,
    Map<TopicPartition, OffsetAndMetadata> offsets) {

  private static final int GROUPS_PER_REQUEST = 200;

  /**
   * Reads all groups that the caller may describe, with their offsets of some topics.
   *
   * @param requiresStable whether to fail if a transaction is about to commit one of these offsets
   */
  public static Map<String, GroupPositions> read(
      Brokers cluster, Predicate<String> topics, boolean requiresStable) {
    Map<String, GroupPositions> groups = new TreeMap<>();
    for (int broker : cluster.ids()) {
      ListGroupsResponseData listing =
          cluster.call(broker, new ListGroupsRequestData(), 4, ListGroupsResponseData.class);
      Brokers.check(listing.errorCode(), "list the groups");
      for (ListedGroup each : listing.groups()) {
        boolean isActive = !each.groupState().matches("Empty|Dead");
        boolean isSubscribed =
            requiresStable
                && isActive
                && GroupSubscriptions.topics(cluster, broker, each).anyMatch(topics);
        groups.put(
            each.groupId(),
            new GroupPositions(
                each.groupId(), each.protocolType(), isActive, isSubscribed, new HashMap<>()));
      }
      listing.groups().stream()
          .filter(each -> !each.protocolType().equals("share"))
          .map(ListedGroup::groupId)
          .gather(Gatherers.windowFixed(GROUPS_PER_REQUEST))
          .flatMap(ids -> fetch(cluster, broker, ids, requiresStable).stream())
          .forEach(fetched -> requireNonNull(groups.get(fetched.groupId())).add(fetched, topics));
    }
    return groups;
  }

  /**
   * Returns whether a group has offsets of some topics. Unlike {@link #read}, this cannot miss a
   * group whose coordinator is moving.
   */
  public static boolean hasOffsets(Brokers cluster, String id, Predicate<String> topics) {
    GroupPositions group = new GroupPositions(id, "", false, false, new HashMap<>());
    fetch(cluster, findCoordinator(cluster, id), List.of(id), true)
        .forEach(fetched -> group.add(fetched, topics));
    return !group.offsets.isEmpty();
  }

  /** Returns whether members of the group may still commit offsets of the topics. */
  public boolean mayCommit() {
    return isSubscribed || (isActive && !offsets.isEmpty());
  }

  private static List<OffsetFetchResponseGroup> fetch(
      Brokers cluster, int broker, List<String> ids, boolean requiresStable) {
    try {
      OffsetFetchRequestData request =
          new OffsetFetchRequestData().setRequireStable(requiresStable);
      ids.forEach(
          id -> request.groups().add(new OffsetFetchRequestGroup().setGroupId(id).setTopics(null)));
      return cluster.call(broker, request, 8, OffsetFetchResponseData.class).groups();
    } catch (UnsupportedVersionException beforeKafka3) {
      List<OffsetFetchResponseGroup> groups = new ArrayList<>();
      for (String id : ids) {
        OffsetFetchRequestData request =
            new OffsetFetchRequestData()
                .setRequireStable(requiresStable)
                .setGroupId(id)
                .setTopics(null);
        groups.add(
            new OffsetFetchResponse(
                    cluster.call(broker, request, 7, OffsetFetchResponseData.class), (short) 7)
                .group(id));
      }
      return groups;
    }
  }

  private void add(OffsetFetchResponseGroup fetched, Predicate<String> topics) {
    String operation = "read the offsets of the group " + id;
    Brokers.check(fetched.errorCode(), operation);
    for (var topic : fetched.topics()) {
      if (!topics.test(topic.name())) {
        continue;
      }
      for (var partition : topic.partitions()) {
        Brokers.check(partition.errorCode(), operation);
        if (partition.committedOffset() >= 0) {
          // The leader epoch is dropped, because the other cluster may not know it.
          offsets.put(
              new TopicPartition(topic.name(), partition.partitionIndex()),
              new OffsetAndMetadata(partition.committedOffset(), partition.metadata()));
        }
      }
    }
  }

  /** Commits offsets for a group. Its coordinator rejects them if the group has members. */
  public static void commit(
      Brokers cluster, String group, Map<TopicPartition, OffsetAndMetadata> offsets) {
    String operation = "commit the offsets of the group " + group;
    int coordinator = findCoordinator(cluster, group);
    Map<String, OffsetCommitRequestTopic> topics = new HashMap<>();
    offsets.forEach((partition, offset) ->
        topics
            .computeIfAbsent(
                partition.topic(), name -> new OffsetCommitRequestTopic().setName(name))
            .partitions()
            .add(
                new OffsetCommitRequestPartition()
                    .setPartitionIndex(partition.partition())
                    .setCommittedOffset(offset.offset())
                    .setCommittedMetadata(offset.metadata())));
    OffsetCommitRequestData request =
        new OffsetCommitRequestData().setGroupId(group).setTopics(List.copyOf(topics.values()));
    for (var topic :
        cluster.call(coordinator, request, 8, OffsetCommitResponseData.class).topics()) {
      topic.partitions().forEach(partition -> Brokers.check(partition.errorCode(), operation));
    }
  }

  private static int findCoordinator(Brokers cluster, String group) {
    FindCoordinatorResponseData coordinator =
        cluster.call(
            cluster.ids().getFirst(),
            new FindCoordinatorRequestData().setKey(group),
            3,
            FindCoordinatorResponseData.class);
    Brokers.check(coordinator.errorCode(), "find the coordinator of the group " + group);
    return coordinator.nodeId();
  }
}

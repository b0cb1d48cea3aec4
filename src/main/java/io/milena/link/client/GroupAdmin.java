package io.milena.link.client;

import static java.util.Objects.requireNonNull;

import io.milena.link.GroupPositions;
import io.milena.link.GroupPositions.Status;
import io.milena.link.NotReadyException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Gatherers;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.apache.kafka.common.utils.Utils;

/** Reads and changes the committed offsets of the groups in either cluster. */
public record GroupAdmin(Brokers cluster) {

  private static final int GROUPS_PER_REQUEST = 200;
  private static final int PARTITIONS_PER_REQUEST = 10_000;

  /**
   * Reads all groups that the caller may list, with their offsets of some topics.
   *
   * @param known groups to read even if they are not listed, as happens while a coordinator moves
   */
  public Map<String, GroupPositions> read(Predicate<String> topics, Set<String> known) {
    return read(
        topics,
        known,
        false,
        (_, group) -> new GroupPositions(group.groupId(), status(group), new HashMap<>()));
  }

  /**
   * Like {@link #read}, and also reads the positions of share groups.
   *
   * @param isFinal whether to determine the subscriptions, and to fail if a transaction is about to
   *     commit an offset
   */
  public Map<String, GroupPositions> inspect(
      Predicate<String> topics, Set<String> known, boolean isFinal) {
    return read(
        topics,
        known,
        isFinal,
        (broker, group) -> {
          Status status = status(group);
          try {
            if (status == Status.SHARE) {
              return new GroupPositions(
                  group.groupId(), status, shareOffsets(broker, group.groupId(), topics));
            }
            List<String> subscribed =
                isFinal && status == Status.ACTIVE
                    ? GroupSubscriptions.topics(cluster, broker, group).toList()
                    : List.of();
            if (subscribed.stream().anyMatch(topics)) {
              status = Status.SUBSCRIBED;
            } else if (!subscribed.isEmpty() && group.groupState().equals("Stable")) {
              status = Status.UNSUBSCRIBED;
            }
          } catch (GroupAuthorizationException | UnsupportedVersionException rejected) {
            status = Status.DENIED;
          }
          return new GroupPositions(group.groupId(), status, new HashMap<>());
        });
  }

  /**
   * Fails with a retriable exception if an open transaction has an offset of some topics. A request
   * for all offsets of a group does not reveal that for a partition without a committed one.
   */
  public void requireNoPendingOffsets(List<TopicPartition> partitions) {
    if (partitions.isEmpty()
        || new ClusterAdmin(cluster)
            .unfinishedTransaction(List.of(Topic.GROUP_METADATA_TOPIC_NAME))
            .isEmpty()) {
      return;
    }
    Map<String, OffsetFetchRequestTopics> topics = new HashMap<>();
    partitions.forEach(each ->
        topics
            .computeIfAbsent(each.topic(), name -> new OffsetFetchRequestTopics().setName(name))
            .partitionIndexes()
            .add(each.partition()));
    for (int broker : cluster.ids()) {
      list(broker).stream()
          .filter(each -> status(each) != Status.SHARE)
          .map(each ->
              new OffsetFetchRequestGroup()
                  .setGroupId(each.groupId())
                  .setTopics(List.copyOf(topics.values())))
          .gather(
              Gatherers.windowFixed(
                  Math.clamp(PARTITIONS_PER_REQUEST / partitions.size(), 1, GROUPS_PER_REQUEST)))
          .map(groups -> new OffsetFetchRequestData().setRequireStable(true).setGroups(groups))
          .flatMap(request ->
              cluster.call(broker, request, 8, OffsetFetchResponseData.class).groups().stream())
          .filter(fetched -> fetched.errorCode() != Errors.GROUP_AUTHORIZATION_FAILED.code())
          .forEach(fetched -> collect(fetched, _ -> true, new HashMap<>()));
    }
  }

  private List<ListedGroup> list(int broker) {
    var listing =
        cluster.call(broker, new ListGroupsRequestData(), 4, ListGroupsResponseData.class);
    Brokers.check(listing.errorCode(), "list the groups");
    return listing.groups();
  }

  private static Status status(ListedGroup group) {
    if (group.protocolType().equals("share")) {
      return Status.SHARE;
    }
    return group.groupState().matches("Empty|Dead") ? Status.EMPTY : Status.ACTIVE;
  }

  private Map<String, GroupPositions> read(
      Predicate<String> topics,
      Set<String> known,
      boolean requiresStable,
      BiFunction<Integer, ListedGroup, GroupPositions> describe) {
    Map<String, GroupPositions> groups = new TreeMap<>();
    for (int broker : cluster.ids()) {
      List<ListedGroup> listed = list(broker);
      listed.forEach(each -> groups.put(each.groupId(), describe.apply(broker, each)));
      listed.stream()
          .filter(each -> status(each) != Status.SHARE)
          .map(ListedGroup::groupId)
          .gather(Gatherers.windowFixed(GROUPS_PER_REQUEST))
          .flatMap(ids -> fetch(broker, ids, requiresStable).stream())
          .forEach(fetched -> add(groups, fetched, topics));
    }
    for (String id : known) {
      try {
        if (groups.putIfAbsent(id, new GroupPositions(id, Status.EMPTY, new HashMap<>())) == null) {
          fetch(findCoordinator(id), List.of(id), requiresStable)
              .forEach(fetched -> add(groups, fetched, topics));
        }
      } catch (GroupAuthorizationException denied) {
        groups.put(id, new GroupPositions(id, Status.DENIED, Map.of()));
      }
    }
    return groups;
  }

  private Map<TopicPartition, OffsetAndMetadata> shareOffsets(
      int broker, String id, Predicate<String> topics) {
    var request = new DescribeShareGroupOffsetsRequestData();
    request
        .groups()
        .add(
            new DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup()
                .setGroupId(id)
                .setTopics(null));
    var group =
        cluster
            .call(broker, request, 0, DescribeShareGroupOffsetsResponseData.class)
            .groups()
            .getFirst();
    Brokers.check(group.errorCode(), "read the offsets of the share group " + id);
    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    for (var topic : group.topics()) {
      topic
          .partitions()
          .forEach(each ->
              offsets.put(
                  new TopicPartition(topic.topicName(), each.partitionIndex()),
                  new OffsetAndMetadata(Math.max(0, each.startOffset()))));
    }
    offsets.keySet().removeIf(partition -> !topics.test(partition.topic()));
    return offsets;
  }

  private List<OffsetFetchResponseGroup> fetch(
      int broker, List<String> ids, boolean requiresStable) {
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

  private static void add(
      Map<String, GroupPositions> groups,
      OffsetFetchResponseGroup fetched,
      Predicate<String> topics) {
    String id = fetched.groupId();
    if (fetched.errorCode() == Errors.GROUP_AUTHORIZATION_FAILED.code()) {
      groups.put(id, new GroupPositions(id, Status.DENIED, Map.of()));
      return;
    }
    collect(fetched, topics, requireNonNull(groups.get(id)).offsets());
  }

  private static void collect(
      OffsetFetchResponseGroup fetched,
      Predicate<String> topics,
      Map<TopicPartition, OffsetAndMetadata> offsets) {
    String id = fetched.groupId();
    String operation = "read the offsets of the group " + id;
    Brokers.check(fetched.errorCode(), operation);
    for (var topic : fetched.topics()) {
      if (!topics.test(topic.name())) {
        continue;
      }
      for (var partition : topic.partitions()) {
        if (partition.errorCode() == Errors.UNSTABLE_OFFSET_COMMIT.code()) {
          throw new NotReadyException(
              "an open transaction has an offset of the group %s for %s. It ends at its transaction.timeout.ms, or when a producer with its transactional ID starts. 'bin/milena transactions list' shows that ID"
                  .formatted(id, topic.name()));
        }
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

  /**
   * Commits offsets, and then deletes those of the other partitions in {@code replaced}. The
   * coordinator rejects that if the group has members.
   */
  public void replace(
      String group, List<TopicPartition> replaced, Map<TopicPartition, OffsetAndMetadata> offsets) {
    int coordinator = findCoordinator(group);
    if (!offsets.isEmpty()) {
      commit(coordinator, group, offsets);
    }
    Map<String, OffsetDeleteRequestTopic> topics = new HashMap<>();
    replaced.stream()
        .filter(each -> !offsets.containsKey(each))
        .forEach(each ->
            topics
                .computeIfAbsent(each.topic(), name -> new OffsetDeleteRequestTopic().setName(name))
                .partitions()
                .add(new OffsetDeleteRequestPartition().setPartitionIndex(each.partition())));
    OffsetDeleteRequestData request = new OffsetDeleteRequestData().setGroupId(group);
    if (request.topics().addAll(topics.values())) {
      String operation = "delete the offsets of the group " + group;
      var response = cluster.call(coordinator, request, 0, OffsetDeleteResponseData.class);
      Brokers.check(response.errorCode(), operation);
      response
          .topics()
          .forEach(topic ->
              topic.partitions().forEach(each -> Brokers.check(each.errorCode(), operation)));
    }
  }

  private void commit(
      int coordinator, String group, Map<TopicPartition, OffsetAndMetadata> offsets) {
    String operation = "commit the offsets of the group " + group;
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

  /** Returns whether the caller may commit offsets for a group, whether or not it exists. */
  public boolean mayWrite(String group) {
    try {
      var request =
          new DescribeGroupsRequestData()
              .setGroups(List.of(group))
              .setIncludeAuthorizedOperations(true);
      var result =
          cluster
              .call(findCoordinator(group), request, 5, DescribeGroupsResponseData.class)
              .groups()
              .getFirst();
      Brokers.check(result.errorCode(), "describe the group " + group);
      return Utils.from32BitField(result.authorizedOperations()).contains(AclOperation.READ.code());
    } catch (GroupAuthorizationException denied) {
      return false;
    }
  }

  private int findCoordinator(String group) {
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

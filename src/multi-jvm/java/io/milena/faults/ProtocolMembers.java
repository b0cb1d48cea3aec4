package io.milena.faults;

import io.milena.ClientAccess;
import io.milena.cli.Connection;
import io.milena.network.peer.BlockingPeerConnection;
import io.milena.network.peer.PrivateClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData.TopicPartitions;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;

/**
 * Members of a consumer group (KIP-848) that share one thread and one connection. They send
 * heartbeats and commit offsets, but fetch no records. Hundreds of Java consumers, with two threads
 * each, would leave the nodes of a small machine no CPU time.
 */
final class ProtocolMembers implements AutoCloseable {

  private static final int TIMEOUT_MS = 10_000;
  private static final int PAUSE_MS = 50;

  private static final class Member {
    final String id = Uuid.randomUuid().toString();
    final List<String> topics;
    final ConsumerRebalanceListener listener;
    int epoch;
    Map<Uuid, List<Integer>> assignment = Map.of();
    long nextHeartbeatNanos = System.nanoTime();
    long committedOffset;

    Member(List<String> topics, ConsumerRebalanceListener listener) {
      this.topics = topics;
      this.listener = listener;
    }
  }

  private final String groupId;
  private final Map<Uuid, String> topicNames;
  private final PrivateClient client;
  private final List<InetSocketAddress> nodes;
  private final List<Member> members = new ArrayList<>();
  private BlockingPeerConnection coordinator;
  private int lookups;

  ProtocolMembers(ClientAccess access, String groupId, Map<Uuid, String> topicNames) {
    this.groupId = groupId;
    this.topicNames = topicNames;
    client = Connection.privateClient(access.settings());
    nodes = Connection.parseAll(access.settings().get("bootstrap.servers"));
  }

  /** Adds a member, which joins during the next {@link #poll}. */
  void add(List<String> topics, ConsumerRebalanceListener listener) {
    members.add(new Member(topics, listener));
  }

  /**
   * Sends the heartbeats that are due, and commits an offset for all assigned partitions unless it
   * is committed already. An error that is not retriable, such as a fenced member, is thrown.
   */
  void poll(long offset) throws InterruptedException {
    try {
      if (coordinator == null) {
        coordinator = connectToCoordinator();
      }
      for (Member member : members) {
        if (System.nanoTime() - member.nextHeartbeatNanos >= 0) {
          heartbeat(member);
        }
        if (member.committedOffset < offset) {
          commit(member, offset);
        }
      }
    } catch (IOException | RetriableException _) {
      close(); // The next call finds the coordinator again.
    }
    TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
  }

  private BlockingPeerConnection connectToCoordinator() throws IOException {
    var request = new FindCoordinatorRequestData().setCoordinatorKeys(List.of(groupId));
    try (var node = client.connect(nodes.get(lookups++ % nodes.size()), TIMEOUT_MS)) {
      var found = ((FindCoordinatorResponseData) call(node, 6, request)).coordinators().getFirst();
      Errors.forCode(found.errorCode()).maybeThrow();
      return client.connect(new InetSocketAddress(found.host(), found.port()), TIMEOUT_MS);
    }
  }

  private void heartbeat(Member member) throws IOException {
    var request =
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId(groupId)
            .setMemberId(member.id)
            .setMemberEpoch(member.epoch)
            .setTopicPartitions(new ArrayList<>());
    member.assignment.forEach((topicId, indexes) ->
        request
            .topicPartitions()
            .add(new TopicPartitions().setTopicId(topicId).setPartitions(indexes)));
    if (member.epoch == 0) {
      request.setRebalanceTimeoutMs(300_000).setSubscribedTopicNames(member.topics);
    }
    var response = (ConsumerGroupHeartbeatResponseData) call(coordinator, 1, request);
    Errors.forCode(response.errorCode()).maybeThrow();
    member.epoch = response.memberEpoch();
    // Like the Java client, a member acknowledges a new assignment at once.
    boolean isChanged = response.assignment() != null && apply(member, response.assignment());
    member.nextHeartbeatNanos =
        System.nanoTime()
            + TimeUnit.MILLISECONDS.toNanos(isChanged ? 0 : response.heartbeatIntervalMs());
  }

  /** Applies an assignment, and returns whether it differs from the previous one. */
  private boolean apply(Member member, ConsumerGroupHeartbeatResponseData.Assignment assignment) {
    Set<TopicPartition> before = partitionsOf(member);
    member.assignment = new HashMap<>();
    assignment
        .topicPartitions()
        .forEach(it -> member.assignment.put(it.topicId(), it.partitions()));
    Set<TopicPartition> after = partitionsOf(member);
    member.listener.onPartitionsRevoked(difference(before, after));
    member.listener.onPartitionsAssigned(difference(after, before));
    return !after.equals(before);
  }

  private Set<TopicPartition> partitionsOf(Member member) {
    Set<TopicPartition> partitions = new HashSet<>();
    member.assignment.forEach((topicId, indexes) ->
        indexes.forEach(it -> partitions.add(new TopicPartition(topicNames.get(topicId), it))));
    return partitions;
  }

  private static Collection<TopicPartition> difference(
      Set<TopicPartition> all, Set<TopicPartition> excluded) {
    return all.stream().filter(partition -> !excluded.contains(partition)).toList();
  }

  private void commit(Member member, long offset) throws IOException {
    var request =
        new OffsetCommitRequestData()
            .setGroupId(groupId)
            .setMemberId(member.id)
            .setGenerationIdOrMemberEpoch(member.epoch);
    member.assignment.forEach((topicId, indexes) -> {
      var topic = new OffsetCommitRequestTopic().setTopicId(topicId);
      for (int index : indexes) {
        topic
            .partitions()
            .add(
                new OffsetCommitRequestPartition()
                    .setPartitionIndex(index)
                    .setCommittedOffset(offset));
      }
      request.topics().add(topic);
    });
    for (var topic : ((OffsetCommitResponseData) call(coordinator, 10, request)).topics()) {
      topic.partitions().forEach(it -> Errors.forCode(it.errorCode()).maybeThrow());
    }
    member.committedOffset = offset;
  }

  private static ApiMessage call(BlockingPeerConnection node, int version, ApiMessage request)
      throws IOException {
    return node.call(
        null,
        ApiKeys.forId(request.apiKey()),
        (short) version,
        "protocol-member",
        request,
        BlockingPeerConnection.deadlineIn(TIMEOUT_MS));
  }

  /** Closes the connection. The members do not leave the group. */
  @Override
  public void close() {
    Utils.closeQuietly(coordinator, "the connection to the coordinator");
    coordinator = null;
  }
}

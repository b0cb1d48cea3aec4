package io.milena.broker.nodes;

import io.milena.common.Clock;
import io.milena.metadata.actor.MetadataQuorum.LeaderStatus;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.RaftStatus;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Listener;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Node;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.message.DescribeQuorumResponseData.TopicData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Handles DescribeQuorum, which returns the leader's view of the metadata quorum's voters and
 * observers and their progress (KIP-595, KIP-836, KIP-853). Kafka's tools address the quorum as the
 * single partition of {@code __cluster_metadata}, and Raft log indexes are reported as its offsets.
 */
public final class DescribeQuorumHandler implements ApiHandler {

  private static final long UNKNOWN = -1;
  private static final short FIRST_VERSION_WITH_DIRECTORIES = 2;

  private final MetadataService metadata;
  private final Supplier<CompletionStage<LeaderStatus>> status;
  private final Clock clock;

  /**
   * Creates the handler.
   *
   * @param status queries the metadata leader for its status
   */
  public DescribeQuorumHandler(
      MetadataService metadata, Supplier<CompletionStage<LeaderStatus>> status, Clock clock) {
    this.metadata = metadata;
    this.status = status;
    this.clock = clock;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.DESCRIBE_QUORUM;
  }

  @Override
  public short minVersion() {
    return 0;
  }

  @Override
  public short maxVersion() {
    return 2;
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    context.requireOnCluster(AclOperation.DESCRIBE);
    DescribeQuorumRequestData request = (DescribeQuorumRequestData) message;
    boolean isOfTheGroup =
        request.topics().size() == 1
            && request.topics().getFirst().topicName().equals(Topic.CLUSTER_METADATA_TOPIC_NAME)
            && request.topics().getFirst().partitions().size() == 1
            && request.topics().getFirst().partitions().getFirst().partitionIndex() == 0;
    if (!isOfTheGroup) {
      return CompletableFuture.completedStage(unknownTopics(request));
    }
    return status
        .get()
        .handle((response, failure) ->
            failure == null && response.status().leaderId() == response.status().nodeId()
                ? describe(response, context.apiVersion())
                : noLeaderResponse(response));
  }

  private static DescribeQuorumResponseData unknownTopics(DescribeQuorumRequestData request) {
    DescribeQuorumResponseData response = new DescribeQuorumResponseData();
    for (DescribeQuorumRequestData.TopicData topic : request.topics()) {
      TopicData data = new TopicData().setTopicName(topic.topicName());
      for (DescribeQuorumRequestData.PartitionData partition : topic.partitions()) {
        data.partitions()
            .add(
                new PartitionData()
                    .setPartitionIndex(partition.partitionIndex())
                    .setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code())
                    .setErrorMessage(
                        "Only partition 0 of "
                            + Topic.CLUSTER_METADATA_TOPIC_NAME
                            + " can be described"));
      }
      response.topics().add(data);
    }
    return response;
  }

  private static DescribeQuorumResponseData noLeaderResponse(@Nullable LeaderStatus response) {
    PartitionData partition =
        new PartitionData()
            .setErrorCode(Errors.LEADER_NOT_AVAILABLE.code())
            .setErrorMessage(
                response == null
                    ? "The metadata leader did not respond: try again"
                    : noLeaderMessage(response.status().membership().voters()))
            .setLeaderId(HardState.NO_NODE)
            .setLeaderEpoch(response == null ? 0 : response.status().epoch());
    return response(partition);
  }

  private static String noLeaderMessage(Set<Integer> voters) {
    return "The metadata quorum has no leader: %d of its voters (%s) must be running"
        .formatted(
            voters.size() / 2 + 1,
            voters.stream()
                .sorted()
                .map(voter -> "node " + voter)
                .collect(Collectors.joining(", ")));
  }

  private DescribeQuorumResponseData describe(LeaderStatus result, short version) {
    RaftStatus raft = result.status();
    MetadataImage image = metadata.image();
    long nowMs = clock.wallClockMs();
    PartitionData partition =
        new PartitionData()
            .setLeaderId(raft.leaderId())
            .setLeaderEpoch(raft.epoch())
            .setHighWatermark(raft.commitIndex() + 1)
            .setCurrentVoters(states(raft.membership().voters(), result, image, nowMs))
            .setObservers(states(raft.membership().learners(), result, image, nowMs));
    DescribeQuorumResponseData response = response(partition);
    if (version < FIRST_VERSION_WITH_DIRECTORIES) {
      partition.currentVoters().forEach(voter -> voter.setReplicaDirectoryId(Uuid.ZERO_UUID));
      partition.observers().forEach(observer -> observer.setReplicaDirectoryId(Uuid.ZERO_UUID));
      return response;
    }
    for (int nodeId : raft.membership().voters()) {
      NodeImage node = image.members().get(nodeId);
      if (node != null) {
        response.nodes().add(node(node));
      }
    }
    return response;
  }

  private static DescribeQuorumResponseData response(PartitionData partition) {
    return new DescribeQuorumResponseData()
        .setTopics(
            List.of(
                new TopicData()
                    .setTopicName(Topic.CLUSTER_METADATA_TOPIC_NAME)
                    .setPartitions(List.of(partition))));
  }

  private static List<ReplicaState> states(
      Set<Integer> nodes, LeaderStatus response, MetadataImage image, long nowMs) {
    return nodes.stream().map(node -> state(node, response, image, nowMs)).toList();
  }

  private static ReplicaState state(
      int nodeId, LeaderStatus response, MetadataImage image, long nowMs) {
    RaftStatus raft = response.status();
    NodeImage node = image.members().get(nodeId);
    ReplicaState state =
        new ReplicaState()
            .setReplicaId(nodeId)
            .setReplicaDirectoryId(
                node == null || node.logDirs().isEmpty()
                    ? Uuid.ZERO_UUID
                    : node.logDirs().getFirst());
    if (nodeId == raft.nodeId()) {
      return state
          .setLogEndOffset(raft.last().index() + 1)
          .setLastFetchTimestamp(nowMs)
          .setLastCaughtUpTimestamp(nowMs);
    }
    RaftStatus.Peer peer = raft.peers().get(nodeId);
    Long idleMs = response.silentMs().get(nodeId);
    long lastSeenMs = idleMs == null ? UNKNOWN : nowMs - idleMs;
    boolean isCaughtUp = peer != null && peer.matchIndex() >= raft.last().index();
    Long lagMs = response.lagMs().get(nodeId);
    long laggingSinceMs = lagMs == null ? UNKNOWN : Math.min(nowMs - lagMs, lastSeenMs);
    return state
        // The leader does not know the log end of a node that has not responded in this epoch.
        .setLogEndOffset(peer == null || peer.matchIndex() == 0 ? UNKNOWN : peer.matchIndex() + 1)
        .setLastFetchTimestamp(lastSeenMs)
        .setLastCaughtUpTimestamp(isCaughtUp ? lastSeenMs : laggingSinceMs);
  }

  private static Node node(NodeImage node) {
    Node described = new Node().setNodeId(node.id());
    for (NodeImage.Endpoint endpoint : node.endpoints()) {
      described
          .listeners()
          .add(
              new Listener()
                  .setName(endpoint.listener())
                  .setHost(endpoint.host())
                  .setPort(endpoint.port()));
    }
    return described;
  }
}

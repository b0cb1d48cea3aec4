package io.milena.group.actor;

import akka.actor.typed.Behavior;
import io.milena.common.Clock;
import io.milena.coordinator.actor.Coordinator;
import io.milena.coordinator.actor.CoordinatorTopic;
import io.milena.coordinator.actor.TransactionMarker;
import io.milena.group.GroupConfig;
import io.milena.group.GroupKind;
import io.milena.group.GroupRequest;
import io.milena.group.GroupStatus;
import io.milena.metadata.command.MetadataService;
import io.milena.replication.ReplicaDirectory;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;

/** The group coordinator of a node: {@link Coordinator} for consumer groups. Any thread. */
public final class GroupCoordinator {

  private final GroupConfig config;
  private final Coordinator coordinator;

  public GroupCoordinator(
      int nodeId,
      GroupConfig config,
      ReplicaDirectory replicas,
      MetadataService metadata,
      Clock clock) {
    this.config = config;
    this.coordinator = new Coordinator(nodeId, new GroupKind(config), replicas, metadata, clock);
  }

  /** The actor that keeps up with leaderships; to be spawned once in the node's actor system. */
  public Behavior<?> behavior() {
    return coordinator.behavior();
  }

  /** The topic that groups are stored in. */
  public CoordinatorTopic offsetsTopic() {
    return coordinator.topic();
  }

  /** The settings in force. */
  public GroupConfig config() {
    return config;
  }

  /** A member id nobody else has: the client's own name for the member, and a random part. */
  public static String newMemberId(String instanceOrClientId) {
    return instanceOrClientId + "-" + UUID.randomUUID();
  }

  /** {@link Coordinator#ask}. */
  public <R extends Message> CompletionStage<R> ask(GroupRequest<R> request) {
    return coordinator.ask(request);
  }

  /** {@link Coordinator#endTransaction}. */
  public CompletionStage<Errors> endTransaction(int partition, TransactionMarker marker) {
    return coordinator.endTransaction(partition, marker);
  }

  /** {@link Coordinator#isLoading}. */
  public boolean isLoading() {
    return coordinator.isLoading();
  }

  /** Every group this node coordinates, as copies. */
  public List<ListedGroup> list() {
    return statuses().stream().map(GroupStatus::listed).toList();
  }

  /** Every group this node coordinates, with its members and offsets. */
  public List<GroupStatus> statuses() {
    return coordinator.list(GroupStatus.class);
  }

  /** Name of the topic. */
  public static String topicName() {
    return Topic.GROUP_METADATA_TOPIC_NAME;
  }
}

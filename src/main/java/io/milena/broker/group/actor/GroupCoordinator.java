package io.milena.broker.group.actor;

import akka.actor.typed.Behavior;
import io.milena.broker.coordinator.CoordinatorTask;
import io.milena.broker.coordinator.actor.Coordinator;
import io.milena.broker.coordinator.actor.CoordinatorTopic;
import io.milena.broker.coordinator.actor.TransactionMarker;
import io.milena.broker.group.CommittedOffset;
import io.milena.broker.group.GroupConfig;
import io.milena.broker.group.GroupEnvironment;
import io.milena.broker.group.GroupKind;
import io.milena.broker.group.GroupProtocol;
import io.milena.broker.group.GroupRequest;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.classic.ClassicGroup;
import io.milena.broker.group.consumer.ConsumerGroup;
import io.milena.broker.group.streams.StreamsGroup;
import io.milena.common.Clock;
import io.milena.common.EventLog;
import io.milena.common.TaskFailures;
import io.milena.common.budget.NodeMemory;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.group.GroupConfigLookup;
import io.milena.replication.ReplicaDirectory;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;

/**
 * The group coordinator of a node, which is a {@link Coordinator} for all types of groups. This
 * class is thread-safe.
 */
public final class GroupCoordinator {

  /** The types of groups that need no feature. */
  public static final List<GroupProtocol.Factory> CORE_TYPES =
      List.of(ClassicGroup.FACTORY, ConsumerGroup.FACTORY, StreamsGroup.FACTORY);

  private final GroupConfig config;
  private final Coordinator coordinator;
  private volatile Function<CoordinatorTask, CompletableFuture<?>> tasks =
      task -> CompletableFuture.failedFuture(new IllegalStateException("Nothing can run " + task));
  private volatile BiPredicate<TopicPartition, CommittedOffset> keepsOffset = (_, _) -> false;

  /**
   * Creates a coordinator without starting it.
   *
   * @param types the supported types of groups, which must include {@link #CORE_TYPES}
   */
  public GroupCoordinator(
      int nodeId,
      List<GroupProtocol.Factory> types,
      GroupConfig config,
      GroupConfigLookup groupConfigs,
      ReplicaDirectory replicas,
      MetadataService metadata,
      NodeMemory memory,
      Clock clock) {
    this.config = config;
    GroupKind kind =
        new GroupKind(
            new GroupEnvironment(
                config,
                metadata::image,
                groupConfigs,
                task -> tasks.apply(task),
                EventLog::log,
                (partition, offset) -> keepsOffset.test(partition, offset)),
            types);
    this.coordinator = new Coordinator(nodeId, kind, replicas, metadata, memory, clock);
  }

  /**
   * Sets the function that runs the tasks of share groups outside the coordinator. Must be called
   * before the actor is spawned. It is no constructor parameter, because it needs this coordinator.
   */
  public void runTasksWith(Function<CoordinatorTask, CompletableFuture<?>> runner) {
    tasks = runner;
  }

  /**
   * Sets which offsets remain after their retention period. Must be called before the actor is
   * spawned.
   */
  public void keepOffsets(BiPredicate<TopicPartition, CommittedOffset> rule) {
    keepsOffset = rule;
  }

  /**
   * Returns the behavior of the actor that tracks partition leadership. It must be spawned once in
   * the node's actor system.
   *
   * @param loader reads the logs of the partitions, which blocks its thread
   */
  public Behavior<?> behavior(TaskFailures failures, Executor loader) {
    return coordinator.behavior(failures, loader);
  }

  /** Returns the topic that stores the groups. */
  public CoordinatorTopic offsetsTopic() {
    return coordinator.topic();
  }

  public GroupConfig config() {
    return config;
  }

  /**
   * Returns a unique member ID that consists of the instance ID or client ID and a random suffix.
   */
  public static String newMemberId(String instanceOrClientId) {
    return instanceOrClientId + "-" + UUID.randomUUID();
  }

  /** Sends a tenant's request to a group; see {@link Coordinator#submit}. */
  public <R extends Message> CompletionStage<R> submit(String tenant, GroupRequest<R> request) {
    return coordinator.submit(tenant, request);
  }

  /** Writes a transaction marker; see {@link Coordinator#endTransaction}. */
  public CompletionStage<Errors> endTransaction(int partition, TransactionMarker marker) {
    return coordinator.endTransaction(partition, marker);
  }

  /** Returns whether any partition is still loading; see {@link Coordinator#isLoading}. */
  public boolean isLoading() {
    return coordinator.isLoading();
  }

  /** See {@link Coordinator#loadedEpochs}. */
  public Map<Integer, Integer> loadedEpochs() {
    return coordinator.loadedEpochs();
  }

  /** Returns new ListGroups entries for all groups that this node coordinates. */
  public List<ListedGroup> list() {
    return statuses().stream().map(GroupStatus::listed).toList();
  }

  /** Returns the status of all groups that this node coordinates, including members and offsets. */
  public List<GroupStatus> statuses() {
    return coordinator.list(GroupStatus.class);
  }

  /** Returns the name of the offsets topic. */
  public static String topicName() {
    return Topic.GROUP_METADATA_TOPIC_NAME;
  }
}

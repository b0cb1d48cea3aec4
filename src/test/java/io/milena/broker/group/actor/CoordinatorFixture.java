package io.milena.broker.group.actor;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.javadsl.Behaviors;
import io.milena.broker.coordinator.actor.FakeMetadata;
import io.milena.broker.coordinator.actor.FakeReplica;
import io.milena.broker.coordinator.actor.TransactionMarker;
import io.milena.broker.group.GroupConfig;
import io.milena.broker.group.GroupRequest;
import io.milena.broker.group.classic.ClassicRequest;
import io.milena.common.Clock;
import io.milena.common.TaskFailures;
import io.milena.common.budget.TestMemory;
import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.node.Await;
import io.milena.node.Features;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.replication.actor.dispatch.NodeDispatchers;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;

/** Runs a coordinator in a real actor system with in-memory replicas. */
public final class CoordinatorFixture implements AutoCloseable {

  public static final Duration DEADLINE = Duration.ofSeconds(60);
  public static final TransactionMarker COMMIT_MARKER =
      new TransactionMarker(7, (short) 1, (short) 2, 0, true, false);

  public final FakeMetadata metadata = new FakeMetadata();
  public final GroupCoordinator coordinator;
  final Map<TopicPartition, FakeReplica> replicas = new ConcurrentHashMap<>();
  final AtomicLong wallClockAheadMs = new AtomicLong();
  private final ActorTestKit kit = NodeDispatchers.testKit();

  public CoordinatorFixture(GroupConfig config) {
    ReplicaDirectory directory =
        new ReplicaDirectory() {
          @Override
          public Replica find(TopicPartition partition) {
            return replicas.get(partition);
          }

          @Override
          public Collection<? extends Replica> all() {
            return replicas.values();
          }
        };
    Clock clock =
        new Clock() {
          @Override
          public long wallClockMs() {
            return Clock.system().wallClockMs() + wallClockAheadMs.get();
          }

          @Override
          public long monotonicNanos() {
            return Clock.system().monotonicNanos();
          }
        };
    coordinator =
        new GroupCoordinator(
            FakeMetadata.NODE_ID,
            Features.groupTypes(Features.ALL),
            config,
            _ -> EffectiveGroupConfig.DEFAULT,
            directory,
            metadata,
            TestMemory.ofNode(),
            clock);
    coordinator.runTasksWith(_ -> new CompletableFuture<>());
    CompletableFuture<Boolean> started = new CompletableFuture<>();
    Executor loader = kit.system().dispatchers().lookup(DispatcherSelector.blocking());
    kit.spawn(telling(started, coordinator.behavior(new TaskFailures(Clock.system()), loader)));
    get(started);
  }

  /**
   * Signals when the actor has started. Until then, the coordinator rejects requests that it would
   * otherwise queue.
   */
  private static <T> Behavior<T> telling(CompletableFuture<Boolean> started, Behavior<T> behavior) {
    return Behaviors.setup(context -> {
      Behavior<T> begun = Behavior.start(behavior, context);
      started.complete(true);
      return begun;
    });
  }

  /**
   * Returns a configuration for fast tests: 4 partitions, no initial delay and expiration every 50
   * ms.
   */
  public static GroupConfig quickConfig() {
    return quickConfig(GroupConfig.DEFAULT.offsetsCommitTimeoutMs());
  }

  static GroupConfig quickConfig(int commitTimeoutMs) {
    GroupConfig it = GroupConfig.DEFAULT;
    return new GroupConfig(
        0,
        100,
        it.maxSessionTimeoutMs(),
        it.maxSize(),
        it.newMemberJoinTimeoutMs(),
        it.offsetMetadataMaxLength(),
        it.offsetsRetentionMs(),
        50,
        commitTimeoutMs,
        4,
        it.offsetsTopicReplicationFactor(),
        it.offsetsTopicSegmentBytes());
  }

  /** Creates the offsets topic, and this node's replicas of it a moment later. */
  public void start() {
    assertThat(get(coordinator.offsetsTopic().create())).isTrue();
    for (int i = 0; i < coordinator.config().offsetsTopicPartitions(); i++) {
      TopicPartition partition = new TopicPartition(GroupCoordinator.topicName(), i);
      replicas.put(partition, new FakeReplica(partition));
    }
    for (int i = 0; i < coordinator.config().offsetsTopicPartitions(); i++) {
      String groupId = groupOfPartition(i);
      until(() -> isServing(groupId));
    }
  }

  /** Returns a group ID that maps to the given partition. */
  private String groupOfPartition(int partition) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> "probe-" + i)
        .filter(groupId -> coordinator.offsetsTopic().partitionOf(groupId) == partition)
        .findFirst()
        .orElseThrow();
  }

  FakeReplica replicaOf(String groupId) {
    return replicas.get(
        new TopicPartition(
            GroupCoordinator.topicName(), coordinator.offsetsTopic().partitionOf(groupId)));
  }

  /** Runs an action while a group has no coordinator, and waits until the group is loaded again. */
  public void duringFailover(String groupId, Runnable action) {
    FakeReplica replica = replicaOf(groupId);
    int epoch = replica.view().leaderEpoch();
    replica.become(ReplicaRole.FOLLOWER, epoch + 1);
    until(() -> !isServing(groupId));
    action.run();
    // The request is queued behind the action's metadata changes.
    assertThat(isServing(groupId)).isFalse();
    replica.become(ReplicaRole.LEADER, epoch + 2);
    until(() -> isServing(groupId));
  }

  boolean isServing(String groupId) {
    return get(fetch(groupId, "topic")).errorCode() == Errors.NONE.code();
  }

  public static void until(BooleanSupplier condition) {
    Await.until(condition::getAsBoolean, "the coordinator reaches the expected state");
  }

  public static <T> T get(java.util.concurrent.CompletionStage<T> stage) {
    try {
      return stage.toCompletableFuture().get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
    } catch (Exception failed) {
      throw new AssertionError(failed);
    }
  }

  <R extends Message> R send(GroupRequest<R> request) {
    return get(coordinator.submit("ana", request));
  }

  java.util.concurrent.CompletionStage<OffsetFetchResponseGroup> fetch(
      String groupId, String topic) {
    return fetch(groupId, topic, 0);
  }

  java.util.concurrent.CompletionStage<OffsetFetchResponseGroup> fetch(
      String groupId, String topic, int partition) {
    return coordinator.submit(
        "ana",
        new GroupRequest.FetchOffsets(
            new OffsetFetchRequestGroup()
                .setGroupId(groupId)
                .setTopics(
                    List.of(
                        new OffsetFetchRequestTopics()
                            .setName(topic)
                            .setPartitionIndexes(List.of(partition)))),
            false));
  }

  /**
   * Returns the committed offset of partition 0, or -1 if there is none. A group error is thrown as
   * an exception.
   */
  long committed(String groupId, String topic) {
    OffsetFetchResponseGroup group = get(fetch(groupId, topic));
    assertThat(Errors.forCode(group.errorCode())).isEqualTo(Errors.NONE);
    return group.topics().getFirst().partitions().getFirst().committedOffset();
  }

  Errors commit(String groupId, String topic, long offset) {
    OffsetCommitRequestData data =
        new OffsetCommitRequestData()
            .setGroupId(groupId)
            .setTopics(
                List.of(
                    new OffsetCommitRequestTopic()
                        .setName(topic)
                        .setPartitions(
                            List.of(
                                new OffsetCommitRequestPartition()
                                    .setPartitionIndex(0)
                                    .setCommittedOffset(offset)))));
    return Errors.forCode(
        send(new GroupRequest.CommitOffsets(data, (short) 9))
            .topics()
            .getFirst()
            .partitions()
            .getFirst()
            .errorCode());
  }

  JoinGroupResponseData join(String groupId, String memberId, int sessionTimeoutMs) {
    JoinGroupRequestData data =
        new JoinGroupRequestData()
            .setGroupId(groupId)
            .setMemberId(memberId)
            .setProtocolType("consumer")
            .setSessionTimeoutMs(sessionTimeoutMs)
            .setRebalanceTimeoutMs(sessionTimeoutMs);
    data.protocols().add(new JoinGroupRequestProtocol().setName("range").setMetadata(new byte[0]));
    return send(
        new ClassicRequest.Join(
            data, (short) 9, "client", "/127.0.0.1", GroupCoordinator.newMemberId("client")));
  }

  @Override
  public void close() {
    kit.shutdownTestKit();
  }
}

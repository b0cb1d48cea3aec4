package io.milena.http.group;

import akka.actor.Cancellable;
import akka.actor.typed.Scheduler;
import io.milena.broker.group.assignor.EmbeddedProtocol;
import io.milena.common.Durations;
import io.milena.common.protocol.ClientKeys;
import io.milena.common.protocol.KeyedLists;
import io.milena.http.HttpFailure;
import io.milena.http.KafkaApis;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.TopicImage;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.concurrent.ExecutionContext;

/**
 * A consumer group member that uses the classic protocol on behalf of an HTTP consumer. It joins,
 * sends heartbeats and rejoins on a rebalance. It can share a group with any client that supports
 * the range assignor. It has no thread of its own.
 */
public final class GroupMember {

  private static final Logger LOG = LoggerFactory.getLogger(GroupMember.class);

  /** The time without heartbeats after which the group reassigns a member's partitions. */
  public static final int SESSION_TIMEOUT_MS = 30_000;

  private static final int REBALANCE_TIMEOUT_MS = 30_000;
  private static final Duration HEARTBEAT_MAX = Duration.ofSeconds(3);
  private static final Duration RETRY = Duration.ofMillis(500);
  private static final int NO_GENERATION = -1;

  /** Receives assignment changes. Calls are never concurrent. */
  public interface Listener {

    /** Called when partitions are assigned. */
    void assigned(List<TopicPartition> partitions);

    /**
     * Called when the partitions are revoked. The consumer must not read until the next assignment.
     *
     * @return a stage that completes when the consumer has committed its offsets
     */
    CompletionStage<?> revoked();

    /**
     * Called when the group has removed the member, so others may already have read its partitions.
     *
     * @return a stage that completes when the member may rejoin
     */
    default CompletionStage<?> lost() {
      return revoked();
    }

    /** Called when the group rejects the member permanently. */
    void failed(HttpFailure failure);
  }

  private final String group;
  private final int sessionTimeoutMs;
  private final Duration heartbeatInterval;
  private final Supplier<List<String>> topics;
  private final KafkaApis apis;
  private final Groups groups;
  private final MetadataService metadata;
  private final Scheduler scheduler;
  private final ExecutionContext executor;
  private final Listener listener;
  private final RangeAssignor assignor = new RangeAssignor();

  private String memberId = "";
  private int generation = NO_GENERATION;
  private Set<String> subscribed = Set.of();
  private Map<String, Integer> known = Map.of();
  private boolean leads;
  private boolean closed;
  private @Nullable Cancellable timer;

  /**
   * Creates a member that has not joined yet.
   *
   * @param sessionTimeoutMs the session timeout, which must be within the coordinator's limits
   * @param topics supplies the subscription before each join
   */
  public GroupMember(
      String group,
      int sessionTimeoutMs,
      Supplier<List<String>> topics,
      KafkaApis apis,
      MetadataService metadata,
      Scheduler scheduler,
      ExecutionContext executor,
      Listener listener) {
    this.group = group;
    this.sessionTimeoutMs = sessionTimeoutMs;
    // One lost or late heartbeat must not expire the session.
    this.heartbeatInterval =
        Durations.ofMillis(Math.min(HEARTBEAT_MAX.toMillis(), sessionTimeoutMs / 3));
    this.topics = topics;
    this.apis = apis;
    this.groups = new Groups(apis);
    this.metadata = metadata;
    this.scheduler = scheduler;
    this.executor = executor;
    this.listener = listener;
  }

  /** Joins the group, unless the member has already left. */
  public synchronized void start() {
    if (!closed) {
      join();
    }
  }

  /** Leaves the group, so that its partitions are reassigned immediately. */
  public synchronized CompletionStage<Void> leave() {
    if (closed) {
      return CompletableFuture.completedFuture(null);
    }
    closed = true;
    cancelTimer();
    if (memberId.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    LeaveGroupRequestData request =
        new LeaveGroupRequestData()
            .setGroupId(group)
            .setMembers(List.of(new LeaveGroupRequestData.MemberIdentity().setMemberId(memberId)));
    return apis.callCoordinator(group, ApiKeys.LEAVE_GROUP, request, LeaveGroupResponseData.class)
        .thenAccept(_ -> {});
  }

  /** Commits offsets as this member. */
  public synchronized CompletionStage<Void> commit(Map<TopicPartition, Groups.Committed> offsets) {
    return groups.commit(group, memberId, generation, offsets);
  }

  private interface Step<T> {
    void take(T response);
  }

  /** Passes the response to the next step, or retries a failed call. Does nothing once closed. */
  private <T> void then(CompletionStage<T> call, Step<T> step, Runnable again) {
    call.whenComplete((response, failure) -> {
      synchronized (this) {
        if (closed) {
          return;
        }
        if (failure != null) {
          LOG.debug("Request for group {} failed, will retry: {}", group, failure.toString());
          later(RETRY, again);
        } else {
          step.take(response);
        }
      }
    });
  }

  private synchronized void later(Duration delay, Runnable task) {
    cancelTimer();
    timer =
        scheduler.scheduleOnce(
            delay,
            () -> {
              synchronized (this) {
                if (!closed) {
                  task.run();
                }
              }
            },
            executor);
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }

  private synchronized void retryOrFail(Errors error, Runnable again) {
    switch (error) {
      case COORDINATOR_LOAD_IN_PROGRESS,
          COORDINATOR_NOT_AVAILABLE,
          NOT_COORDINATOR,
          REQUEST_TIMED_OUT,
          REBALANCE_IN_PROGRESS ->
          later(RETRY, again);
      case UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION -> later(RETRY, this::rejoinAsNewMember);
      default -> {
        closed = true;
        cancelTimer();
        listener.failed(HttpFailure.of(error, "group " + group + ": " + error.message()));
      }
    }
  }

  private synchronized void join() {
    subscribed = ClientKeys.setOf(topics.get());
    JoinGroupRequestData request =
        new JoinGroupRequestData()
            .setGroupId(group)
            .setMemberId(memberId)
            .setSessionTimeoutMs(sessionTimeoutMs)
            .setRebalanceTimeoutMs(REBALANCE_TIMEOUT_MS)
            .setProtocolType(ConsumerProtocol.PROTOCOL_TYPE);
    KeyedLists.add(
        request.protocols(),
        new JoinGroupRequestData.JoinGroupRequestProtocol()
            .setName(assignor.name())
            .setMetadata(
                bytes(
                    ConsumerProtocol.serializeSubscription(
                        new Subscription(List.copyOf(subscribed))))));
    then(
        apis.callCoordinator(group, ApiKeys.JOIN_GROUP, request, JoinGroupResponseData.class),
        response -> {
          Errors error = Errors.forCode(response.errorCode());
          if (error == Errors.MEMBER_ID_REQUIRED) {
            memberId = response.memberId();
            join();
          } else if (error != Errors.NONE) {
            retryOrFail(error, this::join);
          } else {
            memberId = response.memberId();
            generation = response.generationId();
            leads = response.leader().equals(memberId);
            sync(leads ? assign(response) : List.of());
          }
        },
        this::join);
  }

  private List<SyncGroupRequestData.SyncGroupRequestAssignment> assign(
      JoinGroupResponseData response) {
    Map<String, Subscription> subscriptions = new HashMap<>();
    response
        .members()
        .forEach(member ->
            subscriptions.put(
                member.memberId(),
                EmbeddedProtocol.deserializeSubscription(ByteBuffer.wrap(member.metadata()))));
    List<String> all =
        subscriptions.values().stream()
            .map(Subscription::topics)
            .flatMap(Collection::stream)
            .distinct()
            .toList();
    known = partitionCounts(all);
    List<SyncGroupRequestData.SyncGroupRequestAssignment> assignments = new ArrayList<>();
    assignor
        .assign(known, subscriptions)
        .forEach((member, partitions) ->
            assignments.add(
                new SyncGroupRequestData.SyncGroupRequestAssignment()
                    .setMemberId(member)
                    .setAssignment(
                        bytes(ConsumerProtocol.serializeAssignment(new Assignment(partitions))))));
    return assignments;
  }

  private Map<String, Integer> partitionCounts(Collection<String> names) {
    Map<String, Integer> counts = new TreeMap<>();
    for (String name : names) {
      TopicImage topic = metadata.image().topic(name);
      if (topic != null) {
        counts.put(name, topic.partitions().size());
      }
    }
    return counts;
  }

  private void sync(List<SyncGroupRequestData.SyncGroupRequestAssignment> assignments) {
    SyncGroupRequestData request =
        new SyncGroupRequestData()
            .setGroupId(group)
            .setMemberId(memberId)
            .setGenerationId(generation)
            .setProtocolType(ConsumerProtocol.PROTOCOL_TYPE)
            .setProtocolName(assignor.name())
            .setAssignments(assignments);
    then(
        apis.callCoordinator(group, ApiKeys.SYNC_GROUP, request, SyncGroupResponseData.class),
        response -> {
          Errors error = Errors.forCode(response.errorCode());
          if (error != Errors.NONE) {
            retryOrFail(error, this::join);
            return;
          }
          listener.assigned(
              response.assignment().length == 0
                  ? List.of()
                  : EmbeddedProtocol.deserializeAssignment(ByteBuffer.wrap(response.assignment()))
                      .partitions());
          later(heartbeatInterval, this::heartbeat);
        },
        this::join);
  }

  private void heartbeat() {
    if (!subscribed.equals(ClientKeys.setOf(topics.get()))
        || (leads && !known.equals(partitionCounts(topicsToWatch())))) {
      rejoin();
      return;
    }
    HeartbeatRequestData request =
        new HeartbeatRequestData()
            .setGroupId(group)
            .setMemberId(memberId)
            .setGenerationId(generation);
    then(
        apis.callCoordinator(group, ApiKeys.HEARTBEAT, request, HeartbeatResponseData.class),
        response -> {
          Errors error = Errors.forCode(response.errorCode());
          switch (error) {
            case NONE -> later(heartbeatInterval, this::heartbeat);
            case REBALANCE_IN_PROGRESS -> rejoin();
            case UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION -> rejoinAsNewMember();
            default -> retryOrFail(error, this::heartbeat);
          }
        },
        this::heartbeat);
  }

  /** Returns the topics whose creation or new partitions require a rebalance. */
  private Collection<String> topicsToWatch() {
    List<String> all = new ArrayList<>(known.keySet());
    all.addAll(topics.get());
    return all.stream().distinct().toList();
  }

  private void rejoin() {
    joinAfter(listener.revoked());
  }

  /** Rejoins as a new member, because the group no longer recognizes this one. */
  private void rejoinAsNewMember() {
    memberId = "";
    generation = NO_GENERATION;
    joinAfter(listener.lost());
  }

  private void joinAfter(CompletionStage<?> released) {
    released.whenComplete((_, failure) -> {
      if (failure != null) {
        LOG.debug(
            "Failed to commit offsets of group {} before a rebalance: {}",
            group,
            failure.toString());
      }
      synchronized (this) {
        if (!closed) {
          join();
        }
      }
    });
  }

  private static byte[] bytes(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.duplicate().get(bytes);
    return bytes;
  }
}

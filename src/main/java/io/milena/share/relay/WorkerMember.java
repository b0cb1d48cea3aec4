package io.milena.share.relay;

import io.milena.broker.Stages;
import io.milena.metadata.image.NodeImage;
import io.milena.share.group.ShareRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/**
 * The member of a share group that represents the HTTP workers of one topic at one leader. Its
 * heartbeats create the group and the share state of new partitions, and keep the group from being
 * reset or deleted. It leaves when no worker waits at this leader or holds one of its locks.
 *
 * <p>This class is thread-safe.
 */
final class WorkerMember {

  private static final short HEARTBEAT_VERSION = 1;
  private static final int JOIN_EPOCH = 0;
  private static final int LEAVE_EPOCH = -1;
  private static final long RETRY_MS = 200;
  private static final long REJECTED_RETRY_MS = 1_000;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private static final ApiError JOINING =
      new ApiError(Errors.COORDINATOR_LOAD_IN_PROGRESS, "The leader is joining the group.");

  private final RelayEnvironment environment;
  private final GroupTopic groupTopic;
  private final String topic;
  private final String memberId;
  private final Consumer<WorkerMember> onLeft;

  /** The latest take of each node that found no jobs, by node ID. */
  private final Map<Integer, LeaderTake> waiters = new ConcurrentHashMap<>();

  /** Confined to the sequence of heartbeats. */
  private int epoch = JOIN_EPOCH;

  private volatile ApiError status = JOINING;
  private int takesInFlight;
  private long lastTakeNanos;
  private boolean hasLeft;

  private WorkerMember(
      RelayEnvironment environment,
      GroupTopic groupTopic,
      String topic,
      Consumer<WorkerMember> onLeft) {
    this.environment = environment;
    this.groupTopic = groupTopic;
    this.topic = topic;
    this.memberId =
        ShareRequest.HTTP_MEMBER_PREFIX + environment.nodeId() + "-" + Uuid.randomUuid();
    this.onLeft = onLeft;
    this.lastTakeNanos = environment.clock().monotonicNanos();
  }

  /** Returns a member that has started to join. */
  static WorkerMember join(
      RelayEnvironment environment,
      GroupTopic groupTopic,
      String topic,
      Consumer<WorkerMember> onLeft) {
    WorkerMember member = new WorkerMember(environment, groupTopic, topic, onLeft);
    environment.executor().execute(member::heartbeat);
    return member;
  }

  /** Returns NONE if jobs may be taken, and otherwise why this member is not in the group. */
  ApiError status() {
    return status;
  }

  /** Starts a take, or returns false if this member has left. */
  synchronized boolean enter() {
    takesInFlight++;
    return !hasLeft;
  }

  /** Ends a take. */
  synchronized void exit() {
    takesInFlight--;
    lastTakeNanos = environment.clock().monotonicNanos();
  }

  /** Keeps one waiter for each node, so that a new job costs one request to it. */
  void replaceWaiter(int nodeId, LeaderTake waiter) {
    LeaderTake previous = waiters.put(nodeId, waiter);
    if (previous != null) {
      previous.cancel();
    }
  }

  private void heartbeat() {
    var _ =
        send(epoch)
            .handle((response, failure) ->
                failure == null ? onResponse(response) : onError(ApiError.fromThrowable(failure)))
            .thenAccept(delayMs -> environment.after(delayMs, this::heartbeatOrLeave));
  }

  private CompletionStage<ShareGroupHeartbeatResponseData> send(int memberEpoch) {
    ShareGroupHeartbeatRequestData request =
        new ShareGroupHeartbeatRequestData()
            .setGroupId(groupTopic.groupId())
            .setMemberId(memberId)
            .setMemberEpoch(memberEpoch)
            .setSubscribedTopicNames(memberEpoch == JOIN_EPOCH ? List.of(topic) : null);
    return environment
        .groups()
        .create()
        .thenCompose(_ -> {
          NodeImage coordinator =
              environment
                  .groups()
                  .coordinatorOf(groupTopic.groupId())
                  .orElseThrow(Errors.COORDINATOR_NOT_AVAILABLE::exception);
          // A local coordinator is called over a socket too, so that the same checks apply.
          return environment
              .peers()
              .call(
                  null,
                  coordinator.id(),
                  ApiKeys.SHARE_GROUP_HEARTBEAT,
                  HEARTBEAT_VERSION,
                  ShareRelayApi.CLIENT_ID,
                  request,
                  ShareGroupHeartbeatResponseData.class,
                  TIMEOUT);
        });
  }

  /** Returns the delay of the next heartbeat in milliseconds. */
  private long onResponse(ShareGroupHeartbeatResponseData response) {
    if (response.errorCode() != Errors.NONE.code()) {
      return onError(new ApiError(response.errorCode(), response.errorMessage()));
    }
    if (epoch == JOIN_EPOCH) {
      // The group may have been reset or deleted while it was empty.
      environment.partitionsOf(groupTopic).forEach(environment.partitions()::verify);
    }
    epoch = response.memberEpoch();
    status = ApiError.NONE;
    return response.heartbeatIntervalMs();
  }

  private long onError(ApiError error) {
    if (error.error().exception() instanceof RetriableException) {
      // As for Kafka's clients, delivery continues while the coordinator moves.
      if (epoch == JOIN_EPOCH) {
        status = error;
      }
      return RETRY_MS;
    }
    boolean isRemoved = error.is(Errors.UNKNOWN_MEMBER_ID) || error.is(Errors.FENCED_MEMBER_EPOCH);
    epoch = JOIN_EPOCH;
    status = isRemoved ? JOINING : error;
    return isRemoved ? RETRY_MS : REJECTED_RETRY_MS;
  }

  private void heartbeatOrLeave() {
    long checkedAtNanos = environment.clock().monotonicNanos();
    if (!isIdleAt(checkedAtNanos)) {
      heartbeat();
      return;
    }
    List<CompletableFuture<Boolean>> haveLocks =
        environment.partitionsOf(groupTopic).stream()
            .map(key -> environment.partitions().hasLocks(key, LeaderRelay.OWNER_PREFIX))
            .toList();
    var _ =
        Stages.all(haveLocks)
            .thenAcceptAsync(
                results -> {
                  if (!results.contains(true) && leaveIfIdleAt(checkedAtNanos)) {
                    onLeft.accept(this);
                    var _ = send(LEAVE_EPOCH); // If this fails, the session expires.
                  } else {
                    heartbeat();
                  }
                },
                environment.executor());
  }

  private synchronized boolean isIdleAt(long nanos) {
    return takesInFlight == 0 && nanos - lastTakeNanos >= ShareRelayApi.WATCH.toNanos();
  }

  /** Returns false if a take has run since the locks were checked. */
  private synchronized boolean leaveIfIdleAt(long nanos) {
    hasLeft = isIdleAt(nanos);
    return hasLeft;
  }
}

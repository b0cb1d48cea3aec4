package io.milena.share.relay;

import io.milena.broker.Stages;
import io.milena.common.Principals;
import io.milena.common.budget.SharedBudget;
import io.milena.metadata.config.group.ShareGroupConfig;
import io.milena.metadata.image.TopicImage;
import io.milena.share.Acknowledgement;
import io.milena.share.SharePartitionKey;
import io.milena.share.group.ShareRequest;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** Serves the job requests for the partitions that this node leads. This class is thread-safe. */
final class LeaderRelay {

  /** The start of the IDs of lock owners that are HTTP workers. */
  static final String OWNER_PREFIX = ShareRequest.HTTP_MEMBER_PREFIX;

  private static final int GROUP_TOPICS_MAX = 1_000;

  private final RelayEnvironment environment;
  private final BiConsumer<Integer, RelayRequest> sender;
  private final Map<GroupTopic, WorkerMember> members = new ConcurrentHashMap<>();

  /** Counts each member for the tenant whose request created it. */
  private final SharedBudget memberCount =
      new SharedBudget(GROUP_TOPICS_MAX, "pairs of a group and a topic with HTTP workers");

  /**
   * @param sender sends a request to a node without waiting for the response
   */
  LeaderRelay(RelayEnvironment environment, BiConsumer<Integer, RelayRequest> sender) {
    this.environment = environment;
    this.sender = sender;
  }

  CompletionStage<TakeResult> take(RelayRequest.Take request) {
    try {
      WorkerMember member =
          enter(request.groupTopic(), Principals.tenant(request.user(), request.address()));
      ApiError membership = member.status();
      CompletionStage<TakeResult> result =
          membership.isFailure()
              ? CompletableFuture.completedFuture(TakeResult.failed(request.limits(), membership))
              : new LeaderTake(environment, member, request, sender).start();
      return result.whenComplete((_, _) -> member.exit());
    } catch (ApiException failure) {
      return CompletableFuture.completedFuture(
          TakeResult.failed(request.limits(), ApiError.fromThrowable(failure)));
    }
  }

  /** Returns the queue's member, which stays in the group at least until its {@code exit}. */
  private WorkerMember enter(GroupTopic groupTopic, String tenant) {
    while (true) {
      WorkerMember member = members.computeIfAbsent(groupTopic, _ -> join(groupTopic, tenant));
      if (member.enter()) {
        return member;
      }
      members.remove(groupTopic, member);
    }
  }

  private WorkerMember join(GroupTopic groupTopic, String tenant) {
    TopicImage topic = environment.lookup().topic(groupTopic.topicId());
    if (topic == null) {
      throw Errors.UNKNOWN_TOPIC_ID.exception();
    }
    memberCount.acquire(
        tenant,
        1,
        reason ->
            Errors.SHARE_SESSION_LIMIT_REACHED.exception(
                "Node %d cannot serve another queue: %s.".formatted(environment.nodeId(), reason)));
    return WorkerMember.join(
        environment,
        groupTopic,
        topic.name(),
        left -> {
          members.remove(groupTopic, left);
          memberCount.release(tenant, 1);
        });
  }

  CompletionStage<List<ApiError>> acknowledge(List<RelayRequest.Decision> decisions) {
    return Stages.all(decisions.stream().map(this::acknowledge).toList());
  }

  private CompletableFuture<ApiError> acknowledge(RelayRequest.Decision decision) {
    SharePartitionKey key = decision.partition();
    try {
      var _ = environment.replica(key); // This throws unless this node is the leader.
      validate(decision.acknowledgement(), environment.configs().of(key.groupId()).share());
      return environment
          .partitions()
          .acknowledge(key, OWNER_PREFIX + decision.holder(), List.of(decision.acknowledgement()))
          .handle(
              (_, failure) -> failure == null ? ApiError.NONE : ApiError.fromThrowable(failure));
    } catch (ApiException rejection) {
      return CompletableFuture.completedFuture(ApiError.fromThrowable(rejection));
    }
  }

  /** Rejects what the group does not allow, so that the worker knows that it still has its lock. */
  private void validate(Acknowledgement acknowledgement, ShareGroupConfig config) {
    if (acknowledgement.delayMs() > config.delayMaxMs()) {
      throw Errors.INVALID_REQUEST.exception(
          "The delay exceeds the group's share.delay.max.ms of %d.".formatted(config.delayMaxMs()));
    }

    if (acknowledgement.type() == Acknowledgement.Type.RENEW && !config.isRenewEnabled()) {
      throw Errors.INVALID_REQUEST.exception(
          "Locks cannot be renewed. Set share.renew.acknowledge.enable=true on the group.");
    }
  }

  void giveBack(RelayRequest.GiveBack request) {
    for (int partition : request.partitions()) {
      environment
          .partitions()
          .release(
              request.groupTopic().partition(partition), OWNER_PREFIX + request.holder(), null);
    }
  }
}

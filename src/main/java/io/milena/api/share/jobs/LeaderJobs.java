package io.milena.api.share.jobs;

import io.milena.broker.Stages;
import io.milena.broker.group.share.SharePartitionKey;
import io.milena.broker.group.share.ShareRequest;
import io.milena.metadata.config.group.ShareGroupConfig;
import io.milena.metadata.image.TopicImage;
import io.milena.share.Acknowledgement;
import io.milena.share.relay.LeaderTake;
import io.milena.share.relay.TakeResult;
import io.milena.share.relay.WorkerMember;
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
final class LeaderJobs {

  /** The start of the IDs of lock owners that are HTTP workers. */
  static final String OWNER_PREFIX = ShareRequest.HTTP_MEMBER_PREFIX;

  private static final int QUEUES_MAX = 1_000;

  private final JobEnvironment environment;
  private final BiConsumer<Integer, JobRequest> sender;
  private final Map<QueueId, WorkerMember> members = new ConcurrentHashMap<>();

  /**
   * @param sender sends a request to a node without waiting for the response
   */
  LeaderJobs(JobEnvironment environment, BiConsumer<Integer, JobRequest> sender) {
    this.environment = environment;
    this.sender = sender;
  }

  CompletionStage<TakeResult> take(JobRequest.Take request) {
    try {
      WorkerMember member = enter(request.queue());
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
  private WorkerMember enter(QueueId queue) {
    while (true) {
      WorkerMember member = members.computeIfAbsent(queue, this::join);
      if (member.enter()) {
        return member;
      }
      members.remove(queue, member);
    }
  }

  private WorkerMember join(QueueId queue) {
    TopicImage topic = environment.lookup().topic(queue.topicId());
    if (topic == null) {
      throw Errors.UNKNOWN_TOPIC_ID.exception();
    }
    if (members.size() >= QUEUES_MAX) {
      throw Errors.SHARE_SESSION_LIMIT_REACHED.exception(
          "Node %d already serves HTTP workers for %d pairs of a group and a topic."
              .formatted(environment.nodeId(), QUEUES_MAX));
    }
    return WorkerMember.join(environment, queue, topic.name(), left -> members.remove(queue, left));
  }

  CompletionStage<List<ApiError>> acknowledge(List<JobRequest.Decision> decisions) {
    return Stages.all(decisions.stream().map(this::acknowledge).toList());
  }

  private CompletableFuture<ApiError> acknowledge(JobRequest.Decision decision) {
    SharePartitionKey key = decision.partition();
    try {
      String topic = environment.replica(key).partition().topic();
      validate(decision.acknowledgement(), environment.configs().of(key.groupId()).share(), topic);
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
  private void validate(Acknowledgement acknowledgement, ShareGroupConfig config, String topic) {
    if (acknowledgement.delayMs() > config.delayMaxMs()) {
      throw Errors.INVALID_REQUEST.exception(
          "The delay exceeds the group's share.delay.max.ms of %d.".formatted(config.delayMaxMs()));
    }
    long retentionMs =
        acknowledgement.delayMs() > 0 ? environment.partitions().retentionMs(topic) : -1;
    if (retentionMs >= 0 && acknowledgement.delayMs() > retentionMs) {
      throw Errors.INVALID_REQUEST.exception(
          "The delay exceeds the topic's retention.ms of %d, so the job would be deleted first."
              .formatted(retentionMs));
    }
    if (acknowledgement.type() == Acknowledgement.Type.RENEW && !config.isRenewEnabled()) {
      throw Errors.INVALID_REQUEST.exception(
          "Locks cannot be renewed. Set share.renew.acknowledge.enable=true on the group.");
    }
  }

  void giveBack(JobRequest.GiveBack request) {
    for (int partition : request.partitions()) {
      environment
          .partitions()
          .release(request.queue().partition(partition), OWNER_PREFIX + request.holder(), null);
    }
  }
}

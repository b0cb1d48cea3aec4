package io.milena.share.api;

import io.milena.broker.LeaderLookup;
import io.milena.metadata.config.group.GroupConfigLookup;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.network.handler.RequestContext;
import io.milena.replication.Replica;
import io.milena.share.Acknowledgement;
import io.milena.share.SharePartitionKey;
import io.milena.share.actor.SharePartitions;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/** The steps that ShareFetch and ShareAcknowledge have in common. */
record ShareAccess(
    LeaderLookup lookup,
    SharePartitions partitions,
    ShareSessions sessions,
    GroupConfigLookup configs) {

  /**
   * The current leader of a partition (KIP-951).
   *
   * @param id the node ID, or -1 if it is unknown
   */
  record Leader(int id, int epoch, LeaderLookup.@Nullable Address address) {}

  /** Rejects the request unless the feature {@code share.version} is enabled. */
  void requireEnabled() {
    if (!ClusterFeatures.isEnabled(lookup.image(), ClusterFeatures.SHARE_VERSION)) {
      throw Errors.UNSUPPORTED_VERSION.exception(
          "Share groups are disabled. Raise the feature share.version to enable them.");
    }
  }

  /**
   * Returns the leader replica of a partition that the caller may read.
   *
   * @throws ApiException with the error for that partition
   */
  Replica replica(RequestContext context, SharePartitionKey key) {
    TopicImage topic = lookup.topic(key.topicId());
    if (topic == null) {
      throw Errors.UNKNOWN_TOPIC_ID.exception();
    }
    context.check(AclOperation.READ, ResourceType.TOPIC, topic.name()).maybeThrow();
    return lookup.leaderOf(topic, key.partition());
  }

  /**
   * Applies the acknowledgements of one partition. The result never fails, and waits for their
   * replication.
   */
  CompletableFuture<ApiError> acknowledge(
      RequestContext context,
      ShareSession session,
      SharePartitionKey key,
      List<AcknowledgementBatch> batches,
      boolean mayRenew) {
    try {
      ApiError notLeader = checkLeader(context, key);
      List<Acknowledgement> acknowledgements = AcknowledgementBatch.parse(batches, mayRenew);
      if (acknowledgements.isEmpty()) {
        return CompletableFuture.completedFuture(notLeader);
      }
      if (mayRenew) {
        sessions.onLocked(session, lockDurationMs(session));
      }
      return partitions
          .acknowledge(key, session.id.ownerId(), acknowledgements)
          .handle((_, failure) ->
              failure == null
                  ? ApiError.NONE
                  : notLeader.isFailure() ? notLeader : ApiError.fromThrowable(failure));
    } catch (ApiException rejection) {
      return CompletableFuture.completedFuture(ApiError.fromThrowable(rejection));
    }
  }

  /**
   * Like {@link #replica}, but returns NOT_LEADER_OR_FOLLOWER instead of throwing it. A node that
   * is isolated from the metadata quorum reports that error although it may keep the partition and
   * its locks. Clients never resend acknowledgements, so they are applied anyway. Their write is
   * fenced if there is another leader.
   */
  private ApiError checkLeader(RequestContext context, SharePartitionKey key) {
    try {
      replica(context, key);
      return ApiError.NONE;
    } catch (NotLeaderOrFollowerException rejection) {
      return ApiError.fromThrowable(rejection);
    }
  }

  int lockDurationMs(ShareSession session) {
    return configs.of(session.id.groupId()).share().recordLockDurationMs();
  }

  /** Returns the leader to which a client should turn after NOT_LEADER_OR_FOLLOWER. */
  Leader leader(RequestContext context, SharePartitionKey key) {
    TopicImage topic = lookup.topic(key.topicId());
    ReplicaSetImage set = topic == null ? null : lookup.leadership(topic.name(), key.partition());
    LeaderLookup.Address address =
        set == null ? null : lookup.address(set.leader(), context.listenerName());
    return set == null || address == null
        ? new Leader(-1, -1, null)
        : new Leader(set.leader(), set.leaderEpoch(), address);
  }
}

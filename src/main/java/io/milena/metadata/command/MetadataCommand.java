package io.milena.metadata.command;

import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.Completeness;
import io.milena.metadata.image.Link;
import io.milena.metadata.image.LinkRecord;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.NodeMode;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.security.Acl;
import io.milena.metadata.image.security.DelegationToken;
import io.milena.metadata.image.security.QuotaEntity;
import io.milena.metadata.image.security.ScramCredentialImage;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * A request to the metadata quorum to change the metadata.
 *
 * @param <R> the type of the leader's reply
 */
public sealed interface MetadataCommand<R extends MetadataReply> {

  /**
   * Registers a node in the fenced state. This is the first command of every incarnation.
   *
   * @param clusterId the ID of the cluster that the node's data directory belongs to; it becomes
   *     the cluster's ID if this is the first registration
   * @param logDirs the IDs of the node's log directories; if an existing registration of the node
   *     ID has none of them, it belongs to a different node
   * @param recordsMayBeLost true if unflushed records may have been lost because the machine, and
   *     not only the process, went down (unclean shutdown, KIP-966)
   * @param fsyncByDefault whether the node's static configuration gives {@code
   *     log.durability=fsync}
   * @param features the feature levels that the node's release supports, by name (KIP-584)
   * @param heapBytes the maximum heap size; 0 if not reported
   * @param settings the static settings that other nodes need to know
   * @param history what the data directory knows of its earlier registrations; null if nothing
   * @param hasLostDirectory true if a log directory was replaced or removed, so that even flushed
   *     records may have been lost
   */
  record RegisterNode(
      int nodeId,
      Uuid incarnation,
      Uuid clusterId,
      List<NodeImage.Endpoint> endpoints,
      NodeImage.ClusterAddress clusterAddress,
      Optional<String> rack,
      List<Uuid> logDirs,
      boolean recordsMayBeLost,
      boolean fsyncByDefault,
      Map<String, ClusterFeatures.Levels> features,
      long heapBytes,
      Map<String, String> settings,
      @Nullable RegistrationHistory history,
      boolean hasLostDirectory)
      implements MetadataCommand<MetadataReply.NodeRegistered> {}

  /**
   * The registrations that a directory knows of. If the quorum has a later one, the directory is an
   * old copy, such as a backup, and lacks the records written since. Compare {@code
   * PreviousBrokerEpoch} in KIP-966.
   *
   * @param nodeEpoch the epoch of the latest registration that is known to have completed
   * @param attempts the incarnations that have tried to register since
   * @param ofLogs for a data directory, the oldest history among the node's log directories, or
   *     null
   */
  record RegistrationHistory(
      long nodeEpoch, List<Uuid> attempts, @Nullable RegistrationHistory ofLogs) {

    /** Creates the history of a single directory. */
    public RegistrationHistory(long nodeEpoch, List<Uuid> attempts) {
      this(nodeEpoch, attempts, null);
    }

    /**
     * Returns whether the node has registered since the directory, or one of its log directories,
     * was copied.
     */
    public boolean predates(NodeImage registration) {
      return (registration.nodeEpoch() > nodeEpoch
              && !attempts.contains(registration.incarnation()))
          || (ofLogs != null && ofLogs.predates(registration));
    }
  }

  /**
   * Changes the cluster ID, so that a copy of a cluster's data directories runs as a separate
   * cluster.
   *
   * @param from the ID of the original cluster
   * @param to the new ID of the copy
   */
  record RenameCluster(Uuid from, Uuid to) implements MetadataCommand<MetadataReply.Done> {}

  /**
   * Unfences a registered node that is ready to serve, and elects it for the leaderless sets that
   * it can lead.
   */
  record UnfenceNode(int nodeId, long nodeEpoch) implements MetadataCommand<MetadataReply.Done> {}

  /**
   * Fences a failed or unreachable node, removes it from every ISR, and elects new leaders for its
   * sets.
   */
  record FenceNode(int nodeId, long nodeEpoch) implements MetadataCommand<MetadataReply.Done> {}

  /**
   * Unregisters a node that has been removed permanently. The node stays in its replica lists until
   * its partitions are reassigned, which can happen before or after this command.
   *
   * @param acceptsDataLoss false to reject the command if the node has a replica of a leaderless
   *     partition, because it may have the only copy of the records
   */
  record UnregisterNode(int nodeId, boolean acceptsDataLoss)
      implements MetadataCommand<MetadataReply.Done> {}

  /**
   * Sets the mode of a registered node. Decommissioning is rejected if the remaining nodes are too
   * few for a partition of the node, or if one of its partitions has no leader to copy from.
   */
  record ChangeNodeMode(int nodeId, NodeMode mode) implements MetadataCommand<MetadataReply.Done> {}

  /**
   * Requests a rebalance, which continues until {@link EndRebalance}.
   *
   * @param includesManual true to give up all manual placements, except for those of partitions
   *     that are being reassigned
   */
  record StartRebalance(boolean includesManual) implements MetadataCommand<MetadataReply.Done> {}

  /**
   * Pauses the rebalance until one of some nodes is available, or until the next request.
   *
   * @param requests the number of rebalance requests that the sender has seen. Nothing changes if
   *     there has been another one since.
   * @param awaitedNodes the IDs of those nodes, in ascending order
   */
  record PauseRebalance(int requests, List<Integer> awaitedNodes)
      implements MetadataCommand<MetadataReply.Done> {}

  /**
   * Ends the rebalance. Moves in progress continue.
   *
   * @param requests the number of rebalance requests that the sender has seen. Nothing changes if
   *     there has been another one since.
   */
  record EndRebalance(int requests) implements MetadataCommand<MetadataReply.Done> {
    /** The number of requests that ends any rebalance. */
    public static final int ANY = -1;
  }

  /**
   * Starts or cancels reassignments that Milena planned. Unlike {@link AlterReassignments}, it
   * never replaces a manual reassignment, and does not change which partitions are manually placed.
   */
  record MoveReplicas(List<ReplicaMove> moves)
      implements MetadataCommand<MetadataReply.ItemResults<TopicPartition>> {}

  /**
   * Like {@link MoveReplicas}, for the replicas that growing topics gain. It is rejected for a
   * partition whose replicas a client has chosen since. Only level 11 has such topics.
   */
  record GrowReplicas(List<ReplicaMove> moves)
      implements MetadataCommand<MetadataReply.ItemResults<TopicPartition>> {}

  /** Atomically changes the finalized levels of features (KIP-584). */
  record UpdateFeatures(List<FeatureUpdate> updates, boolean validateOnly)
      implements MetadataCommand<MetadataReply.ItemResults<String>> {}

  /**
   * Promotes a node to voter in the metadata quorum, or demotes it to learner (KIP-853). {@code
   * MembershipPlan} and Raft determine whether the quorum can spare the node, or whether the node
   * is ready to vote. The remaining validation is the same as for any command.
   *
   * @param directoryId the ID of one of the node's log directories
   * @param votes true to add the voter, false to remove it
   */
  record ChangeVoter(int nodeId, Uuid directoryId, boolean votes)
      implements MetadataCommand<MetadataReply.Done> {}

  /**
   * Begins the controlled shutdown of a live node. The node gives up leadership and leaves the ISR
   * of every set that another in-sync replica can lead, and is no longer elected. It keeps leading
   * the remaining sets until it is fenced, including those whose drain has failed. The node can
   * repeat the command.
   *
   * @param lagging the replicas that the node has stopped waiting for. They lack records that it
   *     has acknowledged, and therefore cannot lead until their logs have been compared with its
   *     own. Null from a node of release 0.5.0.
   */
  record BeginShutdown(int nodeId, long nodeEpoch, @Nullable List<LaggingReplica> lagging)
      implements MetadataCommand<MetadataReply.Done> {

    /** Creates the command of a node that still waits for all replicas. */
    public BeginShutdown(int nodeId, long nodeEpoch) {
      this(nodeId, nodeEpoch, List.of());
    }
  }

  /** A replica that has not caught up with the leader of an epoch. */
  record LaggingReplica(int setId, int leaderEpoch, int nodeId) {}

  /**
   * Reports that a live node temporarily cannot accept records because its disk is full. The node
   * gives up leadership and leaves the ISR of every set in which enough other replicas remain, and
   * rejoins like any replica after it has caught up. It stays in an ISR that would otherwise become
   * too small, because nothing could be committed without it anyway, and where its drain fails.
   */
  record LeaveInSync(int nodeId, long nodeEpoch) implements MetadataCommand<MetadataReply.Done> {}

  /**
   * Claims the leadership of a replica set for the node on which the set's entity has started. The
   * claim is rejected unless the node is live and in the ISR, or eligible while no ISR member is
   * live. Nothing changes if the node already is the leader.
   *
   * @param leaderEpoch the leader epoch known to the node; a claim made before a later election is
   *     stale
   * @param failover whether the followers cannot reach the leader, which therefore cannot be
   *     drained
   */
  record ClaimLeadership(int setId, int nodeId, long nodeEpoch, int leaderEpoch, boolean failover)
      implements MetadataCommand<MetadataReply.LeadershipDecided> {

    /** Creates the claim for a planned leader change. */
    public ClaimLeadership(int setId, int nodeId, long nodeEpoch, int leaderEpoch) {
      this(setId, nodeId, nodeEpoch, leaderEpoch, false);
    }
  }

  /**
   * Carries out the leader changes that reassignments and maintenance have been waiting for. Only
   * the quorum leader submits this command, and never sends it to another node.
   */
  record CompleteHandovers() implements MetadataCommand<MetadataReply.Done> {}

  /**
   * Transfers leadership to another in-sync replica because the set's entity is leaving the node.
   * If there is none, the command is rejected and the node remains the leader. Nothing changes if
   * the node is not the leader.
   *
   * @param leaderEpoch the leader epoch known to the node
   */
  record ResignLeadership(int setId, int nodeId, long nodeEpoch, int leaderEpoch)
      implements MetadataCommand<MetadataReply.LeadershipDecided> {}

  /**
   * Selects the replica that should lead a set to balance the load, or reverts to the preferred
   * replica. Cluster sharding then moves the set there, as it does for a preferred leader. The
   * command is rejected unless its epochs are current and the replica is in sync and can lead. It
   * is also rejected for a detached set, and for a set that a detached set is waiting to merge
   * into.
   *
   * @param nodeId one of the set's replicas, or {@link ReplicaSetImage#NO_LEADER} for the preferred
   *     replica
   * @param leaderEpoch the set's leader epoch when the placement was chosen
   * @param partitionEpoch the set's partition epoch when the placement was chosen
   */
  record PlaceLeader(int setId, int nodeId, int leaderEpoch, int partitionEpoch)
      implements MetadataCommand<MetadataReply.LeadershipDecided> {}

  /**
   * Proposes a new ISR on behalf of a set's leader (KIP-497). The proposal is rejected unless all
   * its epochs are current, so that it cannot take effect after a change that the leader did not
   * see.
   *
   * @param nodeId the leader's node ID
   * @param nodeEpoch the epoch of the leader's registration
   * @param leaderEpoch the epoch in which it leads
   * @param partitionEpoch the partition epoch known to the leader
   * @param isr the new ISR, including the leader
   */
  record ChangeInSyncReplicas(
      int setId,
      int nodeId,
      long nodeEpoch,
      int leaderEpoch,
      int partitionEpoch,
      List<InSyncReplica> isr)
      implements MetadataCommand<MetadataReply.Done> {
    public ChangeInSyncReplicas {
      isr = List.copyOf(isr);
    }
  }

  /**
   * Elects the replicas whose logs have won a comparison. The command is rejected if the set has
   * changed since the logs were read. Partitions with different winners move to different sets.
   *
   * @param partitionEpoch the version of the set, without a leader, for which the logs were read
   */
  record ElectComparedLeaders(int setId, int partitionEpoch, List<Winner> winners)
      implements MetadataCommand<MetadataReply.Done> {
    /**
     * The replica that is to lead some partitions.
     *
     * @param partitions the partitions, or an empty list for all those of the set
     */
    public record Winner(int nodeId, Completeness completeness, List<TopicPartitions> partitions) {}
  }

  /**
   * Reports that the leader of a replica set lacks records that a follower knows to be committed.
   * The set loses its leader, and a comparison of the logs elects the next one. The command is
   * rejected with INELIGIBLE_REPLICA if the in-sync replicas outrank the follower.
   *
   * @param leaderEpoch the epoch of the disputed leader; the command is rejected in any other
   * @param lastEpoch the latest leader epoch in the follower's log, or -1 if it is not an epoch of
   *     this cluster
   */
  record DisputeLeader(int nodeId, long nodeEpoch, int setId, int leaderEpoch, int lastEpoch)
      implements MetadataCommand<MetadataReply.Done> {}

  /**
   * Moves partitions that a follower cannot copy to replica sets of their own, so that the follower
   * can be in sync for the other partitions. They are merged back when all replicas are in sync.
   */
  record DetachPartitions(int nodeId, long nodeEpoch, List<TopicPartitions> partitions)
      implements MetadataCommand<MetadataReply.Done> {}

  /**
   * Reports that a node has read its logs of a replica set and found them valid. A reassignment
   * removes a replica only after all remaining ones have reported this.
   */
  record ReportVerified(int nodeId, long nodeEpoch, int setId)
      implements MetadataCommand<MetadataReply.Done> {}

  /**
   * Reports that a live node cannot use its logs of some partitions. They move to sets in which the
   * node is neither the leader nor in the ISR, until it registers again or sends {@link
   * ReportUsable}. Partitions that were already reported, or that the node no longer hosts, are
   * ignored.
   *
   * @param recordsLost true if the logs have lost records; the node is then also ineligible for
   *     leadership (KIP-966), unless no other replica is eligible
   */
  record ReportOffline(
      int nodeId, long nodeEpoch, List<TopicPartitions> partitions, boolean recordsLost)
      implements MetadataCommand<MetadataReply.Done> {
    public ReportOffline {
      partitions = List.copyOf(partitions);
    }
  }

  /**
   * Reports that a live node can again use logs that it had reported as offline. The node becomes
   * the leader of partitions that no other replica could lead, and rejoins the ISR of the others
   * after it has caught up. Partitions that are not offline on the node are ignored.
   */
  record ReportUsable(int nodeId, long nodeEpoch, List<TopicPartitions> partitions)
      implements MetadataCommand<MetadataReply.Done> {
    public ReportUsable {
      partitions = List.copyOf(partitions);
    }
  }

  /** Creates topics. Each topic succeeds or fails independently. */
  record CreateTopics(List<NewTopic> topics, boolean validateOnly)
      implements MetadataCommand<MetadataReply.TopicsCreated> {}

  /** Changes the metadata of tiered storage. */
  record ChangeTier(TierCommand change) implements MetadataCommand<MetadataReply.Done> {}

  /** Deletes topics. Each topic succeeds or fails independently. */
  record DeleteTopics(List<TopicReference> topics)
      implements MetadataCommand<MetadataReply.TopicsDeleted> {}

  /** Adds partitions to topics. Each topic succeeds or fails independently. */
  record CreatePartitions(List<MorePartitions> topics, boolean validateOnly)
      implements MetadataCommand<MetadataReply.ItemResults<String>> {}

  /**
   * Changes configuration overrides. Each resource is changed atomically, and independently of the
   * others.
   */
  record AlterConfigs(List<ConfigChanges> resources, boolean validateOnly)
      implements MetadataCommand<MetadataReply.ItemResults<ConfigResource>> {}

  /**
   * Elects leaders (KIP-460). Leadership belongs to the replica set, so a preferred election
   * affects every partition of the set. An unclean election affects only the requested partitions,
   * and detaches them if the set contains others.
   *
   * @param unclean false to elect the preferred replica; true to elect any live replica of a
   *     leaderless partition, which may lose committed records
   * @param partitions the partitions, or empty for all; in that case the reply omits those that
   *     need no election
   */
  record ElectLeaders(boolean unclean, Optional<List<TopicPartition>> partitions)
      implements MetadataCommand<MetadataReply.ItemResults<TopicPartition>> {}

  /**
   * Starts or cancels partition reassignments (KIP-455). Each partition succeeds or fails
   * independently.
   *
   * @param mayChangeReplicationFactor false to reject a target with a different number of replicas
   *     (KIP-860)
   */
  record AlterReassignments(List<Reassignment> partitions, boolean mayChangeReplicationFactor)
      implements MetadataCommand<MetadataReply.ItemResults<TopicPartition>> {}

  /** Allocates a block of producer IDs for the exclusive use of one node. */
  record AllocateProducerIds(int nodeId, long nodeEpoch)
      implements MetadataCommand<MetadataReply.ProducerIdBlock> {}

  /** Creates a cluster link, or replaces one that has the same source cluster. */
  record PutLink(Link link) implements MetadataCommand<MetadataReply.Done> {}

  /** Stores a link with newly encrypted credentials, unless it was changed or deleted meanwhile. */
  record ResealLink(Link expected, Link next) implements MetadataCommand<MetadataReply.Done> {}

  /**
   * Deletes a cluster link. Its promoted topics remain, and any other topic causes a rejection.
   *
   * @param mirrors the IDs of read-only topics that may be deleted with the link
   */
  record DeleteLink(String name, List<Uuid> mirrors)
      implements MetadataCommand<MetadataReply.Done> {}

  /** Creates a topic that is a mirror from the start, or adds partitions to that mirror. */
  record CreateMirror(NewTopic topic, Mirror mirror)
      implements MetadataCommand<MetadataReply.Done> {}

  /**
   * Atomically changes the mirror states of topics, unless one of them is not as expected.
   *
   * @param highestProducerId the highest producer ID in their logs, or -1; later IDs will exceed it
   */
  record ChangeMirrors(List<MirrorChange> changes, long highestProducerId)
      implements MetadataCommand<MetadataReply.Done> {}

  /** The expected and the next mirror state of one topic. */
  record MirrorChange(Uuid topicId, Optional<Mirror> expected, Mirror next) {}

  /** Records which group offsets a link has copied. Topics that belong to no link are skipped. */
  record RecordCopiedOffsets(List<LinkRecord.OffsetsCopied> copies)
      implements MetadataCommand<MetadataReply.Done> {}

  /** Records the ACLs that links have seen in their sources. Unknown links are skipped. */
  record RecordSourceAcls(List<LinkRecord.SourceAclChanged> changes)
      implements MetadataCommand<MetadataReply.Done> {}

  /**
   * Raises the leader epoch of a replica set to at least an epoch of a link's source, or to the one
   * that invalidates a drain.
   */
  record RaiseLeaderEpoch(int setId, int sourceEpoch)
      implements MetadataCommand<MetadataReply.Done> {}

  /** Adds ACLs. Each succeeds or fails independently, and adding an existing ACL has no effect. */
  record CreateAcls(List<Acl> acls) implements MetadataCommand<MetadataReply.ItemResults<String>> {}

  /** Removes the ACLs that match the filters. Each filter succeeds or fails independently. */
  record DeleteAcls(List<AclFilter> filters)
      implements MetadataCommand<MetadataReply.AclsDeleted> {}

  /** Changes SCRAM credentials (KIP-554). The changes for one user are atomic. */
  record AlterScramCredentials(List<ScramChange> changes)
      implements MetadataCommand<MetadataReply.ItemResults<String>> {}

  /** Changes client quotas (KIP-546). The changes for one entity are atomic. */
  record AlterClientQuotas(List<QuotaChanges> entities, boolean validateOnly)
      implements MetadataCommand<MetadataReply.ItemResults<String>> {}

  /**
   * Creates a delegation token (KIP-48), and removes the tokens that expired before its issue time.
   */
  record CreateDelegationToken(DelegationToken token)
      implements MetadataCommand<MetadataReply.Done> {}

  /**
   * Changes the expiry time of a delegation token, or removes the token.
   *
   * @param expiresMs the new expiry time in milliseconds since the epoch, or empty to remove the
   *     token
   */
  record ChangeDelegationToken(String id, Optional<Long> expiresMs)
      implements MetadataCommand<MetadataReply.Done> {}

  /**
   * A proposed ISR member, with the node epoch in which it was found to be in sync (KIP-841). A
   * later incarnation of the node may have lost records.
   */
  record InSyncReplica(int nodeId, long nodeEpoch) {}

  /**
   * A topic to create.
   *
   * @param partitionCount the number of partitions, or -1 for {@code num.partitions}; must be -1
   *     with a manual assignment
   * @param replicationFactor the replication factor, or -1 for {@code default.replication.factor};
   *     must be -1 with a manual assignment
   * @param assignments the node IDs of each partition for a manual assignment, otherwise empty
   * @param configs the configuration overrides
   * @param internal true only for the cluster's internal topics
   */
  record NewTopic(
      String name,
      int partitionCount,
      int replicationFactor,
      Map<Integer, List<Integer>> assignments,
      Map<String, String> configs,
      boolean internal) {}

  /**
   * The reassignment of one partition.
   *
   * @param target the target replicas, preferred leader first; empty to cancel the reassignment in
   *     progress
   */
  record Reassignment(TopicPartition partition, Optional<List<Integer>> target) {}

  /**
   * A planned reassignment of one partition.
   *
   * @param from the replicas that the plan assumed; the move is rejected if they have changed
   * @param to the target replicas, preferred leader first; empty to cancel the move in progress
   */
  record ReplicaMove(TopicPartition partition, List<Integer> from, List<Integer> to) {}

  /**
   * The update of one feature.
   *
   * @param level the new finalized level; 0 disables the feature
   * @param mayDowngrade whether the update is a downgrade
   */
  record FeatureUpdate(String name, short level, boolean mayDowngrade) {}

  /** Identifies a topic by either its name or its ID. Exactly one must be present. */
  record TopicReference(Optional<String> name, Optional<Uuid> id)
      implements Comparable<TopicReference> {
    private static final Comparator<TopicReference> ORDER =
        Comparator.comparing((TopicReference it) -> it.name().orElse(""))
            .thenComparing(it -> it.id().orElse(Uuid.ZERO_UUID))
            .thenComparing(it -> it.name().isPresent())
            .thenComparing(it -> it.id().isPresent());

    /** The order keeps a hash table fast if a client chooses equal hash codes. */
    @Override
    public int compareTo(TopicReference other) {
      return ORDER.compare(this, other);
    }
  }

  /**
   * The partitions to add to one topic.
   *
   * @param totalCount the topic's new total number of partitions
   * @param assignments the node IDs of each new partition for a manual assignment, otherwise empty
   */
  record MorePartitions(String topic, int totalCount, List<List<Integer>> assignments) {}

  /**
   * The configuration changes for one resource.
   *
   * @param resource a topic, a group or a broker; a broker's name is its node ID, or empty for the
   *     cluster default
   * @param replaceAll true to remove every override that {@code changes} does not set, as in
   *     Kafka's legacy AlterConfigs API
   */
  record ConfigChanges(ConfigResource resource, List<ConfigChange> changes, boolean replaceAll) {}

  /**
   * A change to one configuration key.
   *
   * @param value the operand, which every operation except DELETE requires
   */
  record ConfigChange(String name, Operation operation, Optional<String> value) {
    /** The operations of Kafka's IncrementalAlterConfigs API. */
    public enum Operation {
      SET,
      DELETE,
      APPEND,
      SUBTRACT
    }
  }

  /**
   * Selects ACLs, like Kafka's AclBindingFilter. ANY or null matches every value, and the pattern
   * type MATCH selects all ACLs that apply to the named resource.
   */
  record AclFilter(
      ResourceType type,
      @Nullable String name,
      PatternType pattern,
      @Nullable String principal,
      @Nullable String host,
      AclOperation operation,
      AclPermissionType permission) {

    /** Returns the filter that selects exactly one ACL. */
    public static AclFilter matching(Acl acl) {
      return new AclFilter(
          acl.type(),
          acl.name(),
          acl.pattern(),
          acl.principal(),
          acl.host(),
          acl.operation(),
          acl.permission());
    }

    /** Converts this filter to Kafka's representation. */
    public AclBindingFilter toKafka() {
      return new AclBindingFilter(
          new ResourcePatternFilter(type, name, pattern),
          new AccessControlEntryFilter(principal, host, operation, permission));
    }
  }

  /**
   * A change to a user's credential for one mechanism.
   *
   * @param credential the new credential, or empty to remove it
   */
  record ScramChange(
      String user, ScramMechanism mechanism, Optional<ScramCredentialImage> credential) {}

  /** The quota changes for one entity. */
  record QuotaChanges(QuotaEntity entity, List<QuotaChange> changes) {}

  /**
   * A change to one quota.
   *
   * @param quota the quota name, such as {@code producer_byte_rate}
   * @param value the new value, or empty to remove the quota
   */
  record QuotaChange(String quota, OptionalDouble value) {}
}

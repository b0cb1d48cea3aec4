package io.milena.metadata.command;

import io.milena.metadata.MembershipPlan;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.security.Acl;
import io.milena.metadata.image.security.DelegationToken;
import io.milena.metadata.image.security.QuotaEntity;
import io.milena.metadata.image.security.ScramCredentialImage;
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
 * A change somebody asks of the metadata group.
 *
 * @param <R> what the leader replies once it is decided
 */
public sealed interface MetadataCommand<R extends MetadataReply> {

  /**
   * The level of {@link ClusterFeatures#FORMATS} from which on this can be asked: below it, there
   * may be nodes that do not know it.
   */
  default short sinceFormats() {
    return switch (this) {
      case CreateAcls _,
          DeleteAcls _,
          AlterScramCredentials _,
          AlterClientQuotas _,
          CreateDelegationToken _,
          ChangeDelegationToken _ ->
          MetadataRecordCodec.WITH_SECURITY;
      default -> MetadataRecordCodec.OLDEST_WRITTEN;
    };
  }

  /**
   * A node's process has started: registers it, fenced. The first command of every life of a
   * process.
   *
   * @param clusterId of the cluster that the node's data directory belongs to; the cluster's,
   *     should this be the first record of all
   * @param logDirs ids of its log directories; an id whose registration has none of them is another
   *     node's
   * @param recordsMayBeLost true when its logs may lack what was not on disk, as its machine
   *     stopped and not only its process (KIP-966, unclean shutdown)
   * @param fsyncByDefault whether its file says {@code log.durability=fsync}
   * @param features what its release can do, by name (KIP-584); none where it did not say so
   * @param heapBytes how large its heap may become; 0 where it did not say so
   * @param settings the static settings that other nodes need to know; null from an older release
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
      @Nullable Map<String, ClusterFeatures.Levels> features,
      long heapBytes,
      @Nullable Map<String, String> settings)
      implements MetadataCommand<MetadataReply.NodeRegistered> {}

  /**
   * A copy of the cluster's directories goes on as a cluster of its own.
   *
   * @param from id of the original
   * @param to the copy's own
   */
  record RenameCluster(Uuid from, Uuid to) implements MetadataCommand<MetadataReply.Done> {}

  /** A registered node is ready to serve: unfences it and grants it the sets that wait for it. */
  record UnfenceNode(int nodeId, long nodeEpoch) implements MetadataCommand<MetadataReply.Done> {}

  /**
   * A node is gone or cut off: fences it, takes it out of every ISR and grants its sets to others.
   */
  record FenceNode(int nodeId, long nodeEpoch) implements MetadataCommand<MetadataReply.Done> {}

  /**
   * Forgets a node that will not come back. It stays in the replica lists it is in: partitions are
   * moved off by a reassignment, before or after.
   */
  record UnregisterNode(int nodeId) implements MetadataCommand<MetadataReply.Done> {}

  /** Changes the levels of features (KIP-584), all or none. */
  record UpdateFeatures(List<FeatureUpdate> updates, boolean validateOnly)
      implements MetadataCommand<MetadataReply.ItemResults<String>> {}

  /**
   * A node shall vote in the metadata group, or follow it only (KIP-853). Whether the group can do
   * without it, or it is ready to vote, {@link MembershipPlan} and Raft decide; the rest is decided
   * as any command.
   *
   * @param directoryId one of its log directories
   * @param votes whether it shall vote
   */
  record ChangeVoter(int nodeId, Uuid directoryId, boolean votes)
      implements MetadataCommand<MetadataReply.Done> {}

  /**
   * A live node is going to stop: every set that another in-sync replica can lead is granted to
   * that one, and the node leaves their ISR and gets no leadership from now on. What nobody else
   * can lead it goes on leading until it is fenced.
   */
  record BeginShutdown(int nodeId, long nodeEpoch) implements MetadataCommand<MetadataReply.Done> {}

  /**
   * A live node cannot take records for now, as its disk is full: it leaves the ISR of every set in
   * which enough others remain, and another in-sync replica leads where it led. It comes back as
   * any replica does that has caught up. Where too few would remain it stays, as nothing could be
   * committed without it either way.
   */
  record LeaveInSync(int nodeId, long nodeEpoch) implements MetadataCommand<MetadataReply.Done> {}

  /**
   * A replica set's entity has started on a node: the node wants to lead the set. Refused unless it
   * is live and in sync (or eligible, where no in-sync replica is live); nothing changes if it
   * leads already.
   *
   * @param leaderEpoch the set's as the node knows it: a claim made before another grant is out of
   *     date
   */
  record ClaimLeadership(int setId, int nodeId, long nodeEpoch, int leaderEpoch)
      implements MetadataCommand<MetadataReply.LeadershipDecided> {}

  /**
   * A replica set's entity leaves a node: another in-sync replica shall lead. Refused where there
   * is none, and the node remains the leader; nothing changes if it does not lead.
   *
   * @param leaderEpoch the set's as the node knows it
   */
  record ResignLeadership(int setId, int nodeId, long nodeEpoch, int leaderEpoch)
      implements MetadataCommand<MetadataReply.LeadershipDecided> {}

  /**
   * The load of the cluster asks that another replica of a set leads, or the preferred one again;
   * sharding moves the set there, as it does to a preferred leader. Refused unless it is of this
   * moment, and the replica is in sync and can lead; nothing is placed in a detached set, nor in
   * one that partitions come back to.
   *
   * @param nodeId one of the set's replicas, or {@link ReplicaSetImage#NO_LEADER} for the preferred
   *     one
   * @param leaderEpoch of the set, as it was when this was decided
   * @param partitionEpoch of the set, as it was when this was decided
   */
  record PlaceLeader(int setId, int nodeId, int leaderEpoch, int partitionEpoch)
      implements MetadataCommand<MetadataReply.LeadershipDecided> {}

  /**
   * The leader of a set found other replicas in sync (KIP-497). Refused unless everything in it is
   * of this moment, so that what was decided before a change cannot take effect after it.
   *
   * @param nodeId the leader
   * @param nodeEpoch of the leader's registration
   * @param leaderEpoch in which it leads
   * @param partitionEpoch of the set, as the leader knows it
   * @param isr the new in-sync replicas, the leader among them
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
   * A live node cannot use its logs of some partitions: those leave for sets in which this node
   * neither leads nor is in sync, until it has been registered anew or has said {@link
   * ReportUsable}. What it said before, and partitions that it has no replica of any more, change
   * nothing.
   *
   * @param recordsLost true when the logs have lost records: this node is not eligible there either
   *     (KIP-966), unless nobody else is
   */
  record ReportOffline(
      int nodeId, long nodeEpoch, List<TopicPartitions> partitions, boolean recordsLost)
      implements MetadataCommand<MetadataReply.Done> {
    public ReportOffline {
      partitions = List.copyOf(partitions);
    }
  }

  /**
   * A live node can use its logs of some partitions again, which it had reported as offline: it
   * leads those that nobody else could, and is in sync with the others once it has caught up.
   * Partitions that are not offline there change nothing.
   */
  record ReportUsable(int nodeId, long nodeEpoch, List<TopicPartitions> partitions)
      implements MetadataCommand<MetadataReply.Done> {
    public ReportUsable {
      partitions = List.copyOf(partitions);
    }
  }

  /** Creates topics, each for itself: one failure does not keep the others from being created. */
  record CreateTopics(List<NewTopic> topics, boolean validateOnly)
      implements MetadataCommand<MetadataReply.TopicsCreated> {}

  /** Deletes topics, each for itself. */
  record DeleteTopics(List<TopicReference> topics)
      implements MetadataCommand<MetadataReply.TopicsDeleted> {}

  /** Adds partitions to topics, each for itself. */
  record CreatePartitions(List<MorePartitions> topics, boolean validateOnly)
      implements MetadataCommand<MetadataReply.ItemResults<String>> {}

  /** Changes overrides, each resource for itself, all operations of one resource or none. */
  record AlterConfigs(List<ConfigChanges> resources, boolean validateOnly)
      implements MetadataCommand<MetadataReply.ItemResults<ConfigResource>> {}

  /**
   * Elects leaders (KIP-460). Leadership is a fact of the replica set, so a preferred election
   * moves every partition of the set; an unclean one concerns the partitions asked for only, and
   * detaches them if the set has others.
   *
   * @param unclean false to have the preferred leader lead, true to have any live replica lead what
   *     has no leader, at the price of committed records
   * @param partitions empty for all there are: then the reply leaves out those that need no
   *     election
   */
  record ElectLeaders(boolean unclean, Optional<List<TopicPartition>> partitions)
      implements MetadataCommand<MetadataReply.ItemResults<TopicPartition>> {}

  /**
   * Moves partitions to other replicas, or stops moving them (KIP-455), each for itself.
   *
   * @param mayChangeReplicationFactor false to refuse a target of another size (KIP-860)
   */
  record AlterReassignments(List<Reassignment> partitions, boolean mayChangeReplicationFactor)
      implements MetadataCommand<MetadataReply.ItemResults<TopicPartition>> {}

  /** A node wants producer ids to hand out: a block that no other node will get. */
  record AllocateProducerIds(int nodeId, long nodeEpoch)
      implements MetadataCommand<MetadataReply.ProducerIdBlock> {}

  /** Adds ACLs, each for itself; those there are already change nothing. */
  record CreateAcls(List<Acl> acls) implements MetadataCommand<MetadataReply.ItemResults<String>> {}

  /** Removes ACLs, by each filter for itself. */
  record DeleteAcls(List<AclFilter> filters)
      implements MetadataCommand<MetadataReply.AclsDeleted> {}

  /** Changes how users log in by SCRAM (KIP-554): all changes of one user or none. */
  record AlterScramCredentials(List<ScramChange> changes)
      implements MetadataCommand<MetadataReply.ItemResults<String>> {}

  /** Changes quotas (KIP-546), all of one entity or none. */
  record AlterClientQuotas(List<QuotaChanges> entities, boolean validateOnly)
      implements MetadataCommand<MetadataReply.ItemResults<String>> {}

  /** A user gets a delegation token (KIP-48). Those that have expired by its making are removed. */
  record CreateDelegationToken(DelegationToken token)
      implements MetadataCommand<MetadataReply.Done> {}

  /**
   * A delegation token is good for longer, or less long.
   *
   * @param expiresMs until when; empty to remove it
   */
  record ChangeDelegationToken(String id, Optional<Long> expiresMs)
      implements MetadataCommand<MetadataReply.Done> {}

  /**
   * A replica in the life of its node that was found in sync (KIP-841): another life of the node
   * may have lost what this one had.
   */
  record InSyncReplica(int nodeId, long nodeEpoch) {}

  /**
   * A topic to create.
   *
   * @param partitionCount -1 for the cluster's {@code num.partitions}; must be -1 with assignments
   * @param replicationFactor -1 for {@code default.replication.factor}; must be -1 with assignments
   * @param assignments node ids for each partition, when given by hand, else empty
   * @param configs overrides
   * @param internal true only for the cluster's own topics
   */
  record NewTopic(
      String name,
      int partitionCount,
      int replicationFactor,
      Map<Integer, List<Integer>> assignments,
      Map<String, String> configs,
      boolean internal) {}

  /**
   * @param target the replicas it shall have, the preferred leader first; empty to cancel what is
   *     under way
   */
  record Reassignment(TopicPartition partition, Optional<List<Integer>> target) {}

  /**
   * @param level that the cluster shall work at; 0 switches the feature off
   * @param mayDowngrade whether a level below the present one is meant
   */
  record FeatureUpdate(String name, short level, boolean mayDowngrade) {}

  /** A topic by name or by id; exactly one is there. */
  record TopicReference(Optional<String> name, Optional<Uuid> id) {}

  /**
   * @param totalCount how many partitions the topic shall have afterwards
   * @param assignments node ids for each new partition, when given by hand, else empty
   */
  record MorePartitions(String topic, int totalCount, List<List<Integer>> assignments) {}

  /**
   * @param resource a topic, a broker (name: the node id, or empty for the default of all) or a
   *     group
   * @param replaceAll true to drop every override that {@code changes} does not set (Kafka's old
   *     AlterConfigs)
   */
  record ConfigChanges(ConfigResource resource, List<ConfigChange> changes, boolean replaceAll) {}

  /**
   * @param name configuration key
   * @param operation what to do with it
   * @param value needed by every operation but DELETE
   */
  record ConfigChange(String name, Operation operation, Optional<String> value) {
    /** Kafka's operations of IncrementalAlterConfigs. */
    public enum Operation {
      SET,
      DELETE,
      APPEND,
      SUBTRACT
    }
  }

  /**
   * Which ACLs are meant, as Kafka's AclBindingFilter: ANY, or null, is whatever there is, and the
   * pattern MATCH what concerns the resource of that name.
   */
  record AclFilter(
      ResourceType type,
      @Nullable String name,
      PatternType pattern,
      @Nullable String principal,
      @Nullable String host,
      AclOperation operation,
      AclPermissionType permission) {

    /** The same in Kafka's words. */
    public AclBindingFilter toKafka() {
      return new AclBindingFilter(
          new ResourcePatternFilter(type, name, pattern),
          new AccessControlEntryFilter(principal, host, operation, permission));
    }
  }

  /**
   * @param credential the new one; empty to remove the user's with this mechanism
   */
  record ScramChange(
      String user, ScramMechanism mechanism, Optional<ScramCredentialImage> credential) {}

  /** What shall be different for one entity. */
  record QuotaChanges(QuotaEntity entity, List<QuotaChange> changes) {}

  /**
   * @param quota such as {@code producer_byte_rate}
   * @param value empty to remove it
   */
  record QuotaChange(String quota, OptionalDouble value) {}
}

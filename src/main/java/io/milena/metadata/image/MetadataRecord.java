package io.milena.metadata.image;

import io.milena.common.protocol.ClientKeys;
import io.milena.metadata.image.security.SecurityRecord;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;

/**
 * A record in the metadata log. Records are self-contained: applying one requires only the previous
 * image, and no decision logic.
 */
public sealed interface MetadataRecord {

  /** Sets the cluster ID. This is the first record of the log. */
  record ClusterCreated(Uuid clusterId) implements MetadataRecord {}

  /** Adds or replaces the complete registration of a node. */
  record NodeRegistered(NodeImage node) implements MetadataRecord {}

  /** Removes the registration of a node. */
  record NodeUnregistered(int nodeId) implements MetadataRecord {}

  /** Sets the finalized level of a feature. */
  record FeatureChanged(String name, short level) implements MetadataRecord {}

  /** Changes the fencing and shutdown state of a registered node. */
  record NodeChanged(int nodeId, boolean fenced, boolean controlledShutdown)
      implements MetadataRecord {}

  /** Adds or replaces the complete state of a replica set. */
  record ReplicaSetChanged(ReplicaSetImage set) implements MetadataRecord {}

  /** Removes an empty replica set. */
  record ReplicaSetRemoved(int id) implements MetadataRecord {}

  /**
   * Creates a topic.
   *
   * @param replicaSetIds the replica set of each partition, in partition order
   */
  record TopicCreated(String name, Uuid id, boolean internal, List<Integer> replicaSetIds)
      implements MetadataRecord {
    public TopicCreated {
      replicaSetIds = List.copyOf(replicaSetIds);
    }
  }

  /**
   * Appends partitions to a topic.
   *
   * @param replicaSetIds the replica set of each new partition, in partition order
   */
  record PartitionsAdded(Uuid topicId, List<Integer> replicaSetIds) implements MetadataRecord {
    public PartitionsAdded {
      replicaSetIds = List.copyOf(replicaSetIds);
    }
  }

  /**
   * Moves partitions to other replica sets.
   *
   * @param replicaSetIds the new set of each moved partition, by partition index
   */
  record PartitionsMoved(Uuid topicId, Map<Integer, Integer> replicaSetIds)
      implements MetadataRecord {
    public PartitionsMoved {
      replicaSetIds = Map.copyOf(replicaSetIds);
    }
  }

  /** Replaces the cluster-wide state of tiered storage. */
  record TierStateChanged(TierState state) implements MetadataRecord {}

  /** Replaces the description of the part of a partition that is in the bucket. */
  record TierPointerChanged(Uuid topicId, int partition, TierPointer pointer)
      implements MetadataRecord {}

  /** Deletes a topic and its configuration overrides. */
  record TopicDeleted(Uuid topicId) implements MetadataRecord {}

  /**
   * Changes the configuration overrides of a resource.
   *
   * @param changes the new values by key; an empty value removes the override
   */
  record ConfigsChanged(ConfigResource resource, Map<String, Optional<String>> changes)
      implements MetadataRecord {
    public ConfigsChanged {
      changes = ClientKeys.mapOf(changes);
    }
  }

  /**
   * Allocates a block of producer IDs.
   *
   * @param nextProducerId the first producer ID that is still unallocated
   */
  record ProducerIdsAllocated(long nextProducerId) implements MetadataRecord {}

  /**
   * Marks the entry that contains the records of a forwarded command, so that the node that
   * forwarded it learns whether a failed leader has applied it. It does not change the image.
   */
  record RequestApplied(long requestId) implements MetadataRecord {
    /** The level of {@link ClusterFeatures#FORMATS} that this record requires. */
    public static final short FORMATS_LEVEL = 11;
  }

  /** Changes a cluster link or one of its topics. */
  record LinkChanged(LinkRecord change) implements MetadataRecord {}

  /** Changes an ACL, credential, quota or delegation token. */
  record SecurityChanged(SecurityRecord change) implements MetadataRecord {}

  /** Changes the mode of a node, or another goal of replica balancing. */
  record BalanceChanged(BalanceRecord change) implements MetadataRecord {}
}

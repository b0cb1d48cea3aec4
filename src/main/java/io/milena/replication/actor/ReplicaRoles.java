package io.milena.replication.actor;

import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;

/**
 * Applies the roles and configurations in metadata images to the replicas of this node. It is
 * confined to the image thread.
 */
final class ReplicaRoles {

  private final int nodeId;
  private final Uuid incarnation;
  private final AssignedReplicas replicas;
  private final ReplicaContext.Configs configs;

  /**
   * Creates an instance.
   *
   * @param incarnation the ID of this incarnation of the node; roles that an image grants to
   *     another incarnation are ignored
   */
  ReplicaRoles(
      int nodeId, Uuid incarnation, AssignedReplicas replicas, ReplicaContext.Configs configs) {
    this.nodeId = nodeId;
    this.incarnation = incarnation;
    this.replicas = replicas;
    this.configs = configs;
  }

  /**
   * Sends a replica its role if that has changed.
   *
   * @param set the replica set of its partition
   */
  void assign(ReplicaHandle handle, ReplicaSetImage set, MetadataImage image) {

    ReplicaAssignment.of(handle).follow(set);
    ReplicaCommand.Role role;
    if (set.offline().contains(nodeId) && isOfThisIncarnation(image)) {
      role = new ReplicaCommand.ListedOffline(set);
    } else if (set.leader() == nodeId && isOfThisIncarnation(image)) {
      ReplicaConfig config = handle.config();
      role =
          new ReplicaCommand.Lead(
              set.leaderEpoch(),
              set.replicas(),
              set.isr(),
              set.isrSizeToCommit(config.minInSyncReplicas()),
              image.tier().pointer(handle.topicId(), handle.partition().partition()));
    } else if (set.leader() == ReplicaSetImage.NO_LEADER
        || set.leader() == nodeId
        || !set.replicas().contains(nodeId)) {
      role = new ReplicaCommand.StepDown(set.leaderEpoch());
    } else {
      role =
          new ReplicaCommand.Follow(
              set.leaderEpoch(), set.leader(), set.lossAcceptedEpoch(), set.unconfirmedEpoch());
    }
    handle.assign(role);
  }

  /**
   * Returns whether an image contains this incarnation's registration. Earlier images describe a
   * previous incarnation. Leadership may have moved since, so acting on them could acknowledge
   * records that are not committed.
   */
  boolean isOfThisIncarnation(MetadataImage image) {
    NodeImage self = image.members().get(nodeId);
    return self != null && self.incarnation().equals(incarnation);
  }

  /** Applies configuration changes to the affected replicas. */
  void reconfigure(MetadataDelta delta, MetadataImage image) {
    boolean everyTopic = false;
    for (ConfigResource resource : delta.configs()) {
      switch (resource.type()) {
        case TOPIC -> {
          TopicImage topic = image.topic(resource.name());
          if (topic != null) {
            reconfigure(image, topic);
          }
        }
        case BROKER ->
            everyTopic |=
                resource.name().isEmpty() || resource.name().equals(Integer.toString(nodeId));
        default -> {}
      }
    }
    if (everyTopic) {
      image.topicsByName().values().forEach(topic -> reconfigure(image, topic));
    }
  }

  private void reconfigure(MetadataImage image, TopicImage topic) {
    List<ReplicaHandle> handles = replicas.ofTopic(topic.id());
    if (!handles.isEmpty()) {
      ReplicaConfig config = configs.of(image, topic.name());
      for (ReplicaHandle handle : handles) {
        ReplicaAssignment.of(handle).reconfigure(config);
        handle.tell(new ReplicaCommand.Reconfigure(config));
        // A leader must get min.insync.replicas together with the ISR of the same image.
        PartitionImage partition = topic.partitions().get(handle.partition().partition());
        assign(handle, image.replicaSetOf(partition), image);
      }
    }
  }
}

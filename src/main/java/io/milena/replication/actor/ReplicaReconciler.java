package io.milena.replication.actor;

import io.milena.metadata.command.MetadataService.MetadataListener;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.actor.comparison.LogElections;
import io.milena.replication.actor.opening.LogOpener;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.replication.actor.scrub.ReplicaVerifications;
import io.milena.storage.Checkpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and removes the replicas of this node, and assigns their roles, according to the metadata
 * images. A replica exists as soon as an image assigns its partition to this node, before its log
 * is open. This class is confined to the image thread.
 */
final class ReplicaReconciler implements MetadataListener {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaReconciler.class);

  /** The format level from which no node can return to a release that ignores the journal. */
  private static final int JOURNAL_LEVEL = 11;

  private final ReplicaContext node;
  private final AssignedReplicas assigned;
  private final ReplicaHandle.Services services;
  private final ReplicaActors actors;
  private final LogOpener opener;
  private final LostLogs lost;
  private final StrayLogs strays;
  private final ReplicaRemoval removal;
  private final ReplicaMaintenance maintenance;
  private final LogElections elections;
  private final ReplicaVerifications verifications;
  private final ReplicaRoles roles;

  /**
   * Whether an image has contained the registration of this incarnation of the node. Earlier images
   * are history that is replayed at startup, and are ignored so that no work is done for topics
   * that were deleted since.
   */
  private boolean isCurrent;

  ReplicaReconciler(
      ReplicaContext node,
      AssignedReplicas assigned,
      ReplicaHandle.Services services,
      ReplicaActors actors,
      LogOpener opener,
      LostLogs lost,
      StrayLogs strays,
      ReplicaRemoval removal,
      ReplicaMaintenance maintenance,
      LogElections elections,
      ReplicaVerifications verifications) {
    this.node = node;
    this.assigned = assigned;
    this.services = services;
    this.actors = actors;
    this.opener = opener;
    this.lost = lost;
    this.strays = strays;
    this.removal = removal;
    this.maintenance = maintenance;
    this.elections = elections;
    this.verifications = verifications;
    this.roles = new ReplicaRoles(node.nodeId(), node.incarnation(), assigned, node.configs());
  }

  /**
   * Creates new replicas, without waiting for their logs, before the image directs clients to them.
   */
  @Override
  public void prepare(MetadataDelta delta, MetadataImage image) {
    if (!isCurrent) {
      return;
    }
    services.tier().onImage(image.tier());
    strays.onImage(image);
    for (Uuid topicId : delta.topics()) {
      TopicImage topic = image.topic(topicId);
      if (topic != null && !hasDeletedTopicWithSameName(topic)) {
        addPartitions(topic, image);
      }
    }
  }

  /** Returns whether replicas of a deleted topic with the same name have yet to be removed. */
  private boolean hasDeletedTopicWithSameName(TopicImage topic) {
    return topic.partitions().stream()
        .map(partition -> assigned.find(new TopicPartition(topic.name(), partition.partition())))
        .anyMatch(present -> present != null && !present.topicId().equals(topic.id()));
  }

  /**
   * Reconciles the local replicas with an image. Images are ignored until one contains the
   * registration of this incarnation of the node.
   */
  @Override
  public void onImage(MetadataDelta delta, MetadataImage image) {
    if (isCurrent) {
      follow(delta, image);
    } else if (roles.isOfThisIncarnation(image)) {
      isCurrent = true;
      opener.onFirstImage(image);
      follow(MetadataReplay.everything(image), image);
      maintenance.begin();
    }
  }

  private void follow(MetadataDelta delta, MetadataImage image) {
    if (ClusterFeatures.formats(image) >= JOURNAL_LEVEL) {
      node.directories()
          .usable()
          .forEach(directory -> directory.startJournal(node.threads().journals()));
    }
    services.tier().onImage(image.tier());
    actors.onImage(delta, image);
    strays.onImage(image);
    roles.reconfigure(delta, image);
    // Remove deleted topics first, because a topic may have been recreated with the same name.
    for (Uuid topicId : delta.topics()) {
      if (image.topic(topicId) == null) {
        removal.remove(assigned.ofTopic(topicId));
      }
    }
    for (Uuid topicId : delta.topics()) {
      TopicImage topic = image.topic(topicId);
      if (topic != null) {
        followMoves(topic, image);
        addPartitions(topic, image);
      }
    }
    for (int setId : delta.replicaSets()) {
      ReplicaSetImage set = image.replicaSets().get(setId);
      List<ReplicaHandle> handles = assigned.ofSet(setId);
      if (set != null && set.replicas().contains(node.nodeId())) {
        handles.forEach(handle -> roles.assign(handle, set, image));
      } else if (set != null) {
        leave(handles, image);
      }
    }
    elections.onImage(delta, image);
    verifications.onImage(image);
  }

  /**
   * Handles partitions that a reassignment moved to another set, which may not include this node.
   */
  private void followMoves(TopicImage topic, MetadataImage image) {
    List<ReplicaHandle> removed = new ArrayList<>();
    for (ReplicaHandle handle : assigned.ofTopic(topic.id())) {
      PartitionImage partition = topic.partitions().get(handle.partition().partition());
      if (partition.replicaSetId() == handle.replicaSetId()) {
        continue;
      }
      ReplicaSetImage set = image.replicaSetOf(partition);
      if (set.replicas().contains(node.nodeId())) {
        assigned.changeSet(handle, set.id());
        roles.assign(handle, set, image);
      } else {
        removed.add(handle);
      }
    }
    leave(removed, image);
  }

  /** Removes replicas that are no longer assigned to this node, and deletes their logs. */
  private void leave(List<ReplicaHandle> handles, MetadataImage image) {
    for (ReplicaHandle handle : handles) {
      TopicImage topic = image.topic(handle.topicId());
      if (topic != null) {
        // Step down first, so that waiting producers find the new leader instead of seeing a
        // deleted topic.
        PartitionImage partition = topic.partitions().get(handle.partition().partition());
        handle.tell(new ReplicaCommand.StepDown(image.replicaSetOf(partition).leaderEpoch()));
      }
      LOG.info(
          "Deleting the log of {}, which is no longer assigned to this node", handle.partition());
    }
    removal.remove(handles);
  }

  private void addPartitions(TopicImage topic, MetadataImage image) {
    ReplicaConfig config = null;
    for (PartitionImage partition : topic.partitions()) {
      TopicPartition key = new TopicPartition(topic.name(), partition.partition());
      ReplicaHandle present = assigned.find(key);
      if (present != null && present.topicId().equals(topic.id())) {
        continue;
      }
      ReplicaSetImage set = image.replicaSetOf(partition);
      if (!set.replicas().contains(node.nodeId())) {
        continue;
      }
      if (config == null) {
        config = node.configs().of(image, topic.name());
      }
      ReplicaHandle handle = newReplica(key, topic.id(), set.id(), config);
      assigned.add(handle);
      roles.assign(handle, set, image);
      lost.onAssigned(handle, set);
      startActor(handle);
    }
  }

  private ReplicaHandle newReplica(
      TopicPartition partition, Uuid topicId, int setId, ReplicaConfig config) {
    ReplicaAssignment assignment =
        new ReplicaAssignment(
            setId,
            config,
            () ->
                node.directories()
                    .offsetsAtStart(new Checkpoint.Key(topicId, partition.partition())));
    ReplicaHandle handle = new ReplicaHandle(partition, topicId, assignment, services);
    assignment.placeIn(node.directories().checkpointedIn(handle.key()));
    return handle;
  }

  private void startActor(ReplicaHandle handle) {
    CompletionStage<Void> removed = removal.pendingRemoval(handle.partition());
    if (removed == null) {
      actors.start(handle);
    } else {
      // A topic with the same name is being deleted, and its directory must be removed first.
      var _ = removed.whenComplete((_, _) -> actors.start(handle));
    }
  }
}
